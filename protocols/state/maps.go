package state

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"unsafe"
)

// mapShape returns the shape of a map type.
func (c *Codec) mapShape(t reflect.Type, path string) (shape, error) {
	if err := checkKey(t.Key(), path); err != nil {
		return nil, err
	}
	key, err := c.shape(t.Key(), path+"[key]")
	if err != nil {
		return nil, err
	}
	s := &mapShape{memory: memoryOf(t), key: key}
	s.pool.New = func() any {
		return &mapScratch{
			key:  reflect.New(t.Key()).Elem(),
			elem: reflect.New(t.Elem()).Elem(),
		}
	}
	c.keep(t, s) // before the element, which may contain this type
	s.elem, err = c.shape(t.Elem(), path+"[]")
	if err != nil {
		return nil, err
	}
	return s, nil
}

// checkKey refuses keys that are not made of booleans, integers and strings:
// floating point has a key (NaN) that equals no other, interfaces may hold it.
func checkKey(t reflect.Type, path string) error {
	switch t.Kind() {
	case reflect.Array:
		return checkKey(t.Elem(), path+"[key][]")
	case reflect.Struct:
		for i := range t.NumField() {
			if err := checkKey(t.Field(i).Type, path+"[key]."+t.Field(i).Name); err != nil {
				return err
			}
		}
	case reflect.Interface, reflect.Float32, reflect.Float64, reflect.Complex64,
		reflect.Complex128, reflect.Pointer, reflect.Chan:
		return fmt.Errorf("state: %s: %s cannot be, or be a part of, a map key", path, t)
	}
	return nil
}

// mapShape is a map. Walks copy keys and elements into pooled scratch values,
// because reflection would allocate for each.
type mapShape struct {
	memory
	key, elem shape
	pool      sync.Pool
}

type mapScratch struct {
	key, elem reflect.Value
	walk      reflect.MapIter
	entries   []mapEntry
	bytes     []byte
}

// mapEntry is one entry of a map, encoded at [start:end] of some buffer. The
// bytes before body are what entries are sorted by.
type mapEntry struct{ start, body, end int }

func (s *mapShape) take() *mapScratch { return s.pool.Get().(*mapScratch) }

func (s *mapShape) give(scratch *mapScratch) {
	scratch.key.SetZero()
	scratch.elem.SetZero()
	scratch.walk.Reset(reflect.Value{})
	s.pool.Put(scratch)
}

func (s *mapShape) flat() bool                  { return false }
func (s *mapShape) fixed(p unsafe.Pointer) bool { return *(*unsafe.Pointer)(p) == nil }
func (s *mapShape) sizeMin() int                { return 1 }
func (s *mapShape) empty(v reflect.Value) bool  { return v.Len() == 0 }

func (s *mapShape) deepen(p unsafe.Pointer, depth int) {
	if s.fixed(p) { // nil
		return
	}
	v := s.at(p)
	clone := reflect.MakeMapWithSize(s.typ, v.Len())
	if v.Len() > 0 {
		s.deepenInto(clone, v, deeper(depth))
	}
	v.Set(clone)
}

// deepenInto puts deep copies of the entries of src into dst.
func (s *mapShape) deepenInto(dst, src reflect.Value, depth int) {
	scratch := s.take()
	elem := scratch.elem.Addr().UnsafePointer()
	for scratch.walk.Reset(src); scratch.next(); {
		if !s.elem.flat() {
			s.elem.deepen(elem, depth)
		}
		dst.SetMapIndex(scratch.key, scratch.elem)
	}
	s.give(scratch)
}

