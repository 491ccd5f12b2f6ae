package codec

import (
	"bytes"
	"hash/crc32"
	"math"
	"reflect"
	"slices"
	"unsafe"
)

// Part is a piece of a value of the concrete type T.
type Part[T any] struct {
	// Value has some of the whole's fields, elements and bytes. All others are zero or missing.
	Value T
	// Continued is the number of nested slices and maps, from the outermost, whose only element continues that of the previous part.
	Continued int
}

// Split cuts a value of a concrete type into parts of about size bytes each. A part may exceed that by the keys of the maps that
// lead to its content. Equal values give equal parts, and the last one holds the last field that is not zero.
//
// The parts share memory with v, so the work depends on the number of elements, and not on their size.
func Split[T any](v T, size int) (parts []Part[T]) {
	s := concreteShape[T]()
	for _, p := range s.split(reflect.ValueOf(&v).Elem(), max(size, 1), 0) {
		parts = append(parts, Part[T]{Value: p.value.Interface().(T), Continued: p.continued})
	}
	return parts
}

// Join is the inverse of Split. The result shares memory with the parts. It returns an error for some lists that Split cannot
// have returned, and never panics.
func Join[T any](parts []Part[T]) (whole T, err error) {
	defer recoverFailure(&err)
	pieces := make([]piece, len(parts))
	for i := range parts {
		pieces[i] = piece{reflect.ValueOf(&parts[i].Value).Elem(), parts[i].Continued}
	}
	if len(pieces) == 0 {
		fail("codec: there is no part to join")
	}
	return concreteShape[T]().join(pieces).Interface().(T), nil
}

// piece is a Part of any type.
type piece struct {
	value     reflect.Value
	continued int
}

// split implements Split for an addressable value.
func (s *shape) split(v reflect.Value, size, depth int) (pieces []piece) {
	if s.sizeUpTo(addressOf(v), size, depth) <= size {
		return []piece{{value: v}}
	}
	switch s.kind {
	case stringKind, bytesKind:
		for from := 0; from < v.Len(); from += size {
			pieces = append(pieces, piece{value: v.Slice(from, min(from+size, v.Len()))})
		}
	case structKind, arrayKind:
		pieces = s.splitMembers(v, size, depth)
	case sliceKind:
		pieces = s.splitSlice(v, size, deeper(depth))
	case mapKind:
		pieces = s.splitMap(v, size, deeper(depth))
	}
	if pieces == nil {
		return []piece{{value: v}}
	}
	return pieces
}

// memberCount returns the number of fields of a struct, or of elements of an array.
func (s *shape) memberCount() int {
	if s.kind == arrayKind {
		return s.typ.Len()
	}
	return len(s.fields)
}

// member returns one of those, with its shape.
func (s *shape) member(v reflect.Value, i int) (*shape, reflect.Value) {
	if s.kind == arrayKind {
		return s.elem, v.Index(i)
	}
	return s.fields[i].shape, v.Field(i)
}

func (s *shape) splitMembers(v reflect.Value, size, depth int) (pieces []piece) {
	room := 0
	add := func(i int, p piece, isSeparate bool) {
		if isSeparate {
			pieces = append(pieces, piece{reflect.New(s.typ).Elem(), p.continued})
		}
		_, target := s.member(pieces[len(pieces)-1].value, i)
		target.Set(p.value)
	}
	for i := range s.memberCount() {
		inner, member := s.member(v, i)
		length := inner.sizeUpTo(addressOf(member), size, depth)
		switch {
		case inner.isEmpty(member):
		case length > size:
			for _, p := range inner.split(member, size, depth) {
				add(i, p, true)
			}
			room = 0
		case length > room:
			add(i, piece{value: member}, true)
			room = size - length
		default:
			add(i, piece{value: member}, false)
			room -= length
		}
	}
	return pieces
}

