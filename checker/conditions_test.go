package checker

import (
	"cmp"
	"testing"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/sim"
)

func TestConditionsCountEvents(t *testing.T) {
	read := newOperation("A", history.Read, 1000, 5, history.OK)
	read.Out = history.Some("old")
	cas := newOperation("B", history.CAS, 6000, 5, history.OK)
	cas.Swapped = true
	deletion := newOperation("B", history.Write, 6000, 1, history.Fail)
	deletion.In = history.Value{}
	recording := newRecording(t, []faultlog.FaultSpan{
		{Kind: sim.FaultPartition, From: 5 * time.Second, To: 7 * time.Second}, {Kind: sim.FaultClock, From: 9 * time.Second, To: 9 * time.Second},
	}, history.History{read, newOperation("A", history.Read, 5500, 5, history.Fail), newOperation("A", history.Write, 5600, 5, history.OK), cas, deletion})
	recording.Notes = []record.Note{
		{At: 6 * time.Second, Node: "n1", Kind: protocols.Leading},
		{At: 8 * time.Second, Node: "n2", Kind: protocols.Leading},
		{At: 8 * time.Second, Node: "n1", Kind: protocols.Synchronized, Text: "DIFF"},
	}
	const all = expect.AnyOperation
	exactly := func(n int64) expect.Bound { return count(expect.Equal, n) }
	conditions := []expect.Condition{
		{Operation: all, Count: exactly(5)},
		{Operation: history.Read, Count: exactly(2)},
		{Operation: history.Read, Outcome: history.OK, Count: exactly(1)},
		{Operation: history.Read, Value: new("old"), Count: exactly(1)},
		{Operation: history.Read, Value: new("new"), Count: exactly(0)},
		{Operation: all, Side: "B", Count: exactly(2)},
		{Operation: all, Client: "c1", Count: exactly(3)},
		{Operation: history.Write, Count: exactly(1)},
		{Operation: record.Delete, Count: exactly(1)},
		{Operation: history.CAS, Value: new("v"), Count: exactly(1)},
		{Operation: all, Value: new(""), Count: exactly(0)},
		{Operation: all, During: "partition", Count: exactly(4)},
		{Operation: all, During: expect.BeforeFaults, Count: exactly(1)},
		{Operation: all, During: expect.AfterFaults, Count: exactly(0)},
		{Operation: all, During: expect.DuringFaults, Count: exactly(4)},
		{Fault: "partition", Count: exactly(1)},
		{Fault: "clock", Count: exactly(1)},
		{Fault: "crash", Count: exactly(0)},
		{Note: protocols.Leading, Count: exactly(2)},
		{Note: protocols.Leading, Node: "n2", Count: exactly(1)},
		{Note: protocols.Synchronized, Text: "DIFF", Count: exactly(1)},
		{Note: protocols.Synchronized, During: "partition", Count: exactly(0)},
		{Note: protocols.Leading, During: "partition", Count: exactly(1)},
		{Note: protocols.Leading, Text: "DIFF", Node: "n1", Count: exactly(0)},
		{Operation: all, Phrase: "all of them", Count: exactly(5)},
		{Operation: all, Phrase: "all of them", Count: exactly(5)}, // A repeated phrase gets its own subject.
	}
	for _, want := range []verdict.Status{verdict.Holds, verdict.Violated} {
		subjects := map[string]bool{}
		for _, v := range Check(t.Context(), recording, Expectations{Happens: conditions}).Verdicts {
			if v.Property != property.Happens {
				continue
			}
			if subjects[v.Subject] = true; v.Status != want || v.AsExpected != (want == verdict.Holds) {
				t.Errorf("%+v, want %s", v, want)
			}
		}
		if len(subjects) != len(conditions) {
			t.Errorf("%d conditions have the subjects %v", len(conditions), subjects)
		}
		for i := range conditions {
			conditions[i].Count.Value += 7
		}
	}
}

// The phrase of a condition states what is true if the condition is met, even if it forbids an event.
func TestConditionMessages(t *testing.T) {
	recording := newRecording(t, nil, history.History{newOperation("A", history.Read, 3000, 1, history.OK)})
	some, none := count(expect.AtLeast, 1), count(expect.Equal, 0)
	for _, test := range []struct {
		condition expect.Condition
		status    verdict.Status
		message   string // The ID of the message, or "" if the phrase stands alone.
	}{
		{expect.Condition{Operation: history.Read, Count: some, Phrase: "A reads"}, verdict.Holds, "check.happens.times"},
		{expect.Condition{Operation: history.CAS, Count: some, Phrase: "A swaps"}, verdict.Violated, "check.happens.never"},
		{expect.Condition{Operation: history.CAS, Count: none, Phrase: "nobody swaps"}, verdict.Holds, ""},
		{expect.Condition{Operation: history.Read, Count: none, Phrase: "nobody reads"}, verdict.Violated, "check.happens.refuted"},
		{expect.Condition{Operation: history.CAS, Count: none}, verdict.Holds, "check.happens.none"},
		{expect.Condition{Lost: true, Count: none, Phrase: "nothing is lost"}, verdict.Unknown, "check.happens.impossible"},
		{expect.Condition{Operation: history.Read, Count: count(expect.AtMost, 1), Phrase: "A reads little"}, verdict.Holds, ""},
	} {
		assessment := Check(t.Context(), recording, Expectations{Happens: []expect.Condition{test.condition}})
		v := findVerdict(t, assessment, property.Happens, test.condition.Subject())
		if v.Status != test.status || v.Measured.ID+v.Detail.ID != cmp.Or(test.message, expect.DescribePhrase(test.condition.Phrase).ID) {
			t.Errorf("%+v, want %s with %q", v, test.status, test.message)
		}
	}
}
