package question

import (
	"container/heap"
	"context"
	"math"

	"quorumlab/checker/predicate"
	"quorumlab/protocols/i18n"
)

// search looks for a run of a cluster that reaches a goal. It always continues from the best position that it has.
type search struct {
	*cluster
	goal *predicate.Predicate
	// isGuided says which position is best. If it is false, that is the one with the fewest events, so that the search
	// is exhaustive up to some number of events. Otherwise it is the one that seems nearest to the goal.
	isGuided bool
	// shunsAllRepetition makes a guided search put off a repeated outline before each message, and not only before
	// events. That copes with many nodes, but may hide a step that changes nothing on the blackboard.
	shunsAllRepetition bool
	// eventsMax and statesMax limit the search.
	eventsMax, statesMax int
	// collect, if not nil, gets every position in place of the goal. It returns false to go no further from there.
	collect func(*position) bool

	queue   taskQueue
	visited map[uint64]struct{}
	// outlines counts the positions of each outline that a guided search has scheduled.
	outlines map[uint64]int
	// found is the first position that satisfies the goal, and detail says how it does.
	found  *position
	detail i18n.Message
	// hasPanics is true if a node panicked in some run, which was then abandoned.
	hasPanics bool
}

// task is a position from which a search has yet to try either the events or the other moves.
type task struct {
	*position
	rank        int64
	order       int32
	triesEvents bool
}

// taskQueue is a heap of tasks, with the lowest rank first.
type taskQueue struct {
	tasks []task
	added int32
}

// Len implements heap.Interface.
func (q *taskQueue) Len() int { return len(q.tasks) }

// Less implements heap.Interface. Of equal tasks the older comes first, so that lower nodes are preferred.
func (q *taskQueue) Less(i, j int) bool {
	a, b := &q.tasks[i], &q.tasks[j]
	return a.rank < b.rank || a.rank == b.rank && a.order < b.order
}

// Swap implements heap.Interface.
func (q *taskQueue) Swap(i, j int) { q.tasks[i], q.tasks[j] = q.tasks[j], q.tasks[i] }

// Push implements heap.Interface.
func (q *taskQueue) Push(t any) { q.tasks = append(q.tasks, t.(task)) }

// Pop implements heap.Interface.
func (q *taskQueue) Pop() any {
	last := q.tasks[len(q.tasks)-1]
	q.tasks = q.tasks[:len(q.tasks)-1]
	return last
}

// anyNumber is what search.run returns if it has tried all runs, however many events they have.
const anyNumber = math.MaxInt

// run searches from the given positions until it finds the goal or reaches a limit. If the search is not guided,
// all runs with up to complete events have then been tried.
func (s *search) run(ctx context.Context, starts []*position) (complete int, err error) {
	s.visited, s.outlines, complete = map[uint64]struct{}{}, map[uint64]int{}, anyNumber
	for _, start := range starts {
		s.visit(start)
	}
	for count := 0; s.found == nil && s.queue.Len() > 0; count++ {
		if count%1024 == 0 && ctx.Err() != nil {
			return 0, ctx.Err()
		}
		t := heap.Pop(&s.queue).(task)
		events := int(t.events)
		if t.triesEvents {
			events++
		}
		switch {
		case len(s.visited) >= s.statesMax:
			return min(events-1, s.eventsMax), nil
		case events > s.eventsMax:
			complete = s.eventsMax
		case t.triesEvents:
			s.events(t.position, s.goal, func(next *position) { s.visit(next) })
			t.state = nil
		default:
			s.advance(t.position)
		}
	}
	return complete, nil
}

// advance visits the positions after the next message has arrived or been lost, and schedules the events of p.
func (s *search) advance(p *position) {
	packet, class, isBusy := s.nextPacket(p)
	if !isBusy {
		s.continueQuietly(p, func(next *position) { s.visit(next) })
		s.schedule(p, true)
		return
	}
	delivered := p.child(noEvent).take(s.driver.Deliver(p.state, packet))
	isUseful := s.visit(delivered)
	if s.isGuided && isUseful {
		isUseful = s.goal.Distance(s.view(delivered.state)) <= s.goal.Distance(s.view(p.state))
	}
	if !s.hasStreams() && (class != reply || s.isGuided && !isUseful) {
		lost := s.lose(p.child(noEvent), packet)
		if isUseful || !s.isGuided {
			lost.losses++
		}
		s.visit(lost)
	}
	if !s.hasStreams() && s.isGuided {
		allLost := s.loseUpTo(p.child(noEvent), ordinary)
		allLost.losses++
		s.visit(allLost)
	}
	if s.hasEventsInFlight(class) {
		s.schedule(p, true)
	} else {
		p.state = nil
	}
}

