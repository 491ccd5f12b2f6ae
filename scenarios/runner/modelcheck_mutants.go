package runner

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
)

// MutantCheck is the result of model-checking a protocol with a deliberately planted bug (a
// mutant), within the search bounds that are known to expose the bug.
type MutantCheck struct {
	// Mutant is the name of the mutant.
	Mutant string `json:"mutant"`
	// Protocol is the name of the protocol into which the mutant's bug was planted.
	Protocol string `json:"protocol"`
	// Parameters holds the settings of the check that differ from the protocol's defaults.
	Parameters map[string]string `json:"parameters,omitempty"`
	// Violates is the property that the search found violated, or "" if it found no violation.
	Violates string `json:"violates,omitempty"`
	// Bound names the limit that ended the search before it found a violation, or is "".
	Bound string `json:"bound,omitempty"`
	// Length is the number of steps in the counterexample.
	Length int `json:"length,omitempty"`
	// Distinct is the number of distinct states that the search reached.
	Distinct uint64 `json:"distinct,omitempty"`
	// Generated is the number of states that the search generated, including duplicates.
	Generated uint64 `json:"generated,omitempty"`
	// Seconds is the wall-clock duration of the search.
	Seconds float64 `json:"seconds,omitempty"`
	// DefaultModel names the model of the protocol's default check that was searched. It is "" if the bug is
	// beyond the default check, and the search had bounds or a start state of its own.
	DefaultModel string `json:"default_model,omitempty"`
	// Control is the result of the same search without the bug.
	Control *ControlCheck `json:"control,omitempty"`
}

// ControlCheck is the result of repeating the search for a planted bug with the same bounds but
// without the bug. It shows that the violation is due to the bug and not to the bounds.
type ControlCheck struct {
	// Distinct is the number of distinct states that the search reached.
	Distinct uint64 `json:"distinct"`
	// Generated is the number of states that the search generated, including duplicates.
	Generated uint64 `json:"generated"`
	// Depth is the number of levels that the breadth-first search reached.
	Depth int `json:"depth"`
	// Seconds is the wall-clock duration of the search.
	Seconds float64 `json:"seconds"`
	// Complete is true if the search reached every state.
	Complete bool `json:"complete"`
	// Violated lists the violated properties. It should be empty.
	Violated []string `json:"violated"`
}

// Verdict says whether the model checker passed the test of finding a deliberately planted bug. It
// returns Holds if the search found the bug, and the same search without the bug found no
// violation. It returns Unknown if a limit ended the search before it found the bug, and Violated
// otherwise.
func (c *MutantCheck) Verdict() verdict.Status {
	switch {
	case len(c.Control.Violated) > 0, c.Violates == "" && c.Bound == "":
		return verdict.Violated
	case c.Violates != "":
		return verdict.Holds
	}
	return verdict.Unknown
}

// maxControlStates is the default limit on the number of states in a control search. When the model
// checker is tested on a deliberately planted bug, the control search repeats the check without the
// bug, to show that the correct protocol passes.
const maxControlStates = 5_000_000

// MutantsOf returns the known bugs (mutants) of the named protocols, or of all protocols if none is
// named. The model checker should find those without a Check.SkipReason.
func (r *Runner) MutantsOf(names ...string) []protocols.Mutant {
	return slices.DeleteFunc(r.Catalog.Mutants(), func(m protocols.Mutant) bool {
		return len(names) > 0 && !slices.Contains(names, m.CheckedProtocol())
	})
}

// CheckMutants tests whether the model checker finds each of the given known bugs (mutants), and
// finds no violation within the same bounds without the bug. If progress is not nil, it is called
// with each mutant's index before that mutant is checked. If ctx ends or a check fails, CheckMutants
// returns the results so far together with the error.
func (r *Runner) CheckMutants(ctx context.Context, mutants []protocols.Mutant, options explore.Options, progress func(index int)) ([]*MutantCheck, error) {
	options.Workers = cmp.Or(options.Workers, runtime.GOMAXPROCS(0))
	results, controlCache := []*MutantCheck{}, map[string]*ControlCheck{}
	for i := range mutants {
		if progress != nil {
			progress(i)
		}
		result, err := r.checkMutant(ctx, &mutants[i], options, controlCache)
		if err != nil {
			return results, err
		}
		results = append(results, result)
	}
	return results, nil
}

