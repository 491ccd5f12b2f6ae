package tree

import (
	"reflect"
	"slices"
	"testing"
)

func TestAbandonedRestoreLeavesTheRootAsItWas(t *testing.T) {
	for name, abandon := range map[string]any{
		"withdrawn":    Withdraw{},
		"invalid part": Load{Backup: "second", Part: 2, Nodes: []Znode{{Path: "/no/parent"}}},
	} {
		tree := New()
		locked := Znode{Path: "/", Data: "mine", Aversion: 1, ACL: []ACL{{Permissions: Read, Identity: anyone}}}
		if err := tree.addZnodes([]Znode{locked}, 0, isBuiltin); err != nil {
			t.Fatal(err)
		}
		before := slices.Collect(tree.Znodes())
		for _, backup := range []string{"first", "second"} {
			tree.Apply(Load{Backup: backup, Part: 1, Nodes: []Znode{{Path: "/"}, {Path: "/a"}}, ProtectsWrites: true})
		}
		joined, err := tree.JoinSnapshot(tree.SplitSnapshot(tree.Snapshot(), 1000))
		if err != nil || tree.Procedure() != Restoring {
			t.Fatal(tree.Procedure(), err)
		}
		tree.Restore(joined)
		tree.Apply(abandon)
		if after := slices.Collect(tree.Znodes()); !reflect.DeepEqual(after, before) || tree.Procedure() != NoProcedure {
			t.Errorf("%s: the tree has %+v, want %+v", name, after, before)
		}
	}
}

func TestDerivedPasswordGivesNoLogin(t *testing.T) {
	tree := New()
	tree.Sessions[1] = Session{Password: "secret", Attachment: 1, Identities: []Identity{{Scheme: "sasl", ID: "ann"}}}
	tree.Apply(Export{Stage: Preparing, ChecksPaths: true})
	tree.Apply(Batch{Entries: []Entry{{Operation: Operation{Op: ReopenSession, Session: 1, Attachment: 1, Password: DerivedPassword(1)}}}})
	if s := tree.Sessions[1]; s.Attachment != 2 || len(s.Identities) > 0 {
		t.Errorf("the session is %+v", s)
	}
}

func TestTakeoverDoesNotReplaceAnUnfinishedRestore(t *testing.T) {
	tree := New()
	tree.Apply(Load{Backup: "backup", Part: 1, ProtectsWrites: true})
	status := tree.Apply(Load{Backup: takeoverPrefix + "1", Part: 1, ProtectsWrites: true}).(LoadStatus)
	if status.Refusal != OtherData || tree.Procedure() != Restoring {
		t.Errorf("the takeover gets %+v", status)
	}
}
