package invariant

import (
	"fmt"

	"quorumlab/protocols"
)

// compare compares a node, at the end of a step, with the result of its sequence.
func (s *Set) compare(r *rule, node protocols.NodeID, what string) {
	n := s.history.node(node)
	if n.lost || !s.replay.able(s) || !r.open() {
		return
	}
	if words := s.replay.differs(s, node, n.at); words != "" {
		r.violate(s, fmt.Sprintf("%s %s, and after %d transactions %s", s.name(node), what, n.at.depth, words))
	}
}

// snapshotRule (snapshot): an adopted state must be the state at its place.
type snapshotRule struct{ rule }

func (r *snapshotRule) stepped(s *Set, node protocols.NodeID) {
	if s.shows.restored {
		s.compare(&r.rule, node, "took over a state")
	}
}

// compareEvery is how many transactions a node delivers between comparisons.
const compareEvery = 16

// exactlyOnce: if a request is delivered more than once, only the first delivery changes
// anything, and clients get its result.
type exactlyOnce struct{ rule }

func (r *exactlyOnce) stepped(s *Set, node protocols.NodeID) {
	if !s.replay.able(s) {
		return
	}
	if s.shows.replied {
		for i := range s.step.Effects {
			if e, ok := s.step.Effects[i].(protocols.Reply); ok && e.Refusal == "" {
				r.answered(s, node, &e)
			}
		}
	}
	at := s.history.node(node).at
	if s.shows.repeated || s.shows.delivered && at.depth > 0 && at.depth%compareEvery == 0 && at == s.history.tip(int(at.branch)) {
		s.compare(&r.rule, node, "delivered")
	}
}

// answered compares an answer with the result of the request, where the node has
// executed it.
func (r *exactlyOnce) answered(s *Set, node protocols.NodeID, e *protocols.Reply) {
	n := s.history.node(node)
	if n.lost {
		return
	}
	for tx := s.replay.first(s.history.request(request{e.Client, e.Request})); tx != 0; tx = s.replay.outcomes[tx].next {
		if !s.history.holds(n.at, tx) || !r.open() {
			continue
		}
		if result := s.replay.outcomes[tx].result; !equal(result, e.Result) {
			r.violate(s, fmt.Sprintf("%s answers request %d of %s with %+v, but executing it had given %+v",
				s.name(node), e.Request, s.client(e.Client), e.Result, result))
		}
		return
	}
}
