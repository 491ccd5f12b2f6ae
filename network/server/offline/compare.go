package offline

import (
	"maps"
	"math"
	"path"
	"slices"
	"strings"

	"quorumlab/protocols/zookeeper/tree"
)

// A Subtree sums up a znode and all below it.
type Subtree struct {
	// Path is the path of its root.
	Path string `json:"path"`
	// Znodes is the number of its znodes.
	Znodes int `json:"znodes"`
	// Bytes is the size of their paths, data and ACLs.
	Bytes int64 `json:"bytes"`
}

// Subtrees returns the subtrees whose roots are the given path and the znodes at most depth levels below it, sorted by
// path. It returns none if there is no such znode.
func (s State) Subtrees(root string, depth int) []Subtree {
	sums := map[string]*Subtree{}
	depthMax := levelOf(root) + min(depth, math.MaxInt32/2)
	for z := range s.Tree.Znodes() {
		if !tree.IsInSubtree(z.Path, root) {
			continue
		}
		if levelOf(z.Path) <= depthMax {
			sums[z.Path] = &Subtree{Path: z.Path}
		}
		for above := z.Path; ; above = path.Dir(above) {
			if sum := sums[above]; sum != nil {
				sum.Znodes++
				sum.Bytes += int64(z.Size())
			}
			if above == root {
				break
			}
		}
	}
	all := make([]Subtree, 0, len(sums))
	for _, path := range slices.Sorted(maps.Keys(sums)) {
		all = append(all, *sums[path])
	}
	return all
}

// levelOf returns 0 for the root, 1 for its children, and so on.
func levelOf(path string) int { return strings.Count(strings.TrimSuffix(path, "/"), "/") }

// A Difference is a znode that two states do not have alike.
type Difference struct {
	// Path is the znode's path.
	Path string `json:"path"`
	// Kind is "removed" if only the first state has it, "added" if only the second has, and otherwise "changed".
	Kind string `json:"kind"`
	// Fields names what has changed: data, acl, version, owner or czxid.
	Fields []string `json:"fields,omitempty"`
}

// Compare returns the differences between two states at and below root, sorted by path. It leaves out the list of
// servers, and ephemeral znodes if either state is from a backup.
func Compare(a, b State, root string) (all []Difference) {
	isCompared := func(z *tree.Znode) bool {
		return tree.IsInSubtree(z.Path, root) && z.Path != "/zookeeper/config" && (z.Session == 0 || !a.IsBackup && !b.IsBackup)
	}
	for before := range a.Tree.Znodes() {
		after, exists := b.Tree.Znode(before.Path)
		if !isCompared(&before) {
			continue
		} else if !exists || !isCompared(&after) {
			all = append(all, Difference{Path: before.Path, Kind: "removed"})
		} else if fields := differentFields(&before, &after); fields != nil {
			all = append(all, Difference{before.Path, "changed", fields})
		}
	}
	for after := range b.Tree.Znodes() {
		if before, exists := a.Tree.Znode(after.Path); isCompared(&after) && (!exists || !isCompared(&before)) {
			all = append(all, Difference{Path: after.Path, Kind: "added"})
		}
	}
	slices.SortFunc(all, func(x, y Difference) int { return strings.Compare(x.Path, y.Path) })
	return all
}

func differentFields(a, b *tree.Znode) (fields []string) {
	for _, field := range []struct {
		name    string
		differs bool
	}{
		{"data", a.Data != b.Data || a.NoData != b.NoData},
		{"acl", !slices.Equal(a.ACL, b.ACL)},
		{"version", a.Version != b.Version || a.Aversion != b.Aversion},
		{"owner", a.Session != b.Session || a.Container != b.Container || a.TTL != b.TTL},
		{"czxid", a.Czxid != b.Czxid},
	} {
		if field.differs {
			fields = append(fields, field.name)
		}
	}
	return fields
}
