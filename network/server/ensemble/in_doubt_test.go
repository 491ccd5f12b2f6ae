package ensemble

import (
	"testing"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
)

// The second node has no address, so a request to it would fail.
func TestResolveSendsNoGuessAgainstAListedOne(t *testing.T) {
	nodes := []NodeDoubts{
		{Node: 1, Transactions: []adminapi.InDoubt{{Transaction: 7, Guess: protocols.Commit}}},
		{Node: 2, Transactions: []adminapi.InDoubt{{Transaction: 7}}},
	}
	results := Resolve(t.Context(), nodes, nil, adminapi.Resolve{Guess: protocols.Abort})
	if len(results) != 1 || results[0].Status != protocols.GuessRefused || results[0].Decision != protocols.Commit {
		t.Errorf("the first result is %+v", results[0])
	}
}

func TestObjectionToAGuess(t *testing.T) {
	for _, test := range []struct {
		listed          []adminapi.InDoubt
		guess, objected string
	}{
		{[]adminapi.InDoubt{{}}, "commit", ""},
		{[]adminapi.InDoubt{{Guess: "abort"}}, "commit", "abort"},
		{[]adminapi.InDoubt{{Guess: "abort"}, {Guess: "commit"}}, "commit", ""},
		{[]adminapi.InDoubt{{Guess: "abort", Outcome: "commit"}, {Guess: "abort"}}, "commit", ""},
		{[]adminapi.InDoubt{{Guess: "abort", Outcome: "commit"}, {Guess: "abort"}}, "abort", "commit"},
	} {
		nodes := make([]NodeDoubts, len(test.listed))
		for i := range nodes {
			nodes[i].Transactions = test.listed[i : i+1]
		}
		if got := findObjection(nodes, test.listed[0].Transaction, test.guess); got != test.objected {
			t.Errorf("after %+v, the objection to %s is %q", test.listed, test.guess, got)
		}
	}
}
