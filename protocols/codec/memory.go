package codec

import (
	"reflect"
	"unsafe"
)

// Copying and encoding walk over memory as the compiler lays it out, which takes
// little more than half the time of a walk by reflect.Value. This file holds all that
// they assume of it: the words of interfaces and slices.
//
// The collector must know every pointer. Pointers are therefore kept and written as
// pointers, never as numbers, and new memory is made by reflection, which knows where
// in a type they are.

// box is an interface in memory.
type box struct {
	// kind is the type, or in an interface with methods a table that leads to it.
	kind unsafe.Pointer
	// data points to the value, which must not be changed: other boxes may share it. A
	// value that is a single pointer is stored here directly.
	data unsafe.Pointer
}

// sliceHeader is a slice in memory.
type sliceHeader struct {
	data     unsafe.Pointer // where the elements are; nil in a nil slice only
	len, cap int
}

// identity returns what stands for a type in boxes: one address for each.
func identity(t reflect.Type) unsafe.Pointer { return (*box)(unsafe.Pointer(&t)).data }

// typeIn returns the dynamic type of the interface at p, nil if it is empty.
func typeIn(p unsafe.Pointer, hasMethods bool) reflect.Type {
	if hasMethods { // whichever they are, the way to the type is the same
		return reflect.TypeOf(*(*interface{ method() })(p))
	}
	return reflect.TypeOf(*(*any)(p))
}

// memory is what the walks know of a type to handle its values in memory.
type memory struct {
	typ reflect.Type
	// pointer is a nil pointer to the type. Looking up its type each time would take as
	// long as copying a value.
	pointer any
	// isWord: a value is a single pointer, stored directly in boxes: true of pointers,
	// maps, and structs and arrays of just one of these.
	isWord bool
}

func memoryOf(t reflect.Type) memory {
	zero := reflect.Zero(t).Interface()
	return memory{
		typ:     t,
		pointer: reflect.Zero(reflect.PointerTo(t)).Interface(),
		isWord:  (*box)(unsafe.Pointer(&zero)).data == nil,
	}
}

// at returns the value at p, which can be set, as reflect.NewAt(m.typ, p).Elem() does.
func (m *memory) at(p unsafe.Pointer) reflect.Value {
	pointer := m.pointer
	(*box)(unsafe.Pointer(&pointer)).data = p
	return reflect.ValueOf(pointer).Elem()
}

// in returns the address of the value of this type that the box holds.
func (m *memory) in(b *box) unsafe.Pointer {
	if m.isWord {
		return unsafe.Pointer(&b.data)
	}
	return b.data
}

// duplicate returns new memory with a plain copy of the value at p.
func (m *memory) duplicate(p unsafe.Pointer) unsafe.Pointer {
	fresh := reflect.New(m.typ)
	fresh.Elem().Set(m.at(p))
	return fresh.UnsafePointer()
}
