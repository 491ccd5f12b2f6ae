package explore

// nextLevel makes the newly found states the level to expand: the first block of every
// lane, then the second, and so on.
func (s *search) nextLevel() bool {
	s.level, s.levelBytes = s.level[:0], 0
	s.parity = 1 - s.parity
	s.nextFrontier()
	if s.frontier <= blockStates {
		s.gatherFew()
	}
	for n, found := 0, true; found; n++ {
		found = false
		for i := range s.lanes {
			if b := s.lanes[i].at(n); b != nil {
				s.level = append(s.level, b)
				s.levelBytes += b.bytes()
				found = true
			}
		}
	}
	for i := range s.lanes {
		s.lanes[i].empty()
	}
	for g := range s.groups {
		clear(s.groups[g].young)
	}
	if s.frontier == 0 {
		return false
	}
	if distinct := s.distinct(); distinct > s.before {
		s.before = distinct
		s.depth++
	}
	return true
}

// gatherFew puts a small level into one block: one worker expands it faster than several
// could synchronize.
func (s *search) gatherFew() {
	first := &s.lanes[0]
	for i := range s.lanes[1:] {
		l := &s.lanes[1+i]
		for _, b := range l.blocks {
			for at := range b.count {
				first.add(b.state(at, s.width), b.places[at])
			}
			l.recycle(b)
		}
		l.empty()
	}
}

// nextFrontier counts the states that were reached last.
func (s *search) nextFrontier() {
	s.frontier = 0
	for i := range s.lanes {
		s.frontier += uint64(s.lanes[i].states())
	}
}
