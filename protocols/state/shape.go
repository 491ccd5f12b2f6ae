package state

import (
	"fmt"
	"hash/fnv"
	"reflect"
	"sync"
	"time"
	"unicode/utf8"
	"unsafe"
)

// shape is what the codec knows of one Go type. It is made once per type, so
// that a walk over a value asks reflection for contents only, not for types.
// Values passed in are always of the shape's own type, and so is what is in
// memory at p. Depth counts the slices, maps and interfaces around the value.
type shape interface {
	// flat reports that a plain assignment copies the value deeply.
	flat() bool
	// fixed reports that nothing in a value, as it stands, can change: it may be
	// shared. It is called only if the shape is not flat.
	fixed(p unsafe.Pointer) bool
	// deepen turns the plain copy of a value into a deep one. It is called only
	// if the shape is not flat.
	deepen(p unsafe.Pointer, depth int)
	// appendCBOR appends the canonical bytes.
	appendCBOR(dst []byte, p unsafe.Pointer, depth int) []byte
	// decodeCBOR reads canonical bytes into v, which can be set and is zero.
	decodeCBOR(d *decoder, v reflect.Value, depth int) error
	// sizeMin is the least number of canonical bytes, at least 1. It bounds
	// what a hostile length makes the decoder allocate.
	sizeMin() int
	// appendJSON appends the JSON view.
	appendJSON(dst []byte, v reflect.Value, depth int) []byte
	// empty reports whether the view of a struct omits the value.
	empty(v reflect.Value) bool
}

var durationType = reflect.TypeFor[time.Duration]()

// stringer is fmt.Stringer; this package formats nothing else.
type stringer interface{ String() string }

var stringerType = reflect.TypeFor[stringer]()

// isStringer reports whether values of a scalar type are shown by their
// String method.
func isStringer(t reflect.Type) bool {
	return t != durationType && t.Implements(stringerType)
}

// shape returns the shape of a type that is a part of another one. Path leads
// to it from the registered type.
func (c *Codec) shape(t reflect.Type, path string) (shape, error) {
	if s := c.shapes[t]; s != nil {
		return s, nil
	}
	if t == handleType {
		return c.keep(t, &handleShape{}), nil
	}
	switch t.Kind() {
	case reflect.Bool:
		return c.keep(t, &boolShape{}), nil
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return c.keep(t, &intShape{size: t.Size(), stringer: isStringer(t)}), nil
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return c.keep(t, &uintShape{size: t.Size(), stringer: isStringer(t)}), nil
	case reflect.String:
		return c.keep(t, &stringShape{stringer: isStringer(t)}), nil
	case reflect.Slice:
		return c.sliceShape(t, path)
	case reflect.Array:
		return c.arrayShape(t, path)
	case reflect.Map:
		return c.mapShape(t, path)
	case reflect.Struct:
		return c.structShape(t, path)
	case reflect.Interface:
		return c.keep(t, &interfaceShape{typ: t, hasMethods: t.NumMethod() > 0, codec: c}), nil
	case reflect.Pointer:
		return nil, fmt.Errorf("state: %s: %s: a pointer may stand only at the top or in an interface",
			path, t)
	case reflect.Float32, reflect.Float64, reflect.Complex64, reflect.Complex128:
		return nil, fmt.Errorf("state: %s: %s: floating point may differ between machines", path, t)
	default: // func, chan, uintptr, unsafe.Pointer
		return nil, fmt.Errorf("state: %s: %s is not plain data", path, t)
	}
}

// keep notes the shape of a type. Shapes of types that can contain themselves
// are kept before they are complete.
func (c *Codec) keep(t reflect.Type, s shape) shape {
	c.shapes[t] = s
	return s
}

// compileConcrete returns the shape of a type that stands at the top or behind
// an interface, where pointers to structs are allowed.
func (c *Codec) compileConcrete(t reflect.Type) (shape, error) {
	named := t
	if t.Kind() == reflect.Pointer {
		named = t.Elem()
		if t.Name() != "" || named.Kind() != reflect.Struct {
			return nil, fmt.Errorf("state: %s: only pointers to structs can be registered", t)
		}
	}
	if named.Kind() == reflect.Struct && named.Name() == "" {
		return nil, fmt.Errorf("state: %s: a struct needs a name to be registered", t)
	}
	s, err := c.shape(named, named.String())
	if err != nil || named == t {
		return s, err
	}
	return &pointerShape{elem: memoryOf(named), shape: s}, nil
}

