package tree

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// persistentZnodes returns the znodes that a backup of the tree would have.
func persistentZnodes(tree *Tree) []Znode {
	return slices.DeleteFunc(slices.Collect(tree.Znodes()), func(z Znode) bool { return z.Session != 0 })
}

// Whatever has happened since a backup, a graft of format 7 brings back its subtree and touches nothing else.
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

		_, result := tree.Graft(Graft{Root: root, Nodes: backup, RestoresKinds: true})
		invariants(t, tree)
		for _, want := range backup {
			got, exists := tree.Znode(want.Path)
			if !exists || got.Creates < want.Creates || IsInSubtree(want.Path, root) && (got.Data != want.Data || got.Container != want.Container || got.TTL != want.TTL || !slices.Equal(got.ACL, want.ACL)) {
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

// graftInSteps stages the subtree of a backup, and applies it. It calls between before each step.
func graftInSteps(tree *Tree, root string, backup []Znode, between func()) GraftResult {
	needed := slices.DeleteFunc(slices.Clone(backup), func(z Znode) bool { return !IsNeededFor(z.Path, root) })
	status := tree.Apply(StageGraft{ID: tree.Staged.ID + 1, Root: root, Part: 1, Last: true, Nodes: needed, SparesNewer: true, Choices: Choices{Overwrite: []string{"/"}}}).(GraftStatus)
	for status.Phase == GraftApplying {
		between()
		status = tree.Apply(AdvanceGraft{}).(GraftStatus)
	}
	return status.Result
}

func TestGraftSurvivesSnapshotsAndDeletedContainers(t *testing.T) {
	tree := New()
	backup := []Znode{{Path: "/a"}, {Path: "/a/container", Container: true, Creates: 1}, {Path: "/a/container/child"}}
	for i := range GraftZnodesMax - 2 { // The first step ends with the container.
		backup = append(backup, Znode{Path: fmt.Sprint("/a/before", i)})
	}
	result := graftInSteps(tree, "/a", backup, func() {
		executeAsServer(tree, Operation{Op: DeleteContainer, Path: "/a/container"})
		tree.Apply(Withdraw{})
		joined, err := tree.JoinSnapshot(tree.SplitSnapshot(tree.Snapshot(), 1000))
		if err != nil || tree.ValidateSnapshot(joined) != nil {
			t.Fatal("the snapshot is invalid", err)
		}
		tree.Restore(joined)
	})
	if result != (GraftResult{Created: len(backup) + 1}) || tree.Nodes.Count != builtinCount+len(backup) {
		t.Errorf("the tree has %d znodes after %+v", tree.Nodes.Count, result)
	}
}

func TestGraftRestoresKindsAndQuotas(t *testing.T) {
	tree := New()
	tree.Graft(Graft{Root: "/a", Nodes: []Znode{{Path: "/a"}, {Path: "/a/b", Container: true}, {Path: "/a/b/lease"}, {Path: "/a/b/new"}}})
	const quota = quotaRoot + "/a/b"
	backup := []Znode{{Path: "/a/b"}, {Path: "/a/b/lease", TTL: 5}, {Path: quotaRoot + "/a"}, {Path: quota}}
	backup = append(backup, Znode{Path: quota + limitsNode, Data: "count=9"}, Znode{Path: quota + statsNode, Data: "count=2,bytes=0"})
	for _, want := range []GraftResult{{Created: 4, Changed: 2}, {}} {
		got := graftInSteps(tree, "/a/b", backup, func() {})
		if usage, _ := tree.Znode(quota + statsNode); got != want || usage.Data != "count=3,bytes=0" || tree.Owned.Count != 1 || !tree.HasTTLs() {
			t.Errorf("got %+v, want %+v; the usage is %q, and %d znodes may expire", got, want, usage.Data, tree.Owned.Count)
		}
	}
}

func TestBackupDuringAProcedureIsUsable(t *testing.T) {
	znodes := []Znode{{Path: "/a", Mzxid: 70}}
	for _, command := range []any{StageGraft{ID: 1, Root: "/a", Part: 1, Last: true, Nodes: znodes}, Load{Part: 1, Zxid: 70, Nodes: znodes}} {
		tree := New()
		tree.Apply(command)
		tree.PrepareBackup()
		if z, exists := tree.Znode("/a"); !exists || z.Mzxid > tree.Zxid {
			t.Errorf("after a %T, the backup has the zxid %d and the znode %+v", command, tree.Zxid, z)
		}
	}
}
