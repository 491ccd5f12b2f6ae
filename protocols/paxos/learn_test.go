package paxos

import (
	"testing"

	"quorumlab/protocols"
)

// A candidate that learns a value of a higher ballot promises that ballot. If it went on, late promises
// would let it vote in its own, lower one.
func TestCandidateStepsDownWhenItLearnsOfAHigherBallot(t *testing.T) {
	s := newPromiseCluster(t, 1)
	n := s.nodes[1]
	for n.Proposer.Stage != Preparing {
		s.tick()
	}
	higher := n.Proposer.Ballot.After(2)
	s.step(1, protocols.Received{From: 2, Message: Learn{First: 1, Ballots: []Ballot{higher}, Values: []protocols.Record{Noop{}}, Chosen: 1}})
	if n.Chosen != 1 || n.Promised != higher || n.Proposer.Stage != 0 {
		t.Errorf("the node has applied %d slots, has promised %v, and is at the stage %v", n.Chosen, n.Promised, n.Proposer.Stage)
	}
}
