// Package sim is the deterministic simulator: the state of a simulated cluster, the faults that
// can be injected into it, and a scheduler that runs it in simulated time.
//
// A [World] holds the nodes with their disks, timers and clocks, the network, and the clients. In
// each state some choices are enabled: deliver or drop a packet, fire a timer, complete an fsync,
// crash a node, start an operation. [World.Apply] makes one [Choice] and records a [Step]. A world
// contains no randomness and does not advance time, so it can be copied and stepped in any order.
//
// The [Simulator] is the scheduler. It draws a time for every choice that a step enables, from
// random streams that are derived from one seed, and always makes the earliest choice. Callers
// add faults with [Simulator.InjectFault], and make single choices out of order with
// [Simulator.Choose]. An [Observer] sees every step.
//
// # Guarantees
//
//   - The same seed, configuration and faults give the same run on every machine.
//   - An extra draw from one random stream does not shift another. There is a stream for each
//     link, for each node's timers, for each disk, and for the clients.
//   - Effects are not ordered behind the protocol's back: a Send leaves at once, even if an
//     earlier Persist is pending. A crash keeps an arbitrary prefix of the unsynced writes, and so
//     does a failed fsync, which stops the node.
//   - A partition loses datagrams, and holds up streams until it heals or they break. A link's MTU
//     does the same to large messages only.
//   - An operation has the outcome Fail only if it certainly did not happen. After a timeout or a
//     broken connection its outcome is Info.
//
// # Limits of the model
//
// Real systems can fail in ways that no simulated run shows:
//
//   - Disks: unsynced writes reach the disk in order and atomically. A torn write is always
//     recognized and counts as not written. A successful fsync never lies. Every damaged record is
//     detected by its checksum. A rolled-back disk is reported to the node at once, unless the
//     nodes run inside package bootstrap, which has to detect it.
//   - Links: corruption is always detected, and queues are unbounded. A client's connection is
//     affected only by loss, partitions and crashes; it is never half open and has no limit on
//     bandwidth or size. A client's clock is exact.
//   - Bandwidth: packets wait for it in the network, as in a router, so they occupy the link even
//     after a crash of either end. A lower bandwidth applies only to later packets. A stream that
//     a partition has stalled resumes when its backlog has been transmitted.
//   - Nodes: a step takes no time unless a fault slows the node down, memory is unlimited, and a
//     node stops completely or not at all.
//
// # Operators' mistakes
//
// Faults can replace, roll back and exchange disks, and edit a node's configuration. The world
// then behaves like the real server:
//
//   - A node whose fixed settings differ from its cluster's refuses to start, and says why.
//   - An edited list of peers does not change who votes. The node cannot reach a peer that is
//     missing from its list, so the nemesis cuts that link.
//   - Extra fields that a newer version sends are dropped by the codec, and its extra messages
//     reach the node as protocols.UnknownMessage.
package sim
