package codec

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"math"
	"reflect"
	"unicode/utf8"
)

// growthMax is how much a struct in a list or a map may grow between two versions of the
// program that must read each other's data.
const growthMax = 4

// Decode returns the value whose canonical bytes are b. Empty slices come
// back as nil and empty maps as empty, so that both can be written to. Bytes
// that Canonical would not have given are an error, which names their offset.
func (c *Codec) Decode(b []byte) (any, error) { return (&decoder{codec: c, bytes: b}).top() }

// DecodeCompatible is Decode for bytes that an older or newer version of the program may
// have made, from a peer or a disk. A struct may have more items than this version has
// fields, and the extra ones are ignored, or fewer, and the last fields are zero. The error
// is an UnknownTypeError if only a newer version can know what the bytes mean.
func (c *Codec) DecodeCompatible(b []byte) (any, error) {
	return (&decoder{codec: c, bytes: b, compatible: true}).top()
}

// DecodePieces is DecodeCompatible for length bytes that next supplies piece by piece. next
// is called when the walk needs a piece, and may reuse the memory of the previous one. An
// error from next is returned as is.
func (c *Codec) DecodePieces(length uint64, next func() ([]byte, error)) (any, error) {
	d := &decoder{codec: c, compatible: true, source: next, left: length}
	v, err := d.top()
	return v, cmp.Or(d.failed, err)
}

// FromNewer returns what this version reads if a newer one sends v, a struct, with one more
// field at its end.
func (c *Codec) FromNewer(v any) (any, error) {
	b, err := c.AppendCanonical(nil, v)
	if err != nil {
		return nil, err
	}
	// A tag of one to nine bytes precedes the array of fields, whose first byte has its length.
	array := 1
	if b[0] >= 0xd8 {
		array += 1 << (b[0] - 0xd8)
	}
	if reflect.TypeOf(v).Kind() == reflect.Struct && b[array] >= 0x80 && b[array] < 0x97 {
		b[array]++
		b = append(b, 0x18, 42)
	}
	return c.DecodeCompatible(b)
}

// UnknownTypeError says that well-formed bytes hold a type that the codec does not know.
type UnknownTypeError struct {
	// Tag stands for the type, see tagOf.
	Tag uint64
	// Inside says that it is part of a value of a known type, not the whole value.
	Inside bool
}

func (e *UnknownTypeError) Error() string {
	return fmt.Sprintf("tag %d belongs to no registered type", e.Tag)
}

// decoder reads canonical bytes. Like every walk it panics with a fault, to which top adds
// the offset.
type decoder struct {
	codec *Codec
	bytes []byte
	at    int
	// compatible: the bytes may be another version's, see DecodeCompatible.
	compatible bool
	// source supplies the left bytes that are still to come, or has failed; dropped bytes
	// are no longer in memory. None is dropped while holding: an offset is in use.
	source        func() ([]byte, error)
	failed        error
	left, dropped uint64
	holding       bool
}

// top reads a value and the end.
func (d *decoder) top() (v any, err error) {
	defer func() {
		if err != nil {
			v, err = nil, fmt.Errorf("codec: byte %d of %d: %w", d.dropped+uint64(d.at), d.dropped+uint64(len(d.bytes))+d.left, err)
		}
	}()
	defer caught(&err)
	v = d.held(d.codec.any, 0)
	d.end()
	return v, nil
}

func (d *decoder) end() {
	if d.remaining() > 0 {
		fail("bytes follow the value")
	}
}

func (d *decoder) remaining() uint64 { return uint64(len(d.bytes)-d.at) + d.left }

// load brings the next n bytes into memory.
func (d *decoder) load(n uint64) {
	if n > d.remaining() {
		fail("%w", io.ErrUnexpectedEOF)
	}
	if !d.holding {
		d.dropped += uint64(d.at)
		d.bytes, d.at = append(d.bytes[:0], d.bytes[d.at:]...), 0
	}
	for uint64(len(d.bytes)-d.at) < n {
		piece, err := d.source()
		if err == nil && (len(piece) == 0 || uint64(len(piece)) > d.left) {
			err = fmt.Errorf("codec: a piece of %d bytes, where %d are left", len(piece), d.left)
		}
		if d.failed = err; err != nil {
			fail("%w", err)
		}
		d.bytes, d.left = append(d.bytes, piece...), d.left-uint64(len(piece))
	}
}

