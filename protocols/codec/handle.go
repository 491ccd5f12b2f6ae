package codec

import "reflect"

// Handle is a reference from a node's state to an object that cannot be copied or encoded, such as
// a running process. The codec skips the object: clones share it, and it is never encoded, compared
// or shown. Two states that differ only in their handles count as equal, so they must behave alike.
type Handle struct{ to any }

// HandleOf returns a reference to the given object that can be stored in a node's state. The codec
// does not copy, encode or compare the object.
func HandleOf(object any) Handle { return Handle{object} }

// Value returns the in-memory Go object that the handle refers to. The object is not serialized
// with the handle, so the result is nil if the handle was decoded from bytes.
func (h Handle) Value() any { return h.to }

// handleType is the reflect.Type of Handle, the reference to an outside object that the codec
// neither copies deeply, nor encodes, nor compares.
var handleType = reflect.TypeFor[Handle]()
