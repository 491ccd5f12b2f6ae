// Package kv is the key-value state machine that the lab's protocols replicate, together with the
// client sessions that make any state machine execute each request exactly once.
//
// A protocol wraps the state machine of its Config once, with [SessionsFromConfig], and then uses
// only the [Sessions]. Snapshots therefore include the results that clients were given. Without
// them, a command that is retried after a change of leader would be executed twice.
//
// # Sessions
//
// A Sessions stores the number and the result of each client's last executed request (Ongaro,
// "Consensus: Bridging Theory and Practice", section 6.3). The table is bounded, and its content
// depends only on the log:
//
//   - At most Limit sessions are open. When another one begins, the least recently used one ends.
//   - An [Expire] command in the log ends the sessions of idle clients (see [IdleTracker]).
//   - For an ended session, only the number of the last request is kept. There are at most
//     EndedPerSession × Limit such entries. When there are more, the entry with the lowest client
//     ID is dropped, and every client up to that ID that has no entry counts as forgotten.
//
// No request is ever executed twice. A client that is not forgotten opens a session with any
// request whose number is above those already executed for it. That need not be request 1, which
// may have been lost. Two kinds of request are refused with protocols.SessionExpired: a retry of
// the last request of an ended session, whose result is lost, and any request of a forgotten
// client, which must reconnect with a new and higher ID.
//
// Consequently, a client that retries after its session has ended does not learn the outcome of
// its request.
//
// # Snapshot transfer
//
// [Sessions.Split] cuts a snapshot into chunks of bounded size, an [Assembly] collects them at the
// receiver, and [Sessions.Join] rebuilds the snapshot. The state machine's own snapshot is cut too
// if the machine is a [SnapshotSplitter], as KV is.
//
// # Invariants
//
//   - Each request of a client changes the state at most once. A retry of the last request of an
//     open session gets the first result.
//   - Restoring a snapshot equals replaying all commands up to it, sessions included.
//   - The numbers of open and ended sessions never exceed their limits.
//   - A complete series of chunks gives the original snapshot, and any other set gives an error.
//   - A malformed command never causes a panic. Its Result has Error set.
package kv
