package timeline

import (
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

// chunkSize is how many entries are kept in one piece.
const chunkSize = 1024

// steps is a growing list of entries that shares its prefix with the lists derived from it.
type steps struct {
	chunks []*[chunkSize]entry
	n      int
}

func (s *steps) add(e entry) {
	if s.n%chunkSize == 0 {
		s.chunks = append(s.chunks, new([chunkSize]entry))
	}
	s.chunks[s.n/chunkSize][s.n%chunkSize] = e
	s.n++
}

// at returns the entry of a step, from 1.
func (s *steps) at(step int) *entry { return &s.chunks[(step-1)/chunkSize][(step-1)%chunkSize] }

// upTo returns a list of the first n entries to which others can be added.
func (s *steps) upTo(n int) steps {
	whole, rest := n/chunkSize, n%chunkSize
	copied := steps{chunks: append([]*[chunkSize]entry(nil), s.chunks[:whole]...), n: n}
	if rest > 0 {
		last := *s.chunks[whole]
		copied.chunks = append(copied.chunks, &last)
	}
	return copied
}

// first returns the first step that satisfies a predicate which, once true, stays true; n+1
// if none does.
func (s *steps) first(is func(*entry) bool) int {
	low, high := 1, s.n+1
	for low < high {
		middle := low + (high-low)/2
		if is(s.at(middle)) {
			high = middle
		} else {
			low = middle + 1
		}
	}
	return low
}

// sentBy returns the step that sent a packet, calledBy the one that made a call.
func (s *steps) sentBy(packet uint64) int {
	if packet == 0 { // real nodes do not number them
		return 0
	}
	return s.first(func(e *entry) bool { return uint64(e.packets) >= packet })
}

func (s *steps) calledBy(call uint64) int {
	return s.first(func(e *entry) bool { return uint64(e.calls) >= call })
}
