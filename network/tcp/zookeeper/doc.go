// Package zookeeper is the port of a real node that ZooKeeper's clients connect to.
// Package jute interprets their bytes; the node, for which a connection is a peer
// (tcp.Client), handles their requests.
//
// # A connection
//
//	client ──bytes──→ reader ──Hello, Calls──→ mailbox of the node
//	client ←─bytes─── writer ←─Welcome, Answers, Events, Bye── Send, by the node's loop
//
// The reader passes on everything that has arrived at once, and the writer sends
// everything waiting in one system call. The first four bytes may instead be a command
// word, which is answered in text (words.go), or the beginning of TLS. The port speaks
// no other protocol.
//
// A malformed request is answered in its turn, as ZooKeeper does: the node gets a ping in
// its place, and the answer carries the error.
//
// If a login is required (Config.RequireAuth), any other request before it is answered
// with the error -124, and the connection is closed.
//
// # Bounds
//
// No client can take memory without limit (Limits). A packet takes no more memory than
// has arrived of it. When many requests are in progress, or many bytes of them, a
// connection that has one is not read further until it is answered. The same goes for a
// connection whose client does not read its answers; if it reads nothing for long, or too
// much waits for it, it is closed. If too much waits for all clients together, those with
// the most are disconnected. A connection has only one request under way that may have a
// large answer, such as a list of children.
//
// # The other end
//
// An Application runs a node of the lab as a client of such ports, and a Caller puts load on them.
package zookeeper
