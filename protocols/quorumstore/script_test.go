package quorumstore_test

import (
	"testing"

	"quorumlab/protocols/quorumstore"
	"quorumlab/sim/simtest"
)

// TestScripts runs the scripts in testdata and compares their output.
func TestScripts(t *testing.T) {
	simtest.Run(t, quorumstore.Protocol(), "testdata")
}
