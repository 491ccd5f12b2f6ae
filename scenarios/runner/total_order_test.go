package runner

import (
	"testing"

	"quorumlab/protocols"
)

// ballotEntry is an entry of a log, with a field in which nodes may differ.
type ballotEntry struct{ ballot, request uint64 }

func (e ballotEntry) Origin() (protocols.ClientID, uint64) { return 1, e.request }

func TestTotalOrderComparesOnlyRequests(t *testing.T) {
	for name, test := range map[string]struct {
		slot                    uint64
		first, second           []protocols.Record
		isExercised, isViolated bool
	}{
		"another request": {1, []protocols.Record{ballotEntry{1, 1}}, []protocols.Record{ballotEntry{1, 2}}, true, true},
		"another ballot":  {1, []protocols.Record{ballotEntry{1, 1}}, []protocols.Record{ballotEntry{2, 1}}, true, false},
		"a batch":         {1, []protocols.Record{ballotEntry{1, 1}, ballotEntry{1, 2}}, []protocols.Record{ballotEntry{1, 1}, ballotEntry{1, 2}}, true, false},
		"another batch":   {1, []protocols.Record{ballotEntry{1, 1}, ballotEntry{1, 2}}, []protocols.Record{ballotEntry{1, 1}, ballotEntry{1, 3}}, true, true},
		"no slot":         {0, []protocols.Record{ballotEntry{1, 1}}, []protocols.Record{ballotEntry{1, 2}}, false, false},
		"no value":        {1, []protocols.Record{nil}, []protocols.Record{nil}, false, false},
	} {
		watcher := totalOrder().NewWatcher()
		var isExercised, isViolated bool
		for node, values := range [][]protocols.Record{test.first, test.second} {
			for _, value := range values {
				note := protocols.Note{Kind: protocols.Delivered, Slot: test.slot, Value: value}
				exercised, violation := watcher.Observe(protocols.NoteEvent{Note: note, Node: protocols.NodeID(node + 1)})
				isExercised = isExercised || exercised
				isViolated = isViolated || !violation.IsZero()
			}
		}
		if isExercised != test.isExercised || isViolated != test.isViolated {
			t.Errorf("%s: exercised: %t, violated: %t", name, isExercised, isViolated)
		}
	}
}
