//go:build unix

package privatefile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// maxLinks is the number of symbolic links after which Linux gives up on a name.
const maxLinks = 40

// resolve is Resolve, and also reports whether the result is a name in a shared folder that nobody has taken.
func resolve(name string) (resolved string, isFree bool, err error) {
	resolved = "/"
	if !filepath.IsAbs(name) {
		resolved = "."
		// Other errors do not matter: the folders above the current one may be closed to this user.
		if current, err := syscall.Getwd(); err == nil && filepath.IsAbs(current) {
			if _, _, err := resolve(current); errors.Is(err, ErrForeign) {
				return "", false, err
			}
		}
	}
	rest := name
	for links := 0; rest != ""; {
		var element string
		element, rest, _ = strings.Cut(rest, "/")
		next := filepath.Join(resolved, element)
		folderOwner, isShared := sharedFolderOwner(filepath.Dir(next))
		info, err := os.Lstat(next)
		if errors.Is(err, fs.ErrNotExist) && rest == "" {
			return next, isShared, nil
		} else if err != nil {
			return "", false, err
		}
		if owner := ownerOf(info); isShared && owner != 0 && owner != uint32(os.Geteuid()) && owner != folderOwner {
			return "", false, fmt.Errorf("%s %w", next, ErrForeign)
		}
		if info.Mode()&fs.ModeSymlink == 0 {
			resolved = next
			continue
		}
		if links++; links > maxLinks {
			return "", false, &fs.PathError{Op: "open", Path: name, Err: syscall.ELOOP}
		}
		target, err := os.Readlink(next)
		if err != nil {
			return "", false, err
		}
		if filepath.IsAbs(target) {
			resolved = "/"
		}
		rest = strings.TrimRight(target+"/"+rest, "/")
	}
	return resolved, false, nil
}

// sharedFolderOwner returns the owner of a folder, and whether all users can add entries to it, which only
// their owners can then remove.
func sharedFolderOwner(folder string) (owner uint32, isShared bool) {
	const shared = fs.ModeSticky | 0o002
	info, err := os.Stat(folder)
	if err != nil {
		return 0, false
	}
	return ownerOf(info), info.Mode()&shared == shared
}

// ownerOf returns the ID of the user who owns a file. Tests replace it, because only root can give files away.
var ownerOf = func(info fs.FileInfo) uint32 { return info.Sys().(*syscall.Stat_t).Uid }