// checkMutant model-checks a protocol with the planted bug m until it finds a violation. As a
// control experiment, it then repeats the search without the bug. controlCache stores the results of
// such searches, so that bugs with equal search bounds share one. checkMutant returns an error if
// ctx ends, or if the simulator cannot repeat a counterexample.
func (r *Runner) checkMutant(ctx context.Context, m *protocols.Mutant, options explore.Options, controlCache map[string]*ControlCheck) (*MutantCheck, error) {
	e := &MutantCheck{Mutant: m.Name, Protocol: m.CheckedProtocol(), Parameters: m.Check.Bounds, DefaultModel: m.Check.DefaultModel}
	options.StopAtViolation = true
	model, result, err := r.searchMutant(ctx, *m, options)
	if err != nil {
		return nil, err
	}
	e.Distinct, e.Generated, e.Seconds = result.Distinct, result.Generated, result.Elapsed.Seconds()
	for _, f := range result.Findings {
		if f.Verdict == verdict.Violated && (e.Violates == "" || f.Property.Name == m.Check.Violates) {
			e.Violates, e.Length = f.Property.Name, len(f.Path.Steps)
		}
	}
	if e.Violates == "" {
		e.Bound = string(result.Bound)
	}
	if err := ReplayFindings(model, result); err != nil {
		return nil, err
	}
	if e.DefaultModel != "" { // The default check covers the rest of that model.
		options.MaxDepth = e.Length + 1
	}
	key := fmt.Sprint(m.CheckedProtocol(), m.Check.Bounds, m.Check.Scenario, e.DefaultModel, options.MaxDepth)
	if e.Control = controlCache[key]; e.Control != nil {
		return e, nil
	}
	if options.StopAtViolation = false; options.MaxStates == 0 {
		options.MaxStates = maxControlStates
	}
	withoutBug := *m
	withoutBug.Wrap = nil
	if _, result, err = r.searchMutant(ctx, withoutBug, options); err != nil {
		return nil, err
	}
	e.Control = &ControlCheck{
		Distinct: result.Distinct, Generated: result.Generated, Depth: result.Depth, Seconds: result.Elapsed.Seconds(),
		Complete: result.IsComplete(), Violated: result.FailedProperties(),
	}
	controlCache[key] = e.Control
	return e, nil
}

// searchMutant runs the model checker with the search bounds that expose the known bug m. The bug
// itself is planted unless m.Wrap is nil.
func (r *Runner) searchMutant(ctx context.Context, m protocols.Mutant, options explore.Options) (explore.Model, *explore.Result, error) {
	protocol, err := r.Catalog.Lookup(m.CheckedProtocol())
	if err != nil {
		return nil, nil, err
	}
	entry, err := r.protocolModel(protocol, m)
	if err != nil {
		return nil, nil, err
	}
	model, _, err := entry.Build(nil)
	if err != nil {
		return nil, nil, err
	}
	result, err := explore.Run(ctx, model, options)
	if err == nil && result.Bound == explore.Interrupted {
		err = ctx.Err()
	}
	return model, result, err
}

// ReplayError reports that the simulator could not repeat a path that the model checker found. The
// model and the simulator then disagree, which is a bug in quorumlab.
type ReplayError struct {
	// Property is the name of the property that the path violates or reaches.
	Property string
	// Err describes the disagreement.
	Err error
}

// Error names the property and says how the model checker and the simulator disagree.
func (e *ReplayError) Error() string {
	return fmt.Sprintf("replaying the path for %s: %v", e.Property, e.Err)
}

// Unwrap returns e.Err.
func (e *ReplayError) Unwrap() error { return e.Err }

// ReplayFindings repeats in the simulator each path that the model checker reported in r, such as a
// counterexample. It does nothing unless model consists of real protocol nodes. Any error is a
// *ReplayError.
func ReplayFindings(model explore.Model, r *explore.Result) error {
	cluster, ok := model.(*nodes.Model)
	if !ok {
		return nil
	}
	for _, f := range r.Findings {
		if f.Path == nil {
			continue
		}
		if err := cluster.Replay(f.Path); err != nil {
			return &ReplayError{f.Property.Name, err}
		}
	}
	return nil
}
