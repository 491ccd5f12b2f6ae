package explore

// wordLog is an append-only array with one 64-bit word for each state of a shard. It grows in
// chunks, so that large logs are never copied.
type wordLog struct {
	chunks [][]uint64
	count  int
}

// A parent link is one word that holds the parent's shard, the parent's number in that shard, and
// the state's index among the parent's successors. The widths of these fields limit the states per
// shard and the successors per state.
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

// stateID identifies a visited state by its shard and its number in the shard. It has the layout of
// a parent link with successor index 0.
type stateID uint64

// makeStateID returns the ID of the state with the given number in the given shard.
func makeStateID(shard, number int) stateID {
	return stateID(shard)<<(indexBits+numberBits) | stateID(number)<<indexBits
}

func (p stateID) shard() int { return int(p >> (indexBits + numberBits)) }

func (p stateID) number() int { return int(p >> indexBits & (1<<numberBits - 1)) }

// link returns the parent link for the state's successor with the given index.
func (p stateID) link(index uint32) uint64 { return uint64(p) | uint64(index) }

// splitLink returns the parent and the successor index in a parent link. For an initial state, ok
// is false.
func splitLink(link uint64) (p stateID, index int, ok bool) {
	index = int(link & maxIndex)
	if link&noParent == noParent {
		return 0, index, false
	}
	return stateID(link &^ maxIndex), index, true
}

func (o *wordLog) add(link uint64) {
	at := o.count % chunkWords
	if at == 0 && (o.count > 0 || len(o.chunks) == 0) {
		size := chunkWords
		if o.count == 0 {
			size = firstChunkWords
		}
		o.chunks = append(o.chunks, make([]uint64, 0, size))
	}
	last := &o.chunks[len(o.chunks)-1]
	*last = append(*last, link)
	o.count++
}

func (o *wordLog) at(number int) uint64 { return *o.ref(number) }

func (o *wordLog) ref(number int) *uint64 {
	return &o.chunks[number/chunkWords][number%chunkWords]
}

// bytes returns the log's memory use. All chunks except the first and the last are full.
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
