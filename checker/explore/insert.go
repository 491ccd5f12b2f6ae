package explore

// insertAll visits the successors in a round's batches, and puts those to be expanded into
// lanes.
func (s *search) insertAll(batches []*Batch, lanes []lane) {
	n := 0
	for _, b := range batches {
		n += b.count
	}
	s.generated += uint64(n)
	for _, b := range batches {
		b.group()
	}
	each := s.each
	if n < 4*blockStates {
		each = s.alone
	}
	if len(s.workers) == 1 { // one waits less if all groups are asked for at once
		for g := range s.groups {
			s.groups[g].touch(g, batches)
		}
	}
	each(groupCount, func(_, g int) { s.insertGroup(g, batches) })
	each(len(batches), func(_, i int) { batches[i].keep(&lanes[i]) })
}

// kept is the outcome for a successor: 0 or, if it is to be expanded, the place where it is
// stored, with a turn of 1.
type kept uint64

func (k kept) place() place { return place(k) &^ 1 }

// insertGroup visits the successors of one group, which other workers may have found. Only
// fingerprints and origins move between cores, and each outcome in place of its
// fingerprint.
func (s *search) insertGroup(number int, batches []*Batch) {
	g := &s.groups[number]
	if len(s.workers) > 1 {
		g.touch(number, batches)
	}
	plain := !s.options.WideFingerprints && !s.options.PartialOrder && g.audit == nil
	for _, batch := range batches {
		from, to := batch.start[number], batch.start[number+1]
		prints, origins := batch.sorted[from:to], batch.comes[from:to]
		if plain {
			g.insertEach(number, prints, origins)
			continue
		}
		for i, at := range batch.order[from:to] {
			prints[i] = uint64(s.insert(number, batch, at, origins[i]))
		}
	}
}

// touch prefetches everything that will be looked up in the group, all at once.
func (g *group) touch(number int, batches []*Batch) {
	for _, batch := range batches {
		g.touched += g.table.touch(batch.sorted[batch.start[number]:batch.start[number+1]])
	}
}

// insertEach is insert for many states when only their fingerprints matter.
func (g *group) insertEach(number int, prints, origins []uint64) {
	g.fresh = g.table.insertEach(prints, g.fresh[:0])
	for _, i := range g.fresh {
		prints[i] = uint64(placeOf(number, g.origins.count)) | 1
		g.origins.add(origins[i])
	}
}

// insert visits a successor.
func (s *search) insert(number int, batch *Batch, at uint32, origin uint64) kept {
	g := &s.groups[number]
	slot, fresh := g.table.visit(batch, int(at))
	if g.audit != nil {
		g.audit.check(batch.prints[at], batch.state(int(at)), fresh)
	}
	if s.options.PartialOrder {
		s.grow(g, batch, at, fresh)
	}
	known, next := g.origins.count, fresh
	if s.sleepy {
		known, next = s.visit(g, batch, at, slot, fresh)
	}
	if fresh {
		g.origins.add(origin)
	}
	if !next {
		return 0
	}
	return kept(placeOf(number, known)) | 1
}

// keep puts the states to be expanded into a lane, in the order they were found.
func (b *Batch) keep(l *lane) {
	known := b.prints // they are not needed any more
	for i, at := range b.order {
		known[at] = b.sorted[i]
	}
	n := 0
	for at, k := range known {
		b.order[n] = uint32(at)
		n += int(k & 1) // branch-free: the outcome is unpredictable
	}
	for _, at := range b.order[:n] {
		l.add(b.state(int(at)), kept(known[at]).place())
	}
}
