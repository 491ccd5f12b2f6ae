package reports

import (
	"context"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
)

// sketch makes a row of a partition phase with so many in a hundred of reads and
// writes answered on each side, and the verdict on each model.
func sketch(minority, majority [2]int, verdicts ...verdict.Status) (*Report, *RowReport) {
	side := func(name string, answered [2]int) SideReport {
		s := SideReport{Side: name}
		for i, kind := range []history.Kind{history.Read, history.Write} {
			a := Available{Share: measure.Share{Answered: answered[i], Total: 100}}
			s.All.Add(a.Share)
			s.Kinds = append(s.Kinds, KindReport{Kind: kind, Available: a, Offered: true})
		}
		return s
	}
	r := &Report{Models: []Model{{Name: linearizable}, {Name: "read-your-writes", Sticky: true}}}
	row := RowReport{
		Configuration: Configuration{ID: "sketch", Title: "Sketch"},
		Phases: []PhaseReport{{
			Name: PhasePartition, Runs: 3, Struck: 3, Verdicts: verdicts,
			Sides: []SideReport{side(SideMinority, minority), side(SideMajority, majority)},
		}},
		Verdicts: []VerdictReport{{Model: linearizable, Verdict: verdicts[0], Runs: 3}, {Model: "read-your-writes", Verdict: verdicts[1], Runs: 3}},
		Steady: []SteadyReport{
			{Kind: history.Read, Slope: &Figure{Spread: measure.Spread{Median: 2, N: 3}}},
			{Kind: history.Write, Slope: &Figure{Spread: measure.Spread{Median: 4, N: 3}}},
		},
	}
	r.Rows = []RowReport{row}
	return r, &r.Rows[0]
}

func TestLabelIsDerived(t *testing.T) {
	const holds, violated, unknown = verdict.Holds, verdict.Violated, verdict.Unknown
	for _, c := range []struct {
		name               string
		minority, majority [2]int
		verdict            verdict.Status
		change             func(*RowReport)
		want               string
	}{
		{"both sides answer", [2]int{100, 100}, [2]int{100, 97}, violated, nil, "PA/EC"},
		{"the minority waits", [2]int{0, 0}, [2]int{95, 92}, holds, nil, "PC/EC"},
		{"one kind on one side is enough", [2]int{100, 5}, [2]int{100, 5}, holds, nil, "PC/EC"},
		{"neither", [2]int{0, 0}, [2]int{95, 92}, violated, nil, "P–/EC"},
		{"nobody knows", [2]int{0, 0}, [2]int{95, 92}, unknown, nil, "P?/EC"},
		{"reads are local", [2]int{0, 0}, [2]int{95, 92}, holds, func(r *RowReport) { r.Steady[0].Slope.Median = 0.1 }, "PC/EL"},
		{"inconsistent in good weather", [2]int{0, 0}, [2]int{95, 92}, holds, func(r *RowReport) { r.Verdicts[0].Where = []PhaseCount{{withoutFault, 1, 9}} }, "PC/EL"},
		{"nothing was run without a fault", [2]int{0, 0}, [2]int{95, 92}, holds, func(r *RowReport) { r.Steady = nil }, "PC/E?"},
		{"no cut", [2]int{0, 0}, [2]int{95, 92}, holds, func(r *RowReport) { r.Phases[0].Struck = 0 }, "P?/EC"},
	} {
		r, row := sketch(c.minority, c.majority, c.verdict, holds)
		if c.change != nil {
			c.change(row)
		}
		if got := r.label(row); got.Label != c.want || got.Why == "" {
			t.Errorf("%s: %s (%s), want %s", c.name, got.Label, got.Why, c.want)
		}
	}
}

// A model that cannot be had on both sides of a cut, and everything was answered.
func TestWhatCannotBeIsABugOfTheLab(t *testing.T) {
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
		{"the cut did not strike everywhere", all, all, verdict.Holds, func(r *RowReport) { r.Phases[0].Struck = 2 }, 0},
		{"its own invariant is violated", [2]int{0, 0}, all, verdict.Holds, func(r *RowReport) { r.Failing = []string{"prefix"} }, 1},
	} {
		r, row := sketch(c.minority, c.majority, c.verdict, verdict.Holds)
		if c.change != nil {
			c.change(row)
		}
		if got := r.impossible(row); len(got) != c.want {
			t.Errorf("%s: %q, want %d", c.name, got, c.want)
		}
	}
}

