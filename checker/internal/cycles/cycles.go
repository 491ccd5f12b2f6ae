// Package cycles finds the cycles of a graph. The graph has the edges from each
// point, and a function tells where an edge ends.
//
// Invariants:
//   - two points have the same component if and only if each can be reached from the other;
//   - a way has the fewest edges that a way can have which ends as is wanted;
//   - equal graphs give equal answers, in time linear in their edges.
package cycles

import "slices"

// Components numbers the strongly connected components, from 1 (Gabow 2000, without
// recursion): only within one can there be a cycle.
func Components[E any](out [][]E, end func(E) int) []int {
	number, looked, component := make([]int, len(out)), make([]int, len(out)), make([]int, len(out))
	count, found := 0, 0
	// The path from the first vertex to the current one; the vertices not yet in a
	// component; and those on the path that may be the root of one.
	var way, open, firsts []int
	enter := func(at int) {
		count++
		number[at] = count
		way, open, firsts = append(way, at), append(open, at), append(firsts, at)
	}
	for start := range out {
		if number[start] == 0 {
			enter(start)
		}
		for len(way) > 0 {
			at := way[len(way)-1]
			if looked[at] < len(out[at]) {
				next := end(out[at][looked[at]])
				looked[at]++
				if number[next] == 0 {
					enter(next)
					continue
				}
				for component[next] == 0 && number[firsts[len(firsts)-1]] > number[next] {
					firsts = firsts[:len(firsts)-1] // it is in a cycle with what came before it
				}
				continue
			}
			way = way[:len(way)-1]
			if firsts[len(firsts)-1] != at {
				continue
			}
			firsts = firsts[:len(firsts)-1]
			for found++; component[at] == 0; open = open[:len(open)-1] {
				component[open[len(open)-1]] = found
			}
		}
	}
	return component
}

// Way returns the edges of a shortest path from a vertex that ends with a wanted edge, or
// nil if there is none. The path may lead back to the vertex, forming a cycle.
func Way[E any](out [][]E, end func(E) int, from int, wanted func(E) bool) []E {
	type arrival struct {
		from int
		by   E
	}
	came := map[int]arrival{}
	for queue := []int{from}; len(queue) > 0; queue = queue[1:] {
		for _, edge := range out[queue[0]] {
			if wanted(edge) {
				way := []E{edge}
				for at := queue[0]; at != from; at = came[at].from {
					way = append(way, came[at].by)
				}
				slices.Reverse(way)
				return way
			}
			next := end(edge)
			if _, been := came[next]; !been {
				came[next] = arrival{queue[0], edge}
				queue = append(queue, next)
			}
		}
	}
	return nil
}
