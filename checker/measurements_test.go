package checker

import (
	"slices"
	"testing"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/stats"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

func TestAvailability(t *testing.T) {
	const r, w = history.Read, history.Write
	deletion := newOperation("B", w, 6000, 1, history.OK)
	deletion.In = history.Value{}
	recording := newRecording(t, []faultlog.FaultSpan{{From: 2 * time.Second, To: 3 * time.Second}, {From: 5 * time.Second, To: 10 * time.Second}}, history.History{
		newOperation("A", r, 1999, 1, history.OK),      // before the faults
		newOperation("A", r, 2000, 1000, history.OK),   // just in time
		newOperation("A", r, 3000, 1001, history.OK),   // too late
		newOperation("A", w, 4000, 10, history.Fail),   // refused
		newOperation("A", w, 5000, 10, history.Info),   // unknown
		newOperation("A", w, 10000, 999, history.OK),   // answered after the last fault ended
		newOperation("A", w, 10001, 999, history.Fail), // after the faults
		newOperation("B", r, 5000, -1, history.Info),   // never answered
		newOperation("B", r, 9000, 500, history.OK),
		deletion,
	})
	sideShare := func(side string, kind history.Kind, answered, total int) measure.SideShare {
		return measure.SideShare{Side: side, Kind: kind, Answered: answered, Total: total}
	}
	got := Check(t.Context(), recording, Expectations{Availability: []expect.Availability{
		{Side: "A", Kind: r, Bound: share(expect.Equal, 500_000)},
		{Side: "A", Kind: w, Bound: share(expect.Below, 500_000)},
		{Side: "B", Bound: share(expect.AtLeast, 666_666)},
	}})
	want := []measure.SideShare{sideShare("A", r, 1, 2), sideShare("A", w, 0, 1), sideShare("B", record.Delete, 1, 1), sideShare("B", r, 1, 2)}
	if !slices.Equal(got.Availability, want) {
		t.Errorf("%+v, want %+v", got.Availability, want)
	}
	for _, subject := range []string{"side A, reads", "side A, writes", "side B"} {
		if v := findVerdict(t, got, property.Availability, subject); !v.AsExpected {
			t.Errorf("%+v", v)
		}
	}
	got = Check(t.Context(), recording, Expectations{Availability: []expect.Availability{
		{Side: "A", Bound: share(expect.Equal, expect.FullShare)}, {Side: "B", Kind: history.CAS, Bound: share(expect.Equal, 0)},
	}})
	if v := findVerdict(t, got, property.Availability, "side A"); v.Status != verdict.Violated || v.AsExpected {
		t.Errorf("1 of 3 passed as 100%%: %+v", v)
	}
	if v := findVerdict(t, got, property.Availability, "side B, cas"); v.Status != verdict.Unknown || v.AsExpected {
		t.Errorf("no compare-and-set was issued, but %+v", v)
	}
	// Without faults all operations count, except those that were still within their deadline at the end.
	late := newRecording(t, nil, history.History{
		newOperation("A", r, 1000, -1, history.Info), newOperation("A", r, 11001, -1, history.Info), newOperation("A", r, 11900, 10, history.OK),
	})
	if got := Check(t.Context(), late, Expectations{}).Availability; !slices.Equal(got, []measure.SideShare{sideShare("A", r, 1, 2)}) {
		t.Errorf("at the end: %+v", got)
	}
}

func TestAvailabilityVerdicts(t *testing.T) {
	partition := []faultlog.FaultSpan{{Kind: sim.FaultPartition, From: 2 * time.Second, To: 5 * time.Second}}
	crash := []faultlog.FaultSpan{{Kind: sim.FaultCrash, Node: "n2", From: 2 * time.Second, To: 5 * time.Second}}
	none, all, most := share(expect.Equal, 0), share(expect.Equal, expect.FullShare), share(expect.AtLeast, 950_000)
	for i, test := range []struct {
		faults          []faultlog.FaultSpan
		answered, total int
		bound           expect.Bound
		status          verdict.Status
		asExpected      bool
		messages        []string
	}{
		{partition, 0, 1, none, verdict.Violated, true, []string{"check.period.partition", "check.availability.unavailable"}},
		{partition, 1, 1, none, verdict.Holds, false, []string{"check.period.partition"}},
		{partition, 3, 4, none, verdict.Violated, false, []string{"check.availability.partly-unavailable"}},
		{partition, 3, 4, share(expect.Below, expect.FullShare), verdict.Violated, true, []string{"check.availability.partly-unavailable"}},
		{crash, 4, 4, all, verdict.Holds, true, []string{"check.period.crash"}},
		{crash, 19, 20, most, verdict.Holds, true, []string{"check.availability.percentage"}},
		{crash, 18, 20, most, verdict.Violated, false, []string{"check.availability.percentage", "check.availability.partly-unavailable"}},
		{nil, 2, 2, all, verdict.Holds, true, []string{"check.availability.clients"}},
		{append(partition, crash...), 0, 2, all, verdict.Violated, false, []string{"check.period.faults"}},
		{partition, 0, 0, all, verdict.Unknown, false, []string{"check.availability.no-operation", "check.period.partition"}},
	} {
		var ops history.History
		for n := range test.total {
			ops = append(ops, newOperation("A", history.Read, 3000+int64(n), 1, history.OK))
			if n >= test.answered {
				ops[n].Outcome = history.Fail
			}
		}
		assessment := Check(t.Context(), newRecording(t, test.faults, ops), Expectations{Availability: []expect.Availability{{Side: "A", Bound: test.bound}}})
		v := findVerdict(t, assessment, property.Availability, "side A")
		if v.Status != test.status || v.AsExpected != test.asExpected || slices.ContainsFunc(test.messages, func(id string) bool { return !v.Line().Has(id) }) {
			t.Errorf("case %d: %s", i, render.English(v.Line()))
		}
	}
}

func TestWaits(t *testing.T) {
	recording := newRecording(t, nil, history.History{
		newOperation("A", history.Read, 1000, 700, history.OK), newOperation("A", history.Write, 2000, 900, history.OK),
		newOperation("A", history.Read, 3000, 5000, history.Info), newOperation("B", history.Read, 3000, 30, history.OK),
	})
	const ms = time.Millisecond
	for _, test := range []struct {
		wait       expect.Wait
		status     verdict.Status
		asExpected bool
	}{
		{expect.Wait{Bound: duration(expect.Equal, 900*ms)}, verdict.Violated, true},
		{expect.Wait{Percentile: 500_000, Bound: duration(expect.Equal, 700*ms)}, verdict.Violated, true},
		{expect.Wait{Side: "A", Kind: history.Read, Bound: duration(expect.Below, 701*ms)}, verdict.Holds, true},
		{expect.Wait{Side: "B", Bound: duration(expect.Above, 30*ms)}, verdict.Violated, false},
		{expect.Wait{Side: "B", Kind: history.Write, Bound: duration(expect.Below, time.Second)}, verdict.Unknown, false},
	} {
		v := findVerdict(t, Check(t.Context(), recording, Expectations{Waits: []expect.Wait{test.wait}}), property.Waits, test.wait.Subject())
		if v.Status != test.status || v.AsExpected != test.asExpected {
			t.Errorf("%s: %s", test.wait.Subject(), render.English(v.Line()))
		}
	}
}

func TestRequiredWork(t *testing.T) {
	for _, test := range []struct {
		name         string
		episodic     bool
		availability []expect.Availability
		due, needed  int
	}{
		{"random faults", true, nil, 1000, 200},
		{"random faults, few requests", true, nil, 3, 1},
		{"random faults, more than a cluster can do", true, nil, 10_000, 400},
		{"scripted faults", false, nil, 1000, 20},
		{"scripted faults, with a bound on availability", false, []expect.Availability{{Bound: share(expect.Equal, 0)}}, 1000, 0},
	} {
		r := newRecording(t, []faultlog.FaultSpan{{From: time.Second, To: 11 * time.Second}}, history.History{
			newOperation("A", history.Read, 2000, 1000, history.OK),
			newOperation("A", history.Read, 2000, 10_000, history.OK), // The faults have ended by then.
			newOperation("A", history.Read, 2000, 1000, history.Info),
		})
		r.Real, r.Episodic = true, test.episodic
		for len(r.Schedule) < test.due {
			r.Schedule = append(r.Schedule, record.ScheduledOperation{At: 2 * time.Second, Client: 1, Command: kv.Command{Op: kv.Get}})
		}
		work := Check(t.Context(), r, Expectations{Availability: test.availability}).Work
		if work.Due != test.due || work.Acknowledged != 1 || work.Needed != test.needed {
			t.Errorf("%s: %+v, want %d needed", test.name, work, test.needed)
		}
	}
}

// The queue of a real cluster's clients is not in its figures, but still counts against a bound of the scenario.
func TestRealRunReportsWhatWasSent(t *testing.T) {
	for isReal, want := range map[bool]measure.Share{true: {Answered: 2, Total: 2}, false: {Answered: 1, Total: 4}} {
		r := newRecording(t, []faultlog.FaultSpan{{From: time.Second, To: 11 * time.Second}}, history.History{
			newOperation("A", history.Read, 500, 10, history.OK),
			newOperation("A", history.Read, 2000, 10, history.OK),
			newOperation("A", history.Read, 5000, 10, history.OK),
		})
		r.Real, r.Schedule[2].At = isReal, 2*time.Second
		unsent := record.ScheduledOperation{At: 3 * time.Second, Client: 1, Command: kv.Command{Op: kv.Get}}
		r.Schedule = append(r.Schedule, unsent, unsent)
		got := Check(t.Context(), r, Expectations{Availability: []expect.Availability{{Side: "A", Bound: share(expect.Equal, expect.FullShare)}}})
		if !slices.Equal(got.Availability, []measure.SideShare{{Side: "A", Kind: history.Read, Share: want}}) {
			t.Errorf("real: %t: %+v, want %+v", isReal, got.Availability, want)
		}
		if v := findVerdict(t, got, property.Availability, "side A"); v.Status != verdict.Violated {
			t.Errorf("real: %t: %+v", isReal, v)
		}
		faults := stats.Throughput{Seconds: 10, Acknowledged: 2, Sent: measure.Share{Answered: 2, Total: 2}}
		overall := stats.Throughput{Seconds: 12, Acknowledged: 3, Sent: measure.Share{Answered: 3, Total: 3}}
		if isReal && (got.Work.Throughput != faults || got.Work.Overall != overall) {
			t.Errorf("%+v", got.Work)
		}
	}
}

// A foreign server that answers only reads from some time on has not been tested, however many it answers.
func TestAForeignServerMustTakeWrites(t *testing.T) {
	for stopsAt, isMissing := range map[int64]bool{500: true, 5000: true, 12_000: false} {
		var ops history.History
		for at := int64(0); at < 11_000; at += 100 {
			write := newOperation("B", history.Write, at, 1, history.OK)
			if at > stopsAt {
				write.Outcome = history.Fail
			}
			ops = append(ops, newOperation("A", history.Read, at, 1, history.OK), write)
		}
		r := newRecording(t, []faultlog.FaultSpan{{Kind: sim.FaultCrash, Node: "n3", From: time.Second, To: 3 * time.Second}}, ops)
		r.Until, r.Episodic, r.IsForeign = r.Duration, true, true
		if problem := (&runChecker{run: r}).missingWrites(); problem.IsZero() == isMissing {
			t.Errorf("if writes stop at %d ms: %v", stopsAt, problem)
		}
		r.History, r.Schedule, r.FuzzerWrites = nil, nil, []time.Duration{}
		for at := int64(0); at <= stopsAt; at += 100 {
			r.FuzzerWrites = append(r.FuzzerWrites, time.Duration(at)*time.Millisecond)
		}
		r.Real = true
		isUnknown := func(v Verdict) bool { return v.Property == property.EnoughWork && v.Status == verdict.Unknown }
		if verdicts := Check(t.Context(), r, Expectations{}).Verdicts; slices.ContainsFunc(verdicts, isUnknown) != isMissing {
			t.Errorf("if the fuzzers' writes stop at %d ms: %v", stopsAt, verdicts)
		}
	}
}
