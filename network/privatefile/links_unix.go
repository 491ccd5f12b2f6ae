//go:build unix

package privatefile

import (
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// HasName reports whether any name still leads to an open file. In doubt it returns true.
func HasName(file *os.File) bool {
	info, err := file.Stat()
	return err != nil || info.Sys().(*syscall.Stat_t).Nlink > 0
}

// HasOtherLinks reports whether a file has more than one name. info may be nil.
func HasOtherLinks(info fs.FileInfo) bool {
	return info != nil && info.Mode().IsRegular() && info.Sys().(*syscall.Stat_t).Nlink > 1
}

// Unshare must precede a change to a file that is open for reading and writing. If the file has another hard link,
// Unshare puts a durable copy in its place, to which file then refers, with the offset at its end.
func Unshare(file *os.File) error {
	if inode, err := InodeOf(file); err != nil || !inode.IsShared() {
		return err
	}
	name, err := Resolve(file.Name())
	if err != nil {
		return err
	}
	folder, err := os.Open(filepath.Dir(name))
	if err != nil {
		return err
	}
	defer folder.Close()
	own, err := Open(name+".new", os.O_RDWR|os.O_CREATE|os.O_TRUNC)
	if err != nil {
		return err
	}
	defer own.Close()
	_, err = io.Copy(own, io.NewSectionReader(file, 0, math.MaxInt64))
	if err = errors.Join(err, own.Sync()); err == nil {
		err = os.Rename(name+".new", name)
	}
	if err != nil {
		os.Remove(name + ".new")
		return err
	}
	return errors.Join(redirect(file, own), folder.Sync())
}

// redirect makes file refer to what target does, in one step, so that other goroutines may use it meanwhile.
func redirect(file, target *os.File) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	defer unix.CloseOnExec(int(file.Fd()))
	return os.NewSyscallError("dup2", unix.Dup2(int(target.Fd()), int(file.Fd())))
}
