// Package nodetrace records the steps of real nodes, and checks them like a simulated run.
//
// A [Recording] appends one incarnation of a node (its run from one start until it stops) to the
// node's trace file: every event that the node handled, and the resulting effects. A [Run] executes
// the incarnations of all nodes again, and merges them into one sequence of sim.Step values. [Check]
// checks that sequence against the protocol's invariants and, for Zab, against its specification.
//
// # The order of steps
//
// Steps are ordered by wall-clock time, except that a message is always sent before it is received.
// Clock skew or a clock that was set therefore cannot make a correct cluster look faulty. Invariants
// that need real time, such as "lease", are unknown if the nodes ran on several machines.
//
// # Incomplete traces
//
// A Recording writes a step before its effects are executed, so even after kill -9 the trace has
// everything that a peer, disk or client has seen. Records can still be missing if the machine lost
// power, or if a trace was copied while its node was running. Then some node receives a message that
// no trace sends, or finds data on its disk that its trace never wrote. The run ends just before that
// step. Violations found until then stand, and all other verdicts are unknown.
//
// A disk that holds only data from the trace, but lacks a write whose fsync had completed, does not
// indicate missing records. It violates [FsyncDurability].
//
// # Replies to clients
//
// A reply counts as received as soon as the node sends it, because a node's acknowledgement must be
// correct whether or not it arrives.
package nodetrace
