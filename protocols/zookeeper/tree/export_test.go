package tree

import "testing"

func TestExportAwaitsPasswordsAndThenFreezes(t *testing.T) {
	tree := New()
	ann := openSession(tree)
	ann.within(1000, create("/a", 0))
	derived := DerivedPassword(ann.session)
	expect := func(step Export, stage ExportStage, unprepared int) {
		t.Helper()
		if got := tree.Apply(step).(ExportStatus); got.Stage != stage || got.Unprepared != unprepared {
			t.Fatalf("%+v gives %+v", step, got)
		}
	}
	reopen := func(password string) Result {
		o := Operation{Op: ReopenSession, Session: ann.session, Password: password, Secret: "fresh", Timeout: 9000}
		o.Attachment = tree.Sessions[ann.session].Attachment
		return executeAsServer(tree, o).Result
	}

	expect(Export{Stage: Frozen, Force: true}, NotExporting, 0)
	expect(Export{Stage: Preparing, ChecksPaths: true}, Preparing, 1)
	if reopen("secret"); tree.Sessions[ann.session].Password != derived {
		t.Fatal("the client does not get the password that ZooKeeper expects")
	}
	expect(Export{Stage: Frozen}, Preparing, 1) // The response may have been lost.
	ann.attachment, ann.number = reopen(derived).Attachment, 0
	expect(Export{Stage: Frozen}, Frozen, 0)

	copied := New()
	joined, err := copied.JoinSnapshot(tree.SplitSnapshot(tree.Snapshot(), 100))
	if _, isExtended := joined.(ExtendedSnapshot); !isExtended || err != nil || copied.ValidateSnapshot(joined) != nil {
		t.Fatalf("the snapshot is a %T, %v", joined, err)
	}
	copied.Restore(joined)
	zxid := copied.Zxid
	copied.Apply(Batch{Entries: []Entry{ann.entry(create("/b", 0))}})
	if result := copied.Apply(Graft{Root: "/"}).(GraftResult); !result.IsRefused || copied.Zxid != zxid {
		t.Errorf("a frozen tree has changed: %+v, zxid %d after %d", result, copied.Zxid, zxid)
	}

	expect(Export{Stage: NotExporting}, NotExporting, 0)
	reopen(derived)
	expect(Export{Stage: Preparing, ChecksPaths: true}, Preparing, 1)
	if reopen(derived); !tree.Sessions[ann.session].Accepts("fresh") {
		t.Error("a late request from the first export has ended the password that the client has")
	}
	expect(Export{Stage: NotExporting}, NotExporting, 1)
	reopen("fresh")
	if tree.Sessions[ann.session].Accepts(derived) {
		t.Error("the derived password stays valid after the export has been canceled")
	}
	expect(Export{Stage: Preparing, ChecksPaths: true}, Preparing, 1)
	if reopen(derived); !tree.Sessions[ann.session].Accepts("fresh") {
		t.Error("a request from two exports ago has ended the password that the client has")
	}
}

func TestSessionLimitCanBeChanged(t *testing.T) {
	tree := New()
	tree.Apply(LimitSessions{Max: 1})
	if first, second := openSession(tree), openSession(tree); first.session == 0 || second.session != 0 {
		t.Errorf("the sessions are %d and %d", first.session, second.session)
	}
	if tree.Apply(LimitSessions{}); openSession(tree).session == 0 {
		t.Error("the default has not returned")
	}
}

func TestTreeThatZooKeeperCannotLoadIsNotFrozen(t *testing.T) {
	tree := New()
	tree.Apply(Load{Part: 1, Last: true, Nodes: []Znode{{Path: quotaRoot + "/zookeeper_limits"}}})
	tree.Apply(Export{Stage: Preparing, ChecksPaths: true})
	if got := tree.Apply(Export{Stage: Frozen, ChecksPaths: true}).(ExportStatus); got.Stage != NotExporting {
		t.Errorf("the status is %+v", got)
	}
}
