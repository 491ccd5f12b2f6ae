//go:build !linux

package privatefile

import "os"

// An Inode identifies a file.
type Inode struct{ info os.FileInfo }

// InodeOf returns the inode of an open file.
func InodeOf(file *os.File) (Inode, error) {
	info, err := file.Stat()
	return Inode{info}, err
}

// InodeAt returns the inode to which a name leads.
func InodeAt(name string) (Inode, error) {
	info, err := os.Stat(name)
	return Inode{info}, err
}

// Is reports whether both are of the same file.
func (i *Inode) Is(other *Inode) bool { return os.SameFile(i.info, other.info) }

// IsShared reports whether the file had more than one name.
func (i *Inode) IsShared() bool { return HasOtherLinks(i.info) }
