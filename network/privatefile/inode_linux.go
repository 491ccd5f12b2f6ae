package privatefile

import (
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// An Inode identifies a file. A log asks for one between its writes, so it leaves out the file's times. Once those have been
// read, Linux gives the next write a finer time, which it must journal.
type Inode struct{ stat unix.Statx_t }

// InodeOf returns the inode of an open file.
func InodeOf(file *os.File) (Inode, error) { return statx(int(file.Fd()), "", file.Name()) }

// InodeAt returns the inode to which a name leads.
func InodeAt(name string) (Inode, error) { return statx(unix.AT_FDCWD, name, name) }

func statx(from int, path, name string) (i Inode, err error) {
	for err = unix.EINTR; err == unix.EINTR; {
		err = unix.Statx(from, path, unix.AT_EMPTY_PATH, unix.STATX_TYPE|unix.STATX_INO|unix.STATX_NLINK, &i.stat)
	}
	if err != nil {
		return i, &fs.PathError{Op: "stat", Path: name, Err: err}
	}
	return i, nil
}

// Is reports whether both are of the same file.
func (i *Inode) Is(other *Inode) bool {
	return i.stat.Ino == other.stat.Ino && i.stat.Dev_major == other.stat.Dev_major && i.stat.Dev_minor == other.stat.Dev_minor
}

// IsShared reports whether the file had more than one name.
func (i *Inode) IsShared() bool { return i.stat.Mode&unix.S_IFMT == unix.S_IFREG && i.stat.Nlink > 1 }
