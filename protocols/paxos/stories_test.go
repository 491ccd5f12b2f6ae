package paxos_test

import (
	"testing"

	"quorumlab/protocols/paxos"
	"quorumlab/sim/simtest"
)

// TestStories plays what testdata tells.
func TestStories(t *testing.T) {
	simtest.Run(t, paxos.Protocol(), "testdata")
}
