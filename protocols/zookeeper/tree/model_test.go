package tree

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/codec/codectest"
	"quorumlab/protocols/kv"
)

// model is a simple reference implementation of the tree: a map from path to znode.
type model map[string]modelZnode

type modelZnode struct {
	data             string
	version, creates int
	owner            int64
}

func (m model) children(path string) (names []string) {
	for child := range m {
		if name, ok := strings.CutPrefix(child, strings.TrimSuffix(path, "/")+"/"); ok && name != "" && !strings.Contains(name, "/") {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// do executes an operation on the model, and returns its code and the path of the affected znode.
func (m model) do(session int64, o Operation) (Code, string) {
	above := o.Path[:strings.LastIndex(o.Path, "/")]
	if above == "" {
		above = "/"
	}
	path := o.Path
	n, found := m[path]
	parent, grounded := m[above]
	switch {
	case o.Op == Create:
		if !grounded {
			return NoNode, ""
		}
		if o.Flags&2 != 0 {
			path += fmt.Sprintf("%010d", parent.creates)
			_, found = m[path]
		}
		if found {
			return NodeExists, ""
		}
		if parent.owner != 0 {
			return NoChildrenForEphemerals, ""
		}
		n = modelZnode{data: o.Data}
		if o.Flags&1 != 0 {
			n.owner = session
		}
		parent.creates++
		m[path], m[above] = n, parent
		return OK, path
	case !found:
		return NoNode, ""
	case o.Version != -1 && int(o.Version) != n.version:
		return BadVersion, ""
	case o.Op == Delete && len(m.children(path)) > 0:
		return NotEmpty, ""
	case o.Op == Delete:
		delete(m, path)
	case o.Op == SetData:
		n.data = o.Data
		n.version++
		m[path] = n
	}
	return OK, path
}

func drawPath(t *rapid.T) string {
	names := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "a0000000001"}), 1, 3).Draw(t, "names")
	return "/" + strings.Join(names, "/")
}

func drawWrite(t *rapid.T) Operation {
	return Operation{
		Op:   rapid.SampledFrom([]Op{Create, Create, Create, Delete, SetData}).Draw(t, "op"),
		Path: drawPath(t), ACL: everybody, Flags: Flags(rapid.IntRange(0, 3).Draw(t, "flags")),
		Data:    strings.Repeat("d", rapid.SampledFrom([]int{0, 1, 2, 2000}).Draw(t, "data")),
		Version: int32(rapid.IntRange(-1, 1).Draw(t, "version")),
	}
}

// TestModel checks that random operations give the same results and the same final state on a Tree
// as on the model.
func TestModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tree, want := New(), model{"/": {}, "/zookeeper": {}, "/zookeeper/quota": {}, "/zookeeper/config": {}}
		clients := []*client{openSession(tree), openSession(tree), openSession(tree)}
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			i := rapid.IntRange(0, len(clients)-1).Draw(t, "client")
			c := clients[i]
			switch rapid.IntRange(0, 9).Draw(t, "kind") {
			case 0:
				c.do(Operation{Op: CloseSession})
				maps.DeleteFunc(want, func(_ string, n modelZnode) bool { return n.owner == c.session })
				clients[i] = openSession(tree)
			case 1, 2:
				o := multi(rapid.SliceOfN(rapid.Custom(drawWrite), 0, 4).Draw(t, "parts")...)
				then, code := maps.Clone(want), OK
				for _, part := range o.Parts {
					if code == OK {
						code, _ = then.do(c.session, part)
					}
				}
				got := c.do(o)
				if failed := slices.ContainsFunc(got.Result.Parts, func(r Result) bool { return r.Code != OK }); failed != (code != OK) {
					t.Fatalf("%+v gives %s, want %d", o, formatOutcome(got), code)
				}
				if code == OK {
					want = then
				} else if got.Changes != nil {
					t.Fatalf("%+v did nothing, and tells of %v", o, got.Changes)
				}
			default:
				o := drawWrite(t)
				code, path := want.do(c.session, o)
				if got := c.do(o).Result; got.Code != code || o.Op == Create && got.Path != path {
					t.Fatalf("%+v gives %+v, want %d and %s", o, got, code, path)
				}
			}
			compare(t, tree, want)
		}
	})
}

