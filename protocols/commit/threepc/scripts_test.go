package threepc_test

import (
	"testing"

	"quorumlab/protocols/commit/threepc"
	"quorumlab/sim/simtest"
)

// TestStories plays what testdata tells.
func TestStories(t *testing.T) {
	simtest.Run(t, threepc.Protocol(), "testdata")
}
