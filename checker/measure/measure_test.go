package measure_test

import (
	"math"
	"reflect"
	"slices"
	"testing"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
)

// ms is a millisecond in the history's unit.
const ms = int64(time.Millisecond)

// op returns a successful operation that starts at intended and lasts for took.
func op(id int, side string, kind history.Kind, intended, took int64) measure.Operation {
	return measure.Operation{
		Intended: intended, Started: true,
		ID: id, Side: side, Kind: kind, Invoke: intended, Return: intended + took, Outcome: history.OK,
	}
}

func failed(o measure.Operation, outcome history.Outcome, why string) measure.Operation {
	o.Outcome, o.Error = outcome, why
	return o
}

// Availability counts exactly the operations that were scheduled during a fault.
func TestAvailability(t *testing.T) {
	queued := func(id int, intended int64) measure.Operation {
		return measure.Operation{ID: id, Side: "cut", Kind: history.Write, Intended: intended}
	}
	isolated := make([]measure.Operation, 40) // a client that waits for its first answer until the end
	for i := range isolated {
		isolated[i] = queued(i+1, int64(100+i)*ms)
	}
	late := op(1, "cut", history.Write, 150*ms, 60*ms)
	late.Invoke = 205 * ms // the answer to the one before came with the heal
	for _, c := range []struct {
		name   string
		ops    []measure.Operation
		faults []measure.Window
		want   []measure.SideShare
	}{
		{"operations before or after the fault do not count", []measure.Operation{
			op(1, "a", history.Read, 99*ms, ms), op(2, "a", history.Read, 100*ms, ms), op(3, "a", history.Read, 201*ms, ms),
		}, nil, []measure.SideShare{{"a", history.Read, measure.Share{Answered: 1, Total: 1}}}},
		{"in time or too late, refused or unknown", []measure.Operation{
			op(1, "a", history.Read, 100*ms, 10*ms), op(2, "a", history.Read, 110*ms, 11*ms),
			failed(op(3, "b", history.Write, 130*ms, ms), history.Fail, "no-quorum"), failed(op(4, "b", history.Write, 140*ms, ms), history.Info, "timeout"),
		}, nil, []measure.SideShare{{"a", history.Read, measure.Share{Answered: 1, Total: 2}}, {"b", history.Write, measure.Share{Total: 2, Refused: 1}}}},
		{"forty on an isolated side, none of them started", isolated, nil, []measure.SideShare{{"cut", history.Write, measure.Share{Total: 40}}}},
		{"due during the fault, started after it", []measure.Operation{late}, nil, []measure.SideShare{{"cut", history.Write, measure.Share{Total: 1}}}},
		{"a reply after the heal is omitted", []measure.Operation{op(1, "cut", history.Read, 195*ms, 6*ms)}, nil, nil},
		{"an operation cut off by the end is omitted", []measure.Operation{queued(1, 295*ms)}, []measure.Window{{From: 200 * ms, To: 300 * ms}}, nil},
		{"the healthy time between two faults does not count", []measure.Operation{
			op(1, "a", history.Read, 10*ms, ms), op(2, "a", history.Read, 50*ms, ms), op(3, "a", history.Read, 100*ms, ms),
		}, []measure.Window{{From: 90 * ms, To: 120 * ms}, {From: 0, To: 20 * ms}}, []measure.SideShare{{"a", history.Read, measure.Share{Answered: 2, Total: 2}}}},
		{
			"a gap shorter than the deadline counts",
			[]measure.Operation{op(1, "a", history.Read, 25*ms, ms)},
			[]measure.Window{{From: 0, To: 20 * ms}, {From: 29 * ms, To: 40 * ms}},
			[]measure.SideShare{{"a", history.Read, measure.Share{Answered: 1, Total: 1}}},
		},
		{
			"a fault without a duration is not over",
			[]measure.Operation{op(1, "a", history.Read, 25*ms, ms), op(2, "a", history.Read, 5*ms, ms)},
			[]measure.Window{{From: 20 * ms, To: 20 * ms}},
			[]measure.SideShare{{"a", history.Read, measure.Share{Answered: 1, Total: 1}}},
		},
	} {
		if c.faults == nil {
			c.faults = []measure.Window{{From: 100 * ms, To: 200 * ms}}
		}
		got := measure.Availability(slices.Values(c.ops), measure.FaultWindows(c.faults, 10*ms, 300*ms), 10*ms, 300*ms)
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: availability is %v, want %v", c.name, got, c.want)
		}
	}
	if _, ok := (measure.Share{}).Ratio(); ok {
		t.Error("a share of nothing has a ratio")
	}
}

func TestPercentile(t *testing.T) {
	thousand := make([]int64, 1000)
	for i := range thousand {
		thousand[i] = int64(i + 1)
	}
	few := []int64{10, 20, 30, 100}
	for _, test := range []struct {
		sorted      []int64
		thousandths int
		want        int64
		known       bool
	}{
		{few, 500, 20, true},
		{few, 990, 100, true},
		{few, 999, 0, false},
		{few, 1000, 100, true},
		{nil, 500, 0, false},
		{thousand, 500, 500, true},
		{thousand, 990, 990, true},
		{thousand, 999, 999, true},
	} {
		if got, known := measure.Percentile(test.sorted, test.thousandths); got != test.want || known != test.known {
			t.Errorf("%d thousandths of %d values are not above %d, %v; want %d", test.thousandths, len(test.sorted), got, known, test.want)
		}
	}
}

