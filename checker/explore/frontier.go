package explore

import "quorumlab/checker/explore/intern"

// block holds up to blockStates states of one level that wait to be expanded.
type block struct {
	words []uint32
	ids   []stateID
	count int
	// isProviso is true if the states are expanded a second time because of the cycle proviso.
	isProviso bool
}

// blockStates is the number of states of a full block.
const blockStates = 256

// stateQueue holds the next level's states that come from the blocks at one position of a round.
// Unless a worker falls behind, the same worker fills a queue and expands its states, so they stay
// in one core's cache.
type stateQueue struct {
	blocks []*block
	// spare holds expanded blocks for reuse.
	spare []*block
	// fullBytes is the memory used by all blocks except the last.
	fullBytes uint64
	_         intern.CacheLinePad
}

// at returns the queue's n'th block, or nil if there are fewer blocks.
func (l *stateQueue) at(n int) *block {
	if n < len(l.blocks) {
		return l.blocks[n]
	}
	return nil
}

// reset removes all blocks from the queue.
func (l *stateQueue) reset() { l.blocks, l.fullBytes = l.blocks[:0], 0 }

// add appends a copy of a state, with its ID, to the queue.
func (l *stateQueue) add(state []uint32, at stateID) {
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
	last.ids = append(last.ids, at)
	last.count++
}

// firstBlockCapacity is the initial capacity, in states, of a queue's first block. It is small
// because most levels of most models are small.
const firstBlockCapacity = 32

// newBlock returns an empty block, reusing a spare one if possible.
func (l *stateQueue) newBlock(width int) *block {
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
	return &block{words: make([]uint32, 0, size*width), ids: make([]stateID, 0, size)}
}

// recycle keeps an expanded block for reuse. The queue keeps only a few, so that memory is freed
// when levels get smaller.
func (l *stateQueue) recycle(b *block) {
	const maxSpare = 2
	if !b.isProviso && len(l.spare) < maxSpare {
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

func (b *block) bytes() uint64 { return 4*uint64(cap(b.words)) + 8*uint64(cap(b.ids)) }

func (b *block) state(i, width int) []uint32 { return b.words[i*width : (i+1)*width] }
