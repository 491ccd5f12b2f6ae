package codec

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"
	"unsafe"

	"quorumlab/protocols"
)

// maxDepth limits how deeply slices, maps and interfaces may be nested. Real state stays far below
// it, but a cyclic value or forged input reaches it.
const maxDepth = 1000

// Codec clones, encodes and decodes values of the types that were registered with NewCodec. It is
// immutable and safe for concurrent use.
type Codec struct {
	// shapes describes every type that is reachable from a registered type. registered describes
	// only the registered types themselves. The keys come from typeAddress, since an interface is slow to hash.
	shapes, registered map[unsafe.Pointer]*shape
	// byTag maps a CBOR tag to the description of the registered type that it identifies.
	byTag map[uint64]*shape
	// cache is a direct-mapped cache for lookups in the field registered, and is much faster than
	// that map.
	cache [1024]*shape
	// any describes the empty interface type.
	any *shape
	// open makes the codec register an unknown type when it first meets it. Only the private codecs
	// of Diff and Encoder are open.
	open bool
	// anonymous makes the codec register an unknown type when it first meets it, always under the
	// same CBOR tag. The encoding then does not depend on the names of Go types.
	anonymous bool
	// acceptsUnexported is true for a codec from WithUnexported.
	acceptsUnexported bool
	// guarded holds the argument of Guarding.
	guarded []UnknownField
}

// NewCodec returns a codec for the given types. They must be plain data, without functions,
// channels or unexported fields, or pointers to structs of such data. Booleans, integers, strings,
// []byte and the types of package protocols are always known. A type may be listed more than once
// under the same name.
//
// The error gives the path to a field that is not plain data, or says which names conflict.
func NewCodec(types ...protocols.Types) (_ *Codec, err error) {
	defer recoverFailure(&err)
	c := newCodec()
	for _, set := range append([]protocols.Types{ContractTypes()}, types...) {
		for _, name := range slices.Sorted(maps.Keys(set)) {
			if set[name] == nil {
				return nil, fmt.Errorf("codec: the value for type %q is nil; use a zero value of the type", name)
			}
			c.register(name, reflect.TypeOf(set[name]))
		}
	}
	return c, nil
}

