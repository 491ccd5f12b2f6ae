package admin

import (
	"slices"
	"testing"

	"quorumlab/protocols/zookeeper/tree"
)

func TestContainersAreGraftedAgainWithTheirChildren(t *testing.T) {
	b := newGraftBuilder("/a")
	b.add(tree.Znode{Path: "/a"})
	b.add(tree.Znode{Path: "/a/b", Container: true})
	b.add(tree.Znode{Path: "/a/b/c", TTL: 1})
	b.take()
	b.add(tree.Znode{Path: "/a/b/c/x"})
	b.add(tree.Znode{Path: "/a/b/c/y"})
	var paths []string
	for _, z := range b.take().Nodes {
		paths = append(paths, z.Path)
	}
	if want := []string{"/a/b", "/a/b/c", "/a/b/c/x", "/a/b/c/y"}; !slices.Equal(paths, want) {
		t.Errorf("the second graft has %q, want %q", paths, want)
	}
}