func compare(t *rapid.T, tree *Tree, want model) {
	t.Helper()
	if tree.Nodes.Count != len(want) {
		t.Fatalf("%d nodes, want %d", tree.Nodes.Count, len(want))
	}
	for path, n := range want {
		names := want.children(path)
		got := tree.Read(0, at(GetData, path))
		children := tree.Read(0, at(GetChildren, path)).Children
		if path == "/zookeeper/config" {
			continue
		}
		if got.Code != OK || got.Data != n.data || int(got.Stat.Version) != n.version || got.Stat.EphemeralOwner != n.owner ||
			int(got.Stat.Cversion) != 2*n.creates-len(names) || int(got.Stat.NumChildren) != len(names) || !slices.Equal(children, names) {
			t.Fatalf("%s is %+v with %v, want %+v with %v", path, got, children, n, names)
		}
	}
}

// invariants checks the structural invariants that the package comment lists.
func invariants(t *rapid.T, tree *Tree) {
	t.Helper()
	children, ephemeral := map[string]int32{}, 0
	for key, packed := range tree.Nodes.All() {
		n := unpack(packed)
		if key == "" {
			continue
		}
		above, name, _ := strings.Cut(key, "\x00")
		path := above + "/" + name
		if _, found := tree.node(above); !found {
			t.Fatalf("%q has no parent", path)
		}
		children[normalizeRoot(above)]++
		if n.Owner != 0 {
			ephemeral++
			if _, found := tree.Owned.Get(ownedKey(n.Owner, path)); !found {
				t.Fatalf("%q is not among those that %d owns", path, n.Owner)
			}
		}
		if _, open := tree.Sessions[n.Owner]; n.isEphemeral() && !open {
			t.Fatalf("%q outlives its session %d", path, n.Owner)
		}
	}
	if ephemeral != tree.Owned.Count {
		t.Fatalf("%d nodes have an owner, %d are owned", ephemeral, tree.Owned.Count)
	}
	for path, count := range children {
		if n, _ := tree.node(path); n.Children != count {
			t.Fatalf("%q has %d children, counted %d", path, count, n.Children)
		}
	}
}

// drawInvalidOperation draws an operation with arbitrary fields, which is usually invalid.
func drawInvalidOperation(t *rapid.T, depth int) Operation {
	if rapid.IntRange(0, 9).Draw(t, "anything") == 0 {
		return codectest.Draw(t, reflect.TypeFor[Operation]()).(Operation)
	}
	o := Operation{
		Op: rapid.SampledFrom([]Op{
			Create, Create, CreateStat, CreateContainer, CreateTTL, Delete, Exists, GetData, SetData, GetACL, SetACL,
			GetChildren, GetChildrenStat, Sync, Check, Multi, MultiRead, Authenticate, GetEphemerals, CountChildren, WhoAmI, CloseSession,
			DeleteContainer, CreateSession, ReopenSession, ExpireSession,
		}).Draw(t, "op"),
		Path: rapid.OneOf(rapid.Custom(drawPath), rapid.SampledFrom([]string{
			"", "/", "//", "a", "/zookeeper", quotaRoot, quotaRoot + "/a", quotaRoot + "/a" + limitsNode, quotaRoot + "/a" + statsNode, quotaRoot + statsNode, quotaRoot + limitsNode,
		}), rapid.StringN(0, 5, -1)).Draw(t, "path"),
		Data:       rapid.SampledFrom([]string{"", "x", "count=2,bytes=", "countHardLimit=1", "bytes=9223372036854775807"}).Draw(t, "data"),
		Version:    int32(rapid.IntRange(-2, 2).Draw(t, "version")),
		Flags:      Flags(rapid.IntRange(-1, 7).Draw(t, "flags")),
		TTL:        rapid.SampledFrom([]int64{-1, 0, 1, 5000, maxTTL, 1 << 62}).Draw(t, "ttl"),
		Session:    int64(rapid.IntRange(-1, 9).Draw(t, "session")),
		Attachment: uint64(rapid.IntRange(0, 2).Draw(t, "attachment")),
		ACL: rapid.SliceOfN(rapid.SampledFrom([]ACL{
			{All, anyone},
			{All, anyone},
			{Read, anyone},
			{All, Identity{"auth", ""}},
			{All, Identity{"digest", "a:b"}},
			{All, Identity{"ip", "::/0"}},
			{-1, Identity{"ip", "1.1.1.1/33"}},
			{0, Identity{}},
		}), 0, 2).Draw(t, "acl"),
		Identities: rapid.SliceOfN(rapid.SampledFrom([]Identity{{"digest", "a:b"}, {"ip", "1.1.1.1"}, {"ip", ""}, {superScheme, ""}, {}}), 0, 2).Draw(t, "who"),
	}
	if depth < 2 {
		for range rapid.IntRange(0, 3).Draw(t, "parts") {
			o.Parts = append(o.Parts, drawInvalidOperation(t, depth+1))
		}
	}
	return o
}

