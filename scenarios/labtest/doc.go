// Package labtest tests a protocol from `go test`. The protocol may be defined in another module.
//
// [Check] is a property test. It draws the runs of a sweep, with their clusters, clients and faults, and checks
// linearizability, liveness and the protocol's invariants:
//
//	func TestProperties(t *testing.T) {
//		labtest.Check(t, labtest.Space{Protocol: Mine})
//	}
//
// A failure is shrunk, and saved with its trace as a scenario, which the commands `run` and `step` take.
//
// A test links only the lab's engine and the protocol. So it leaves out the runs of other protocols in a scenario, and has no
// applications, such as the users of a lock, which a sweep by the command gives to a store that detects retries.
//
// To test only a state machine, on a built-in protocol, use package quorumlab/tui/replicatest.
//
// [Sweep], [Explore] and [Mutants] do in a test what the commands `sweep`, `check` and
// `sweep --mutants` do.
package labtest
