package stepper

import (
	"cmp"
	"fmt"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/scenarios/runner"
	"quorumlab/sim/render"
)

// State is the status of a property at a step.
type State string

// The states.
const (
	Holds    State = "holds"    // so far
	Violated State = "violated" // at this step, or before
	Open     State = "open"     // nobody can tell yet, or at all
)

// Property is the status of a property at the current step and at the end.
type Property struct {
	verdict.Verdict
	State State
	// First is the step at which it is violated, 0 if it is not.
	First int
	// Known: the verdict is reached at the current step, and nothing changes it.
	Known bool
}

// Line describes the property's status, in the verdict's words once that is known.
func (p Property) Line() string {
	name := p.Property
	if p.Subject != "" {
		name += " (" + p.Subject + ")"
	}
	switch {
	case p.Known:
		return render.English(p.Verdict.Line())
	case p.State == Open:
		return "· " + name + ": open until the run is over"
	case p.First > 0:
		return fmt.Sprintf("%s %s: holds so far; step %d violates it", verdict.SymbolHolds, name, p.First)
	}
	return verdict.SymbolHolds + " " + name + ": holds"
}

// Properties returns the status of all properties after a step, in the order in which they
// were judged; none until the line is judged. The scenario's expectations are given only
// for the run as planned.
func (l *Line) Properties(step int) []Property {
	if l.result == nil {
		return nil
	}
	all := make([]Property, 0, len(l.result.Verdicts))
	for _, v := range l.result.Verdicts {
		if len(l.Interventions) > 0 {
			if v.Property == runner.Happens { // it was expected only of the run as planned
				continue
			}
			if !v.Measured.IsZero() && !v.AsExpected && v.Property != runner.AvailableAs { // a time is judged by the bound that the scenario sets
				v.Status = map[bool]verdict.Status{true: verdict.Holds, false: verdict.Violated}[v.Expected == string(verdict.Violated)]
			}
			v.Expected, v.AsExpected = "", true
		}
		first := l.first(&v)
		state := stateOf(&v, first, step, l.Len())
		all = append(all, Property{Verdict: v, First: first, State: state, Known: state == Violated || step >= l.Len()})
	}
	return all
}

// first returns the step at which a property is violated. Unanswered requests, long waits and
// locks in doubt are shown while the outage that causes them still lasts; other properties of
// the whole run are violated at its end.
func (l *Line) first(v *verdict.Verdict) int {
	switch {
	case v.Status != verdict.Violated:
		return 0
	case v.Step > 0 && int(v.Step) <= l.Len():
		return int(v.Step)
	case v.Property == runner.AvailableAs || v.Property == runner.WaitsAs || v.Property == runner.InDoubtAs:
		return l.lastBroken()
	}
	return l.Len()
}

func stateOf(v *verdict.Verdict, first, step, last int) State {
	switch {
	case v.Status == verdict.Violated && step >= first:
		return Violated
	case v.Status == verdict.Unknown:
		return Open
	case v.Invariant || v.Property == runner.Linearizable || v.Property == runner.NoFailure || step >= last:
		return Holds
	}
	return Open // it depends on the whole run
}

// Violations returns what is violated on the line, the earliest first.
func (l *Line) Violations() []Property {
	all := slices.DeleteFunc(l.Properties(l.Len()), func(p Property) bool { return p.State != Violated })
	slices.SortStableFunc(all, func(a, b Property) int { return cmp.Compare(a.First, b.First) })
	return all
}
