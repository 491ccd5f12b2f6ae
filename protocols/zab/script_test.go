package zab_test

import (
	"testing"

	"quorumlab/protocols/zab"
	"quorumlab/sim/simtest"
)

// TestScripts runs the script tests in testdata.
func TestScripts(t *testing.T) {
	simtest.Run(t, zab.Protocol(), "testdata")
}
