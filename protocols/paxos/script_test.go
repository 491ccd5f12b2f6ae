package paxos_test

import (
	"testing"

	"quorumlab/protocols/paxos"
	"quorumlab/sim/simtest"
)

// TestScripts runs the scripts in testdata and compares their output.
func TestScripts(t *testing.T) {
	simtest.Run(t, paxos.Protocol(), "testdata")
}
