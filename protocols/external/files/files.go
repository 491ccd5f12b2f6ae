// Package files is the file system on the simulated disk of an external program.
//
// An FS holds two versions of every file and directory: the one that the program sees, and the one
// that is durable. The difference is a list of unsynced changes. An fsync makes the changes of one
// file or directory durable, and a crash decides what becomes of the others (see [FS.AfterCrash]).
package files

import (
	"maps"
	"path"
	"slices"
	"strings"

	"quorumlab/protocols/external/errno"
)

const (
	// Capacity is the number of bytes that all files together can hold.
	Capacity = 256 << 20
	// maxUnsyncedBytes is the amount of unsynced data at which everything is written back, as a
	// kernel does. It bounds the memory of a program that never calls fsync.
	maxUnsyncedBytes = 64 << 20
	// rootInode is the number of the root directory.
	rootInode = 1
)

// inode is one version of a file or a directory.
type inode struct {
	// data is the content of a file.
	data []byte
	// entries maps the names in a directory to inode numbers. It is nil for a file.
	entries map[string]uint64
}

// inodes holds one version of all files and directories, by inode number.
type inodes map[uint64]*inode

// FS is a file system with a page cache.
type FS struct {
	// visible is the version that the program sees, and durable the one that survives any crash.
	// Both have the same keys, because an inode is harmless until a directory names it.
	visible, durable inodes
	// unsynced holds, oldest first, the changes that have been applied to visible but not to durable.
	unsynced []change
	// lastInode and lastChange are the numbers of the newest inode and the newest change.
	lastInode, lastChange uint64
	// usedBytes is the size of all visible files, including deleted ones that are not yet collected.
	usedBytes int64
	// unsyncedBytes is the size of the data in unsynced.
	unsyncedBytes int
	// openCounts holds the number of open Files for each inode that has any.
	openCounts map[uint64]int
	// syncs holds the fsyncs in flight, oldest first.
	syncs []*Sync
	// lastSync is the Mark of the newest fsync.
	lastSync uint64
}

// New returns a file system that holds only its root directory.
func New() *FS {
	fs := &FS{visible: inodes{}, durable: inodes{}, openCounts: map[uint64]int{}}
	fs.newInode(true)
	return fs
}

// newInode allocates an empty file or directory that has no name yet, and returns its number.
func (fs *FS) newInode(isDirectory bool) uint64 {
	fs.lastInode++
	for _, version := range []inodes{fs.visible, fs.durable} {
		version[fs.lastInode] = &inode{}
		if isDirectory {
			version[fs.lastInode].entries = map[string]uint64{}
		}
	}
	return fs.lastInode
}

// File is an open file or directory. It stays usable after it has been renamed or deleted.
type File struct {
	fs    *FS
	inode uint64
	// path is the name under which the file was opened, from the root.
	path string
}

// Root returns the root directory, which need not be closed.
func (fs *FS) Root() *File { return &File{fs: fs, inode: rootInode} }

// node returns the visible version of the file.
func (f *File) node() *inode { return f.fs.visible[f.inode] }

// entry is a name in a directory, whether or not a file has that name.
type entry struct {
	directory uint64
	name      string
}

// lookUp resolves a path that starts at the directory f. It returns the entry for the last element
// and the inode that the entry names, or 0 if there is none. The entry of f itself is zero.
func (f *File) lookUp(name string) (at entry, number uint64, code errno.Code) {
	if f.node().entries == nil {
		return at, 0, errno.NotDirectory
	}
	number = f.inode
	for element := range strings.SplitSeq(path.Clean(name), "/") {
		switch {
		case element == "" || element == "..":
			return at, 0, errno.NotCapable
		case element == ".":
		case number == 0:
			return at, 0, errno.NoEntry
		case f.fs.visible[number].entries == nil:
			return at, 0, errno.NotDirectory
		default:
			at, number = entry{number, element}, f.fs.visible[number].entries[element]
		}
	}
	return at, number, errno.Success
}

// find is like lookUp, but fails if no file has the name.
func (f *File) find(name string) (at entry, number uint64, code errno.Code) {
	at, number, code = f.lookUp(name)
	if code == errno.Success && number == 0 {
		code = errno.NoEntry
	}
	return at, number, code
}

// OpenFlags holds the options of Open.
type OpenFlags struct {
	// Create creates the file if it does not exist.
	Create bool
	// Exclusive, together with Create, fails if the file exists.
	Exclusive bool
	// Truncate empties the file.
	Truncate bool
	// Directory fails unless the path names a directory.
	Directory bool
	// Write fails if the path names a directory.
	Write bool
}

// Open opens the file or directory at a path that starts at the directory f.
func (f *File) Open(name string, flags OpenFlags) (*File, errno.Code) {
	at, number, code := f.lookUp(name)
	switch {
	case code != errno.Success:
		return nil, code
	case number == 0 && (!flags.Create || flags.Directory):
		return nil, errno.NoEntry
	case number == 0:
		number = f.fs.newInode(false)
		f.fs.record(change{kind: rename, inode: number, to: at})
	case flags.Create && flags.Exclusive:
		return nil, errno.Exists
	}
	opened := &File{f.fs, number, path.Join(f.path, name)}
	isDirectory := opened.node().entries != nil
	switch {
	case isDirectory && (flags.Write || flags.Create || flags.Truncate):
		return nil, errno.IsDirectory
	case !isDirectory && flags.Directory:
		return nil, errno.NotDirectory
	case flags.Truncate:
		opened.Truncate(0)
	}
	f.fs.openCounts[number]++
	return opened, errno.Success
}

// Close releases a file that Open returned. It makes nothing durable.
func (f *File) Close() {
	f.fs.openCounts[f.inode]--
	if f.fs.openCounts[f.inode] == 0 {
		delete(f.fs.openCounts, f.inode)
	}
}

