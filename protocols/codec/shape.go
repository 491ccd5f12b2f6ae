package codec

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"reflect"
	"strings"
	"sync"
	"time"
	"unsafe"
)

// shape describes one Go type to the codec. It is computed once for each type, so that cloning,
// encoding and decoding need not inspect types again. In the methods of shape, the parameter depth
// counts the slices, maps and interfaces that enclose the value.
type shape struct {
	memory
	codec *Codec
	kind  kind
	size  uintptr // size is the size of a value in memory, in bytes.
	// flat is true if an assignment makes a deep copy of a value.
	flat bool
	// minSize is the length of the shortest canonical encoding, at least 1. It limits how much
	// memory a forged length can make the decoder allocate.
	minSize int
	// stringer is true for a scalar that is shown by its String method. hasMethods is true for an
	// interface type with methods.
	stringer, hasMethods bool
	// key describes the keys of a map. elem describes the elements of a map, slice or array, or the
	// target of a pointer.
	key, elem *shape
	// fields holds all fields of a struct, including embedded ones. deep holds those that an
	// assignment does not copy deeply.
	fields, deep []field
	// pool holds scratch values, which reflection would otherwise allocate for every use.
	pool sync.Pool

	// name is the type's name in protocols.Types, and tag is the CBOR tag derived from that name.
	// These and the following fields are set only for types that were registered with the codec.
	name string
	tag  uint64
	// bare is true for the built-in types that need no tag, because CBOR's major type identifies
	// them.
	bare bool
	// label is the start of a value's JSON form, which names the type: {"type":"zab.Proposal". It
	// is nil for a built-in type.
	label []byte
	// inline is true if a struct's fields follow label in the same JSON object.
	inline bool
}

// kind classifies a type by how the codec encodes it.
type kind uint8

// These are the classes of Go type that the codec encodes in different ways.
const (
	boolKind kind = iota
	intKind
	uintKind
	stringKind
	handleKind
	bytesKind // This is a slice of bytes, or of a named byte type.
	sliceKind
	arrayKind // This includes arrays of bytes.
	mapKind
	structKind
	pointerKind // This is a pointer to a struct, and occurs only in interfaces.
	interfaceKind
)

// field describes one field of a struct to the codec: its type, its position in memory and its JSON
// key.
type field struct {
	*shape
	offset uintptr // offset is the distance in memory from the start of the struct.
	name   []byte  // name is the JSON key with its colon, such as `"zxid":`.
}

// These are the types of the empty interface and of the built-in values that are encoded without a
// CBOR tag.
var (
	anyType    = reflect.TypeFor[any]()
	boolType   = reflect.TypeFor[bool]()
	intType    = reflect.TypeFor[int]()
	stringType = reflect.TypeFor[string]()
	bytesType  = reflect.TypeFor[[]byte]()
)

// refuse aborts the registration of a type, with the formatted reason as the error.
func refuse(format string, args ...any) { fail("codec: "+format, args...) }

// shape returns the codec's description of type t, computing it on first use. It panics if t cannot
// be encoded. path says where t occurs, such as "Node.Log[]", and is used only in the error
// message.
func (c *Codec) shape(t reflect.Type, path string) *shape {
	if s := c.shapes[typeAddress(t)]; s != nil {
		return s
	}
	s := &shape{memory: memoryOf(t), codec: c, size: t.Size(), minSize: 1}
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
		s.kind = sliceKind
		if t.Elem().Kind() == reflect.Uint8 {
			s.kind = bytesKind
		}
		c.shapes[typeAddress(t)] = s // The shape is stored first, because the element type may refer to it.
		s.elem = c.shape(t.Elem(), path+"[]")
	case reflect.Array:
		s.kind, s.elem = arrayKind, c.shape(t.Elem(), path+"[]")
		s.flat, s.minSize = s.elem.flat, 1+t.Len()*s.elem.minSize
	case reflect.Map:
		c.checkKey(t.Key(), path)
		s.kind, c.shapes[typeAddress(t)] = mapKind, s // The shape is stored first, as for a slice.
		s.key, s.elem = c.shape(t.Key(), path+"[key]"), c.shape(t.Elem(), path+"[]")
	case reflect.Struct:
		s.kind, s.flat = handleKind, true
		if t != handleType {
			s.addFields(path)
		}
	case reflect.Interface:
		s.kind, s.hasMethods = interfaceKind, t.NumMethod() > 0
	case reflect.Pointer:
		refuse("%s: %s: a pointer may stand only at the top or in an interface", path, t)
	case reflect.Float32, reflect.Float64, reflect.Complex64, reflect.Complex128:
		refuse("%s: %s: floating point may differ between machines", path, t)
	default: // This leaves functions, channels, uintptr and unsafe.Pointer.
		refuse("%s: %s is not plain data", path, t)
	}
	c.shapes[typeAddress(t)] = s
	return s
}

