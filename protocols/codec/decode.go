package codec

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"math"
	"reflect"
	"unicode/utf8"
	"unsafe"
)

// maxGrowth is the largest factor by which a struct's encoding may grow as later versions of the
// program add fields. An older version's struct thus takes at least the current minimum size
// divided by maxGrowth. The decoder uses that bound to reject a list or map that claims more
// structs than its input could hold.
const maxGrowth = 4

// Decode returns the value that b encodes in the codec's canonical (deterministic) form of CBOR. An
// empty slice is decoded as nil, and an empty map as a non-nil map, so that both can be added to.
// If b is not a canonical encoding, the error gives the offset of the first wrong byte.
func (c *Codec) Decode(b []byte) (any, error) { return (&decoder{codec: c, bytes: b}).decodeAll() }

// DecodeCompatible is like Decode, but accepts bytes from an older or newer version of the program,
// as a peer or a disk may supply. Extra fields at the end of a struct are ignored, and missing ones
// are zero. If the bytes hold a type that is not registered, the error is an *UnknownTypeError.
func (c *Codec) DecodeCompatible(b []byte) (any, error) {
	return (&decoder{codec: c, bytes: b, compatible: true}).decodeAll()
}

// DecodeWithSize is like DecodeCompatible, and also estimates the value's memory in bytes: the length of b
// plus the size of the elements of its slices, which may be far larger than their encodings.
func (c *Codec) DecodeWithSize(b []byte) (v any, size int, err error) {
	d := &decoder{codec: c, bytes: b, compatible: true}
	v, err = d.decodeAll()
	return v, len(b) + d.sliceBytes, err
}

// DecodePieces decodes a value whose encoding, of length bytes in total, is supplied piece by piece
// by nextPiece. It accepts encodings from older and newer versions of the program. nextPiece may
// reuse the memory of the previous piece, and its error is returned unchanged.
func (c *Codec) DecodePieces(length uint64, nextPiece func() ([]byte, error)) (any, error) {
	d := &decoder{codec: c, compatible: true, source: nextPiece, left: length}
	v, err := d.decodeAll()
	return v, cmp.Or(d.failed, err)
}

// FromNewer simulates a message from a newer version of the program. It encodes the struct v with
// an extra field at the end, and returns the result of decoding that.
func (c *Codec) FromNewer(v any) (any, error) {
	const usualSize = 128
	b, err := c.AppendCanonical(make([]byte, 0, usualSize), v)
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
	// Tag is the CBOR tag of the unknown type.
	Tag uint64
	// Inside is true if the unknown type is nested in a value of a known type, and false if it is
	// the type of the whole value.
	Inside bool
}

// Error returns a message that gives the CBOR tag of the unknown type.
func (e *UnknownTypeError) Error() string {
	return fmt.Sprintf("tag %d belongs to no registered type", e.Tag)
}

// decoder reads values in the codec's canonical (deterministic) form of CBOR. On bad input its
// methods panic with a *failure, which decodeAll turns into an error that gives the byte offset in
// the input.
type decoder struct {
	codec *Codec
	// bytes is the buffered input, and at is the offset of the next byte in it.
	bytes []byte
	at    int
	// compatible is true if the input may come from another version; see DecodeCompatible.
	compatible bool
	// source supplies the next piece of input, and failed is the error that source last returned.
	source func() ([]byte, error)
	failed error
	// left counts the input bytes that have not been fetched into the buffer yet. dropped counts
	// those that were consumed and then removed from the buffer.
	left, dropped uint64
	// holding is true while consumed bytes must stay in the buffer, because a caller has an offset
	// into it.
	holding bool
	// sliceBytes is the size of the elements of all slices so far, except byte slices.
	sliceBytes int
}

// decodeAll decodes one value and checks that no bytes follow it.
func (d *decoder) decodeAll() (v any, err error) {
	defer func() {
		if err != nil {
			v, err = nil, fmt.Errorf("codec: byte %d of %d: %w", d.dropped+uint64(d.at), d.dropped+uint64(len(d.bytes))+d.left, err)
		}
	}()
	defer recoverFailure(&err)
	v = d.interfaceValue(d.codec.any, 0)
	d.end()
	return v, nil
}

