package wal

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"quorumlab/network/privatefile"
)

// FS is the part of a file system that a Store uses. OS implements it, and tests substitute a file
// system that simulates a power failure.
type FS interface {
	// Create makes an empty file, replacing any file of that name.
	Create(name string) (File, error)
	// Open opens an existing file for reading and writing.
	Open(name string) (File, error)
	// Rename moves a file from oldPath to newPath, atomically replacing any file there.
	Rename(oldPath, newPath string) error
	// Remove deletes a file.
	Remove(name string) error
	// RemoveGradually deletes a large file in small steps, so that fsyncs of other files are not
	// delayed.
	RemoveGradually(name string) error
	// Truncate shortens a file to size bytes, and returns when that is durable.
	Truncate(name string, size int64) error
	// List returns the names of the entries of a folder.
	List(folder string) ([]string, error)
	// MakeFolder creates a folder whose parent exists. An existing folder is not an error.
	MakeFolder(name string) error
	// SyncFolder makes the creation, renaming and removal of files in a folder durable.
	SyncFolder(name string) error
	// Lock creates a file and locks it against other processes until the result is closed.
	Lock(name string) (io.Closer, error)
}

// File is a file that an FS has opened.
type File interface {
	io.WriterAt
	io.ReaderAt
	io.Closer
	// Sync returns when all that was written is on stable storage.
	Sync() error
	// Claim returns an error that wraps ErrVanished unless the name by which this file was opened still leads to it.
	// If the file has got another hard link, Claim leaves it to that, and goes on with a copy.
	Claim() error
}

// OS is the FS of the operating system. The files and folders that it creates are accessible only
// to their owner. It never truncates or reuses a file that has another hard link.
type OS struct{}

// Create makes an empty file, replacing any file of that name.
func (OS) Create(name string) (File, error) {
	return openOSFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC)
}

// Open opens an existing file for reading and writing.
func (OS) Open(name string) (File, error) { return openOSFile(name, os.O_RDWR) }

// osFile is a File of the operating system.
type osFile struct {
	*os.File
	name      string
	inode     privatefile.Inode
	isClaimed bool
}

// Claim takes one system call, which the kernel answers from its caches.
func (f *osFile) Claim() error {
	found, err := privatefile.InodeAt(f.name)
	if err == nil && !found.Is(&f.inode) {
		err = errors.New("another file has its name")
	}
	if err != nil {
		return fmt.Errorf("%s %w (%w)\n  hint: put it back. If it is lost for good, see network/server/runbooks/server-down.md", f.name, ErrVanished, err)
	}
	if found.IsShared() {
		err = privatefile.Unshare(f.File)
		f.inode, _ = privatefile.InodeOf(f.File) // Without one, the next call fails.
	}
	f.isClaimed = err == nil
	return err
}

// WriteAt claims the file the first time.
func (f *osFile) WriteAt(b []byte, offset int64) (int, error) {
	if !f.isClaimed {
		if err := f.Claim(); err != nil {
			return 0, err
		}
	}
	return f.File.WriteAt(b, offset)
}

// openOSFile opens a file with the given flags of os.OpenFile, and creates it with mode 0600 if
// they say so. It refuses what another user has put into a shared folder.
func openOSFile(name string, flags int) (File, error) {
	f, err := privatefile.Open(name, flags)
	if err != nil {
		return nil, err
	}
	inode, err := privatefile.InodeOf(f)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &osFile{File: f, name: name, inode: inode}, nil
}

// Rename moves a file from oldPath to newPath, atomically replacing any file there.
func (OS) Rename(oldPath, newPath string) error { return os.Rename(oldPath, newPath) }

// Remove deletes a file.
func (OS) Remove(name string) error { return os.Remove(name) }

// OS.RemoveGradually shortens a file by removeStepBytes at a time, and pauses for removeStepPause
// in between. Removing 128 MB at once takes ext4 70 ms, during which no fsync completes.
const (
	removeStepBytes = 1 << 20
	removeStepPause = 5 * time.Millisecond
)

// RemoveGradually deletes a large file by truncating it in small steps, so that fsyncs of other
// files are not delayed. The name goes first: a file that then has no other cannot get one any more.
func (OS) RemoveGradually(name string) error {
	file, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return os.Remove(name)
	}
	defer file.Close()
	if err := os.Remove(name); err != nil || privatefile.HasName(file) {
		return err
	}
	size, err := file.Seek(0, io.SeekEnd)
	for ; err == nil && size > removeStepBytes; size -= removeStepBytes {
		err = file.Truncate(size - removeStepBytes)
		time.Sleep(removeStepPause)
	}
	return err
}

// Truncate shortens a file to size bytes, and returns when that is durable.
func (OS) Truncate(name string, size int64) error {
	file, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	if err := privatefile.Unshare(file); err != nil {
		return errors.Join(err, file.Close())
	}
	return errors.Join(file.Truncate(size), file.Sync(), file.Close())
}

// List returns the names of the entries of a folder.
func (OS) List(folder string) ([]string, error) {
	entries, err := os.ReadDir(folder)
	var names []string
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names, err
}

// MakeFolder creates a folder whose parent exists. An existing folder is not an error.
func (OS) MakeFolder(name string) error {
	err := os.Mkdir(name, 0o700)
	if info, _ := os.Stat(name); errors.Is(err, fs.ErrExist) && info != nil && info.IsDir() {
		return nil
	}
	return err
}

// SyncFolder fsyncs a folder, which makes the creation, renaming and removal of its files durable.
func (OS) SyncFolder(name string) error {
	folder, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(syncFolder(folder), folder.Close())
}

// Lock creates a file and locks it with flock until the result is closed. It fails at once if
// another process holds the lock, or if another user has made its folder in a shared one such as /tmp.
func (OS) Lock(name string) (io.Closer, error) {
	file, err := privatefile.Open(name, os.O_RDWR|os.O_CREATE)
	if err != nil {
		return nil, err
	}
	if err := lockFile(file); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return lockedFile{file}, nil
}

// lockedFile is a file on which lockFile has succeeded.
type lockedFile struct{ *os.File }

// Close releases the lock first. A child process that is just being started would otherwise hold it a little longer.
func (f lockedFile) Close() error { return errors.Join(unlockFile(f.File), f.File.Close()) }

// CreateEmptyFile creates an empty file and the missing folders above it, and returns when they are
// durable. It is meant for a file that is put into a store's folder before the store is opened: the
// store makes its folder durable only if it has created the folder itself.
func CreateEmptyFile(files FS, name string) error {
	folder := filepath.Dir(name)
	if err := makeFolders(files, folder); err != nil {
		return err
	}
	file, err := files.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close(), files.SyncFolder(folder))
}

// makeFolders creates a folder and its missing parents, and makes each of them durable.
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
