package twopc_test

import (
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/protocols/commit/twopc"
	"quorumlab/sim/simtest"
)

// TestScripts runs the scripted tests in testdata.
func TestScripts(t *testing.T) {
	simtest.Run(t, twopc.Protocol(), "testdata")
}

// TestSlowScripts runs the scripted tests that take seconds each.
func TestSlowScripts(t *testing.T) {
	if !effort.Long() {
		t.Skip("set QUORUMLAB_LARGE=1")
	}
	simtest.Run(t, twopc.Protocol(), "testdata/slow")
}
