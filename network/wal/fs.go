package wal

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// FS is what a store needs from a file system. OS is the real one; tests have one that
// simulates power loss.
type FS interface {
	// Create makes an empty file, replacing any file of that name.
	Create(name string) (File, error)
	// Open opens a file to be read and written.
	Open(name string) (File, error)
	Rename(old, name string) error
	Remove(name string) error
	// Free is Remove for a large file: it takes its time, and holds up nobody else.
	Free(name string) error
	List(folder string) ([]string, error)
	// MakeFolder makes a folder whose parent exists, unless it is there.
	MakeFolder(name string) error
	// SyncFolder makes the names in a folder durable.
	SyncFolder(name string) error
	// Lock makes a file and locks it against other processes until it is closed.
	Lock(name string) (io.Closer, error)
}

// File is an open file.
type File interface {
	io.WriterAt
	io.ReaderAt
	io.Closer
	// Sync returns when all that was written is on stable storage.
	Sync() error
}

// OS is the machine's file system. Only the owner can access what it creates.
type OS struct{}

// Create implements FS.
func (OS) Create(name string) (File, error) {
	return open(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC)
}

// Open implements FS.
func (OS) Open(name string) (File, error) { return open(name, os.O_RDWR) }

// osFile is a File of the machine.
type osFile struct{ *os.File }

func open(name string, flags int) (File, error) {
	f, err := os.OpenFile(name, flags, 0o600)
	if err != nil {
		return nil, err
	}
	return osFile{f}, nil
}

// Rename implements FS.
func (OS) Rename(old, name string) error { return os.Rename(old, name) }

// Remove implements FS.
func (OS) Remove(name string) error { return os.Remove(name) }

// freeBytes of a file are freed at once: ext4 takes 70 ms for 128 MB, and no fsync ends meanwhile.
const (
	freeBytes = 1 << 20
	freePause = 5 * time.Millisecond
)

// Free implements FS.
func (OS) Free(name string) error {
	info, err := os.Stat(name)
	for left := int64(0); err == nil && info.Size() > left+freeBytes; {
		left += freeBytes
		err = os.Truncate(name, info.Size()-left)
		time.Sleep(freePause)
	}
	return errors.Join(err, os.Remove(name))
}

// List implements FS.
func (OS) List(folder string) ([]string, error) {
	entries, err := os.ReadDir(folder)
	var names []string
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names, err
}

// MakeFolder implements FS.
func (OS) MakeFolder(name string) error {
	err := os.Mkdir(name, 0o700)
	if info, _ := os.Stat(name); errors.Is(err, fs.ErrExist) && info != nil && info.IsDir() {
		return nil
	}
	return err
}

// SyncFolder implements FS.
func (OS) SyncFolder(name string) error {
	folder, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(folder.Sync(), folder.Close())
}

// Lock implements FS.
func (OS) Lock(name string) (io.Closer, error) {
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// makeFolders makes a folder and those above it, each of them durable.
func makeFolders(files FS, folder string) error {
	parent := filepath.Dir(folder)
	if _, err := files.List(folder); err == nil || parent == folder {
		return nil
	}
	if err := makeFolders(files, parent); err != nil {
		return err
	}
	if err := files.MakeFolder(folder); err != nil {
		return err
	}
	return files.SyncFolder(parent)
}
