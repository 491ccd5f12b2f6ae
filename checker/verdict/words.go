package verdict

import (
	"cmp"
	"fmt"
)

// The glyphs that precede verdicts, so that no colour is needed to tell them apart. Like
// the words, they describe the property, not the scenario.
const (
	GlyphHolds    = "✓"
	GlyphViolated = "✗"
	GlyphUnknown  = "?"
	GlyphUntested = "–"
	// GlyphUnexpected: it holds, where a violation was expected.
	GlyphUnexpected = "!"
)

// Glyph returns the symbol shown before a judgement.
func (j Judgement) Glyph() string {
	switch j {
	case Holds, Reached:
		return GlyphHolds
	case Violated, Missed:
		return GlyphViolated
	case Untested:
		return GlyphUntested
	}
	return GlyphUnknown
}

// Glyph returns the symbol shown before the verdict.
func (v Verdict) Glyph() string {
	if v.Verdict == Holds && v.Expected != "" && !v.AsExpected {
		return GlyphUnexpected
	}
	return v.Verdict.Glyph()
}

// Words says what became of the property, for people.
func (j Judgement) Words() string {
	if j == Untested {
		return "not put to the test"
	}
	return string(j)
}

// Words says what happened, then whether it was expected, and why. Everything that
// shows a verdict to people uses these words.
func (v Verdict) Words() string {
	text := cmp.Or(v.Fact, v.Verdict.Words()) + v.expectation()
	if v.Witness != "" {
		text += " — " + v.Witness
	}
	if v.Verdict == Violated && v.Step > 0 {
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
	case v.AsExpected && v.Verdict == Untested:
		return ""
	case v.AsExpected:
		return ", as expected"
	case v.Wanted != "":
		return ", but expected was " + v.Wanted
	case violated:
		return ", but this run is meant to show a violation"
	}
	return ", but it should hold"
}

// Line returns the verdict as one line: glyph, property, words. A fact speaks for
// itself.
func (v Verdict) Line() string {
	if v.Fact != "" {
		return v.Glyph() + " " + v.Words()
	}
	return v.Glyph() + " " + v.Property + ": " + v.Words()
}
