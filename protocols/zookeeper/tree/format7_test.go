package tree

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols/codec"
)

// TestLoad checks that a tree loaded in parts looks the same to clients as its source without
// sessions, and that its zxids continue above the source's.
func TestLoad(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		old := New()
		openSession(old)
		openSession(old, Identity{"digest", "a:b"})
		for range rapid.IntRange(0, 20).Draw(t, "batches") {
			old.Apply(drawBatch(t, old))
		}
		executeAsServer(old, Operation{Op: Reconfigure, Data: "server.1=old"})
		old.EndSessions()
		invariants(t, old)
		all := slices.Collect(old.Znodes())
		young := New()
		openSession(young)
		load := Load{Backup: "monday", Zxid: old.Zxid, Time: old.Time}
		for rest := all; !load.Last; {
			n := rapid.IntRange(0, len(rest)).Draw(t, "nodes")
			load.Part++
			load.Nodes, rest = rest[:n], rest[n:]
			load.Last = len(rest) == 0
			for range rapid.IntRange(1, 2).Draw(t, "times") { // whoever gets no answer asks again
				if done := young.Apply(load).(LoadStatus); done != (LoadStatus{Backup: "monday", Parts: load.Part, Done: load.Last}) {
					t.Fatalf("part %d: %+v", load.Part, done)
				}
			}
			invariants(t, young)
			if entered := executeAsServer(young, Operation{Op: CreateSession, Secret: "s"}); (entered.Result.Code == OK) != load.Last {
				t.Fatalf("after part %d, the last: %v, a client gets %+v", load.Part, load.Last, entered)
			}
		}
		young.EndSessions()
		for i := range all {
			if z := &all[i]; z.Path == configPath {
				z.Data, z.NoData, z.Mzxid, z.Mtime = "", false, 0, 0
			}
		}
		if diff := codec.Diff(all, slices.Collect(young.Znodes())); len(diff) > 0 {
			t.Fatalf("%v", diff)
		}
		if young.Zxid <= old.Zxid+zxidsPerCluster/2 || young.Time < old.Time {
			t.Fatalf("%d at %d goes on as %d at %d", old.Zxid, old.Time, young.Zxid, young.Time)
		}
	})
}

// TestLoadRefuses checks that a Load leaves a non-empty tree unchanged, and that an invalid backup
// leaves an empty tree.
func TestLoadRefuses(t *testing.T) {
	tree := New()
	part := func(number int, backup string, nodes ...Znode) Load {
		return Load{Backup: backup, Part: number, Zxid: 9, Nodes: nodes}
	}
	const missing, notEmpty = "the cluster lacks an earlier part of this backup", "the cluster has znodes that are not from this backup"
	a, b := Znode{Path: "/a", Czxid: 9}, Znode{Path: "/a/b"}
	for i, test := range []struct {
		load  Load
		want  string
		nodes int
	}{
		{part(2, "x", a), missing, 4},
		{part(1, "x", b), `the znode "/a/b" has no parent`, 4},
		{part(1, "x", a, a), `the znode "/a" is there twice`, 4},
		{part(1, "x", Znode{Path: "a"}), `the znode "a" has an invalid path, TTL or zxid`, 4},
		{part(1, "x", Znode{Path: "/a", Mzxid: 10}), `the znode "/a" has an invalid path, TTL or zxid`, 4},
		{part(0, "x"), "the backup has an invalid name, part number or zxid", 4},
		{part(1, "x", a), "", 5},
		{part(3, "x", b), missing, 5},
		{part(1, "y", a, b), "", 6}, // nobody has seen what there was of x
		{part(2, "x"), missing, 6},
		{Load{Backup: "y", Part: 2, Last: true}, "", 6},
		{part(3, "y"), notEmpty, 6},
		{part(1, "z"), notEmpty, 6},
		{part(2, "y"), "", 6},
	} {
		if done := tree.Apply(test.load).(LoadStatus); done.Error != test.want || tree.Nodes.Count != test.nodes {
			t.Errorf("%d: %+v and %d nodes, want %q and %d", i, done, tree.Nodes.Count, test.want, test.nodes)
		}
	}
}

