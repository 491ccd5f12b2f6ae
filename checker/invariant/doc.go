// Package invariant checks a run against invariants, one step at a time, and explains the first
// violation of each.
//
// A [Set] checks any number of invariants in one pass over the steps of a run. The steps may come
// from the simulator, the model checker or the traces of real nodes. The Set reads nodes, disks
// and clients through a [View], and reports an invariant as unknown if the View lacks the evidence
// for it. A Set is also a sim.Observer. It knows no protocol by name, and reads only
//
//   - the notes that nodes emit;
//   - Recovered events, after which a node delivers from the beginning again;
//   - messages that implement protocols.DurableClaim, and the disks of their senders;
//   - the replies that clients receive;
//   - every step of a node that implements steprule.Observable, through the node's own observer;
//   - at a few steps, the state of nodes that implement protocols.Replica, which it compares with
//     a replay of the delivered commands (protocols.CommandCarrier).
//
// [All] lists the invariants with their statements and sources, and [NewSet] selects some of them.
// An invariant belongs in its protocol's folder (protocols.Invariant) if no other protocol has it
// and it needs only notes. It belongs here if several protocols share it, or if it reads state that
// this package keeps. Zab's invariants are the properties of primary-order atomic broadcast in
// Junqueira, Reed, Serafini, "Zab: High-performance broadcast for primary-backup systems" (DSN 2011).
//
// # Transactions
//
// A Broadcast note identifies a transaction by the epoch in which it was broadcast (Term), its
// number (Slot) and its Value. Two notes with equal numbers and different values describe different
// transactions. The Delivered notes of a transaction must repeat all three fields, so their Term is
// the epoch of the broadcast and not the node's current epoch. A Value that implements
// protocols.ClientRequest represents a client's request.
//
// # Deliveries before a crash count
//
// The sequences that nodes deliver are stored in one tree, in which equal prefixes share a path. A
// correct run is a single path, stored once for all nodes. A node's deliveries stay in the tree when
// it crashes, so a later delivery that contradicts them is a violation (the properties are uniform).
// A node that lags behind on a path is assumed to deliver the rest of it eventually.
//
// # Guarantees
//
//   - A Violated verdict stays Violated, and keeps the first step that violated the invariant.
//   - A verdict is Unknown only if the View lacks evidence, or if a node restored a snapshot of a
//     state that no node was seen to reach, so that its position in the tree is unknown.
//   - A step without notes, durable claims and replies costs one type switch per effect. Repeating
//     a delivery that another node has made allocates nothing.
//   - The package is deterministic: it uses no clock, randomness, I/O, goroutine or map order.
package invariant
