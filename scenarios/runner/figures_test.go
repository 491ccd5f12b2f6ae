package runner

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
)

func TestAvailability(t *testing.T) {
	const r, w = history.Read, history.Write
	ops := history.History{
		operation("A", r, 1999, 1, history.OK),      // before the faults
		operation("A", r, 2000, 1000, history.OK),   // in time, if only just
		operation("A", r, 3000, 1001, history.OK),   // too late
		operation("A", w, 4000, 10, history.Fail),   // refused
		operation("A", w, 5000, 10, history.Info),   // unknown
		operation("A", w, 10000, 999, history.OK),   // answered once the last fault was over
		operation("A", w, 10001, 999, history.Fail), // after the faults
		operation("B", r, 5000, -1, history.Info),   // never answered
		operation("B", r, 9000, 500, history.OK),
	}
	deleted := operation("B", w, 6000, 1, history.OK)
	deleted.In = history.Value{}
	ops = append(ops, deleted)
	faults := []span{{from: 2 * time.Second, to: 3 * time.Second}, {from: 5 * time.Second, to: 10 * time.Second}}
	const rest = `expect: {all: {availability: {A: {read: 50%, write: "< 50%"}, B: ">= 66.6666%"}}}`
	j := made(t, rest, faults, ops)
	answered := func(side string, kind spec.OperationKind, answered, of int) Availability {
		return Availability{"main", measure.SideShare{Side: side, Kind: history.Kind(kind), Share: measure.Share{Answered: answered, Total: of}}}
	}
	want := []Availability{
		answered("A", spec.Read, 1, 2), answered("A", spec.Write, 0, 1),
		answered("B", spec.Delete, 1, 1), answered("B", spec.Read, 1, 2),
	}
	if !slices.Equal(j.result.Availability, want) {
		t.Errorf("%+v, want %+v", j.result.Availability, want)
	}
	for _, v := range j.result.Verdicts {
		if !v.AsExpected || v.Property != AvailableAs {
			t.Errorf("%+v", v)
		}
	}
	j = made(t, `expect: {all: {availability: {A: 100%, B: {cas: 0%}}}}`, faults, ops)
	if v := judgedAs(t, j.result, AvailableAs, "side A"); v.Status != verdict.Violated || v.AsExpected {
		t.Errorf("2 of 5 are 100%%: %+v", v)
	}
	if v := judgedAs(t, j.result, AvailableAs, "side B, cas"); v.Status != verdict.Unknown || v.AsExpected {
		t.Errorf("none was asked: %+v", v)
	}
	// Without faults all count, but for what the end came too soon for.
	late := history.History{
		operation("A", r, 1000, -1, history.Info), operation("A", r, 11001, -1, history.Info), operation("A", r, 11900, 10, history.OK),
	}
	if got := made(t, rest, nil, late).result.Availability; !slices.Equal(got, []Availability{answered("A", spec.Read, 1, 2)}) {
		t.Errorf("at the end: %+v", got)
	}
}

// A client has one operation open at a time: what it was to do meanwhile was not
// answered either.
func TestAvailabilityCountsWhatIsQueued(t *testing.T) {
	lab, err := New(catalog.All())
	if err != nil {
		t.Fatal(err)
	}
	scenario, err := lab.Parse("isolated.yaml", strings.NewReader(`
name: isolated
protocol: zab
cluster: {nodes: 3}
clients: [{name: a, at: n1, timeout: 3s}, {name: b, at: n2, timeout: 3s}]
until: 25s
timeline: [{at: 5s, partition: {isolate: n1}, for: 10s}]
workload:
  random: [{from: 5s, until: 15s, rate: 4/s, keys: [x], mix: {write: 1}, clients: [a, b]}]
expect:
  all: {availability: {n1: 0%, n2: ">= 70%"}}
`))
	if err != nil {
		t.Fatal(err)
	}
	report, err := lab.Run(context.Background(), scenario, Options{Seed: 3})
	if err != nil {
		t.Fatal(err)
	}
	if !report.Passed() || len(report.Availability) != 2 || report.Availability[0].Total < 35 || report.Availability[1].Total < 35 {
		t.Errorf("availability is %+v, want none of about forty at n1: %+v", report.Availability, report.Verdicts)
	}
}

