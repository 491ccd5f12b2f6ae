package adapter

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// This file reads the memory of a library by reflection, including its unexported fields.

// Field returns a pointer to a field of the struct that root points to, even if the field is
// unexported. path has names separated by dots, and follows pointers. Field is the last resort for a
// library that draws a value from a random source that cannot be replaced: the Server overwrites the
// value before the library uses it. Field panics if there is no such field of type T.
func Field[T any](root any, path string) *T {
	v := reflect.ValueOf(root)
	for name := range strings.SplitSeq(path, ".") {
		for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
			v = v.Elem()
		}
		if v.Kind() != reflect.Struct || !v.FieldByName(name).CanAddr() {
			misuse("%T has no field %s: %q is not found, or is not behind a pointer", root, path, name)
		}
		v = v.FieldByName(name)
	}
	if want := reflect.TypeFor[T](); v.Type() != want {
		misuse("the field %s of %T has the type %v, not %v", path, root, v.Type(), want)
	}
	return (*T)(v.Addr().UnsafePointer())
}

// memoryHasher hashes and compares Servers. It is safe for concurrent use.
type memoryHasher struct {
	// ignored is Library.IgnoredFields.
	ignored []string
	// fields caches the results of stateFields by type.
	fields sync.Map
}

// stateFields returns the indexes of the fields of a struct that hold state.
func (h *memoryHasher) stateFields(t reflect.Type) []int {
	if cached, ok := h.fields.Load(t); ok {
		return cached.([]int)
	}
	var indexes []int
	for i := range t.NumField() {
		field := t.Field(i)
		// Protobuf fills these in when a message is first marshaled.
		isCache := field.Name == "sizeCache" || field.Name == "XXX_sizecache" || strings.HasPrefix(field.Type.PkgPath(), "google.golang.org/protobuf/internal/")
		if !isCache && !slices.Contains(h.ignored, t.Name()+"."+field.Name) {
			indexes = append(indexes, i)
		}
	}
	h.fields.Store(t, indexes)
	return indexes
}

// sharedTypes lists the pointers that lead out of a Server, to memory that others change.
var sharedTypes = []reflect.Type{
	reflect.TypeFor[*Env](), reflect.TypeFor[*protocols.ParameterReader](), reflect.TypeFor[*time.Location](),
}

// reference identifies the target of a pointer, a map or a slice. A struct and its first field have the
// same address, so the type is needed too.
type reference struct {
	address uintptr
	typ     reflect.Type
	// length is the length of a slice, or 0.
	length int
}

// referenceOf returns the target of a pointer, a map or a slice.
func referenceOf(v reflect.Value) reference {
	target := reference{address: v.Pointer(), typ: v.Type()}
	if v.Kind() == reflect.Slice {
		target.length = v.Len()
	}
	return target
}

// hashOf returns the hash of all that can be reached from a Server. It is the same in every process.
func (h *memoryHasher) hashOf(server Server) uint64 { return h.hashBelow(reflect.ValueOf(server), nil) }

// hashBelow returns the hash of v, without following the references that have led to v again.
func (h *memoryHasher) hashBelow(v reflect.Value, ancestors []reference) uint64 {
	t := traversal{hasher: h, hashes: map[reference]uint64{}}
	for _, ancestor := range ancestors {
		t.depth++
		t.hashes[ancestor] = t.depth
	}
	return t.hash(v)
}

// traversal computes one hash. It visits each target once, however many paths lead there.
type traversal struct {
	hasher *memoryHasher
	// hashes holds the hash of each visited target, or its depth while its parts are being hashed.
	hashes map[reference]uint64
	// depth is the number of references that have led to the current value.
	depth uint64
}

// hash returns the hash of v.
func (t *traversal) hash(v reflect.Value) uint64 {
	kind := v.Kind()
	switch {
	case kind != reflect.Pointer && kind != reflect.Map && kind != reflect.Slice:
		return t.hashParts(v)
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		return hashBytes(v.Bytes())
	case v.IsNil() || slices.Contains(sharedTypes, v.Type()):
		return 0
	case kind == reflect.Pointer && v.Elem().Kind() <= reflect.Complex128:
		return t.hashParts(v) // Protobuf values have many pointers to numbers, which are not worth remembering.
	}
	target := referenceOf(v)
	if sum, isVisited := t.hashes[target]; isVisited {
		return sum
	}
	t.depth++
	t.hashes[target] = t.depth
	sum := t.hashParts(v)
	t.depth--
	t.hashes[target] = sum
	return sum
}

