package explore

import "quorumlab/checker/explore/intern"

// block is a run of states of one level that are yet to be expanded.
type block struct {
	words  []uint32
	places []place
	count  int
	// again: the states are expanded once more.
	again bool
}

// blockStates is the number of states of a full block.
const blockStates = 256

// lane holds the next-level states that come from the blocks at one position of their
// rounds. Unless a worker falls behind, the same worker fills a lane and expands its
// states, so they stay in one core's cache.
type lane struct {
	blocks []*block
	spare  []*block // that have been expanded
	full   uint64   // bytes of all blocks but the last
	_      intern.CacheLinePad
}

// at returns the n'th block, or nil.
func (l *lane) at(n int) *block {
	if n < len(l.blocks) {
		return l.blocks[n]
	}
	return nil
}

// empty forgets the blocks.
func (l *lane) empty() { l.blocks, l.full = l.blocks[:0], 0 }

// add appends a state.
func (l *lane) add(state []uint32, at place) {
	var last *block
	if n := len(l.blocks); n > 0 {
		last = l.blocks[n-1]
	}
	if last == nil || last.count == blockStates {
		if last != nil {
			l.full += last.bytes()
		}
		last = l.fresh(len(state))
		l.blocks = append(l.blocks, last)
	}
	last.words = append(last.words, state...)
	last.places = append(last.places, at)
	last.count++
}

// blockFirst is the initial capacity, in states, of a lane's first block: most levels of
// most models are small.
const blockFirst = 32

// fresh returns an empty block.
func (l *lane) fresh(width int) *block {
	if n := len(l.spare); n > 0 {
		b := l.spare[n-1]
		l.spare = l.spare[:n-1]
		b.words, b.places, b.count = b.words[:0], b.places[:0], 0
		return b
	}
	size := blockStates
	if len(l.blocks) == 0 {
		size = blockFirst
	}
	return &block{words: make([]uint32, 0, size*width), places: make([]place, 0, size)}
}

// recycle takes back an expanded block. Few are kept, so that memory is freed for other
// uses when levels get smaller.
func (l *lane) recycle(b *block) {
	const spareMax = 2
	if !b.again && len(l.spare) < spareMax {
		l.spare = append(l.spare, b)
	}
}

// states returns how many states there are.
func (l *lane) states() (n int) {
	for _, b := range l.blocks {
		n += b.count
	}
	return n
}

func (l *lane) bytes() uint64 {
	sum := l.full
	if n := len(l.blocks); n > 0 {
		sum += l.blocks[n-1].bytes()
	}
	for _, b := range l.spare {
		sum += b.bytes()
	}
	return sum
}

func (b *block) bytes() uint64 { return 4*uint64(cap(b.words)) + 8*uint64(cap(b.places)) }

func (b *block) state(i, width int) []uint32 { return b.words[i*width : (i+1)*width] }