func TestWaits(t *testing.T) {
	history := history.History{
		operation("A", history.Read, 1000, 700, history.OK), operation("A", history.Write, 2000, 900, history.OK),
		operation("A", history.Read, 3000, 5000, history.Info), operation("B", history.Read, 3000, 30, history.OK),
	}
	j := made(t, `expect: {all: {waits: [{longest: 900ms}, {side: A, operation: read, longest: "< 701ms"}, {side: B, longest: "> 30ms"}, {side: B, operation: write, longest: "< 1s"}]}}`, nil, history)
	for subject, want := range map[string]string{
		"every side":     "✗ the longest wait of operations was 900ms, as this run is meant to show",
		"side A, reads":  "✓ the longest wait of reads at A was 700ms, as expected",
		"side B":         "✗ the longest wait of operations at B was 30ms, but expected was > 30ms",
		"side B, writes": "? waits: unknown, but it should hold — none of the writes at B was answered",
	} {
		if v := judgedAs(t, j.result, WaitsAs, subject); render.English(v.Line()) != want {
			t.Errorf("%s: %s, want %s", subject, render.English(v.Line()), want)
		}
	}
	// A read waits from when it is due, even if its client is still busy with a write.
	queued := judged(t, head("zab", 3)+`clients: [{name: a, at: n1, timeout: 6s}], timeline: [{at: 2s, partition: {isolate: n1}, for: 1s}],
		workload: {script: [{at: 2500ms, client: a, write: x, value: 1}, {at: 3s, client: a, read: x}]}, expect: {all: {waits: [{longest: "< 5500ms"}]}}}`, Options{Seed: 1})
	if v := judgedAs(t, queued, WaitsAs, "every side"); v.Status != verdict.Violated || v.AsExpected {
		t.Errorf("%+v", v)
	}
}

// TestHappens: conditions of each form, counted.
func TestHappens(t *testing.T) {
	read := operation("A", history.Read, 1000, 5, history.OK)
	read.Out = history.Some("old")
	cas := operation("B", history.CAS, 6000, 5, history.OK)
	cas.Swapped = true
	deleted := operation("B", history.Write, 6000, 1, history.Fail)
	deleted.In = history.Value{}
	history := history.History{
		read, operation("A", history.Read, 5500, 5, history.Fail), operation("A", history.Write, 5600, 5, history.OK), cas, deleted,
	}
	faults := []span{
		{kind: spec.FaultPartition, from: 5 * time.Second, to: 7 * time.Second},
		{kind: spec.FaultClock, from: 9 * time.Second, to: 9 * time.Second},
	}
	conditions := map[string]string{ // with the count that is right
		"operation: any":                         "5",
		"operation: read":                        "2",
		"operation: read, outcome: ok":           "1",
		"operation: read, value: old":            "1",
		"operation: read, value: new":            "0",
		"operation: any, side: B":                "2",
		"operation: any, client: c1":             "3",
		"operation: write":                       "1",
		"operation: delete":                      "1",
		"operation: cas, value: v":               "1",
		"operation: any, value: ''":              "0",
		"operation: any, during: partition":      "4",
		"operation: any, during: before":         "1",
		"operation: any, during: after":          "0",
		"operation: any, during: faults":         "4",
		"fault: partition":                       "1",
		"fault: clock":                           "1",
		"fault: crash":                           "0",
		"note: leading":                          "2",
		"note: leading, node: n2":                "1",
		"note: synchronized, text: DIFF":         "1",
		"note: synchronized, during: partition":  "0",
		"note: leading, during: partition":       "1",
		"note: leading, text: DIFF, node: n1":    "0",
		"operation: any, phrase: all of it":      "5",
		"operation: any, phrase: \"all of it\" ": "5", // a phrase a second time
	}
	notes := []noted{
		{6 * time.Second, 1, protocols.Note{Kind: protocols.Leading}},
		{8 * time.Second, 2, protocols.Note{Kind: protocols.Leading}},
		{8 * time.Second, 1, protocols.Note{Kind: protocols.Synchronized, Text: "DIFF"}},
	}
	for _, wrong := range []bool{false, true} {
		var list []string
		for _, condition := range sortedKeys(conditions) {
			count := conditions[condition]
			if wrong {
				count += "7"
			}
			list = append(list, "{"+condition+", count: "+count+"}")
		}
		j := made(t, "expect: {all: {happens: ["+strings.Join(list, ", ")+"]}}", faults, history)
		j.x.tally.notes = notes
		j.result.Verdicts = nil
		j.figures()
		subjects := map[string]bool{}
		for _, v := range j.result.Verdicts {
			if v.AsExpected == wrong || (v.Status == verdict.Violated) != wrong {
				t.Errorf("wrong %t: %+v", wrong, v)
			}
			subjects[v.Subject] = true
		}
		if len(subjects) != len(conditions) {
			t.Errorf("%d subjects of %d conditions: %v", len(subjects), len(conditions), sortedKeys(subjects))
		}
	}
}