// hashParts combines the hashes of the parts of v.
func (t *traversal) hashParts(v reflect.Value) (sum uint64) {
	switch v.Kind() {
	case reflect.Pointer:
		return mix(1, t.hash(v.Elem()))
	case reflect.Interface:
		if !v.IsNil() {
			return mix(hashBytes(v.Elem().Type().String()), t.hash(v.Elem()))
		}
	case reflect.Struct:
		for _, i := range t.hasher.stateFields(v.Type()) {
			sum = mix(sum, t.hash(v.Field(i)))
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			sum = mix(sum, t.hash(v.Index(i)))
		}
	case reflect.Map:
		for _, entry := range t.hasher.sortedEntries(v) { // The sum does not depend on the order of equal keys.
			sum += mix(t.hash(entry.key), t.hash(entry.value))
		}
	default:
		return hashScalar(v)
	}
	return sum
}

// mapEntry is an entry of a map, with the number by which it is sorted.
type mapEntry struct {
	key, value reflect.Value
	order      uint64
}

// sortedEntries returns the entries of a map in an order that is the same in every process. The order
// matters because the hash of a cycle depends on where the traversal enters it.
func (h *memoryHasher) sortedEntries(m reflect.Value) []mapEntry {
	entries := make([]mapEntry, 0, m.Len())
	for key, value := range m.Seq2() {
		entries = append(entries, mapEntry{key, value, h.hashKey(key, true)})
	}
	slices.SortFunc(entries, func(a, b mapEntry) int { return cmp.Compare(a.order, b.order) })
	return entries
}

// hashKey returns a hash of a map's key that follows at most one pointer.
func (h *memoryHasher) hashKey(v reflect.Value, followsPointer bool) (sum uint64) {
	kind := v.Kind()
	switch {
	case kind == reflect.Pointer && followsPointer && !v.IsNil() && !slices.Contains(sharedTypes, v.Type()):
		return h.hashKey(v.Elem(), false)
	case kind == reflect.Interface && !v.IsNil():
		return h.hashKey(v.Elem(), followsPointer)
	case kind == reflect.Struct:
		for _, i := range h.stateFields(v.Type()) {
			sum = mix(sum, h.hashKey(v.Field(i), followsPointer))
		}
	case kind == reflect.Array:
		for i := range v.Len() {
			sum = mix(sum, h.hashKey(v.Index(i), followsPointer))
		}
	default:
		return hashScalar(v)
	}
	return sum
}

// hashScalar returns the hash of a value without parts. Of a function or an address, only whether it
// is nil counts.
func hashScalar(v reflect.Value) uint64 {
	switch {
	case v.IsZero():
		return 0
	case v.CanInt():
		return uint64(v.Int())
	case v.CanUint() && v.Kind() != reflect.Uintptr:
		return v.Uint()
	case v.CanFloat():
		return math.Float64bits(v.Float())
	case v.Kind() == reflect.String:
		return hashBytes(v.String())
	}
	return 1
}

// hashBytes returns the FNV-1a hash of data.
func hashBytes[T string | []byte](data T) uint64 {
	sum := uint64(14695981039346656037)
	for i := range len(data) {
		sum = (sum ^ uint64(data[i])) * 1099511628211
	}
	return sum
}

// mix combines a hash with a further value, using the finalizer of SplitMix64 (Steele, Lea and Flood, 2014).
func mix(sum, value uint64) uint64 { return codec.Mix((sum+1)*0x9e3779b97f4a7c15 + value) }

// firstDifference returns the path of the first field in which two Servers differ, such as
// "Server.raft.timeout", or "" if they are equal.
func (h *memoryHasher) firstDifference(first, second Server) string {
	var ancestorsA, ancestorsB []reference
	differs := func(a, b reflect.Value) bool { return h.hashBelow(a, ancestorsA) != h.hashBelow(b, ancestorsB) }
	a := reflect.ValueOf(first)
	b := reflect.ValueOf(second)
	path := "Server"
	if !differs(a, b) {
		return ""
	}
	for a.IsValid() && b.IsValid() && a.Type() == b.Type() {
		switch a.Kind() {
		case reflect.Pointer:
			targetA, targetB := referenceOf(a), referenceOf(b)
			if slices.Contains(ancestorsA, targetA) || slices.Contains(ancestorsB, targetB) {
				return path
			}
			a = a.Elem()
			b = b.Elem()
			ancestorsA = append(ancestorsA, targetA)
			ancestorsB = append(ancestorsB, targetB)
		case reflect.Interface:
			a, b = a.Elem(), b.Elem()
		case reflect.Struct:
			fields := h.stateFields(a.Type())
			at := slices.IndexFunc(fields, func(i int) bool { return differs(a.Field(i), b.Field(i)) })
			if at < 0 { // The memory has changed meanwhile, so the Servers share it with others.
				return path
			}
			path = fmt.Sprintf("%s.%s", path, a.Type().Field(fields[at]).Name)
			a, b = a.Field(fields[at]), b.Field(fields[at])
		default:
			return path
		}
	}
	return path
}
