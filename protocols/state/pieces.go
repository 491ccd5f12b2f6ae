package state

import (
	"fmt"
	"unsafe"
)

// Canonical bytes can be large, as for a snapshot of millions of keys. This file writes and
// reads them piece by piece, so that they are never in memory as a whole. A single string
// or map still is, however long.

// AppendPieces passes the canonical bytes of v, which may be nil, to take in pieces of size
// bytes; the last may be shorter. take must not keep a piece; its error ends the walk and
// is returned, as is any error that AppendCanonical would return.
func (c *Codec) AppendPieces(v any, size int, take func(piece []byte) error) (err error) {
	p := &pieces{size: size, take: take}
	defer caught(&err)
	return p.all(c, v)
}

// Pieces is AppendPieces of a Codec, for types that nobody has registered. It panics
// on what is not plain data.
func (e *Encoder) Pieces(v any, size int, take func(piece []byte) error) error {
	p := &pieces{size: size, take: take}
	return p.all(e.open(), v)
}

// pieces holds bytes until they make a piece.
type pieces struct {
	size   int
	buffer []byte
	take   func(piece []byte) error
	err    error // after it nothing more is taken
}

// all walks over a value from its top.
func (p *pieces) all(c *Codec, v any) error {
	p.walk(c.any, unsafe.Pointer(&v), 0)
	p.cut()
	if len(p.buffer) > 0 && p.err == nil {
		p.err = p.take(p.buffer)
	}
	return p.err
}

// cut hands off all complete pieces.
func (p *pieces) cut() {
	rest := p.buffer
	for len(rest) >= p.size && p.err == nil {
		p.err = p.take(rest[:p.size])
		rest = rest[p.size:]
	}
	if p.err != nil {
		rest = nil
	}
	p.buffer = append(p.buffer[:0], rest...)
}

// add appends the bytes of a value that the walk does not enter.
func (p *pieces) add(s shape, at unsafe.Pointer, depth int) {
	p.buffer = s.appendCBOR(p.buffer, at, depth)
	if len(p.buffer) >= p.size {
		p.cut()
	}
}

// head appends a head.
func (p *pieces) head(major byte, n uint64) {
	p.buffer = appendHead(p.buffer, major, n)
	if len(p.buffer) >= p.size {
		p.cut()
	}
}

// walk appends the bytes of a value. It descends into composite values, and there does what
// appendCBOR does.
func (p *pieces) walk(s shape, at unsafe.Pointer, depth int) {
	switch s := s.(type) {
	case *structShape:
		p.head(majorArray, uint64(len(s.fields)))
		for i := range s.fields {
			p.walk(s.fields[i].shape, unsafe.Add(at, s.fields[i].offset), depth)
		}
	case *sliceShape:
		h := (*sliceHeader)(at)
		p.elements(s.elem, h.data, h.len, s.size, deeper(depth))
	case *arrayShape:
		p.elements(s.elem, at, s.length, s.size, depth)
	case *pointerShape:
		if s.fixed(at) { // nil
			p.add(s, at, depth)
			return
		}
		p.walk(s.shape, *(*unsafe.Pointer)(at), depth)
	case *interfaceShape:
		entry, value := s.held(at)
		if entry == nil {
			p.add(s, at, depth)
			return
		}
		depth = deeper(depth)
		if !entry.isBare(value) {
			p.head(majorTag, entry.tag)
		}
		p.walk(entry.shape, value, depth)
	default:
		p.add(s, at, depth)
	}
}

func (p *pieces) elements(elem shape, at unsafe.Pointer, n int, size uintptr, depth int) {
	p.head(majorArray, uint64(n))
	for i := range n {
		if p.err != nil {
			return
		}
		p.walk(elem, unsafe.Add(at, uintptr(i)*size), depth)
	}
}

// source is where a decoder's bytes come from piece by piece.
type source struct {
	next func() ([]byte, error)
	// left are still to come, dropped are no longer in the decoder's memory.
	left, dropped uint64
	// holds counts the users of offsets into that memory: while there are any, nothing is dropped.
	holds  int
	failed error // of next
}

// DecodePieces is DecodeCompatible for length bytes that next supplies piece by piece. next
// is called when the walk needs a piece, and may reuse the memory of the previous one. An
// error from next is returned as is.
func (c *Codec) DecodePieces(length uint64, next func() ([]byte, error)) (any, error) {
	s := &source{next: next, left: length}
	d := decoder{codec: c, source: s, compatible: true}
	v, err := d.top()
	switch {
	case s.failed != nil:
		return nil, s.failed
	case err != nil:
		return nil, fmt.Errorf("state: byte %d of %d: %w", s.dropped+uint64(d.at), length, err)
	}
	return v, nil
}

// left returns how many bytes are still to come from the source.
func (d *decoder) left() uint64 {
	if d.source == nil {
		return 0
	}
	return d.source.left
}

// load brings the decoder's next n bytes into memory, if there are that many.
func (d *decoder) load(n int) bool {
	s := d.source
	for s != nil && len(d.bytes)-d.at < n && s.left > 0 && s.failed == nil {
		if s.holds == 0 {
			s.dropped += uint64(d.at)
			d.bytes = append(d.bytes[:0], d.bytes[d.at:]...)
			d.at = 0
		}
		piece, err := s.next()
		switch {
		case err != nil:
			s.failed = err
		case len(piece) == 0 || uint64(len(piece)) > s.left:
			s.failed = fmt.Errorf("state: a piece of %d bytes, where %d are left", len(piece), s.left)
		default:
			d.bytes = append(d.bytes, piece...)
			s.left -= uint64(len(piece))
		}
	}
	return len(d.bytes)-d.at >= n
}
