package primarybackup_test

import (
	"testing"

	"quorumlab/protocols/primarybackup"
	"quorumlab/sim/simtest"
)

// TestStories plays what testdata tells.
func TestStories(t *testing.T) {
	simtest.Run(t, primarybackup.Protocol(), "testdata")
}