// fullName returns a name that no other type of the program has, unless both
// are declared inside functions or are unnamed structs.
func fullName(t reflect.Type) string {
	if t.Name() != "" {
		if t.PkgPath() == "" {
			return t.Name()
		}
		return t.PkgPath() + "." + t.Name()
	}
	switch t.Kind() {
	case reflect.Pointer:
		return "*" + fullName(t.Elem())
	case reflect.Slice:
		return "[]" + fullName(t.Elem())
	case reflect.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), fullName(t.Elem()))
	case reflect.Map:
		return "map[" + fullName(t.Key()) + "]" + fullName(t.Elem())
	default:
		return t.String()
	}
}

// concrete is what the codec knows of one type that may stand at the top of a
// value or behind an interface, where nothing else tells which type it is.
type concrete struct {
	memory
	shape shape
	name  string
	tag   uint64
	// bare values carry neither tag nor type: CBOR's own kinds tell them
	// apart.
	bare bool
	// builtin values show in JSON without their type.
	builtin bool
	// fields is set for structs and pointers to structs that show their
	// fields beside "type".
	fields *structShape
	// label is the beginning of the JSON view: {"type":"zab.Proposal"
	label []byte
	// pool holds scratch values in which to build a value before an interface copies it.
	pool sync.Pool
}

func newConcrete(t reflect.Type, s shape) *concrete {
	entry := &concrete{memory: memoryOf(t), shape: s, name: fullName(t)}
	entry.tag = tagOf(entry.name)
	entry.builtin = t.PkgPath() == "" && t.Name() != "" || t == bytesType
	switch t {
	case boolType, intType, stringType, bytesType:
		entry.bare = true
	}
	shown := t
	if p, ok := s.(*pointerShape); ok {
		shown, s = p.elem.typ, p.shape
	}
	if fields, ok := s.(*structShape); ok && !fields.hasType {
		entry.fields = fields
	}
	entry.label = appendQuoted([]byte(`{"type":`), shown.String())
	entry.pool.New = func() any { return &scratch{reflect.New(t).Elem()} }
	return entry
}

var (
	boolType   = reflect.TypeFor[bool]()
	intType    = reflect.TypeFor[int]()
	stringType = reflect.TypeFor[string]()
	bytesType  = reflect.TypeFor[[]byte]()
)

// tagOf derives a tag number from a type's full name: 31 bits of FNV-1a in
// the upper half of the 32-bit numbers. It has the same length for every type
// and stays clear of the tags to which RFC 8949 gives a meaning.
func tagOf(name string) uint64 {
	hash := fnv.New32a()
	hash.Write([]byte(name))
	return uint64(hash.Sum32() | 1<<31)
}

// scratch holds a value that can be set. It is zero while in a pool.
type scratch struct{ value reflect.Value }

func (e *concrete) take() *scratch { return e.pool.Get().(*scratch) }

// give takes back what take returned, once its contents are copied elsewhere.
func (e *concrete) give(s *scratch) {
	s.value.SetZero()
	e.pool.Put(s)
}

// isBare reports whether the value is encoded without a tag. A string that is
// not UTF-8 would pass for a []byte.
func (e *concrete) isBare(p unsafe.Pointer) bool {
	return e.bare && (e.typ != stringType || utf8.ValidString(*(*string)(p)))
}

func (e *concrete) appendCBOR(dst []byte, p unsafe.Pointer, depth int) []byte {
	if !e.isBare(p) {
		dst = appendHead(dst, majorTag, e.tag)
	}
	return e.shape.appendCBOR(dst, p, depth)
}

