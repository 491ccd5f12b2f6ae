// Package kv has what a replicated protocol replicates: a key-value state machine (a
// register is one of its keys), and the client sessions that make any state machine
// execute each request exactly once.
//
// A protocol wraps the machine of its Config once, with New, and from then on talks only
// to the Sessions: whatever is applied, snapshotted or restored always includes the
// answers already given. Without them a command retried after a change of leader would be
// executed twice.
//
// # Sessions
//
// A Sessions keeps the number and the result of each client's last executed request
// (Ongaro's thesis, section 6.3). The table is bounded, and its contents are a function
// of the log alone:
//
//   - At most Limit sessions are open. When one more begins, the session whose last
//     command was applied longest ago ends.
//   - An Expire in the log ends the sessions of clients that the leader has not heard
//     from for long (Activity). It names the last request that the leader knew to be
//     executed, and so spares a client that has had another one executed since.
//   - Of a session that has ended only the request's number is kept. There are at most
//     EndedPerSession times Limit of these; when one more comes, that of the lowest
//     client is forgotten, and with it all clients up to that number: if such a client
//     has neither session nor number, nobody knows any more whether it ever had one.
//
// So no request is ever executed twice. A client whose number is kept, or whose number is
// above all forgotten ones, begins a session with any request above those it had
// executed. That need not be number 1, because its first may have been lost; this is why
// a request's number cannot tell a new client from one whose session is gone. Two kinds
// of request are refused for good (Gone, protocols.SessionExpired): a retry of the last
// request of an ended session, whose result is lost, and every request of a forgotten
// client. Such a client has to come back under a new number, above all given before.
//
// What does not hold: a client that retries after Limit others had commands executed, or
// after its session expired, does not learn the outcome of its request.
//
// # Chunks
//
// Split cuts a snapshot into Chunks of bounded size, an Assembly collects them again, and
// Join puts them together. If a state machine is Divisible, as KV is, its own snapshots
// are cut as well.
//
// # Invariants
//
//   - each (client, request) changes the state at most once; a repetition of
//     the last request of an open session gets the first result;
//   - a snapshot equals the replay of all commands up to it, sessions included;
//   - there are never more sessions, open or ended, than the limits say;
//   - a complete series of chunks gives the original snapshot; any other set gives an
//     error;
//   - no command, however malformed, panics: it gets a Result with Error set.
package kv
