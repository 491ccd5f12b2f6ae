package privatefile

import (
	"cmp"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// A log asks these questions for each write, so they leave out the times of the file. Once those have been read, Linux
// gives the next write a finer time, which it must journal.

func inodeOf(file *os.File) (unix.Statx_t, error) {
	return statx(int(file.Fd()), "", file.Name())
}

func statx(from int, path, name string) (inode unix.Statx_t, err error) {
	for err = unix.EINTR; err == unix.EINTR; {
		err = unix.Statx(from, path, unix.AT_EMPTY_PATH, unix.STATX_TYPE|unix.STATX_INO|unix.STATX_NLINK, &inode)
	}
	if err != nil {
		return inode, &fs.PathError{Op: "stat", Path: name, Err: err}
	}
	return inode, nil
}

// IsAt reports whether a name leads to an open file.
func IsAt(file *os.File, name string) (bool, error) {
	opened, errOpened := inodeOf(file)
	found, errFound := statx(unix.AT_FDCWD, name, name)
	return opened.Ino == found.Ino && opened.Dev_major == found.Dev_major && opened.Dev_minor == found.Dev_minor, cmp.Or(errOpened, errFound)
}

func isLinkedElsewhere(file *os.File) (bool, error) {
	inode, err := inodeOf(file)
	return inode.Mode&unix.S_IFMT == unix.S_IFREG && inode.Nlink > 1, err
}
