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
	for _, build := range split(v, splitOptions{size: max(size, 1), isOrdered: true}) {
		parts = append(parts, build())
	}
	return parts
}

// SplitLazily is like Split, but returns a function for each part that builds it, and divides the entries of a map in any order. So
// the parts of two calls must never be mixed. In return, the call takes only about as long as a shallow copy of v.
func SplitLazily[T any](v T, size int) []func() Part[T] {
	return split(v, splitOptions{size: max(size, 1)})
}

func split[T any](v T, options splitOptions) (parts []func() Part[T]) {
	for _, c := range concreteShape[T]().split(reflect.ValueOf(&v).Elem(), options, 0) {
		parts = append(parts, func() Part[T] { return Part[T]{Value: c.build().Interface().(T), Continued: c.continued} })
	}
	return parts
}

type splitOptions struct {
	size int
	// isOrdered makes the parts of a map independent of the order in which it is iterated.
	isOrdered bool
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

// cut is a piece that has not been built yet.
type cut struct {
	build     func() reflect.Value
	continued int
}

// cutOf returns a cut whose value exists already.
func cutOf(v reflect.Value) cut { return cut{build: func() reflect.Value { return v }} }

// wrapped returns a cut whose value is what wrap makes of that of c.
func (c cut) wrapped(wrap func(reflect.Value) reflect.Value) cut {
	return cut{build: func() reflect.Value { return wrap(c.build()) }, continued: c.continued}
}

// split implements Split for an addressable value.
func (s *shape) split(v reflect.Value, options splitOptions, depth int) (cuts []cut) {
	size := options.size
	if s.sizeUpTo(addressOf(v), size, depth) <= size {
		return []cut{cutOf(v)}
	}
	switch s.kind {
	case stringKind, bytesKind:
		for from := 0; from < v.Len(); from += size {
			cuts = append(cuts, cutOf(v.Slice(from, min(from+size, v.Len()))))
		}
	case structKind, arrayKind:
		cuts = s.splitMembers(v, options, depth)
	case sliceKind:
		cuts = s.splitSlice(v, options, deeper(depth))
	case mapKind:
		cuts = s.splitMap(v, options, deeper(depth))
	}
	if cuts == nil {
		return []cut{cutOf(v)}
	}
	return cuts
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

func (s *shape) splitMembers(v reflect.Value, options splitOptions, depth int) (cuts []cut) {
	var group reflect.Value // It collects adjacent small members.
	room := 0
	for i := range s.memberCount() {
		inner, member := s.member(v, i)
		length := inner.sizeUpTo(addressOf(member), options.size, depth)
		wrap := func(value reflect.Value) reflect.Value {
			whole := reflect.New(s.typ).Elem()
			_, target := s.member(whole, i)
			target.Set(value)
			return whole
		}
		switch {
		case inner.isEmpty(member):
		case length > options.size:
			for _, c := range inner.split(member, options, depth) {
				cuts = append(cuts, c.wrapped(wrap))
			}
			room = 0
		case length > room:
			group = wrap(member)
			cuts = append(cuts, cutOf(group))
			room = options.size - length
		default:
			_, target := s.member(group, i)
			target.Set(member)
			room -= length
		}
	}
	return cuts
}

// isEmpty reports whether a value has the same encoding as the zero value.
func (s *shape) isEmpty(v reflect.Value) bool {
	switch s.kind {
	case handleKind:
		return true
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
func (s *shape) splitElement(element reflect.Value, options splitOptions, depth int, wrap func(reflect.Value) reflect.Value) []cut {
	cuts := s.elem.split(element, options, depth)
	for i := range cuts {
		cuts[i] = cuts[i].wrapped(wrap)
		if i > 0 {
			cuts[i].continued++
		}
	}
	return cuts
}

func (s *shape) splitSlice(v reflect.Value, options splitOptions, depth int) (cuts []cut) {
	sizeOf := func(i int) int { return s.elem.sizeUpTo(addressOf(v.Index(i)), options.size, depth) }
	wrap := func(element reflect.Value) reflect.Value { return reflect.Append(reflect.Zero(s.typ), element) }
	forEachGroup(v.Len(), options.size, sizeOf, func(from, to int, isTooLarge bool) {
		if isTooLarge {
			cuts = append(cuts, s.splitElement(v.Index(from), options, depth, wrap)...)
		} else {
			cuts = append(cuts, cutOf(v.Slice3(from, to, to)))
		}
	})
	return cuts
}

func (s *shape) splitMap(v reflect.Value, options splitOptions, depth int) (cuts []cut) {
	count := v.Len()
	keys := reflect.MakeSlice(reflect.SliceOf(s.key.typ), count, count)
	elems := reflect.MakeSlice(reflect.SliceOf(s.elem.typ), count, count)
	for i, entries := 0, v.MapRange(); entries.Next(); i++ {
		keys.Index(i).SetIterKey(entries)
		elems.Index(i).SetIterValue(entries)
	}
	entry := func(i int) (key, elem reflect.Value) { return keys.Index(i), elems.Index(i) }
	if options.isOrdered {
		order := s.key.orderByHash(keys)
		entry = func(i int) (key, elem reflect.Value) { return keys.Index(order[i]), elems.Index(order[i]) }
	}
	sizeOf := func(i int) int {
		key, elem := entry(i)
		return s.key.sizeUpTo(addressOf(key), options.size, depth) + s.elem.sizeUpTo(addressOf(elem), options.size, depth)
	}
	forEachGroup(count, options.size, sizeOf, func(from, to int, isTooLarge bool) {
		if isTooLarge {
			key, elem := entry(from)
			cuts = append(cuts, s.splitElement(elem, options, depth, func(element reflect.Value) reflect.Value {
				single := reflect.MakeMap(s.typ)
				single.SetMapIndex(key, element)
				return single
			})...)
			return
		}
		cuts = append(cuts, cut{build: func() reflect.Value {
			group := reflect.MakeMapWithSize(s.typ, to-from)
			for i := from; i < to; i++ {
				group.SetMapIndex(entry(i))
			}
			return group
		}})
	})
	return cuts
}

// orderByHash returns the indexes of a slice of keys, in an order that depends only on the keys. Sorting a million strings
// themselves takes several times as long.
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
