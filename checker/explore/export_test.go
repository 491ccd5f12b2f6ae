package explore

import "slices"

// Footprints returns the footprints of the steps that Successors last returned.
func (s *Stepper) Footprints() []footprint { return slices.Clone(s.batch.footprints) }

// IsGlobal reports whether the step has no declared actor.
func (o footprint) IsGlobal() bool { return o.Actor == noActor }

// NewClocks returns the test model of n counters that each count up to limit.
func NewClocks(n, limit int) clocks { return clocks{n, limit} }

// CheckPath lets external tests verify a path of the model that NewClocks returns.
var CheckPath = checkPath
