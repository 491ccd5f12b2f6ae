package verdict_test

import (
	"testing"

	"quorumlab/checker/verdict"
)

// The glyph and the words speak of the property, what follows of the scenario.
func TestLine(t *testing.T) {
	const holds, violated, unknown, open = "holds", "violated", "unknown", "any"
	for _, c := range []struct {
		judgement verdict.Status
		expected  string
		change    func(*verdict.Verdict)
		want      string
	}{
		{holds, holds, nil, "✓ p: holds, as expected"},
		{violated, violated, nil, "✗ p: violated, as this run is meant to show"},
		{violated, holds, func(v *verdict.Verdict) { v.Detail, v.Step = "n1 forgot x", 7 }, "✗ p: violated, but it should hold — n1 forgot x (step 7)"},
		{holds, violated, nil, "! p: holds, but this run is meant to show a violation"},
		{holds, open, nil, "✓ p: holds; this run does not require it"},
		{violated, open, nil, "✗ p: violated; this run does not require it"},
		{unknown, holds, func(v *verdict.Verdict) { v.Detail = "the search was not over" }, "? p: unknown, but it should hold — the search was not over"},
		{holds, holds, func(v *verdict.Verdict) { v.Exercised = 0 }, "– p: not put to the test"},
		{holds, violated, func(v *verdict.Verdict) { v.Exercised = 0 }, "– p: not put to the test, but this run is meant to show a violation"},
		{violated, "", nil, "✗ p: violated"}, // somebody acted in the run
		{violated, violated, func(v *verdict.Verdict) { v.Measured, v.Bound = "nobody was answered", "0%" }, "✗ nobody was answered, as this run is meant to show"},
		{violated, holds, func(v *verdict.Verdict) { v.Measured, v.Bound = "nobody was answered", "100%" }, "✗ nobody was answered, but expected was 100%"},
		{holds, violated, func(v *verdict.Verdict) { v.Measured, v.Bound = "all were answered", "0%" }, "! all were answered, but expected was 0%"},
	} {
		v := verdict.Verdict{Property: "p", Status: c.judgement, Exercised: 1}
		if c.change != nil {
			c.change(&v)
		}
		v.Expect(c.expected)
		if got := v.Line(); got != c.want {
			t.Errorf("%s\nwant %s", got, c.want)
		}
	}
}
