package zab_test

import (
	"testing"

	"quorumlab/protocols/zab"
	"quorumlab/sim/simtest"
)

// TestStories plays what testdata tells.
func TestStories(t *testing.T) {
	simtest.Run(t, zab.Protocol(), "testdata")
}
