package explore

// insertAll inserts the successors from a round's batches into the visited set, and queues those
// that must be expanded.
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

// insertOutcome is the result of inserting a successor. It is 0 if the successor need not be
// expanded, and otherwise the state's ID with the lowest bit set.
type insertOutcome uint64

func (k insertOutcome) id() stateID { return stateID(k) &^ 1 }

// insertShard inserts the successors that belong to one shard, from all batches of a round. It
// replaces each sorted fingerprint in the batches with its insertOutcome.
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

// prefetch loads the table slots that the batches' successors will probe in this shard into the
// processor's cache.
func (g *shard) prefetch(number int, batches []*Batch) {
	for _, batch := range batches {
		g.prefetchSink += g.table.prefetch(batch.sortedFingerprints[batch.shardStart[number]:batch.shardStart[number+1]])
	}
}

// insertEach is the fast path of insertShard, for a search without wide fingerprints, reduction or
// audit. It replaces each fingerprint with its insertOutcome.
func (g *shard) insertEach(number int, hashes, links []uint64) {
	g.newIndexes = g.table.insertEach(hashes, g.newIndexes[:0])
	for _, i := range g.newIndexes {
		hashes[i] = uint64(makeStateID(number, g.parentLinks.count)) | 1
		g.parentLinks.add(links[i])
	}
}

// insert adds one successor of a batch to the shard with the given number, and returns whether and
// under which ID it must be expanded.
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

// enqueue appends the successors that must be expanded to a queue, in the order in which they were
// generated.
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
