// Package bufferpool reuses the buffers in which messages are read and encoded.
//
// A new buffer for each large message would be cleared, grown in steps and soon collected, which
// costs several times as much as filling it. A buffer that each connection kept would stay large
// while the connection is idle. The garbage collector empties a pool that is not used.
package bufferpool

import "sync"

// maxBytes is the capacity of the largest buffer that is kept. It holds a full batch of writes.
const maxBytes = 4 << 20

// A Pool holds buffers for one purpose, which therefore grow to a suitable size. The zero value is
// empty. It is safe for concurrent use.
type Pool struct {
	// buffers holds values of type *[]byte. So does spareHeaders, without their buffers, so that Put
	// need not allocate a slice header.
	buffers, spareHeaders sync.Pool
}

// Get returns an empty buffer of any capacity, which is nil if the pool has none.
func (p *Pool) Get() []byte {
	header, ok := p.buffers.Get().(*[]byte)
	if !ok {
		return nil
	}
	buffer := *header
	*header = nil
	p.spareHeaders.Put(header)
	return buffer[:0]
}

// Put adds a buffer to the pool. The caller must not use its memory afterwards.
func (p *Pool) Put(buffer []byte) {
	if cap(buffer) == 0 || cap(buffer) > maxBytes {
		return
	}
	header, ok := p.spareHeaders.Get().(*[]byte)
	if !ok {
		header = new([]byte)
	}
	*header = buffer
	p.buffers.Put(header)
}
