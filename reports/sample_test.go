package reports

import (
	"slices"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
)

// TestLatenciesCountFromTheIntendedStart: a client that could not ask in time has waited,
// too; what was never begun, or not answered ok, has no latency.
func TestLatenciesCountFromTheIntendedStart(t *testing.T) {
	read := func(intended, invoke, returned int64, outcome history.Outcome) measure.Operation {
		return measure.Operation{Intended: intended, Started: true, Operation: history.Operation{
			Kind: history.Read, Invoke: invoke, Return: returned, Outcome: outcome,
		}}
	}
	s := sample{before: measure.Window{To: 99}, lasting: []measure.Window{{From: 100, To: 199}}}
	s.takeLatencies([]measure.Operation{
		read(0, 60, 100, history.OK), // meant for 0, begun at 60
		read(10, 10, 30, history.OK),
		read(0, 0, 999, history.Info),
		{Intended: 5},
		read(90, 110, 120, history.OK), // meant for the time before the fault
		read(150, 150, 157, history.OK),
	})
	for part, want := range map[string][]int64{partBefore: {20, 30, 100}, partDuring: {7}} {
		if !slices.Equal(latenciesOf([]sample{s}, part, "", history.Read)[0], want) {
			t.Errorf("%s: %+v, want %v", part, s.latencies, want)
		}
	}
}
