package adapter

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"quorumlab/protocols"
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

// reference identifies the target of a pointer or a map. A struct and its first field have the same
// address, so the type is needed too.
type reference struct {
	address uintptr
	typ     reflect.Type
}

// hashOf returns the hash of all that can be reached from a Server. It is the same in every process.
func (h *memoryHasher) hashOf(server Server) uint64 { return h.hash(reflect.ValueOf(server), nil) }

// hash returns the hash of v. ancestors holds the references that have led to v, to detect cycles.
func (h *memoryHasher) hash(v reflect.Value, ancestors []reference) (sum uint64) {
	if kind := v.Kind(); kind == reflect.Pointer || kind == reflect.Map {
		if v.IsNil() || slices.Contains(sharedTypes, v.Type()) {
			return 0
		}
		target := reference{v.Pointer(), v.Type()}
		if at := slices.Index(ancestors, target); at >= 0 {
			return uint64(1 + at)
		}
		ancestors = append(ancestors, target)
	}
	switch v.Kind() {
	case reflect.Pointer:
		return mix(1, h.hash(v.Elem(), ancestors))
	case reflect.Interface:
		if !v.IsNil() {
			return mix(hashBytes(v.Elem().Type().String()), h.hash(v.Elem(), ancestors))
		}
	case reflect.Struct:
		for _, i := range h.stateFields(v.Type()) {
			sum = mix(sum, h.hash(v.Field(i), ancestors))
		}
	case reflect.Slice, reflect.Array:
		if v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 {
			return hashBytes(v.Bytes())
		}
		for i := range v.Len() {
			sum = mix(sum, h.hash(v.Index(i), ancestors))
		}
	case reflect.Map:
		for entries := v.MapRange(); entries.Next(); { // A sum does not depend on the order.
			sum += mix(h.hash(entries.Key(), ancestors), h.hash(entries.Value(), ancestors))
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
func mix(sum, value uint64) uint64 {
	x := (sum+1)*0x9e3779b97f4a7c15 + value
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// firstDifference returns the path of the first field in which two Servers differ, such as
// "Server.raft.timeout", or "" if they are equal.
func (h *memoryHasher) firstDifference(first, second Server) string {
	var ancestorsA, ancestorsB []reference
	differs := func(a, b reflect.Value) bool { return h.hash(a, ancestorsA) != h.hash(b, ancestorsB) }
	a, b, path := reflect.ValueOf(first), reflect.ValueOf(second), "Server"
	if !differs(a, b) {
		return ""
	}
	for a.IsValid() && b.IsValid() && a.Type() == b.Type() {
		switch a.Kind() {
		case reflect.Pointer:
			targetA, targetB := reference{a.Pointer(), a.Type()}, reference{b.Pointer(), b.Type()}
			if slices.Contains(ancestorsA, targetA) || slices.Contains(ancestorsB, targetB) {
				return path
			}
			a, b, ancestorsA, ancestorsB = a.Elem(), b.Elem(), append(ancestorsA, targetA), append(ancestorsB, targetB)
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
