//go:build !linux

package privatefile

import (
	"cmp"
	"os"
)

// IsAt reports whether a name leads to an open file.
func IsAt(file *os.File, name string) (bool, error) {
	opened, errOpened := file.Stat()
	found, errFound := os.Stat(name)
	return os.SameFile(opened, found), cmp.Or(errOpened, errFound)
}

func isLinkedElsewhere(file *os.File) (bool, error) {
	info, err := file.Stat()
	return err == nil && HasOtherLinks(info), err
}
