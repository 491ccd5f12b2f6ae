package invariant

import (
	"cmp"
	"slices"
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/notes"
)

// ledger is what the acceptors of a run have reported: promises, votes and membership.
// Anything decided by ballots can be checked against it; a slot is whatever is decided
// separately: a position in a log, or an instance of single-decree Paxos.
type ledger struct {
	slots map[uint64]*decree
	// apart means that promises are given per slot, not for all slots at once.
	apart bool
	// promises holds the ballots a node has promised; highest holds its highest promise per
	// slot or, under slot 0, the highest it promised for all slots or accepted in any.
	promises map[promise]bool
	highest  map[scope]uint64
	// losses counts how often a node has lost what it promised and accepted:
	// each time it becomes another acceptor.
	losses map[protocols.NodeID]int
	// configurations are in the order of their slots.
	configurations []configuration
	// chosenMax is the highest slot that a node reported as chosen.
	chosenMax uint64
}

type promise struct {
	acceptor
	ballot uint64
	slot   uint64 // 0: all
}

// scope is what a single promise covers: a slot, or 0 for all slots.
type scope struct {
	acceptor
	slot uint64
}

// acceptor is a node until it loses its disk.
type acceptor struct {
	node   protocols.NodeID
	losses int
}

// decree is what is known of one slot.
type decree struct {
	proposals []ballotValue
	votes     []ballotVote
	// chosen is the first value that a node reported as chosen, or that a quorum was seen
	// to accept.
	chosen *choice
}

type ballotValue struct {
	ballot uint64
	value  any
}

type ballotVote struct {
	ballotValue
	acceptor
}

type choice struct {
	ballotValue
	node protocols.NodeID
	step uint64
}

// configuration is the set of voters from a slot on.
type configuration struct {
	from, decided uint64
	members       []protocols.NodeID
	node          protocols.NodeID // that told it first
	step          uint64
}

func newLedger() ledger {
	return ledger{
		slots: map[uint64]*decree{}, promises: map[promise]bool{},
		highest: map[scope]uint64{}, losses: map[protocols.NodeID]int{},
	}
}

func (l *ledger) slot(number uint64) *decree {
	d := l.slots[number]
	if d == nil {
		d = &decree{}
		l.slots[number] = d
	}
	return d
}

// take enters a note, after the rules have seen it.
func (l *ledger) take(s *Set, node protocols.NodeID, note *protocols.Note) {
	said := ballotValue{note.Term, note.Value}
	switch note.Kind {
	case notes.Proposed:
		if d := l.slot(note.Slot); !slices.ContainsFunc(d.proposals, func(p ballotValue) bool { return p.ballot == note.Term }) {
			d.proposals = append(d.proposals, said)
		}
	case notes.Accepted:
		d, who := l.slot(note.Slot), acceptor{node, l.losses[node]}
		if !slices.ContainsFunc(d.votes, func(v ballotVote) bool { return v.acceptor == who && v.ballot == note.Term }) {
			d.votes = append(d.votes, ballotVote{said, who})
		}
		any := scope{who, 0}
		l.highest[any] = max(l.highest[any], note.Term)
	case notes.Promised:
		l.apart = l.apart || note.Slot != 0
		within := scope{acceptor{node, l.losses[node]}, note.Slot}
		l.promises[promise{within.acceptor, note.Term, within.slot}] = true
		l.highest[within] = max(l.highest[within], note.Term)
	case notes.Chosen:
		l.chosenMax = max(l.chosenMax, note.Slot)
		if d := l.slot(note.Slot); d.chosen == nil {
			d.chosen = &choice{said, node, s.step.Number}
		}
	case protocols.MembershipChanged:
		l.configure(s, node, note)
	case protocols.VotesLost:
		// What the lost acceptor promised and accepted still counts for the
		// ballots that relied on it, and for nothing else.
		if note.Value == nil { // else others have lost theirs
			l.losses[node]++
		}
	}
}

// bound returns the highest ballot that a node's current acceptor has promised or accepted
// in, as far as that binds it in a slot.
func (l *ledger) bound(node protocols.NodeID, slot uint64) uint64 {
	who := acceptor{node, l.losses[node]}
	if !l.apart {
		return l.highest[scope{who, 0}]
	}
	highest := l.highest[scope{who, slot}]
	for _, v := range l.slot(slot).votes {
		if v.acceptor == who {
			highest = max(highest, v.ballot)
		}
	}
	return highest
}

func (l *ledger) configure(s *Set, node protocols.NodeID, note *protocols.Note) {
	now, ok := note.Value.(protocols.Reconfigure)
	at, known := l.find(note.Slot)
	if !ok || known {
		return
	}
	l.configurations = slices.Insert(l.configurations, at, configuration{note.Slot, note.Term, now.Members, node, s.step.Number})
}

// find returns the place of the configuration that begins at a slot.
func (l *ledger) find(from uint64) (at int, known bool) {
	return slices.BinarySearchFunc(l.configurations, from, func(c configuration, from uint64) int { return cmp.Compare(c.from, from) })
}

// members returns a slot's voters. If none were reported, these are all nodes, or the first
// 2F+1 in a protocol that is told how many faults to tolerate (F > 0).
func (s *Set) members(slot uint64) []protocols.NodeID {
	at, known := s.ledger.find(slot)
	if !known {
		at--
	}
	if at >= 0 {
		return s.ledger.configurations[at].members
	}
	acceptors := len(s.view.Setup().Names)
	if faults, given := s.faults(); given && faults > 0 {
		acceptors = min(acceptors, 2*faults+1)
	}
	all := make([]protocols.NodeID, acceptors)
	for i := range all {
		all[i] = protocols.NodeID(i + 1)
	}
	return all
}

// faults returns the parameter of that name, if there is one: F of Gray, Lamport,
// "Consensus on transaction commit" (TODS 2006).
func (s *Set) faults() (number int, given bool) {
	number, err := strconv.Atoi(s.view.Setup().Parameters["faults"])
	return number, err == nil && number >= 0
}

// quorum returns the quorum size for the first or second phase among some members. It is a
// majority (one acceptor if no fault is tolerated), unless the protocol has parameters q1
// and q2 (flexible quorums: Howard, Malkhi, Spiegelman, OPODIS 2016).
func (s *Set) quorum(parameter string, members int) int {
	if faults, given := s.faults(); given {
		return faults + 1
	}
	if given := s.view.Setup().Parameters[parameter]; given != "" {
		if number, ok := wholeNumber(given); ok {
			return number
		}
	}
	return members/2 + 1
}

// voters returns which members accepted a value for a slot in a ballot.
func (s *Set) voters(slot, ballot uint64, value any) []protocols.NodeID {
	members := s.members(slot)
	var voters []protocols.NodeID
	for _, v := range s.ledger.slot(slot).votes {
		if v.ballot == ballot && slices.Contains(members, v.node) && !slices.Contains(voters, v.node) && equal(v.value, value) {
			voters = append(voters, v.node)
		}
	}
	return voters
}

// promiser returns which of a node's acceptors promised a ballot for a slot, the last one
// if several did.
func (l *ledger) promiser(node protocols.NodeID, slot, ballot uint64) (who acceptor, promised bool) {
	if !l.apart {
		slot = 0
	}
	for losses := l.losses[node]; losses >= 0; losses-- {
		if who = (acceptor{node, losses}); l.promises[promise{who, ballot, slot}] {
			return who, true
		}
	}
	return acceptor{}, false
}
