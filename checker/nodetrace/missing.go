package nodetrace

import (
	"errors"
	"io"
	"reflect"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// This file detects records that are missing from the traces.

// canStep reports whether the next event in the trace of node n can be replayed now. The traces of
// all nodes are replayed together. The receipt of a message must wait until its sending has been
// replayed, unless the sender is a client or has no trace. A restart can be replayed only if the
// disk that it found is consistent with the writes replayed so far.
func (r *Run) canStep(n *node) bool {
	if _, receives := n.next.Event.(protocols.Received); !receives {
		return !n.hasUnexplainedDisk
	}
	return n.nextMessage.from > protocols.MaxNodeID || r.inFlight[n.nextMessage] > 0 || r.nodes[n.nextMessage.from-1] == nil
}

// MissingRecords explains which gap in the traces, such as a message that was received but never
// sent, stopped the replay early. It returns an empty message if all traces were replayed to their
// end. Call it after Next has returned io.EOF.
func (r *Run) MissingRecords() i18n.Message {
	var first *node
	for _, n := range r.nodes {
		if n != nil && n.next != nil && (first == nil || n.nextTime.Before(first.nextTime)) {
			first = n
		}
	}
	if first == nil {
		return i18n.Message{}
	}
	name, elapsed := r.setup.Name(first.id), first.nextTime.Sub(r.startTime)
	if first.hasUnexplainedDisk {
		return i18n.New("recorded.missing.write", "Node", name, "Time", elapsed)
	}
	return i18n.New("recorded.missing.send", "Node", name, "Time", elapsed, "Sender", r.setup.Name(first.nextMessage.from))
}

// classifyDisk compares startupDisk, the disk that a real node found when it restarted, with the
// writes recorded in the node's trace. Nothing is amiss if the disk has all synced writes and a
// prefix of the unsynced ones, or if it is empty or a replacement disk. Otherwise, if the disk has
// the same content as at an earlier start, it was restored from a backup, and classifyDisk sets
// n.rolledBackTo. In the remaining case, part of the trace must be missing, and classifyDisk sets
// n.hasUnexplainedDisk.
func (n *node) classifyDisk(startupDisk *protocols.Disk) {
	last, isKnownDisk := n.disk, startupDisk.Serial == n.disk.Durable.Serial
	if !isKnownDisk {
		last, isKnownDisk = n.formerDisks[startupDisk.Serial]
	}
	if startupDisk.IsEmpty() || !isKnownDisk {
		n.rolledBackTo = 0
		return
	}
	if n.rolledBackTo > 0 && startupDisk.Serial == n.startDisks[n.rolledBackTo-1].serial {
		return
	}
	n.rolledBackTo = 0
	expected := diskModel{Durable: last.Image(), Saving: last.Saving, logStarts: slices.Clone(last.logStarts)}
	var writes []protocols.Write
	for _, persist := range last.Pending {
		writes = append(writes, persist.Writes...)
	}
	for !expected.explains(startupDisk) {
		if len(writes) == 0 {
			n.rolledBackTo = 1 + slices.IndexFunc(n.startDisks, func(o diskOutline) bool { return o.serial == startupDisk.Serial && matchesOutline(o, startupDisk) })
			n.hasUnexplainedDisk = n.rolledBackTo == 0
			return
		}
		expected.Pending = []protocols.Persist{{Writes: writes[:1]}}
		expected.completeWrites(0)
		writes = writes[1:]
	}
}

// skipIncarnation skips the events in a real node's trace file until its process next stopped, so
// that the invariant checks do not see them. It is used when the node started from an outdated
// backup of its disk. Such a node should have no effect, because its peers detect the rollback and
// accept none of its messages. If a peer did accept one, the replay of the traces ends at that
// message.
func (n *node) skipIncarnation() error {
	for {
		if err := n.player.Next(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// diskOutline is a summary of a disk's contents. A replay compares the outline of a node's real
// disk with the one that the writes in its trace produce, to detect that the trace lacks some
// writes.
type diskOutline struct {
	serial uint64
	logStart
	logTail
	meta protocols.Record
}

// outlineOf summarizes a disk by its ID, the index range and last record of its log, its metadata,
// and whether it has a snapshot.
func outlineOf(d protocols.Disk) diskOutline {
	start := logStart{first: max(d.First, 1), hasSnapshot: d.Snapshot != nil}
	return diskOutline{serial: d.Serial, logStart: start, logTail: tailOf(&d), meta: d.Meta}
}

// matchesOutline reports whether the disk that a node found at startup agrees with a summary of its
// expected contents. The disk's ID is not compared, and a damaged disk matches anything.
func matchesOutline(expected diskOutline, startupDisk *protocols.Disk) bool {
	expected.serial = startupDisk.Serial
	return startupDisk.DescribeDamage() != "" || // A damaged disk no longer shows what was written.
		reflect.DeepEqual(expected, outlineOf(*startupDisk))
}

// diskModel is a real node's disk, according to the writes in its trace.
type diskModel struct {
	sim.Disk
	// logStarts holds where a crash may leave the start of the log, oldest first. A real disk may lose any
	// number of the latest redundant snapshots, of which sim.Disk remembers only one.
	logStarts []logStart
}

// logStart is the part of a diskOutline that a snapshot changes.
type logStart struct {
	// first is the index of the first log record.
	first       uint64
	hasSnapshot bool
}

// newDiskModel returns the model of the disk that a node has found at its start.
func newDiskModel(found protocols.Disk) diskModel {
	return diskModel{Durable: (&sim.Disk{Durable: found}).Image(), logStarts: []logStart{outlineOf(found).logStart}}
}

// completeWrites makes every batch of pending writes durable whose sequence number is at most mark.
func (m *diskModel) completeWrites(mark uint64) {
	for len(m.Pending) > 0 && m.Pending[0].Mark <= mark {
		for _, write := range m.Pending[0].Writes {
			if save, saves := write.(protocols.SaveSnapshot); saves {
				start := logStart{first: max(save.Before, m.logStarts[len(m.logStarts)-1].first), hasSnapshot: true}
				if !save.Redundant {
					m.logStarts = nil
				}
				m.logStarts = append(m.logStarts, start)
			}
		}
		m.Syncing = 1
		m.CompleteSync()
	}
}

// explains reports whether a crash that loses all pending writes can leave startupDisk.
func (m *diskModel) explains(startupDisk *protocols.Disk) bool {
	expected := outlineOf(m.AfterCrash(true))
	if found := outlineOf(*startupDisk); found.logStart != expected.logStart && slices.Contains(m.logStarts, found.logStart) {
		expected.logStart = found.logStart
		if expected.last == nil { // The lost snapshot has removed that record from the model.
			expected.last = found.last
		}
	}
	return matchesOutline(expected, startupDisk)
}
