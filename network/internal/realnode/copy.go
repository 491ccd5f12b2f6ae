package realnode

import (
	"cmp"
	"errors"
	"iter"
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
	// LacksSnapshot is true if Snapshot is empty because the real one is lost. The first of Uncommitted stands for it.
	LacksSnapshot bool
	// Applied identifies the last entry that Snapshot reflects. In Paxos it has only the slot, as its Index.
	Applied protocols.EntryID

	// log is the node, if the copy is from a folder. records holds its unapplied entries, and ids is their EntryIDs.
	log     protocols.UncommittedLog
	records []protocols.Record
	ids     []protocols.EntryID
	// suspectedIDs holds those that damaged records decode to.
	suspectedIDs []protocols.EntryID
	// isEndUnknown is true if the folder does not show where the log ended.
	isEndUnknown bool
	// damagedSlot is the last slot of a slotLog in which a vote may be lost.
	damagedSlot uint64
	// logOnly, unless it is nil, is the same folder without its unverified snapshot.
	logOnly *Copy
}

// A slotLog is a protocols.MergeableLog whose entries are numbered without gaps.
type slotLog interface {
	protocols.MergeableLog
	Slots() (applied, damaged uint64)
}

// Capture returns the copy of a protocols.Replica. It is cheap, and must be called while the node handles no event.
func Capture(node protocols.Node) Copy {
	replica, _ := protocols.As[protocols.Replica](node)
	repairable, isRepairable := protocols.As[protocols.Repairable](node)
	log, hasLog := protocols.As[protocols.UncommittedLog](node)
	_, mustMerge := protocols.As[protocols.MergeableLog](node)
	c := Copy{Snapshot: replica.StateMachine().Snapshot(), IsDamaged: isRepairable && !repairable.Repaired(), IsUnranked: !hasLog || mustMerge}
	if hasLog {
		c.records, c.Epoch = log.UncommittedEntries()
		c.listCommands(log)
	}
	c.Applied = LastApplied(node)
	switch log := log.(type) {
	case protocols.MatchingLog:
		c.ids = log.EntryIDs()
	case slotLog:
		_, c.damagedSlot = log.Slots()
	}
	return c
}

// LastApplied returns what Capture gives as Copy.Applied.
func LastApplied(node protocols.Node) (id protocols.EntryID) {
	log, _ := protocols.As[protocols.UncommittedLog](node)
	switch log := log.(type) {
	case protocols.MatchingLog:
		id = log.EntryIDs()[0]
	case slotLog:
		id.Index, _ = log.Slots()
	}
	return id
}

// listCommands derives Uncommitted and Missing from c.records. cache knows the requests in the snapshot.
func (c *Copy) listCommands(cache protocols.ResultCache) {
	c.Uncommitted, c.Missing = nil, 0
	for _, record := range c.records {
		if record == nil {
			c.Uncommitted, c.Missing = append(c.Uncommitted, nil), c.Missing+1
		} else if b, isBase := record.(base); isBase {
			c.Uncommitted, c.Missing = append(c.Uncommitted, b), 0
		} else if entry, ok := record.(protocols.CommandCarrier); ok {
			if _, executed, obsolete := cache.CachedResult(entry.Origin()); !executed && !obsolete {
				c.Uncommitted = append(c.Uncommitted, entry)
			}
		}
	}
}

// CopyTo gives a state machine the snapshot, and applies the readable commands after it, each request once.
func (c *Copy) CopyTo(machine protocols.StateMachine) {
	sessions := kv.NewSessions(machine)
	machine.Restore(c.Snapshot)
	for i, entry := range c.Uncommitted {
		if b, isBase := entry.(base); isBase {
			machine.Restore(b.state)
		} else if entry != nil {
			client, request := entry.Origin()
			sessions.Apply(client, request, entry.ClientCommand())
		} else if journal, isJournal := machine.(*kv.Journal); isJournal {
			for _, lost := range journal.Restoring.LostParts(c.commandsFrom(i)) {
				journal.Apply(lost)
			}
		}
	}
}