func TestSentencesFollowFigures(t *testing.T) {
	r, row := sketch([2]int{90, 3}, [2]int{91, 4}, verdict.Holds, verdict.Holds)
	r.explain(row)
	for _, want := range []string{"on the minority side of a cut (answered in time: only 90 % of reads, 3 % of writes)", "on the majority side"} {
		if !strings.Contains(row.Tradeoff, want) {
			t.Errorf("given up: %q, want %q in it", row.Tradeoff, want)
		}
	}
	why := strings.Join(row.Why, "\n")
	if !strings.Contains(why, "only 4 % of writes") || !strings.Contains(why, "cannot become stale") {
		t.Errorf("why: %s", why)
	}
	r, row = sketch([2]int{100, 100}, [2]int{100, 100}, verdict.Violated, verdict.Holds)
	row.Verdicts[0].Where = []PhaseCount{{PhasePartition, 2, 3}}
	row.Phases[0].Lost = LostReport{Acknowledged: 50, Lost: 7, Runs: 3}
	r.explain(row)
	if want := "Gave up consistency: not linearizable in 2 of 3 partition runs; acknowledged writes that were lost: 7 of 50 in the partition runs."; row.Tradeoff != want {
		t.Errorf("given up: %q, want %q", row.Tradeoff, want)
	}
}

func TestWordsOfFigures(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{percentWords(1), "100 %"},
		{percentWords(0.99999), "> 99.9 %"},
		{percentWords(0.00001), "< 0.1 %"},
		{percentWords(0), "0 %"},
		{percentWords(2.0 / 3), "66.7 %"},
		{(*Figure)(nil).short(), none},
		{(&Figure{Spread: measure.Spread{Median: 1.5, Low: 1, High: 2, N: 3}, Unit: "ms", Missing: 1}).short(), "1.5 [1–2] (never in 1 of 4)"},
		{(&Figure{Spread: measure.Spread{Median: 250, Low: 250, High: 250, N: 1}}).short(), "250"},
		{Available{}.words(), none},
		{Timing{}.words(), none},
		{digits(0.001), "0.0010"},
		{digits(12.34), "12.3"},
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
		if !r.Recorded || row.Verdicts[0].Verdict != verdict.Violated || row.Verdicts[0].Witness == nil {
			t.Errorf("the verdict is %+v", row.Verdicts[0])
		}
		p := row.Phases[0]
		if p.Stale.Stale != 1 || p.Copies != nil || p.Lost.Runs != 0 {
			t.Errorf("the phase is %+v", p)
		}
		if timed := p.Stale.AgeP50 != nil; timed != (clock == history.Nanoseconds) {
			t.Errorf("clock %v: an age is known: %v", clock, timed)
		}
		plots := c.Plots(r)
		var page strings.Builder
		if err := r.HTML(&page, plots); err != nil || !strings.Contains(page.String(), "is not linearizable") {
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
		"read-committed": verdict.Holds, "read-uncommitted": verdict.Holds, linearizable: verdict.Unknown,
	}
	for _, v := range row.Verdicts {
		if verdict, asked := want[v.Model]; asked && v.Verdict != verdict {
			t.Errorf("%s: %s, want %s", v.Model, v.Verdict, verdict)
		}
		delete(want, v.Model)
		if v.Verdict == verdict.Violated && (v.Witness == nil || !strings.HasPrefix(v.Witness.Words, "G-single: ")) {
			t.Errorf("%s has the witness %+v", v.Model, v.Witness)
		}
	}
	if len(want) > 0 || row.Tradeoff != "Gave up isolation: its transactions violate the level consistent-view." {
		t.Errorf("not judged: %v; given up: %q", want, row.Tradeoff)
	}
}

func TestWeakerModelsFollowFromStronger(t *testing.T) {
	names := []string{}
	for _, m := range Models() {
		names = append(names, m.Name)
	}
	for _, m := range Models() {
		for _, weaker := range m.Implies {
			if !slices.Contains(names, weaker) {
				t.Errorf("%s implies %s, which there is not", m.Name, weaker)
			}
			if slices.Index(names, weaker) < slices.Index(names, m.Name) {
				t.Errorf("%s implies %s, which stands above it", m.Name, weaker)
			}
		}
	}
}
