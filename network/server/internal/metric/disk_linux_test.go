package metric

import (
	"syscall"
	"testing"
)

func TestBlocksAreCountedInFrsize(t *testing.T) {
	if got := blockBytes(&syscall.Statfs_t{Bsize: 1 << 20, Frsize: 4096}); got != 4096 {
		t.Errorf("a block has %v bytes, want 4096", got)
	}
}
