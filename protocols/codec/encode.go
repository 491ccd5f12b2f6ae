package codec

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math"
	"reflect"
	"slices"
	"sync"
	"unicode/utf8"
	"unsafe"
)

// These constants are the major types of CBOR (RFC 8949, section 3.1).
const (
	majorUnsigned byte = iota
	majorNegative      // The value is -1 - n.
	majorBytes
	majorText
	majorArray
	majorMap
	majorTag
	majorSimple
)

// These are the one-byte CBOR encodings of false, true and null.
const (
	cborFalse byte = 0xf4
	cborTrue  byte = 0xf5
	cborNull  byte = 0xf6
)

// appendHead appends the header of a CBOR data item in its shortest form: the major type, and n,
// which is an integer value, a length or a tag.
func appendHead(dst []byte, major byte, n uint64) []byte {
	major <<= 5
	switch {
	case n < 24:
		return append(dst, major|byte(n))
	case n <= math.MaxUint8:
		return append(dst, major|24, byte(n))
	case n <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(dst, major|25), uint16(n))
	case n <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(dst, major|26), uint32(n))
	default:
		return binary.BigEndian.AppendUint64(append(dst, major|27), n)
	}
}

// headSize returns the length in bytes of the shortest CBOR header for an item whose value, length
// or tag is n.
func headSize(n uint64) int {
	switch {
	case n < 24:
		return 1
	case n <= math.MaxUint8:
		return 2
	case n <= math.MaxUint16:
		return 3
	case n <= math.MaxUint32:
		return 5
	default:
		return 9
	}
}

// scratchBuffers is a pool of buffers for encoding. A value is encoded into a reused buffer and
// then copied to a slice of exactly the right size, since callers may keep the result for a long
// time.
var scratchBuffers = sync.Pool{New: func() any { return new([]byte) }}

// Canonical returns the deterministic CBOR encoding of v, which may be nil; equal values have equal
// encodings. It panics if v holds a type that is not registered or is nested too deeply.
func (c *Codec) Canonical(v any) []byte {
	room := c.encodeInScratch(v)
	defer scratchBuffers.Put(room)
	return bytes.Clone(*room)
}

// UpdateChecksum returns the CRC-32 sum after the canonical bytes of v, without copying those. It panics like Canonical.
func (c *Codec) UpdateChecksum(sum uint32, v any) uint32 {
	room := c.encodeInScratch(v)
	defer scratchBuffers.Put(room)
	return crc32.Update(sum, crc32.IEEETable, *room)
}

// encodeInScratch returns the canonical bytes of v in a buffer that the caller must put back into scratchBuffers.
func (c *Codec) encodeInScratch(v any) *[]byte {
	room := scratchBuffers.Get().(*[]byte)
	out, err := c.AppendCanonical((*room)[:0], v)
	if err != nil {
		panic(err)
	}
	*room = out
	return room
}

// AppendCanonical appends the deterministic CBOR encoding of v, which may be nil. It returns an
// error, and dst unchanged, if v holds a type that is not registered or is nested too deeply.
func (c *Codec) AppendCanonical(dst []byte, v any) (out []byte, err error) {
	out = dst
	defer recoverFailure(&err)
	return c.appendCBOR(dst, v, nil), nil
}

// AppendPieces passes the deterministic CBOR encoding of v to emit in pieces of size bytes; the
// last may be shorter. A large value, such as a snapshot with millions of keys, is thus never
// encoded in memory all at once, although a single string or the keys of a map are.
// emit must not keep a piece. AppendPieces returns the first error of emit, or an error if v cannot
// be encoded.
func (c *Codec) AppendPieces(v any, size int, emit func(piece []byte) error) (err error) {
	defer recoverFailure(&err)
	out := &pieceWriter{size, emit}
	if rest := out.flush(c.appendCBOR(nil, v, out)); len(rest) > 0 {
		return emit(rest)
	}
	return nil
}

