package wal

import (
	"errors"
	"io/fs"
	"syscall"
)

// Sync makes the file's content durable. It uses fdatasync, which does not write the file's
// timestamps.
func (f *osFile) Sync() error {
	for {
		err := syscall.Fdatasync(int(f.Fd()))
		if err == nil {
			return nil
		}
		if !errors.Is(err, syscall.EINTR) {
			return &fs.PathError{Op: "sync", Path: f.Name(), Err: err}
		}
	}
}
