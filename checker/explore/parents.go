package explore

// wordLog is an append-only array of 64-bit values. The visited set uses it to store one value per
// state, such as the reference to the state's parent. It grows in chunks, so that a large array is
// never copied.
type wordLog struct {
	chunks [][]uint64
	count  int
}

// These constants define the format of parent links, from which the model checker rebuilds a
// counterexample. Each visited state has a 64-bit link that says how the state was reached. The
// link has three fields: the shard of the visited set that holds the parent (shardBits wide), the
// parent's number within that shard (numberBits), and the state's index among the parent's
// successors (indexBits). Links are stored in arrays of chunkWords entries.
const (
	chunkWords      = 1 << 9
	firstChunkWords = 1 << 4 // The first chunk starts small, for small models.
	indexBits       = 24
	numberBits      = 64 - indexBits - shardBits
	maxIndex        = 1<<indexBits - 1
	// noParent marks the parent link of an initial state. The successor index then says which
	// initial state it is.
	noParent = uint64(1<<(64-indexBits)-1) << indexBits
)

// stateID identifies a state that the model checker has visited. The set of visited states is
// sharded, and the ID packs the shard's number and the state's sequence number in that shard. The
// low bits are 0, so that the index of one of the state's successors can be stored in the same
// word.
type stateID uint64

// makeStateID returns the ID of the state that has the given sequence number in the given shard of
// the visited set.
func makeStateID(shard, number int) stateID {
	return stateID(shard)<<(indexBits+numberBits) | stateID(number)<<indexBits
}

// shard returns the index of the shard of the visited set that holds the state.
func (p stateID) shard() int { return int(p >> (indexBits + numberBits)) }

// number returns the state's sequence number within its shard of the visited set.
func (p stateID) number() int { return int(p >> indexBits & (1<<numberBits - 1)) }

// link packs this state's ID and the index of one of its successors into one value. The search
// stores that value with the successor, to rebuild the path to it later.
func (p stateID) link(index uint32) uint64 { return uint64(p) | uint64(index) }

// splitLink unpacks the value that records how a state was reached: the ID of its parent, and its
// index among the parent's successors. For an initial state, ok is false.
func splitLink(link uint64) (p stateID, index int, ok bool) {
	index = int(link & maxIndex)
	if link&noParent == noParent {
		return 0, index, false
	}
	return stateID(link &^ maxIndex), index, true
}

// add appends a value, such as the reference to a visited state's parent, to this append-only
// array.
func (o *wordLog) add(value uint64) {
	at := o.count % chunkWords
	if at == 0 && (o.count > 0 || len(o.chunks) == 0) {
		size := chunkWords
		if o.count == 0 {
			size = firstChunkWords
		}
		o.chunks = append(o.chunks, make([]uint64, 0, size))
	}
	last := &o.chunks[len(o.chunks)-1]
	*last = append(*last, value)
	o.count++
}

// at returns the element of this append-only array at the given index.
func (o *wordLog) at(number int) uint64 { return o.chunks[number/chunkWords][number%chunkWords] }

// bytes returns the memory that this chunked array uses. It relies on all chunks except the first
// and the last being full.
func (o *wordLog) bytes() uint64 {
	n := len(o.chunks)
	if n == 0 {
		return 0
	}
	sum := 8 * uint64(cap(o.chunks[0]))
	if n > 1 {
		sum += 8 * uint64((n-2)*chunkWords+cap(o.chunks[n-1]))
	}
	const header = 24 // the size of a slice header
	return sum + uint64(n)*header
}
