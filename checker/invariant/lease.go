package invariant

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/display"
	"quorumlab/protocols/notes"
)

// disjointLeases: the intervals of true time in which nodes may serve under a lease are
// disjoint. A node may serve from the step in which it says so until its own clock reaches
// the time it named, unless it gives up the lease or stops earlier. No node can read the
// others' clocks; an outside observer can.
type disjointLeases struct {
	rule
	holders []holder
}

type holder struct {
	reign
	until time.Duration // on the holder's clock
	step  uint64
}

func (r *disjointLeases) decides(s *Set, node protocols.NodeID, note *protocols.Note) {
	switch note.Kind {
	case notes.LeaseExpired:
		r.drop(node)
	case notes.LeaseAcquired:
		until, ok := note.Value.(int64)
		if !ok || !r.open() {
			return
		}
		for i := range r.holders {
			if r.holders[i].node == node {
				r.holders[i].until, r.holders[i].term = time.Duration(until), note.Term
				r.compare(s)
				return
			}
		}
		r.holders = append(r.holders, holder{reign{node, note.Term}, time.Duration(until), s.step.Number})
		r.compare(s)
	}
}

func (r *disjointLeases) drop(node protocols.NodeID) {
	r.holders = slices.DeleteFunc(r.holders, func(h holder) bool { return h.node == node })
}

// struck: nodes stop, and clocks are set.
func (r *disjointLeases) struck(s *Set) {
	if s.step.Stopped != 0 {
		r.drop(s.step.Stopped)
	}
	if s.step.Fault != nil {
		r.compare(s)
	}
}

// compare looks for two current lease holders.
func (r *disjointLeases) compare(s *Set) {
	var before *holder
	for i := range r.holders {
		h := &r.holders[i]
		if s.view.Clock(h.node, s.step.Time) >= h.until {
			continue
		}
		if before != nil {
			r.violate(s, fmt.Sprintf("%s (ballot %s, since step %d) and %s (ballot %s, since step %d) both hold the lease",
				s.name(before.node), display.Term(before.term), before.step, s.name(h.node), display.Term(h.term), h.step))
			return
		}
		before = h
	}
}
