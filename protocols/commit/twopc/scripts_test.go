package twopc_test

import (
	"testing"

	"quorumlab/protocols/commit/twopc"
	"quorumlab/sim/simtest"
)

// TestStories plays what testdata tells.
func TestStories(t *testing.T) {
	simtest.Run(t, twopc.Protocol(), "testdata")
}
