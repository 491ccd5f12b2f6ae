package stepper

import (
	"cmp"
	"slices"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// PropertyState is what is known about a property at one step of a run.
type PropertyState string

// The states of a property.
const (
	Holds    PropertyState = "holds"    // The property has not been violated so far.
	Violated PropertyState = "violated" // The property was violated at this step or earlier.
	Open     PropertyState = "open"     // The property cannot be decided yet, or not at all.
)

// PropertyProgress is the verdict on a property at the end of a run, together with what is known
// about the property at the step that the user is viewing in the debugger.
type PropertyProgress struct {
	// Verdict is the checker's verdict on the whole run.
	verdict.Verdict
	// State is what is known about the property at the step being viewed.
	State PropertyState
	// ViolatedAt is the step at which the run violates the property, or 0 if it does not.
	ViolatedAt int
	// IsFinal is true if the verdict is already certain at the step being viewed.
	IsFinal bool
}

// Line returns one line for the user that says whether the property holds, is violated or is
// undecided at the viewed step of a run. If the final verdict is already certain at that step, the
// line gives that verdict.
func (p PropertyProgress) Line() i18n.Message {
	if p.IsFinal {
		return p.Verdict.Line()
	}
	name := i18n.New("stepper.property.name", "Property", verdict.PropertyName(p.Property), "Subject", expect.DescribePhrase(p.Subject))
	switch {
	case p.State == Open:
		return i18n.New("stepper.property.open", "Property", name)
	case p.ViolatedAt > 0:
		return i18n.New("stepper.property.holds-until", "Property", name, "Step", i18n.Step(p.ViolatedAt))
	}
	return i18n.New("stepper.property.holds", "Property", name)
}

// Properties returns, for each property, whether it holds, is violated or is undecided after the
// given step of this run. The properties are in the order of the run's verdicts. It returns nil
// until the run has been checked.
func (b *Branch) Properties(step int) []PropertyProgress {
	if b.result == nil {
		return nil
	}
	all := make([]PropertyProgress, 0, len(b.result.Verdicts))
	for _, v := range b.result.Verdicts {
		if v.Property == property.Timeline && v.Status != verdict.Violated {
			continue // It says nothing about the protocol.
		}
		first := b.violationStep(&v)
		state := stateOf(&v, first, step, b.Len())
		all = append(all, PropertyProgress{Verdict: v, ViolatedAt: first, State: state, IsFinal: state == Violated || step >= b.Len()})
	}
	return all
}

// violationStep returns the step of this run at which the debugger shows the violation that the
// verdict v reports, or 0 if v reports none. Some verdicts name no step. If such a verdict is about
// availability, latency or blocked transactions, the violation is shown at the end of the last
// outage. Otherwise it is shown at the end of the run.
func (b *Branch) violationStep(v *verdict.Verdict) int {
	switch {
	case v.Status != verdict.Violated:
		return 0
	case v.Step > 0 && int(v.Step) <= b.Len():
		return int(v.Step)
	case v.Property == property.Availability || v.Property == property.Waits || v.Property == property.InDoubt:
		return b.lastStepOfOutage()
	}
	return b.Len()
}

// stateOf returns whether a property holds, is violated or is undecided at one step of a run. v is
// the property's verdict on the whole run, violatedAt is the step of the violation if there is one,
// and lastStep is the run's final step.
func stateOf(v *verdict.Verdict, violatedAt, step, lastStep int) PropertyState {
	switch {
	case v.Status == verdict.Violated && step >= violatedAt:
		return Violated
	case v.Status == verdict.Unknown:
		return Open
	case v.Invariant || v.Property == property.Linearizable || v.Property == property.NoFailure || step >= lastStep:
		return Holds
	}
	return Open // The property depends on the whole run.
}

// Violations returns the properties that this run violates, the earliest first.
func (b *Branch) Violations() []PropertyProgress {
	all := slices.DeleteFunc(b.Properties(b.Len()), func(p PropertyProgress) bool { return p.State != Violated })
	slices.SortStableFunc(all, func(a, b PropertyProgress) int { return cmp.Compare(a.ViolatedAt, b.ViolatedAt) })
	return all
}
