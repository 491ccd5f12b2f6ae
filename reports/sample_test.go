package reports

import (
	"slices"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
)

// Latency includes the time for which a client could not start an operation. Operations that never
// started or did not succeed have no latency.
func TestLatenciesCountFromTheIntendedStart(t *testing.T) {
	read := func(intended, invoke, returned int64, outcome history.Outcome) measure.Operation {
		return measure.Operation{Intended: intended, Started: true, Operation: history.Operation{
			Kind: history.Read, Invoke: invoke, Return: returned, Outcome: outcome,
		}}
	}
	s := sample{before: measure.Window{To: 99}, faultWindows: []measure.Window{{From: 100, To: 199}}}
	s.measureLatencies([]measure.Operation{
		read(0, 60, 100, history.OK), // This read was due at 0 and started at 60.
		read(10, 10, 30, history.OK),
		read(0, 0, 999, history.Info),
		{Intended: 5},
		read(90, 110, 120, history.OK), // This read was due before the fault.
		read(150, 150, 157, history.OK),
	})
	for part, want := range map[period][]int64{beforeFault: {20, 30, 100}, duringFault: {7}} {
		if !slices.Equal(sortedLatencies([]sample{s}, part, "", history.Read)[0], want) {
			t.Errorf("period %d: %+v, want %v", part, s.latencies, want)
		}
	}
}
