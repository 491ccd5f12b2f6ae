package paxos

import (
	"slices"
	"strconv"
	"testing"

	"quorumlab/protocols"
)

// A candidate that learns a value of a higher ballot promises that ballot. If it went on, late promises
// would let it vote in its own, lower one.
func TestCandidateStepsDownWhenItLearnsOfAHigherBallot(t *testing.T) {
	s := newPromiseCluster(t, 1)
	n := s.nodes[candidate]
	s.prepare()
	higher := n.Proposer.Ballot.After(2)
	s.step(candidate, protocols.Received{From: 2, Message: Learn{First: 1, Ballots: []Ballot{higher}, Values: []protocols.Record{Noop{}}, Chosen: 1}})
	if n.Chosen != 1 || n.Promised != higher || n.Proposer.Stage != 0 {
		t.Errorf("the node has applied %d slots, has promised %v, and is at the stage %v", n.Chosen, n.Promised, n.Proposer.Stage)
	}
}

// A lagging node votes in a late slot before it learns the earlier ones. While that vote is retained, so are all records after it.
func TestJournalOfALaggingNodeStaysWithinItsDeclaredLength(t *testing.T) {
	const interval, retained, lateSlot = 10, 8, 13
	parameters := map[string]string{"snapshot": strconv.Itoa(interval), "retain": strconv.Itoa(retained)}
	c := newCluster(t, parameters)
	n := c.Nodes[2]
	c.receive(2, 1, Accept{Ballot: n.Promised, First: lateSlot, Values: []protocols.Record{Noop{}}})
	var lengths []int
	for slot := uint64(1); slot < 5*interval; slot++ {
		c.receive(2, 1, Learn{First: slot, Lineage: n.Lineage, Ballots: []Ballot{n.Promised}, Values: []protocols.Record{Noop{}}, Chosen: slot})
		lengths = append(lengths, int(n.Storage.Next-n.Storage.First))
	}
	declared := guarantees(protocols.Config{Parameters: parameters}).LengthsMax
	if peak := slices.Max(lengths); peak <= declared["Log.Entries"] || peak > declared["Disk.Log"] {
		t.Errorf("the journal has up to %d records, but the declared lengths are %v", peak, declared)
	}
	if last := lengths[len(lengths)-1]; last > declared["Log.Entries"] {
		t.Errorf("the journal has not shrunk: %v", lengths)
	}
}
