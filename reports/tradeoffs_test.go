package reports

import (
	"context"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

// newTestRow returns a report with one row that has a partition phase. The arrays give the percentages
// of reads and writes that succeeded on each side, and verdicts gives the status of each model.
func newTestRow(minority, majority [2]int, verdicts ...verdict.Status) (*Report, *RowReport) {
	side := func(name string, answered [2]int) SideReport {
		s := SideReport{Side: name}
		for i, kind := range []history.Kind{history.Read, history.Write} {
			a := Availability{Answered: answered[i], Total: 100}
			s.Total.Add(a.Share)
			s.Kinds = append(s.Kinds, KindReport{Kind: kind, Availability: a})
		}
		return s
	}
	r := &Report{Models: []Model{{Name: property.Linearizable}, {Name: "read-your-writes", StickyAvailable: true}}}
	row := RowReport{
		ID: "sketch", Title: i18n.Plain("Sketch"), FaultTarget: leaderRole, question: questionReplicas,
		Phases: []PhaseReport{{
			Name: phasePartition, Runs: 3, RunsWithFault: 3, HasPartition: true, Verdicts: verdicts,
			Sides: []SideReport{side(sideMinority, minority), side(sideMajority, majority)},
		}},
		Verdicts: []VerdictReport{{Model: property.Linearizable, Status: verdicts[0], Runs: 3}, {Model: "read-your-writes", Status: verdicts[1], Runs: 3}},
	}
	r.Rows = []RowReport{row}
	return r, &r.Rows[0]
}

// A model that is not sticky available cannot hold if every request succeeds on both sides of a partition.
func TestImpossibleResultsAreBugs(t *testing.T) {
	all := [2]int{100, 100}
	for _, c := range []struct {
		name               string
		minority, majority [2]int
		verdict            verdict.Status
		change             func(*RowReport)
		want               int
	}{
		{"linearizable and fully available", all, all, verdict.Holds, nil, 1},
		{"it is not linearizable", all, all, verdict.Violated, nil, 0},
		{"one write was not answered", [2]int{100, 99}, all, verdict.Holds, nil, 0},
		{"some run had no partition", all, all, verdict.Holds, func(r *RowReport) { r.Phases[0].RunsWithFault = 2 }, 0},
		{"its own invariant is violated", [2]int{0, 0}, all, verdict.Holds, func(r *RowReport) { r.ViolatedInvariants = []string{"prefix"} }, 1},
	} {
		r, row := newTestRow(c.minority, c.majority, c.verdict, verdict.Holds)
		if c.change != nil {
			c.change(row)
		}
		if got := r.findBugs(row); len(got) != c.want {
			t.Errorf("%s: %q, want %d", c.name, got, c.want)
		}
	}
}

func TestFormatting(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{formatWholePercent(0.996), ">99%"},
		{formatWholePercent(0.004), "<1%"},
		{render.English((*Figure)(nil).describe()), "–"},
		{render.English((&Cell{Measure: measureOutage, Value: new(5020.0), Limit: new(5000.0), Status: verdict.Violated}).describeValue()), ">\u00a05\u00a0s"},
		{render.English(describeLatencyTarget(spec.LatencyTarget{Percentile: 999_000}, nil)), "p99.9"},
		{render.English(describeLatencyTarget(spec.LatencyTarget{Percentile: 900_000}, nil)), "p90"},
		{formatNumber(0.001), "0.0010"},
		{formatNumber(12.34), "12.3"},
	} {
		if c.got != c.want {
			t.Errorf("%q, want %q", c.got, c.want)
		}
	}
}

func TestRecordedHistories(t *testing.T) {
	op := func(id int, session uint64, kind history.Kind, value string, invoke, ret int64) history.Operation {
		o := history.Operation{ID: id, Session: session, Key: "x", Kind: kind, Invoke: invoke, Return: ret, Outcome: history.OK}
		if kind == history.Write {
			o.In = history.Some(value)
		} else {
			o.Out = history.Some(value)
		}
		return o
	}
	stale := history.History{
		op(1, 1, history.Write, "a", 0, 1e6), op(2, 1, history.Write, "b", 2e6, 3e6), op(3, 2, history.Read, "a", 4e6, 5e6),
	}
	for _, clock := range []history.Clock{history.Nanoseconds, history.LineNumbers} {
		c, err := MeasureRecordings(context.Background(), []Recording{{Name: "h", History: stale, Clock: clock}})
		if err != nil {
			t.Fatal(err)
		}
		r := c.Summarize("quorumlab report --history h", "")
		row := &r.Rows[0]
		if !r.Recorded || row.Verdicts[0].Status != verdict.Violated || row.Verdicts[0].Counterexample == nil {
			t.Errorf("the verdict is %+v", row.Verdicts[0])
		}
		p := row.Phases[0]
		if p.Staleness.Stale != 1 || p.Replicas != nil || p.LostWrites.InspectedRuns != 0 {
			t.Errorf("the phase is %+v", p)
		}
		if timed := p.Staleness.AgeP50 != nil; timed != (clock == history.Nanoseconds) {
			t.Errorf("clock %v: an age is known: %v", clock, timed)
		}
		files := memoryFiles{}
		if err := c.Write(context.Background(), nil, r, files.create); err != nil || !rendertest.Says(string(files["report.html"]), "<report.answer.recorded Count=1 Total=1>") {
			t.Errorf("the page: %v", err)
		}
	}
	if _, err := MeasureRecordings(context.Background(), []Recording{{Name: "empty"}}); err != nil {
		t.Error(err)
	}
}

func TestRecordedTransactions(t *testing.T) {
	appends := func(key, element string) history.MicroOp { return history.MicroOp{Key: key, In: element} }
	reads := func(key string, list ...string) history.MicroOp {
		return history.MicroOp{Key: key, Read: true, Out: list}
	}
	skew := history.History{
		{ID: 1, Session: 1, Kind: history.Txn, MicroOps: []history.MicroOp{appends("x", "1"), appends("y", "1")}, Invoke: 1, Return: 9, Outcome: history.OK},
		{ID: 2, Session: 2, Kind: history.Txn, MicroOps: []history.MicroOp{reads("x"), reads("y", "1")}, Invoke: 2, Return: 8, Outcome: history.OK},
		{ID: 3, Session: 3, Kind: history.Txn, MicroOps: []history.MicroOp{reads("x", "1"), reads("y", "1")}, Invoke: 10, Return: 11, Outcome: history.OK},
	}
	c, err := MeasureRecordings(context.Background(), []Recording{{Name: "skew", Transactions: skew}})
	if err != nil {
		t.Fatal(err)
	}
	row := c.Summarize("quorumlab report", "").Rows[0]
	want := map[string]verdict.Status{
		"strict-serializable": verdict.Violated, "serializable": verdict.Violated, "consistent-view": verdict.Violated,
		"read-committed": verdict.Holds, "read-uncommitted": verdict.Holds, property.Linearizable: verdict.Unknown,
	}
	for _, v := range row.Verdicts {
		if verdict, asked := want[v.Model]; asked && v.Status != verdict {
			t.Errorf("%s: %s, want %s", v.Model, v.Status, verdict)
		}
		delete(want, v.Model)
		if v.Status == verdict.Violated && (v.Counterexample == nil || !v.Counterexample.Explanation.Has("history.anomaly.G-single")) {
			t.Errorf("%s has the counterexample %+v", v.Model, v.Counterexample)
		}
	}
	if len(want) > 0 || *row.cell(measureConsistency).Value != 1 {
		t.Errorf("no verdict on: %v; the table has %+v", want, row.cell(measureConsistency))
	}
}
