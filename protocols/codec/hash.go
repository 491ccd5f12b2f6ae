package codec

import (
	"hash/crc32"
	"unsafe"
)

// Hash returns a hash of a value of a concrete type, which is the same on every machine. Fields that are zero do not count, so a
// version of the type with appended fields gives the same hash until it uses them. Unless isOrdered, the order of slices does not count either.
func Hash[T any](v T, isOrdered bool) uint64 {
	return concreteShape[T]().hash(unsafe.Pointer(&v), isOrdered, 0)
}

// hash implements Hash for the value at p. The hash of a zero value is 0.
func (s *shape) hash(p unsafe.Pointer, isOrdered bool, depth int) (sum uint64) {
	switch s.kind {
	case intKind:
		sum = uint64(s.at(p).Int())
	case boolKind, uintKind:
		sum = s.bits(p)
	case stringKind:
		text := *(*string)(p)
		sum = hashBytes(unsafe.Slice(unsafe.StringData(text), len(text)))
	case bytesKind:
		sum = hashBytes(*(*[]byte)(p))
	case structKind:
		for i, f := range s.fields {
			if field := f.hash(unsafe.Add(p, f.offset), isOrdered, depth); field != 0 {
				sum += hashPair(uint64(i), field)
			}
		}
	case sliceKind, arrayKind:
		first, count := s.elements(p)
		for i := range uintptr(count) {
			element := s.elem.hash(unsafe.Add(first, i*s.elem.size), isOrdered, deeper(depth))
			switch {
			case s.kind == sliceKind && !isOrdered:
				sum += hashPair(0, element)
			case s.kind == sliceKind || element != 0:
				sum += hashPair(uint64(i), element)
			}
		}
	case mapKind:
		entry := s.getScratch()
		defer s.putScratch(entry)
		key, elem := addressOf(entry.key), addressOf(entry.elem)
		for entry.walk.Reset(s.at(p)); entry.next(); {
			sum += hashPair(s.key.hash(key, isOrdered, depth), s.elem.hash(elem, isOrdered, deeper(depth)))
		}
	}
	return Mix(sum)
}

func hashBytes(b []byte) uint64 { return uint64(len(b))<<32 | uint64(crc32.Checksum(b, castagnoli)) }

func hashPair(a, b uint64) uint64 { return Mix(Mix(a+0x9e3779b97f4a7c15) + b) }

// Mix is the finalizer of SplitMix64 (Steele, Lea and Flood, 2014), a bijection that maps 0 to 0.
func Mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
