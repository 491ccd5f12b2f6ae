// Package labtest runs scenarios in tests: in those of protocols, whose own packages
// cannot run one, and in those of judges.
//
// Run runs a document, and Cost reports what its operations cost. Check is the property
// test that all protocols share: it has rapid draw clusters, their members, links,
// clients and a seed, from which operations and faults follow as in a swarm
// (scenarios.Lab.Swarm), and judges each run like package scenarios.
//
//	func TestProperties(t *testing.T) { // in package zab_test
//		labtest.Check(t, labtest.Space{Protocol: zab.Protocol(), Nodes: []int{3, 5}, Faults: spec.FaultKinds()})
//	}
//
// A failure is minimized by rapid, and then by scenarios.Lab.Shrink, which can leave out
// what rapid cannot. It is saved, with its trace, as a scenario that can be added to
// scenarios/regressions as it is.
//
// Sweep, Explore and Hunt do in a test what the verbs sweep, check and sweep --mutants do. Like
// Check they take any protocol, also one from another module.
//
// Only tests may import it.
package labtest
