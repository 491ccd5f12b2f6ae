package ensemble

import (
	"testing"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
)

// The second node has no address, so a request to it would fail.
func TestResolveSendsNoGuessAgainstAListedOne(t *testing.T) {
	nodes := []NodeDoubts{
		{InDoubtList: adminapi.InDoubtList{Node: 1, Transactions: []adminapi.InDoubt{{Transaction: 7, Guess: protocols.Commit}}}},
		{InDoubtList: adminapi.InDoubtList{Node: 2, Transactions: []adminapi.InDoubt{{Transaction: 7}}}},
	}
	results := Resolve(t.Context(), nodes, nil, adminapi.Resolve{Guess: protocols.Abort})
	if len(results) != 1 || results[0].Status != protocols.GuessRefused || results[0].Decision != protocols.Commit {
		t.Errorf("the first result is %+v", results[0])
	}
}
