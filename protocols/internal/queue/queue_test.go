package queue_test

import (
	"slices"
	"testing"

	"quorumlab/protocols/internal/queue"
)

func TestDroppedItemsLeaveTheArray(t *testing.T) {
	array := []string{"a", "b"}
	rest := queue.DropFirst(array)
	if !slices.Equal(rest, []string{"b"}) || array[0] != "" {
		t.Errorf("%q is left, in the array %q", rest, array)
	}
	if rest = queue.DropFirst(rest); len(rest) != 0 || cap(rest) != 1 || array[1] != "" {
		t.Errorf("%q is left with the capacity %d, in the array %q", rest, cap(rest), array)
	}
}
