package verdict_test

import (
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
)

// The symbol and the status describe the property; the rest of the line compares it with the
// expectation.
func TestLine(t *testing.T) {
	const holds, violated, unknown, open = "holds", "violated", "unknown", "any"
	for _, c := range []struct {
		status   verdict.Status
		expected string
		change   func(*verdict.Verdict)
		want     string
	}{
		{holds, holds, nil, "✓ p: holds, as expected"},
		{violated, violated, nil, "✗ p: violated, as this run is meant to show"},
		{violated, holds, func(v *verdict.Verdict) { v.Detail, v.Step = i18n.Plain("n1 forgot x"), 7 }, "✗ p: violated, but it should hold — n1 forgot x (step 7)"},
		{holds, violated, nil, "! p: holds, but this run is meant to show a violation"},
		{holds, open, nil, "✓ p: holds; this run does not require it"},
		{violated, open, nil, "✗ p: violated; this run does not require it"},
		{unknown, holds, func(v *verdict.Verdict) { v.Detail = i18n.Plain("the search was not over") }, "? p: unknown, but it should hold — the search was not over"},
		{holds, holds, func(v *verdict.Verdict) { v.Exercised = 0 }, "– p: not exercised"},
		{holds, violated, func(v *verdict.Verdict) { v.Exercised = 0 }, "– p: not exercised, but this run is meant to show a violation"},
		{violated, "", nil, "✗ p: violated"}, // A user changed the run, so nothing is expected.
		{violated, violated, func(v *verdict.Verdict) { v.Measured, v.Bound = i18n.Plain("nobody was answered"), i18n.Plain("0%") }, "✗ nobody was answered, as this run is meant to show"},
		{violated, holds, func(v *verdict.Verdict) { v.Measured, v.Bound = i18n.Plain("nobody was answered"), i18n.Plain("100%") }, "✗ nobody was answered, but the scenario expects 100%"},
		{holds, violated, func(v *verdict.Verdict) { v.Measured, v.Bound = i18n.Plain("all were answered"), i18n.Plain("0%") }, "! all were answered, but the scenario expects 0%"},
	} {
		v := verdict.Verdict{Property: "p", Status: c.status, Exercised: 1}
		if c.change != nil {
			c.change(&v)
		}
		v.Expect(c.expected)
		if got := render.English(v.Line()); got != c.want {
			t.Errorf("%s\nwant %s", got, c.want)
		}
	}
}