// ReadAt copies the file's content from offset on into buffer, and returns the number of bytes.
func (f *File) ReadAt(buffer []byte, offset int64) int {
	data := f.node().data
	return copy(buffer, data[min(offset, int64(len(data))):])
}

// WriteAt writes all of data or nothing. A gap between the file's end and offset reads as zeros.
func (f *File) WriteAt(data []byte, offset int64) errno.Code {
	switch {
	case len(data) == 0:
	case offset > Capacity || !f.canGrowTo(offset+int64(len(data))):
		return errno.NoSpace
	default:
		f.fs.record(change{kind: write, inode: f.inode, offset: offset, data: slices.Clone(data)})
	}
	return errno.Success
}

// Truncate cuts the file, or extends it with zeros, to the given size.
func (f *File) Truncate(size int64) errno.Code {
	if !f.canGrowTo(size) {
		return errno.NoSpace
	}
	if size != f.Stat().Size {
		f.fs.record(change{kind: resize, inode: f.inode, offset: size})
	}
	return errno.Success
}

// canGrowTo reports whether the disk has room for the file to have the given size.
func (f *File) canGrowTo(size int64) bool {
	growth := size - f.Stat().Size
	if growth > Capacity-f.fs.usedBytes {
		f.fs.collect()
	}
	return growth <= Capacity-f.fs.usedBytes
}

// Info describes a file or a directory.
type Info struct {
	// Name is the name in the directory. Only List sets it.
	Name string
	// Inode is a number that no other file has.
	Inode uint64
	// IsDirectory is true for a directory, and false for a file.
	IsDirectory bool
	// Size is the length of a file in bytes.
	Size int64
}

// info describes the visible version of an inode.
func (fs *FS) info(name string, number uint64) Info {
	node := fs.visible[number]
	return Info{name, number, node.entries != nil, int64(len(node.data))}
}

// Stat describes f.
func (f *File) Stat() Info { return f.fs.info("", f.inode) }

// List describes the entries of the directory f, sorted by name.
func (f *File) List() []Info {
	var list []Info
	entries := f.node().entries
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		list = append(list, f.fs.info(name, entries[name]))
	}
	return list
}

// Mkdir creates a directory at a path that starts at the directory f.
func (f *File) Mkdir(name string) errno.Code {
	at, number, code := f.lookUp(name)
	switch {
	case code != errno.Success:
		return code
	case number != 0:
		return errno.Exists
	}
	f.fs.record(change{kind: rename, inode: f.fs.newInode(true), to: at})
	return errno.Success
}

// Remove deletes the file, or the empty directory if isDirectory is true, at a path that starts at
// the directory f.
func (f *File) Remove(name string, isDirectory bool) errno.Code {
	at, number, code := f.find(name)
	if code == errno.Success {
		code = f.fs.checkRemovable(at, number, isDirectory)
	}
	if code == errno.Success {
		f.fs.record(change{kind: rename, inode: number, from: at})
	}
	return code
}

// checkRemovable says whether the inode at an entry may be deleted or replaced by a call that
// expects a directory or a file.
func (fs *FS) checkRemovable(at entry, number uint64, isDirectory bool) errno.Code {
	entries := fs.visible[number].entries
	switch {
	case entries != nil && !isDirectory:
		return errno.IsDirectory
	case entries == nil && isDirectory:
		return errno.NotDirectory
	case at == entry{}:
		return errno.Busy
	case len(entries) > 0:
		return errno.NotEmpty
	}
	return errno.Success
}

// Rename atomically moves what has the path name in the directory f to the path newName in the
// directory target. It replaces a file or an empty directory that is there.
func (f *File) Rename(name string, target *File, newName string) errno.Code {
	from, number, code := f.find(name)
	if code != errno.Success {
		return code
	}
	to, replaced, code := target.lookUp(newName)
	switch {
	case code != errno.Success || replaced == number:
		return code
	case from == entry{}:
		return errno.Busy
	case f.fs.visible.reachable(number)[to.directory]:
		return errno.Invalid // A directory cannot move into itself.
	case replaced != 0:
		code = f.fs.checkRemovable(to, replaced, f.fs.visible[number].entries != nil)
		if code != errno.Success {
			return code
		}
	}
	f.fs.record(change{kind: rename, inode: number, from: from, to: to})
	return errno.Success
}

// reachable returns the set of the given inodes and of all inodes below them.
func (version inodes) reachable(roots ...uint64) map[uint64]bool {
	found := map[uint64]bool{}
	for i := 0; i < len(roots); i++ {
		if number := roots[i]; !found[number] {
			found[number] = true
			roots = append(roots, slices.Sorted(maps.Values(version[number].entries))...)
		}
	}
	return found
}

// collect frees the inodes that are closed and that no crash can bring back, and counts usedBytes
// anew. A deleted file takes no space, even if its deletion is not yet durable.
func (fs *FS) collect() {
	roots := append(slices.Sorted(maps.Keys(fs.openCounts)), rootInode)
	inUse := fs.visible.reachable(roots...)
	for _, c := range fs.unsynced {
		roots = append(roots, c.inode, c.from.directory, c.to.directory)
	}
	needed := fs.durable.reachable(slices.DeleteFunc(roots, func(number uint64) bool { return number == 0 })...)
	fs.usedBytes = 0
	for _, number := range slices.Sorted(maps.Keys(fs.visible)) {
		switch {
		case inUse[number]:
			fs.usedBytes += int64(len(fs.visible[number].data))
		case needed[number]:
			fs.visible[number].data = nil
		default:
			delete(fs.visible, number)
			delete(fs.durable, number)
		}
	}
}
