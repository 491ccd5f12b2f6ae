package explore

// advanceLevel moves the breadth-first search on to the next depth, and reports whether that depth
// has any states to expand. These states wait in several queues (s.queues), in fixed-size blocks.
// advanceLevel moves the blocks to s.level round-robin: the first block of every queue, then the
// second, and so on.
func (s *search) advanceLevel() bool {
	s.level, s.levelBytes = s.level[:0], 0
	s.countFrontier()
	if s.frontier <= blockStates {
		s.mergeSmallLevel()
	}
	for n, found := 0, true; found; n++ {
		found = false
		for i := range s.queues {
			if b := s.queues[i].at(n); b != nil {
				s.level = append(s.level, b)
				s.levelBytes += b.bytes()
				found = true
			}
		}
	}
	for i := range s.queues {
		s.queues[i].reset()
	}
	if s.frontier == 0 {
		return false
	}
	s.depth++
	return true
}

// mergeSmallLevel moves all states of the next level of the breadth-first search from the parallel
// workers' queues into one queue, s.queues[0]. It is used when the level has so few states that one
// goroutine expands them faster than several could synchronize.
func (s *search) mergeSmallLevel() {
	first := &s.queues[0]
	for i := range s.queues[1:] {
		l := &s.queues[1+i]
		for _, b := range l.blocks {
			for at := range b.count {
				first.add(b.state(at, s.width), b.ids[at])
			}
			l.recycle(b)
		}
		l.reset()
	}
}

// countFrontier sets s.frontier to the number of states that are queued for the next depth of the
// breadth-first search.
func (s *search) countFrontier() {
	s.frontier = 0
	for i := range s.queues {
		s.frontier += uint64(s.queues[i].countStates())
	}
}
