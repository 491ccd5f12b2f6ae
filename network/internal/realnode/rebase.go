package realnode

import (
	"cmp"
	"slices"

	"quorumlab/protocols"
)

// base is an entry of a Copy that replaces the state by that of a backup. The entries before it still show which
// requests have been executed, and which sessions are open.
type base struct{ state protocols.Record }

func (base) Origin() (protocols.ClientID, uint64) { return 0, 0 }
func (b base) ClientCommand() protocols.Command   { return b.state }

func compareIDs(a, b protocols.EntryID) int {
	return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Index, b.Index))
}

// idOf returns the ID of a readable record.
func (c *Copy) idOf(record int) protocols.EntryID {
	if c.ids == nil {
		return protocols.EntryID{Index: c.Applied.Index + uint64(record) + 1}
	}
	return c.ids[record+1]
}

// Rebase returns a folder's copy that continues from state, which is that after the committed entry at. It reports false, and
// returns c, if c lacks nothing up to there, or if its snapshot is later. CopyTo takes state for a snapshot, and
// Uncommitted has it as a command.
func (c Copy) Rebase(state protocols.Record, at protocols.EntryID) (_ Copy, isUsed bool) {
	if compareIDs(at, c.Applied) < 0 {
		return c, false
	}
	cut, last := 0, c.Applied
	for i, record := range c.records {
		if record != nil && compareIDs(c.idOf(i), at) <= 0 {
			cut, last = i+1, c.idOf(i)
		}
	}
	cut += c.countCovered(cut, last, at)
	if last == at && !c.IsUnverified && c.damagedSlot == 0 && !slices.Contains(c.records[:cut], nil) {
		return c, false
	}
	isExplained := c.Missing > 0 || c.damagedSlot > 0
	c = c.withBase(state, cut)
	if isExplained {
		c.IsDamaged = c.isEndUnknown || c.Missing > 0 || c.damagedSlot > at.Index
	}
	return c, true
}

// countCovered returns how many of the unreadable records from the given one on are no later than the entry at. last is the
// entry before them.
func (c *Copy) countCovered(from int, last, at protocols.EntryID) int {
	count := 0
	for from+count < len(c.records) && c.records[from+count] == nil {
		count++
	}
	if next := from + count; next < len(c.records) && c.idOf(next).Epoch == at.Epoch {
		return count - int(min(c.idOf(next).Index-at.Index-1, uint64(count)))
	} else if last.Epoch == at.Epoch {
		return int(min(at.Index-last.Index, uint64(count)))
	}
	return 0
}

// RebaseAtGap is like Rebase for a state whose place in the log is unknown. It takes the earliest that could help: the first
// unreadable record, which the copy must have.
func (c Copy) RebaseAtGap(state protocols.Record) Copy {
	return c.withBase(state, slices.Index(c.records, nil))
}

// withBase inserts state before the given record. The result can no longer be compared with other copies.
func (c Copy) withBase(state protocols.Record, record int) Copy {
	c.records, c.ids = slices.Insert(slices.Clone(c.records), record, protocols.Record(base{state})), nil
	c.IsUnverified, c.LacksSnapshot = false, false
	c.listCommands(c.log)
	return c
}

// BeforeGap returns the copy without its first unreadable record and all that follow.
func (c Copy) BeforeGap() Copy {
	if gap := slices.Index(c.Uncommitted, nil); gap >= 0 {
		c.Uncommitted = c.Uncommitted[:gap]
	}
	return c
}
