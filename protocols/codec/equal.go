package codec

import (
	"bytes"
	"reflect"
	"unsafe"
)

// Equal reports whether two values of plain data are equal, as reflect.DeepEqual does. It is
// several times faster for copies of one value, such as a command that passed from node to node,
// because it does not look into the memory that they share. The types need not be registered.
func Equal(a, b any) bool { return isCopy(a, b) || reflect.DeepEqual(a, b) }

// isCopy reports whether a and b have the same type, equal scalars and the same slices. It may
// return false for equal values, but never true for different ones.
func isCopy(a, b any) bool {
	x, y := (*ifaceHeader)(unsafe.Pointer(&a)), (*ifaceHeader)(unsafe.Pointer(&b))
	return x.kind == y.kind && (x.data == y.data || isCopyValue(reflect.ValueOf(a), reflect.ValueOf(b)))
}

// isCopyValue is isCopy for two values that are known to have the same type.
func isCopyValue(a, b reflect.Value) bool {
	switch a.Kind() {
	case reflect.Struct:
		for i := range a.NumField() {
			if !isCopyValue(a.Field(i), b.Field(i)) {
				return false
			}
		}
		return true
	case reflect.Interface:
		return a.CanInterface() && isCopy(a.Interface(), b.Interface())
	case reflect.Slice:
		return a.Len() == b.Len() && a.UnsafePointer() == b.UnsafePointer()
	case reflect.String:
		return a.String() == b.String()
	case reflect.Bool:
		return a.Bool() == b.Bool()
	}
	return a.CanUint() && a.Uint() == b.Uint() || a.CanInt() && a.Int() == b.Int()
}

// Equal reports whether a and b have the same canonical bytes, without encoding them. It panics like Clone, unless
// it finds a difference first.
func (c *Codec) Equal(a, b any) bool {
	return c.any.equal(unsafe.Pointer(&a), unsafe.Pointer(&b), 0)
}

// equal reports whether the values at p and q, whose type s describes, have the same encoding.
func (s *shape) equal(p, q unsafe.Pointer, depth int) bool {
	switch s.kind {
	case boolKind, intKind, uintKind:
		return s.bits(p) == s.bits(q)
	case stringKind:
		return *(*string)(p) == *(*string)(q)
	case bytesKind:
		return bytes.Equal(*(*[]byte)(p), *(*[]byte)(q))
	case sliceKind:
		return s.equalElements(p, q, deeper(depth))
	case arrayKind:
		return s.equalElements(p, q, depth)
	case mapKind:
		return s.equalMaps(s.at(p), s.at(q), depth)
	case structKind:
		for i := range s.fields {
			if f := &s.fields[i]; !f.equal(unsafe.Add(p, f.offset), unsafe.Add(q, f.offset), depth) {
				return false
			}
		}
		return true
	case pointerKind:
		x, y := *(*unsafe.Pointer)(p), *(*unsafe.Pointer)(q)
		if x == nil || y == nil {
			return x == y
		}
		return s.elem.equal(x, y, depth)
	case interfaceKind:
		first, x := s.dynamicValue(p)
		second, y := s.dynamicValue(q)
		return first == second && (first == nil || first.equal(x, y, deeper(depth)))
	}
	return s.kind == handleKind // All handles have the same encoding.
}

// equalElements is equal for two slices or arrays.
func (s *shape) equalElements(p, q unsafe.Pointer, depth int) bool {
	x, count := s.elements(p)
	y, otherCount := s.elements(q)
	if count != otherCount {
		return false
	}
	for i := range uintptr(count) {
		if !s.elem.equal(unsafe.Add(x, i*s.elem.size), unsafe.Add(y, i*s.elem.size), depth) {
			return false
		}
	}
	return true
}

// equalMaps is equal for two maps. Two keys have the same encoding only if they are equal in Go; see checkKey.
func (s *shape) equalMaps(a, b reflect.Value, depth int) bool {
	if a.Len() != b.Len() {
		return false
	}
	x, y := s.getScratch(), s.getScratch()
	defer s.putScratch(x)
	defer s.putScratch(y)
	for x.walk.Reset(a); x.next(); {
		other := b.MapIndex(x.key)
		if !other.IsValid() {
			return false
		}
		y.elem.Set(other)
		if !s.elem.equal(x.elem.Addr().UnsafePointer(), y.elem.Addr().UnsafePointer(), deeper(depth)) {
			return false
		}
	}
	return true
}