// isEmpty reports whether a value has the same encoding as the zero value.
func (s *shape) isEmpty(v reflect.Value) bool {
	switch s.kind {
	case bytesKind, sliceKind, mapKind:
		return v.Len() == 0
	case structKind, arrayKind:
		for i := range s.memberCount() {
			if inner, member := s.member(v, i); !inner.isEmpty(member) {
				return false
			}
		}
		return true
	}
	return v.IsZero()
}

// forEachGroup divides count elements into groups of adjacent ones that fit into size, or of one that does not.
func forEachGroup(count, size int, sizeOf func(i int) int, visit func(from, to int, isTooLarge bool)) {
	from, total := 0, 0
	for i := range count {
		length := sizeOf(i)
		if i > from && total+length > size {
			visit(from, i, total > size)
			from, total = i, 0
		}
		total += length
	}
	if count > 0 {
		visit(from, count, total > size)
	}
}

// splitElement splits one element of a slice or a map. wrap returns a container with only the given element.
func (s *shape) splitElement(element reflect.Value, size, depth int, wrap func(reflect.Value) reflect.Value) []piece {
	pieces := s.elem.split(element, size, depth)
	for i := range pieces {
		pieces[i].value = wrap(pieces[i].value)
		if i > 0 {
			pieces[i].continued++
		}
	}
	return pieces
}

func (s *shape) splitSlice(v reflect.Value, size, depth int) (pieces []piece) {
	sizeOf := func(i int) int { return s.elem.sizeUpTo(addressOf(v.Index(i)), size, depth) }
	wrap := func(element reflect.Value) reflect.Value { return reflect.Append(reflect.Zero(s.typ), element) }
	forEachGroup(v.Len(), size, sizeOf, func(from, to int, isTooLarge bool) {
		if isTooLarge {
			pieces = append(pieces, s.splitElement(v.Index(from), size, depth, wrap)...)
		} else {
			pieces = append(pieces, piece{value: v.Slice3(from, to, to)})
		}
	})
	return pieces
}

func (s *shape) splitMap(v reflect.Value, size, depth int) (pieces []piece) {
	count := v.Len()
	keys := reflect.MakeSlice(reflect.SliceOf(s.key.typ), count, count)
	elems := reflect.MakeSlice(reflect.SliceOf(s.elem.typ), count, count)
	sizes := make([]int, count)
	for i, entries := 0, v.MapRange(); entries.Next(); i++ {
		key, elem := keys.Index(i), elems.Index(i)
		key.SetIterKey(entries)
		elem.SetIterValue(entries)
		sizes[i] = s.key.sizeUpTo(addressOf(key), size, depth) + s.elem.sizeUpTo(addressOf(elem), size, depth)
	}
	order := s.key.orderByHash(keys)
	sizeOf := func(i int) int { return sizes[order[i]] }
	forEachGroup(count, size, sizeOf, func(from, to int, isTooLarge bool) {
		if isTooLarge {
			pieces = append(pieces, s.splitElement(elems.Index(order[from]), size, depth, func(element reflect.Value) reflect.Value {
				single := reflect.MakeMap(s.typ)
				single.SetMapIndex(keys.Index(order[from]), element)
				return single
			})...)
			return
		}
		group := reflect.MakeMapWithSize(s.typ, to-from)
		for _, i := range order[from:to] {
			group.SetMapIndex(keys.Index(i), elems.Index(i))
		}
		pieces = append(pieces, piece{value: group})
	})
	return pieces
}