// pieceWriter passes an encoding to a callback in pieces of a fixed size while it is being
// produced, so that a large encoding is never in memory at once.
type pieceWriter struct {
	// size is the length of a piece in bytes.
	size int
	// take receives each piece, and must not keep it.
	take func(piece []byte) error
}

// flush passes the bytes in buffer to the callback p.take, in pieces of p.size bytes. It returns
// the leftover bytes, which are too few for a piece.
func (p *pieceWriter) flush(buffer []byte) []byte {
	rest := buffer
	for ; len(rest) >= p.size; rest = rest[p.size:] {
		if err := p.take(rest[:p.size]); err != nil {
			panic(&failure{err})
		}
	}
	return append(buffer[:0], rest...)
}

// appendCBOR appends the CBOR encoding of v to dst, preceded by the tag that identifies v's type.
// If out is not nil, the bytes are passed on to it in pieces as they are produced. appendCBOR
// avoids moving v to the heap, which matters because most messages are small.
func (c *Codec) appendCBOR(dst []byte, v any, out *pieceWriter) []byte {
	if v == nil {
		return append(dst, cborNull)
	}
	s := c.lookup(reflect.TypeOf(v))
	value := (*ifaceHeader)(unsafe.Pointer(&v)).data
	if s.isWord {
		word := value // The encoder needs an address, so only this copy escapes to the heap.
		value = unsafe.Pointer(&word)
	}
	return s.appendTagged(dst, value, 1, out)
}

// isBare reports whether the value at p, whose type s describes, can be encoded without a CBOR tag
// to identify its type. That is so for a bool, an int, a []byte and a valid UTF-8 string. Any other
// string needs the tag, or it would be decoded as a []byte.
func (s *shape) isBare(p unsafe.Pointer) bool {
	return s.bare && (s.kind != stringKind || utf8.ValidString(*(*string)(p)))
}

// appendTagged appends the CBOR encoding of the value at p, whose registered type s describes. The
// tag that identifies the type comes first, unless the type needs none.
func (s *shape) appendTagged(dst []byte, p unsafe.Pointer, depth int, out *pieceWriter) []byte {
	if !s.isBare(p) {
		dst = appendHead(dst, majorTag, s.tag)
	}
	return s.appendCBOR(dst, p, depth, out)
}

// appendCBOR appends to dst the CBOR encoding of the value at p, whose type s describes. If out is
// not nil, the output is streamed: after each element of a list or a map, the bytes collected in dst are
// flushed to out. depth is the current nesting level.
func (s *shape) appendCBOR(dst []byte, p unsafe.Pointer, depth int, out *pieceWriter) []byte {
	switch s.kind {
	case boolKind:
		if *(*bool)(p) {
			return append(dst, cborTrue)
		}
		return append(dst, cborFalse)
	case uintKind:
		return appendHead(dst, majorUnsigned, s.bits(p))
	case intKind:
		if n := s.bits(p); n>>(8*s.size-1) != 0 {
			return appendHead(dst, majorNegative, ^n&(1<<(8*s.size)-1))
		}
		return appendHead(dst, majorUnsigned, s.bits(p))
	case stringKind:
		text, major := *(*string)(p), majorText
		if !utf8.ValidString(text) { // CBOR text must be UTF-8
			major = majorBytes
		}
		return append(appendHead(dst, major, uint64(len(text))), text...)
	case bytesKind:
		raw := *(*[]byte)(p)
		return append(appendHead(dst, majorBytes, uint64(len(raw))), raw...)
	case sliceKind:
		depth = deeper(depth)
		fallthrough
	case arrayKind:
		first, n := s.elements(p)
		dst = appendHead(dst, majorArray, uint64(n))
		for i := range uintptr(n) {
			dst = s.elem.appendCBOR(dst, unsafe.Add(first, i*s.elem.size), depth, out)
			if out != nil && len(dst) >= out.size {
				dst = out.flush(dst)
			}
		}
		return dst
	case mapKind:
		if out != nil {
			return s.streamMap(dst, s.at(p), depth, out)
		}
		return s.appendMap(dst, s.at(p), depth)
	case structKind:
		dst = appendHead(dst, majorArray, uint64(len(s.fields)))
		for i := range s.fields {
			if f := &s.fields[i]; f.kind == uintKind { // Most fields are unsigned, and this saves a call.
				dst = appendHead(dst, majorUnsigned, f.bits(unsafe.Add(p, f.offset)))
			} else {
				dst = f.appendCBOR(dst, unsafe.Add(p, f.offset), depth, out)
			}
		}
		return dst
	case pointerKind:
		if pointer := *(*unsafe.Pointer)(p); pointer != nil {
			return s.elem.appendCBOR(dst, pointer, depth, out)
		}
	case interfaceKind:
		if inner, value := s.dynamicValue(p); inner != nil {
			return inner.appendTagged(dst, value, deeper(depth), out)
		}
	}
	return append(dst, cborNull)
}

