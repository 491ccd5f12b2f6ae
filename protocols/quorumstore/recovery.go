package quorumstore

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
)

// Recovery must restore every version that the node has acknowledged, and detect when it cannot. A
// node with a damaged or lost disk must not be part of a read quorum until anti-entropy has
// repaired it, but it can store other nodes' writes. The metadata holds the disk's serial number, so an
// older copy of the disk also counts as lost.

// onRecovered restores the node's keys and undelivered hints from its disk at startup, and writes
// its new restart count to disk.
func (n *Node) onRecovered(_ time.Duration, disk protocols.Disk, out *protocols.Effects) {
	n.Disk = disk.Serial
	n.DiskNext = disk.NextIndex()
	n.DiskFirst = max(1, disk.First)
	n.Cells = map[string]Cell{}
	n.Clients = map[protocols.ClientID]protocols.Reply{}
	n.Shipments = map[protocols.NodeID]Shipment{}
	meta, _ := disk.Meta.(Meta)
	n.Damaged = meta.Damaged || len(disk.Damaged) > 0 || disk.SnapshotDamaged || meta.Disk != disk.Serial
	n.DroppedTime = meta.DroppedTime
	n.recoverSnapshot(disk)
	for i, record := range disk.Log {
		n.recoverRecord(record, disk.First+uint64(i))
	}
	n.DiskApplied = n.DiskNext
	n.Incarnation = meta.Incarnation + 1
	setMeta := protocols.SetMeta{Meta: n.meta()}
	if n.Damaged {
		// The snapshot replaces the unreadable records, and the metadata remembers the damage.
		n.saveSnapshot(out, []protocols.Write{setMeta})
	} else {
		n.persist(DiskWrite{}, out, setMeta)
	}
}

// meta returns the node's metadata record.
func (n *Node) meta() Meta {
	return Meta{Disk: n.Disk, Incarnation: n.Incarnation, Damaged: n.Damaged, DroppedTime: n.DroppedTime}
}

// recoverSnapshot loads the snapshot or, if there never was one, the keys' initial values. A
// replacement disk gets no initial values, because those keys may have been deleted since.
func (n *Node) recoverSnapshot(disk protocols.Disk) {
	snapshot, saved := disk.Snapshot.(Snapshot)
	if !saved && !disk.SnapshotDamaged && (disk.Serial == 0 || disk.MetaDamaged) {
		for _, key := range ordered.Keys(n.Initial) {
			if n.OwnsKey(key) {
				n.Cells[key] = Cell{Versions: []Version{{Value: n.Initial[key]}}}
			}
		}
	}
	n.DroppedTime = max(n.DroppedTime, snapshot.DroppedTime)
	n.Hints = slices.Clone(snapshot.Hints)
	n.Compaction.Reset(snapshot)
	for _, key := range ordered.Keys(snapshot.Cells) {
		n.Cells[key] = Cell{Versions: snapshot.Cells[key]}
	}
}

// recoverRecord replays one log record after a restart. It updates the node's own keys, or the
// writes that it keeps for unreachable replicas (hinted handoff). index is the record's position in
// the log. A damaged record is skipped.
func (n *Node) recoverRecord(record protocols.Record, index uint64) {
	switch r := record.(type) {
	case KeyRecord:
		n.Compaction.Add(r)
		held, _ := n.storedVersions(r.HintFor, r.Key)
		versions := mergeVersions(held, r.Versions)
		if r.HintFor == 0 {
			n.Cells[r.Key] = Cell{Versions: versions, RecordIndex: index}
			return
		}
		n.dropHint(r.HintFor, r.Key)
		n.Hints = append(n.Hints, Hint{Owner: r.HintFor, Key: r.Key, Versions: versions, RecordIndex: index})
	case HintDeletion:
		n.dropHint(r.Owner, r.Key)
	}
}

// Repaired reports whether the node has recovered, from other replicas, any data that it lost to
// disk damage or replacement.
func (n *Node) Repaired() bool { return !n.Damaged }

// startServing starts the node's background timers, and handles the client requests that have
// waited since startup. It is called once the node's restart count is on disk. Operation IDs
// include that count, so no ID can be reused after a crash.
func (n *Node) startServing(now time.Duration, out *protocols.Effects) {
	n.Ready = true
	n.resumeHandoff(out)
	n.scheduleAntiEntropy(out)
	waiting := n.EarlyRequests
	n.EarlyRequests = nil
	for _, request := range waiting {
		n.onRequested(now, request, out)
	}
}
