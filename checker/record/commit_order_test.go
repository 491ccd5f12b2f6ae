package record

import (
	"slices"
	"testing"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// onePhase is a log record that commits the request of client 1 with its number.
type onePhase uint64

func (r onePhase) CommittedRequest() (protocols.ClientID, uint64) { return 1, uint64(r) }

func TestCommitOrder(t *testing.T) {
	var client sim.Client
	for number := 1; number <= 7; number++ {
		client.Script = append(client.Script, sim.Operation{Number: number})
	}
	o := newCommitOrder([]sim.Client{client}, len(client.Script))
	for request := uint64(1); request <= 3; request++ {
		o.observeNote(&protocols.Note{Kind: protocols.TxnStarted, Slot: request, Value: protocols.TxnInfo{Client: 1, Request: request}})
	}
	for _, note := range []protocols.Note{
		{Kind: protocols.Voted, Slot: 3, Text: protocols.VoteReadOnly},
		{Kind: protocols.Voted, Slot: 1, Text: protocols.VoteReadOnly},
		{Kind: protocols.Decided, Slot: 2, Text: protocols.Commit},
		{Kind: protocols.Decided, Slot: 1, Text: protocols.Commit}, // Its place is that of its vote.
		{Kind: protocols.Decided, Slot: 3, Text: protocols.Abort},
		{Kind: protocols.Delivered, Value: protocols.Requested{Client: 1, Request: 4}},
		{Kind: protocols.Delivered, Value: protocols.Requested{Client: 1, Request: 4}},
		{Kind: protocols.Delivered, Value: protocols.Requested{Client: 9, Request: 1}},
	} {
		o.observeNote(&note)
	}
	var writes protocols.Effects
	for mark := uint64(5); mark <= 7; mark++ {
		writes.Persist(mark, protocols.Append{Record: onePhase(mark)})
	}
	for _, step := range []sim.Step{
		{Node: 1, Effects: writes},
		{Node: 2, Event: protocols.Persisted{Mark: 7}},
		{Node: 1, Event: protocols.Persisted{Mark: 5}},
		{Node: 1, Event: protocols.Recovered{Disk: protocols.Disk{Log: []protocols.Record{onePhase(5), onePhase(6)}}}},
		{Node: 1, Event: protocols.Persisted{Mark: 7}}, // The crash has lost request 7.
	} {
		o.observeDisk(&step)
	}
	if got, want := o.operations(), []int{1, 2, 4, 5, 6}; !slices.Equal(got, want) {
		t.Errorf("the order is %v, want %v", got, want)
	}
}
