package history

import (
	"fmt"
	"slices"
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
)

// bag is a model in which a number adds itself, "size" counts, and "take" removes any element.
type bag []int

func (b bag) Outcomes(request protocols.Command) (outcomes []protocols.Outcome) {
	switch request {
	case "size":
		return []protocols.Outcome{{Result: len(b)}}
	case "take":
		for i, element := range b {
			outcomes = append(outcomes, protocols.Outcome{Result: element, Next: slices.Concat(b[:i], b[i+1:])})
		}
		return outcomes
	case "clear in place":
		clear(b)
		return []protocols.Outcome{{}}
	}
	return []protocols.Outcome{{Next: slices.Concat(b, bag{request.(int)})}}
}

func TestCheckService(t *testing.T) {
	type call struct {
		request, result any
		outcome         Outcome
	}
	timeouts := slices.Repeat([]call{{"size", nil, Info}}, 60)
	for name, c := range map[string]struct {
		calls       []call
		status      verdict.Status
		offender    int
		explanation string
	}{
		"any of several results": {[]call{{1, nil, OK}, {2, nil, OK}, {"take", 2, OK}, {"take", 1, OK}}, verdict.Holds, 0, ""},
		"taken twice":            {[]call{{1, nil, OK}, {2, nil, OK}, {"take", 2, OK}, {"take", 2, OK}, {"size", 0, OK}}, verdict.Violated, 4, "service.not-allowed"},
		"late effect":            {[]call{{1, nil, Info}, {"size", 0, OK}, {"size", 1, OK}}, verdict.Holds, 0, ""},
		"no effect":              {[]call{{"take", nil, Info}, {1, nil, Info}, {"size", 0, OK}}, verdict.Holds, 0, ""},
		"effect taken back":      {[]call{{1, nil, Info}, {"size", 1, OK}, {"size", 0, OK}}, verdict.Violated, 3, "service.not-allowed"},
		"effect of a failure":    {[]call{{1, nil, Fail}, {"take", 1, OK}}, verdict.Violated, 2, "service.no-order"},
		"many timeouts":          {append(timeouts, call{"size", 1, OK}), verdict.Violated, 61, "service.not-allowed"},
		"limit":                  {slices.Repeat([]call{{"size", 0, OK}}, 1001), verdict.Unknown, 0, "service.undecided"},
		"panic":                  {[]call{{"unknown", nil, OK}}, verdict.Violated, 0, "service.model-panics"},
		"modified state":         {[]call{{1, nil, OK}, {"clear in place", nil, OK}}, verdict.Violated, 0, "service.model-modified"},
	} {
		var ops History
		for i, call := range c.calls {
			ops = append(ops, Operation{ID: i + 1, Kind: Request, Invoke: int64(2 * i), Return: int64(2*i + 1), Outcome: call.outcome, Call: &Call{call.request, call.result}})
		}
		describe := func(value any) string { return fmt.Sprint(value) }
		got := CheckService(t.Context(), ops, func() protocols.Model { return bag{} }, describe, Options{MaxSteps: 1000})
		if got.Status != c.status || got.OffendingID != c.offender || got.Explanation.ID != c.explanation {
			t.Errorf("%s: got %s at operation %d with %q, want %s at %d with %q", name, got.Status, got.OffendingID, got.Explanation.ID, c.status, c.offender, c.explanation)
		}
	}
}
