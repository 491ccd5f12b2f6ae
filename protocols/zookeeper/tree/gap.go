package tree

import (
	"maps"
	"slices"

	"quorumlab/protocols"
)

// SkipLostRequests prepares the tree for the commands that follow an unreadable part of the log. Each
// session continues with its first request among them; otherwise none would be next in order, and all
// would be ignored. A skipped request takes a zxid, as it did when it was executed.
//
// It serves to salvage data. A replica must never call it.
func (t *Tree) SkipLostRequests(following []protocols.Command) {
	next := map[int64]uint64{}
	for _, command := range following {
		batch, _ := BatchOf(command)
		for i := range batch.Entries {
			e := &batch.Entries[i]
			session, isOpen := t.Sessions[e.Session]
			isPending := isOpen && e.Attachment == session.Attachment && e.Number > session.Number
			if lowest, isKnown := next[e.Session]; isPending && (!isKnown || e.Number < lowest) {
				next[e.Session] = e.Number
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(next)) {
		session := t.Sessions[id]
		lost := next[id] - 1 - session.Number
		t.Zxid += int64(lost)
		session.Number += lost
		t.Sessions[id] = session
	}
}