// visit considers a new position. It reports false if the search leaves the position out.
func (s *search) visit(p *position) bool {
	if s.driver.HasPanicked(p.state) {
		s.hasPanics = true
		return false
	}
	if view := s.view(p.state); s.collect == nil && s.found == nil {
		if holds, detail := s.goal.Holds(view); holds {
			s.found, s.detail = p, detail
			return true
		}
		if s.goal.Excludes(view, !s.isGuided) {
			return false
		}
	}
	key := s.keyOf(s.loseUpTo(p, withheld))
	if _, isKnown := s.visited[key]; !isKnown {
		s.visited[key] = struct{}{}
		if s.collect == nil || s.collect(p) {
			s.schedule(p, false)
		}
	}
	return true
}

// keyOf returns a hash of all that distinguishes a position for the goal.
func (s *search) keyOf(p *position) uint64 {
	words := p.state
	if s.goal.Properties == nil && s.goal.Requests == nil {
		words = s.driver.WithoutChecks(words)
	}
	key := bit(p.crashesAreSilent)<<48 | uint64(p.delayed.ID)<<16 | uint64(p.delayed.From)<<8 | uint64(p.delayed.To)
	for _, side := range p.sides {
		key = mix(key, uint64(side))
	}
	for _, word := range words {
		key = mix(key, uint64(word))
	}
	return key
}

// mix returns the hash of what key is the hash of, followed by word.
func mix(key, word uint64) uint64 {
	key = (key ^ key>>32 ^ word<<8 + 1) * 0x9e3779b97f4a7c15
	return (key ^ key>>29) * 0xbf58476d1ce4e5b9
}

// outlineOf returns a hash of what a blackboard would show of a position. If the question names no node's state,
// the hash does not depend on which node has which.
func (s *search) outlineOf(p *position) (outline uint64) {
	s.packets = s.driver.AppendPackets(s.packets[:0], p.state)
	for _, id := range s.ids {
		key := s.describe(p.state, id).outline
		if s.goal.Picture != nil || s.hasStart() || !p.sides.isWhole() {
			key = mix(key, uint64(p.sides[id])<<8|uint64(id))
		}
		for _, packet := range s.packets {
			if packet.To == id {
				key += mix(s.describe(p.state, packet.From).outline, uint64(s.classOf(packet))<<1|bit(packet == p.delayed))
			}
		}
		for i := range s.clients {
			if invoked, isWaiting := s.driver.ClientProgress(p.state, i); invoked > 0 && s.clients[i].node == id {
				key = mix(key, uint64(s.clients[i].request)<<2|bit(isWaiting)<<1)
			}
		}
		outline += mix(key, 0)
	}
	return outline
}

// bit returns 1 for true and 0 for false.
func bit(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

// weightOfRepetition is what a guided search adds to the rank of a position for each earlier one with the same
// outline. It thus tries what looks new first (Lipovetzky and Geffner, "Best-first width search", 2017).
const weightOfRepetition = 20

// schedule queues the task to try the events of a position, or its other moves.
func (s *search) schedule(p *position, triesEvents bool) {
	events := int64(p.events)
	if triesEvents {
		events++
	}
	rank := events<<32 | int64(p.losses)
	if s.isGuided {
		rank = events + int64(p.losses) + int64(s.goal.Distance(s.view(p.state)))
	}
	if s.isGuided && (triesEvents || s.shunsAllRepetition) {
		outline := mix(s.outlineOf(p), bit(triesEvents))
		rank += int64(weightOfRepetition * s.outlines[outline])
		s.outlines[outline]++
	}
	s.queue.added++
	heap.Push(&s.queue, task{p, rank, s.queue.added, triesEvents})
}
