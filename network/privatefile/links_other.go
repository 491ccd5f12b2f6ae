//go:build !unix

package privatefile

import (
	"io/fs"
	"os"
)

// HasName returns true, because links are not counted on this system.
func HasName(*os.File) bool { return true }

// HasOtherLinks returns false, because links are not counted on this system.
func HasOtherLinks(fs.FileInfo) bool { return false }

// Unshare does nothing, because links are not counted on this system.
func Unshare(*os.File) error { return nil }
