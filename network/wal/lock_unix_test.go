//go:build unix

package wal_test

import (
	"path/filepath"
	"syscall"
	"testing"

	"quorumlab/network/wal"
)

// A child that another goroutine has forked has a copy of every descriptor, until it executes its program.
func TestLockEndsAlthoughItsDescriptorWasCopied(t *testing.T) {
	name := filepath.Join(t.TempDir(), "LOCK")
	for range 2 {
		lock, err := wal.OS{}.Lock(name)
		if err != nil {
			t.Fatal(err)
		}
		copied, err := syscall.Dup(int(lock.(interface{ Fd() uintptr }).Fd()))
		if err != nil {
			t.Fatal(err)
		}
		defer syscall.Close(copied)
		if err := lock.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
