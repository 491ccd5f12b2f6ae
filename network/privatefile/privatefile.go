// Package privatefile opens files whose content other users of the machine must not get.
//
// The mode 0600 is not enough in a shared folder such as /var/tmp, where anybody can create a file, a link,
// a pipe or a folder first. So names that lead through such an entry are refused. The rule is that of
// Linux's fs.protected_regular, which is often off, and does not cover folders.
package privatefile

import (
	"errors"
	"io/fs"
	"os"
	"strings"
)

// ErrForeign means that a name leads through what another user has put into a shared folder.
var ErrForeign = errors.New("belongs to another user, in a folder to which all can write\n  hint: choose another place, or change the owner if you trust that user")

// Open is os.OpenFile with the mode 0600. It fails with ErrForeign if another user may get what is written.
func Open(name string, flags int) (*os.File, error) {
	if _, err := Resolve(name); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(name, flags, 0o600)
	if err != nil {
		return nil, err
	}
	// Another user may have created the name since the first check, and may have removed it again.
	// On macOS, an inherited descriptor and its name in /dev/fd count as different files.
	resolved, err := Resolve(name)
	if err == nil && !strings.HasPrefix(resolved, "/dev/fd/") && !hasName(file, name) {
		err = &fs.PathError{Op: "open", Path: name, Err: errors.New("was replaced while it was opened")}
	}
	if err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}
