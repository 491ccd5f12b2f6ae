package wal_test

import (
	"errors"
	"io"
	"path/filepath"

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

// Truncate replaces the file with a shorter copy, because Pebble's files cannot be truncated.
func (m inMemory) Truncate(name string, size int64) error {
	file, err := m.Open(name)
	if err != nil {
		return err
	}
	content, err := io.ReadAll(io.NewSectionReader(file, 0, size))
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	if file, err = m.Create(name); err != nil {
		return err
	}
	_, err = file.WriteAt(content, 0)
	return errors.Join(err, file.Sync(), file.Close(), m.SyncFolder(filepath.Dir(name))) // A crash must not bring the old file back.
}

func (m inMemory) SyncFolder(name string) error {
	folder, err := m.FS.OpenDir(name)
	if err != nil {
		return err
	}
	return errors.Join(folder.Sync(), folder.Close())
}
