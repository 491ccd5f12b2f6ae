// Package recorded records what the nodes of a real cluster do, and judges it in the same way
// as a simulated run.
//
// A node observed by a [Recording] leaves a file with its lives, each from one start to
// the next: every event that it handled, and what it did. A [Run] executes the lives of
// all nodes again and merges them into one sequence of sim.Step, which a checker.Set
// reads; [Check] judges all invariants of the protocol, and checks runs of Zab against
// its specification.
//
// # The order of steps
//
// The wall clock gives the order, but causality overrules it: a node receives a message
// only after its peer has sent it. So differing clocks, or a clock that was set, cannot
// make a correct cluster look wrong. Properties that need real time (leases) are unknown
// if the nodes ran on several machines.
//
// # What a kill leaves
//
// A Recording writes a step before the step has any effect: no peer, disk or client has
// seen anything that is not in the file, however the process ended. If records are
// missing all the same (the machine lost power, a file was copied while the node ran), a
// node receives a message that nobody is known to have sent, or finds something on its
// disk that it is not known to have written. The run ends before that step. What was
// violated until then is violated; everything else is unknown.
//
// A disk that holds only what its node is known to have written, but lacks a write whose
// fsync was acknowledged, is no case of missing records: it violates [FsyncDurability].
//
// # What clients were told
//
// An answer counts as received as soon as it leaves the node: a node that says that
// something is done must be right, whether or not anybody hears it.
//
// The package reads clocks and writes files (record.go). Of this module it may import the
// judges and whatever they may import, and the catalogues of protocols and mutants, with
// which it creates nodes again.
package recorded
