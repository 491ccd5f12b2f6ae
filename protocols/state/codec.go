package state

import (
	"bytes"
	"fmt"
	"reflect"
	"sync"
	"unsafe"

	"quorumlab/protocols"
)

// depthMax bounds how deeply slices, maps and interfaces may be nested in a
// value. State never comes near it; a cycle (a slice that holds itself behind
// an interface) and hostile bytes do.
const depthMax = 1000

// growthMax is how much a struct in a list or a map may grow between two versions of the
// program that must read each other's data.
const growthMax = 4

// Codec knows the concrete types that may stand at the top of a value and
// behind its interfaces. It never changes once made and may be shared by
// goroutines.
type Codec struct {
	// shapes holds a shape for every type that is registered or reachable
	// from one that is.
	shapes   map[reflect.Type]shape
	concrete map[reflect.Type]*concrete
	byTag    map[uint64]*concrete
	// front caches most of concrete, each entry at its type's place, where it is found in a
	// fraction of the time.
	front [256]*concrete
	// any is the shape of the type any, which every value fits.
	any *interfaceShape
	// open lets types be added on sight. Diff and Encoder set it, on codecs
	// of their own.
	open bool
}

// NewCodec returns a codec for the types of the given zero values: values of
// plain data, and pointers to structs (the pointers may be nil). Booleans,
// integers, strings and []byte are known without being named. The error gives
// the path to what is not plain data, or the two types whose tags collide.
func NewCodec(types ...any) (*Codec, error) {
	c := newCodec()
	for i, zero := range types {
		if zero == nil {
			return nil, fmt.Errorf("state: type %d to register is nil", i+1)
		}
		if err := c.register(reflect.TypeOf(zero)); err != nil {
			return nil, err
		}
	}
	return c, nil
}

func newCodec() *Codec {
	c := &Codec{
		shapes:   map[reflect.Type]shape{},
		concrete: map[reflect.Type]*concrete{},
		byTag:    map[uint64]*concrete{},
	}
	c.any = &interfaceShape{typ: anyType, codec: c}
	for _, zero := range []any{
		false, "", []byte(nil), int(0), int8(0), int16(0), int32(0), int64(0),
		uint(0), uint8(0), uint16(0), uint32(0), uint64(0),
	} {
		if err := c.register(reflect.TypeOf(zero)); err != nil {
			panic(err) // two built-in names share a tag: they are constants
		}
	}
	return c
}

// register makes t known as a type that may stand behind an interface.
func (c *Codec) register(t reflect.Type) error {
	if c.concrete[t] != nil {
		return nil
	}
	s, err := c.compileConcrete(t)
	if err != nil {
		return err
	}
	entry := newConcrete(t, s)
	if other := c.byTag[entry.tag]; other != nil {
		return fmt.Errorf("state: types %s and %s have the same tag %d: rename one",
			other.name, entry.name, entry.tag)
	}
	c.concrete[t] = entry
	c.byTag[entry.tag] = entry
	*c.place(t) = entry
	return nil
}

// place returns where in front the entry of a type is, if no other type took it.
func (c *Codec) place(t reflect.Type) **concrete {
	return &c.front[uintptr(identity(t))/32%uintptr(len(c.front))]
}

// of returns what is known of a type found at the top or behind an interface.
// It panics if the type is not registered: the list of types is a part of the
// program.
func (c *Codec) of(t reflect.Type) *concrete {
	if entry := *c.place(t); entry != nil && identity(entry.typ) == identity(t) {
		return entry
	}
	if entry := c.concrete[t]; entry != nil {
		return entry
	}
	if c.open {
		if err := c.register(t); err != nil {
			panic(&fault{err})
		}
		return c.concrete[t]
	}
	panic(&fault{protocols.Breach(fmt.Sprintf("the type %s is unknown; add a value of it to the Types of its Protocol", fullName(t)))})
}

// Clone returns a deep copy of v, which may be nil. The copy shares nothing
// mutable with v; what is nil in v is nil in the copy. It panics if v holds a
// type that is not registered.
func (c *Codec) Clone(v any) any {
	c.any.deepen(unsafe.Pointer(&v), 0)
	return v
}

// rooms are scratch buffers for Canonical: it learns the length only by encoding, and its
// result, which may be kept for long, has no spare capacity.
var rooms = sync.Pool{New: func() any { return new([]byte) }}

