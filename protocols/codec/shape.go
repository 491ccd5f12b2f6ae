package codec

import (
	"fmt"
	"hash/fnv"
	"reflect"
	"strings"
	"sync"
	"time"
	"unsafe"
)

// shape is what the codec knows of one Go type. It is made once per type, so that a walk
// over a value asks reflection for contents only, not for types. The walks are methods of
// it, one to a file. What they are given is always of the shape's own type, and their
// depth counts the slices, maps and interfaces around the value.
type shape struct {
	memory
	codec *Codec
	kind  kind
	size  uintptr // in memory
	// flat: a plain assignment copies a value deeply.
	flat bool
	// sizeMin is the least number of canonical bytes, at least 1. It bounds what a
	// hostile length makes the decoder allocate.
	sizeMin int
	// stringer: a scalar is shown by its String method. hasMethods: an interface has some.
	stringer, hasMethods bool
	key, elem            *shape
	// fields are those of a struct, embedded ones like any other; deep are those that are
	// not flat.
	fields, deep []field
	// pool holds scratch values, because reflection would allocate each.
	pool sync.Pool

	// The remaining fields are set only if the type is registered, so that it may appear at the top
	// level or in an interface.
	// name is the type's name in protocols.Types, and tag is derived from it.
	name string
	tag  uint64
	// bare values carry no tag: CBOR's own kinds tell them apart.
	bare bool
	// label is the beginning of the JSON view, {"type":"zab.Proposal", or nil for a built-in
	// type. inline: a struct shows its fields beside that.
	label  []byte
	inline bool
}

// kind is a kind of plain data.
type kind uint8

const (
	boolKind kind = iota
	intKind
	uintKind
	stringKind
	handleKind
	bytesKind // a slice of bytes, or of a named type that is a byte
	sliceKind
	arrayKind // arrays of bytes are no exception
	mapKind
	structKind
	pointerKind // to a struct; it is never a part of another shape
	interfaceKind
)

type field struct {
	*shape
	offset uintptr // in memory, from where the struct begins
	name   []byte  // `"zxid":`
}

var (
	anyType    = reflect.TypeFor[any]()
	boolType   = reflect.TypeFor[bool]()
	intType    = reflect.TypeFor[int]()
	stringType = reflect.TypeFor[string]()
	bytesType  = reflect.TypeFor[[]byte]()
)

// refuse panics with the reason why something is not plain data.
func refuse(format string, args ...any) { fail("codec: "+format, args...) }

// shape returns the shape of a type that is a part of another one. Path leads to it from
// the registered type.
func (c *Codec) shape(t reflect.Type, path string) *shape {
	if s := c.shapes[t]; s != nil {
		return s
	}
	s := &shape{memory: memoryOf(t), codec: c, size: t.Size(), sizeMin: 1}
	s.stringer = t != reflect.TypeFor[time.Duration]() && t.Implements(reflect.TypeFor[fmt.Stringer]())
	switch t.Kind() {
	case reflect.Bool:
		s.kind, s.flat = boolKind, true
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		s.kind, s.flat = intKind, true
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		s.kind, s.flat = uintKind, true
	case reflect.String:
		s.kind, s.flat = stringKind, true
	case reflect.Slice:
		if s.kind = sliceKind; t.Elem().Kind() == reflect.Uint8 {
			s.kind = bytesKind
		}
		c.shapes[t] = s // before the element, which may contain this type
		s.elem = c.shape(t.Elem(), path+"[]")
	case reflect.Array:
		s.kind, s.elem = arrayKind, c.shape(t.Elem(), path+"[]")
		s.flat, s.sizeMin = s.elem.flat, 1+t.Len()*s.elem.sizeMin
	case reflect.Map:
		checkKey(t.Key(), path)
		s.kind, c.shapes[t] = mapKind, s // likewise
		s.key, s.elem = c.shape(t.Key(), path+"[key]"), c.shape(t.Elem(), path+"[]")
	case reflect.Struct:
		if s.kind, s.flat = handleKind, true; t != handleType {
			s.addFields(path)
		}
	case reflect.Interface:
		s.kind, s.hasMethods = interfaceKind, t.NumMethod() > 0
	case reflect.Pointer:
		refuse("%s: %s: a pointer may stand only at the top or in an interface", path, t)
	case reflect.Float32, reflect.Float64, reflect.Complex64, reflect.Complex128:
		refuse("%s: %s: floating point may differ between machines", path, t)
	default: // func, chan, uintptr, unsafe.Pointer
		refuse("%s: %s is not plain data", path, t)
	}
	c.shapes[t] = s
	return s
}

