package codec

import "reflect"

// Handle lets a node's state, which the codec copies and encodes, refer to an outside object such
// as a running program. The object is not part of the state: clones share it, and it is not
// encoded, compared or shown. The other fields of the enclosing struct must therefore determine
// everything that is read through the handle.
type Handle struct{ to any }

// HandleOf returns a reference to the given object that can be stored in a node's state. The codec
// does not copy, encode or compare the object.
func HandleOf(object any) Handle { return Handle{object} }

// Value returns the object that the handle refers to, or nil if the handle was decoded from bytes.
func (h Handle) Value() any { return h.to }

// handleType is the reflect.Type of Handle, the reference to an outside object that the codec
// neither copies deeply, nor encodes, nor compares.
var handleType = reflect.TypeFor[Handle]()