// Canonical returns the canonical bytes of v, which may be nil. It panics
// where AppendCanonical returns an error.
func (c *Codec) Canonical(v any) []byte {
	room := rooms.Get().(*[]byte)
	defer rooms.Put(room)
	out, err := c.AppendCanonical((*room)[:0], v)
	if err != nil {
		panic(err)
	}
	*room = out
	return bytes.Clone(out)
}

// AppendCanonical appends the canonical bytes of v, which may be nil. It
// returns an error, and dst, if v holds a type that is not registered or is
// nested too deeply.
func (c *Codec) AppendCanonical(dst []byte, v any) (out []byte, err error) {
	out = dst
	defer caught(&err)
	return c.appendCBOR(dst, v), nil
}

// caught, when deferred, turns a walk's panic into an error.
func caught(err *error) {
	if r := recover(); r != nil {
		f, ok := r.(*fault)
		if !ok {
			panic(r)
		}
		*err = f
	}
}

// appendCBOR is like the appendCBOR of the shape any, but does not move v to the heap: most
// messages are small.
func (c *Codec) appendCBOR(dst []byte, v any) []byte {
	if v == nil {
		return append(dst, cborNull)
	}
	entry := c.of(reflect.TypeOf(v))
	value := (*box)(unsafe.Pointer(&v)).data
	if entry.isWord {
		word := value // this goes there, for its address is what a walk begins with
		value = unsafe.Pointer(&word)
	}
	return entry.appendCBOR(dst, value, 1)
}

// Decode returns the value whose canonical bytes are b. Empty slices come
// back as nil and empty maps as empty, so that both can be written to. Bytes
// that Canonical would not have given are an error, which names their offset.
func (c *Codec) Decode(b []byte) (any, error) { return c.decode(b, false) }

// DecodeCompatible is Decode for bytes that an older or newer version of the program may
// have made, from a peer or a disk. A struct may have more items than this version has
// fields, and the extra ones are ignored, or fewer, and the last fields are zero. The error
// is an UnknownTypeError if only a newer version can know what the bytes mean.
func (c *Codec) DecodeCompatible(b []byte) (any, error) { return c.decode(b, true) }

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

// decoders are reused: otherwise each would escape to the heap.
var decoders = sync.Pool{New: func() any { return new(decoder) }}

func (c *Codec) decode(b []byte, compatible bool) (any, error) {
	d := decoders.Get().(*decoder)
	*d = decoder{codec: c, bytes: b, compatible: compatible}
	v, err := d.top()
	if err != nil {
		err = fmt.Errorf("state: byte %d of %d: %w", d.at, len(b), err)
	}
	*d = decoder{}
	decoders.Put(d)
	return v, err
}

// AppendJSON appends a compact JSON view of v for people and traces. The
// names of fields begin in lower case; fields that are zero or empty are left
// out; map keys are sorted. A struct at the top or in an interface shows its
// type first: {"type":"zab.Proposal","zxid":7}. Any other registered type, and
// a struct with a field Type, shows as {"type":"zab.Role","value":2}. Named
// integers and strings with a String method show as what it returns, but
// durations as nanoseconds. Byte slices are in base64.
//
// Unlike canonical bytes the view may be equal for values that differ: an int
// and an int64 look the same. It panics if v holds a type that is not
// registered.
func (c *Codec) AppendJSON(dst []byte, v any) []byte {
	if v == nil {
		return append(dst, "null"...)
	}
	value := reflect.ValueOf(v)
	return c.of(value.Type()).appendJSON(dst, value, 1)
}

// fault is what a walk panics with when a value is not what the codec was
// made for.
type fault struct{ error }

// Unwrap returns the error, which may be a protocols.Breach.
func (f *fault) Unwrap() error { return f.error }

// deeper returns depth+1, or panics if that is too deep.
func deeper(depth int) int {
	if depth >= depthMax {
		panic(&fault{fmt.Errorf("state: nested more than %d deep, perhaps a cycle", depthMax)})
	}
	return depth + 1
}

// Encoder makes the canonical bytes of values of unregistered types: for example, of any
// state machine's snapshot, for a digest. It learns types as it meets them, so for a few
// values a codec, which knows its types, is faster. The zero value is ready for use; it is
// not safe for concurrent use.
type Encoder struct{ codec *Codec }

// Append appends the canonical bytes of v, which may be nil. It panics on what
// is not plain data.
func (e *Encoder) Append(dst []byte, v any) []byte {
	return e.open().appendCBOR(dst, v)
}

// open returns the codec that learns.
func (e *Encoder) open() *Codec {
	if e.codec == nil {
		e.codec = newCodec()
		e.codec.open = true
	}
	return e.codec
}
