// Package queue treats a slice as a first-in, first-out queue.
package queue

// DropFirst returns the items without the first, and removes that one from their array, which would keep it in
// memory. A queue that becomes empty keeps its capacity, because usually only one item waits at a time.
func DropFirst[T any](items []T) []T {
	clear(items[:1])
	if len(items) > 1 {
		return items[1:]
	}
	return items[:0]
}
