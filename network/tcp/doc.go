// Package tcp runs a node of any protocol on real sockets, with the machine's clock and a real
// disk. Like the simulator it is a loop around protocols.Node.Step, so both run the same code.
//
// A server calls [Bootstrap], which runs the protocol's node inside a bootstrap.Node. That node
// decides when a new cluster may start and whether a disk may vote. This package only moves bytes.
//
// # The event loop
//
//	peer connections ─┐                                  ┌─→ a queue and a writer for each peer
//	client requests ──┤                                  ├─→ the writers of clients
//	completed fsyncs ─┼─→ mailbox ───┬─→ one goroutine ──┼─→ the disk
//	disconnections ───┘              │   that calls Step ├─→ timers
//	client links ───────→ scheduler ─┘                   └─→ callers that wait for a reply
//
// Only one goroutine calls Step (driver.go), so the node needs no lock. That goroutine carries out
// the effects of each step before the next one, but flushes the queues only after a batch of steps,
// so the messages of a batch to one peer share a frame. It writes a small frame itself if the socket
// takes it at once. A batch is limited by time. In each round the timers come first, then the
// mailbox, and then the client links, which take turns by priority (scheduler.go).
//
// # Peer connections
//
// Two nodes share at most one connection, which either of them may dial (peer.go, handshake.go,
// accept.go). It behaves like the simulated stream link of package network, and a conformance test
// runs the same cases against both. Protocols with datagram links use the same connections, but are
// not told when one breaks.
//
// A peer may have several addresses, which are dialed in turn. They can change while the node runs
// ([Config.PeersAfter]), and a node without an address may be allowed to connect ([Config.AdmitsUnknown]).
//
// The handshake states the identity of each end's cluster (identity.go). A node of another cluster is
// refused before it can affect a connection, and both ends log the other's address.
//
// Frames and their checksums are those of package network. A frame holds all messages that were
// queued (outbox.go), each in the canonical encoding of package codec, where a type is identified by
// its stable name from protocols.Types. An oversized frame, a wrong checksum, undecodable bytes or a
// silent peer break only that one connection.
//
// # Clients
//
// A protocol either answers clients with protocols.Reply ([Driver.Request]) or has its own messages
// for them. In the second case a client is a peer with an ID above protocols.MaxNodeID, and another
// package reads and writes its bytes ([Driver.Connect]).
//
// # Versions
//
// Different versions of the program can run side by side if they have a [ProtocolVersion] in common, and
// [Driver.Stats] tells which they use. Otherwise they refuse each other, and both log why. A node ignores unknown fields, and drops
// messages of unknown types, which it logs once for each type. A known message with an unknown part,
// such as a new command, stops the node, because its state would otherwise diverge. Package codec
// describes what may change within one ProtocolVersion.
//
// # Backpressure
//
// All input from outside is bounded by [Limits]. If an event loop falls behind, its peers'
// connections stall and their queues fill. A full queue breaks the connection, so a node never waits
// for another and two nodes cannot deadlock. The same happens if its disk falls behind (backlog.go).
// The listeners cannot use up the file descriptors that
// the disk and the peers need (descriptors.go).
//
// # Security
//
// With a [TLSIdentity], both ends of a connection present certificates that the other trusts, for
// their node IDs or their hosts. A caller with neither a certificate nor a login gets no answer until the node at its
// configured address has confirmed the call (callback.go). In all cases
// nodes trust each other's messages: they may crash, but they do not lie.
//
// # Time
//
// Timers and the readings passed to Step come from one clock that cannot be set. On Linux it keeps
// running while the machine sleeps, as leases require. Its origin is arbitrary, because no protocol
// keeps a reading across a restart.
//
// The transport's timeouts follow those of the protocol ([Limits.WithTimeouts]) and measure the time
// in which no bytes arrive, so a slow link or a short pause breaks no connection. While a long message
// arrives, the node is told so (protocols.Receiving). With TLS, bytes count in records of up to 16 KiB. Neither
// the event loop nor a handshake waits for the disk.
package tcp
