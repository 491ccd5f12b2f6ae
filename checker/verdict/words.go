package verdict

import (
	"cmp"
	"fmt"
)

// The glyphs that precede verdicts, so that no colour is needed to tell them apart. Like
// the words, they describe the property, not the scenario.
const (
	SymbolHolds    = "✓"
	SymbolViolated = "✗"
	SymbolUnknown  = "?"
	SymbolVacuous  = "–"
	// SymbolUnexpected: it holds, where a violation was expected.
	SymbolUnexpected = "!"
)

// Symbol returns the symbol shown before a judgement.
func (j Status) Symbol() string {
	switch j {
	case Holds, Reachable:
		return SymbolHolds
	case Violated, Unreachable:
		return SymbolViolated
	case Vacuous:
		return SymbolVacuous
	}
	return SymbolUnknown
}

// Symbol returns the symbol shown before the verdict.
func (v Verdict) Symbol() string {
	if v.Status == Holds && v.Expected != "" && !v.AsExpected {
		return SymbolUnexpected
	}
	return v.Status.Symbol()
}

// Describe says what became of the property, for people.
func (j Status) Describe() string {
	if j == Vacuous {
		return "not put to the test"
	}
	return string(j)
}

// Describe says what happened, then whether it was expected, and why. Everything that
// shows a verdict to people uses these words.
func (v Verdict) Describe() string {
	text := cmp.Or(v.Measured, v.Status.Describe()) + v.expectation()
	if v.Detail != "" {
		text += " — " + v.Detail
	}
	if v.Status == Violated && v.Step > 0 {
		text += fmt.Sprintf(" (step %d)", v.Step)
	}
	return text
}

// expectation says whether the verdict is what the scenario expects.
func (v Verdict) expectation() string {
	violated := v.Expected == string(Violated)
	switch {
	case v.Expected == "": // of a run in which somebody acted nothing is expected
		return ""
	case v.AsExpected && violated:
		return ", as this run is meant to show"
	case v.AsExpected && v.Expected != string(Holds):
		return "; this run does not require it"
	case v.AsExpected && v.Status == Vacuous:
		return ""
	case v.AsExpected:
		return ", as expected"
	case v.Bound != "":
		return ", but expected was " + v.Bound
	case violated:
		return ", but this run is meant to show a violation"
	}
	return ", but it should hold"
}

// Line returns the verdict as one line: glyph, property, words. A fact speaks for
// itself.
func (v Verdict) Line() string {
	if v.Measured != "" {
		return v.Symbol() + " " + v.Describe()
	}
	return v.Symbol() + " " + v.Property + ": " + v.Describe()
}
