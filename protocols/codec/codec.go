package codec

import (
	"fmt"
	"reflect"

	"quorumlab/protocols"
)

// depthMax bounds how deeply slices, maps and interfaces may be nested in a
// value. State never comes near it; a cycle (a slice that holds itself behind
// an interface) and hostile bytes do.
const depthMax = 1000

// Codec knows the concrete types that may stand at the top of a value and
// behind its interfaces. It never changes once made and may be shared by
// goroutines.
type Codec struct {
	// shapes holds a shape for every type that is registered or reachable
	// from one that is.
	shapes, registered map[reflect.Type]*shape
	byTag              map[uint64]*shape
	// front caches most of registered, each shape at its type's place, where it is found in a
	// fraction of the time.
	front [256]*shape
	// any is the shape of the type any, which every value fits.
	any *shape
	// open lets types be added on sight. Diff and Encoder set it, on codecs
	// of their own.
	open bool
}

// NewCodec returns a codec for the types of the given zero values: values of
// plain data, and pointers to structs (the pointers may be nil). Booleans,
// integers, strings and []byte are known without being named. The error gives
// the path to what is not plain data, or the two types whose tags collide.
func NewCodec(types ...any) (_ *Codec, err error) {
	defer caught(&err)
	c := newCodec()
	for i, zero := range types {
		if zero == nil {
			return nil, fmt.Errorf("state: type %d to register is nil", i+1)
		}
		c.register(reflect.TypeOf(zero))
	}
	return c, nil
}

func newCodec() *Codec {
	c := &Codec{
		shapes:     map[reflect.Type]*shape{},
		registered: map[reflect.Type]*shape{},
		byTag:      map[uint64]*shape{},
	}
	c.any = c.shape(anyType, "")
	for _, zero := range []any{
		false, "", []byte(nil), int(0), int8(0), int16(0), int32(0), int64(0),
		uint(0), uint8(0), uint16(0), uint32(0), uint64(0),
	} {
		c.register(reflect.TypeOf(zero))
	}
	return c
}

// place returns where in front the shape of a type is, if no other type took it.
func (c *Codec) place(t reflect.Type) **shape {
	return &c.front[uintptr(identity(t))/32%uintptr(len(c.front))]
}

// of returns what is known of a type found at the top or behind an interface.
// It panics if the type is not registered: the list of types is a part of the
// program.
func (c *Codec) of(t reflect.Type) *shape {
	if s := *c.place(t); s != nil && identity(s.typ) == identity(t) {
		return s
	}
	if s := c.registered[t]; s != nil {
		return s
	}
	if c.open {
		return c.register(t)
	}
	panic(&fault{protocols.ContractError(fmt.Sprintf("the type %s is unknown; add a value of it to the Types of its Protocol", fullName(t)))})
}

// caught, when deferred, turns a walk's panic into an error.
func caught(err *error) {
	if r := recover(); r != nil {
		f, ok := r.(*fault)
		if !ok {
			panic(r)
		}
		*err = f.error
	}
}

// fault is what a walk panics with when a value is not what the codec was
// made for.
type fault struct{ error }

// Unwrap returns the error, which may be a protocols.ContractError.
func (f *fault) Unwrap() error { return f.error }

// fail ends a walk.
func fail(format string, args ...any) { panic(&fault{fmt.Errorf(format, args...)}) }

var errDeep = fmt.Errorf("state: nested more than %d deep, perhaps a cycle", depthMax)

// deeper returns depth+1, or panics if that is too deep.
func deeper(depth int) int {
	if depth >= depthMax {
		panic(&fault{errDeep})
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
	return e.open().appendCBOR(dst, v, nil)
}

// Pieces is AppendPieces of a Codec, for types that nobody has registered.
func (e *Encoder) Pieces(v any, size int, take func(piece []byte) error) error {
	return e.open().AppendPieces(v, size, take)
}

// open returns the codec that learns.
func (e *Encoder) open() *Codec {
	if e.codec == nil {
		e.codec = newCodec()
		e.codec.open = true
	}
	return e.codec
}
