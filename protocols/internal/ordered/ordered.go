// Package ordered reads maps so that the result does not depend on Go's random order of iteration.
// It serves code that runs at every step, for which slices.Sorted(maps.Keys(m)) is too slow: that
// allocates several times even for an empty map.
package ordered

import (
	"cmp"
	"slices"
)

// Keys returns the keys of m in increasing order, or nil if there are none.
func Keys[K cmp.Ordered, V any](m map[K]V) []K {
	if len(m) == 0 {
		return nil
	}
	keys := make([]K, 0, len(m))
	for key := range m {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}

// Sum returns the sum of amount(v) over the values v of m. amount must have no side effects.
func Sum[K comparable, V any, N int | int64](m map[K]V, amount func(V) N) (sum N) {
	for _, v := range m {
		sum += amount(v)
	}
	return sum
}

// Bytes returns the total length of the keys and values of m.
func Bytes(m map[string]string) (bytes int) {
	for key, value := range m {
		bytes += len(key) + len(value)
	}
	return bytes
}