// TestMark checks that a Mark captures the tree's state at that time, and that equal trees give
// equal entries.
func TestMark(t *testing.T) {
	entries := func(s Snapshot) (all []string) {
		for key, value := range s.Entries() {
			all = append(all, key, value)
		}
		return all
	}
	tree := New()
	ann := openSession(tree, Identity{"digest", "a:b"})
	ann.do(create("/a", Persistent))
	before := tree.Snapshot().(Snapshot)
	tree.Apply(Mark{Name: "m"})
	ann.do(create("/b", Persistent))
	if tree.Marked.Name != "m" || !reflect.DeepEqual(entries(tree.Marked.Snapshot), entries(before)) {
		t.Errorf("%+v", tree.Marked)
	}
	if slices.Equal(entries(tree.Snapshot().(Snapshot)), entries(before)) {
		t.Error("other trees tell the same")
	}
	const earlierVersion = `1 tree.Session{Password:"secret", Timeout:9000, Attachment:0x1, Number:0x1, Identities:[]tree.Identity{tree.Identity{Scheme:"digest", ID:"a:b"}}}`
	if !slices.Contains(entries(before), earlierVersion) {
		t.Errorf("a server of an earlier version would report a difference: %q", entries(before))
	}
	promised := before
	promised.PromiseEnds = map[int64]int64{1: 2}
	if slices.Equal(entries(promised), entries(before)) {
		t.Error("the entries lack the ends of promised sessions")
	}
	for range maxMarkAge {
		ann.do(at(Sync, "/"))
	}
	if tree.Marked.Name != "" {
		t.Error("the mark is kept for good")
	}
}

func TestCountQuotas(t *testing.T) {
	tree := New()
	nodes := []Znode{{Path: "/a", Data: "123"}, {Path: "/a/b", Data: "4"}, {Path: quotaRoot + "/a"}, {Path: quotaRoot + "/a" + statsNode, Data: "count=9,bytes=9"}, {Path: quotaRoot + statsNode}}
	if done := tree.Apply(Load{Part: 1, Last: true, Nodes: nodes}).(LoadStatus); done.Error != "" {
		t.Fatal(done.Error)
	}
	tree.CountQuotas()
	if n, _ := tree.node(quotaRoot + "/a" + statsNode); n.Data != "count=2,bytes=4" {
		t.Errorf("%+v", n)
	}
}

// A paused server submits a restore after clients have used the tree. An old log has loaded it all the same.
func TestLoadUndoesNoWrite(t *testing.T) {
	for name, operations := range map[string][]Operation{
		"no write":             {at(GetData, "/"), at(Delete, "/absent")},
		"data of the root":     {at(SetData, "/")},
		"list of servers":      {at(SetData, configPath)},
		"deletion":             {create("/a", Persistent), at(Delete, "/a")},
		"deletion of a quota":  {create(quotaRoot+"/a", Persistent), at(Delete, quotaRoot+"/a")},
		"deletion below those": {create(configPath+"/a", Persistent), at(Delete, configPath+"/a")},
	} {
		tree := New()
		c := openSession(tree, Identity{Scheme: "super"})
		for _, o := range operations {
			c.do(o)
		}
		late := Load{Backup: "late", Part: 1, Last: true, Nodes: []Znode{{Path: "/"}, {Path: "/a"}}, ProtectsWrites: true, UndoesNoWrite: true}
		if status := tree.Apply(late).(LoadStatus); status.Done != (name == "no write") {
			t.Errorf("%s: %+v", name, status)
		}
		late.UndoesNoWrite, late.IsOnce = false, true
		if status := tree.Apply(late).(LoadStatus); !status.Done {
			t.Errorf("%s, in an old log: %+v", name, status)
		}
	}
}

func TestLoadKeepsTheACLsThatClientsHaveSet(t *testing.T) {
	own, saved := []ACL{{Permissions: Read, Identity: anyone}}, []ACL{{Permissions: Write, Identity: anyone}}
	builtins := []Znode{{Path: "/", ACL: saved}, {Path: "/zookeeper", ACL: saved}, {Path: configPath, ACL: saved}}
	for _, changed := range builtins {
		tree := New()
		openSession(tree, Identity{Scheme: "super"}).do(Operation{Op: SetACL, Path: changed.Path, Version: -1, ACL: own})
		for _, l := range []Load{{Backup: "given up", Part: 1}, {Backup: "next", Part: 1}, {Backup: "next", Part: 2, Last: true}} {
			l.Nodes, l.ProtectsWrites, l.UndoesNoWrite = builtins, true, true
			tree.Apply(l)
			for _, builtin := range builtins {
				want := saved
				if builtin.Path == changed.Path {
					want = own
				}
				if z, _ := tree.Znode(builtin.Path); !slices.Equal(z.ACL, want) {
					t.Errorf("with an ACL on %s, part %d of %q gives %+v", changed.Path, l.Part, l.Backup, z)
				}
			}
		}
	}
}
