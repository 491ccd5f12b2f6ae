package realserver

import (
	"encoding/json"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/external"
	"quorumlab/protocols/i18n"
)

// These notes report what a consensus node does with its disk. They name a record by its hash,
// which is never 0.
const (
	// Recovered reports that the node has started. Text is the JSON of the DiskOutline that it got.
	Recovered protocols.NoteKind = "disk-recovered"
	// Appended reports a protocols.Append. Slot is the record.
	Appended protocols.NoteKind = "disk-append"
	// Truncated reports a protocols.Truncate. Term is its From.
	Truncated protocols.NoteKind = "disk-truncate"
	// MetaSet reports a protocols.SetMeta. Slot is the metadata.
	MetaSet protocols.NoteKind = "disk-meta"
	// SnapshotSaved reports a protocols.SaveSnapshot. Slot is the snapshot, and Term its Before.
	SnapshotSaved protocols.NoteKind = "disk-snapshot"
	// RedundantSnapshotSaved is like SnapshotSaved, for a snapshot that a crash may lose.
	RedundantSnapshotSaved protocols.NoteKind = "disk-redundant-snapshot"
	// Marked reports that the writes so far are covered by the Persist whose mark is Term.
	Marked protocols.NoteKind = "disk-mark"
	// Synced reports the event Persisted. Term is its mark.
	Synced protocols.NoteKind = "disk-synced"
)

// DiskOutline is a protocols.Disk in which hashes stand for the records, and 0 for none.
type DiskOutline struct {
	// Meta is the metadata.
	Meta uint64
	// Snapshot is the snapshot.
	Snapshot uint64
	// First is the index of the first record in Log.
	First uint64
	// Log holds the records.
	Log []uint64
	// Damage describes what recovery found unreadable, or is "".
	Damage string
	// HasLostVote is true if the node takes its disk for a new or a rolled-back one.
	HasLostVote bool
}

// next returns the index after the last record.
func (d *DiskOutline) next() uint64 { return d.First + uint64(len(d.Log)) }

// diskInvariant returns the invariant that the real log keeps the contract of a disk.
func diskInvariant() protocols.Invariant {
	return protocols.Invariant{
		Name:       "disk-prefix",
		Statement:  "A restarted node finds a prefix of its writes, undamaged, that includes all that were reported as durable.",
		Source:     contractSource,
		Notes:      diskNotes(),
		NewWatcher: func() protocols.Watcher { return &diskWatcher{} },
	}
}

// diskNotes returns the kinds of note that a diskWatcher observes.
func diskNotes() []protocols.NoteKind {
	return []protocols.NoteKind{
		Recovered, Appended, Truncated, MetaSet, SnapshotSaved, RedundantSnapshotSaved, Marked, Synced, external.EmptyDisk, external.ReplacedDisk,
	}
}

// diskWatcher checks the disk of every restarted node against the node's earlier writes. It
// assumes that no fault destroys synced data, except by replacing the whole disk.
type diskWatcher struct {
	// Disks holds the model of each node's disk, at the index ID-1.
	Disks []diskModel
}

// diskModel holds the contents that one node's disk may have after a crash.
type diskModel struct {
	// Durable is the content after the durable writes, except for the snapshots in Redundant.
	Durable DiskOutline
	// Redundant holds the redundant snapshots among the durable writes since the last other one, in order.
	Redundant []diskWrite
	// Pending holds the later writes and their marks, in order.
	Pending []diskWrite
	// Replacements is the number of times that the disk was replaced.
	Replacements uint64
	// IsOlderCopy is true if the disk is a copy of unknown age on which the node has not started yet.
	IsOlderCopy bool
}

// diskWrite holds the fields of a note about a write or a mark.
type diskWrite struct {
	Kind       protocols.NoteKind
	Term, Slot uint64
}

// disk returns the model of a node's disk, which it adds if necessary.
func (w *diskWatcher) disk(node protocols.NodeID) *diskModel {
	for len(w.Disks) < int(node) {
		w.Disks = append(w.Disks, diskModel{Durable: DiskOutline{First: 1}})
	}
	return &w.Disks[node-1]
}

