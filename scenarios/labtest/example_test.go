package labtest_test

import (
	"testing"

	"quorumlab/protocols/skeleton"
	"quorumlab/scenarios/labtest"
	"quorumlab/scenarios/spec"
)

// The whole test of a protocol, in any module: random runs drawn by rapid, and every state of a
// small world.
func Example() {
	_ = func(t *testing.T) {
		labtest.Check(t, labtest.Space{Protocol: skeleton.Protocol(), Nodes: []int{3, 5}, Faults: spec.FaultKinds()})
		labtest.Explore(t, skeleton.Protocol(), "crashes=2")
	}
}
