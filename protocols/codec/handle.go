package codec

import "reflect"

// Handle is a field of plain data that refers to something outside it, such as a running
// program. It is no part of the state: clones share what it refers to, and it is neither
// encoded, compared nor shown. So the other fields must determine everything that the owner
// learns through it.
type Handle struct{ to any }

// HandleOf returns a Handle that refers to a value.
func HandleOf(to any) Handle { return Handle{to} }

// Value returns what the handle refers to; nil if it was decoded.
func (h Handle) Value() any { return h.to }

var handleType = reflect.TypeFor[Handle]()
