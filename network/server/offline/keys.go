package offline

import (
	"slices"
	"strings"
)

// CompareKeys returns the differences between two states that have Keys, sorted by key. Difference.Path is the key.
func CompareKeys(a, b State) (all []Difference) {
	for key, before := range a.Keys.Values.All() {
		if after, exists := b.Keys.Values.Get(key); !exists {
			all = append(all, Difference{Path: key, Kind: "removed"})
		} else if after != before {
			all = append(all, Difference{Path: key, Kind: "changed"})
		}
	}
	for key := range b.Keys.Values.All() {
		if _, exists := a.Keys.Values.Get(key); !exists {
			all = append(all, Difference{Path: key, Kind: "added"})
		}
	}
	slices.SortFunc(all, func(x, y Difference) int { return strings.Compare(x.Path, y.Path) })
	return all
}

// ListKeys returns each key of a state that has Keys as a Subtree of its own, sorted by key.
func (s State) ListKeys() []Subtree {
	all := []Subtree{}
	for key, value := range s.Keys.Values.All() {
		all = append(all, Subtree{Path: key, Znodes: 1, Bytes: int64(len(key) + len(value))})
	}
	slices.SortFunc(all, func(x, y Subtree) int { return strings.Compare(x.Path, y.Path) })
	return all
}