// Observe records a write or an fsync, or checks the disk of a node that has started.
func (w *diskWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	m := w.disk(note.Node)
	switch note.Kind {
	case Recovered:
		var found DiskOutline
		if err := json.Unmarshal([]byte(note.Text), &found); err != nil {
			return true, i18n.Plain(err.Error())
		}
		exercised, violation = m.Durable.Meta != 0, m.check(&found)
		*m = diskModel{Durable: found, Replacements: m.Replacements}
	case external.EmptyDisk, external.ReplacedDisk:
		if note.Term != m.Replacements {
			*m = diskModel{Durable: DiskOutline{First: 1}, Replacements: note.Term, IsOlderCopy: note.Kind == external.ReplacedDisk}
		}
	case Synced:
		end := slices.Index(m.Pending, diskWrite{Kind: Marked, Term: note.Term})
		if end < 0 {
			violation = i18n.New("realserver.disk.unknown-mark", "Mark", note.Term)
		}
		for _, write := range m.Pending[:end+1] {
			m.apply(write)
		}
		m.Pending = m.Pending[end+1:]
	default:
		m.Pending = append(m.Pending, diskWrite{note.Kind, note.Term, note.Slot})
	}
	if violation.IsZero() {
		return exercised, violation
	}
	return true, i18n.New("realserver.reported", "Node", note.Name, "Time", note.Time, "Violation", violation)
}

// check describes why a crash cannot have left the content found, or returns an empty message if it
// can. It changes the model.
func (m *diskModel) check(found *DiskOutline) i18n.Message {
	switch {
	case found.Damage != "":
		return i18n.New("realserver.disk.damaged", "Damage", found.Damage)
	case found.HasLostVote && m.Replacements == 0:
		return i18n.New("realserver.disk.lost-vote")
	case m.IsOlderCopy:
		return i18n.Message{}
	}
	violation := i18n.New("realserver.disk.no-prefix", "First", found.First, "Last", found.next()-1, "Synced", m.Durable.next()-1)
	if found.next() < m.Durable.next() {
		violation = i18n.New("realserver.disk.short-log", "Last", found.next()-1, "Synced", m.Durable.next()-1)
	}
	for ; !m.matches(found); m.Pending = m.Pending[1:] {
		if len(m.Pending) == 0 {
			return violation
		}
		m.apply(m.Pending[0])
	}
	return i18n.Message{}
}

// matches reports whether found is the durable content, with any prefix of the redundant snapshots.
func (m *diskModel) matches(found *DiskOutline) bool {
	equals := func(d DiskOutline) bool {
		return d.Meta == found.Meta && d.Snapshot == found.Snapshot && d.First == found.First && slices.Equal(d.Log, found.Log)
	}
	d := m.Durable
	for _, write := range m.Redundant {
		if equals(d) {
			return true
		}
		d = d.withSnapshot(write)
	}
	return equals(d)
}

// apply makes a write durable.
func (m *diskModel) apply(write diskWrite) {
	switch d := &m.Durable; write.Kind {
	case Appended:
		d.Log = append(d.Log, write.Slot)
	case Truncated:
		d.Log = d.Log[:min(max(write.Term, d.First), d.next())-d.First]
	case MetaSet:
		d.Meta = write.Slot
	case SnapshotSaved:
		for _, snapshot := range append(m.Redundant, write) {
			*d = d.withSnapshot(snapshot)
		}
		m.Redundant = nil
	case RedundantSnapshotSaved:
		m.Redundant = append(m.Redundant, write)
	}
}

// withSnapshot returns the content after a write that saves a snapshot.
func (d DiskOutline) withSnapshot(write diskWrite) DiskOutline {
	first := min(max(write.Term, d.First), d.next())
	d.Snapshot, d.First, d.Log = write.Slot, first, d.Log[first-d.First:]
	return d
}
