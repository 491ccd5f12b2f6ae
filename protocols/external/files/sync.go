package files

import (
	"slices"

	"quorumlab/protocols/external/errno"
)

// changeKind is the type of a change.
type changeKind uint8

// These are the kinds of change.
const (
	// write puts data into a file at offset.
	write changeKind = iota
	// resize sets the size of a file to offset.
	resize
	// rename moves an inode from one entry to another. The entry `from` is zero if the inode is
	// created, and `to` is zero if it is deleted.
	rename
)

// change is one modification of the file system.
type change struct {
	// number counts the changes from 1.
	number uint64
	kind   changeKind
	inode  uint64
	offset int64
	// data is never modified, so copies of the file system share it.
	data     []byte
	from, to entry
}

// apply performs a change on one version of the file system.
func (version inodes) apply(c change) {
	node := version[c.inode]
	switch c.kind {
	case write:
		node.extend(c.offset + int64(len(c.data)))
		copy(node.data[c.offset:], c.data)
	case resize:
		node.extend(c.offset)
		node.data = node.data[:c.offset]
		if len(node.data) < cap(node.data)/4 { // Only the length counts against Capacity.
			node.data = append([]byte(nil), node.data...)
		}
	case rename:
		if c.from != (entry{}) {
			delete(version[c.from.directory].entries, c.from.name)
		}
		if c.to != (entry{}) {
			version[c.to.directory].entries[c.to.name] = c.inode
		}
	}
}

// extend appends zeros to a file that is shorter than size.
func (n *inode) extend(size int64) {
	n.data = append(n.data, make([]byte, max(0, size-int64(len(n.data))))...)
}

// record makes a change visible, and remembers it as unsynced.
func (fs *FS) record(c change) {
	fs.lastChange++
	c.number = fs.lastChange
	node := fs.visible[c.inode]
	fs.usedBytes -= int64(len(node.data))
	fs.visible.apply(c)
	fs.usedBytes += int64(len(node.data))
	fs.unsynced = append(fs.unsynced, c)
	fs.unsyncedBytes += len(c.data)
	if fs.unsyncedBytes > maxUnsyncedBytes {
		for _, c := range fs.unsynced {
			fs.durable.apply(c)
		}
		fs.unsynced, fs.unsyncedBytes = nil, 0
	}
}

// Unsynced returns the number of changes that a power failure may lose. Each write, truncation,
// creation, renaming and deletion is one change.
func (fs *FS) Unsynced() int { return len(fs.unsynced) }

// Sync is one fsync.
type Sync struct {
	// Mark numbers the fsyncs of a process from 1.
	Mark uint64
	// Path is the name under which the file or directory was opened, from the root.
	Path string
	// Result is errno.Again while the fsync is in flight.
	Result errno.Code

	inode uint64
	// lastChange is the number of the newest change at the time when the fsync began.
	lastChange uint64
}

// StartSync begins an fsync, which FinishSyncs ends. It covers the changes made so far to the
// content of the file f, or to the entries of the directory f. It does not cover f's own name.
func (f *File) StartSync() *Sync {
	f.fs.lastSync++
	s := &Sync{Mark: f.fs.lastSync, Path: f.path, Result: errno.Again, inode: f.inode, lastChange: f.fs.lastChange}
	f.fs.syncs = append(f.fs.syncs, s)
	return s
}

// Syncs returns the fsyncs in flight, oldest first. The caller must not modify the slice.
func (fs *FS) Syncs() []*Sync { return fs.syncs }

// FinishSyncs ends the fsyncs up to the given mark with a result. After a failure, the data that
// they should have written stays readable, but no later fsync writes it and any crash loses it. This
// resembles Linux, which marks such pages clean.
func (fs *FS) FinishSyncs(mark uint64, result errno.Code) {
	for len(fs.syncs) > 0 && fs.syncs[0].Mark <= mark {
		s := fs.syncs[0]
		fs.syncs, s.Result = fs.syncs[1:], result
		covered := fs.coveredBy(s)
		fs.unsynced = slices.DeleteFunc(fs.unsynced, func(c change) bool {
			if !covered[c.number] || result != errno.Success && c.kind != write {
				return false
			}
			fs.unsyncedBytes -= len(c.data)
			if result == errno.Success {
				fs.durable.apply(c)
			}
			return true
		})
	}
}

// coveredBy returns the numbers of the unsynced changes that an fsync makes durable. A move between
// two directories is atomic, so an fsync of one also covers the other's changes up to that move.
func (fs *FS) coveredBy(s *Sync) map[uint64]bool {
	covered, synced := map[uint64]bool{}, map[uint64]bool{s.inode: true}
	for _, c := range slices.Backward(fs.unsynced) {
		switch {
		case c.number > s.lastChange:
		case c.kind != rename && c.inode == s.inode:
			covered[c.number] = true
		case c.kind == rename && (synced[c.from.directory] || synced[c.to.directory]):
			covered[c.number] = true
			synced[c.from.directory] = true
			synced[c.to.directory] = true
			delete(synced, 0)
		}
	}
	return covered
}
