package paxoscommit_test

import (
	"testing"

	"quorumlab/protocols/commit/paxoscommit"
	"quorumlab/sim/simtest"
)

// TestScripts runs the scripted tests in testdata.
func TestScripts(t *testing.T) {
	simtest.Run(t, paxoscommit.Protocol(), "testdata")
}
