package codec

import (
	"reflect"
	"unsafe"
)

// Cloning and encoding read memory directly, which takes about half the time of using
// reflect.Value. This file holds everything that they assume about the compiler: the layout of
// interfaces and slices.
//
// The garbage collector must see every pointer. Pointers are therefore never stored as integers,
// and all new memory is allocated through reflection.

// ifaceHeader is the memory layout of an interface value.
type ifaceHeader struct {
	// kind points to the dynamic type or, if the interface has methods, to the method table.
	kind unsafe.Pointer
	// data points to the value, which other interfaces may share and which must not be changed. A
	// value that is a single pointer is stored here directly.
	data unsafe.Pointer
}

// sliceHeader is the memory layout of a slice.
type sliceHeader struct {
	data     unsafe.Pointer // data points to the first element. It is nil only in a nil slice.
	len, cap int
}

// typeAddress returns the address of the runtime's descriptor of t, which is unique to the type.
func typeAddress(t reflect.Type) unsafe.Pointer { return (*ifaceHeader)(unsafe.Pointer(&t)).data }

// typeIn returns the dynamic type of the interface value at p, or nil if that value is nil.
// hasMethods must be true if the interface type has methods, because Go lays out such an interface
// differently from an empty one.
func typeIn(p unsafe.Pointer, hasMethods bool) reflect.Type {
	if hasMethods { // All interfaces with methods have the same layout.
		return reflect.TypeOf(*(*interface{ method() })(p))
	}
	return reflect.TypeOf(*(*any)(p))
}

// memory holds cached facts about the Go type typ, which let the codec access values of that type
// quickly through unsafe pointers.
type memory struct {
	typ reflect.Type
	// pointer is a nil pointer to the type. It is cached because looking up the pointer type takes
	// as long as copying a value.
	pointer any
	// isWord is true if a value is a single pointer, which an interface stores directly. That is so
	// for pointers, maps, and structs and arrays that hold only one of those.
	isWord bool
}

// memoryOf returns the facts about type t that are needed to access its values through unsafe
// pointers.
func memoryOf(t reflect.Type) memory {
	zero := reflect.Zero(t).Interface()
	return memory{
		typ:     t,
		pointer: reflect.Zero(reflect.PointerTo(t)).Interface(),
		isWord:  (*ifaceHeader)(unsafe.Pointer(&zero)).data == nil,
	}
}

// at returns the value at p as a settable reflect.Value. It is a faster reflect.NewAt(m.typ,
// p).Elem().
func (m *memory) at(p unsafe.Pointer) reflect.Value {
	pointer := m.pointer
	(*ifaceHeader)(unsafe.Pointer(&pointer)).data = p
	return reflect.ValueOf(pointer).Elem()
}

// in returns the address of the value that the interface b holds. The value must be of the type
// that m describes.
func (m *memory) in(b *ifaceHeader) unsafe.Pointer {
	if m.isWord {
		return unsafe.Pointer(&b.data)
	}
	return b.data
}

// duplicate returns a pointer to a shallow copy of the value at p.
func (m *memory) duplicate(p unsafe.Pointer) unsafe.Pointer {
	fresh := reflect.New(m.typ)
	fresh.Elem().Set(m.at(p))
	return fresh.UnsafePointer()
}
