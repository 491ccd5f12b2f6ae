package recorded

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
	expected := sim.Disk{Durable: last.Image(), Saving: last.Saving}
	var writes []protocols.Write
	for _, persist := range last.Pending {
		writes = append(writes, persist.Writes...)
	}
	for !matchesOutline(outlineOf(expected.AfterCrash(false)), startupDisk) && !matchesOutline(outlineOf(expected.AfterCrash(true)), startupDisk) {
		if len(writes) == 0 {
			n.rolledBackTo = 1 + slices.IndexFunc(n.startDisks, func(o diskOutline) bool { return o.serial == startupDisk.Serial && matchesOutline(o, startupDisk) })
			n.hasUnexplainedDisk = n.rolledBackTo == 0
			return
		}
		expected.Pending = []protocols.Persist{{Writes: writes[:1]}}
		expected.StartSync()
		expected.CompleteSync()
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
	// first and next are the indexes of the first log record and of the next one to be appended.
	first, next uint64
	// hasSnapshot is true if the disk holds a snapshot.
	hasSnapshot bool
	// meta is the metadata, and last is the last log record or nil.
	meta, last protocols.Record
}

// outlineOf summarizes a disk by its ID, the index range and last record of its log, its metadata,
// and whether it has a snapshot.
func outlineOf(d protocols.Disk) diskOutline {
	o := diskOutline{serial: d.Serial, first: max(d.First, 1), next: d.NextIndex(), hasSnapshot: d.Snapshot != nil, meta: d.Meta}
	if len(d.Log) > 0 {
		o.last = d.Log[len(d.Log)-1]
	}
	return o
}

// matchesOutline reports whether the disk that a node found at startup agrees with a summary of its
// expected contents. The disk's ID is not compared, and a damaged disk matches anything.
func matchesOutline(expected diskOutline, startupDisk *protocols.Disk) bool {
	expected.serial = startupDisk.Serial
	return startupDisk.DescribeDamage() != "" || // A damaged disk no longer shows what was written.
		reflect.DeepEqual(expected, outlineOf(*startupDisk))
}

// completeWrites makes pending writes durable in the model of the node's disk. It applies every
// batch of writes whose sequence number is at most mark.
func (n *node) completeWrites(mark uint64) {
	for len(n.disk.Pending) > 0 && n.disk.Pending[0].Mark <= mark {
		n.disk.Syncing = 1
		n.disk.CompleteSync()
	}
}
