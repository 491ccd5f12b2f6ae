// Package privatefile opens files whose content other users of the machine must not get.
//
// The mode 0600 is not enough in a shared folder such as /var/tmp, where anybody can create a file, a link,
// a pipe or a folder first. So names that lead through such an entry are refused. The rule is that of
// Linux's fs.protected_regular, which is often off, and does not cover folders.
//
// A file with another hard link is also somebody's copy, as `cp -al` makes it, and must keep its content.
package privatefile

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// ErrForeign means that a name leads through what another user has put into a shared folder.
var ErrForeign = errors.New("belongs to another user, in a folder to which all can write\n  hint: choose another place, or, if you trust that user, run as that user or change the owner")

// ErrShared means that all users can add files to a folder.
var ErrShared = errors.New("is a folder to which all users can write\n  hint: name a new folder within it")

// Open is os.OpenFile with the mode 0600. It fails with ErrForeign if another user may get what is written.
// It replaces a file that has another hard link: by a new one with O_CREATE and O_TRUNC, and by a copy with O_APPEND.
func Open(name string, flags int) (*os.File, error) {
	resolved, isFree, err := resolve(name)
	if err != nil {
		return nil, err
	}
	switch info, _ := os.Stat(resolved); {
	case !HasOtherLinks(info):
	case flags&os.O_CREATE != 0 && flags&os.O_TRUNC != 0:
		if err := os.Remove(resolved); err != nil {
			return nil, err
		}
		return Open(name, flags)
	case flags&os.O_APPEND != 0:
		linked, err := Open(name, os.O_RDWR)
		if err != nil {
			return nil, err
		}
		if err := errors.Join(Unshare(linked), linked.Close()); err != nil {
			return nil, err
		}
	}
	if isFree { // Another user may take the name at any moment, unlike those that exist.
		if flags&os.O_CREATE == 0 {
			return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
		}
		return os.OpenFile(resolved, flags|os.O_EXCL, 0o600)
	}
	return os.OpenFile(name, flags, 0o600)
}

// WriteFile is os.WriteFile by way of Open.
func WriteFile(name string, content []byte) error {
	file, err := Open(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	return errors.Join(err, file.Close())
}

// Resolve returns the name without symbolic links. The file need not exist, but its folder must.
// Resolve fails with ErrForeign if another user has put the file, or a link or folder on the way to it,
// into a shared folder.
func Resolve(name string) (string, error) {
	resolved, _, err := resolve(name)
	return resolved, err
}

// CheckFolder returns ErrForeign or ErrShared if another user may have put files into the folder, and
// fs.ErrNotExist if it is missing.
func CheckFolder(folder string) error {
	_, isShared, err := resolve(folder + "/" + rand.Text())
	if isShared {
		return fmt.Errorf("%s %w", folder, ErrShared)
	}
	return err
}

// ReadConfig reads a file that configures a node. It refuses files of more than 1 MiB. It also
// refuses devices and pipes, which may never end, and which the node could not read a second time
// to pick up changes.
func ReadConfig(name string) ([]byte, error) {
	if info, err := os.Stat(name); err == nil && (!info.Mode().IsRegular() || info.Size() > 1<<20) {
		return nil, &fs.PathError{Op: "read", Path: name, Err: errors.New("not a regular file of at most 1 MiB")}
	}
	return os.ReadFile(name)
}