// commandsFrom returns the readable commands from an index of c.Uncommitted on.
func (c *Copy) commandsFrom(first int) iter.Seq[protocols.Command] {
	return func(yield func(protocols.Command) bool) {
		for _, entry := range c.Uncommitted[first:] {
			if entry != nil && !yield(entry.ClientCommand()) {
				return
			}
		}
	}
}

// IsFlawed reports whether the copy may lack something that its own node has once stored.
func (c *Copy) IsFlawed() bool { return c.Missing > 0 || c.IsDamaged || c.IsUnverified }

// lastID returns the ID of the last readable entry, or zero if the copy has no IDs.
func (c *Copy) lastID() (last protocols.EntryID) {
	for _, id := range c.ids {
		last = cmp.Or(id, last)
	}
	return last
}

// compareCopies orders copies as an election orders logs: by epoch, and then by length. Among equals the more intact is
// greater, and then the one from a folder, because ending the sessions may have raised the revision of a backup.
func compareCopies(a, b *Copy) int {
	length := cmp.Compare(a.Revision, b.Revision)
	if x, y := a.lastID(), b.lastID(); a.ids != nil && b.ids != nil {
		length = cmp.Or(cmp.Compare(x.Epoch, y.Epoch), cmp.Compare(x.Index, y.Index))
	}
	return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), length, cmp.Compare(b.Missing, a.Missing), cmp.Compare(a.trust(), b.trust()))
}

func (c *Copy) trust() int {
	switch {
	case c.IsFlawed():
		return 0
	case c.log == nil:
		return 1
	}
	return 2
}

// choose returns the index of the greatest copy. Among equals the first wins.
func choose(copies []Copy) (best int) {
	for i := range copies {
		if compareCopies(&copies[i], &copies[best]) > 0 {
			best = i
		}
	}
	return best
}

// Best returns the most complete state that copies from the nodes of one cluster have, and the index of the most recent.
// The logs of folders are combined, so the result's Revision must be computed again.
func Best(copies []Copy) (best Copy, index int, err error) {
	areFolders := !slices.ContainsFunc(copies, func(c Copy) bool { return c.log == nil })
	_, areMergeable := copies[0].log.(protocols.MergeableLog)
	switch {
	case len(copies) == 1:
	case areFolders && areMergeable:
		if best, index = merge(withoutUnverifiedSnapshots(copies)); best.Missing > 0 || best.LacksSnapshot || slices.ContainsFunc(copies, best.endsBefore) {
			best, index = merge(copies)
		}
		return best, index, nil
	case slices.ContainsFunc(copies, func(c Copy) bool { return c.IsUnranked || c.IsFlawed() && !areFolders }):
		return best, 0, errors.New("nothing in these copies shows which has the most writes\n" +
			"  hint: name only the folders of stopped nodes, whose logs can be combined, or else a single copy")
	}
	index, copies = choose(copies), slices.Clone(copies)
	for range copies { // A log that has been repaired may repair the next.
		for i := range copies {
			for j := range copies {
				copies[i].repairFrom(&copies[j])
			}
		}
	}
	best = copies[index]
	if slices.ContainsFunc(copies, func(c Copy) bool { return c.mayReachBeyond(best.lastID()) }) {
		best.IsDamaged = true
		best.isEndUnknown = best.isEndUnknown || !best.mayReachBeyond(best.lastID())
	}
	return best, index, nil
}

// mayReachBeyond reports whether the copy's log ends with unreadable records, some of which may follow the given entry.
func (c *Copy) mayReachBeyond(id protocols.EntryID) bool {
	unreadable, last := uint64(0), c.lastID()
	for i := len(c.records) - 1; i >= 0 && c.records[i] == nil; i-- {
		unreadable++
	}
	return unreadable > 0 && (last.Epoch != id.Epoch || last.Index+unreadable > id.Index)
}