// end aborts decoding if any input is left after the value.
func (d *decoder) end() {
	if d.remaining() > 0 {
		fail("bytes follow the value")
	}
}

// remaining returns the number of input bytes that have not been consumed, whether they are
// buffered or not.
func (d *decoder) remaining() uint64 { return uint64(len(d.bytes)-d.at) + d.left }

// load makes sure that the next n bytes of input are in the buffer, by fetching further pieces of
// the input. It aborts decoding if the input is shorter.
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
		d.failed = err
		if err != nil {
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

// simple consumes the next byte of input if it equals b, and reports whether it did. b is the
// one-byte CBOR encoding of null, true or false.
func (d *decoder) simple(b byte) bool {
	is := d.peek() == b
	if is {
		d.at++
	}
	return is
}

// raw consumes n bytes. The result is valid until the next read.
func (d *decoder) raw(n uint64) []byte {
	if n > uint64(len(d.bytes)-d.at) {
		d.load(n)
	}
	d.at += int(n)
	return d.bytes[d.at-int(n) : d.at]
}

// head reads the header of a CBOR data item other than null and booleans. It returns the item's
// major type and the number in the header, which is an integer value, a length or a tag.
func (d *decoder) head() (major byte, n uint64) {
	b := d.peek()
	d.at++
	major, n = b>>5, uint64(b&31)
	switch {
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

// headOf reads the header of a CBOR data item that must have the major type major. It returns the
// number in the header, which is an integer value, a length or a tag.
func (d *decoder) headOf(major byte) uint64 {
	found, n := d.head()
	if found != major {
		fail("want major type %d, found %d", major, found)
	}
	return n
}

// countOf validates n, a number of elements that was read from the input, and returns it as an int.
// It aborts decoding unless the remaining input can hold n elements of minSize bytes each.
func (d *decoder) countOf(n uint64, minSize int) int {
	if d.compatible {
		// An older version may have written fewer fields. There is a limit because hostile
		// bytes could otherwise make the decoder allocate any multiple of their length.
		minSize = (minSize + maxGrowth - 1) / maxGrowth
	}
	if n > d.remaining()/uint64(minSize) {
		fail("%d elements announced: %w", n, io.ErrUnexpectedEOF)
	}
	return int(n)
}

// skip consumes one CBOR data item of any type, including the items nested in it.
func (d *decoder) skip() {
	for items := uint64(1); items > 0; items-- {
		if d.simple(cborNull) || d.simple(cborTrue) || d.simple(cborFalse) {
			continue
		}
		major, n := d.head()
		switch major {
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

// interfaceValue decodes the next CBOR item as the dynamic value of an interface. The value must
// implement the interface type that target describes. depth is the current nesting level.
func (d *decoder) interfaceValue(target *shape, depth int) any {
	if d.simple(cborNull) {
		return nil
	}
	s, tagged := d.shape(depth)
	if target.hasMethods && !s.typ.Implements(target.typ) {
		fail("%s is no %s", s.typ, target.typ)
	}
	built := s.getScratch() // The conversion to an interface below copies the scratch value.
	d.value(s, built.value, deeper(depth))
	if tagged == s.isBare(built.value.Addr().UnsafePointer()) {
		fail("%s with a tag where none belongs, or without", s.typ)
	}
	v := built.value.Interface()
	s.putScratch(built)
	return v
}

// shape determines the Go type of the next value in the input, and returns the codec's description
// of that type. If the value begins with a CBOR tag that identifies its type, shape consumes the
// tag and tagged is true. A value without a tag is a bool, an int, a string or a []byte. depth is
// the current nesting level.
func (d *decoder) shape(depth int) (s *shape, tagged bool) {
	first := d.peek()
	switch {
	case first == cborTrue, first == cborFalse:
		return d.codec.lookup(boolType), false
	case first>>5 == majorUnsigned, first>>5 == majorNegative:
		return d.codec.lookup(intType), false
	case first>>5 == majorBytes:
		return d.codec.lookup(bytesType), false
	case first>>5 == majorText:
		return d.codec.lookup(stringType), false
	}
	tag := d.headOf(majorTag)
	s = d.codec.byTag[tag]
	if s != nil {
		return s, true
	}
	if depth == 0 { // Malformed bytes must not be mistaken for a message from a newer version.
		d.skip()
		d.end()
	}
	panic(&failure{&UnknownTypeError{Tag: tag, Inside: depth > 0}})
}

// value decodes the next CBOR item into v, which must be settable and zero. s is the codec's
// description of v's type.
func (d *decoder) value(s *shape, v reflect.Value, depth int) {
	switch s.kind {
	case boolKind:
		v.SetBool(d.simple(cborTrue))
		if !v.Bool() && !d.simple(cborFalse) {
			fail("want a boolean, found 0x%02x", d.peek())
		}
	case uintKind:
		n := d.headOf(majorUnsigned)
		v.SetUint(n)
		if v.Uint() != n {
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
		v.SetInt(i)
		if v.Int() != i || n > math.MaxInt64 {
			fail("integer overflows %s", s.typ)
		}
	case stringKind:
		major, n := d.head()
		if major != majorText && major != majorBytes {
			fail("want a string for %s, found major type %d", s.typ, major)
		}
		v.SetString(string(d.raw(n)))
		if utf8.ValidString(v.String()) != (major == majorText) {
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
		if held := d.interfaceValue(s, depth); held != nil {
			v.Set(reflect.ValueOf(held))
		}
	}
}

// list decodes a CBOR array into v, a slice or an array whose type s describes.
func (d *decoder) list(s *shape, v reflect.Value, depth int) {
	n := d.headOf(majorArray)
	if s.kind == sliceKind {
		v.Grow(d.countOf(n, s.elem.minSize))
		v.SetLen(int(n))
		d.sliceBytes += int(n) * int(s.elem.typ.Size())
		depth = deeper(depth)
	} else if n != uint64(v.Len()) {
		fail("want %d elements for %s, found %d", v.Len(), s.typ, n)
	}
	for i := range v.Len() {
		d.value(s.elem, v.Index(i), depth)
	}
}

// mapping decodes a CBOR map into v, whose type s describes. The encoded keys must be in strictly
// increasing order.
func (d *decoder) mapping(s *shape, v reflect.Value, depth int) {
	n := d.countOf(d.headOf(majorMap), s.key.minSize+s.elem.minSize)
	v.Set(reflect.MakeMapWithSize(s.typ, n))
	if n == 0 {
		return
	}
	m := s.getScratch()
	m.bytes = m.bytes[:0] // m.bytes holds the encoding of the previous key.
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
	s.putScratch(m)
	if v.Len() != n {
		fail("keys of %s differ only in fields that this version does not know", s.typ)
	}
}

// skipZero consumes the next item if it is the zero value of a number, a boolean, a string or a
// slice whose type s describes, and reports whether it did. Most fields of most messages are zero,
// and leaving them alone is much faster than setting them through reflection.
func (d *decoder) skipZero(s *shape, depth int) bool {
	switch s.kind {
	case boolKind:
		return d.simple(cborFalse)
	case uintKind, intKind:
		return d.simple(majorUnsigned << 5)
	case stringKind:
		return d.simple(majorText << 5)
	case sliceKind:
		return depth < maxDepth && d.simple(majorArray<<5)
	}
	return false
}

// fields decodes a CBOR array into the fields of the struct v, in order. When decoding data from
// another version of the program, it skips extra fields and leaves missing ones zero.
func (d *decoder) fields(s *shape, v reflect.Value, depth int) {
	n, known := d.headOf(majorArray), uint64(len(s.fields))
	if n != known && !d.compatible {
		fail("want %d fields for %s, found %d", known, s.typ, n)
	}
	for i := range s.fields {
		f := s.fields[i].shape
		if uint64(i) < n && d.skipZero(f, depth) {
			continue
		}
		part := v.Field(i)
		if d.codec.acceptsUnexported { // Reflection refuses to set such a field, and the codec may have left out others.
			part = f.at(unsafe.Add(v.Addr().UnsafePointer(), s.fields[i].offset))
		}
		if uint64(i) < n {
			d.value(f, part, depth)
			continue
		}
		// An older version did not write it. It gets its decoded zero value: maps are empty, not nil.
		zero := f.appendCBOR(nil, part.Addr().UnsafePointer(), 0, nil)
		(&decoder{codec: d.codec, bytes: zero}).value(f, part, 0)
	}
	for index := known; index < n; index++ {
		d.skipField(s, index)
	}
}
