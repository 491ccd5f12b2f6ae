package invariant

import (
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// equal reports whether two values that nodes reported, such as proposed commands, are equal.
func equal(a, b any) bool { return codec.Equal(a, b) }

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