func drawBatch(t *rapid.T, tree *Tree) Batch {
	b := Batch{Time: rapid.Int64().Draw(t, "time"), EnforceQuotas: rapid.Bool().Draw(t, "enforce")}
	if rapid.Bool().Draw(t, "soon") {
		b.Time = tree.Time + 1000
	}
	numbers := map[int64]uint64{}
	for range rapid.IntRange(1, 5).Draw(t, "entries") {
		e := Entry{Session: int64(rapid.IntRange(0, 9).Draw(t, "session")), Operation: drawInvalidOperation(t, 0)}
		if s, open := tree.Sessions[e.Session]; open && rapid.IntRange(0, 9).Draw(t, "old") > 0 {
			numbers[e.Session]++
			e.Attachment, e.Number = s.Attachment, s.Number+numbers[e.Session]
		}
		b.Entries = append(b.Entries, e)
	}
	return b
}

// TestInvalidOperations checks that no batch causes a panic or breaks an invariant, and that a
// replica restored from a split snapshot has the same state and outcomes.
func TestInvalidOperations(t *testing.T) {
	c, err := codec.NewCodec(Types())
	if err != nil {
		t.Fatal(err)
	}
	var _ kv.SnapshotSplitter = New()
	rapid.Check(t, func(t *rapid.T) {
		tree, other := New(), New()
		openSession(tree)
		openSession(tree, Identity{"digest", "a:b"})
		for range rapid.IntRange(1, 30).Draw(t, "batches") {
			if rapid.IntRange(0, 9).Draw(t, "restore") == 0 || other.Zxid < tree.Zxid {
				full := tree.Snapshot()
				size := rapid.IntRange(400, 4000).Draw(t, "size")
				parts := tree.SplitSnapshot(full, size)
				for _, part := range parts {
					if bytes := len(c.Canonical(part)); bytes > size {
						t.Fatalf("a part has %d bytes, more than %d", bytes, size)
					}
				}
				united, err := other.JoinSnapshot(parts)
				if err != nil {
					t.Fatal(err)
				}
				if diff := codec.Diff(full, united); len(diff) > 0 {
					t.Fatalf("united: %v", diff)
				}
				other.Restore(united)
			}
			batch := drawBatch(t, tree)
			before := tree.Snapshot()
			kept := c.Canonical(before)
			zxid, time := tree.Zxid, tree.Time
			done := tree.Apply(batch).(Outcomes)
			other.Apply(batch)
			if diff := codec.Diff(tree, other); len(diff) > 0 {
				t.Fatalf("after %+v: %v", batch, diff)
			}
			if string(kept) != string(c.Canonical(before)) {
				t.Fatalf("%+v changed a snapshot", batch)
			}
			if tree.Time < time && time-tree.Time <= maxClockSkew || tree.Zxid != zxid+int64(len(done)) {
				t.Fatalf("%d operations lead from %d at %d to %d at %d", len(done), zxid, time, tree.Zxid, tree.Time)
			}
			invariants(t, tree)
			tree.Read(int64(rapid.IntRange(-1, 9).Draw(t, "reader")), drawInvalidOperation(t, 0))
			tree.DueForDeletion(batch.Time, "")
			if diff := codec.Diff(tree, other); len(diff) > 0 {
				t.Fatalf("a read changed %v", diff)
			}
		}
	})
}

func TestTypesArePlainData(t *testing.T) { codectest.Check(t, Types()) }

func TestJoinSnapshotRefusesInvalidParts(t *testing.T) {
	parts := New().SplitSnapshot(New().Snapshot(), 160)
	for i, parts := range [][]protocols.Record{nil, {"rubbish"}, parts[:1]} {
		if united, err := New().JoinSnapshot(parts); err == nil {
			t.Errorf("%d: %v", i, united)
		}
	}
}

// TestSmallSnapshotPartsCarryData checks that a part size below that of the header does not multiply
// the number of parts, and with it the round trips of a transfer.
func TestSmallSnapshotPartsCarryData(t *testing.T) {
	tree := New()
	tree.Put("/large", string(make([]byte, 2000)))
	if count := len(tree.SplitSnapshot(tree.Snapshot(), 128)); count > 50 {
		t.Errorf("2000 bytes take %d parts of 128 bytes, want at most 50", count)
	}
}
