package cycles_test

import (
	"math/rand/v2"
	"testing"

	"quorumlab/checker/internal/cycles"
)

// TestCycles compares Components and ShortestPath with all-pairs distances on small random graphs.
func TestCycles(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	self := func(to int) int { return to }
	for range 2000 {
		out := make([][]int, 1+random.IntN(7))
		const far = 100
		var distance [7][7]int // by at least one edge
		for from := range out {
			for to := range out {
				distance[from][to] = far
				if random.IntN(4) == 0 {
					out[from], distance[from][to] = append(out[from], to), 1
				}
			}
		}
		for by := range out {
			for from := range out {
				for to := range out {
					distance[from][to] = min(distance[from][to], distance[from][by]+distance[by][to])
				}
			}
		}
		component := cycles.Components(out, self)
		for from := range out {
			for to := range out {
				there, back := distance[from][to], distance[to][from]
				if together := from == to || max(there, back) < far; (component[from] == component[to]) != together {
					t.Fatalf("%v: %d and %d: components %v", out, from, to, component)
				}
				way := cycles.ShortestPath(out, self, from, func(target int) bool { return target == to })
				if len(way) != there%far {
					t.Fatalf("%v: from %d to %d by %v, want %d edges", out, from, to, way, there)
				}
			}
		}
	}
}
