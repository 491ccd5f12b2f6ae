package checker

import (
	"slices"
	"testing"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zab"
	"quorumlab/sim"
)

// newRecording returns the recording of a run that never took place. The run lasts 12 s and has a
// deadline of 1 s. Its three Zab nodes are down; side A is at n1 and side B at n2.
func newRecording(t *testing.T, faults []faultlog.FaultSpan, ops history.History) *record.Recording {
	t.Helper()
	clients := []sim.Client{
		{ID: 1, Name: "c1", Side: "A", Place: 1, Contacts: []protocols.NodeID{1}, Timeout: time.Second},
		{ID: 2, Name: "c2", Side: "B", Place: 2, Contacts: []protocols.NodeID{2}, Timeout: time.Second},
	}
	protocol := zab.Protocol()
	parameters, err := protocols.ParameterValues(protocol, nil)
	if err != nil {
		t.Fatal(err)
	}
	w, err := sim.NewWorld(&sim.Setup{
		Protocol: protocol, Parameters: parameters, Tick: 100 * time.Millisecond, Links: protocol.Links, Names: []string{"n1", "n2", "n3"},
		Clients: clients, NewStateMachine: kv.Factory(protocol, nil),
	})
	if err != nil {
		t.Fatal(err)
	}
	r := &record.Recording{
		Name: "main", Until: 12 * time.Second, Deadline: time.Second, Clients: clients,
		Duration: 12 * time.Second, World: w, Faults: faults, History: slices.Clone(ops), OperationSteps: make([]record.StepRange, len(ops)),
	}
	for i, op := range ops {
		r.History[i].ID = i + 1
		r.Schedule = append(r.Schedule, record.ScheduledOperation{At: time.Duration(op.Invoke), Client: protocols.ClientID(op.Session)})
	}
	return r
}

// newOperation returns an operation on the key k by the client of side A or B. Times are in
// milliseconds, and a negative latency means that the operation never returns.
func newOperation(side string, kind history.Kind, invoke, latency int64, outcome history.Outcome) history.Operation {
	const ms = int64(time.Millisecond)
	session := uint64(side[0]-'A') + 1
	op := history.Operation{
		Session: session, Client: []string{"c1", "c2"}[session-1], Side: side, Key: "k", Kind: kind,
		Invoke: invoke * ms, Return: (invoke + latency) * ms, Outcome: outcome,
	}
	if latency < 0 {
		op.Return = history.Never
	}
	if kind != history.Read {
		op.In = history.Some("v")
	}
	return op
}

// findVerdict returns the verdict on a property and subject, and fails the test if there is none.
func findVerdict(t *testing.T, a Assessment, name, subject string) Verdict {
	t.Helper()
	i := slices.IndexFunc(a.Verdicts, func(v Verdict) bool { return v.Property == name && v.Subject == subject })
	if i < 0 {
		t.Fatalf("no verdict on %s %q in %+v", name, subject, a.Verdicts)
	}
	return a.Verdicts[i]
}

func TestFeaturedVerdicts(t *testing.T) {
	r := newRecording(t, nil, history.History{newOperation("A", history.Read, 1000, 1, history.OK)})
	r.Invariants = []Verdict{{Property: "agreement", Status: verdict.Holds, Exercised: 1}, {Property: "prefix", Status: verdict.Violated, Exercised: 1}}
	assessment := Check(t.Context(), r, Expectations{
		Properties: map[string]string{property.Sequential: expect.Holds},
		Waits:      []expect.Wait{{Bound: duration(expect.Below, time.Second)}},
	})
	var featured []string
	for _, v := range assessment.Verdicts {
		if v.IsFeatured() {
			featured = append(featured, v.Property)
		}
	}
	// The violated invariant comes first, as the likely cause of whatever else fails.
	if want := []string{"prefix", property.Sequential, property.Waits}; !slices.Equal(featured, want) {
		t.Errorf("featured verdicts are %v, want %v", featured, want)
	}
}

func TestWaivedExpectations(t *testing.T) {
	r := newRecording(t, nil, history.History{newOperation("A", history.Read, 1000, 500, history.OK)})
	assessment := Check(t.Context(), r, Expectations{
		Waived:  true,
		Waits:   []expect.Wait{{Bound: duration(expect.Above, time.Second)}, {Side: "A", Bound: duration(expect.Below, time.Millisecond)}},
		Happens: []expect.Condition{{Operation: history.Write, Count: count(expect.AtLeast, 1)}},
	})
	for _, v := range assessment.Verdicts {
		if !v.AsExpected || v.Expected != "" || v.Property == property.Happens {
			t.Errorf("%+v still has an expectation", v)
		}
	}
	if v := findVerdict(t, assessment, property.Waits, "every side"); v.Status != verdict.Holds {
		t.Errorf("a wait that is shorter than the scenario shows: %+v", v)
	}
	if v := findVerdict(t, assessment, property.Waits, "side A"); v.Status != verdict.Violated {
		t.Errorf("a wait above its limit: %+v", v)
	}
}

// share returns a bound on a share, given in millionths.
func share(relation expect.Relation, millionths int64) expect.Bound {
	return expect.Bound{Relation: relation, Value: millionths, Unit: expect.Millionths}
}

// duration returns a bound on a duration.
func duration(relation expect.Relation, d time.Duration) expect.Bound {
	return expect.Bound{Relation: relation, Value: int64(d), Unit: expect.Nanoseconds}
}

// count returns a bound on a number of events.
func count(relation expect.Relation, n int64) expect.Bound {
	return expect.Bound{Relation: relation, Value: n}
}
