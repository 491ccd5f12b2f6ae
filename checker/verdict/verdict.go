// Package verdict defines the result of checking one property. The checkers of invariants and
// histories and the model checker all produce a [Verdict]; commands, reports and the stepper
// show it.
package verdict

import "quorumlab/protocols/i18n"

// Status is the outcome of checking a property.
type Status string

// The statuses of a property that must always hold.
const (
	// Holds means that the run exercised the property and did not violate it.
	Holds Status = "holds"
	// Violated means that the run violated the property.
	Violated Status = "violated"
	// Vacuous means that nothing in the run could have violated the property.
	Vacuous Status = "vacuous"
	// Unknown means that the run did not show enough to decide, or that the checker reached a bound.
	Unknown Status = "unknown"
)

// The statuses of a condition that some state of a model must satisfy (explore.Sometimes).
const (
	// Reachable means that a reachable state satisfies the condition.
	Reachable Status = "reachable"
	// Unreachable means that no reachable state of the model satisfies the condition.
	Unreachable Status = "unreachable"
)

// Verdict is the status of one property in one run, together with what the scenario expected.
type Verdict struct {
	// Run is the name of the run within its scenario.
	Run string `json:"run"`
	// Property is the name of the property, such as "linearizable".
	Property string `json:"property"`
	// Subject distinguishes several verdicts on one property, such as the availability of each
	// side of a partition. It is "" if there is only one.
	Subject string `json:"subject,omitempty"`
	// Status is the outcome of the check.
	Status Status `json:"status"`
	// Expected is what the scenario expects: "holds", "violated" or "any". It is "" if there is no
	// expectation, as in a run that a user has changed interactively.
	Expected string `json:"expected"`
	// AsExpected is true if Status meets the expectation.
	AsExpected bool `json:"as_expected"`
	// Measured states the measured value, if the property is a bound on a measurement.
	Measured i18n.Message `json:"measured,omitzero"`
	// Bound states in words the range that the measured value had to lie in, such as "at least 4s".
	Bound i18n.Message `json:"bound,omitzero"`
	// Detail explains the violation, naming nodes, slots and values, or says why the status is
	// Unknown. It is empty if the property holds.
	Detail i18n.Message `json:"detail,omitzero"`
	// Step is the number of the step that violated the property, or 0.
	Step uint64 `json:"step,omitempty"`
	// Operation is the number of the client operation that violated a property of the history, or 0.
	Operation int `json:"operation,omitempty"`
	// Exercised counts the occasions on which the run could have violated the property.
	Exercised uint64 `json:"exercised"`
	// Invariant is true if the property is one of the protocol's invariants.
	Invariant bool `json:"-"`
	// Named is true if the scenario names the property or the bound under `expect`.
	Named bool `json:"named,omitempty"`
}

// IsVacuous reports whether nothing in the run could have violated the property.
func (v Verdict) IsVacuous() bool { return v.Exercised == 0 }

// Expect records the expectation ("holds", "violated" or "any") and sets AsExpected. A property
// that holds without having been exercised becomes Vacuous, which meets the expectation "holds".
func (v *Verdict) Expect(expected string) {
	if v.Status == Holds && v.IsVacuous() {
		v.Status = Vacuous
	}
	v.Expected = expected
	v.AsExpected = expected == "any" || expected == string(v.Status) || expected == string(Holds) && v.Status == Vacuous
}

// Fails reports whether the property is unexpectedly violated, or a measurement is outside its bound.
func (v Verdict) Fails() bool {
	return !v.AsExpected && (v.Status == Violated || v.Status == Holds && !v.Bound.IsZero())
}

// Steps returns the numbers of the simulator steps that a violation refers to: those that its
// explanation mentions, followed by the violating step itself.
func (v Verdict) Steps() []uint64 {
	if v.Status != Violated {
		return nil
	}
	steps := v.Detail.Steps()
	if v.Step > 0 {
		steps = append(steps, v.Step)
	}
	return steps
}

// IsFeatured reports whether commands show the verdict by default. They do if the scenario
// explicitly mentions its property, or if the result is unexpected.
func (v Verdict) IsFeatured() bool { return v.Named || !v.AsExpected }
