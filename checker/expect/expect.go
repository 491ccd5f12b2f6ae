// Package expect defines what a run is expected to show: which properties hold, and which bounds
// its measurements satisfy. Package checker compares a recorded run with these expectations.
// They mirror the `expect` section of a scenario, but do not depend on the scenario language.
package expect

import (
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/property"
	"quorumlab/protocols"
)

// The results that can be expected of a property.
const (
	Holds    = "holds"
	Violated = "violated"
	// Any means that the property is checked and shown, but every result is accepted.
	Any = "any"
)

// Expectations lists what a run must show. The zero value expects the history to be linearizable
// and all invariants of the protocol to hold.
type Expectations struct {
	// Properties maps the name of a property or invariant to its expected result: Holds, Violated
	// or Any. Most properties other than linearizability and the invariants are checked only if
	// they are listed here.
	Properties map[string]string
	// Liveness is the time after the last fault within which an operation must succeed. If it is
	// positive, termination is checked.
	Liveness time.Duration
	// Availability bounds the shares of operations that succeed in time.
	Availability []Availability
	// Waits bounds the latency of client operations, and the time that updates take to reach the
	// nodes.
	Waits []Wait
	// InDoubt bounds the cost of blocking in an atomic commit protocol.
	InDoubt []InDoubt
	// Happens lists requirements on how often events occur, such as "at least one write succeeds".
	Happens []Condition
	// Sometimes lists events that are counted but need not occur in this run. When a scenario is
	// run with many random seeds, the events that never occurred are reported.
	Sometimes []Condition
	// Workload is the name of the Maelstrom workload that an external program serves, or "" if
	// the nodes are not an external program.
	Workload string
	// WorkloadSettleTime is how long after the last fault the workload's reads may still be stale.
	WorkloadSettleTime time.Duration
	// MaxSearchSteps bounds the search for a linearization, after which the verdict is unknown.
	// If it is 0, checker.DefaultMaxSearchSteps applies.
	MaxSearchSteps int
	// Waived is true if a user has changed the run by hand, so that the expectations no longer
	// apply. The same properties are then checked, but every result is accepted.
	Waived bool
}

// Names reports whether the scenario states an expected result for the given property.
func (e *Expectations) Names(property string) bool {
	_, listed := e.Properties[property]
	return listed
}

// HasBounds reports whether any measurement or event count is bounded.
func (e *Expectations) HasBounds() bool {
	return len(e.Availability)+len(e.Waits)+len(e.InDoubt)+len(e.Happens) > 0
}

// SafetyModels returns the names of the consistency models that can be checked on any prefix of
// the history: linearizability, and those of the session guarantees, sequential consistency and
// causal consistency that Properties lists. It returns nil if the workload has no registers.
func (e *Expectations) SafetyModels() []string {
	if e.Workload != "" && e.Workload != workloads.Registers {
		return nil
	}
	models := []string{property.Linearizable}
	optional := []string{
		string(history.ReadYourWrites), string(history.MonotonicReads), string(history.MonotonicWrites),
		string(history.WritesFollowReads), property.Sequential, property.Causal,
	}
	for _, model := range optional {
		if e.Names(model) {
			models = append(models, model)
		}
	}
	return models
}

// IsolationLevels returns the names of the isolation levels against which transactions are
// checked: those that Properties lists, and always the strictest.
func (e *Expectations) IsolationLevels() []string {
	var levels []string
	for _, level := range history.Levels() {
		if e.Names(level.Name) || level.Name == property.StrictestIsolation() {
			levels = append(levels, level.Name)
		}
	}
	return levels
}

// NoteKinds returns the kinds of node-reported event that these expectations count or time, and
// that a recording of the run must therefore keep.
func (e *Expectations) NoteKinds() map[protocols.NoteKind]bool {
	kinds := map[protocols.NoteKind]bool{}
	for _, conditions := range [][]Condition{e.Happens, e.Sometimes} {
		for _, c := range conditions {
			kinds[c.Note] = true
		}
	}
	for _, w := range e.Waits {
		kinds[w.Since], kinds[w.Until] = true, true
	}
	delete(kinds, "")
	return kinds
}
