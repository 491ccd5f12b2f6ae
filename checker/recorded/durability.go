package recorded

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// FsyncDurability is the property that a restarted node finds on its disk every write whose fsync
// was acknowledged. A simulated disk has it by construction; a real one may not.
const FsyncDurability = "fsync-durability"

// diskLoss is a restart at which a node's disk lacked writes whose fsync had been acknowledged.
type diskLoss struct {
	node protocols.NodeID
	// description says when that was, and what was lacking.
	description string
	// replaced is true if the disk was empty, damaged, or an older copy. The records cannot tell whether
	// an operator or a fault caused that, so only the caller can tell whether it is a violation.
	replaced bool
}

// diskHistory holds all states that a node's disk is known to have had.
type diskHistory struct {
	// tails are the ends that its log has had.
	tails []logTail
	// metas are the metadata records that it has held.
	metas []protocols.Record
}

// logTail is the end of a log.
type logTail struct {
	// next is the index after the last record.
	next uint64
	// last is that record, or nil if it is unknown or a snapshot has replaced it.
	last protocols.Record
}

func tailOf(disk *protocols.Disk) logTail {
	tail := logTail{next: disk.NextIndex()}
	if len(disk.Log) > 0 {
		tail.last = disk.Log[len(disk.Log)-1]
	}
	return tail
}

// addDisk records the state of a disk.
func (h *diskHistory) addDisk(disk *protocols.Disk) {
	h.tails, h.metas = append(h.tails, tailOf(disk)), append(h.metas, disk.Meta)
}

// addWrites records the state after each write, starting from the latest one.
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

// has reports whether the history has the end of a disk's log, and whether it has its metadata.
func (h *diskHistory) has(disk *protocols.Disk) (tail, meta bool) {
	found := tailOf(disk)
	tail = slices.ContainsFunc(h.tails, func(t logTail) bool {
		return t.next == found.next && (t.last == nil || found.last == nil || reflect.DeepEqual(t.last, found.last))
	})
	return tail, slices.ContainsFunc(h.metas, func(m protocols.Record) bool { return reflect.DeepEqual(m, disk.Meta) })
}

// lostWrites says which acknowledged writes a restarted node's disk lacks, or "" if it lacks none. A disk
// that holds anything unknown proves nothing, because records of later writes may be missing.
func (n *node) lostWrites(found *protocols.Disk) string {
	if damage := found.DescribeDamage(); damage != "" {
		return damage
	}
	var allowed diskHistory
	allowed.addDisk(&n.disk.Durable)
	for _, persist := range n.disk.Pending {
		allowed.addWrites(persist.Writes)
	}
	tailAllowed, metaAllowed := allowed.has(found)
	switch tailKnown, metaKnown := n.history.has(found); {
	case !tailKnown || !metaKnown:
		return ""
	case !tailAllowed:
		return fmt.Sprintf("its log ends at record %d, although the fsync of record %d was acknowledged", found.NextIndex()-1, n.disk.Durable.NextIndex()-1)
	case !metaAllowed:
		return "its metadata are older than those whose fsync was acknowledged"
	}
	return ""
}

// checkRestart compares what a starting node finds on its disk with what it has written.
func (r *Run) checkRestart(n *node, found *protocols.Disk) {
	first, sameCopy := len(n.starts) == 0, n.older > 0
	n.recovers(found)
	if first || sameCopy { // An older copy counts once, however often the node starts with it.
		return
	}
	r.restarts++
	lost := n.lostWrites(found)
	if lost == "" {
		return
	}
	r.losses = append(r.losses, diskLoss{
		node:        n.id,
		description: fmt.Sprintf("%s restarted at %v, and %s", r.setup.Name(n.id), n.at.Sub(r.began).Round(time.Millisecond), lost),
		replaced:    found.Serial != n.disk.Durable.Serial || found.IsEmpty() || found.DescribeDamage() != "" || n.older > 0,
	})
	n.why = "" // No record is missing, so the run goes on with the disk as it was found.
}

// FsyncVerdict checks FsyncDurability. replaced holds how often each node's disk was replaced on purpose; if
// it is nil that is unknown, and any disk may have been.
func (r *Report) FsyncVerdict(replaced map[protocols.NodeID]int) verdict.Verdict {
	v := verdict.Verdict{Property: FsyncDurability, Status: verdict.Holds, Exercised: r.run.restarts, Invariant: true}
	if r.MissingRecords != "" {
		v.Status, v.Detail = verdict.Unknown, i18n.Plain(r.MissingRecords)
	}
	excused := map[protocols.NodeID]int{}
	for _, loss := range r.run.losses {
		if loss.replaced && (replaced == nil || excused[loss.node] < replaced[loss.node]) {
			excused[loss.node]++
			continue
		}
		v.Status, v.Detail = verdict.Violated, i18n.Plain(loss.description)
		break
	}
	v.Expect(string(verdict.Holds))
	return v
}
