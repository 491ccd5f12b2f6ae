package paxos

import (
	"slices"
	"testing"

	"quorumlab/protocols"
)

func TestMergeLogTakesTheHighestBallotInEachSlot(t *testing.T) {
	// The first node has applied more, but has missed the slots that a later leader has reached only on the second.
	first := &Node{Chosen: 1, Log: Log{First: 1, Entries: []Entry{{Ballot: 5, Value: "a"}, {Ballot: 5, Value: "lost"}, {Ballot: 5, Value: "c"}}}}
	second := &Node{Log: Log{First: 1, Entries: []Entry{{}, {Ballot: 7, Value: "b"}, {Ballot: 3, Value: "older"}, {Ballot: 7, Value: "d"}}}}
	if second.MergeLog(first) || !first.MergeLog(second) {
		t.Fatal("the node that has applied less takes the other's log")
	}
	if log, _ := first.UncommittedEntries(); !slices.Equal(log, []protocols.Record{"b", "c", "d"}) {
		t.Errorf("the merged log has %v", log)
	}
}
