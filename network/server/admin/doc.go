// Package admin is the interface for operators of a real node: health, status, metrics,
// members and backups. It is also a gateway for curl, browsers and the lab: an HTTP and
// JSON API, with a client in Go. Production clients should use ZooKeeper's protocol
// instead (package network/server/zkport).
//
// # The gateway
//
// Keys are UTF-8 of 1 to 1024 bytes, and do not begin with a zero byte. Values are
// strings of at most 1 MiB; one that is not UTF-8 is sent as "base64" instead of "value".
// Any node accepts any request.
//
//	GET    /v1/kv/KEY                                                              → {"value": "1"}, or 404
//	PUT    /v1/kv/KEY     {"value": "1"}                                           → {}
//	DELETE /v1/kv/KEY                                                              → {"found": true}
//	POST /v1/command      {"op": "put", "key": "a", "value": "1"}                  → {}
//	                      {"op": "get", "key": "a"}                                → {"found": true, "value": "1"}
//	                      {"op": "cas", "key": "a", "expect": "1", "value": "2"}   → {"found": true, "swapped": true, "value": "1"}
//	POST /v1/transaction  {"commands": [{"op": …}, …]}                             → {"aborted": false, "results": [{…}, …]}
//	POST /v1/session                                                               → {"session": "7-5d41…"}
//	GET  /v1/status                                                                → who the node is, and how it is
//
// The operations and their results are those of package machine: get, put, cas (with
// "expect", or "absent": true), delete, add and append. Whatever is left out of a result
// is false or empty. Reads are as the protocol is configured: linearizable by default.
//
// The coordination service offers the same at its admin address, except transactions and
// sessions. A key is a znode's path without the first slash, and a client with a login
// (HTTP Basic) may do what the ACLs grant to it.
//
// # Exactly once
//
// A request that may be repeated needs a name: the header Idempotency-Key:
// SESSION/NUMBER, with a session issued by the cluster and a number that grows with each
// of its requests. A session has one request in progress at a time. The same request may
// be sent again, to any node, until it is answered: it takes effect once, and every
// answer is the first one. Without a name each attempt is a request of its own.
//
// Sessions, backups and digests need a protocol that shows its log (protocols.UncommittedLog).
// The others, such as two-phase commit and quorum stores, answer 501 to them.
//
// # Errors
//
// An error has a JSON body: {"error": KIND, "done": "no" or "unknown", "message": …}.
// "no" means that this attempt had no effect and will have none. "unknown" means that
// nobody can tell: ask again under the same name, or look. An error without such a body
// (the connection broke, a proxy answered) says nothing either way.
//
//	400 bad-request     no       what was sent makes no sense; the message says why
//	401 unauthorized    no       the login is missing or wrong
//	403 forbidden       no       a web page of somebody else asks, or the node is called by a name
//	                             that it does not know
//	404 not-found       no       the key has no value, or nothing is asked by that method and path
//	409 conflict        no       another command was in the way; also abort
//	410 session-gone    unknown  the session ended, and with it the knowledge of what was done
//	413 too-large       no       also unknown: what was asked again had a result of more than 64 KiB,
//	                             which is not kept
//	429 busy            no       too many requests are under way, or too many large ones
//	501 unsupported     no       the protocol cannot execute such a command
//	503 no-quorum       no       the node has no quorum or no leader; also not-leader, stopped
//	504 timeout         unknown  no answer in time (?timeout=5s; 10s if nothing is said)
//
// # Who may ask
//
// At the clients' address anybody can read, change and delete everything, unless the
// configuration has a login: http: {login: "NAME:PASSWORD"}.
//
// At the admin address, health and metrics are answered under any host name and without a
// login. All else needs a login unless the address is on loopback (AdminAccess); only
// /v1/status stays open until the configuration has a login of its own. Each such request
// is logged and audited with the caller's address, also if it is refused.
//
// A login is sent as HTTP Basic, or as "Authorization: digest NAME:PASSWORD". It is in
// clear text, so outside a trusted network a proxy with TLS is needed. Requests from other
// sites' web pages are refused. So are requests without a login for a host name that is
// neither localhost nor among http: {hosts: [NAME, …]}.
//
// # Operators
//
// The admin address, which should not be open to everybody, serves /healthz (the node
// runs), /readyz (a linearizable read is answered, and no fsync is stalled), /metrics (Prometheus) and
// /debug/pprof. It also accepts:
//
//	PUT  /members    {"members": [1, 2, 3]}   these nodes vote from now on; the request may have
//	                                          a name, and then is done once, as those of clients
//	PUT  /leader     {"leader": 2}            at the node that leads: this one leads from now on
//	POST /reload                              the node takes the peers that its configuration
//	                                          file names now
//	GET  /backup                              all keys or znodes, as they are at one instant, with
//	                                          all that was acknowledged before
//	GET  /backup?local=yes                    what this node has, also if it has no quorum
//	PUT  /backup     (a backup)               → {"count": 60, "written": 60}
//	POST /mark                                → {"mark": "x1", "members": [1, 2, 3]}: a
//	                                          place of the log, and who votes
//	GET  /digest?mark=x1                      → {"mark": "x1", "revision": 7, "sha256": "…"}
//
// A backup has one JSON object per line: a Backup; then {"key": …, "value" or "base64":
// …} in increasing order of keys; and after some keys, and at the end, {"count": N,
// "sha256": …}, with the number of keys so far and the checksum of all previous lines,
// including line ends; the last has "end": true. It is written into a cluster without
// keys, or with the first keys of the same backup, so it can be sent again after an
// interruption. A part with a wrong checksum is not written, nor anything after it.
// Client sessions are not included: a request of the old cluster that is repeated at the
// new one may be executed twice. But no client gets a number that the old cluster issued.
//
// For the coordination service a backup has {"path": …, "value" or "base64": …, "czxid":
// …} and so on, each znode after its parent, as if every session had just ended. The
// cluster accepts no clients until it has all of them; package tree explains how its
// zxids continue.
//
// A local backup treats the node's whole log as committed. After the loss of most nodes
// it may lack what only those had, and may include requests that were in progress.
//
// Every node logs a restore and a change of the members when it applies them, and counts
// them in quorumlab_restores_total and quorumlab_member_changes_total.
//
// A node logs the start and the end of each snapshot that it sends to a peer or receives from
// one, and counts them in quorumlab_snapshot_transfers_started_total, …_completed_total and
// …_aborted_total, and their size in quorumlab_snapshot_transfer_bytes_total.
//
// Digests at the same mark are equal, or the copies differ. A node knows its digests at
// the last two marks. The leader makes a mark about once a minute; a node whose digest
// differs from the leader's logs an error and counts it in digest_mismatches_count.
//
// The package knows two state machines, kv.Journal and tree.Tree, whose own clients
// connect elsewhere (network/server/zkport), and no protocol. Of this module it may
// import protocols, protocols/kv, protocols/zookeeper/tree, network/wal and network/tcp.
package admin
