package invariant

import (
	"cmp"
	"slices"
	"strconv"

	"quorumlab/protocols"
)

// ballotLog records the proposals, promises, votes and configurations that Paxos nodes have
// reported. A slot is anything that is decided separately: a position in a log, or an instance of
// single-decree Paxos.
type ballotLog struct {
	slots map[uint64]*slotState
	// promisesPerSlot is true if acceptors promise each slot separately, as in Paxos Commit, and
	// false if a promise covers all slots, as in Multi-Paxos.
	promisesPerSlot bool
	// promises is the set of all promises that acceptors have made.
	promises map[promise]bool
	// highestBallot holds each acceptor's highest promised ballot for each slot. The entry for slot
	// 0 is special: it is the highest ballot that the acceptor promised for all slots at once, or
	// accepted in any slot.
	highestBallot map[acceptorSlot]uint64
	// diskLosses counts how often each node has lost its disk, and with it its promises and votes.
	diskLosses map[protocols.NodeID]int
	// configurations lists the successive sets of voters, sorted by the first slot in which each
	// applies.
	configurations []configuration
	// maxChosenSlot is the highest slot that a node has reported as chosen.
	maxChosenSlot uint64
}

// promise records that an acceptor has promised a ballot for a slot, or for all slots if slot is 0.
type promise struct {
	acceptor
	ballot uint64
	slot   uint64
}

// acceptorSlot identifies a Paxos acceptor and the log slot that its promises cover. Slot 0 means
// all slots.
type acceptorSlot struct {
	acceptor
	slot uint64
}

// acceptor identifies a Paxos acceptor. A node that loses its disk becomes a different acceptor,
// so the identity includes the number of disks that the node has lost.
type acceptor struct {
	node   protocols.NodeID
	losses int
}

// slotState holds the proposals, the votes and the chosen value of one Paxos slot.
type slotState struct {
	proposals []ballotValue
	votes     []ballotVote
	// chosen is the first value that a node reported as chosen or that a quorum accepted, or nil.
	chosen *chosenValue
}

// ballotValue is a value together with the ballot in which it was proposed or accepted.
type ballotValue struct {
	ballot uint64
	value  any
}

// ballotVote records that an acceptor has accepted a value in a ballot.
type ballotVote struct {
	ballotValue
	acceptor
}

// chosenValue is a value that Paxos has chosen, with its ballot. It also records at which node and
// in which simulator step the choice became known.
type chosenValue struct {
	ballotValue
	node protocols.NodeID
	step uint64
}

// configuration is the set of nodes that vote from some slot on.
type configuration struct {
	// from is the first Paxos slot in which this set of voters applies.
	from    uint64
	members []protocols.NodeID
	// node and step say which node first reported this configuration, and in which step of the run.
	node protocols.NodeID
	step uint64
}

// newBallotLog returns an empty record of Paxos proposals, promises and votes.
func newBallotLog() ballotLog {
	return ballotLog{
		slots: map[uint64]*slotState{}, promises: map[promise]bool{},
		highestBallot: map[acceptorSlot]uint64{}, diskLosses: map[protocols.NodeID]int{},
	}
}

// slot returns the state of the slot with the given number, and creates it if the slot is new.
func (l *ballotLog) slot(number uint64) *slotState {
	d := l.slots[number]
	if d == nil {
		d = &slotState{votes: make([]ballotVote, 0, 3)} // Most slots get a few votes.
		l.slots[number] = d
	}
	return d
}

// record stores a note, an event that a node has reported: a proposal, promise, vote, chosen value,
// membership change or disk loss. It is called after the invariants have been checked against that
// note.
func (l *ballotLog) record(s *Set, node protocols.NodeID, note *protocols.Note) {
	proposal := ballotValue{note.Term, note.Value}
	switch note.Kind {
	case protocols.Proposed:
		if d := l.slot(note.Slot); !slices.ContainsFunc(d.proposals, func(p ballotValue) bool { return p.ballot == note.Term }) {
			d.proposals = append(d.proposals, proposal)
		}
	case protocols.Accepted:
		d, acceptorID := l.slot(note.Slot), acceptor{node, l.diskLosses[node]}
		if !slices.ContainsFunc(d.votes, func(v ballotVote) bool { return v.acceptor == acceptorID && v.ballot == note.Term }) {
			d.votes = append(d.votes, ballotVote{proposal, acceptorID})
		}
		allSlots := acceptorSlot{acceptorID, 0}
		l.highestBallot[allSlots] = max(l.highestBallot[allSlots], note.Term)
	case protocols.Promised:
		l.promisesPerSlot = l.promisesPerSlot || note.Slot != 0
		within := acceptorSlot{acceptor{node, l.diskLosses[node]}, note.Slot}
		l.promises[promise{within.acceptor, note.Term, within.slot}] = true
		l.highestBallot[within] = max(l.highestBallot[within], note.Term)
	case protocols.Chosen:
		l.maxChosenSlot = max(l.maxChosenSlot, note.Slot)
		if d := l.slot(note.Slot); d.chosen == nil {
			d.chosen = &chosenValue{proposal, node, s.step.Number}
		}
	case protocols.MembershipChanged:
		l.recordConfiguration(s, node, note)
	case protocols.VotesLost:
		// The old acceptor's promises and votes still count for the ballots that relied on them,
		// but they do not bind the new acceptor.
		if note.Value == nil { // A note with a Value reports the lost disks of other nodes.
			l.diskLosses[node]++
		}
	}
}

