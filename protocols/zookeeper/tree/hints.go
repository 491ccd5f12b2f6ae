package tree

import (
	"slices"
	"strings"

	"quorumlab/protocols/internal/pages"
)

// A search in a large tree consists of cache misses, unless the previous one was for a nearby path. A
// request with many paths therefore looks for them, and later commits them, in sorted order.

// manyPaths is the number of paths from which a Multi or a MultiRead sorts them.
const manyPaths = 1000

// indexedPath is a path and its position in a list.
type indexedPath struct {
	path  string
	index int
}

// sortPaths returns count paths in sorted order. It overwrites buffer if that has room for them.
func sortPaths(buffer []indexedPath, count int, pathAt func(index int) string) []indexedPath {
	sorted := slices.Grow(buffer[:0], count)[:count]
	for i := range sorted {
		sorted[i] = indexedPath{pathAt(i), i}
	}
	slices.SortFunc(sorted, func(a, b indexedPath) int { return strings.Compare(a.path, b.path) })
	return sorted
}

// hints holds the places of a request's paths in Tree.Nodes. It is nil if they are few.
type hints []pages.Hint

// at returns the hint for the path with the given index.
func (h hints) at(index int) pages.Hint {
	if h == nil {
		return pages.Hint{}
	}
	return h[index]
}

// locate returns the hints for count paths.
func (c *txn) locate(count int, pathAt func(index int) string) hints {
	if count < manyPaths {
		return nil
	}
	c.sorted = sortPaths(c.sorted, count, pathAt)
	found := make(hints, count)
	var hint pages.Hint
	for i, p := range c.sorted {
		if i == 0 || p.path != c.sorted[i-1].path {
			hint = c.Nodes.Locate(nodeKey(p.path))
		}
		found[p.index] = hint
	}
	return found
}

// partHints holds the hints for the path of one part of a request, and for its parent.
type partHints struct {
	path        string
	own, parent pages.Hint
}

// locateParts returns a function that gives the hints for the part with an index.
func (c *txn) locateParts(parts []Operation) func(index int) partHints {
	own := c.locate(len(parts), func(i int) string { return parts[i].Path })
	parents := c.locate(len(parts), func(i int) string {
		if op := parts[i].Op; op == SetData || op == Check || !op.IsWrite() { // These do not look at the parent.
			return ""
		}
		parent, _, _ := splitPath(parts[i].Path)
		return parent
	})
	return func(i int) partHints { return partHints{parts[i].Path, own.at(i), parents.at(i)} }
}

// near returns the better hint for a path.
func (h *partHints) near(path string) pages.Hint {
	if len(path) < len(h.path) {
		return h.parent
	}
	return h.own
}