// A figure is said first, then what it means, then whether it was expected.
func TestFiguresInWords(t *testing.T) {
	ops := func(answered, all int) history.History {
		var ops history.History
		for i := range all {
			outcome := history.OK
			if i >= answered {
				outcome = history.Fail
			}
			ops = append(ops, operation("A", history.Read, 3000+int64(i), 1, outcome))
		}
		return ops
	}
	cut := []span{{kind: spec.FaultPartition, from: 2 * time.Second, to: 5 * time.Second}}
	down := []span{{kind: spec.FaultCrash, place: place{node: 2}, from: 2 * time.Second, to: 5 * time.Second}}
	for _, c := range []struct {
		faults        []span
		answered, all int
		expected      string
		want          string
	}{
		{cut, 0, 1, "0%", "✗ A got answers to 0 of 1 requests during the partition: given up, as this run is meant to show"},
		{cut, 1, 1, "0%", "! A got answers to 1 of 1 requests during the partition, but expected was 0%"},
		{cut, 3, 4, "0%", "✗ A got answers to 3 of 4 requests during the partition: partly given up, but expected was 0%"},
		{cut, 3, 4, "< 100%", "✗ A got answers to 3 of 4 requests during the partition: partly given up, as this run is meant to show"},
		{down, 4, 4, "100%", "✓ A got answers to 4 of 4 requests while n2 was down, as expected"},
		{down, 19, 20, "'>= 95%'", "✓ A got answers to 19 of 20 requests (95%) while n2 was down, as expected"},
		{down, 18, 20, "'>= 95%'", "✗ A got answers to 18 of 20 requests (90%) while n2 was down: partly given up, but expected was >= 95%"},
		{nil, 2, 2, "100%", "✓ A got answers to 2 of 2 requests, as expected"},
		{append(cut, down...), 0, 2, "100%", "✗ A got answers to 0 of 2 requests while faults lasted: given up, but expected was 100%"},
		{cut, 0, 0, "100%", "? availability: unknown, but it should hold — no operation at A shows how it was served during the partition"},
	} {
		expected := strings.Trim(c.expected, "'")
		j := made(t, fmt.Sprintf(`expect: {all: {availability: {A: %q}}}`, expected), c.faults, ops(c.answered, c.all))
		if v := judgedAs(t, j.result, AvailableAs, "side A"); render.English(v.Line()) != c.want {
			t.Errorf("%s\nwant %s", render.English(v.Line()), c.want)
		}
	}
}

// The phrase of a condition says what is true if it is met, also of what must not happen.
func TestHappeningsInWords(t *testing.T) {
	history := history.History{operation("A", history.Read, 3000, 1, history.OK)}
	for condition, want := range map[string]string{
		"{operation: read, phrase: A reads}":                         "✓ A reads: once, as expected",
		"{operation: cas, phrase: A swaps}":                          "✗ A swaps: never, but expected was >= 1",
		"{operation: cas, count: 0, phrase: nobody swaps}":           "✓ nobody swaps, as expected",
		"{operation: read, count: 0, phrase: nobody reads}":          "✗ not so: nobody reads (operation read: once), but expected was 0",
		"{operation: cas, count: 0}":                                 "✓ operation cas: never, as expected",
		"{lost: 0, phrase: nothing is lost}":                         "? happens: unknown, but it should hold — nothing is lost: no node runs at the end",
		"{operation: read, count: \"<= 1\", phrase: A reads little}": "✓ A reads little, as expected",
	} {
		j := made(t, "expect: {all: {happens: ["+condition+"]}}", nil, history)
		if got := render.English(j.result.Verdicts[0].Line()); got != want {
			t.Errorf("%s: %s\nwant %s", condition, got, want)
		}
	}
}

// TestLostDiskLasts: the fault of a node that has lost its disk is over when it restarts,
// unless it halts.
func TestLostDiskLasts(t *testing.T) {
	lost := `clients: [{name: A, at: n1}, {name: B, at: n2}], workload: {script: [{at: 5s, client: A, write: x, value: old},
		{at: 8s, client: A, read: x}, {at: 8s, client: B, read: x}]}, timeline: [{at: 6s, disk: n1, lost: true}, {at: 6500ms, restart: n1}]}`
	for _, test := range []struct {
		protocol string
		answered []string // of those due while it lasted
	}{
		{"twopc", []string{"n1 0 of 1", "n2 0 of 1"}},
		{"zab", nil},
	} {
		var answered []string
		for _, a := range judged(t, head(test.protocol, 3)+lost, Options{Seed: 1}).Availability {
			answered = append(answered, fmt.Sprintf("%s %d of %d", a.Side, a.Answered, a.Total))
		}
		if !slices.Equal(answered, test.answered) {
			t.Errorf("%s: %q, want %q", test.protocol, answered, test.answered)
		}
	}
	// A node that clients asked only while it was down is whole again all the same.
	both := judged(t, head("zab", 3)+`clients: [{at: n3, timeout: 1s, retry: all}], workload: {random: {from: 2s, rate: 6/s}},
		timeline: [{at: 3s, crash: [n1, n2]}, {at: 3100ms, disk: [n1, n2], lost: true}, {at: 7s, restart: [n1, n2]}]}`, Options{Seed: 1})
	if quiet := time.Duration(both.FaultsEnd()); quiet != 7*time.Second {
		t.Errorf("the faults last until %v", quiet)
	}
}
