package quorumstore

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Recovery must restore what the node has vouched for, and know when it cannot: the node
// has told others that it holds what was on a damaged or lost disk, so it must not be part
// of a read quorum until it has that again. It can accept writes, and stores them like any
// other node. The metadata identify the disk: an older copy, which has another serial, also
// counts as lost.

func (n *Node) onRecovered(_ time.Duration, disk protocols.Disk, out *protocols.Effects) {
	n.Disk, n.DiskNext, n.DiskFirst = disk.Serial, disk.NextIndex(), max(1, disk.First)
	n.Cells, n.Clients = map[string]Cell{}, map[protocols.ClientID]protocols.Reply{}
	meta, _ := disk.Meta.(Meta)
	n.Damaged = meta.Damaged || len(disk.Damaged) > 0 || disk.SnapshotDamaged || meta.Disk != disk.Serial
	n.recoverSnapshot(disk)
	for i, record := range disk.Log {
		n.recoverRecord(record, disk.First+uint64(i))
	}
	n.DiskApplied = n.DiskNext
	n.Life = meta.Incarnation + 1
	life := protocols.SetMeta{Meta: Meta{Disk: n.Disk, Incarnation: n.Life, Damaged: n.Damaged}}
	if n.Damaged {
		// What cannot be read is of no use, and the damage is remembered in
		// the metadata.
		n.saveSnapshot(out, []protocols.Write{life})
	} else {
		n.persist(Writing{}, out, life)
	}
}

// recoverSnapshot loads the snapshot or, if there never was one, the keys' initial values.
// On a replacement disk they may have been deleted long ago.
func (n *Node) recoverSnapshot(disk protocols.Disk) {
	snapshot, saved := disk.Snapshot.(Snapshot)
	if !saved && !disk.SnapshotDamaged && (disk.Serial == 0 || disk.MetaDamaged) {
		for _, key := range sortedKeys(n.Initial) {
			if n.OwnsKey(key) {
				n.Cells[key] = Cell{Versions: []Version{{Value: n.Initial[key]}}}
			}
		}
	}
	n.Hints = slices.Clone(snapshot.Hints)
	for _, key := range sortedKeys(snapshot.Cells) {
		n.Cells[key] = Cell{Versions: snapshot.Cells[key]}
	}
}

func (n *Node) recoverRecord(record protocols.Record, index uint64) {
	switch r := record.(type) {
	case KeyRecord:
		held, _ := n.keptFor(r.HintFor, r.Key)
		versions := merge(held, r.Versions)
		if r.HintFor == 0 {
			n.Cells[r.Key] = Cell{Versions: versions, At: index}
			return
		}
		n.dropHint(r.HintFor, r.Key)
		n.Hints = append(n.Hints, Hint{Owner: r.HintFor, Key: r.Key, Versions: versions, RecordIndex: index})
	case HintDeletion:
		n.dropHint(r.Owner, r.Key)
	}
}

// Repaired implements protocols.Repairable.
func (n *Node) Repaired() bool { return !n.Damaged }

// begin starts coordinating, now that this life's number is unique.
func (n *Node) begin(now time.Duration, out *protocols.Effects) {
	n.Ready = true
	n.offerHints(out)
	n.syncLater(out)
	waiting := n.Waiting
	n.Waiting = nil
	for _, request := range waiting {
		n.onRequested(now, request, out)
	}
}
