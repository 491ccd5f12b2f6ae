package paxos

import (
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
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

func TestChosenValuesInALinkAreNotSentAgain(t *testing.T) {
	c := newCluster(t, nil)
	for request := uint64(1); request <= 40; request++ {
		c.step(1, protocols.Requested{Client: 1, Request: request, Command: kv.Command{Op: kv.Put, Key: "k", Value: strings.Repeat("v", 1000)}})
		c.drain()
	}
	countSent := func(from uint64) (values uint64) {
		var out protocols.Effects
		LearnRequest{From: from}.handle(c.nodes[1], 0, 1, &out)
		for _, effect := range out {
			send, _ := effect.(protocols.Send)
			reply, _ := send.Message.(Learn)
			values += uint64(len(reply.Values))
		}
		return values
	}
	first := countSent(1)
	if overlapping, next := countSent(2), countSent(first+1); first < 2 || overlapping > 0 || next == 0 {
		t.Errorf("the replies have %d, %d and %d values", first, overlapping, next)
	}
}