// minAllowedBallot returns the lowest ballot that a node may still promise or accept in a slot: the
// highest ballot that it has promised or accepted for that slot since it last lost its disk.
func (l *ballotLog) minAllowedBallot(node protocols.NodeID, slot uint64) uint64 {
	acceptorID := acceptor{node, l.diskLosses[node]}
	if !l.promisesPerSlot && len(l.promises) > 0 { // Owners of slots may skip phase 1, so votes can come before the first promise.
		return l.highestBallot[acceptorSlot{acceptorID, 0}]
	}
	highest := l.highestBallot[acceptorSlot{acceptorID, slot}]
	for _, v := range l.slot(slot).votes {
		if v.acceptor == acceptorID {
			highest = max(highest, v.ballot)
		}
	}
	return highest
}

// recordConfiguration records a Paxos membership change: the set of voters, and the first slot on
// which they vote. The argument `note` is the report of the change, and `node` is its sender. If
// voters are already recorded for the same first slot, the earlier report is kept.
func (l *ballotLog) recordConfiguration(s *Set, node protocols.NodeID, note *protocols.Note) {
	now, ok := note.Value.(protocols.Reconfigure)
	at, known := l.findConfiguration(note.Slot)
	if !ok || known {
		return
	}
	l.configurations = slices.Insert(l.configurations, at, configuration{note.Slot, now.Members, node, s.step.Number})
}

// findConfiguration returns the index in l.configurations of the set of voters that takes effect at
// firstSlot, and whether there is one. If there is none, the index is where it would be inserted.
func (l *ballotLog) findConfiguration(firstSlot uint64) (at int, known bool) {
	return slices.BinarySearchFunc(l.configurations, firstSlot, func(c configuration, firstSlot uint64) int { return cmp.Compare(c.from, firstSlot) })
}

// members returns the acceptors that vote in a Paxos slot. It follows the membership changes that
// nodes have reported. Without any, all servers vote, except in a protocol that is configured to
// tolerate F > 0 failures (Paxos Commit). There, only the first 2F+1 nodes vote.
func (s *Set) members(slot uint64) []protocols.NodeID {
	at, known := s.ballots.findConfiguration(slot)
	if !known {
		at--
	}
	if at >= 0 {
		return s.ballots.configurations[at].members
	}
	acceptors := s.view.Setup().Servers()
	if faults := s.intParameter("faults"); faults > 0 { // F in Gray and Lamport, "Consensus on transaction commit" (TODS 2006).
		acceptors = min(acceptors, 2*faults+1)
	}
	return s.view.Setup().NodeIDs()[:acceptors]
}

// intParameter returns the value of a protocol's parameter, or -1 if it is unset or not a number.
func (s *Set) intParameter(name string) int {
	if text := s.view.Setup().Parameters[name]; text != "" { // Atoi would allocate an error at every vote.
		if number, err := strconv.Atoi(text); err == nil {
			return number
		}
	}
	return -1
}

// quorumSize returns the size of a Paxos quorum among acceptorCount acceptors, which is a majority
// by default.
//
// setting names the protocol parameter that can override the size: "q1" for phase 1, or "q2" for
// phase 2 (Howard, Malkhi, Spiegelman: Flexible Paxos, OPODIS 2016). If the protocol is configured
// to tolerate F failures, as Paxos Commit is, the size is always F+1.
func (s *Set) quorumSize(setting string, acceptorCount int) int {
	if faults := s.intParameter("faults"); faults >= 0 {
		return faults + 1
	}
	if number := s.intParameter(setting); number > 0 {
		return number
	}
	return acceptorCount/2 + 1
}

// voters returns the acceptors that have accepted the given value in the given slot and ballot.
// Only members of the slot's configuration count.
func (s *Set) voters(slot, ballot uint64, value any) []protocols.NodeID {
	members := s.members(slot)
	voters := make([]protocols.NodeID, 0, len(members))
	for _, v := range s.ballots.slot(slot).votes {
		if v.ballot == ballot && slices.Contains(members, v.node) && !slices.Contains(voters, v.node) && equal(v.value, value) {
			voters = append(voters, v.node)
		}
	}
	return voters
}

// findPromiser reports whether node has promised the given Paxos ballot for slot, and as which
// acceptor. A node that loses its disk forgets its promises, and so counts as a new acceptor from
// then on. If the node made the promise both before and after such a loss, the newest acceptor is
// returned.
func (l *ballotLog) findPromiser(node protocols.NodeID, slot, ballot uint64) (acceptorID acceptor, promised bool) {
	if !l.promisesPerSlot {
		slot = 0
	}
	for losses := l.diskLosses[node]; losses >= 0; losses-- {
		if acceptorID = (acceptor{node, losses}); l.promises[promise{acceptorID, ballot, slot}] {
			return acceptorID, true
		}
	}
	return acceptor{}, false
}
