//go:build unix

package privatefile

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// maxLinks is the number of symbolic links after which Linux gives up on a name.
const maxLinks = 40

// Resolve returns the absolute name without symbolic links. The file need not exist. Resolve fails with
// ErrForeign if another user has put the file, or a link or folder on the way to it, into a shared folder.
func Resolve(name string) (string, error) {
	rest := name
	if !filepath.IsAbs(name) {
		current, err := os.Getwd()
		if err != nil {
			return "", err
		}
		rest = current + "/" + name // Cleaning the name would skip a link before "..".
	}
	resolved := "/"
	for links := 0; rest != ""; {
		var element string
		element, rest, _ = strings.Cut(rest, "/")
		next := filepath.Join(resolved, element)
		info, err := os.Lstat(next)
		if err != nil { // Whoever uses the name gets this error too, or creates the file.
			return filepath.Join(next, rest), nil
		}
		if isForeign(info, filepath.Dir(next)) {
			return "", fmt.Errorf("%s %w", next, ErrForeign)
		}
		if info.Mode()&fs.ModeSymlink == 0 {
			resolved = next
			continue
		}
		if links++; links > maxLinks {
			return "", &fs.PathError{Op: "open", Path: name, Err: syscall.ELOOP}
		}
		target, err := os.Readlink(next)
		if err != nil {
			return "", err
		}
		if filepath.IsAbs(target) {
			resolved = "/"
		}
		rest = target + "/" + rest
	}
	return resolved, nil
}

// isForeign reports whether folder is shared, and its entry belongs neither to this user, nor to root, nor
// to the folder's owner.
func isForeign(entry fs.FileInfo, folder string) bool {
	const shared = fs.ModeSticky | 0o002
	parent, err := os.Stat(folder)
	if err != nil || parent.Mode()&shared != shared {
		return false
	}
	owner := ownerOf(entry)
	return owner != 0 && owner != uint32(os.Geteuid()) && owner != ownerOf(parent)
}

// ownerOf returns the ID of the user who owns a file. Tests replace it, because only root can give files away.
var ownerOf = func(info fs.FileInfo) uint32 { return info.Sys().(*syscall.Stat_t).Uid }

// hasName reports whether name leads to the open file.
func hasName(file *os.File, name string) bool {
	opened, errOpened := file.Stat()
	named, errNamed := os.Stat(name)
	return errOpened == nil && errNamed == nil && os.SameFile(opened, named)
}
