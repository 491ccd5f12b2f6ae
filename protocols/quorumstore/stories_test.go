package quorumstore_test

import (
	"testing"

	"quorumlab/protocols/quorumstore"
	"quorumlab/sim/simtest"
)

// TestStories plays what testdata tells.
func TestStories(t *testing.T) {
	simtest.Run(t, quorumstore.Protocol(), "testdata")
}
