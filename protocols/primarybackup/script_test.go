package primarybackup_test

import (
	"testing"

	"quorumlab/protocols/primarybackup"
	"quorumlab/sim/simtest"
)

// TestScripts runs the scripts in testdata and compares their output.
func TestScripts(t *testing.T) {
	simtest.Run(t, primarybackup.Protocol(), "testdata")
}
