// Package adminapi defines the HTTP interface of a real node: its JSON types, the format of backups,
// and a client in Go.
//
// # The admin address
//
// The admin address is for operators, and should not be open to everybody.
//
//	GET  /healthz                             the node is running
//	GET  /readyz                              a linearizable read succeeds, and no fsync is stalled; else, why not
//	GET  /metrics                             metrics for Prometheus
//	GET  /debug/pprof/                        Go's profiles
//	GET  /v1/status                           → a Status
//	PUT  /members    {"members": [1, 2, 3]}   these nodes vote from now on
//	PUT  /leader     {"leader": 2}            sent to the leader: it hands over to that node, and answers once that leads
//	POST /reload                              the node reads its list of peers again
//	GET  /backup                              a consistent backup with all acknowledged writes
//	GET  /backup?local=yes                    a backup of this node's data, even without a quorum
//	PUT  /last-backup (a SavedBackup)         that backup is verified and saved, which resets quorumlab_backup_age_seconds
//	PUT  /backup     (a backup)               → {"count": 60, "written": 60}
//	PUT  /backup?above=ZXID                   the same; zxids continue above ZXID as well as above the clock
//	PUT  /backup?dry-run                      writes nothing, and fails if the backup exceeds the quota or another limit
//	PUT  /backup?subtree=PATH&dry-run         lists what the restore of one subtree would change, in a cluster that may be in use
//	PUT  /backup?subtree=PATH&prepare         → {"count": 9, "token": "…"}: the subtree is staged, and the tree is unchanged
//	PUT  /backup?subtree=…&overwrite=P&keep=P with either, and repeatable: decides the conflicts at and below P, for which a commit fails
//	PUT  /backup?subtree=PATH&latest          → {"latest": "ID"}: a prepare with &after=ID fails if another has begun, so a late one disturbs none
//	POST /backup?commit=TOKEN                 applies it, at most once and at any node; a token ends after 20 s, or with the next prepare
//	GET  /export                              → an ExportFiles: where this node would write its data for ZooKeeper
//	PUT  /export     (an ExportStage)         moves the cluster's export to that stage, if it can
//	POST /export                              → an ExportFiles: this node has written its frozen tree for ZooKeeper
//	POST /mark                                → {"mark": "x1", "members": [1, 2, 3]}
//	GET  /digest?mark=x1                      → {"mark": "x1", "revision": 7, "sha256": "…"}
//	GET  /in-doubt                            → an InDoubtList: this node's transactions in doubt, and its wrong guesses
//	POST /resolve    (a Resolve)              → a Resolution: this node has asked the others for a transaction's outcome
//
// PUT /members and PUT /backup may carry the header Idempotency-Key, with a random number from 1 to 2147483647. The
// request can then be repeated at any node, and takes effect only once.
//
// A mark is a log entry at which every node computes a digest of its data, so different digests at one
// mark prove that the replicas differ. A node remembers its digests at the last two marks. The leader
// also appends a mark about once a minute; a node whose digest differs from the leader's logs an error
// and counts it in digest_mismatches_count.
//
// Backups and digests need a protocol that exposes a single log (protocols.UncommittedLog). Others,
// such as two-phase commit and quorum stores, answer 501.
//
// # Raw commands
//
// Applications should use ZooKeeper's wire protocol, which the protocols zookeeper and zookeeper-*
// serve at the client address. Every other protocol serves GET /v1/status and one more endpoint there,
// for tests and experiments:
//
//	POST /v1/command  {"op": "put", "key": "a", "value": "1"}                 → {}
//	                  {"op": "get", "key": "a"}                               → {"found": true, "value": "1"}
//	                  {"op": "cas", "key": "a", "expect": "1", "value": "2"}  → {"found": true, "swapped": true, "value": "1"}
//	                  {"commands": [{"op": …}, …]}                            → {"results": [{…}, …]}
//
// The operations are those of package kv: get, put, cas (with "expect", or "absent": true), delete, add
// and append. A list of commands is executed as one transaction. Keys are UTF-8 of 1 to 1024 bytes, and
// do not begin with a zero byte. Values have at most 1 MiB; one that is not UTF-8 is sent as "base64"
// instead of "value". Fields that are left out of a result are false or empty.
//
// Each HTTP request takes effect at most once, but the endpoint cannot recognize a repeated request. A
// client must not resend a write whose outcome is unknown.
//
// # Errors
//
// An error has a JSON body: {"error": KIND, "done": "no" or "unknown", "message": …}. "no" means that
// the request had no effect and will have none. "unknown" means that it may have had an effect, or may
// still have one. An error without such a body, such as a broken connection, counts as unknown.
//
//	400 bad-request     no       the request is malformed; the message says why
//	401 unauthorized    no       the login is missing or wrong
//	403 forbidden       no       the Origin or Host header is rejected, or the operation is disabled
//	404 not-found       no       there is no such endpoint
//	409 conflict        no       another command was in the way; also abort. A commit whose token has ended is unknown
//	410 session-gone    unknown  the replicas no longer know whether they executed the request
//	410 compacted       no       the mark is too old
//	413 too-large       no       also unknown, if the node retried a write with a result above 64 KiB
//	429 busy            no       too many requests are in flight, or too many large ones
//	501 unsupported     no       the protocol cannot execute the request
//	503 no-quorum       no       the node has no quorum or no leader, so ask another; also not-leader, stopped
//	503 not-caught-up   no       a change of members or of leader needs a node that is down or lags
//	504 timeout         unknown  no result in time (?timeout=5s; the default is 10s)
//
// # Access
//
// At the client address anybody can read, change and delete everything, unless the configuration has
// a login: http: {login: "NAME:PASSWORD"}.
//
// At the admin address, health and metrics are served under any host name and without a login.
// Everything else needs a login, except at a cluster of keys whose address is on loopback and that has no logins
// of any kind, not even certificates of clients or peers. /v1/status needs one only if http.login is set. Each such
// request is logged and audited with the caller's address; those that are rejected, at a limited rate.
//
// If the configuration has no login for the admin address, the node keeps an [OwnerLogin] in its data folder. The
// functions of this package find it by themselves, on the node's machine. For curl, use -H @FOLDER/admin-login.
//
// A login is sent as HTTP Basic, or as "Authorization: digest NAME:PASSWORD". It is in clear text, so
// admin.tls is needed outside a trusted network. Requests from other sites' web pages are rejected.
// So are requests without a login for a host name that is neither localhost nor in http.hosts.
//
// # Backups
//
// A backup has one JSON object per line. The first is a BackupHeader. Then follow either keys,
// {"key": …, "value" or "base64": …} in increasing order, or znodes, {"path": …, "value" or "base64": …,
// "czxid": …} with each znode after its parent, as if every session had just ended. After every 128 KiB,
// and at the end, comes {"count": N, "sha256": …} with the number of entries so far and the checksum of
// all previous lines, including line ends; the last such line has "end": true.
//
// A backup is restored into a new cluster, in one step: package restore describes that. After an interruption, send it
// again. Package tree explains how the zxids continue.
//
// A local backup treats the node's whole log as committed. After the loss of most nodes it may lack
// writes that only those nodes had, and may include writes that were still in flight.
package adminapi
