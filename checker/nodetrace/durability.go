package nodetrace

import (
	"reflect"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// FsyncDurability names the property that a disk keeps every write whose fsync had completed, even
// across a restart. A simulated disk always has this property; a real disk may not.
const FsyncDurability = "fsync-durability"

// diskLoss is a restart at which a node's disk lacked writes whose fsync had completed.
type diskLoss struct {
	node protocols.NodeID
	// description says when the node restarted, and what its disk lacked.
	description i18n.Message
	// replaced is true if the disk was empty, damaged, or restored to an earlier state of itself.
	// The traces do not show whether an administrator did that on purpose, so the caller decides
	// whether it is a violation.
	replaced bool
}

// diskHistory summarizes all states that a node's disk has had according to its trace.
type diskHistory struct {
	// tails holds the length and last record of the log after each write.
	tails []logTail
	// metas holds every metadata record that was written.
	metas []protocols.Record
}

// logTail describes the end of a log by its length and last record.
type logTail struct {
	// next is the index after the last record.
	next uint64
	// last is the last record, or nil if that is unknown or a snapshot has replaced it.
	last protocols.Record
}

// tailOf returns a summary of where the log on the given disk ends.
func tailOf(disk *protocols.Disk) logTail {
	tail := logTail{next: disk.NextIndex()}
	if len(disk.Log) > 0 {
		tail.last = disk.Log[len(disk.Log)-1]
	}
	return tail
}

// addDisk remembers the current state of a node's disk: the length of its log, its last log record
// and its metadata. After a restart, the disk is compared with the remembered states to detect lost
// writes.
func (h *diskHistory) addDisk(disk *protocols.Disk) {
	h.tails, h.metas = append(h.tails, tailOf(disk)), append(h.metas, disk.Meta)
}

// addWrites applies the writes in order to the latest known state of the disk, and records the
// state after each one.
func (h *diskHistory) addWrites(writes []protocols.Write) {
	for _, write := range writes {
		switch w := write.(type) {
		case protocols.Append:
			h.tails = append(h.tails, logTail{next: h.tails[len(h.tails)-1].next + 1, last: w.Record})
		case protocols.Truncate:
			h.tails = append(h.tails, logTail{next: w.From})
		case protocols.SetMeta:
			h.metas = append(h.metas, w.Meta)
		}
	}
}

// has compares the given disk contents with all earlier states of the same node's disk, as its
// trace file records them. tailMatches is true if the log once had the same length and the same
// last record. metaMatches is true if the same metadata was once written.
func (h *diskHistory) has(disk *protocols.Disk) (tailMatches, metaMatches bool) {
	found := tailOf(disk)
	tailMatches = slices.ContainsFunc(h.tails, func(t logTail) bool {
		return t.next == found.next && (t.last == nil || found.last == nil || reflect.DeepEqual(t.last, found.last))
	})
	return tailMatches, slices.ContainsFunc(h.metas, func(m protocols.Record) bool { return reflect.DeepEqual(m, disk.Meta) })
}

// describeLostWrites says which synced writes are missing from startupDisk, the disk that the node
// found when it restarted. It returns an empty message if none are missing. The message is also
// empty if the disk holds data that the node's trace never wrote, because then the trace is
// incomplete and proves nothing.
func (n *node) describeLostWrites(startupDisk *protocols.Disk) i18n.Message {
	switch {
	case startupDisk.MetaDamaged:
		return i18n.New("recorded.loss.damaged-metadata")
	case startupDisk.SnapshotDamaged:
		return i18n.New("recorded.loss.damaged-snapshot")
	case len(startupDisk.Damaged) > 0:
		return i18n.New("recorded.loss.damaged-record", "Index", startupDisk.Damaged[0])
	}
	var allowed diskHistory
	allowed.addDisk(&n.disk.Durable)
	for _, persist := range n.disk.Pending {
		allowed.addWrites(persist.Writes)
	}
	tailAllowed, metaAllowed := allowed.has(startupDisk)
	switch tailKnown, metaKnown := n.history.has(startupDisk); {
	case !tailKnown || !metaKnown:
		return i18n.Message{}
	case !tailAllowed:
		return i18n.New("recorded.loss.short-log", "Last", startupDisk.NextIndex()-1, "Synced", n.disk.Durable.NextIndex()-1)
	case !metaAllowed:
		return i18n.New("recorded.loss.old-metadata")
	}
	return i18n.Message{}
}

// checkRestart compares the disk that a node found at startup with the writes recorded in its
// trace. It records any loss of synced writes.
func (r *Run) checkRestart(n *node, startupDisk *protocols.Disk) {
	first, sameCopy := len(n.startDisks) == 0, n.rolledBackTo > 0
	n.classifyDisk(startupDisk)
	if first || sameCopy { // An older copy counts once, however often the node starts with it.
		return
	}
	r.restarts++
	lost := n.describeLostWrites(startupDisk)
	if lost.IsZero() {
		return
	}
	r.losses = append(r.losses, diskLoss{
		node:        n.id,
		description: i18n.New("recorded.lost-writes", "Node", r.setup.Name(n.id), "Time", n.nextTime.Sub(r.startTime), "Loss", lost),
		replaced:    startupDisk.Serial != n.disk.Durable.Serial || startupDisk.IsEmpty() || startupDisk.DescribeDamage() != "" || n.rolledBackTo > 0,
	})
	n.hasUnexplainedDisk = false // The loss explains the disk, so the run continues with it.
}

// FsyncVerdict returns the verdict on whether restarted nodes found all their fsynced writes on
// disk. A restart with an empty, damaged or outdated disk is no violation if the disk was replaced
// on purpose. The map replacements gives the number of deliberate disk replacements for each node.
// If the map is nil, every such restart is assumed to be deliberate.
func (r *Report) FsyncVerdict(replacements map[protocols.NodeID]int) verdict.Verdict {
	v := verdict.Verdict{Property: FsyncDurability, Status: verdict.Holds, Exercised: r.run.restarts, Invariant: true}
	if !r.MissingRecords.IsZero() {
		v.Status, v.Detail = verdict.Unknown, r.MissingRecords
	}
	excused := map[protocols.NodeID]int{}
	for _, loss := range r.run.losses {
		if loss.replaced && (replacements == nil || excused[loss.node] < replacements[loss.node]) {
			excused[loss.node]++
			continue
		}
		v.Status, v.Detail = verdict.Violated, loss.description
		break
	}
	v.Expect(string(verdict.Holds))
	return v
}
