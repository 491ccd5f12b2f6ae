package main

import (
	"time"

	"github.com/cespare/xxhash/v2"

	"quorumlab/network/server/simulated/realserver"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// recorder observes one incarnation of the consensus node. It reports the node's writes and
// messages to the lab, and checks its timers and its clients' connections. It implements server.Recorder.
type recorder struct {
	machine *machine
	timers  timerChecker
	relays  relayChecker
	// closed is closed when the node has stopped and has released its disk.
	closed chan struct{}
	// notes and encoded are reused buffers.
	notes   []protocols.Note
	encoded []byte
}

// newRecorder returns the recorder of a node that is about to start.
func (m *machine) newRecorder() *recorder {
	return &recorder{machine: m, timers: timerChecker{machine: m}, relays: relayChecker{machine: m}, closed: make(chan struct{})}
}

// Observe reports an event and its effects.
func (r *recorder) Observe(_ time.Time, now time.Duration, event protocols.Event, effects protocols.Effects) {
	mu.Lock()
	defer mu.Unlock()
	r.notes = r.notes[:0]
	switch e := event.(type) {
	case protocols.Recovered:
		r.notes = append(r.notes, protocols.Note{Kind: realserver.Recovered, Text: encodeJSON(r.outline(&e.Disk))})
	case protocols.Persisted:
		r.add(realserver.Synced, e.Mark, nil)
	case protocols.Received:
		r.addPeer(realserver.Received, e.From, e.Message)
	case protocols.Disconnected:
		r.addPeer(realserver.Disconnected, e.Peer, nil)
	}
	for _, effect := range effects {
		switch e := effect.(type) {
		case protocols.Send:
			r.addPeer(realserver.Sent, e.To, e.Message)
		case protocols.Persist:
			r.addWrites(e)
		case protocols.Note:
			if e.Kind == protocols.Role || e.Kind == protocols.Leading {
				r.notes = append(r.notes, e)
			}
		}
	}
	r.machine.report(r.notes...)
	r.timers.observe(now, event, effects)
	r.relays.observe(now, event, effects)
}

// Close ends the observation.
func (r *recorder) Close() error {
	if !tcp.IsClosed(r.closed) {
		locked(r.timers.stop)
		close(r.closed)
	}
	return nil
}

// add adds a note with a number and the hash of a value, which may be nil.
func (r *recorder) add(kind protocols.NoteKind, number uint64, value any) {
	r.notes = append(r.notes, protocols.Note{Kind: kind, Term: number, Slot: r.hash(value)})
}

// addPeer adds a note about the link with another node, unless that node is a client.
func (r *recorder) addPeer(kind protocols.NoteKind, peer protocols.NodeID, message protocols.Message) {
	if peer <= protocols.MaxNodeID {
		r.add(kind, uint64(peer), message)
	}
}

// addWrites adds a note for each write, and one for the mark.
func (r *recorder) addWrites(persist protocols.Persist) {
	for _, write := range persist.Writes {
		switch w := write.(type) {
		case protocols.Append:
			r.add(realserver.Appended, 0, w.Record)
		case protocols.Truncate:
			r.add(realserver.Truncated, w.From, nil)
		case protocols.SetMeta:
			r.add(realserver.MetaSet, 0, w.Meta)
		case protocols.SaveSnapshot:
			kind := realserver.SnapshotSaved
			if w.Redundant {
				kind = realserver.RedundantSnapshotSaved
			}
			r.add(kind, w.Before, w.Snapshot)
		}
	}
	r.add(realserver.Marked, persist.Mark, nil)
}

// outline returns the content of a disk with hashes in place of its records.
func (r *recorder) outline(disk *protocols.Disk) realserver.DiskOutline {
	outline := realserver.DiskOutline{
		Meta: r.hash(disk.Meta), Snapshot: r.hash(disk.Snapshot), First: max(disk.First, 1), Damage: disk.DescribeDamage(), HasLostVote: disk.Serial != 0,
	}
	for _, record := range disk.Log {
		outline.Log = append(outline.Log, r.hash(record))
	}
	return outline
}

// hash returns a hash of a value's canonical bytes, which is 0 only for nil.
func (r *recorder) hash(value any) uint64 {
	if value == nil {
		return 0
	}
	r.encoded = r.machine.encoder.Append(r.encoded[:0], value)
	return xxhash.Sum64(r.encoded) | 1
}
