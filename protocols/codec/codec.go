package codec

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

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
	// anonymous makes an open codec give all the types that it adds the same tag.
	anonymous bool
}

// NewCodec returns a codec for the given types, which must be plain data or pointers to structs
// of plain data. Booleans, integers, strings, []byte and the types of package protocols are always
// known. A type may be listed more than once under the same name. The error gives the path to a
// field that is not plain data, or says which names conflict.
func NewCodec(types ...protocols.Types) (_ *Codec, err error) {
	defer caught(&err)
	c := newCodec()
	for _, set := range append([]protocols.Types{contractTypes()}, types...) {
		for _, name := range slices.Sorted(maps.Keys(set)) {
			if set[name] == nil {
				return nil, fmt.Errorf("codec: the value for type %q is nil; use a zero value of the type", name)
			}
			c.register(name, reflect.TypeOf(set[name]))
		}
	}
	return c, nil
}

// ByGoName names the types of the given values after their Go identifiers, such as
// "*raft.watcher". Such names change when the code is refactored, so ByGoName is only for types
// that are never sent, stored or written to a trace, and for tests.
func ByGoName(values ...any) protocols.Types {
	types := protocols.Types{}
	for _, value := range values {
		types[fmt.Sprintf("%T", value)] = value
	}
	return types
}

// contractTypes returns the types of package protocols that occur in interfaces.
func contractTypes() protocols.Types {
	return protocols.Types{
		"protocols.Disk":               protocols.Disk{},
		"protocols.Effects":            protocols.Effects{},
		"protocols.Recovered":          protocols.Recovered{},
		"protocols.Received":           protocols.Received{},
		"protocols.TimerFired":         protocols.TimerFired{},
		"protocols.Requested":          protocols.Requested{},
		"protocols.Persisted":          protocols.Persisted{},
		"protocols.Disconnected":       protocols.Disconnected{},
		"protocols.UnknownMessage":     protocols.UnknownMessage{},
		"protocols.Reconfigure":        protocols.Reconfigure{},
		"protocols.TransferLeadership": protocols.TransferLeadership{},
		"[]protocols.NodeID":           []protocols.NodeID(nil),
		"protocols.Send":               protocols.Send{},
		"protocols.SetTimer":           protocols.SetTimer{},
		"protocols.CancelTimer":        protocols.CancelTimer{},
		"protocols.Persist":            protocols.Persist{},
		"protocols.Reply":              protocols.Reply{},
		"protocols.Note":               protocols.Note{},
		"protocols.Append":             protocols.Append{},
		"protocols.SetMeta":            protocols.SetMeta{},
		"protocols.Truncate":           protocols.Truncate{},
		"protocols.SaveSnapshot":       protocols.SaveSnapshot{},
	}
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
		c.register(fmt.Sprintf("%T", zero), reflect.TypeOf(zero))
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
	switch {
	case c.anonymous:
		return c.register("", t)
	case c.open:
		return c.register(t.String(), t)
	}
	panic(&fault{protocols.ContractError(fmt.Sprintf("the type %s is unknown; add it to the Types of its Protocol", t))})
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

var errDeep = fmt.Errorf("codec: nested more than %d deep, perhaps a cycle", depthMax)

// deeper returns depth+1, or panics if that is too deep.
func deeper(depth int) int {
	if depth >= depthMax {
		panic(&fault{errDeep})
	}
	return depth + 1
}

// Encoder produces canonical bytes for values whose types are not registered, in order to compare
// or hash them. The bytes cannot be decoded. An Encoder analyses each type when it first meets it,
// so a Codec is faster for a few values. The zero value is ready for use; it is not safe for
// concurrent use.
type Encoder struct {
	// Anonymous leaves the names of Go types out of the bytes. It must be set for a digest that
	// is sent to another node, whose version of the program may have renamed a type.
	Anonymous bool

	codec *Codec
}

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
		e.codec.open, e.codec.anonymous = true, e.Anonymous
	}
	return e.codec
}
