package realserver

import (
	"encoding/json"
	"slices"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/external"
)

// note returns a note of a node.
func note(node protocols.NodeID, kind protocols.NoteKind, term, slot uint64) protocols.NoteEvent {
	return protocols.NoteEvent{Node: node, Kind: kind, Term: term, Slot: slot}
}

// recovered returns the note of a node that starts with the given disk.
func recovered(node protocols.NodeID, disk DiskOutline) protocols.NoteEvent {
	text, _ := json.Marshal(disk)
	return protocols.NoteEvent{Node: node, Kind: Recovered, Text: string(text)}
}

// holds reports whether a new watcher of the invariant accepts all the notes.
func holds(invariant protocols.Invariant, notes ...protocols.NoteEvent) bool {
	watcher := invariant.NewWatcher()
	for _, note := range notes {
		if _, violation := watcher.Observe(note); !violation.IsZero() {
			return false
		}
	}
	return true
}

func TestDiskKeepsAPrefixWithAllSyncedWrites(t *testing.T) {
	writes := []protocols.NoteEvent{
		note(1, MetaSet, 0, 7), note(1, Appended, 0, 11), note(1, Appended, 0, 12), note(1, RedundantSnapshotSaved, 2, 90),
		note(1, Marked, 1, 0), note(1, Synced, 1, 0),
		note(1, Truncated, 2, 0), note(1, Appended, 0, 13), note(1, SnapshotSaved, 3, 91), note(1, MetaSet, 0, 8), note(1, Marked, 2, 0),
	}
	for name, c := range map[string]struct {
		found DiskOutline
		holds bool
	}{
		"the synced writes":                {DiskOutline{Meta: 7, Snapshot: 90, First: 2, Log: []uint64{12}}, true},
		"without the redundant snapshot":   {DiskOutline{Meta: 7, First: 1, Log: []uint64{11, 13}}, true},
		"a truncation":                     {DiskOutline{Meta: 7, First: 1, Log: []uint64{11}}, true},
		"all writes":                       {DiskOutline{Meta: 8, Snapshot: 91, First: 3}, true},
		"a lost record":                    {DiskOutline{Meta: 7, First: 1}, false},
		"lost metadata":                    {DiskOutline{First: 1, Log: []uint64{11, 12}}, false},
		"an append without its truncation": {DiskOutline{Meta: 7, First: 1, Log: []uint64{11, 12, 13}}, false},
		"a gap in the writes":              {DiskOutline{Meta: 8, Snapshot: 90, First: 2, Log: []uint64{13}}, false},
		"damage":                           {DiskOutline{Meta: 8, Snapshot: 91, First: 3, Damage: "record 3"}, false},
		"a lost vote":                      {DiskOutline{Meta: 8, Snapshot: 91, First: 3, HasLostVote: true}, false},
	} {
		if got := holds(diskInvariant(), append(writes, recovered(1, c.found))...); got != c.holds {
			t.Errorf("%s: holds is %t", name, got)
		}
	}
}

func TestDiskMayLoseSeveralRedundantSnapshots(t *testing.T) {
	writes := []protocols.NoteEvent{
		note(1, SnapshotSaved, 1, 90), note(1, RedundantSnapshotSaved, 1, 91), note(1, RedundantSnapshotSaved, 1, 92),
		note(1, Marked, 1, 0), note(1, Synced, 1, 0),
	}
	for snapshot, want := range map[uint64]bool{0: false, 90: true, 91: true, 92: true} {
		found := DiskOutline{Snapshot: snapshot, First: 1}
		if got := holds(diskInvariant(), append(writes, recovered(1, found))...); got != want {
			t.Errorf("with the snapshot %d, holds is %t", snapshot, got)
		}
	}
}

func TestStreamsLoseOnlyTheirEnds(t *testing.T) {
	// A lower-case letter is sent from node 1 to node 2, and a capital is received. "<" disconnects
	// the sender, and ">" the receiver.
	for script, want := range map[string]bool{
		"abcABC": true, "abA<>cC": true, "ab<cC": true, "abA<c>BC": false, "paA<>pbPB": false, "ppP<>pbPB": true,
		"abB": false, "abAA": false, "abA<cC": false, "abcA>C": false, "abA<>cdD": false, "aB": false,
	} {
		var notes []protocols.NoteEvent
		for _, letter := range script {
			switch {
			case letter == '<':
				notes = append(notes, note(1, Disconnected, 2, 0))
			case letter == '>':
				notes = append(notes, note(2, Disconnected, 1, 0))
			case letter >= 'a':
				notes = append(notes, note(1, Sent, 2, uint64(letter-'a')))
			default:
				notes = append(notes, note(2, Received, 1, uint64(letter-'A')))
			}
		}
		if got := holds(streamInvariant(), notes...); got != want {
			t.Errorf("%s: holds is %t", script, got)
		}
	}
}

func TestReplacedDiskHasNoVote(t *testing.T) {
	// Node 2 receives a message that node 1 has sent after it synced two records.
	before := []protocols.NoteEvent{
		recovered(1, DiskOutline{First: 1}), recovered(2, DiskOutline{First: 1}),
		note(1, Appended, 0, 11), note(1, Appended, 0, 12), note(1, Marked, 1, 0), note(1, Synced, 1, 0), note(1, Sent, 2, 5), note(2, Received, 1, 5),
	}
	empty, older, hears := note(1, external.EmptyDisk, 1, 0), note(1, external.ReplacedDisk, 1, 0), note(1, Received, 2, 6)
	start := func(hasLostVote bool, log ...uint64) protocols.NoteEvent {
		return recovered(1, DiskOutline{First: 1, Log: log, HasLostVote: hasLostVote})
	}
	for name, c := range map[string]struct {
		notes []protocols.NoteEvent
		holds bool
	}{
		"empty, without a vote":       {[]protocols.NoteEvent{empty, start(true), hears}, true},
		"empty, with a vote":          {[]protocols.NoteEvent{empty, start(false)}, false},
		"all disks empty":             {[]protocols.NoteEvent{empty, note(2, external.EmptyDisk, 1, 0), start(false)}, true},
		"older, noticed at the start": {[]protocols.NoteEvent{older, start(true, 11), hears}, true},
		"older, noticed later":        {[]protocols.NoteEvent{older, start(false, 11), start(true, 11), hears}, true},
		"older, unnoticed":            {[]protocols.NoteEvent{older, start(false, 11), hears}, false},
		"older, with nothing lost":    {[]protocols.NoteEvent{older, start(false, 11, 12), hears}, true},
		"older, and the peer forgets": {[]protocols.NoteEvent{older, start(false, 11), recovered(2, DiskOutline{First: 1}), hears}, true},
	} {
		notes := slices.Concat(before, c.notes)
		if got := holds(replacementInvariant(), notes...); got != c.holds {
			t.Errorf("%s: holds is %t", name, got)
		}
		if notes = slices.DeleteFunc(notes, func(n protocols.NoteEvent) bool { return n.Kind == Sent || n.Kind == Received }); !holds(diskInvariant(), notes...) {
			t.Errorf("%s: the disk's content is rejected", name)
		}
	}
}
