package skeleton_test

import (
	"testing"

	"quorumlab/protocols/skeleton"
	"quorumlab/scenarios/labtest"
	"quorumlab/sim/simtest"
)

// TestScripts runs the scripted tests in testdata.
func TestScripts(t *testing.T) { simtest.Run(t, skeleton.Protocol(), "testdata") }

// TestSweep runs the scenario with many seeds, both with its own timeline and with random faults.
func TestSweep(t *testing.T) {
	labtest.Sweep(t, skeleton.Protocol(), labtest.SweepOptions{Scenario: "skeleton", Seeds: 50})
}

// TestRandom needs no scenario: rapid draws clusters, clients and faults. -rapid.checks says how many.
func TestRandom(t *testing.T) {
	labtest.Check(t, labtest.Space{Protocol: skeleton.Protocol()})
}

// TestExplore visits every state within the protocol's default bounds.
func TestExplore(t *testing.T) { labtest.Explore(t, skeleton.Protocol()) }

// TestMutants checks that the scenario is hard enough to expose the known bugs.
func TestMutants(t *testing.T) { labtest.Mutants(t, skeleton.Protocol()) }
