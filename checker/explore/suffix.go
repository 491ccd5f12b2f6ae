package explore

import (
	"context"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// SuffixSimulator is a model with properties that only a simulation with a clock can check, such as
// "a write reaches every replica within a second". After the search, the model replays the path to
// each state with no message in flight, and lets a simulation run on from there. That continuation
// is called the suffix, and these properties are checked on it.
type SuffixSimulator interface {
	Model
	// MaxSuffixes returns the maximum number of paths to continue with a simulated run.
	MaxSuffixes() int
	// IsQuiescent reports whether nothing is in flight in a state, given the steps that are enabled
	// in it.
	IsQuiescent(steps []Label) bool
	// SimulateSuffix replays path in a simulator, lets the simulation run on to its end, and
	// returns the verdicts on the whole run.
	SimulateSuffix(ctx context.Context, path *Path) ([]verdict.Verdict, error)
}

// checkSuffixes checks the properties that need a simulation with a clock, such as "a write reaches
// every replica within a second", and updates their verdicts in r. It runs a simulation onward from
// each reachable state with no message in flight. It visits these states breadth first, so the path
// before a violation is a shortest one.
func (r *Result) checkSuffixes(ctx context.Context, model Model, o *Options) error {
	open := func(f Finding) bool { return f.Property.CheckedOnSuffixes && f.Verdict != verdict.Violated }
	m, hasSuffixes := model.(SuffixSimulator)
	if !hasSuffixes || r.Bound == StoppedAtViolation {
		return nil
	}
	g := newStateGraph(m)
	for at := uint32(0); int(at) < g.count() && slices.ContainsFunc(r.Findings, open); at++ {
		next, labels := g.stepper.Successors(g.state(at))
		isQuiescent := m.IsQuiescent(labels)
		r.SuffixesTruncated = isQuiescent && r.Suffixes >= m.MaxSuffixes() || !r.IsComplete() && uint64(at) >= r.Distinct ||
			o.MaxMemory > 0 && g.bytes()+m.Bytes() > o.MaxMemory || ctx.Err() != nil
		if r.SuffixesTruncated {
			break
		}
		for i, state := range next {
			g.addState(state, at, labels[i])
		}
		if !isQuiescent {
			continue
		}
		if err := r.checkSuffix(ctx, m, g.pathTo(at)); err != nil && ctx.Err() == nil {
			return err
		}
	}
	if ctx.Err() != nil {
		r.Bound, r.SuffixesTruncated = Interrupted, true
	}
	for i, f := range r.Findings {
		if open(f) && r.SuffixesTruncated {
			r.Findings[i].Verdict = verdict.Unknown
		}
	}
	return nil
}

// checkSuffix checks the properties that need a clock, such as availability, which the model
// checker cannot check itself. It has the simulator m continue the run from the last state of the
// given path, and merges the resulting verdicts into r.
func (r *Result) checkSuffix(ctx context.Context, m SuffixSimulator, path *Path) error {
	verdicts, err := m.SimulateSuffix(ctx, path)
	r.Suffixes++
	for _, v := range verdicts {
		switch f := &r.Findings[PropertyIndex(m, v.Property)]; {
		case f.Verdict == verdict.Violated:
		case v.Status == verdict.Violated:
			f.Verdict, f.Path = verdict.Violated, path
		case f.Verdict == verdict.Vacuous && v.Status == verdict.Holds && !v.IsVacuous():
			f.Verdict = verdict.Holds
		}
	}
	return err
}

// SuffixViolation runs a simulation onward from the end of a path that the model checker explored,
// and describes how it violates the named property. It returns the zero Message if the property is
// not violated, or if the model runs no simulation from this path.
func SuffixViolation(model Model, path *Path, property string) i18n.Message {
	m, hasSuffixes := model.(SuffixSimulator)
	if !hasSuffixes || m.MaxSuffixes() == 0 {
		return i18n.Message{}
	}
	if _, labels := NewStepper(m).Successors(path.States[len(path.Steps)]); !m.IsQuiescent(labels) {
		return i18n.Message{}
	}
	verdicts, _ := m.SimulateSuffix(context.Background(), path) // A suffix that cannot be simulated violates nothing.
	for _, v := range verdicts {
		if v.Property == property && v.Status == verdict.Violated {
			return v.Detail
		}
	}
	return i18n.Message{}
}
