package reference

import "quorumlab/checker/explore"

// The specification's recorder logs the last action and its actor. So the two orders of two
// steps never lead to the same state: every step depends on every other, and partial-order
// reduction (explore.Divided) omits nothing.

// Inseparable implements explore.Inseparable.
func (m *ZabSpec) Inseparable() string {
	return "the specification's recorder takes down which action was the last, and whose: no two steps lead to the same state in either order"
}

// Actors implements explore.Divided: the servers.
func (m *ZabSpec) Actors() int { return m.n }

// Pending implements explore.Divided: no step may be taken ahead of other actors' steps.
func (m *ZabSpec) Pending([]uint32, int, *explore.Batch) bool { return false }

// Aside implements explore.Divided.
func (m *ZabSpec) Aside([]uint32, int) {}

// Meanwhile implements explore.Divided: others touch everybody.
func (m *ZabSpec) Meanwhile([]uint32, int, *explore.Batch) (touched bool) { return true }