// peek returns the next byte without reading it.
func (d *decoder) peek() byte {
	if d.at >= len(d.bytes) {
		d.load(1)
	}
	return d.bytes[d.at]
}

// simple reads the next byte if it is this one: null or a boolean.
func (d *decoder) simple(b byte) bool {
	is := d.peek() == b
	if is {
		d.at++
	}
	return is
}

// raw reads n bytes, which stay the same until more are read.
func (d *decoder) raw(n uint64) []byte {
	if n > uint64(len(d.bytes)-d.at) {
		d.load(n)
	}
	d.at += int(n)
	return d.bytes[d.at-int(n) : d.at]
}

// head reads the head of a data item other than null and booleans.
func (d *decoder) head() (major byte, n uint64) {
	b := d.peek()
	d.at++
	switch major, n = b>>5, uint64(b&31); {
	case major == majorSimple:
		fail("found simple value or float 0x%02x out of place", b)
	case n < 24:
		return major, n
	case n > 27:
		fail("head 0x%02x is of indefinite length or reserved", b)
	}
	raw := d.raw(1 << (n - 24))
	n = 0
	for _, b := range raw {
		n = n<<8 | uint64(b)
	}
	if headSize(n) != 1+len(raw) {
		fail("argument %d is not in its shortest form", n)
	}
	return major, n
}

// headOf reads a head that must be of the given major type.
func (d *decoder) headOf(major byte) uint64 {
	found, n := d.head()
	if found != major {
		fail("want major type %d, found %d", major, found)
	}
	return n
}

// countOf checks that n elements of at least size bytes can follow.
func (d *decoder) countOf(n uint64, size int) int {
	if d.compatible {
		// An older version may have written fewer fields. There is a limit because hostile
		// bytes could otherwise make the decoder allocate any multiple of their length.
		size = (size + growthMax - 1) / growthMax
	}
	if n > d.remaining()/uint64(size) {
		fail("%d elements announced: %w", n, io.ErrUnexpectedEOF)
	}
	return int(n)
}

// skip passes over one data item, with all that is in it, whatever it is.
func (d *decoder) skip() {
	for items := uint64(1); items > 0; items-- {
		if d.simple(cborNull) || d.simple(cborTrue) || d.simple(cborFalse) {
			continue
		}
		switch major, n := d.head(); major {
		case majorBytes, majorText:
			d.raw(n)
		case majorArray:
			items += uint64(d.countOf(n, 1))
		case majorMap:
			items += 2 * uint64(d.countOf(n, 1))
		case majorTag:
			items++
		}
	}
}

// held reads the value inside an interface.
func (d *decoder) held(target *shape, depth int) any {
	if d.simple(cborNull) {
		return nil
	}
	s, tagged := d.shape(depth)
	if target.hasMethods && !s.typ.Implements(target.typ) {
		fail("%s is no %s", s.typ, target.typ)
	}
	built := s.take() // the interface copies it
	d.value(s, built.value, deeper(depth))
	if tagged == s.isBare(built.value.Addr().UnsafePointer()) {
		fail("%s with a tag where none belongs, or without", s.typ)
	}
	v := built.value.Interface()
	s.give(built)
	return v
}

// shape determines the type inside an interface, from the tag, which it consumes, or from
// an untagged value's head, which it does not.
func (d *decoder) shape(depth int) (s *shape, tagged bool) {
	switch first := d.peek(); {
	case first == cborTrue, first == cborFalse:
		return d.codec.of(boolType), false
	case first>>5 == majorUnsigned, first>>5 == majorNegative:
		return d.codec.of(intType), false
	case first>>5 == majorBytes:
		return d.codec.of(bytesType), false
	case first>>5 == majorText:
		return d.codec.of(stringType), false
	}
	tag := d.headOf(majorTag)
	if s = d.codec.byTag[tag]; s != nil {
		return s, true
	}
	if depth == 0 { // malformed bytes are no message of a newer version
		d.skip()
		d.end()
	}
	panic(&fault{&UnknownTypeError{Tag: tag, Inside: depth > 0}})
}

