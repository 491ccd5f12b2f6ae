package tree

import (
	"slices"
	"strings"

	"quorumlab/protocols/support/pages"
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

// lookup is what Tree.Nodes holds for a path, and where.
type lookup struct {
	// packed is "" if there is no znode.
	packed string
	hint   pages.Hint
}

// lookUp returns what the tree holds for a path. The search begins at a hint.
func (t *Tree) lookUp(path string, hint pages.Hint) lookup {
	packed, _ := t.Nodes.GetNear(&hint, nodeKey(path))
	return lookup{packed, hint}
}

// lookUpAll looks up count paths.
func (c *txn) lookUpAll(count int, pathAt func(index int) string) []lookup {
	c.sorted = sortPaths(c.sorted, count, pathAt)
	all := make([]lookup, count)
	var last lookup
	for i, p := range c.sorted {
		if i == 0 || p.path != c.sorted[i-1].path {
			last = c.lookUp(p.path, last.hint)
		}
		all[p.index] = last
	}
	return all
}

// partHints holds the lookups of the path of one part of a request, and of its parent. It is zero if they have
// not been done in advance.
type partHints struct {
	path, parentPath string
	own, parent      lookup
}

// locateParts returns a function that gives the hints for the part with an index.
func (c *txn) locateParts(parts []Operation) func(index int) partHints {
	if len(parts) < manyPaths {
		return func(int) partHints { return partHints{} }
	}
	parentAt := func(i int) string {
		if op := parts[i].Op; op == SetData || op == Check || !op.IsWrite() { // These do not look at the parent.
			return ""
		}
		parent, _, _ := splitPath(parts[i].Path)
		return parent
	}
	own := c.lookUpAll(len(parts), func(i int) string { return parts[i].Path })
	parents := c.lookUpAll(len(parts), parentAt)
	return func(i int) partHints { return partHints{parts[i].Path, parentAt(i), own[i], parents[i]} }
}

// lookUpHinted is like lookUp, but uses the hints of the current part. The tree does not change before the commit.
func (c *txn) lookUpHinted(path string) lookup {
	switch {
	case path != "" && path == c.hints.path:
		return c.hints.own
	case path != "" && path == c.hints.parentPath:
		return c.hints.parent
	}
	return c.lookUp(path, c.hints.own.hint)
}
