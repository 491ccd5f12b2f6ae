package tree

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// persistentZnodes returns the znodes that a backup of the tree would have.
func persistentZnodes(tree *Tree) []Znode {
	return slices.DeleteFunc(slices.Collect(tree.Znodes()), func(z Znode) bool { return z.Session != 0 })
}

// Whatever has happened since a backup, a graft brings back its subtree and touches nothing else.
func TestGraftRestoresOnlyItsSubtree(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tree := New()
		ann := openSession(tree)
		change := func() {
			for range rapid.IntRange(0, 40).Draw(t, "writes") {
				ann.do(drawWrite(t))
			}
		}
		change()
		backup := persistentZnodes(tree)
		root := rapid.SampledFrom(backup).Draw(t, "root").Path
		backup = slices.DeleteFunc(backup, func(z Znode) bool {
			return isWithin(z.Path, "/zookeeper") || !IsInSubtree(z.Path, root) && !IsInSubtree(root, z.Path)
		})
		change()
		ann.do(Operation{Op: CloseSession})
		before := slices.Collect(tree.Znodes())

		_, result := tree.Graft(Graft{Root: root, Nodes: backup})
		invariants(t, tree)
		for _, want := range backup {
			got, exists := tree.Znode(want.Path)
			if !exists || got.Creates < want.Creates || IsInSubtree(want.Path, root) && (got.Data != want.Data || !slices.Equal(got.ACL, want.ACL)) {
				t.Fatalf("%+v has been restored as %+v, with %+v", want, got, result)
			}
		}
		for _, old := range before {
			got, exists := tree.Znode(old.Path)
			if !exists || got.Version < old.Version || got.Creates < old.Creates || !IsInSubtree(old.Path, root) && got.Data != old.Data {
				t.Fatalf("%+v has become %+v", old, got)
			}
		}
		if outcome, again := tree.Graft(Graft{Root: root, Nodes: backup}); again != (GraftResult{}) || len(outcome.Changes) > 0 {
			t.Fatalf("a second graft gives %+v", again)
		}
	})
}

func TestGraftNotifiesWatchersAndSparesEphemerals(t *testing.T) {
	tree := New()
	ann := openSession(tree)
	for _, path := range []string{"/a", "/a/gone", "/a/taken", "/a/taken/child"} {
		ann.do(create(path, 0))
	}
	backup := persistentZnodes(tree)
	ann.do(multi(at(Delete, "/a/gone"), at(Delete, "/a/taken/child"), at(Delete, "/a/taken"), at(SetData, "/a"), create("/a/taken", Ephemeral)))

	outcome, result := tree.Graft(Graft{Root: "/a", Nodes: backup})
	if want := (GraftResult{Created: 1, Changed: 1, Skipped: 2}); result != want {
		t.Errorf("got %+v, want %+v", result, want)
	}
	var kinds []ChangeKind
	for _, change := range outcome.Changes {
		kinds = append(kinds, change.Kind)
	}
	if want := []ChangeKind{DataChanged, Created, ChildrenChanged}; !slices.Equal(kinds, want) {
		t.Errorf("the changes are %+v", outcome.Changes)
	}
	if z, _ := tree.Znode("/a/taken"); z.Session != ann.session {
		t.Errorf("the ephemeral znode has become %+v", z)
	}
}

func TestGraftedTimeToLiveBeginsAnew(t *testing.T) {
	tree := New()
	tree.Graft(Graft{Root: "/a", Nodes: []Znode{{Path: "/a", TTL: 1000, Mtime: 5}}, Time: 9000})
	if z, _ := tree.Znode("/a"); z.Mtime != 9000 || z.TTL != 1000 {
		t.Errorf("the znode is %+v", z)
	}
}