// bits returns the integer at p, whose type s describes, as a uint64 without extending its sign.
func (s *shape) bits(p unsafe.Pointer) uint64 {
	switch s.size {
	case 8:
		return *(*uint64)(p)
	case 4:
		return uint64(*(*uint32)(p))
	case 2:
		return uint64(*(*uint16)(p))
	}
	return uint64(*(*uint8)(p))
}

// mapEntry locates one encoded map entry in a buffer, by byte offsets: the key is at [start:body]
// and the value at [body:end].
type mapEntry struct{ start, body, end int }

// streamMap is like appendMap, but flushes to out after each entry, and encodes only the keys in advance.
func (s *shape) streamMap(dst []byte, v reflect.Value, depth int, out *pieceWriter) []byte {
	dst = appendHead(dst, majorMap, uint64(v.Len()))
	if v.Len() == 0 {
		return dst
	}
	depth = deeper(depth)
	type entry struct {
		key  []byte
		elem reflect.Value
	}
	entries := make([]entry, 0, v.Len())
	key := reflect.New(v.Type().Key())
	for walk := v.MapRange(); walk.Next(); {
		key.Elem().SetIterKey(walk)
		elem := reflect.New(v.Type().Elem())
		elem.Elem().SetIterValue(walk)
		entries = append(entries, entry{s.key.appendCBOR(nil, key.UnsafePointer(), depth, nil), elem})
	}
	slices.SortFunc(entries, func(a, b entry) int { return bytes.Compare(a.key, b.key) })
	for _, e := range entries {
		dst = append(dst, e.key...)
		dst = s.elem.appendCBOR(dst, e.elem.UnsafePointer(), depth, out)
		if len(dst) >= out.size {
			dst = out.flush(dst)
		}
	}
	return dst
}

// appendMap appends the entries of a map in the order of their encoded keys.
func (s *shape) appendMap(dst []byte, v reflect.Value, depth int) []byte {
	dst = appendHead(dst, majorMap, uint64(v.Len()))
	if v.Len() == 0 {
		return dst
	}
	depth = deeper(depth)
	m := s.getScratch()
	entries, all := m.entries[:0], m.bytes[:0]
	key, elem := m.key.Addr().UnsafePointer(), m.elem.Addr().UnsafePointer()
	for m.walk.Reset(v); m.next(); {
		start := len(all)
		all = s.key.appendCBOR(all, key, depth, nil)
		body := len(all)
		all = s.elem.appendCBOR(all, elem, depth, nil)
		entries = append(entries, mapEntry{start, body, len(all)})
	}
	slices.SortFunc(entries, func(a, b mapEntry) int { return bytes.Compare(all[a.start:a.body], all[b.start:b.body]) })
	for _, e := range entries {
		dst = append(dst, all[e.start:e.end]...)
	}
	m.entries, m.bytes = entries, all
	s.putScratch(m)
	return dst
}
