package explore

import "slices"

// maxShorteningSteps limits the steps that are replayed to shorten one counterexample.
const maxShorteningSteps = 50_000

// shortener removes steps from a random walk that ends in the violation of an invariant.
type shortener struct {
	model    Model
	stepper  *Stepper
	expander Expander
	// property is the index of the invariant in Model.Properties.
	property int
	// stepsLeft is what remains of maxShorteningSteps.
	stepsLeft int
}

// shorten returns a path to a violation of the same invariant that is no longer than path. As in delta debugging
// (Zeller and Hildebrandt, 2002), it leaves out ever smaller blocks of steps, and begins again after any success.
func shorten(model Model, path *Path, property int) *Path {
	s := shortener{model, NewStepper(model), model.Expander(), property, maxShorteningSteps}
	for before := 0; before != len(path.Steps); {
		before = len(path.Steps)
		for size := (before + 1) / 2; size > 0; size /= 2 {
			for at := 0; at+size <= len(path.Steps) && s.stepsLeft > 0; {
				if shorter := s.replayWithout(path, at, size); shorter != nil {
					path = shorter
				} else {
					at++
				}
			}
		}
	}
	return path
}

// replayWithout replays path without the size steps that begin at the index at, and without those that this makes
// impossible. It returns the new path up to its first violation, or nil if it has none.
func (s *shortener) replayWithout(path *Path, at, size int) *Path {
	shorter := &Path{States: slices.Clone(path.States[:at+1]), Steps: slices.Clone(path.Steps[:at])}
	states, labels := s.stepper.Successors(path.States[at])
	for _, wanted := range path.Steps[at+size:] {
		s.stepsLeft--
		next := slices.Index(labels, wanted)
		if next < 0 { // The step may have another label now, as when its message has a lower ballot.
			next = slices.IndexFunc(labels, func(l Label) bool {
				return l.Kind() == wanted.Kind() && s.model.Actor(l) == s.model.Actor(wanted) && !slices.Contains(path.Steps, l)
			})
		}
		if next < 0 {
			continue
		}
		shorter.Extend(labels[next], states[next])
		if s.expander.Matches(states[next])>>s.property&1 != 0 {
			return shorter
		}
		states, labels = s.stepper.Successors(states[next])
	}
	return nil
}
