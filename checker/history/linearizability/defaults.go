package linearizability

import (
	"hash/maphash"
	"reflect"
	"sync"
	"unsafe"
)

// stateFunctions returns a model's Equal and Hash, or their defaults, for pointers to states.
func stateFunctions[S any](givenEqual func(a, b S) bool, givenHash func(S) uint64) (equal func(a, b *S) bool, hash func(*S) uint64) {
	equal, hash = func(a, b *S) bool { return reflect.DeepEqual(a, b) }, func(*S) uint64 { return 0 }
	switch t, seed := reflect.TypeFor[S](), maphash.MakeSeed(); {
	case givenEqual != nil:
		equal = func(a, b *S) bool { return givenEqual(*a, *b) }
	case isPlainValue(t):
		zero := any(*new(S))
		equal = func(a, b *S) bool { return view(zero, a) == view(zero, b) }
		hash = func(state *S) uint64 { return maphash.Comparable(seed, view(zero, state)) }
	case t.Kind() == reflect.Interface:
		var types plainTypes
		equal = func(a, b *S) bool {
			if types.holdsPlainValue(*a) {
				return any(*a) == any(*b)
			}
			return reflect.DeepEqual(*a, *b)
		}
		hash = func(state *S) uint64 {
			if types.holdsPlainValue(*state) {
				return maphash.Comparable[any](seed, *state)
			}
			return 0
		}
	}
	if givenHash != nil {
		hash = func(state *S) uint64 { return givenHash(*state) }
	}
	return equal, hash
}

// plainTypes remembers the results of isPlainValue.
type plainTypes struct{ known sync.Map }

func (p *plainTypes) holdsPlainValue(value any) bool {
	t := reflect.TypeOf(value)
	if t == nil || t.Kind() != reflect.Array && t.Kind() != reflect.Struct {
		return t == nil || isPlainValue(t)
	}
	isPlain, ok := p.known.Load(t)
	if !ok {
		isPlain, _ = p.known.LoadOrStore(t, isPlainValue(t))
	}
	return isPlain.(bool)
}

// view returns any(*value) without the copy, which for a large state takes longer than a step.
// template must hold a T, and T must be a plain value: an interface then holds its type and its address.
func view[T any](template any, value *T) any {
	(*[2]unsafe.Pointer)(unsafe.Pointer(&template))[1] = unsafe.Pointer(value)
	return template
}

// isCopy reports whether two values have the same bits. They are then equal, however much they refer to.
func isCopy[T any](a, b *T) bool {
	bytesOf := func(value *T) string { return unsafe.String((*byte)(unsafe.Pointer(value)), unsafe.Sizeof(*value)) }
	return bytesOf(a) == bytesOf(b)
}

// isPlainValue reports whether values of type t refer to nothing that can change.
func isPlainValue(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Array:
		return isPlainValue(t.Elem())
	case reflect.Struct:
		for field := range t.Fields() {
			if !isPlainValue(field.Type) {
				return false
			}
		}
		return true
	}
	return t.Kind() == reflect.String || t.Kind() <= reflect.Complex128 // Booleans and numbers come first.
}

// sizeOf is about t.Size(), but the same on every machine.
func sizeOf(t reflect.Type) (bytes int) {
	switch t.Kind() {
	case reflect.Array:
		return t.Len() * sizeOf(t.Elem())
	case reflect.Struct:
		for field := range t.Fields() {
			bytes += sizeOf(field.Type)
		}
		return bytes
	case reflect.String, reflect.Slice, reflect.Interface:
		return 16
	case reflect.Int, reflect.Uint, reflect.Uintptr, reflect.Pointer, reflect.UnsafePointer, reflect.Map, reflect.Chan, reflect.Func:
		return 8
	}
	return int(t.Size())
}