// orderByHash returns the indexes of a slice of keys, in an order that depends only on the keys. Sorting a million strings
// themselves takes several times as long, and the node does nothing else meanwhile.
func (s *shape) orderByHash(keys reflect.Value) []int {
	var scratch []byte
	encode := func(i int) []byte {
		scratch = s.appendCBOR(scratch[:0], addressOf(keys.Index(i)), 0, nil)
		return scratch
	}
	hashed := make([]uint64, keys.Len()) // The upper half of each is a key's hash, and the lower one its index.
	for i := range hashed {
		hashed[i] = uint64(crc32.Checksum(encode(i), castagnoli))<<32 | uint64(i)
	}
	slices.Sort(hashed)
	order := make([]int, len(hashed))
	from := 0
	for i := range hashed {
		order[i] = int(hashed[i] & math.MaxUint32)
		if i+1 < len(hashed) && hashed[i+1]>>32 == hashed[i]>>32 {
			continue
		}
		if i > from {
			slices.SortFunc(order[from:i+1], func(a, b int) int {
				first := bytes.Clone(encode(a))
				return bytes.Compare(first, encode(b))
			})
		}
		from = i + 1
	}
	return order
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// join implements Join for one or more pieces.
func (s *shape) join(pieces []piece) reflect.Value {
	if len(pieces) == 1 {
		return pieces[0].value
	}
	whole, length := reflect.New(s.typ).Elem(), 0
	if s.kind == structKind || s.kind == arrayKind {
		s.joinMembers(whole, pieces)
		return whole
	}
	if s.flat && s.kind != stringKind {
		fail("codec: several parts have the same %s", s.typ)
	}
	for _, p := range pieces {
		length += p.value.Len()
	}
	switch s.kind {
	case stringKind:
		text := make([]byte, 0, length)
		for _, p := range pieces {
			text = append(text, p.value.String()...)
		}
		whole.SetString(unsafe.String(unsafe.SliceData(text), length))
	case mapKind:
		whole.Set(reflect.MakeMapWithSize(s.typ, length))
		s.joinElements(whole, pieces)
	default:
		whole.Grow(length)
		s.joinElements(whole, pieces)
	}
	return whole
}

func (s *shape) joinMembers(whole reflect.Value, pieces []piece) {
	for i := range s.memberCount() {
		inner, target := s.member(whole, i)
		var own []piece
		for _, p := range pieces {
			if _, member := s.member(p.value, i); !inner.isEmpty(member) {
				own = append(own, piece{member, p.continued})
			}
		}
		if own == nil { // A decoded part has an empty map where a new value has nil.
			_, member := s.member(pieces[0].value, i)
			own = []piece{{value: member}}
		}
		target.Set(inner.join(own))
	}
}

// joinElements adds the elements of the pieces to a slice or a map.
func (s *shape) joinElements(whole reflect.Value, pieces []piece) {
	for len(pieces) > 0 {
		count := 1
		for count < len(pieces) && pieces[count].continued > 0 {
			count++
		}
		group := pieces[0].value
		if count > 1 {
			group = s.joinElement(pieces[:count])
		}
		pieces = pieces[count:]
		if s.kind != mapKind {
			whole.Set(reflect.AppendSlice(whole, group))
			continue
		}
		entry := s.getScratch()
		for entry.walk.Reset(group); entry.next(); {
			whole.SetMapIndex(entry.key, entry.elem)
		}
		s.putScratch(entry)
	}
}

// joinElement is the inverse of splitElement. It returns a slice or a map with one element.
func (s *shape) joinElement(pieces []piece) reflect.Value {
	var key reflect.Value
	elements := make([]piece, len(pieces))
	for i, p := range pieces {
		if p.value.Len() != 1 {
			fail("codec: a part continues an element of %s, but there are %d", s.typ, p.value.Len())
		}
		elements[i].continued = max(p.continued-1, 0)
		if s.kind == mapKind {
			key = p.value.MapKeys()[0]
			elements[i].value = p.value.MapIndex(key)
		} else {
			elements[i].value = p.value.Index(0)
		}
	}
	if s.kind != mapKind {
		return reflect.Append(reflect.Zero(s.typ), s.elem.join(elements))
	}
	single := reflect.MakeMap(s.typ)
	single.SetMapIndex(key, s.elem.join(elements))
	return single
}