func (s *mapShape) appendCBOR(dst []byte, p unsafe.Pointer, depth int) []byte {
	v := s.at(p)
	n := v.Len()
	dst = appendHead(dst, majorMap, uint64(n))
	if n == 0 {
		return dst
	}
	depth = deeper(depth)
	scratch := s.take()
	scratch.entries = scratch.entries[:0]
	key, elem := scratch.key.Addr().UnsafePointer(), scratch.elem.Addr().UnsafePointer()
	start := len(dst)
	for scratch.walk.Reset(v); scratch.next(); {
		entry := mapEntry{start: len(dst)}
		dst = s.key.appendCBOR(dst, key, depth)
		entry.body = len(dst)
		dst = s.elem.appendCBOR(dst, elem, depth)
		entry.end = len(dst)
		scratch.entries = append(scratch.entries, entry)
	}
	scratch.sort(dst)
	scratch.bytes = append(scratch.bytes[:0], dst[start:]...)
	dst = dst[:start]
	for _, e := range scratch.entries {
		dst = append(dst, scratch.bytes[e.start-start:e.end-start]...)
	}
	s.give(scratch)
	return dst
}

// next moves to the walk's next entry, if there is one.
func (m *mapScratch) next() bool {
	if !m.walk.Next() {
		return false
	}
	m.key.SetIterKey(&m.walk)
	m.elem.SetIterValue(&m.walk)
	return true
}

// sort sorts the entries, which are encoded in buffer, by their first part.
func (m *mapScratch) sort(buffer []byte) {
	slices.SortFunc(m.entries, func(a, b mapEntry) int {
		return bytes.Compare(buffer[a.start:a.body], buffer[b.start:b.body])
	})
}

func (s *mapShape) decodeCBOR(d *decoder, v reflect.Value, depth int) error {
	count, err := d.headOf(majorMap)
	if err != nil {
		return err
	}
	n, err := d.countOf(count, s.key.sizeMin()+s.elem.sizeMin())
	if err != nil {
		return err
	}
	decoded := reflect.MakeMapWithSize(s.typ, n)
	v.Set(decoded)
	if n == 0 {
		return nil
	}
	if depth, err = d.deeper(depth); err != nil {
		return err
	}
	scratch := s.take()
	defer s.give(scratch)
	if d.source != nil { // places in what was read are remembered here
		d.source.holds++
		defer func() { d.source.holds-- }()
	}
	var before []byte // the key before, encoded
	for range n {
		start := d.at
		scratch.key.SetZero()
		if err := s.key.decodeCBOR(d, scratch.key, depth); err != nil {
			return err
		}
		key := d.bytes[start:d.at]
		if bytes.Compare(before, key) >= 0 {
			return fmt.Errorf("keys of %s do not grow", s.typ)
		}
		before = key
		scratch.elem.SetZero()
		if err := s.elem.decodeCBOR(d, scratch.elem, depth); err != nil {
			return err
		}
		decoded.SetMapIndex(scratch.key, scratch.elem)
	}
	if decoded.Len() != n {
		return fmt.Errorf("keys of %s differ only in fields that this version does not know", s.typ)
	}
	return nil
}

func (s *mapShape) appendJSON(dst []byte, v reflect.Value, depth int) []byte {
	dst = append(dst, '{')
	if v.Len() == 0 {
		return append(dst, '}')
	}
	depth = deeper(depth)
	scratch := s.take()
	scratch.entries = scratch.entries[:0]
	start := len(dst)
	for scratch.walk.Reset(v); scratch.next(); {
		entry := mapEntry{start: len(dst)}
		dst = appendOrder(dst, scratch.key)
		entry.body = len(dst)
		dst = appendKey(dst, s.key, scratch.key)
		dst = append(dst, ':')
		dst = s.elem.appendJSON(dst, scratch.elem, depth)
		entry.end = len(dst)
		scratch.entries = append(scratch.entries, entry)
	}
	scratch.sort(dst)
	scratch.bytes = append(scratch.bytes[:0], dst[start:]...)
	dst = dst[:start]
	for i, e := range scratch.entries {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, scratch.bytes[e.body-start:e.end-start]...)
	}
	s.give(scratch)
	return append(dst, '}')
}
