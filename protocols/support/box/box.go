// Package box converts structs to interface values without an allocation for each.
//
// Go stores a struct in an interface by copying it to the heap. A simulation does that with every
// event and every effect, which took a tenth of its time. An [Allocator] takes the memory for many
// such copies from the heap at once. The memory is never reused, so the results behave like any
// other interface values and may be kept. A value that is kept holds on to its whole block.
package box

import (
	"reflect"
	"unsafe"
)

// maxBlockLength is the largest number of values that share one allocation.
const maxBlockLength = 64

// Allocator converts values of the struct type T to the interface type I, which T must implement.
// The zero value is ready for use. An Allocator must not be copied, and is not safe for concurrent
// use.
type Allocator[I, T any] struct {
	// block is the latest allocation. Its first `used` elements have been given out.
	block []T
	used  int
	// template is an interface value with the dynamic type T.
	template I
}

// header is the memory layout of an interface value.
type header struct {
	// kind points to the dynamic type or, if the interface has methods, to the method table.
	kind unsafe.Pointer
	// data points to the value.
	data unsafe.Pointer
}

// New returns the same as the conversion I(value). It panics if T is no larger than a pointer and
// holds one, because Go stores such a value in the interface itself.
//
// New is not a method, because the compiler translates the methods of a generic type again in every
// package that can reach the type, and nearly all packages reach this one.
func New[I, T any](a *Allocator[I, T], value T) I {
	if a.used == len(a.block) {
		allocate(a)
	}
	stored := &a.block[a.used]
	*stored = value
	a.used++
	result := a.template
	(*header)(unsafe.Pointer(&result)).data = unsafe.Pointer(stored)
	return result
}

// allocate starts a new block. The first blocks are small, so that a short run wastes little.
func allocate[I, T any](a *Allocator[I, T]) {
	if a.block == nil {
		var zero T
		a.template = any(zero).(I)
		if (*header)(unsafe.Pointer(&a.template)).data == nil {
			panic("box: an interface holds a value of type " + reflect.TypeFor[T]().String() + " without an allocation")
		}
	}
	a.block, a.used = make([]T, min(2*len(a.block)+2, maxBlockLength)), 0
}
