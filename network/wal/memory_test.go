package wal_test

import (
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"

	"quorumlab/network/wal"
)

// inMemory adapts Pebble's in-memory file system, which can simulate a power failure, to wal.FS.
type inMemory struct{ vfs.FS }

func (m inMemory) Create(name string) (wal.File, error) {
	return m.FS.Create(name, vfs.WriteCategoryUnspecified)
}

func (m inMemory) Open(name string) (wal.File, error) {
	if _, err := m.FS.Stat(name); err != nil { // OpenReadWrite would create the file.
		return nil, err
	}
	return m.FS.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
}

func (m inMemory) MakeFolder(name string) error { return m.FS.MkdirAll(name, 0o700) }

func (m inMemory) RemoveGradually(name string) error { return m.Remove(name) }

func (m inMemory) SyncFolder(name string) error {
	folder, err := m.FS.OpenDir(name)
	if err != nil {
		return err
	}
	return errors.Join(folder.Sync(), folder.Close())
}
