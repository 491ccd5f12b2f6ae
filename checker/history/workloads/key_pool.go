package workloads

// KeyPool holds the keys that generated transactions use at the moment. As in Elle, a key is replaced
// by a new one after a number of writes, which keeps lists short.
type KeyPool struct {
	maxWrites int
	// keys holds the keys in use, and writes how often each has been written.
	keys, writes []int
	// last is the highest key so far.
	last int
}

// NewKeyPool returns a pool of count keys, each of which is written at most maxWrites times.
func NewKeyPool(count, maxWrites int) *KeyPool {
	p := &KeyPool{maxWrites: maxWrites, writes: make([]int, count), last: count}
	for i := range count {
		p.keys = append(p.keys, i+1)
	}
	return p
}

// use returns the key at an index of the pool, for a read or a write. A key is replaced only when a
// write finds it used up, so that its last write can still be read.
func (p *KeyPool) use(index int, isWrite bool) int {
	if !isWrite {
		return p.keys[index]
	}
	if p.writes[index] == p.maxWrites {
		p.last++
		p.keys[index], p.writes[index] = p.last, 0
	}
	p.writes[index]++
	return p.keys[index]
}
