package sim

import (
	"slices"

	"quorumlab/protocols"
)

// Disk is a node's simulated disk: the durable data, and the writes that are not yet synced.
type Disk struct {
	// Durable is the data that survives any crash.
	Durable protocols.Disk
	// Pending holds the batches of writes that are not yet durable, oldest first.
	Pending []protocols.Persist
	// Syncing is the number of entries of Pending that the fsync in progress covers. It is 0 if there
	// is no such fsync.
	Syncing int
	// Saving is the snapshot that is being written in the background, or nil.
	Saving protocols.Write
	// Superseded is the number of unfinished snapshots whose place Saving has taken. A crash that loses
	// Saving loses them too.
	Superseded int
	// Full makes every fsync fail (ENOSPC). A failed fsync stops the node, because the content of the
	// disk is then unknown.
	Full bool
	// Failing makes the next fsync fail (EIO).
	Failing bool
	// Hung is true while no fsync returns, neither with success nor with an error.
	Hung bool
}

// StartSync begins an fsync of all pending writes, and reports whether it did. It does nothing if
// an fsync is in progress or no write is pending.
func (d *Disk) StartSync() bool {
	if d.Syncing > 0 || len(d.Pending) == 0 {
		return false
	}
	d.Syncing = len(d.Pending)
	return true
}

// CompleteSync ends the fsync in progress and makes its writes durable. It returns the sequence
// number that the node gave the last batch of those writes.
func (d *Disk) CompleteSync() uint64 {
	mark := d.Pending[d.Syncing-1].Mark
	for _, persist := range d.Pending[:d.Syncing] {
		for _, write := range persist.Writes {
			d.apply(write)
		}
	}
	d.Pending = slices.Delete(d.Pending, 0, d.Syncing)
	d.Syncing = 0
	return mark
}

// maxSuperseded bounds Disk.Superseded, so that a node that never crashes still gets a compacted log.
const maxSuperseded = 2

// apply makes one write to the simulated disk durable. The exception is a snapshot that is marked
// Redundant, because the previous snapshot and the log already hold the same state. Such a snapshot
// may be written in the background, so apply only starts writing it. As on a real disk, the next one
// may come before it is complete.
func (d *Disk) apply(write protocols.Write) {
	save, saves := write.(protocols.SaveSnapshot)
	unfinished, isSaving := d.Saving.(protocols.SaveSnapshot)
	switch {
	case isSaving && save.Redundant && d.Superseded < maxSuperseded:
		save.Before = max(save.Before, unfinished.Before)
		d.Superseded++
	case isSaving && saves:
		d.Durable.Apply(unfinished)
		d.Saving, d.Superseded = nil, 0
	}
	if save.Redundant {
		d.Saving = save
	} else {
		d.Durable.Apply(write)
	}
}

// SavesSnapshot reports whether a crash could lose a snapshot that is being written in the
// background. It assumes that the oldest unsynced writes reach the disk before the crash. The
// argument `keep` is the number of those writes.
func (d *Disk) SavesSnapshot(keep int) bool {
	saving := d.Saving != nil
	for _, persist := range d.Pending {
		for _, write := range persist.Writes[:min(keep, len(persist.Writes))] {
			if save, saves := write.(protocols.SaveSnapshot); saves {
				saving = save.Redundant
			}
			keep--
		}
	}
	return saving
}

// Unsynced returns the number of writes that a crash may lose, not counting a snapshot that is
// being written in the background.
func (d *Disk) Unsynced() int { return countWrites(d.Pending) }

// WritesInSync returns the number of writes that the fsync in progress covers.
func (d *Disk) WritesInSync() int { return countWrites(d.Pending[:d.Syncing]) }

func countWrites(batches []protocols.Persist) int {
	n := 0
	for _, persist := range batches {
		n += len(persist.Writes)
	}
	return n
}

// Crash simulates what a crash of the node does to its disk. The argument `keep` is the number of
// unsynced writes that survive, oldest first; the rest are lost. A snapshot that is being written
// in the background survives if keepSnapshot is true.
func (d *Disk) Crash(keep int, keepSnapshot bool) {
	for _, persist := range d.Pending {
		for _, write := range persist.Writes {
			if keep == 0 {
				break
			}
			d.apply(write)
			keep--
		}
	}
	if keepSnapshot && d.Saving != nil {
		d.Durable.Apply(d.Saving)
	}
	d.Pending, d.Syncing, d.Failing = nil, 0, false
	d.Saving, d.Superseded = nil, 0
}

// AfterCrash returns a copy of what the disk would hold after a crash that loses all unsynced
// writes. A snapshot that is being written in the background survives if keepSnapshot is true. The
// disk itself is not changed.
func (d *Disk) AfterCrash(keepSnapshot bool) protocols.Disk {
	left := Disk{Durable: d.Copy(), Saving: d.Saving}
	left.Crash(0, keepSnapshot)
	return left.Durable
}

// CorruptRecord makes one durable log record unreadable. position counts records from 0 at the
// oldest one on disk, and wraps around at the end. CorruptRecord returns the log index of the
// record, or 0 if the log is empty or the record is already damaged.
func (d *Disk) CorruptRecord(position uint64) uint64 {
	if len(d.Durable.Log) == 0 {
		return 0
	}
	offset := position % uint64(len(d.Durable.Log))
	index := d.Durable.First + offset
	at, damaged := slices.BinarySearch(d.Durable.Damaged, index)
	if damaged {
		return 0
	}
	d.Durable.Damaged = slices.Insert(d.Durable.Damaged, at, index)
	return index
}

// CorruptMeta makes the disk's metadata record, such as a term and vote, unreadable. It also
// increments the disk's serial number, from which the restarted node learns that it has lost state.
// It reports false if there is no readable metadata.
func (d *Disk) CorruptMeta() bool {
	readable := d.Durable.Meta != nil && !d.Durable.MetaDamaged
	if readable {
		d.Durable.MetaDamaged = true
		d.Durable.Serial++
	}
	return readable
}

// CorruptSnapshot makes the durable snapshot unreadable. It reports false if there is no readable
// snapshot.
func (d *Disk) CorruptSnapshot() bool {
	readable := d.Durable.Snapshot != nil && !d.Durable.SnapshotDamaged
	d.Durable.SnapshotDamaged = d.Durable.SnapshotDamaged || readable
	return readable
}

// Replace replaces the disk's contents with an earlier copy, as when an operator restores an old
// backup. It increments the disk's serial number, from which the restarted node learns that it may
// have lost state, such as a vote.
func (d *Disk) Replace(earlier protocols.Disk) {
	serial := d.Durable.Serial + 1
	d.Durable = (&Disk{Durable: earlier}).Copy()
	d.Durable.Serial = serial
}

// Copy returns a copy of the disk's synced contents that shares no slice with the disk.
func (d *Disk) Copy() protocols.Disk {
	durable := d.Durable
	durable.Log, durable.Damaged = slices.Clone(durable.Log), slices.Clone(durable.Damaged)
	return durable
}

// Image returns a copy of the disk's synced contents as a restarting node reads them, with nil in
// place of damaged records.
func (d *Disk) Image() protocols.Disk {
	image := d.Copy()
	for _, index := range image.Damaged {
		image.Log[index-image.First] = nil
	}
	if image.MetaDamaged {
		image.Meta = nil
	}
	if image.SnapshotDamaged {
		image.Snapshot = nil
	}
	return image
}
