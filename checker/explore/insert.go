package explore

// insertAll inserts the successor states from all the given buffers into the visited set. The
// states of batches[i] that must be expanded are appended to queues[i].
func (s *search) insertAll(batches []*Batch, queues []stateQueue) {
	n := 0
	for _, b := range batches {
		n += b.count
	}
	s.generated += uint64(n)
	for _, b := range batches {
		b.sortByShard()
	}
	each := s.runParallel
	if n < 4*blockStates {
		each = s.runSerial
	}
	if len(s.workers) == 1 { // Prefetching for all shards at once hides more latency.
		for g := range s.shards {
			s.shards[g].prefetch(g, batches)
		}
	}
	each(shardCount, func(_, g int) { s.insertShard(g, batches) })
	each(len(batches), func(_, i int) { batches[i].enqueue(&queues[i]) })
}

// insertOutcome is the result of inserting a successor state into the visited set. It is 0 if the
// state need not be expanded, and otherwise the state's ID with the lowest bit set.
type insertOutcome uint64

// id returns the ID that the inserted state has in the visited set. The outcome must not be 0.
func (k insertOutcome) id() stateID { return stateID(k) &^ 1 }

// insertShard inserts successor states from the given buffers into one shard of the visited set. It
// takes only the states that belong to that shard, whose index is the first argument. In the
// buffers, it overwrites each such state's hash with a value that says whether the state must be
// expanded.
func (s *search) insertShard(number int, batches []*Batch) {
	g := &s.shards[number]
	if len(s.workers) > 1 {
		g.prefetch(number, batches)
	}
	plain := !s.options.WideFingerprints && !s.options.PartialOrder && g.audit == nil
	for _, batch := range batches {
		from, to := batch.shardStart[number], batch.shardStart[number+1]
		hashes, links := batch.sortedFingerprints[from:to], batch.sortedLinks[from:to]
		if plain {
			g.insertEach(number, hashes, links)
			continue
		}
		for i, at := range batch.order[from:to] {
			hashes[i] = uint64(s.insert(number, batch, at, links[i]))
		}
	}
}

// prefetch speeds up the insertion of the given buffers of states into this shard of the visited
// set. It loads the hash table slots that will be probed into the processor's cache. The first
// argument is this shard's index.
func (g *shard) prefetch(number int, batches []*Batch) {
	for _, batch := range batches {
		g.prefetchSink += g.table.prefetch(batch.sortedFingerprints[batch.shardStart[number]:batch.shardStart[number+1]])
	}
}

// insertEach inserts state hashes into this shard of the visited set. The first argument is the
// shard's index. If hashes[i] is new, links[i] is stored as the reference to that state's parent.
// Each hash is overwritten with 0 if it was known, and otherwise with the new state's ID plus 1.
//
// This is the fast path for 64-bit hashes without partial-order reduction or collision checks.
func (g *shard) insertEach(number int, hashes, links []uint64) {
	g.newIndexes = g.table.insertEach(hashes, g.newIndexes[:0])
	for _, i := range g.newIndexes {
		hashes[i] = uint64(makeStateID(number, g.parentLinks.count)) | 1
		g.parentLinks.add(links[i])
	}
}

// insert adds one successor state to the visited set. The first three arguments are the index of
// the set's shard, a buffer of successors, and the state's index in that buffer. The last is a
// reference to the state's parent, which is stored if the state is new. The result says whether the
// state must be expanded, and gives its ID.
func (s *search) insert(number int, batch *Batch, at uint32, link uint64) insertOutcome {
	g := &s.shards[number]
	slot, isNew := g.table.insertSuccessor(batch, int(at))
	if g.audit != nil {
		g.audit.check(batch.fingerprints[at], batch.state(int(at)), isNew)
	}
	if s.options.PartialOrder {
		s.trackProviso(g, batch, at, isNew)
	}
	known, next := g.parentLinks.count, isNew
	if s.useSleepSets {
		known, next = s.mergeSleepSet(g, batch, at, slot, isNew)
	}
	if isNew {
		g.parentLinks.add(link)
	}
	if !next {
		return 0
	}
	return insertOutcome(makeStateID(number, known)) | 1
}

// enqueue appends to a search queue those of the buffered successor states that still need to be
// expanded. It keeps the order in which they were generated.
func (b *Batch) enqueue(l *stateQueue) {
	known := b.fingerprints // The fingerprints are no longer needed, so their space is reused.
	for i, at := range b.order {
		known[at] = b.sortedFingerprints[i]
	}
	n := 0
	for at, k := range known {
		b.order[n] = uint32(at)
		n += int(k & 1) // branch-free: the outcome is unpredictable
	}
	for _, at := range b.order[:n] {
		l.add(b.state(int(at)), insertOutcome(known[at]).id())
	}
}
