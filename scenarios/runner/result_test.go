package runner

import (
	"testing"

	"quorumlab/checker/verdict"
)

func TestPassedAndInconclusive(t *testing.T) {
	is := func(j verdict.Status, asExpected bool) verdict.Verdict {
		return verdict.Verdict{Status: j, AsExpected: asExpected}
	}
	tests := []struct {
		verdicts           []verdict.Verdict
		held, inconclusive bool
	}{
		{nil, true, false},
		{[]verdict.Verdict{is(verdict.Holds, true), is(verdict.Violated, true), is(verdict.Unknown, true)}, true, false},
		{[]verdict.Verdict{is(verdict.Unknown, false)}, true, true},
		{[]verdict.Verdict{is(verdict.Holds, false)}, false, false},
		{[]verdict.Verdict{is(verdict.Violated, false), is(verdict.Unknown, false)}, false, true},
	}
	for _, test := range tests {
		r := Report{Verdicts: test.verdicts}
		if r.Passed() != test.held || r.Inconclusive() != test.inconclusive {
			t.Errorf("%+v: held %t, inconclusive %t", test.verdicts, r.Passed(), r.Inconclusive())
		}
	}
}
