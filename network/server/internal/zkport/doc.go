// Package zkport serves ZooKeeper's wire protocol to the clients of a real node. Package jute encodes and
// decodes the packets. The node itself handles the requests, and sees each connection as a peer.
//
// # A connection
//
//	client ──bytes──→ reader ──requests──→ the node's event loop
//	client ←─bytes─── writer ←─responses, watch events── connection.Send
//
// The reader passes on everything that has arrived at once, and the writer sends
// everything waiting in one system call. The first four bytes may instead be a four-letter
// word, which is answered in text (words.go), or the beginning of TLS. The port speaks
// no other protocol.
//
// A malformed request is answered in its turn, as ZooKeeper does: the node gets a ping in
// its place, and the answer carries the error.
//
// If a login is required (Config.RequireAuth), any other request before it is answered
// with the error -124, and the connection is closed. Until the login nothing is replicated, and the client
// has little time and small packets (unauthenticated.go). The port verifies logins itself, also those
// by SASL (sasl.go), and gives the node only the identities that they prove.
//
// # Bounds
//
// One client's load must not cost another its session. So the server slows clients down instead of
// dropping them, and answers each connection in order; only heartbeats may overtake a slow request.
//
//   - Time. Connections take turns at the node (tcp.Admission). Pings go first, then cheap requests,
//     then large requests and expensive reads, such as a list of thousands of children.
//   - Requests. A connection is not read further while many of its requests wait. Only a few large
//     requests are read ahead, and only a few megabytes of them are replicated at once (admission.go).
//     Long multis grow when they are decoded, so all but a few of them wait as packets.
//   - Answers. A client's requests wait while it has too much to read. If all clients together have
//     too much, each gets one small answer at a time, and hosts take turns at large ones. Equal large
//     answers share their memory (shared.go), and a node's data is written from the tree.
//   - Sessions. The port keeps the session of a client whose requests wait, and answers its
//     heartbeats as far as it has read them (housekeeping.go).
//   - Clients that stop reading. One that accepts no bytes for its session timeout is dropped. That
//     happens after Limits.StallTimeout if its answers or its multi hold scarce memory. A client that reads
//     is dropped only if watch events, which cannot wait, take four times Limits.Queue, or if others wait while
//     half of that limit is held by clients that have been reading for twice Limits.StallTimeout. So is
//     one whose long multi still waits for that memory later, if the permits to decode one are all taken.
//   - Connections. Those that have sent nothing or lack a required login count too, and are the first to
//     make room, beginning with the address that has the most.
//
// Every client that the server drops or refuses is counted by reason, and logged at a bounded rate
// (drops.go, quorumlab_clients_dropped_total). So is every session that expires, at the leader
// (quorumlab_sessions_expired_total).
package zkport