func (e *concrete) appendJSON(dst []byte, v reflect.Value, depth int) []byte {
	if e.builtin {
		return e.shape.appendJSON(dst, v, depth)
	}
	dst = append(dst, e.label...)
	if e.fields != nil {
		if v.Kind() == reflect.Pointer && !v.IsNil() {
			v = v.Elem()
		}
		if v.Kind() == reflect.Struct {
			dst = e.fields.appendFields(dst, v, depth, false)
			return append(dst, '}')
		}
	}
	dst = append(dst, `,"value":`...)
	dst = e.shape.appendJSON(dst, v, depth)
	return append(dst, '}')
}

// pointerShape is a pointer to a struct. It is never a part of another shape.
type pointerShape struct {
	elem  memory // of the struct
	shape shape
}

func (s *pointerShape) flat() bool { return false }

func (s *pointerShape) fixed(p unsafe.Pointer) bool { return *(*unsafe.Pointer)(p) == nil }

func (s *pointerShape) deepen(p unsafe.Pointer, depth int) {
	pointer := (*unsafe.Pointer)(p)
	if *pointer == nil {
		return
	}
	*pointer = s.elem.duplicate(*pointer)
	if !s.shape.flat() {
		s.shape.deepen(*pointer, depth)
	}
}

func (s *pointerShape) appendCBOR(dst []byte, p unsafe.Pointer, depth int) []byte {
	pointer := *(*unsafe.Pointer)(p)
	if pointer == nil {
		return append(dst, cborNull)
	}
	return s.shape.appendCBOR(dst, pointer, depth)
}

func (s *pointerShape) decodeCBOR(d *decoder, v reflect.Value, depth int) error {
	if d.null() {
		return nil
	}
	v.Set(reflect.New(s.elem.typ))
	return s.shape.decodeCBOR(d, v.Elem(), depth)
}

func (s *pointerShape) sizeMin() int { return 1 }

func (s *pointerShape) appendJSON(dst []byte, v reflect.Value, depth int) []byte {
	if v.IsNil() {
		return append(dst, "null"...)
	}
	return s.shape.appendJSON(dst, v.Elem(), depth)
}

func (s *pointerShape) empty(v reflect.Value) bool { return v.IsNil() }

// interfaceShape is a part that may hold any registered type that fits.
type interfaceShape struct {
	typ        reflect.Type
	hasMethods bool
	codec      *Codec
}

func (s *interfaceShape) flat() bool { return false }

// held returns what is known of the type of the value in the interface at p, and
// where that value is; nil if there is none.
func (s *interfaceShape) held(p unsafe.Pointer) (*concrete, unsafe.Pointer) {
	t := typeIn(p, s.hasMethods)
	if t == nil {
		return nil, nil
	}
	entry := s.codec.of(t)
	return entry, entry.in((*box)(p))
}

func (s *interfaceShape) fixed(p unsafe.Pointer) bool {
	entry, value := s.held(p)
	return entry == nil || entry.shape.flat() || entry.shape.fixed(value)
}

func (s *interfaceShape) deepen(p unsafe.Pointer, depth int) {
	entry, value := s.held(p)
	if entry == nil || entry.shape.flat() || entry.shape.fixed(value) {
		return // nothing can change what is in the box
	}
	depth = deeper(depth)
	if !entry.isWord {
		value = entry.duplicate(value)
		(*box)(p).data = value
	}
	entry.shape.deepen(value, depth)
}

func (s *interfaceShape) appendCBOR(dst []byte, p unsafe.Pointer, depth int) []byte {
	entry, value := s.held(p)
	if entry == nil {
		return append(dst, cborNull)
	}
	return entry.appendCBOR(dst, value, deeper(depth))
}

func (s *interfaceShape) decodeCBOR(d *decoder, v reflect.Value, depth int) error {
	held, err := d.concrete(s.typ, depth)
	if err == nil && held != nil {
		v.Set(reflect.ValueOf(held))
	}
	return err
}

func (s *interfaceShape) sizeMin() int { return 1 }

func (s *interfaceShape) appendJSON(dst []byte, v reflect.Value, depth int) []byte {
	if v.IsNil() {
		return append(dst, "null"...)
	}
	v = v.Elem()
	return s.codec.of(v.Type()).appendJSON(dst, v, deeper(depth))
}

func (s *interfaceShape) empty(v reflect.Value) bool { return v.IsNil() }