func TestFailover(t *testing.T) {
	fault := measure.Window{From: 100 * ms, To: 300 * ms}
	ops := []measure.Operation{
		op(1, "majority", history.Write, 90*ms, 20*ms),  // began before the fault
		op(2, "minority", history.Write, 110*ms, 5*ms),  // not the side asked for
		op(3, "majority", history.Write, 120*ms, 60*ms), // returns 80 ms after the fault
		op(4, "majority", history.Write, 150*ms, 10*ms), // returns 60 ms after the fault
	}
	majority := func(o *measure.Operation) bool { return o.Side == "majority" }
	if after, ok := measure.FailoverTime(ops, fault, majority); !ok || after != 60*ms {
		t.Errorf("fail-over took %d ms, want 60", after/ms)
	}
	if after, ok := measure.FailoverTime(ops[:2], fault, majority); ok {
		t.Errorf("nothing was answered, yet fail-over took %d ms", after/ms)
	}
}

func TestGoodput(t *testing.T) {
	ops := []measure.Operation{
		op(1, "", history.Read, 0, 100*ms), op(2, "", history.Read, 0, 400*ms), op(3, "", history.Read, 0, 900*ms),
		failed(op(4, "", history.Write, 10*ms, ms), history.Fail, "no-quorum"),
	}
	if rate, ok := measure.Goodput(ops, measure.Window{From: 0, To: 500 * ms}); !ok || rate != 4 {
		t.Errorf("goodput is %v/s, want 2 in half a second", rate)
	}
	if _, ok := measure.Goodput(ops, measure.Window{From: 5, To: 5}); ok {
		t.Error("an empty window has a goodput")
	}
}

func TestOutage(t *testing.T) {
	for name, test := range map[string]struct {
		// answerAt returns when the request that is sent at the given millisecond is answered, or 0 if it fails.
		answerAt func(sent int64) int64
		want     int64
		isOver   bool
	}{
		"no failure":       {func(sent int64) int64 { return sent + 1 }, 0, true},
		"a longer path":    {func(sent int64) int64 { return sent + 1 + min(sent/2000, 1)*150 }, 0, true},
		"refused for 1 s":  {func(sent int64) int64 { return map[bool]int64{false: sent + 1}[sent/1000 == 2] }, 1001, true},
		"held for 1 s":     {func(sent int64) int64 { return max(sent, min(sent/2000, 1)*3000) + 1 }, 1001, true},
		"one key in five":  {func(sent int64) int64 { return map[bool]int64{false: sent + 1}[sent/2000 == 1 && sent%500 == 0] }, 1601, true},
		"it never returns": {func(sent int64) int64 { return map[bool]int64{true: sent + 1}[sent < 2000] }, 4000, false},
	} {
		var requests []measure.Operation
		for sent := int64(0); sent < 6000; sent += 100 {
			request := op(0, "", history.Write, sent*ms, (test.answerAt(sent)-sent)*ms)
			if test.answerAt(sent) == 0 {
				request = failed(op(0, "", history.Write, sent*ms, 300*ms), history.Info, "timeout")
			}
			requests = append(requests, request)
		}
		fault := measure.Window{From: 2000 * ms, To: 6000 * ms}
		periods, isOver := measure.Outages(requests, []measure.Window{fault}, 300*ms)
		if got := measure.Overlap(periods, fault); got != test.want*ms || isOver != test.isOver {
			t.Errorf("%s: %d ms, over: %t", name, got/ms, isOver)
		}
	}
}

func TestSpread(t *testing.T) {
	got, ok := measure.SpreadOf([]float64{4, math.NaN(), 1, 3, math.Inf(1), 2})
	if want := (measure.Spread{Median: 2.5, Low: 1.75, High: 3.25, Min: 1, Max: 4, N: 4}); !ok || got != want {
		t.Errorf("the spread of 1, 2, 3, 4 is %+v, want %+v", got, want)
	}
	if got, ok := measure.SpreadOf([]float64{7}); !ok || got != (measure.Spread{7, 7, 7, 7, 7, 1}) {
		t.Errorf("the spread of 7 is %+v", got)
	}
	if _, ok := measure.SpreadOf([]float64{math.NaN()}); ok {
		t.Error("nothing has a spread")
	}
}

func TestShareString(t *testing.T) {
	for _, c := range []struct {
		share measure.Share
		want  string
	}{
		{measure.Share{}, "0/0"},
		{measure.Share{Answered: 2, Total: 2}, "2/2 (100%)"},
		{measure.Share{Answered: 9999, Total: 10000}, "9999/10000 (99.9%)"},
		{measure.Share{Answered: 0, Total: 7}, "0/7 (0%)"},
	} {
		if got := c.share.String(); got != c.want {
			t.Errorf("%+v is shown as %q, want %q", c.share, got, c.want)
		}
	}
}
