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

// id returns the ID that a state got when it was inserted into the visited set. k is the result of
// that insertion. It must not be 0, the result for a state that need not be expanded.
func (k insertOutcome) id() stateID { return stateID(k) &^ 1 }

// insertShard adds new states to one shard of the visited set, s.shards[shardIndex]. batches holds
// successor states with their hashes, and only those that belong to this shard are inserted. To
// report the outcome, insertShard overwrites the hash of each such state with a value that says
// whether the state must be expanded.
func (s *search) insertShard(shardIndex int, batches []*Batch) {
	g := &s.shards[shardIndex]
	if len(s.workers) > 1 {
		g.prefetch(shardIndex, batches)
	}
	for _, batch := range batches {
		from, to := batch.shardStart[shardIndex], batch.shardStart[shardIndex+1]
		g.insertEach(shardIndex, batch.sortedFingerprints[from:to], batch.sortedLinks[from:to])
	}
}

// prefetch speeds up the insertion of new states into g, one shard of the model checker's set of
// visited states. It loads the hash table slots that the insertion will probe into the processor's
// cache. batches holds the new states, and shardIndex is the index of g among the shards.
func (g *shard) prefetch(shardIndex int, batches []*Batch) {
	for _, batch := range batches {
		g.prefetchSink += g.table.prefetch(batch.sortedFingerprints[batch.shardStart[shardIndex]:batch.shardStart[shardIndex+1]])
	}
}

// insertEach adds the hashes of successor states to g, the shard of the visited set with the index
// shardIndex.
//
// It returns its results in hashes: a hash that was already present becomes 0, and a new one
// becomes the state's ID plus 1. For a new hashes[i] it also stores parentLinks[i], which says from
// which state that one was reached.
func (g *shard) insertEach(shardIndex int, hashes, parentLinks []uint64) {
	g.newIndexes = g.table.insertEach(hashes, g.newIndexes[:0])
	for _, i := range g.newIndexes {
		hashes[i] = uint64(makeStateID(shardIndex, g.parentLinks.count)) | 1
		g.parentLinks.add(parentLinks[i])
	}
}

// enqueue appends to a search queue those of the buffered successor states that still need to be
// expanded. It keeps the order in which they were generated.
func (b *Batch) enqueue(l *stateQueue) {
	known := b.fingerprints // The fingerprints are no longer needed, so their space is reused.
	for i, at := range b.order {
		known[at] = b.sortedFingerprints[i]
	}
	n := 0
	for _, at := range b.candidates {
		b.order[n] = at
		n += int(known[at] & 1) // branch-free: the outcome is unpredictable
	}
	for _, at := range b.order[:n] {
		l.add(b.state(int(at)), insertOutcome(known[at]).id())
	}
}