// addFields completes the shape of a struct.
func (s *shape) addFields(path string) {
	s.kind, s.sizeMin = structKind, headSize(uint64(s.typ.NumField()))
	names := map[string]string{}
	for f := range s.typ.Fields() {
		if !f.IsExported() {
			refuse("%s.%s is not exported", path, f.Name)
		}
		name := jsonName(f.Name)
		if other := names[name]; other != "" {
			refuse("%s.%s and %s.%s would both show as %q: rename one", path, f.Name, path, other, name)
		}
		names[name] = f.Name
		own := field{s.codec.shape(f.Type, path+"."+f.Name), f.Offset, append(appendQuoted(nil, name), ':')}
		if s.fields = append(s.fields, own); !own.flat {
			s.deep = append(s.deep, own)
		}
		s.sizeMin += own.sizeMin
	}
	s.flat, s.inline = len(s.deep) == 0, names["type"] == ""
}

// checkKey refuses keys that are not made of booleans, integers and strings:
// floating point has a key (NaN) that equals no other, interfaces may hold it.
func checkKey(t reflect.Type, path string) {
	switch t.Kind() {
	case reflect.Array:
		checkKey(t.Elem(), path+"[key][]")
	case reflect.Struct:
		for f := range t.Fields() {
			checkKey(f.Type, path+"[key]."+f.Name)
		}
	case reflect.Interface, reflect.Float32, reflect.Float64, reflect.Complex64,
		reflect.Complex128, reflect.Pointer, reflect.Chan:
		refuse("%s: %s cannot be, or be a part of, a map key", path, t)
	}
}

// register makes t known under a name, as a type that may appear at the top level or in an
// interface. Only in those places may it be a pointer to a struct.
func (c *Codec) register(name string, t reflect.Type) *shape {
	if s := c.registered[t]; s != nil {
		if s.name != name {
			refuse("type %s has two names, %q and %q: keep one", t, s.name, name)
		}
		return s
	}
	named := t
	if t.Kind() == reflect.Pointer {
		if named = t.Elem(); t.Name() != "" || named.Kind() != reflect.Struct {
			refuse("%s: only pointers to structs can be registered", t)
		}
	}
	if named.Kind() == reflect.Struct && named.Name() == "" {
		refuse("%s: a struct needs a name to be registered", t)
	}
	s := c.shape(named, named.String())
	if named != t {
		s = &shape{memory: memoryOf(t), kind: pointerKind, elem: s}
	}
	s.name, s.tag = name, tagOf(name)
	s.bare = t == boolType || t == intType || t == stringType || t == bytesType
	if builtin := t.PkgPath() == "" && t.Name() != "" || t == bytesType; !builtin {
		s.label = appendQuoted([]byte(`{"type":`), strings.TrimPrefix(name, "*"))
	}
	switch other := c.byTag[s.tag]; {
	case other == nil || c.open: // An open codec never decodes.
	case other.name == name:
		refuse("types %s and %s are both named %q: rename one", other.typ, t, name)
	default:
		refuse("the names %q and %q have the same tag %d: rename one", other.name, name, s.tag)
	}
	c.registered[t], c.byTag[s.tag], *c.place(t) = s, s, s
	return s
}

// tagOf derives the CBOR tag of a type from its registered name: the FNV-1a hash of the name, with
// the highest of its 32 bits set. Every tag therefore has the same length, and none is among the
// tags that RFC 8949 defines.
func tagOf(name string) uint64 {
	hash := fnv.New32a()
	hash.Write([]byte(name))
	return uint64(hash.Sum32() | 1<<31)
}

// held returns the shape of the value in the interface at p, and where that value is; nil
// if there is none.
func (s *shape) held(p unsafe.Pointer) (*shape, unsafe.Pointer) {
	t := typeIn(p, s.hasMethods)
	if t == nil {
		return nil, nil
	}
	inner := s.codec.of(t)
	return inner, inner.in((*box)(p))
}

// elements returns where the elements of the slice or array at p begin, and their number.
func (s *shape) elements(p unsafe.Pointer) (unsafe.Pointer, int) {
	if s.kind == arrayKind {
		return p, s.typ.Len()
	}
	return (*sliceHeader)(p).data, (*sliceHeader)(p).len
}

// scratch has values that can be set, and are zero while in a pool: one of the shape's
// type and, for a map, a key and an element.
type scratch struct {
	value, key, elem reflect.Value
	walk             reflect.MapIter
	entries          []mapEntry
	bytes            []byte
}

func (s *shape) take() *scratch {
	if known, ok := s.pool.Get().(*scratch); ok {
		return known
	}
	fresh := &scratch{value: reflect.New(s.typ).Elem()}
	if s.kind == mapKind {
		fresh.key, fresh.elem = reflect.New(s.key.typ).Elem(), reflect.New(s.elem.typ).Elem()
	}
	return fresh
}

// give takes back what take returned, once its contents are copied elsewhere.
func (s *shape) give(used *scratch) {
	if used.value.SetZero(); s.kind == mapKind {
		used.key.SetZero()
		used.elem.SetZero()
		used.walk.Reset(reflect.Value{})
	}
	s.pool.Put(used)
}

// next moves to the walk's next entry, if there is one.
func (m *scratch) next() bool {
	if !m.walk.Next() {
		return false
	}
	m.key.SetIterKey(&m.walk)
	m.elem.SetIterValue(&m.walk)
	return true
}
