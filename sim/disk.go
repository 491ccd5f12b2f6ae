package sim

import (
	"slices"

	"quorumlab/protocols"
)

// Disk is a node's stable storage: the durable image, and what was written
// but is not yet forced.
type Disk struct {
	Durable protocols.Disk
	// Pending holds the Persist effects not yet stable, in order. Syncing, if not 0, is how
	// many of them the force (fsync) in progress covers.
	Pending []protocols.Persist
	Syncing int
	// Saving is the redundant snapshot being written in the background, nil if none.
	Saving protocols.Write
	// Full: every force ends in an error. Failing: the next force ends in an error (EIO).
	// Either stops the node: after a failed fsync nobody knows what the disk holds.
	Full, Failing bool
	// Hung is true while no fsync returns, neither with success nor with an error.
	Hung bool
}

// Start begins a force that covers all that is pending, unless one is under
// way or nothing is pending. It reports whether it did.
func (d *Disk) Start() bool {
	if d.Syncing > 0 || len(d.Pending) == 0 {
		return false
	}
	d.Syncing = len(d.Pending)
	return true
}

// Complete ends the force under way and returns the mark that is now stable.
func (d *Disk) Complete() uint64 {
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

// apply performs one write. For a redundant snapshot it only starts the write.
func (d *Disk) apply(write protocols.Write) {
	save, saves := write.(protocols.SaveSnapshot)
	if saves && d.Saving != nil {
		d.Durable.Apply(d.Saving)
		d.Saving = nil
	}
	if save.Redundant {
		d.Saving = save
	} else {
		d.Durable.Apply(write)
	}
}

// Saves reports whether a redundant snapshot is being written once keep unforced writes are
// on the disk.
func (d *Disk) Saves(keep int) bool {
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

// Unforced returns the number of individual writes that a crash may lose, excluding Saving.
func (d *Disk) Unforced() int {
	n := 0
	for _, persist := range d.Pending {
		n += len(persist.Writes)
	}
	return n
}

// Forced returns how many of the unforced writes the force under way covers.
func (d *Disk) Forced() int {
	n := 0
	for _, persist := range d.Pending[:d.Syncing] {
		n += len(persist.Writes)
	}
	return n
}

// Crash keeps the first keep unforced writes (all, if there are fewer) and loses the rest.
// A redundant snapshot being written at that point is kept entirely or not at all.
func (d *Disk) Crash(keep int, saved bool) {
	for _, persist := range d.Pending {
		for _, write := range persist.Writes {
			if keep == 0 {
				break
			}
			d.apply(write)
			keep--
		}
	}
	if saved && d.Saving != nil {
		d.Durable.Apply(d.Saving)
	}
	d.Pending, d.Syncing, d.Saving, d.Failing = nil, 0, nil, false
}

// Left returns what remains after a crash that keeps no unforced writes, except the
// redundant snapshot being written, if saved is set. It shares no slice with the disk.
func (d *Disk) Left(saved bool) protocols.Disk {
	left := Disk{Durable: d.Copy(), Saving: d.Saving}
	left.Crash(0, saved)
	return left.Durable
}

// Rot makes one durable record unreadable: the one at position of the log,
// counted from its start and taken modulo its length. It returns the record's
// index, or 0 if there is no readable record there.
func (d *Disk) Rot(position uint64) uint64 {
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

// RotMeta makes the durable metadata unreadable. It reports false if there is no readable
// metadata.
func (d *Disk) RotMeta() bool {
	rots := d.Durable.Meta != nil && !d.Durable.MetaDamaged
	if rots {
		d.Durable.MetaDamaged = true
		d.Durable.Serial++
	}
	return rots
}

// RotSnapshot is RotMeta for the snapshot.
func (d *Disk) RotSnapshot() bool {
	rots := d.Durable.Snapshot != nil && !d.Durable.SnapshotDamaged
	d.Durable.SnapshotDamaged = d.Durable.SnapshotDamaged || rots
	return rots
}

// Replace replaces the disk with a copy of earlier contents. The copy gets a new serial, as
// it would in reality from the node's peers, which know of a later incarnation
// (network/tcp/founding.go). A copy indistinguishable from the disk is outside the model:
// no protocol could be safe with it.
func (d *Disk) Replace(earlier protocols.Disk) {
	serial := d.Durable.Serial + 1
	d.Durable = (&Disk{Durable: earlier}).Copy()
	d.Durable.Serial = serial
}

// Copy returns the durable content. It shares no slice with the disk.
func (d *Disk) Copy() protocols.Disk {
	durable := d.Durable
	durable.Log, durable.Damaged = slices.Clone(durable.Log), slices.Clone(durable.Damaged)
	return durable
}

// Image returns the durable content as a recovering node may see it: what is
// damaged is unreadable. It shares no slice with the disk.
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