// WithUnexported returns a codec that knows the types of c and the given ones. The latter may have
// unexported fields, and fields with the tag `codec:"-"`, which are left out. Only the same
// build of the program can read such an encoding.
func (c *Codec) WithUnexported(types protocols.Types) (_ *Codec, err error) {
	defer recoverFailure(&err)
	extended := newCodec()
	extended.acceptsUnexported = true
	for _, tag := range slices.Sorted(maps.Keys(c.byTag)) {
		extended.register(c.byTag[tag].name, c.byTag[tag].typ)
	}
	for _, name := range slices.Sorted(maps.Keys(types)) {
		extended.register(name, reflect.TypeOf(types[name]))
	}
	return extended, nil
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

// ContractTypes returns the events, effects, disk writes and other types of package protocols that
// every codec knows, by their stable names.
func ContractTypes() protocols.Types {
	return protocols.Types{
		"protocols.Disk":               protocols.Disk{},
		"protocols.Effects":            protocols.Effects{},
		"protocols.Recovered":          protocols.Recovered{},
		"protocols.Received":           protocols.Received{},
		"protocols.Receiving":          protocols.Receiving{},
		"protocols.TimerFired":         protocols.TimerFired{},
		"protocols.Requested":          protocols.Requested{},
		"protocols.Persisted":          protocols.Persisted{},
		"protocols.Disconnected":       protocols.Disconnected{},
		"protocols.UnknownMessage":     protocols.UnknownMessage{},
		"protocols.Reconfigure":        protocols.Reconfigure{},
		"protocols.TransferLeadership": protocols.TransferLeadership{},
		"protocols.Resolve":            protocols.Resolve{},
		"protocols.Resolution":         protocols.Resolution{},
		"notes.TxnInfo":                protocols.TxnInfo{},
		"notes.BlockedRequest":         protocols.BlockedRequest{},
		"[]protocols.NodeID":           []protocols.NodeID(nil),
		"protocols.Send":               protocols.Send{},
		"protocols.SetTimer":           protocols.SetTimer{},
		"protocols.CancelTimer":        protocols.CancelTimer{},
		"protocols.Persist":            protocols.Persist{},
		"protocols.Reply":              protocols.Reply{},
		"protocols.Note":               protocols.Note{},
		"protocols.Append":             protocols.Append{},
		"protocols.SetLabel":           protocols.SetLabel{},
		"protocols.SetMeta":            protocols.SetMeta{},
		"protocols.Truncate":           protocols.Truncate{},
		"protocols.SaveSnapshot":       protocols.SaveSnapshot{},
	}
}

// newCodec returns a codec that knows only the built-in types: booleans, integers, strings and
// []byte.
func newCodec() *Codec {
	c := &Codec{
		shapes:     map[unsafe.Pointer]*shape{},
		registered: map[unsafe.Pointer]*shape{},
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

// cacheSlot returns the slot for type t in the codec's direct-mapped cache of type descriptions.
// Another type may occupy that slot.
func (c *Codec) cacheSlot(t reflect.Type) **shape {
	return &c.cache[uintptr(typeAddress(t))/32%uintptr(len(c.cache))]
}

// lookup returns the codec's description of the type t. If t is not registered, lookup panics with
// a protocols.ContractError, because a protocol has failed to list the type. The exception is a
// codec with c.open set, which registers t instead.
func (c *Codec) lookup(t reflect.Type) *shape {
	if s := *c.cacheSlot(t); s != nil && typeAddress(s.typ) == typeAddress(t) {
		return s
	}
	if s := c.registered[typeAddress(t)]; s != nil {
		return s
	}
	switch {
	case c.anonymous:
		return c.register("", t)
	case c.open:
		return c.register(t.String(), t)
	}
	panic(&failure{protocols.ContractError(fmt.Sprintf("the type %s is unknown; add it to the Types of its Protocol", t))})
}

// recoverFailure is deferred around encoding and decoding, which abort on bad input by panicking
// with a *failure. It stops such a panic and stores the error in *err. Other panics continue.
func recoverFailure(err *error) {
	if r := recover(); r != nil {
		f, ok := r.(*failure)
		if !ok {
			panic(r)
		}
		*err = f.error
	}
}

// failure is the panic value with which the recursive encoder and decoder abort on bad input.
type failure struct{ error }

// Unwrap returns the error that made the codec abort. It may be a protocols.ContractError.
func (f *failure) Unwrap() error { return f.error }

// fail aborts encoding or decoding with the formatted error.
func fail(format string, args ...any) { panic(&failure{fmt.Errorf(format, args...)}) }

// errDeep is the error for a value that is nested too deeply to be copied, encoded or decoded.
var errDeep = fmt.Errorf("codec: nested more than %d deep, perhaps a cycle", maxDepth)

// deeper returns the nesting depth for the next level of a value, depth+1. It panics if that
// exceeds the limit, as it does for a cyclic value.
func deeper(depth int) int {
	if depth >= maxDepth {
		panic(&failure{errDeep})
	}
	return depth + 1
}

// Encoder produces the deterministic binary encoding of values whose types are not registered with
// a codec, in order to compare or hash them. The bytes cannot be decoded. An Encoder analyses each
// type when it first meets it, so a Codec is faster for a few values. The zero value is ready for
// use; it is not safe for concurrent use.
type Encoder struct {
	// Anonymous leaves the names of Go types out of the bytes. It must be set for a digest that
	// is sent to another node, whose version of the program may have renamed a type.
	Anonymous bool

	// codec does the encoding. It is created on first use, and registers types as it meets them.
	codec *Codec
}

// Append appends the deterministic binary encoding of v, which may be nil. It panics if v contains
// something that cannot be encoded, such as a float, a function or an unexported field.
func (e *Encoder) Append(dst []byte, v any) []byte {
	return e.open().appendCBOR(dst, v, nil)
}

// Pieces passes the deterministic binary encoding of v to emit in pieces of size bytes, so that a
// large encoding is never in memory at once. The types in v need not be registered with a codec.
func (e *Encoder) Pieces(v any, size int, emit func(piece []byte) error) error {
	return e.open().AppendPieces(v, size, emit)
}

// anonymousCodecs holds the codecs that anonymous Encoders have released.
var anonymousCodecs sync.Pool

// Release passes what an anonymous Encoder has learned about types on to the next one. Analysing
// the types takes longer than encoding a small snapshot. The Encoder remains usable.
func (e *Encoder) Release() {
	if e.codec != nil && e.codec.anonymous {
		anonymousCodecs.Put(e.codec)
	}
	e.codec = nil
}

// open returns the Encoder's underlying Codec, and creates it on first use. That Codec needs no
// list of types in advance: it registers each type when it first encodes a value of it.
func (e *Encoder) open() *Codec {
	if e.codec == nil && e.Anonymous {
		e.codec, _ = anonymousCodecs.Get().(*Codec)
	}
	if e.codec == nil {
		e.codec = newCodec()
		e.codec.open, e.codec.anonymous = true, e.Anonymous
	}
	return e.codec
}
