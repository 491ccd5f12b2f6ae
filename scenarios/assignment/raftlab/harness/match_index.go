package harness

import (
	"math"
	"reflect"
	"slices"
)

// A leader that believes what it has learned in an earlier term commits wrongly only if it has also lost entries in
// between, which is rare. This file therefore watches matchIndex itself.

// follower is what the harness knows of a peer's replies in the latest term in which this node has sent AppendEntries.
type follower struct {
	// acknowledged is the highest value of matchIndex that the replies of that term may justify.
	acknowledged int
	// lateIndex is the last index that the peer's latest reply acknowledges, if that belongs to the earlier term lateTerm
	// and would raise matchIndex. Otherwise it is 0.
	lateIndex, lateTerm int
}

// leadership is the latest term in which the node has sent AppendEntries.
type leadership struct {
	term      int
	followers []follower
	// asCandidate holds matchIndex as it was when the node last asked for a vote.
	asCandidate []int
}

// matchIndexes returns the matchIndex of each peer but the node itself.
func (n *node) matchIndexes() (all []int) {
	for peer := range n.names {
		if peer != n.self {
			all = append(all, n.memory.matchIndexOf(peer))
		}
	}
	return all
}

// observeLeadership is called when the solution sends AppendEntries to a peer. The caller holds n.mu.
func (n *node) observeLeadership(term, peer int) {
	if term <= n.leadership.term {
		return
	}
	// Any initial value would be the same for all peers.
	if now := n.matchIndexes(); n.leadership.term > 0 && len(now) > 0 && slices.Equal(now, n.leadership.asCandidate) && slices.Min(now) < n.memory.matchIndexOf(peer) {
		n.breakRule("begins to lead term %d with the matchIndex %v of its earlier term %d. The logs may have changed since, so "+
			"matchIndex is reinitialized after an election (figure 2).", term, now, n.leadership.term)
	}
	n.leadership = leadership{term: term, followers: make([]follower, len(n.names))}
}

// observeAcknowledgement is called when a peer has answered any request. The caller holds n.mu.
func (n *node) observeAcknowledgement(r request, peer int, reply reflect.Value) {
	if n.leadership.term == 0 || r.asksForVote {
		return
	}
	n.checkLateReplies()
	f := &n.leadership.followers[peer]
	f.lateIndex = 0
	switch {
	case r.lastIndex < 0 || !isTrue(fieldNamed(reply, "success")):
		if r.term < 0 || r.term >= n.leadership.term { // The reply may have a hint that the harness does not understand.
			f.acknowledged = math.MaxInt
		}
	case r.term >= n.leadership.term:
		f.acknowledged = max(f.acknowledged, r.lastIndex)
	case r.lastIndex > max(f.acknowledged, n.memory.matchIndexOf(peer)):
		f.lateIndex, f.lateTerm = r.lastIndex, r.term
	}
}

// checkLateReplies looks for a matchIndex that a reply from an earlier term has raised. The caller holds n.mu.
func (n *node) checkLateReplies() {
	for peer, f := range n.leadership.followers {
		if f.lateIndex > 0 && n.memory.matchIndexOf(peer) == f.lateIndex && n.memory.read(n.memory.term) == n.leadership.term {
			n.breakRule("leads term %d, and raises the matchIndex of %s to %d after a reply to a request of term %d. Either log may have changed "+
				"since. Ignore a reply unless the term of its request is still currentTerm (section 5.1).", n.leadership.term, n.names[peer], f.lateIndex, f.lateTerm)
		}
	}
}
