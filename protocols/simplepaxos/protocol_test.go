package simplepaxos_test

import (
	"testing"

	"quorumlab/protocols/simplepaxos"
	"quorumlab/scenarios/labtest"
	"quorumlab/sim/simtest"
)

// TestScripts runs the scripted tests in testdata.
func TestScripts(t *testing.T) { simtest.Run(t, simplepaxos.Protocol(), "testdata") }

// TestGeneratedRuns lets each seed draw a cluster, its clients and its faults.
func TestGeneratedRuns(t *testing.T) {
	labtest.Sweep(t, simplepaxos.Protocol(), labtest.SweepOptions{Seeds: 20})
}
