// Package invariant judges runs: it checks a run against invariants, step by step, and says
// in words what violates one, and where.
//
// A [Set] checks any number of invariants in one pass over the steps of a run, whatever
// produces them: it sees nodes, disks and clients through a [View], and reports as
// unknown what that does not show. It is also an observer of the simulator
// (sim.Observer). It knows no protocol by name. It reads
//
//   - the notes that nodes emit;
//   - Recovered events: the node's volatile state is gone, and it delivers from the start
//     again;
//   - messages that implement protocols.DurableClaim, and the disks of their senders;
//   - the answers that clients received;
//   - the state of nodes that are protocols.Replicas, at a few steps: it is compared with
//     a replay of what was delivered (protocols.CommandCarrier).
//
// [All] lists the invariants with their sentences and sources; [NewSet] makes a set of
// some. An invariant belongs in its protocol's folder (protocols.Invariant) if no other
// protocol has it and it needs only notes; it belongs here if it is shared, or reads
// records that shared ones keep. Those of Zab are the properties of primary-order atomic
// broadcast: Junqueira, Reed, Serafini, "Zab: High-performance broadcast for
// primary-backup systems" (DSN 2011).
//
// # What a transaction is
//
// A transaction is what a Broadcast note names: the epoch in which it was broadcast
// (Term), its number (Slot) and its Value. Equal numbers with different values are two
// transactions. Delivered and Broadcast notes of one transaction must agree in all three;
// in particular the Term of a Delivered note is that of the broadcast, not the node's
// current epoch. A Value that is protocols.ClientRequest represents a client's request.
//
// # All lives count
//
// The sequences that nodes deliver are kept as one tree in which equal prefixes share a
// path. A healthy run is a single path, stored once for all nodes. What a node delivered
// before it crashed stays in the tree: an invariant is violated even if what contradicts
// it was delivered before a restart (the properties are uniform). A node that lags behind
// on a path is assumed to deliver the rest of it some day.
//
// # Invariants of the package
//
//   - A verdict, once Violated, stays so, with the first step that violated it.
//   - A verdict is Unknown only when a node received a state from elsewhere (Restored)
//     that nobody was seen to reach, so that its position is not known.
//   - A step without notes, vows and answers costs one type switch per effect; a delivery
//     that others made earlier costs no allocation.
//
// This package is pure: no clock, no randomness, no input or output, no
// goroutine, no walk over a map. Of this module it may import protocols,
// protocols/hint, protocols/codec, network, sim and sim/trace.
package invariant
