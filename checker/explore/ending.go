package explore

import (
	"context"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

// Ending is a model with properties that only a whole run in real time can show, such as
// "a change reaches everybody within a second". The states are searched for them, too; then
// from each quiet state the model plays a run on to its end, and judges that.
type Ending interface {
	Model
	// Endings returns the most runs to play on.
	Endings() int
	// Quiet reports whether nothing is under way in a state from which these steps lead.
	Quiet(steps []Label) bool
	// End plays a run on, and returns the verdicts at its end.
	End(ctx context.Context, path *Path) ([]verdict.Verdict, error)
}

// judgeEndings adds the verdicts on the properties that are judged IsCheckedAtEnd. It visits the quiet
// states breadth first, so no violation has a shorter run before its ending.
func (r *Result) judgeEndings(ctx context.Context, model Model, o *Options) error {
	open := func(f Finding) bool { return f.Property.AtEnd && f.Verdict != verdict.Violated }
	m, ends := model.(Ending)
	if !ends || r.Bound == Stopped {
		return nil
	}
	g := newGraph(m)
	for at := uint32(0); int(at) < g.count() && slices.ContainsFunc(r.Findings, open); at++ {
		next, labels := g.stepper.Next(g.state(at))
		quiet := m.Quiet(labels)
		r.EndingsLeft = quiet && r.Endings >= m.Endings() || !r.Complete() && uint64(at) >= r.Distinct ||
			o.MemoryMax > 0 && g.bytes()+m.Bytes() > o.MemoryMax || ctx.Err() != nil
		if r.EndingsLeft {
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
		r.Bound, r.EndingsLeft = Interrupted, true
	}
	for i, f := range r.Findings {
		if open(f) && r.EndingsLeft {
			r.Findings[i].Verdict = verdict.Unknown
		}
	}
	return nil
}

// end adds what the ending of one run shows.
func (r *Result) end(ctx context.Context, m Ending, path *Path) error {
	verdicts, err := m.End(ctx, path)
	r.Endings++
	for _, v := range verdicts {
		switch f := &r.Findings[PropertyNamed(m, v.Property)]; {
		case f.Verdict == verdict.Violated:
		case v.Status == verdict.Violated:
			f.Verdict, f.Path = verdict.Violated, path
		case f.Verdict == verdict.Vacuous && v.Status == verdict.Holds && !v.IsVacuous():
			f.Verdict = verdict.Holds
		}
	}
	return err
}

// Ended returns how the ending of a run violates a property, "" if it does not or has none.
func Ended(model Model, path *Path, property string) string {
	m, ends := model.(Ending)
	if !ends || m.Endings() == 0 {
		return ""
	}
	if _, labels := NewStepper(m).Next(path.States[len(path.Steps)]); !m.Quiet(labels) {
		return ""
	}
	verdicts, _ := m.End(context.Background(), path) // a run that cannot be played on violates nothing
	for _, v := range verdicts {
		if v.Property == property && v.Status == verdict.Violated {
			return render.English(v.Detail)
		}
	}
	return ""
}