// possibleIDs returns c.ids, with the ID that each unreadable record has if it is of the next readable one's epoch. If any
// log has an entry with that ID, this one had it too, since one leader has created both.
//
// Before the first entry of an epoch, the record may be of any earlier one, or point to a snapshot. Only what it decodes to can tell.
func (c *Copy) possibleIDs() []protocols.EntryID {
	ids := slices.Clone(c.ids)
	for i := len(ids) - 2; i > 0; i-- {
		previous, next := ids[i-1], ids[i+1]
		continued := protocols.EntryID{Epoch: previous.Epoch, Index: previous.Index + 1}
		switch {
		case c.records[i-1] != nil || ids[i].Index > 0:
		case next.Index > 1:
			ids[i] = protocols.EntryID{Epoch: next.Epoch, Index: next.Index - 1}
		case slices.Contains(c.suspectedIDs, continued):
			ids[i] = continued
		}
	}
	return ids
}

// repairFrom replaces the beginning of a flawed protocols.MatchingLog with that of another, up to an entry that both have,
// if that leaves less to doubt.
func (c *Copy) repairFrom(other *Copy) {
	if !c.IsFlawed() || other.IsUnverified || other.LacksSnapshot {
		return
	}
	own, their, least := -1, -1, c.Missing
	if c.LacksSnapshot {
		least += other.Missing
	}
	if c.IsUnverified || c.LacksSnapshot {
		least++
	}
	places := map[protocols.EntryID][2]int{} // The position in other.ids, and the number of records missing before it.
	for j, missing := 0, 0; j < len(other.ids); j++ {
		if j > 0 && other.records[j-1] == nil {
			missing++
		} else {
			places[other.ids[j]] = [2]int{j, missing}
		}
	}
	missingAfter := c.Missing
	for i, id := range c.possibleIDs() {
		isUnreadable := i > 0 && c.records[i-1] == nil
		if isUnreadable {
			missingAfter--
		}
		if place, isShared := places[id]; isShared && !((isUnreadable || c.LacksSnapshot) && id.Index == 0) && place[1]+missingAfter < least {
			own, their, least = i, place[0], place[1]+missingAfter
		}
	}
	if own < 0 {
		return
	}
	c.Snapshot, c.Applied, c.log = other.Snapshot, other.Applied, other.log
	c.IsUnverified, c.LacksSnapshot = false, false
	c.records, c.ids = slices.Concat(other.records[:their], c.records[own:]), slices.Concat(other.ids[:their+1], c.ids[own+1:])
	c.listCommands(c.log)
	c.IsDamaged = c.isEndUnknown || c.Missing > 0
}

func withoutUnverifiedSnapshots(copies []Copy) []Copy {
	copies = slices.Clone(copies)
	for i := range copies {
		copies[i] = *cmp.Or(copies[i].logOnly, &copies[i])
	}
	return copies
}

// endsBefore reports whether the slots of c end before the other copy's snapshot.
func (c Copy) endsBefore(other Copy) bool {
	return c.Applied.Index+uint64(len(c.records)) < other.Applied.Index
}

// merge is Best for the folders of a protocols.MergeableLog.
func merge(copies []Copy) (best Copy, index int) {
	for i := 1; i < len(copies); i++ {
		merged, next := copies[index].log.(protocols.MergeableLog), copies[i].log.(protocols.MergeableLog)
		if !merged.MergeLog(next) {
			next.MergeLog(merged)
			index = i
		}
	}
	best = Capture(copies[index].log)
	best.log, best.IsUnverified = copies[index].log, copies[index].IsUnverified
	best.LacksSnapshot = copies[index].LacksSnapshot && (len(best.records) == 0 || best.records[0] == nil)
	if best.LacksSnapshot && len(best.records) == 0 {
		best.records = []protocols.Record{nil}
		best.listCommands(best.log)
	}
	for _, c := range copies { // Each may have lost the only vote in a slot.
		best.damagedSlot = max(best.damagedSlot, c.damagedSlot)
		best.isEndUnknown = best.isEndUnknown || c.isEndUnknown || c.IsDamaged && c.damagedSlot == 0
	}
	best.IsDamaged = best.isEndUnknown || best.LacksSnapshot || best.damagedSlot > best.Applied.Index
	return best, index
}
