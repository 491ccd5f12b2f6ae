package codec

import (
	"reflect"
	"unsafe"
)

// Equal reports whether two values of plain data are equal, as reflect.DeepEqual does. It is
// several times faster for copies of one value, such as a command that passed from node to node,
// because it does not look into the memory that they share. The types need not be registered.
func Equal(a, b any) bool { return isCopy(a, b) || reflect.DeepEqual(a, b) }

// isCopy reports whether a and b have the same type, equal scalars and the same slices. It may
// return false for equal values, but never true for different ones.
func isCopy(a, b any) bool {
	x, y := (*ifaceHeader)(unsafe.Pointer(&a)), (*ifaceHeader)(unsafe.Pointer(&b))
	return x.kind == y.kind && (x.data == y.data || isCopyValue(reflect.ValueOf(a), reflect.ValueOf(b)))
}

// isCopyValue is isCopy for two values that are known to have the same type.
func isCopyValue(a, b reflect.Value) bool {
	switch a.Kind() {
	case reflect.Struct:
		for i := range a.NumField() {
			if !isCopyValue(a.Field(i), b.Field(i)) {
				return false
			}
		}
		return true
	case reflect.Interface:
		return a.CanInterface() && isCopy(a.Interface(), b.Interface())
	case reflect.Slice:
		return a.Len() == b.Len() && a.UnsafePointer() == b.UnsafePointer()
	case reflect.String:
		return a.String() == b.String()
	case reflect.Bool:
		return a.Bool() == b.Bool()
	}
	return a.CanUint() && a.Uint() == b.Uint() || a.CanInt() && a.Int() == b.Int()
}
