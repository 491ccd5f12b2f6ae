package threepc_test

import (
	"testing"

	"quorumlab/protocols/commit/threepc"
	"quorumlab/sim/simtest"
)

// TestScripts runs the scripted tests in testdata.
func TestScripts(t *testing.T) {
	simtest.Run(t, threepc.Protocol(), "testdata")
}
