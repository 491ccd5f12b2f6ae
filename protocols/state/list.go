package state

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"reflect"
	"unsafe"
)

// sliceShape returns the shape of a slice type.
func (c *Codec) sliceShape(t reflect.Type, path string) (shape, error) {
	list := &sliceShape{memory: memoryOf(t), size: t.Elem().Size()}
	if t.Elem().Kind() != reflect.Uint8 {
		c.keep(t, list) // before the element, which may contain this type
	}
	elem, err := c.shape(t.Elem(), path+"[]")
	if err != nil {
		return nil, err
	}
	list.elem = elem
	if t.Elem().Kind() == reflect.Uint8 {
		return c.keep(t, &bytesShape{list: list, plain: t.Elem() == byteType}), nil
	}
	return list, nil
}

// sliceShape is a slice of anything but bytes.
type sliceShape struct {
	memory
	elem shape
	size uintptr // of an element
}

func (s *sliceShape) flat() bool                  { return false }
func (s *sliceShape) fixed(p unsafe.Pointer) bool { return (*sliceHeader)(p).data == nil }
func (s *sliceShape) sizeMin() int                { return 1 }
func (s *sliceShape) empty(v reflect.Value) bool  { return v.Len() == 0 }

func (s *sliceShape) deepen(p unsafe.Pointer, depth int) {
	h := (*sliceHeader)(p)
	if h.data == nil {
		return
	}
	fresh := reflect.MakeSlice(s.typ, h.len, h.len)
	reflect.Copy(fresh, s.at(p))
	*h = sliceHeader{fresh.UnsafePointer(), h.len, h.len} // no spare capacity is shared
	if h.len == 0 || s.elem.flat() {
		return
	}
	depth = deeper(depth)
	for i := range h.len {
		s.elem.deepen(unsafe.Add(h.data, uintptr(i)*s.size), depth)
	}
}

func (s *sliceShape) appendCBOR(dst []byte, p unsafe.Pointer, depth int) []byte {
	h := (*sliceHeader)(p)
	return appendElementsCBOR(dst, s.elem, h.data, h.len, s.size, deeper(depth))
}

func (s *sliceShape) decodeCBOR(d *decoder, v reflect.Value, depth int) error {
	count, err := d.headOf(majorArray)
	if err != nil {
		return err
	}
	n, err := d.countOf(count, s.elem.sizeMin())
	if err != nil {
		return err
	}
	if depth, err = d.deeper(depth); err != nil || n == 0 {
		return err
	}
	v.Grow(n)
	v.SetLen(n)
	return decodeElements(d, s.elem, v, depth)
}

// decodeElements reads all elements of a slice or an array.
func decodeElements(d *decoder, elem shape, v reflect.Value, depth int) error {
	for i := range v.Len() {
		if err := elem.decodeCBOR(d, v.Index(i), depth); err != nil {
			return err
		}
	}
	return nil
}

func (s *sliceShape) appendJSON(dst []byte, v reflect.Value, depth int) []byte {
	return appendElementsJSON(dst, s.elem, v, deeper(depth))
}

// appendElementsCBOR appends n elements from p on, each of which takes size bytes.
func appendElementsCBOR(dst []byte, elem shape, p unsafe.Pointer, n int, size uintptr, depth int) []byte {
	dst = appendHead(dst, majorArray, uint64(n))
	for i := range n {
		dst = elem.appendCBOR(dst, unsafe.Add(p, uintptr(i)*size), depth)
	}
	return dst
}

func appendElementsJSON(dst []byte, elem shape, v reflect.Value, depth int) []byte {
	dst = append(dst, '[')
	for i := range v.Len() {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = elem.appendJSON(dst, v.Index(i), depth)
	}
	return append(dst, ']')
}

// bytesShape is a slice of bytes, or of a named type that is a byte.
type bytesShape struct {
	list *sliceShape
	// plain elements are of type byte itself and show as base64; named ones show as a list,
	// because they may be stringers.
	plain bool
}

var byteType = reflect.TypeFor[byte]()

func (s *bytesShape) flat() bool                  { return false }
func (s *bytesShape) fixed(p unsafe.Pointer) bool { return *(*[]byte)(p) == nil }
func (s *bytesShape) sizeMin() int                { return 1 }
func (s *bytesShape) empty(v reflect.Value) bool  { return v.Len() == 0 }

func (s *bytesShape) deepen(p unsafe.Pointer, _ int) {
	if raw := (*[]byte)(p); *raw != nil {
		*raw = append(make([]byte, 0, len(*raw)), *raw...)
	}
}

func (s *bytesShape) appendCBOR(dst []byte, p unsafe.Pointer, _ int) []byte {
	raw := *(*[]byte)(p)
	return append(appendHead(dst, majorBytes, uint64(len(raw))), raw...)
}

func (s *bytesShape) decodeCBOR(d *decoder, v reflect.Value, _ int) error {
	n, err := d.headOf(majorBytes)
	if err != nil || n == 0 {
		return err
	}
	raw, err := d.raw(n)
	if err != nil {
		return err
	}
	v.SetBytes(bytes.Clone(raw))
	return nil
}

func (s *bytesShape) appendJSON(dst []byte, v reflect.Value, depth int) []byte {
	if !s.plain {
		return s.list.appendJSON(dst, v, depth)
	}
	dst = append(dst, '"')
	dst = base64.StdEncoding.AppendEncode(dst, v.Bytes())
	return append(dst, '"')
}

// arrayShape returns the shape of an array type.
func (c *Codec) arrayShape(t reflect.Type, path string) (shape, error) {
	elem, err := c.shape(t.Elem(), path+"[]")
	if err != nil {
		return nil, err
	}
	return c.keep(t, &arrayShape{elem: elem, length: t.Len(), size: t.Elem().Size()}), nil
}

// arrayShape is an array; arrays of bytes are no exception.
type arrayShape struct {
	elem   shape
	length int
	size   uintptr // of an element
}

func (s *arrayShape) flat() bool { return s.elem.flat() }
func (s *arrayShape) fixed(p unsafe.Pointer) bool {
	for i := range s.length {
		if !s.elem.fixed(unsafe.Add(p, uintptr(i)*s.size)) {
			return false
		}
	}
	return true
}

func (s *arrayShape) sizeMin() int { return 1 + s.length*s.elem.sizeMin() }

func (s *arrayShape) empty(v reflect.Value) bool {
	for i := range s.length {
		if !s.elem.empty(v.Index(i)) {
			return false
		}
	}
	return true
}

func (s *arrayShape) deepen(p unsafe.Pointer, depth int) {
	for i := range s.length {
		s.elem.deepen(unsafe.Add(p, uintptr(i)*s.size), depth)
	}
}

func (s *arrayShape) appendCBOR(dst []byte, p unsafe.Pointer, depth int) []byte {
	return appendElementsCBOR(dst, s.elem, p, s.length, s.size, depth)
}

func (s *arrayShape) decodeCBOR(d *decoder, v reflect.Value, depth int) error {
	n, err := d.headOf(majorArray)
	if err != nil {
		return err
	}
	if n != uint64(s.length) {
		return fmt.Errorf("want %d elements for %s, found %d", s.length, v.Type(), n)
	}
	return decodeElements(d, s.elem, v, depth)
}

func (s *arrayShape) appendJSON(dst []byte, v reflect.Value, depth int) []byte {
	return appendElementsJSON(dst, s.elem, v, depth)
}
