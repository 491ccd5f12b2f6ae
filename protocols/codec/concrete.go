package codec

import (
	"fmt"
	"math"
	"reflect"
	"sync"
	"unsafe"
)

// A concrete type is plain data without interfaces and handles. It determines the types of all its parts, so its values can be
// copied, measured and split without a Codec. The generic functions of this package panic for any other type.

// concreteShapes maps the reflect.Type of each concrete type that has been used to its *shape.
var concreteShapes sync.Map

// maxFixedBytes limits the parts of a concrete type that each of its values has, such as an array. Split cannot cut those.
const maxFixedBytes = 64 << 10

// CheckConcrete returns an error unless T is plain data without interfaces. The error names the offending field.
func CheckConcrete[T any]() (err error) {
	defer recoverFailure(&err)
	concreteShape[T]()
	return nil
}

func concreteShape[T any]() *shape {
	t := reflect.TypeFor[T]()
	if known, ok := concreteShapes.Load(t); ok {
		return known.(*shape)
	}
	s := newCodec().shape(t, t.String())
	s.requireConcrete(t.String(), map[*shape]bool{})
	concreteShapes.Store(t, s)
	return s
}

func (s *shape) requireConcrete(path string, visited map[*shape]bool) {
	if visited[s] {
		return
	}
	visited[s] = true
	if s.kind == interfaceKind || s.kind == handleKind {
		refuse("%s: %s does not say which type its value has", path, s.typ)
	}
	if s.elem != nil {
		s.elem.requireConcrete(path+"[]", visited)
	}
	for i, f := range s.fields {
		f.requireConcrete(fmt.Sprint(path, ".", s.typ.Field(i).Name), visited)
	}
	if s.minSize > maxFixedBytes {
		refuse("%s: %s is too large to be sent in one piece; use a slice in place of an array", path, s.typ)
	}
}

// Copy returns a deep copy of a value of a concrete type, as Decode would return it: each empty slice is nil, and no map is.
func Copy[T any](v T) T {
	s := concreteShape[T]()
	s.deepen(unsafe.Pointer(&v), 0)
	s.normalize(unsafe.Pointer(&v))
	return v
}

// normalize gives the empty slices and maps in the value at p the form that they have after decoding.
func (s *shape) normalize(p unsafe.Pointer) {
	switch {
	case s.flat:
	case s.kind == structKind:
		for i := range s.deep {
			s.deep[i].normalize(unsafe.Add(p, s.deep[i].offset))
		}
	case s.kind == mapKind && s.at(p).IsNil():
		s.at(p).Set(reflect.MakeMap(s.typ))
	case s.kind == mapKind && !s.elem.flat:
		entry := s.getScratch()
		for entry.walk.Reset(s.at(p)); entry.next(); {
			s.elem.normalize(addressOf(entry.elem))
			s.at(p).SetMapIndex(entry.key, entry.elem)
		}
		s.putScratch(entry)
	case s.kind != mapKind:
		first, count := s.elements(p)
		if count == 0 {
			s.at(p).SetZero()
		}
		for i := 0; i < count && !s.elem.flat; i++ {
			s.elem.normalize(unsafe.Add(first, uintptr(i)*s.elem.size))
		}
	}
}

// Size returns an upper bound on the length in bytes of the encoding of a value of a concrete type. It panics if the value is nested too deeply.
func Size[T any](v T) int { return concreteShape[T]().sizeUpTo(unsafe.Pointer(&v), math.MaxInt, 0) }

// envelopeDepth is more than the nesting that a message or a record adds to a value.
const envelopeDepth = 50

// CheckedSize is like Size. It returns an error if the value is nested too deeply to be a part of a message.
func CheckedSize[T any](v T) (size int, err error) {
	defer recoverFailure(&err)
	return concreteShape[T]().sizeUpTo(unsafe.Pointer(&v), math.MaxInt, envelopeDepth), nil
}

// sizeUpTo is Size for the value at p. It may return any number above limit as soon as it knows that the size exceeds that.
func (s *shape) sizeUpTo(p unsafe.Pointer, limit, depth int) (size int) {
	switch s.kind {
	case stringKind:
		length := len(*(*string)(p))
		return headSize(uint64(length)) + length
	case bytesKind:
		length := len(*(*[]byte)(p))
		return headSize(uint64(length)) + length
	case structKind:
		size = headSize(uint64(len(s.fields)))
		for i := range s.fields {
			f := &s.fields[i]
			size += f.sizeUpTo(unsafe.Add(p, f.offset), limit-size, depth)
		}
	case sliceKind, arrayKind:
		first, count := s.elements(p)
		size = headSize(uint64(count))
		for i := 0; i < count && size <= limit; i++ {
			size += s.elem.sizeUpTo(unsafe.Add(first, uintptr(i)*s.elem.size), limit-size, deeper(depth))
		}
	case mapKind:
		entry := s.getScratch()
		defer s.putScratch(entry)
		key, elem := addressOf(entry.key), addressOf(entry.elem)
		size = headSize(uint64(s.at(p).Len()))
		for entry.walk.Reset(s.at(p)); size <= limit && entry.next(); {
			size += s.key.sizeUpTo(key, limit, depth) + s.elem.sizeUpTo(elem, limit-size, deeper(depth))
		}
	default:
		size = 1 + int(s.size)
	}
	return size
}

// addressOf returns the address of an addressable value.
func addressOf(v reflect.Value) unsafe.Pointer { return v.Addr().UnsafePointer() }
