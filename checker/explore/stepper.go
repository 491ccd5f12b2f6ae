package explore

import "slices"

// Stepper takes single steps of a model, for inspecting states without searching.
type Stepper struct {
	expander Expander
	batch    *Batch
}

// NewStepper returns a Stepper, which lists the model's initial states and the successors of any
// state without running a search.
func NewStepper(model Model) *Stepper {
	s := &Stepper{expander: model.Expander(), batch: newBatch(model.Width(), 0)}
	s.batch.keepLabels = true
	return s
}

// Initial returns the initial states of the model being checked, each encoded as a vector of
// numbers.
func (s *Stepper) Initial() [][]uint32 {
	s.batch.reset()
	s.expander.Initial(s.batch)
	return s.copyStates()
}

// Successors returns the successors of a state, and for each the identifier of the step that leads
// to it.
func (s *Stepper) Successors(state []uint32) ([][]uint32, []Label) {
	s.batch.reset()
	s.expander.Expand(state, s.batch)
	return s.copyStates(), slices.Clone(s.batch.labels)
}

// Canonical returns the representative of state under symmetry reduction. If the model has no
// symmetry, it returns an unchanged copy.
func (s *Stepper) Canonical(state []uint32) []uint32 {
	state = slices.Clone(state)
	if symmetric, ok := s.expander.(Symmetric); ok {
		symmetric.Canonical(state)
	}
	return state
}

// copyStates returns copies of the states that the model generated last, so that they stay valid
// when the buffer is reused.
func (s *Stepper) copyStates() [][]uint32 {
	states := make([][]uint32, s.batch.count)
	words, width := slices.Clone(s.batch.words), s.batch.width
	for i := range states {
		states[i] = words[i*width : (i+1)*width : (i+1)*width]
	}
	return states
}
