package explore

import (
	"context"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// SuffixSimulator is a model with properties that only a whole run in real time can show, such as
// "a change reaches everybody within a second". The states are searched for them, too; then
// from each quiet state the model plays a run on to its end, and judges that.
type SuffixSimulator interface {
	Model
	// MaxSuffixes returns the most runs to play on.
	MaxSuffixes() int
	// IsQuiescent reports whether nothing is under way in a state from which these steps lead.
	IsQuiescent(steps []Label) bool
	// SimulateSuffix plays a run on, and returns the verdicts at its end.
	SimulateSuffix(ctx context.Context, path *Path) ([]verdict.Verdict, error)
}

// judgeEndings adds the verdicts on the properties that are judged IsCheckedAtEnd. It visits the quiet
// states breadth first, so no violation has a shorter run before its ending.
func (r *Result) judgeEndings(ctx context.Context, model Model, o *Options) error {
	open := func(f Finding) bool { return f.Property.CheckedOnSuffixes && f.Verdict != verdict.Violated }
	m, ends := model.(SuffixSimulator)
	if !ends || r.Bound == StoppedAtViolation {
		return nil
	}
	g := newGraph(m)
	for at := uint32(0); int(at) < g.count() && slices.ContainsFunc(r.Findings, open); at++ {
		next, labels := g.stepper.Successors(g.state(at))
		quiet := m.IsQuiescent(labels)
		r.SuffixesTruncated = quiet && r.Suffixes >= m.MaxSuffixes() || !r.IsComplete() && uint64(at) >= r.Distinct ||
			o.MaxMemory > 0 && g.bytes()+m.Bytes() > o.MaxMemory || ctx.Err() != nil
		if r.SuffixesTruncated {
			break
		}
		for i, state := range next {
			g.number(state, at, labels[i])
		}
		if !quiet {
			continue
		}
		if err := r.end(ctx, m, g.way(at)); err != nil && ctx.Err() == nil {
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

// end adds what the ending of one run shows.
func (r *Result) end(ctx context.Context, m SuffixSimulator, path *Path) error {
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

// SuffixViolation returns how the ending of a run violates a property, "" if it does not or has none.
func SuffixViolation(model Model, path *Path, property string) i18n.Message {
	m, ends := model.(SuffixSimulator)
	if !ends || m.MaxSuffixes() == 0 {
		return i18n.Message{}
	}
	if _, labels := NewStepper(m).Successors(path.States[len(path.Steps)]); !m.IsQuiescent(labels) {
		return i18n.Message{}
	}
	verdicts, _ := m.SimulateSuffix(context.Background(), path) // a run that cannot be played on violates nothing
	for _, v := range verdicts {
		if v.Property == property && v.Status == verdict.Violated {
			return v.Detail
		}
	}
	return i18n.Message{}
}
