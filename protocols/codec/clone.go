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

// fixed reports that nothing in the value at p, as it stands, can change: it may be shared.
func (s *shape) fixed(p unsafe.Pointer) bool {
	if s.flat {
		return true
	}
	switch s.kind {
	case arrayKind:
		for i := range uintptr(s.typ.Len()) {
			if !s.elem.fixed(unsafe.Add(p, i*s.elem.size)) {
				return false
			}
		}
		return true
	case structKind:
		for i := range s.deep {
			if f := &s.deep[i]; !f.fixed(unsafe.Add(p, f.offset)) {
				return false
			}
		}
		return true
	case interfaceKind:
		inner, value := s.held(p)
		return inner == nil || inner.fixed(value)
	}
	return *(*unsafe.Pointer)(p) == nil // a slice, a map or a pointer
}

// deepen turns the plain copy of a value into a deep one.
func (s *shape) deepen(p unsafe.Pointer, depth int) {
	switch {
	case s.kind == structKind:
		for i := range s.deep {
			f := &s.deep[i]
			f.deepen(unsafe.Add(p, f.offset), depth)
		}
	case s.kind == interfaceKind:
		inner, value := s.held(p)
		if inner == nil || inner.fixed(value) {
			return
		}
		if !inner.isWord {
			value = inner.duplicate(value)
			(*box)(p).data = value
		}
		inner.deepen(value, deeper(depth))
	case s.fixed(p):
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
		*h = sliceHeader{fresh.UnsafePointer(), h.len, h.len} // no spare capacity is shared
		depth = deeper(depth)
		fallthrough
	default:
		first, n := s.elements(p)
		for i := 0; i < n && !s.elem.flat; i++ {
			s.elem.deepen(unsafe.Add(first, uintptr(i)*s.elem.size), depth)
		}
	}
}

func (s *shape) deepenMap(v reflect.Value, depth int) {
	clone := reflect.MakeMapWithSize(s.typ, v.Len())
	if v.Len() > 0 {
		entry := s.take()
		elem := entry.elem.Addr().UnsafePointer()
		for entry.walk.Reset(v); entry.next(); {
			s.elem.deepen(elem, depth)
			clone.SetMapIndex(entry.key, entry.elem)
		}
		s.give(entry)
	}
	v.Set(clone)
}
