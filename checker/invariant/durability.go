package invariant

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/display"
	"quorumlab/protocols/notes"
)

// durability: every request acknowledged to a client has been delivered by every leader
// established later. A leader is later if its term is higher than all terms that were
// established, or had something chosen, at the time of the acknowledgement: a leader of a
// lower term may have been deposed before it began without knowing it (its messages were
// slow). After disks are lost, terms restart and no longer show the order: then a leader is
// later if its term was established before, or if it lacks what it had itself delivered
// before it lost its disk. A request may have been broadcast more than once, because
// clients retry; one copy is enough.
type durability struct {
	rule
	// asked maps a request number to its first broadcast; again maps a transaction to the
	// next one.
	asked []int32
	again map[int32]int32
	acks  []ack
	// depth is the length of the trunk prefix that has every acknowledged transaction
	// except those in odd (positions in acks).
	depth int32
	odd   []int
	// termMax is the highest term so far that had a leader or a chosen value; terms holds
	// the terms of all leaders.
	termMax uint64
	terms   map[uint64]bool
	// established holds the leaders reported in this step.
	established []reign
	// forgotten is what nodes had delivered when they lost their disks.
	forgotten map[protocols.NodeID]place
	// machine answers whether a command changes anything.
	machine protocols.StateMachine
}

// ack is an answer that a client got.
type ack struct {
	request
	numbered int32 // the request, in the history
	step     uint64
	// term is termMax at that time.
	term uint64
}

func newDurability() *durability {
	return &durability{again: map[int32]int32{}, terms: map[uint64]bool{}, forgotten: map[protocols.NodeID]place{}}
}

func (r *durability) broadcast(s *Set, tx int32) {
	number := s.history.transactions[tx].request
	if number == 0 {
		return
	}
	r.asked = reach(r.asked, number)
	if first := r.asked[number]; first != 0 {
		r.again[tx] = r.again[first]
		r.again[first] = tx
		return
	}
	r.asked[number] = tx
}

// acknowledged records the reply that a client got in this step.
func (r *durability) acknowledged(s *Set) {
	c := &s.step.Client
	if int(c.Node) > s.view.Setup().Servers() {
		return // what it says is done it had others do, by requests of its own
	}
	q := request{c.Client, s.view.LastRequest(c.Client)}
	number, first := s.history.request(q), int32(0)
	if int(number) < len(r.asked) {
		first = r.asked[number]
	}
	if first == 0 {
		if r.changes(s, c.Command) {
			r.violate(s, fmt.Sprintf("%s was told that its request %d (%+v) is done, which no node ever broadcast",
				s.client(q.client), q.number, c.Command))
		}
		return
	}
	r.acks = append(r.acks, ack{q, number, s.step.Number, r.termMax})
	for tx := first; tx != 0; tx = r.again[tx] {
		if at := s.history.transactions[tx].at; at.depth > 0 && at.branch == 0 {
			r.depth = max(r.depth, at.depth)
			return
		}
	}
	r.odd = append(r.odd, len(r.acks)-1)
}

// changes reports whether a command must enter the log: queries and handovers do not.
func (r *durability) changes(s *Set, command protocols.Command) bool {
	if _, handover := command.(protocols.TransferLeadership); handover {
		return false
	}
	if r.machine == nil {
		if s.view.Setup().Machine == nil {
			return false
		}
		r.machine = s.view.Setup().Machine()
	}
	_, query := r.machine.Query(command)
	return !query
}

// decides records what was chosen: a Paxos leader may reply before it has processed all it
// inherits and become established.
func (r *durability) decides(_ *Set, _ protocols.NodeID, note *protocols.Note) {
	if note.Kind == notes.Chosen {
		r.termMax = max(r.termMax, note.Term)
	}
}

func (r *durability) leads(_ *Set, leader reign) { r.established = append(r.established, leader) }

// stepped checks this step's leaders at the end of the step: a leader may deliver what it
// inherits in the very step in which it is established.
func (r *durability) stepped(s *Set, _ protocols.NodeID) {
	for _, leader := range r.established {
		n := s.history.node(leader.node)
		had, forgot := r.forgotten[leader.node]
		anew := r.terms[leader.term] || forgot && !s.history.onPath(had, n.at)
		r.termMax, r.terms[leader.term] = max(r.termMax, leader.term), true
		if n.lost {
			continue
		}
		if trunk := s.history.fork(n.at, s.history.tip(0)); trunk < r.depth {
			for i := range r.acks {
				r.delivered(s, leader, anew, i)
			}
			continue
		}
		if len(r.acks) > len(r.odd) {
			r.open() // all but the odd ones
		}
		for _, i := range r.odd {
			r.delivered(s, leader, anew, i)
		}
	}
	r.established = r.established[:0]
}

// booted records that a node that had delivered something starts with an empty disk.
func (r *durability) booted(s *Set, node protocols.NodeID, disk *protocols.Disk) {
	if had := s.history.node(node).before; had.depth > 0 && disk.IsEmpty() {
		r.forgotten[node] = had
	}
}

// delivered checks whether a leader, whose term may have begun anew, has one
// acknowledged request.
func (r *durability) delivered(s *Set, leader reign, anew bool, i int) {
	a := &r.acks[i]
	if leader.term <= a.term && !anew || !r.open() {
		return
	}
	at := s.history.node(leader.node).at
	first := r.asked[a.numbered]
	for tx := first; tx != 0; tx = r.again[tx] {
		if s.history.holds(at, tx) {
			return
		}
	}
	r.violate(s, fmt.Sprintf("%s was established as leader of epoch %s without %s, of which %s was told at step %d that it is done",
		s.name(leader.node), display.Term(leader.term), s.words(first), s.client(a.client), a.step))
}
