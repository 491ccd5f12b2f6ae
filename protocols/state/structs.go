package state

import (
	"fmt"
	"reflect"
	"strings"
	"unicode"
	"unsafe"
)

// structShape returns the shape of a struct type.
func (c *Codec) structShape(t reflect.Type, path string) (shape, error) {
	s := &structShape{typ: t, size: headSize(uint64(t.NumField()))}
	names := map[string]string{}
	for i := range t.NumField() {
		f := t.Field(i)
		fieldPath := path + "." + f.Name
		if !f.IsExported() {
			return nil, fmt.Errorf("state: %s is not exported", fieldPath)
		}
		part, err := c.shape(f.Type, fieldPath)
		if err != nil {
			return nil, err
		}
		name := jsonName(f.Name)
		if other := names[name]; other != "" {
			return nil, fmt.Errorf("state: %s and %s.%s would both show as %q: rename one",
				fieldPath, path, other, name)
		}
		names[name] = f.Name
		s.hasType = s.hasType || name == "type"
		s.size += part.sizeMin()
		own := field{shape: part, offset: f.Offset, key: append(appendQuoted([]byte{','}, name), ':')}
		if s.fields = append(s.fields, own); !part.flat() {
			s.deep = append(s.deep, own)
		}
	}
	return c.keep(t, s), nil
}

// structShape is a struct; embedded structs are fields like any other.
type structShape struct {
	typ    reflect.Type
	fields []field
	deep   []field // those that are not flat
	size   int
	// hasType is set if a field shows as "type".
	hasType bool
}

type field struct {
	shape  shape
	offset uintptr // in memory, from where the struct begins
	key    []byte  // `,"zxid":`
}

func (s *structShape) flat() bool   { return len(s.deep) == 0 }
func (s *structShape) sizeMin() int { return s.size }

func (s *structShape) empty(v reflect.Value) bool {
	for i := range s.fields {
		if !s.fields[i].shape.empty(v.Field(i)) {
			return false
		}
	}
	return true
}

func (s *structShape) fixed(p unsafe.Pointer) bool {
	for i := range s.deep {
		f := &s.deep[i]
		if !f.shape.fixed(unsafe.Add(p, f.offset)) {
			return false
		}
	}
	return true
}

func (s *structShape) deepen(p unsafe.Pointer, depth int) {
	for i := range s.deep {
		f := &s.deep[i]
		f.shape.deepen(unsafe.Add(p, f.offset), depth)
	}
}

func (s *structShape) appendCBOR(dst []byte, p unsafe.Pointer, depth int) []byte {
	dst = appendHead(dst, majorArray, uint64(len(s.fields)))
	for i := range s.fields {
		f := &s.fields[i]
		dst = f.shape.appendCBOR(dst, unsafe.Add(p, f.offset), depth)
	}
	return dst
}

func (s *structShape) decodeCBOR(d *decoder, v reflect.Value, depth int) error {
	n, err := d.headOf(majorArray)
	if err != nil {
		return err
	}
	known := uint64(len(s.fields))
	if n != known && !d.compatible {
		return fmt.Errorf("want %d fields for %s, found %d", known, s.typ, n)
	}
	for i := range s.fields[:min(n, known)] {
		if err := s.fields[i].shape.decodeCBOR(d, v.Field(i), depth); err != nil {
			return err
		}
	}
	for ; n < known; n++ {
		if err := s.fields[n].decodeMissing(d, v.Field(int(n))); err != nil {
			return err
		}
	}
	for ; n > known; n-- {
		if err := d.skip(); err != nil {
			return err
		}
	}
	return nil
}

// decodeMissing gives a field that an older version did not write its decoded zero value:
// maps are empty, not nil.
func (f *field) decodeMissing(d *decoder, v reflect.Value) error {
	zero := f.shape.appendCBOR(nil, v.Addr().UnsafePointer(), 0)
	return f.shape.decodeCBOR(&decoder{codec: d.codec, bytes: zero}, v, 0)
}

func (s *structShape) appendJSON(dst []byte, v reflect.Value, depth int) []byte {
	dst = append(dst, '{')
	dst = s.appendFields(dst, v, depth, true)
	return append(dst, '}')
}

// appendFields appends the fields that are not empty; without a comma before
// the first one if nothing stands before it.
func (s *structShape) appendFields(dst []byte, v reflect.Value, depth int, first bool) []byte {
	for i := range s.fields {
		f := &s.fields[i]
		part := v.Field(i)
		if f.shape.empty(part) {
			continue
		}
		key := f.key
		if first {
			key, first = key[1:], false
		}
		dst = append(dst, key...)
		dst = f.shape.appendJSON(dst, part, depth)
	}
	return dst
}

// jsonName turns the name of a Go field into lower camel case: Zxid into
// zxid, ID into id, HTTPPort into httpPort.
func jsonName(name string) string {
	runes := []rune(name)
	for i, r := range runes {
		isLast := i+1 == len(runes)
		if !unicode.IsUpper(r) || i > 0 && !isLast && unicode.IsLower(runes[i+1]) {
			return strings.ToLower(string(runes[:i])) + string(runes[i:])
		}
	}
	return strings.ToLower(name)
}
