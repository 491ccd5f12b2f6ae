package offline

import (
	"cmp"
	"context"
	"slices"
	"sync"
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
	// Znodes counts the changes.
	Znodes int
	// MayBeTruncated is true if it may have begun before First, in a part of the history that the folder lacks.
	MayBeTruncated bool
}

// deletionPauseMax is the longest time between two requests of a Deletion.
const deletionPauseMax = 10 * time.Second

// Deletions returns those in the history of the subtree at root, ordered by their ends. It leaves out
// ephemeral znodes. One ends with the root, at a pause, or when its session writes to the subtree.
func (f *Folder) Deletions(ctx context.Context, root string) (all []Deletion, err error) {
	open := map[int64]Deletion{}
	end := func(session int64) {
		if d := open[session]; d.Znodes > 0 {
			all = append(all, d)
		}
		delete(open, session)
	}
	spans, err := f.Replay(ctx, func(c Change) {
		if c.Cause != "" || c.IsEphemeral || !tree.IsInSubtree(c.Path, root) {
			return
		}
		isDeleted := c.Kind == changeKinds[tree.Deleted]
		if last := open[c.Session].Last; !isDeleted || last.Path == root || c.Time.Sub(last.Time) > deletionPauseMax {
			end(c.Session)
		}
		if d, isOpen := open[c.Session]; isOpen {
			open[c.Session] = Deletion{First: d.First, Last: c, Znodes: d.Znodes + 1}
		} else if isDeleted {
			open[c.Session] = Deletion{First: c, Last: c, Znodes: 1}
		}
	})
	for session := range open {
		end(session)
	}
	slices.SortStableFunc(all, func(a, b Deletion) int { return cmp.Compare(a.Last.Zxid, b.Last.Zxid) })
	for _, span := range spans {
		hasLost := sync.OnceValue(func() bool { return f.hasLostZnodes(root, span.From.Zxid) })
		for i := range all {
			first := all[i].First
			if 0 < span.From.Zxid && span.From.Zxid < first.Zxid && first.Time.Sub(span.From.Time) <= deletionPauseMax && hasLost() {
				all[i].MayBeTruncated = true
			}
		}
	}
	return all, err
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

// attemptsPeriod is the time before a deletion in which another may have been an earlier attempt at it.
const attemptsPeriod = time.Hour

// Suspects returns those of the deletions that an operator may mean by the deletion of root, the largest first. It is
// certain only if that is the last which removed the root, none has followed, and none shortly before has failed halfway
// or was larger. The history must also have its beginning.
func Suspects(deletions []Deletion, root string) (suspects []Deletion, isCertain bool) {
	var last *Deletion
	for _, d := range slices.Backward(deletions) {
		isComplete := d.Last.Path == root
		if last == nil || last.First.Time.Sub(d.Last.Time) < attemptsPeriod && (!isComplete || d.Znodes > last.Znodes) {
			suspects = append(suspects, d)
		}
		if last == nil && isComplete {
			last = &d
		}
	}
	slices.SortStableFunc(suspects, func(a, b Deletion) int { return b.Znodes - a.Znodes })
	return suspects, last != nil && len(suspects) == 1 && !last.MayBeTruncated
}
