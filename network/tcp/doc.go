// Package tcp runs a node of any protocol for real: on sockets, with the wall clock and a
// disk that outlives it. Like the simulator it is a loop around Step, and calls the very
// same code.
//
// # The loop
//
//	peers' streams ────┐ (wait for room)                  ┌─→ a queue and a writer a peer
//	clients' requests ─┤ (bounded by their number)        ├─→ clients' writers
//	the disk's marks ──┼─→ mailbox ───┬─→ one goroutine: ─┼─→ the disk, which tells its marks
//	breaks ────────────┘              │   Step            ├─→ timers
//	clients' streams ────→ scheduler ─┘                   └─→ who waits for a reply
//
// One goroutine calls Step (driver.go), so the node needs no lock. It carries out the
// effects of a step before the next one, and wakes the writers after a batch of steps:
// everything a batch sends to one peer goes out in one frame. A batch is bounded by time. In
// each round the timers go first, then the mailbox, and then the clients' streams, which take
// turns by priority (scheduler.go).
//
// # Streams
//
// Between two nodes there is at most one connection, which either may dial (peer.go,
// handshake.go, accept.go). It behaves like the virtual link of package network; the
// conformance test checks both with the same cases. Datagram protocols use the same
// streams: whatever a break takes with it is lost, and nobody is told.
//
// Frames and their checksums are those of package network. A frame holds all messages
// that were waiting (outbox.go), each as canonical bytes (package state). A frame beyond
// the limit, a wrong checksum, bytes that are not a message, or silence ends the stream
// and nothing else.
//
// # Clients
//
// A protocol either answers clients through the contract's Reply (request.go), or has its
// own messages for them: then a client is a peer with an id of its own, and another
// package reads and writes its bytes (client.go).
//
// # Versions
//
// Nodes of different versions of the program run side by side if their handshakes have a
// version in common; otherwise they refuse each other, and the logs of both say why. A node
// ignores fields that it does not know, and drops messages of types that it does not know;
// the log says so once for each type. A known message with an unknown part, such as a new
// command, stops the node, for without that part its state would differ from the others'.
// Package state, section Versions, says what may change within one version of the handshake.
//
// # Bounds
//
// Everything that comes from outside is limited (Limits). If a loop does not keep up, its
// peers' streams stall and their queues fill, and when a queue is full its stream breaks:
// a node never waits for another, so no two wait for each other. The listeners together
// cannot take the file descriptors that the disk and the peers need (descriptors.go).
//
// # Trust
//
// With an Identity both ends of a connection present certificates from the same
// authority, and each proves that it is the node it claims to be (identity.go). Without
// one, anybody who can reach the port can speak as any node. Either way nodes trust what
// other nodes say: they are assumed to crash, not to lie.
//
// # Time
//
// Timers and the clock readings passed to Step come from one clock that nobody sets, and
// that on Linux keeps running while the machine sleeps, as leases require. It starts
// anywhere, since no protocol keeps a reading across a restart.
//
// The transport's own timeouts follow the protocol's (Limits.WithTimeouts), and count the
// time without progress, so a slow link or a short pause breaks no stream. Neither the loop
// nor a handshake waits for a disk that hangs.
//
// The package knows no protocol by name: nodes, codecs and disks are passed in. Of this
// module it may import protocols, protocols/codec and network.
package tcp
