// Package verdict has the one form in which a judgement of a run is passed on:
// from the judges (invariants, histories, the explorer) to the commands, the
// stepper, reports and traces. It imports nothing.
package verdict

// Status is the result of checking a property.
type Status string

// The judgements.
const (
	Holds    Status = "holds"
	Violated Status = "violated"
	// Vacuous: nothing in the run could have violated it.
	Vacuous Status = "untested"
	// Unknown: the run did not show enough to tell, or a bound was met first.
	Unknown Status = "unknown"
)

// The judgements of what must be reachable in a model (explore.Sometimes).
const (
	Reachable   Status = "reached"
	Unreachable Status = "missed" // by every reachable state
)

// Verdict is the judgement of one property of one run, together with what was expected of
// it.
type Verdict struct {
	Run      string `json:"run"`
	Property string `json:"property"`
	// Subject tells apart verdicts of one property, such as the side and the
	// operation of an availability; else "".
	Subject    string `json:"subject,omitempty"`
	Status     Status `json:"verdict"`
	Expected   string `json:"expected"` // holds, violated or any
	AsExpected bool   `json:"as_expected"`
	// Measured says in a sentence what was measured or counted, in verdicts on figures,
	// and Wanted what was expected of it: a bound.
	Measured string `json:"fact,omitempty"`
	Bound    string `json:"wanted,omitempty"`
	// Detail says in a sentence what violates the property, naming nodes, slots
	// and values, or why it is unknown; "" if it holds.
	Detail string `json:"witness"`
	// Step is the number of the step at which it was violated, 0 if none.
	Step uint64 `json:"step,omitempty"`
	// Operation is the number of the client operation that violated it, in verdicts on
	// histories; 0 if none.
	Operation int `json:"operation,omitempty"`
	// Exercised counts how often the property was put to the test.
	Exercised uint64 `json:"checked"`
	// Invariant: it is one of the protocol's invariants.
	Invariant bool `json:"-"`
}

// IsVacuous reports whether nothing in the run could have violated the property.
func (v Verdict) IsVacuous() bool { return v.Exercised == 0 }

// Expect says what was expected of the property: that it holds or is violated, or any. One
// that holds only because nothing put it to the test is untested, and that is as expected,
// too.
func (v *Verdict) Expect(expected string) {
	if v.Status == Holds && v.IsVacuous() {
		v.Status = Vacuous
	}
	v.Expected = expected
	v.AsExpected = expected == "any" || expected == string(v.Status) || expected == string(Holds) && v.Status == Vacuous
}

// Fails reports whether the property is unexpectedly violated, or a figure is not what was
// expected.
func (v Verdict) Fails() bool {
	return !v.AsExpected && (v.Status == Violated || v.Status == Holds && v.Bound != "")
}
