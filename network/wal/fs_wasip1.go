package wal

import (
	"os"

	"quorumlab/network/wasi/wasidisk"
)

// Under WASI the store runs on a simulated node. WASI has one thread, which os.File.Sync would
// block, so these fsyncs use package wasidisk, which lets the other goroutines go on.

// Sync makes the file's content durable.
func (f *osFile) Sync() error { return wasidisk.Sync(f.File) }

// syncFolder fsyncs an open folder.
func syncFolder(folder *os.File) error { return wasidisk.Sync(folder) }

// lockFile does nothing, because WASI has no locks, and a simulated node has only one process.
func lockFile(*os.File) error { return nil }

func unlockFile(*os.File) error { return nil }
