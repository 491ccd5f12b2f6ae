package paxos

import (
	"math"
	"slices"

	"quorumlab/protocols"
)

// lastValidSlot is the highest slot that a message may name, so that sums of slots do not overflow.
const lastValidSlot = math.MaxInt64

// isWellFormed reports whether a correct peer could have built the message. Any other message is
// dropped, so that the assertions can rely on the ballots and slots that get into the node's state.
func (n *Node) isWellFormed(message protocols.Message) bool {
	switch m := message.(type) {
	case Prepare:
		return n.isPeerBallot(m.Ballot)
	case Promise:
		return areWellFormed(m.Accepted)
	case Accept:
		return n.isPeerBallot(m.Ballot) && m.First <= lastValidSlot
	case Commit:
		return n.isPeerBallot(m.Ballot)
	case Heartbeat:
		return n.isPeerBallot(m.Ballot)
	case Learn:
		return len(m.Ballots) == len(m.Values) && !slices.Contains(m.Ballots, 0)
	case SnapshotPart:
		lacksQuorums := func(c Configuration) bool { return n.Options.quorumProblem(len(c.Members)) != "" }
		return m.Slot <= lastValidSlot && !slices.ContainsFunc(m.Configurations, lacksQuorums)
	}
	return true
}

// isPeerBallot reports whether another node may have started ballot.
func (n *Node) isPeerBallot(ballot Ballot) bool { return ballot != 0 && ballot.Leader() != n.Self }

// areWellFormed reports whether the votes in a promise are for valid slots.
func areWellFormed(votes []Vote) bool {
	return !slices.ContainsFunc(votes, func(v Vote) bool { return v.Slot > lastValidSlot })
}
