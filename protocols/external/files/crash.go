package files

import (
	"maps"
	"slices"

	"quorumlab/protocols/external/errno"
)

// SectorSize is the number of bytes that the disk overwrites atomically.
const SectorSize = 512

// Crash says how a program stops. The zero value is a crash of the process alone, which loses
// nothing and makes nothing durable.
type Crash struct {
	// Synced is the Mark of the last fsync that completes just before the crash, or 0.
	Synced uint64
	// Power is true if the machine loses power. The remaining fields matter only then.
	Power bool
	// Keep is the number of unsynced changes that survive, oldest first.
	Keep int
	// Torn is false if all other changes are lost. If it is true, each is kept, lost or torn at random.
	Torn bool
	// Random returns a random number below n.
	Random func(n int) int
}

// AfterCrash returns the file system that the next process finds. fs itself does not change.
func (fs *FS) AfterCrash(crash Crash) *FS {
	next := &FS{
		durable: fs.durable.clone(), unsynced: slices.Clone(fs.unsynced), unsyncedBytes: fs.unsyncedBytes,
		lastInode: fs.lastInode, lastChange: fs.lastChange, openCounts: map[uint64]int{},
	}
	for _, s := range fs.syncs {
		next.syncs = append(next.syncs, new(*s))
	}
	next.FinishSyncs(crash.Synced, errno.Success)
	next.syncs = nil
	if crash.Power {
		writeback := partialWriteback{next.durable, crash.Random, map[entry]bool{}, map[sector]bool{}}
		for i, c := range next.unsynced {
			if i < crash.Keep {
				next.durable.apply(c)
			} else if crash.Torn {
				writeback.apply(c)
			}
		}
		next.unsynced, next.unsyncedBytes = nil, 0
	}
	next.visible = next.durable.clone()
	for _, c := range next.unsynced {
		next.visible.apply(c)
	}
	next.collect()
	return next
}

// clone returns a deep copy of one version of the file system.
func (version inodes) clone() inodes {
	copied := inodes{}
	for _, number := range slices.Sorted(maps.Keys(version)) {
		copied[number] = &inode{slices.Clone(version[number].data), maps.Clone(version[number].entries)}
	}
	return copied
}

// sector identifies one sector of a file.
type sector struct {
	inode uint64
	index int64
}

// partialWriteback lets a random part of the unsynced changes reach the disk. Changes are reordered
// freely, except that those of one name, and those of one sector, stay in order: after one is lost,
// so are the later ones.
type partialWriteback struct {
	durable     inodes
	random      func(n int) int
	lostEntries map[entry]bool
	lostSectors map[sector]bool
}

// apply decides what becomes of the next unsynced change.
func (w *partialWriteback) apply(c change) {
	switch {
	case c.kind == write:
		w.applyWrite(c)
	case w.random(2) == 0 && !w.lostEntries[c.from] && !w.lostEntries[c.to]:
		w.durable.apply(c)
	default:
		w.lostEntries[c.from], w.lostEntries[c.to] = true, true
		delete(w.lostEntries, entry{})
	}
}

// applyWrite keeps a write, loses it, keeps some of its sectors, or cuts it short.
func (w *partialWriteback) applyWrite(c change) {
	file, end := w.durable[c.inode], c.offset+int64(len(c.data))
	keptEnd, losesSectors := end, false
	switch w.random(6) {
	case 0:
		keptEnd = c.offset
	case 1:
		losesSectors = true
		file.extend(end) // The new size has reached the disk, so lost sectors read as zeros.
	case 2:
		keptEnd = c.offset + int64(w.random(len(c.data)))
		if keptEnd < int64(len(file.data)) {
			keptEnd -= keptEnd % SectorSize // Only an append can end within a sector.
		}
	}
	for from := c.offset; from < end; {
		at := sector{c.inode, from / SectorSize}
		to := min(end, (at.index+1)*SectorSize)
		if losesSectors && w.random(2) == 0 {
			w.lostSectors[at] = true
		}
		if !w.lostSectors[at] && from < keptEnd {
			w.durable.apply(change{kind: write, inode: c.inode, offset: from, data: c.data[from-c.offset : min(to, keptEnd)-c.offset]})
		}
		if to > keptEnd {
			w.lostSectors[at] = true
		}
		from = to
	}
}
