package verdict

import "quorumlab/protocols/i18n"

// The symbols that are printed before verdicts, so that readers can tell them apart without colour.
// A symbol shows whether the property held, so an expected violation is still shown as a violation.
const (
	SymbolHolds    = "✓"
	SymbolViolated = "✗"
	SymbolUnknown  = "?"
	SymbolVacuous  = "–"
	// SymbolUnexpected marks a property that holds although a violation was expected.
	SymbolUnexpected = "!"
)

// Symbol returns the character, such as ✓ or ✗, that stands for the status in output.
func (s Status) Symbol() string {
	switch s {
	case Holds, Reachable:
		return SymbolHolds
	case Violated, Unreachable:
		return SymbolViolated
	case Vacuous:
		return SymbolVacuous
	}
	return SymbolUnknown
}

// Symbol returns the character, such as ✓ or ✗, that is printed before the verdict.
func (v Verdict) Symbol() string {
	if v.Status == Holds && v.Expected != "" && !v.AsExpected {
		return SymbolUnexpected
	}
	return v.Status.Symbol()
}

// Describe returns the status as a phrase, such as "not exercised".
func (s Status) Describe() i18n.Message { return i18n.Lookup("verdict.status."+string(s), string(s)) }

// Describe returns the verdict in words: its status or measured value, whether the scenario
// expected that, and the explanation of a violation.
func (v Verdict) Describe() i18n.Message {
	text := v.Measured
	if text.IsZero() {
		text = v.Status.Describe()
	}
	text = v.withExpectation(text)
	if !v.Detail.IsZero() {
		text = i18n.New("verdict.with-detail", "Text", text, "Detail", v.Detail)
	}
	if v.Status == Violated && v.Step > 0 {
		text = i18n.New("verdict.at-step", "Text", text, "Step", i18n.Step(v.Step))
	}
	return text
}

// withExpectation extends the given description of the verdict with a remark on whether the
// scenario expected this result.
func (v Verdict) withExpectation(text i18n.Message) i18n.Message {
	violationExpected := v.Expected == string(Violated)
	switch {
	case v.Expected == "":
		return text
	case v.AsExpected && violationExpected:
		return i18n.New("verdict.expected-violation", "Text", text)
	case v.AsExpected && v.Expected != string(Holds):
		return i18n.New("verdict.not-required", "Text", text)
	case v.AsExpected && v.Status == Vacuous:
		return text
	case v.AsExpected:
		return i18n.New("verdict.as-expected", "Text", text)
	case !v.Bound.IsZero():
		return i18n.New("verdict.outside-bound", "Text", text, "Bound", v.Bound)
	case violationExpected:
		return i18n.New("verdict.missing-violation", "Text", text)
	}
	return i18n.New("verdict.should-hold", "Text", text)
}

// Line returns the verdict as one line of output: a symbol such as ✓, the name of the property and
// the result in words. For a measurement it leaves out the name, which the result already contains.
func (v Verdict) Line() i18n.Message {
	if !v.Measured.IsZero() {
		return i18n.New("verdict.measurement-line", "Symbol", v.Symbol(), "Text", v.Describe())
	}
	return i18n.New("verdict.line", "Symbol", v.Symbol(), "Property", PropertyName(v.Property), "Text", v.Describe())
}

// PropertyName returns the display name of a checked property. In English that is the identifier
// that scenario files use. In other languages, textbook terms such as "linearizable" are
// translated.
func PropertyName(property string) i18n.Message {
	return i18n.Lookup("verdict.property."+property, property)
}
