package wal

import (
	"io/fs"
	"syscall"
)

// Sync makes the file's content durable. It uses fdatasync, which does not write the file's
// timestamps.
func (f osFile) Sync() error {
	for {
		switch err := syscall.Fdatasync(int(f.Fd())); err {
		case nil:
			return nil
		case syscall.EINTR:
		default:
			return &fs.PathError{Op: "sync", Path: f.Name(), Err: err}
		}
	}
}
