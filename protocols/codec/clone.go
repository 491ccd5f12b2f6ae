package codec

import (
	"reflect"
	"unsafe"
)

// Clone returns a deep copy of v, which may be nil. The copy shares nothing
// mutable with v; what is nil in v is nil in the copy. It panics if v holds a
// type that is not registered.
func (c *Codec) Clone(v any) any {
	c.any.deepen(unsafe.Pointer(&v), 0)
	return v
}

// immutable reports whether the value at p, whose type s describes, refers to no mutable memory. A
// shallow copy of such a value is as good as a deep one.
func (s *shape) immutable(p unsafe.Pointer) bool {
	if s.flat {
		return true
	}
	switch s.kind {
	case arrayKind:
		for i := range uintptr(s.typ.Len()) {
			if !s.elem.immutable(unsafe.Add(p, i*s.elem.size)) {
				return false
			}
		}
		return true
	case structKind:
		for i := range s.deep {
			if f := &s.deep[i]; !f.immutable(unsafe.Add(p, f.offset)) {
				return false
			}
		}
		return true
	case interfaceKind:
		inner, value := s.dynamicValue(p)
		return inner == nil || inner.immutable(value)
	}
	return *(*unsafe.Pointer)(p) == nil // The value is a slice, a map or a pointer.
}

// deepen turns the shallow copy at p, whose type s describes, into a deep copy. It replaces each
// slice, map and pointer in the value with a copy. depth is the current nesting level, which is
// limited to catch cycles.
func (s *shape) deepen(p unsafe.Pointer, depth int) {
	switch {
	case s.kind == structKind:
		for i := range s.deep {
			f := &s.deep[i]
			f.deepen(unsafe.Add(p, f.offset), depth)
		}
	case s.kind == interfaceKind:
		inner, value := s.dynamicValue(p)
		if inner == nil || inner.immutable(value) {
			return
		}
		if !inner.isWord {
			value = inner.duplicate(value)
			(*ifaceHeader)(p).data = value
		}
		inner.deepen(value, deeper(depth))
	case s.immutable(p):
	case s.kind == pointerKind:
		pointer := (*unsafe.Pointer)(p)
		*pointer = s.elem.duplicate(*pointer)
		s.elem.deepen(*pointer, depth)
	case s.kind == bytesKind:
		raw := (*[]byte)(p)
		*raw = append(make([]byte, 0, len(*raw)), *raw...)
	case s.kind == mapKind:
		s.deepenMap(s.at(p), deeper(depth))
	case s.kind == sliceKind:
		h := (*sliceHeader)(p)
		fresh := reflect.MakeSlice(s.typ, h.len, h.len)
		reflect.Copy(fresh, s.at(p))
		*h = sliceHeader{fresh.UnsafePointer(), h.len, h.len} // The clone has no spare capacity to share.
		depth = deeper(depth)
		fallthrough
	default:
		first, n := s.elements(p)
		for i := 0; i < n && !s.elem.flat; i++ {
			s.elem.deepen(unsafe.Add(first, uintptr(i)*s.elem.size), depth)
		}
	}
}

// deepenMap replaces the map v, which is still shared with the original value, by a deep copy.
func (s *shape) deepenMap(v reflect.Value, depth int) {
	clone := reflect.MakeMapWithSize(s.typ, v.Len())
	if v.Len() > 0 {
		entry := s.getScratch()
		elem := entry.elem.Addr().UnsafePointer()
		for entry.walk.Reset(v); entry.next(); {
			s.elem.deepen(elem, depth)
			clone.SetMapIndex(entry.key, entry.elem)
		}
		s.putScratch(entry)
	}
	v.Set(clone)
}
