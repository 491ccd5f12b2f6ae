package explore

import "slices"

// Owners returns the owners of the steps last returned by Next.
func (s *Stepper) Owners() []footprint { return slices.Clone(s.batch.owners) }

// Nobodys reports whether the step has no actor.
func (o footprint) Nobodys() bool { return o.Actor == everybody }

// NewClocks returns the test model of n counters that each count up to limit.
func NewClocks(n, limit int) clocks { return clocks{n, limit} }

// CheckPath lets external tests verify a path of the model that NewClocks returns.
var CheckPath = checkPath
