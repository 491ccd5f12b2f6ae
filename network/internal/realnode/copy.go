package realnode

import (
	"cmp"
	"errors"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// A Copy is the state that one node has, whether or not a quorum has confirmed it.
type Copy struct {
	// Snapshot is that of the node's state machine.
	Snapshot protocols.Record
	// Uncommitted holds the commands in the node's log that it has not applied, with nil for each unreadable record.
	Uncommitted []protocols.CommandCarrier
	// Epoch is the epoch, term or ballot of the node's log.
	Epoch uint64
	// Revision grows with the commands in the state, including Uncommitted. Capture leaves it 0.
	Revision uint64
	// Missing counts the unreadable records.
	Missing int
	// IsDamaged is true if the copy may lack any amount of data, because the disk was replaced or damaged.
	IsDamaged bool
	// IsUnverified is true if the snapshot on the disk has no checksum, or does not match it.
	IsUnverified bool
	// IsUnranked is true if Epoch and Revision do not show whether another node's copy has more.
	IsUnranked bool

	// log is the node, if the copy is from a folder and can be merged with others.
	log protocols.MergeableLog
}

// Capture returns the copy of a protocols.Replica. It is cheap, and must be called while the node handles no event.
func Capture(node protocols.Node) Copy {
	replica, _ := protocols.As[protocols.Replica](node)
	repairable, isRepairable := protocols.As[protocols.Repairable](node)
	log, hasLog := protocols.As[protocols.UncommittedLog](node)
	_, mustMerge := protocols.As[protocols.MergeableLog](node)
	c := Copy{Snapshot: replica.StateMachine().Snapshot(), IsDamaged: isRepairable && !repairable.Repaired(), IsUnranked: !hasLog || mustMerge}
	if !hasLog {
		return c
	}
	var records []protocols.Record
	records, c.Epoch = log.UncommittedEntries()
	for _, record := range records {
		if record == nil {
			c.Missing++
			c.Uncommitted = append(c.Uncommitted, nil)
		} else if entry, ok := record.(protocols.CommandCarrier); ok {
			if _, executed, obsolete := log.CachedResult(entry.Origin()); !executed && !obsolete {
				c.Uncommitted = append(c.Uncommitted, entry)
			}
		}
	}
	return c
}

// CopyTo gives a state machine the snapshot, and applies the readable commands after it, each request once.
func (c *Copy) CopyTo(machine protocols.StateMachine) {
	sessions := kv.NewSessions(machine)
	machine.Restore(c.Snapshot)
	for _, entry := range c.Uncommitted {
		if entry != nil {
			client, request := entry.Origin()
			sessions.Apply(client, request, entry.ClientCommand())
		}
	}
}

// IsFlawed reports whether the copy may lack something that its own node has once stored.
func (c *Copy) IsFlawed() bool { return c.Missing > 0 || c.IsDamaged || c.IsUnverified }

// isBetterThan compares two copies as an election compares logs: by epoch, and then by length. The epoch of a flawed
// copy does not show that it has the earlier writes, so it beats an intact one only by being longer too.
func (c *Copy) isBetterThan(other *Copy) bool {
	switch {
	case c.IsFlawed() && !other.IsFlawed():
		return c.Epoch >= other.Epoch && c.Revision > other.Revision
	case other.IsFlawed() && !c.IsFlawed():
		return !other.isBetterThan(c)
	}
	return cmp.Or(cmp.Compare(c.Epoch, other.Epoch), cmp.Compare(c.Revision, other.Revision), cmp.Compare(other.Missing, c.Missing)) > 0
}

// choose returns the index of the best copy. Among equals the first wins.
func choose(copies []Copy) int {
	best := map[bool]int{} // Of the flawed copies, and of the others. Only within those is the order transitive.
	for i := range copies {
		if known, ok := best[copies[i].IsFlawed()]; !ok || copies[i].isBetterThan(&copies[known]) {
			best[copies[i].IsFlawed()] = i
		}
	}
	intact, hasIntact := best[false]
	if flawed, hasFlawed := best[true]; !hasIntact || hasFlawed && copies[flawed].isBetterThan(&copies[intact]) {
		return flawed
	}
	return intact
}

// Best returns the most complete state that copies from the nodes of one cluster have, and the index of the copy on which
// it rests. Those of a protocols.MergeableLog are merged, which leaves the result's Revision 0.
func Best(copies []Copy) (best Copy, index int, err error) {
	if len(copies) == 1 || !slices.ContainsFunc(copies, func(c Copy) bool { return c.IsUnranked }) {
		index = choose(copies)
		return copies[index], index, nil
	}
	for i := range copies {
		switch log := copies[i].log; {
		case log == nil:
			return best, 0, errors.New("nothing in these copies shows which has the most writes\n" +
				"  hint: name the folders of stopped nodes, or a single copy; each AP store's folder stands alone")
		case i > 0 && !copies[index].log.MergeLog(log):
			log.MergeLog(copies[index].log)
			index = i
		}
	}
	best = Capture(copies[index].log)
	best.IsDamaged, best.IsUnverified = copies[index].IsDamaged, copies[index].IsUnverified
	return best, index, nil
}
