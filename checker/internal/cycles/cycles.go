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
func Components[E any](out [][]E, target func(E) int) []int {
	preorder, nextEdge, component := make([]int, len(out)), make([]int, len(out)), make([]int, len(out))
	count, found := 0, 0
	// The path from the first vertex to the current one; the vertices not yet in a
	// component; and those on the path that may be the root of one.
	var path, unassigned, roots []int
	enter := func(at int) {
		count++
		preorder[at] = count
		path, unassigned, roots = append(path, at), append(unassigned, at), append(roots, at)
	}
	for start := range out {
		if preorder[start] == 0 {
			enter(start)
		}
		for len(path) > 0 {
			at := path[len(path)-1]
			if nextEdge[at] < len(out[at]) {
				next := target(out[at][nextEdge[at]])
				nextEdge[at]++
				if preorder[next] == 0 {
					enter(next)
					continue
				}
				for component[next] == 0 && preorder[roots[len(roots)-1]] > preorder[next] {
					roots = roots[:len(roots)-1] // it is in a cycle with what came before it
				}
				continue
			}
			path = path[:len(path)-1]
			if roots[len(roots)-1] != at {
				continue
			}
			roots = roots[:len(roots)-1]
			for found++; component[at] == 0; unassigned = unassigned[:len(unassigned)-1] {
				component[unassigned[len(unassigned)-1]] = found
			}
		}
	}
	return component
}

// ShortestPath returns the edges of a shortest path from a vertex that ends with a wanted edge, or
// nil if there is none. The path may lead back to the vertex, forming a cycle.
func ShortestPath[E any](out [][]E, target func(E) int, from int, isLast func(E) bool) []E {
	type arrival struct {
		from int
		by   E
	}
	arrivals := map[int]arrival{}
	for queue := []int{from}; len(queue) > 0; queue = queue[1:] {
		for _, edge := range out[queue[0]] {
			if isLast(edge) {
				path := []E{edge}
				for at := queue[0]; at != from; at = arrivals[at].from {
					path = append(path, arrivals[at].by)
				}
				slices.Reverse(path)
				return path
			}
			next := target(edge)
			if _, visited := arrivals[next]; !visited {
				arrivals[next] = arrival{queue[0], edge}
				queue = append(queue, next)
			}
		}
	}
	return nil
}