// addFields completes s, the description of a struct type, with descriptions of the struct's
// fields. It panics if a field is unexported or two fields have the same JSON name. path says where
// the struct occurs, such as "Node.Log[]", and is used only in the error message.
func (s *shape) addFields(path string) {
	s.kind, s.minSize = structKind, headSize(uint64(s.typ.NumField()))
	names := map[string]string{}
	s.fields = make([]field, 0, s.typ.NumField())
	for f := range s.typ.Fields() {
		if s.codec.acceptsUnexported && f.Tag.Get("codec") == "-" {
			continue
		}
		if !f.IsExported() && !s.codec.acceptsUnexported {
			refuse("%s.%s is not exported", path, f.Name)
		}
		name := cmp.Or(f.Tag.Get("trace"), jsonName(f.Name))
		if other := names[name]; other != "" {
			refuse("%s.%s and %s.%s would both show as %q: rename one", path, f.Name, path, other, name)
		}
		names[name] = f.Name
		own := field{s.codec.shape(f.Type, path+"."+f.Name), f.Offset, append(appendQuoted(make([]byte, 0, len(name)+3), name), ':')}
		s.fields = append(s.fields, own)
		if !own.flat {
			s.deep = append(s.deep, own)
		}
		s.minSize += own.minSize
	}
	s.flat, s.inline = len(s.deep) == 0, names["type"] == ""
}

// checkKey aborts the registration of a map type if its key type t contains an interface, a
// pointer, a channel or a floating-point number. A floating-point key, directly or in an interface,
// could be NaN, which equals no other key. path tells the user where the map occurs.
func (c *Codec) checkKey(t reflect.Type, path string) {
	switch t.Kind() {
	case reflect.Array:
		c.checkKey(t.Elem(), path+"[key][]")
	case reflect.Struct:
		for f := range t.Fields() {
			if c.acceptsUnexported && f.Tag.Get("codec") == "-" { // Two keys could have the same encoding, and would have no order.
				refuse("%s[key].%s: a field that is left out cannot be a part of a map key", path, f.Name)
			}
			c.checkKey(f.Type, path+"[key]."+f.Name)
		}
	case reflect.Interface, reflect.Float32, reflect.Float64, reflect.Complex64,
		reflect.Complex128, reflect.Pointer, reflect.Chan:
		refuse("%s: %s cannot be, or be a part of, a map key", path, t)
	}
}

// register makes the type t known to the codec under name, and returns the codec's description of
// it. Values of that type can then be encoded on their own or inside an interface. t may be a
// pointer to a struct, but must not have fields of pointer type.
func (c *Codec) register(name string, t reflect.Type) *shape {
	if s := c.registered[typeAddress(t)]; s != nil {
		if s.name != name {
			refuse("type %s has two names, %q and %q: keep one", t, s.name, name)
		}
		return s
	}
	named := t
	if t.Kind() == reflect.Pointer {
		named = t.Elem()
		if t.Name() != "" || named.Kind() != reflect.Struct {
			refuse("%s: only pointers to structs can be registered", t)
		} else if named == handleType {
			refuse("%s: use the handle itself", t)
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
	other := c.byTag[s.tag]
	switch {
	case other == nil || c.open: // An open codec never decodes.
	case other.name == name:
		refuse("types %s and %s are both named %q: rename one", other.typ, t, name)
	default:
		refuse("the names %q and %q have the same tag %d: rename one", other.name, name, s.tag)
	}
	c.registered[typeAddress(t)] = s
	c.byTag[s.tag] = s
	*c.cacheSlot(t) = s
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

// dynamicValue unpacks the interface at p, whose static type s describes. It returns the
// description of the dynamic type and the address of the dynamic value. Both are nil if the
// interface is nil.
func (s *shape) dynamicValue(p unsafe.Pointer) (*shape, unsafe.Pointer) {
	t := typeIn(p, s.hasMethods)
	if t == nil {
		return nil, nil
	}
	inner := s.codec.lookup(t)
	return inner, inner.in((*ifaceHeader)(p))
}

// elements returns the address of the first element of the slice or array at p, and the number of
// elements.
func (s *shape) elements(p unsafe.Pointer) (unsafe.Pointer, int) {
	if s.kind == arrayKind {
		return p, s.typ.Len()
	}
	return (*sliceHeader)(p).data, (*sliceHeader)(p).len
}

// scratch holds pooled reflect.Values that the codec reuses to avoid allocations: a value of one
// type and, for a map type, a key and an element. They are zero while they are in the pool.
type scratch struct {
	value, key, elem reflect.Value
	walk             reflect.MapIter
	// entries locates the encoded entries of a map in the field bytes, so that they can be sorted.
	entries []mapEntry
	bytes   []byte
}

// getScratch returns reusable temporary values for the type that s describes, from the pool or
// newly allocated.
func (s *shape) getScratch() *scratch {
	if known, ok := s.pool.Get().(*scratch); ok {
		return known
	}
	fresh := &scratch{value: reflect.New(s.typ).Elem()}
	if s.kind == mapKind {
		fresh.key, fresh.elem = reflect.New(s.key.typ).Elem(), reflect.New(s.elem.typ).Elem()
	}
	return fresh
}

// putScratch zeroes the temporary values that getScratch returned, and puts them back in the pool.
func (s *shape) putScratch(used *scratch) {
	used.value.SetZero()
	if s.kind == mapKind {
		used.key.SetZero()
		used.elem.SetZero()
		used.walk.Reset(reflect.Value{})
	}
	s.pool.Put(used)
}

// next advances the iteration over a Go map, and copies the entry into the reusable values s.key
// and s.elem. It reports false at the end of the map.
func (s *scratch) next() bool {
	if !s.walk.Next() {
		return false
	}
	s.key.SetIterKey(&s.walk)
	s.elem.SetIterValue(&s.walk)
	return true
}
