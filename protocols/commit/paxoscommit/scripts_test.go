package paxoscommit_test

import (
	"testing"

	"quorumlab/protocols/commit/paxoscommit"
	"quorumlab/sim/simtest"
)

// TestStories plays what testdata tells.
func TestStories(t *testing.T) {
	simtest.Run(t, paxoscommit.Protocol(), "testdata")
}
