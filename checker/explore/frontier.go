package explore

import "quorumlab/checker/explore/intern"

// block is a group of up to blockStates states that wait to be expanded, all at the same depth of
// the breadth-first search. It is the unit of work for a worker goroutine.
type block struct {
	// words holds the state vectors, one after the other.
	words []uint32
	ids   []stateID
	count int
}

// blockStates is the largest number of states that a worker goroutine expands as one unit of work.
const blockStates = 256

// stateQueue holds newly found states that will be expanded at the next depth of the breadth-first
// search. It stores them in blocks of a fixed size. A search has several queues. Normally the
// worker goroutine that fills a queue also expands its states, so that they stay in one core's
// cache.
type stateQueue struct {
	blocks []*block
	// spare holds expanded blocks for reuse.
	spare []*block
	// fullBytes is the memory used by all blocks except the last.
	fullBytes uint64
	_         intern.CacheLinePad
}

// at returns the block at index n of the queue, or nil if the queue is too short. A block is a
// group of queued states that one goroutine expands together.
func (l *stateQueue) at(n int) *block {
	if n < len(l.blocks) {
		return l.blocks[n]
	}
	return nil
}

// reset empties this queue of states that the model checker has yet to expand.
func (l *stateQueue) reset() { l.blocks, l.fullBytes = l.blocks[:0], 0 }

// add appends a copy of a state, with its ID, to the queue.
func (l *stateQueue) add(state []uint32, id stateID) {
	var last *block
	if n := len(l.blocks); n > 0 {
		last = l.blocks[n-1]
	}
	if last == nil || last.count == blockStates {
		if last != nil {
			l.fullBytes += last.bytes()
		}
		last = l.newBlock(len(state))
		l.blocks = append(l.blocks, last)
	}
	last.words = append(last.words, state...)
	last.ids = append(last.ids, id)
	last.count++
}

// firstBlockCapacity is the number of states for which a search queue first allocates room. It is
// small because most models have few states at most depths.
const firstBlockCapacity = 32

// newBlock returns an empty buffer for a group of queued states, each a vector of stateLen uint32
// values. It reuses an old buffer if there is one.
func (l *stateQueue) newBlock(stateLen int) *block {
	if n := len(l.spare); n > 0 {
		b := l.spare[n-1]
		l.spare = l.spare[:n-1]
		b.words, b.ids, b.count = b.words[:0], b.ids[:0], 0
		return b
	}
	size := blockStates
	if len(l.blocks) == 0 {
		size = firstBlockCapacity
	}
	return &block{words: make([]uint32, 0, size*stateLen), ids: make([]stateID, 0, size)}
}

// recycle keeps a buffer whose states have been expanded, for reuse. The queue keeps only a few, so
// that memory is freed when the search frontier shrinks.
func (l *stateQueue) recycle(b *block) {
	const maxSpare = 2
	if len(l.spare) < maxSpare {
		l.spare = append(l.spare, b)
	}
}

// countStates returns the number of states in the queue.
func (l *stateQueue) countStates() (n int) {
	for _, b := range l.blocks {
		n += b.count
	}
	return n
}

// bytes returns the memory that the queue uses, including the buffers kept for reuse.
func (l *stateQueue) bytes() uint64 {
	sum := l.fullBytes
	if n := len(l.blocks); n > 0 {
		sum += l.blocks[n-1].bytes()
	}
	for _, b := range l.spare {
		sum += b.bytes()
	}
	return sum
}

// bytes returns the memory that this group of queued states uses.
func (b *block) bytes() uint64 { return 4*uint64(cap(b.words)) + 8*uint64(cap(b.ids)) }

// state returns the i'th state of this group of queued states. Each state is a vector of stateLen
// uint32 values.
func (b *block) state(i, stateLen int) []uint32 { return b.words[i*stateLen : (i+1)*stateLen] }
