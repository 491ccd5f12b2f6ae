//go:build unix

package wal

import (
	"os"
	"syscall"
)

// lockFile locks a file against other processes until unlockFile is called. It fails with EAGAIN if another
// process holds the lock.
func lockFile(file *os.File) error {
	return syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
}

func unlockFile(file *os.File) error { return syscall.Flock(int(file.Fd()), syscall.LOCK_UN) }

// syncFolder fsyncs an open folder.
func syncFolder(folder *os.File) error { return folder.Sync() }
