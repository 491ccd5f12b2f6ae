package invariant

import (
	"reflect"

	"quorumlab/protocols"
)

// equal reports whether two values that nodes reported, such as proposed commands, are equal. It
// tries == first, which is fast, and falls back to reflect.DeepEqual if a value contains a slice or
// a map.
func equal(a, b any) (same bool) {
	defer func() {
		if recover() != nil { // == panics on a slice or a map.
			same = reflect.DeepEqual(a, b)
		}
	}()
	return a == b
}

// growTo appends zero values to list until index is valid, and returns the list.
func growTo[T any](list []T, index int32) []T {
	if missing := int(index) + 1 - len(list); missing > 0 {
		list = append(list, make([]T, missing)...)
	}
	return list
}

// requestID identifies a client's request by the client and its sequence number.
type requestID struct {
	client protocols.ClientID
	number uint64
}

// requestOf returns the ID of the client request that a proposed or delivered value represents. The
// client is 0 if the value is not a request.
func requestOf(value any) requestID {
	if v, ok := value.(protocols.ClientRequest); ok {
		client, number := v.Origin()
		return requestID{client, number}
	}
	return requestID{}
}
