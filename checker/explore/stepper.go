package explore

import "slices"

// Stepper takes single steps of a model, for inspecting states without searching.
type Stepper struct {
	expander Expander
	batch    *Batch
}

// NewStepper returns a stepper of a model.
func NewStepper(model Model) *Stepper {
	s := &Stepper{expander: model.Expander(), batch: newBatch(model.Width(), &Options{}, nil)}
	s.batch.keepLabels, s.batch.needsActors = true, true
	return s
}

// Initial returns the initial states.
func (s *Stepper) Initial() [][]uint32 {
	s.batch.reset()
	s.expander.Initial(s.batch)
	return s.copyStates()
}

// Successors returns the successors of a state, with the labels of the steps.
func (s *Stepper) Successors(state []uint32) ([][]uint32, []Label) {
	s.batch.reset()
	s.expander.Expand(state, s.batch)
	return s.copyStates(), slices.Clone(s.batch.labels)
}

// ActorSuccessors returns the successors and labels of one actor's enabled steps. The result ok is
// false if these steps may not be explored ahead of other actors' steps, or if the model is not
// Reducible.
func (s *Stepper) ActorSuccessors(state []uint32, actor int) (states [][]uint32, labels []Label, ok bool) {
	reducible, ok := s.expander.(Reducible)
	if !ok {
		return nil, nil, false
	}
	s.batch.reset()
	ok = reducible.ExpandActor(state, actor, s.batch)
	return s.copyStates(), slices.Clone(s.batch.labels), ok
}

// Canonical returns a state's representative: the state itself if the model is not
// symmetric.
func (s *Stepper) Canonical(state []uint32) []uint32 {
	state = slices.Clone(state)
	if symmetric, ok := s.expander.(Symmetric); ok {
		symmetric.Canonical(state)
	}
	return state
}

// copyStates returns copies of the states in the stepper's batch.
func (s *Stepper) copyStates() [][]uint32 {
	states := make([][]uint32, s.batch.count)
	words, width := slices.Clone(s.batch.words), s.batch.width
	for i := range states {
		states[i] = words[i*width : (i+1)*width : (i+1)*width]
	}
	return states
}
