package verdict_test

import (
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/sim/render/rendertest"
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
		{holds, holds, nil, `<verdict.line Symbol=✓ Property=p Text=<verdict.as-expected Text=<verdict.status.holds>>>`},
		{violated, violated, nil, `<verdict.line Symbol=✗ Property=p Text=<verdict.expected-violation Text=<verdict.status.violated>>>`},
		{
			violated, holds, func(v *verdict.Verdict) { v.Detail, v.Step = i18n.Plain("n1 forgot x"), 7 },
			`<verdict.line Symbol=✗ Property=p ` +
				`Text=<verdict.at-step Step=7 Text=<verdict.with-detail Detail=n1 forgot x Text=<verdict.should-hold ` +
				`Text=<verdict.status.violated>>>>>`,
		},
		{holds, violated, nil, `<verdict.line Symbol=! Property=p Text=<verdict.missing-violation Text=<verdict.status.holds>>>`},
		{holds, open, nil, `<verdict.line Symbol=✓ Property=p Text=<verdict.not-required Text=<verdict.status.holds>>>`},
		{violated, open, nil, `<verdict.line Symbol=✗ Property=p Text=<verdict.not-required Text=<verdict.status.violated>>>`},
		{
			unknown, holds, func(v *verdict.Verdict) { v.Detail = i18n.Plain("the search was not over") },
			`<verdict.line Symbol=\? Property=p ` +
				`Text=<verdict.with-detail Detail=the search was not over Text=<verdict.should-hold Text=<verdict.status.unknown>>>>`,
		},
		{
			holds, holds, func(v *verdict.Verdict) { v.Exercised = 0 },
			`<verdict.line Symbol=– Property=p Text=<verdict.status.vacuous>>`,
		},
		{
			holds, violated, func(v *verdict.Verdict) { v.Exercised = 0 },
			`<verdict.line Symbol=– Property=p Text=<verdict.missing-violation Text=<verdict.status.vacuous>>>`,
		},
		{violated, "", nil, `<verdict.line Symbol=✗ Property=p Text=<verdict.status.violated>>`}, // A user changed the run, so nothing is expected.
		{
			violated, violated, func(v *verdict.Verdict) { v.Measured, v.Bound = i18n.Plain("nobody was answered"), i18n.Plain("0%") },
			`<verdict.measurement-line Symbol=✗ Text=<verdict.expected-violation Text=nobody was answered>>`,
		},
		{
			violated, holds, func(v *verdict.Verdict) { v.Measured, v.Bound = i18n.Plain("nobody was answered"), i18n.Plain("100%") },
			`<verdict.measurement-line Symbol=✗ Text=<verdict.outside-bound Text=nobody was answered Bound=100%>>`,
		},
		{
			holds, violated, func(v *verdict.Verdict) { v.Measured, v.Bound = i18n.Plain("all were answered"), i18n.Plain("0%") },
			`<verdict.measurement-line Symbol=! Text=<verdict.outside-bound Text=all were answered Bound=0%>>`,
		},
	} {
		v := verdict.Verdict{Property: "p", Status: c.status, Exercised: 1}
		if c.change != nil {
			c.change(&v)
		}
		v.Expect(c.expected)
		if got := v.Line(); !rendertest.Says(got, "^"+c.want+"$") {
			t.Errorf("%s\nwant %s", got, c.want)
		}
	}
}
