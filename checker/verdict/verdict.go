// Package verdict defines the result of checking one property. The checkers of invariants and
// histories and the model checker all produce a [Verdict]; commands, reports and the stepper
// show it.
package verdict

import "quorumlab/protocols/i18n"

// Status is the outcome of checking a property.
type Status string

// The possible outcomes of checking a property that must always hold.
const (
	// Holds means that the run exercised the property and did not violate it.
	Holds Status = "holds"
	// Violated means that the run violated the property.
	Violated Status = "violated"
	// Vacuous means that nothing in the run could have violated the property.
	Vacuous Status = "vacuous"
	// Unknown means that the run did not show enough to decide the property, or that the checker
	// reached the limit of its search.
	Unknown Status = "unknown"
)

// The possible outcomes of a reachability check, in which the model checker looks for a state that
// satisfies some condition (explore.Sometimes).
const (
	// Reachable means that the model checker reached a state that satisfies the condition it was
	// looking for.
	Reachable Status = "reachable"
	// Unreachable means that no state that the model checker can reach satisfies the condition it
	// was looking for.
	Unreachable Status = "unreachable"
)

// Verdict is the status of one property in one run, together with what the scenario expected.
type Verdict struct {
	// Run names the run that the verdict is about. A scenario can have several runs.
	Run string `json:"run"`
	// Property is the name of the property, such as "linearizable".
	Property string `json:"property"`
	// Subject distinguishes several verdicts on one property, such as the availability of each
	// side of a partition. It is "" if there is only one.
	Subject string `json:"subject,omitempty"`
	// Status says whether the property held, was violated, or could not be decided.
	Status Status `json:"status"`
	// Expected is what the scenario expects: "holds", "violated" or "any". It is "" if there is no
	// expectation, as in a run that a user has changed interactively.
	Expected string `json:"expected"`
	// AsExpected is true if Status meets the expectation.
	AsExpected bool `json:"as_expected"`
	// Measured states the measured value in words, if the verdict is on a measurement such as
	// latency.
	Measured i18n.Message `json:"measured,omitzero"`
	// Bound states in words the range that the measured value had to lie in, such as "at least 4s".
	Bound i18n.Message `json:"bound,omitzero"`
	// Detail explains the violation, naming nodes, slots and values, or says why the status is
	// Unknown. It is empty if the property holds.
	Detail i18n.Message `json:"detail,omitzero"`
	// Step is the number of the simulator step at which the property was violated, or 0 if there is
	// none.
	Step uint64 `json:"step,omitempty"`
	// Operation is the ID of the client operation that violated a property of the history, such as
	// linearizability, or 0 if there is none.
	Operation int `json:"operation,omitempty"`
	// Exercised counts how often the check had something to examine in the run. If it is 0, the
	// property holds only vacuously.
	Exercised uint64 `json:"exercised"`
	// Invariant is true if the property is one of the protocol's invariants.
	Invariant bool `json:"-"`
	// Named is true if the scenario file explicitly lists this property or measurement in its
	// `expect` section.
	Named bool `json:"named,omitempty"`
}

// IsVacuous reports whether nothing in the run could have violated the property.
func (v Verdict) IsVacuous() bool { return v.Exercised == 0 }

// Expect records which result the scenario expects ("holds", "violated" or "any"), and whether the
// verdict meets it. If the property holds but nothing in the run could have violated it, the status
// becomes Vacuous, which still counts as "holds".
func (v *Verdict) Expect(expected string) {
	if v.Status == Holds && v.IsVacuous() {
		v.Status = Vacuous
	}
	v.Expected = expected
	v.AsExpected = expected == "any" || expected == string(v.Status) || expected == string(Holds) && v.Status == Vacuous
}

// Fails reports whether the property is violated although the scenario did not expect that, or a
// measurement is outside the range that the scenario expects.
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

// IsFeatured reports whether the command-line output shows the verdict by default. It does if the
// scenario explicitly mentions the property, or if the result is unexpected.
func (v Verdict) IsFeatured() bool { return v.Named || !v.AsExpected }
