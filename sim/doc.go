// Package sim holds the simulated system as data, and the scheduler that runs
// it by virtual time.
//
// A World is a State (nodes with their disks, timers and clocks, the network, the clients
// with their calls) that can step. Each world has enabled Choices: deliver or drop a
// packet, let a timer fire, complete an fsync, crash keeping a part of what was not yet
// forced, restart, start an operation. Apply makes one of them and returns a Step that
// says what it did. Nothing in a world is random and nothing has a time: a world can be
// copied, and stepped by anybody in any order.
//
// The Simulator is one scheduler. It gives every choice that a step has made possible a
// time, drawn from named streams of one seed (Stream), and makes the earliest. Faults
// come from outside, through InjectFault, and single choices out of order through Choose
// (package sim/simtest tells stories with it). An Observer sees each step before the
// simulator schedules what follows from it.
//
// What the package guarantees:
//   - equal worlds and choices give equal steps; equal seeds, configurations
//     and faults give equal runs, on every machine;
//   - an additional draw from one stream shifts no other: the network has one stream per
//     ordered pair, timers and disks have one per node, the clients have one;
//   - no hidden ordering: a Send leaves at once, whatever is still waiting for the disk;
//     a crash keeps any prefix of what was not forced, and after a failed fsync nobody
//     knows what was kept, and the node stops;
//   - a cut loses the datagrams on their way, and holds up streams until the link is
//     healed or the stream breaks; a link's MTU does the same to large messages only;
//   - a client's operation fails only if it certainly did not happen: after a timeout or
//     a broken connection its outcome is Info.
//
// # Where it is kinder than the world
//
// No run can show what is listed here:
//
//   - disks: unforced writes reach the disk in order, each as a whole; a torn one is
//     always recognized by its length, and counts as not written; a force that succeeds
//     never lies (except in a mutant); every damaged record is detected by its checksum, and
//     every older copy of a disk at once (in reality only when a peer that knows better is up);
//   - links: a corrupted packet is always detected; queues are unbounded; a client's
//     connection is never half open, and only loss, cuts and crashes affect it: no
//     damage, no limited bandwidth, no MTU; its clock is exact;
//   - nodes: a step takes no time unless the node is slowed down, memory is unlimited,
//     and a node stops as a whole or not at all.
//
// # What operators do
//
// Faults replace, roll back and exchange disks, and edit a node's configuration (EditConfig).
// The world then does what the real driver does (package network/tcp):
//
//   - a node whose fixed settings differ from its cluster's does not boot, and says why;
//   - an edited list of peers does not change who votes: a node is always given the members
//     with which its cluster began. It cannot talk to a peer that is missing from the list,
//     so package scenarios cuts that link;
//   - a newer version's additional fields are dropped by the codec. Its additional messages
//     reach the node, as they do in reality if the codec knows their type for another purpose.
//
// The package is pure: no clock, no randomness but that of its streams, no input
// or output, no goroutine. It may import protocols, protocols/codec and network;
// it knows no protocol by name.
package sim
