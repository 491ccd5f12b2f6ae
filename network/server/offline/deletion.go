package offline

import (
	"cmp"
	"context"
	"maps"
	"math"
	"path"
	"slices"
	"time"

	"quorumlab/protocols/zookeeper/tree"
)

// A Deletion is a series of requests with which one session has deleted znodes of a subtree. ZooKeeper has no
// recursive delete: a client removes the leaves first, so the mistake begins long before the root goes.
type Deletion struct {
	// First is the first change.
	First Change
	// Last is the last.
	Last Change
	// Znodes counts the deleted znodes that had existed before the session began to delete.
	Znodes int
	// Newer counts those that were created after that.
	Newer int
	// MayBeIncomplete is true if a part of the history is missing in which it may have begun, or been repeated.
	MayBeIncomplete bool
	// oldest is the lowest czxid of the deleted znodes.
	oldest int64
	// parents holds the parents of the deleted znodes, each with whether it has lost a newer one.
	parents map[string]bool
}

// IsRoutine reports whether the session has mostly deleted what was created meanwhile, and nothing in other places, as the
// consumer of a queue does.
func (d *Deletion) IsRoutine() bool {
	return d.Newer >= d.Znodes && !slices.Contains(slices.Collect(maps.Values(d.parents)), false)
}

const (
	// deletionPauseMax is the longest time between two requests of a Deletion.
	deletionPauseMax = 10 * time.Second
	// attemptsPeriod is the time before a deletion in which another may have been an earlier attempt at it.
	attemptsPeriod = time.Hour
)

// FindDeletion returns the deletions that an operator may mean by that of the subtree at root. The first is the one that
// has last removed root, if any has. The others follow by the age of what they have deleted, routine ones last. isCertain
// is true if only the first can be meant. Ephemeral znodes do not count.
func (f *Folder) FindDeletion(ctx context.Context, root string) (candidates []*Deletion, isCertain bool, err error) {
	search := deletionSearch{root: root, sessions: map[int64]*deleter{}}
	spans, err := f.Replay(ctx, search.add)
	if err != nil {
		return nil, false, err
	}
	if d := search.removal; d != nil {
		isBeforeGap := slices.ContainsFunc(spans[:len(spans)-1], func(s Span) bool { return d.First.Zxid <= s.To.Zxid })
		from := spans[len(spans)-1].From
		isNearStart := from.Zxid > 0 && d.First.Time.Sub(from.Time) <= deletionPauseMax
		d.MayBeIncomplete = isBeforeGap || isNearStart && f.hasLostZnodes(root, from.Zxid)
	}
	candidates, isCertain = search.candidates()
	return candidates, isCertain, nil
}

// deletionSearch sorts the changes of a history into deletions.
type deletionSearch struct {
	root     string
	sessions map[int64]*deleter
	all      []*Deletion
	// removal is the last that has removed root.
	removal *Deletion
}

// A deleter is a session that has been deleting without a pause since a zxid.
type deleter struct {
	since  int64
	latest time.Time
	// routine takes the newer znodes once the session has turned out to consume a queue. An old znode then begins another
	// deletion, so a mistake stands out even if the same session goes on consuming.
	current, routine *Deletion
}

func (s *deletionSearch) add(c Change) {
	if c.Kind != changeKinds[tree.Deleted] || c.Cause != "" || c.IsEphemeral || !tree.IsInSubtree(c.Path, s.root) {
		return
	}
	session := s.sessions[c.Session]
	if session == nil || c.Time.Sub(session.latest) > deletionPauseMax {
		session = &deleter{since: c.Zxid}
		s.sessions[c.Session] = session
	}
	session.latest = c.Time
	isNewer := c.former.Czxid > session.since && c.Path != s.root
	d := session.current
	if isNewer && session.routine != nil {
		d = session.routine
	} else if d == nil {
		d = &Deletion{First: c, oldest: math.MaxInt64, parents: map[string]bool{}}
		session.current, s.all = d, append(s.all, d)
	}
	d.Last, d.oldest = c, min(d.oldest, c.former.Czxid)
	parent := path.Dir(c.Path)
	if d.parents[parent] = d.parents[parent] || isNewer; isNewer {
		d.Newer++
	} else {
		d.Znodes++
	}
	if c.Path == s.root {
		s.removal = d
		delete(s.sessions, c.Session)
	} else if session.routine == nil && d.IsRoutine() {
		session.current, session.routine = nil, d
	}
}

func (s *deletionSearch) candidates() (candidates []*Deletion, isCertain bool) {
	const removal, rival, routine = 0, 1, 2
	rank := func(d *Deletion) int {
		switch {
		case d == s.removal:
			return removal
		case d.IsRoutine() && (s.removal == nil || d.First.Session != s.removal.First.Session):
			return routine
		}
		return rival // A session that has consumed a queue may have begun its mistake with that queue.
	}
	candidates = slices.DeleteFunc(s.all, func(d *Deletion) bool {
		if s.removal == nil || d == s.removal {
			return false
		}
		// After a larger removal, the application may have created a part of the subtree again.
		isEarlierIncarnation := d.Last.Path == s.root && d.Znodes <= s.removal.Znodes
		return isEarlierIncarnation || s.removal.First.Time.Sub(d.Last.Time) > attemptsPeriod
	})
	slices.SortStableFunc(candidates, func(a, b *Deletion) int { return cmp.Or(rank(a)-rank(b), cmp.Compare(a.oldest, b.oldest)) })
	return candidates, s.removal != nil && !s.removal.MayBeIncomplete && (len(candidates) == 1 || rank(candidates[1]) == routine)
}

// hasLostZnodes reports whether any znode may have been deleted from the subtree at root, up to the given zxid.
func (f *Folder) hasLostZnodes(root string, zxid int64) bool {
	state, err := f.StateAt(Point{Zxid: zxid})
	if err != nil {
		return true
	}
	for z := range state.Tree.Znodes() {
		if !tree.IsInSubtree(z.Path, root) {
			continue
		}
		if stat, _ := state.Tree.Stat(z.Path); z.Creates != stat.NumChildren {
			return true
		}
	}
	return false
}
