package stepper

import (
	"cmp"
	"fmt"
	"slices"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

// PropertyState is the status of a property at a step.
type PropertyState string

// The states.
const (
	Holds    PropertyState = "holds"    // so far
	Violated PropertyState = "violated" // at this step, or before
	Open     PropertyState = "open"     // nobody can tell yet, or at all
)

// PropertyProgress is the status of a property at the current step and at the end.
type PropertyProgress struct {
	verdict.Verdict
	State PropertyState
	// ViolatedAt is the step at which it is violated, 0 if it is not.
	ViolatedAt int
	// IsFinal: the verdict is reached at the current step, and nothing changes it.
	IsFinal bool
}

// Line describes the property's status, in the verdict's words once that is known.
func (p PropertyProgress) Line() string {
	name := p.Property
	if p.Subject != "" {
		name += " (" + p.Subject + ")"
	}
	switch {
	case p.IsFinal:
		return render.English(p.Verdict.Line())
	case p.State == Open:
		return "· " + name + ": open until the run is over"
	case p.ViolatedAt > 0:
		return fmt.Sprintf("%s %s: holds so far; step %d violates it", verdict.SymbolHolds, name, p.ViolatedAt)
	}
	return verdict.SymbolHolds + " " + name + ": holds"
}

// Properties returns the status of all properties after a step, in the order in which they
// were judged; none until the line is judged. The scenario's expectations are given only
// for the run as planned.
func (l *Branch) Properties(step int) []PropertyProgress {
	if l.result == nil {
		return nil
	}
	all := make([]PropertyProgress, 0, len(l.result.Verdicts))
	for _, v := range l.result.Verdicts {
		if len(l.Interventions) > 0 {
			if v.Property == property.Happens { // it was expected only of the run as planned
				continue
			}
			if !v.Measured.IsZero() && !v.AsExpected && v.Property != property.Availability { // a time is judged by the bound that the scenario sets
				v.Status = map[bool]verdict.Status{true: verdict.Holds, false: verdict.Violated}[v.Expected == string(verdict.Violated)]
			}
			v.Expected, v.AsExpected = "", true
		}
		first := l.first(&v)
		state := stateOf(&v, first, step, l.Len())
		all = append(all, PropertyProgress{Verdict: v, ViolatedAt: first, State: state, IsFinal: state == Violated || step >= l.Len()})
	}
	return all
}

// first returns the step at which a property is violated. Unanswered requests, long waits and
// locks in doubt are shown while the outage that causes them still lasts; other properties of
// the whole run are violated at its end.
func (l *Branch) first(v *verdict.Verdict) int {
	switch {
	case v.Status != verdict.Violated:
		return 0
	case v.Step > 0 && int(v.Step) <= l.Len():
		return int(v.Step)
	case v.Property == property.Availability || v.Property == property.Waits || v.Property == property.InDoubt:
		return l.lastBroken()
	}
	return l.Len()
}

func stateOf(v *verdict.Verdict, first, step, last int) PropertyState {
	switch {
	case v.Status == verdict.Violated && step >= first:
		return Violated
	case v.Status == verdict.Unknown:
		return Open
	case v.Invariant || v.Property == property.Linearizable || v.Property == property.NoFailure || step >= last:
		return Holds
	}
	return Open // it depends on the whole run
}

// Violations returns what is violated on the line, the earliest first.
func (l *Branch) Violations() []PropertyProgress {
	all := slices.DeleteFunc(l.Properties(l.Len()), func(p PropertyProgress) bool { return p.State != Violated })
	slices.SortStableFunc(all, func(a, b PropertyProgress) int { return cmp.Compare(a.ViolatedAt, b.ViolatedAt) })
	return all
}
