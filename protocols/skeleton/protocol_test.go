package skeleton_test

import (
	"testing"

	"quorumlab/protocols/skeleton"
	"quorumlab/scenarios/labtest"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/simtest"
)

// The stories in testdata, step by step.
func TestStories(t *testing.T) { simtest.Run(t, skeleton.Protocol(), "testdata") }

// The scenario, with its own timeline and with faults drawn by the seed.
func TestSweep(t *testing.T) { labtest.Sweep(t, skeleton.Protocol(), "skeleton", 50) }

// Clusters, clients and faults drawn by rapid, which shrinks a failure.
func TestRandom(t *testing.T) {
	labtest.Check(t, labtest.Space{Protocol: skeleton.Protocol(), Nodes: []int{3, 5}, Faults: spec.FaultKinds()})
}

// Every state of a small world.
func TestExplore(t *testing.T) { labtest.Explore(t, skeleton.Protocol()) }

// The scenario is hard enough to find the known bugs.
func TestMutants(t *testing.T) { labtest.Mutants(t, skeleton.Protocol()) }
