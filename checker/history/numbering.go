package history

import "encoding/binary"

// vectorInterner numbers vectors from 0; equal ones share a number.
type vectorInterner[T ~int | ~int32] struct {
	vectors [][]T
	index   map[string]int
}

// intern returns a vector's number. The vector is kept: it must not change any more.
func (n *vectorInterner[T]) intern(vector []T) int {
	var name []byte
	for _, element := range vector {
		name = binary.AppendUvarint(name, uint64(element))
	}
	number, known := n.index[string(name)]
	if !known {
		if n.index == nil {
			n.index = map[string]int{}
		}
		number = len(n.vectors)
		n.vectors = append(n.vectors, vector)
		n.index[string(name)] = number
	}
	return number
}