// value reads canonical bytes into v, which can be set and is zero.
func (d *decoder) value(s *shape, v reflect.Value, depth int) {
	switch s.kind {
	case boolKind:
		if v.SetBool(d.simple(cborTrue)); !v.Bool() && !d.simple(cborFalse) {
			fail("want a boolean, found 0x%02x", d.peek())
		}
	case uintKind:
		n := d.headOf(majorUnsigned)
		if v.SetUint(n); v.Uint() != n {
			fail("integer overflows %s", s.typ)
		}
	case intKind:
		major, n := d.head()
		i := int64(n)
		if major == majorNegative {
			i = ^i
		} else if major != majorUnsigned {
			fail("want an integer for %s, found major type %d", s.typ, major)
		}
		if v.SetInt(i); v.Int() != i || n > math.MaxInt64 {
			fail("integer overflows %s", s.typ)
		}
	case stringKind:
		major, n := d.head()
		if major != majorText && major != majorBytes {
			fail("want a string for %s, found major type %d", s.typ, major)
		}
		if v.SetString(string(d.raw(n))); utf8.ValidString(v.String()) != (major == majorText) {
			fail("string of major type %d for %s: text is for UTF-8, bytes for the rest", major, s.typ)
		}
	case handleKind:
		if !d.simple(cborNull) {
			fail("want null for %s", s.typ)
		}
	case bytesKind:
		if n := d.headOf(majorBytes); n > 0 {
			v.SetBytes(bytes.Clone(d.raw(n)))
		}
	case sliceKind, arrayKind:
		d.list(s, v, depth)
	case mapKind:
		d.mapping(s, v, depth)
	case structKind:
		d.fields(s, v, depth)
	case pointerKind:
		if !d.simple(cborNull) {
			v.Set(reflect.New(s.elem.typ))
			d.value(s.elem, v.Elem(), depth)
		}
	case interfaceKind:
		if held := d.held(s, depth); held != nil {
			v.Set(reflect.ValueOf(held))
		}
	}
}

func (d *decoder) list(s *shape, v reflect.Value, depth int) {
	n := d.headOf(majorArray)
	if s.kind == sliceKind {
		v.Grow(d.countOf(n, s.elem.sizeMin))
		v.SetLen(int(n))
		depth = deeper(depth)
	} else if n != uint64(v.Len()) {
		fail("want %d elements for %s, found %d", v.Len(), s.typ, n)
	}
	for i := range v.Len() {
		d.value(s.elem, v.Index(i), depth)
	}
}

func (d *decoder) mapping(s *shape, v reflect.Value, depth int) {
	n := d.countOf(d.headOf(majorMap), s.key.sizeMin+s.elem.sizeMin)
	if v.Set(reflect.MakeMapWithSize(s.typ, n)); n == 0 {
		return
	}
	m := s.take()
	m.bytes = m.bytes[:0] // the key before, encoded
	for range n {
		m.key.SetZero()
		m.elem.SetZero()
		start := d.at
		d.holding = true
		d.value(s.key, m.key, deeper(depth))
		d.holding = false
		if bytes.Compare(m.bytes, d.bytes[start:d.at]) >= 0 {
			fail("keys of %s do not grow", s.typ)
		}
		m.bytes = append(m.bytes[:0], d.bytes[start:d.at]...)
		d.value(s.elem, m.elem, deeper(depth))
		v.SetMapIndex(m.key, m.elem)
	}
	if s.give(m); v.Len() != n {
		fail("keys of %s differ only in fields that this version does not know", s.typ)
	}
}

func (d *decoder) fields(s *shape, v reflect.Value, depth int) {
	n, known := d.headOf(majorArray), uint64(len(s.fields))
	if n != known && !d.compatible {
		fail("want %d fields for %s, found %d", known, s.typ, n)
	}
	for i := range s.fields {
		f, part := s.fields[i].shape, v.Field(i)
		if uint64(i) < n {
			d.value(f, part, depth)
			continue
		}
		// An older version did not write it. It gets its decoded zero value: maps are empty, not nil.
		zero := f.appendCBOR(nil, part.Addr().UnsafePointer(), 0, nil)
		(&decoder{codec: d.codec, bytes: zero}).value(f, part, 0)
	}
	for ; n > known; n-- {
		d.skip()
	}
}
