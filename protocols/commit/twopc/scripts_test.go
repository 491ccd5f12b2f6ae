package twopc_test

import (
	"testing"

	"quorumlab/protocols/commit/twopc"
	"quorumlab/sim/simtest"
)

// TestScripts runs the scripted tests in testdata.
func TestScripts(t *testing.T) {
	simtest.Run(t, twopc.Protocol(), "testdata")
}
