// Package protocols is the contract between a consensus protocol and the drivers that run it: the
// simulator, the model checker and the TCP server.
//
// # What a protocol's author needs first
//
// A protocol is a [Node], a deterministic state machine with one method. Step takes an [Event] and
// appends [Effects], which the driver then performs. There are six of each:
//
//	events    Recovered  Received  TimerFired  Requested  Persisted  Disconnected
//	effects   Send       SetTimer  CancelTimer Persist    Reply      Note
//
// A [Protocol] value gives the node's constructor and names its [Types]. That is enough to
// simulate, check and serve it; the example shows a complete one. `quorumlab new protocol NAME`
// writes a module with a larger template, which passes its Protocol to tui/command.Main and tests
// it with package scenarios/labtest.
//
// # The path of one request
//
// A client of package zab writes x = 1. It sends the request to node 2, which follows node 1:
//
//	client → 2   Requested{Client: 7, Request: 1, Command: put x 1}
//	             2 appends Send{To: 1, the command}
//	2 → 1        Received{From: 2, …}
//	             1 appends Note{Broadcast}, Send{To: 2, a proposal},
//	             Send{To: 3, a proposal}, Persist{Mark: 5, Append{the transaction}}
//	1 → 2, 3     Received{From: 1, …}: each appends Persist{Mark: 9, …}
//	disks        Persisted{Mark: 5} at 1, Persisted{Mark: 9} at 2
//	             2 appends Send{To: 1, an acknowledgement}
//	2 → 1        Received{From: 2, …}: nodes 1 and 2 are a quorum, so 1 appends
//	             Send{To: 2, a commit}, Send{To: 3, a commit}, Note{Delivered},
//	             and applies the command to its state machine
//	1 → 2        Received{From: 1, …}: 2 appends Note{Delivered}, applies the
//	             command, and appends Reply{Client: 7, Request: 1, Result}
//
// A node never blocks. It learns from Persisted that a write is durable, and from TimerFired that
// time has passed. A driver does not stop a node from acknowledging a write before Persisted, so
// the lab can find that bug (see [DurableClaim]).
//
// # Rules
//
//   - A first start and a restart are the same: the first event is Recovered, with the content of
//     the disk. All other state is lost in a crash.
//   - The driver makes all random choices. A timer has a range, and the driver picks the instant.
//   - Step receives the reading of the node's own clock, which may be wrong. A protocol whose
//     safety depends on clocks must document how much error it tolerates.
//   - State, messages and records are exported plain data (see package codec), so that the lab can
//     copy, compare, encode and show them.
//
// The architecture test checks that no package below this folder reads a clock, a random source
// or a file, or depends on the order of a map.
//
// # Optional capabilities
//
// Everything else in this package is optional, and [Capabilities] says what the lab concludes from it:
//
//	to check invariants             Invariant, Watcher, StandardInvariants, DurableClaim, ClientRequest
//	to let the lab compare state    Replica, ShardReplica
//	to run under ZooKeeper's API    Replicator
//	to survive a damaged disk       Repairable, Disk.Serial
//	to support backups              ResultCache, UncommittedLog
//	to change the members           Reconfigure, TransferLeadership
//	to shrink the checked model     Advisory
//	to test the checks themselves   Mutant
//	helpers                         ParameterReader, GroupCommit, Ballot
//
// The protocols are in the subpackages. Read skeleton first, then raft; zab is the hardest.
package protocols
