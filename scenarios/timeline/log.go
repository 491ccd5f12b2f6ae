package timeline

import (
	"sort"
	"time"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// entry is one step, stored compactly.
type entry struct {
	choice sim.Choice
	at     time.Duration
	fault  *sim.Fault // in the place of choice, if not nil
	// packets and calls are the running totals after the step.
	packets, calls uint32
	node           protocols.NodeID // that handled an event, or stopped; 0 if none
	asked          protocols.NodeID // whose answer it is, if it is one
	// What the node did: handle an event, go down, answer a client.
	handled, stopped, replies bool
}

// steps are the entries of a line.
type steps []entry

// at returns the entry of a step, from 1.
func (s steps) at(step int) *entry { return &s[step-1] }

// first returns the first step that satisfies a predicate which, once true, stays true; one more
// than the last if none does.
func (s steps) first(is func(*entry) bool) int {
	return 1 + sort.Search(len(s), func(i int) bool { return is(&s[i]) })
}

// sentBy returns the step that sent a packet, calledBy the one that made a call.
func (s steps) sentBy(packet uint64) int {
	if packet == 0 { // real nodes do not number them
		return 0
	}
	return s.first(func(e *entry) bool { return uint64(e.packets) >= packet })
}

func (s steps) calledBy(call uint64) int {
	return s.first(func(e *entry) bool { return uint64(e.calls) >= call })
}
