package ordered_test

import (
	"maps"
	"slices"
	"testing"

	"quorumlab/protocols/internal/ordered"
)

func TestKeysAndSum(t *testing.T) {
	m := map[int]int{}
	for i := range 50 {
		if got, want := ordered.Keys(m), slices.Sorted(maps.Keys(m)); !slices.Equal(got, want) || (got == nil) != (want == nil) {
			t.Fatalf("keys %v, want %v", got, want)
		}
		if got := ordered.Sum(m, func(v int) int { return 2 * v }); got != i*(i-1) {
			t.Fatalf("twice the sum of 0 to %d is %d", i-1, got)
		}
		m[i*37%101] = i
	}
}

func BenchmarkKeys(b *testing.B) {
	m := map[int]bool{3: true, 1: true, 2: true}
	for b.Loop() {
		ordered.Keys(m)
	}
}
