// Package cycles finds strongly connected components and shortest paths in directed graphs.
//
// Vertices are numbered from 0. A graph is given as the list of each vertex's outgoing edges, and a
// function that returns the target of an edge. Both algorithms are deterministic and take time
// linear in the size of the graph.
package cycles

import "slices"

// Components returns the number of each vertex's strongly connected component, counted from 1.
// outEdges[v] lists the edges that leave vertex v, and target returns the vertex to which an edge
// leads.
//
// Two vertices have the same number if and only if each can reach the other, so every cycle lies
// within one component. Components uses Gabow's path-based algorithm (2000), without recursion.
func Components[E any](outEdges [][]E, target func(E) int) []int {
	preorder, nextEdge, component := make([]int, len(outEdges)), make([]int, len(outEdges)), make([]int, len(outEdges))
	count, found := 0, 0
	// The path from the first vertex to the current one; the vertices not yet in a
	// component; and those on the path that may be the root of one.
	var path, unassigned, roots []int
	enter := func(at int) {
		count++
		preorder[at] = count
		path, unassigned, roots = append(path, at), append(unassigned, at), append(roots, at)
	}
	for start := range outEdges {
		if preorder[start] == 0 {
			enter(start)
		}
		for len(path) > 0 {
			at := path[len(path)-1]
			if nextEdge[at] < len(outEdges[at]) {
				next := target(outEdges[at][nextEdge[at]])
				nextEdge[at]++
				if preorder[next] == 0 {
					enter(next)
					continue
				}
				for component[next] == 0 && preorder[roots[len(roots)-1]] > preorder[next] {
					roots = roots[:len(roots)-1] // This vertex is on a cycle with an earlier one.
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

// ShortestPath returns the edges of a shortest path that begins at the vertex start and ends with
// an edge for which isLast is true, or nil if there is none. The path may be a cycle. outEdges[v]
// lists the edges that leave vertex v, and target returns the vertex to which an edge leads.
func ShortestPath[E any](outEdges [][]E, target func(E) int, start int, isLast func(E) bool) []E {
	type arrival struct {
		from int
		by   E
	}
	arrivals := map[int]arrival{}
	for queue := []int{start}; len(queue) > 0; queue = queue[1:] {
		for _, edge := range outEdges[queue[0]] {
			if isLast(edge) {
				path := []E{edge}
				for at := queue[0]; at != start; at = arrivals[at].from {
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
