package tree

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

// client is a test's session, which executes operations directly on a tree.
type client struct {
	tree               *Tree
	session            int64
	attachment, number uint64
}

// executeAsServer executes an operation outside any session, and returns its outcome.
func executeAsServer(tree *Tree, o Operation) Outcome {
	return tree.Apply(Batch{Time: tree.Time + 1000, Entries: []Entry{{Operation: o}}}).(Outcomes)[0]
}

func openSession(tree *Tree, identities ...Identity) *client {
	done := executeAsServer(tree, Operation{Op: CreateSession, Secret: "secret", Timeout: 9000, Identities: identities})
	return &client{tree: tree, session: done.Result.Session, attachment: done.Result.Attachment}
}

func (c *client) entry(o Operation) Entry {
	c.number++
	return Entry{Session: c.session, Attachment: c.attachment, Number: c.number, Operation: o}
}

func (c *client) do(o Operation) Outcome {
	if !o.Op.IsWrite() {
		return Outcome{Result: c.tree.Read(c.session, o)}
	}
	outcome := c.tree.Apply(Batch{Time: c.tree.Time + 1000, Entries: []Entry{c.entry(o)}}).(Outcomes)[0]
	if outcome.Needs > 0 { // The client gives up, and its next request takes the number.
		c.number--
	}
	return outcome
}

var everybody = []ACL{{Permissions: All, Identity: anyone}}

func create(path string, flags Flags) Operation {
	return Operation{Op: Create, Path: path, Flags: flags, ACL: everybody, Data: "x"}
}

func createWithACL(path string, permissions Permissions, scheme, id string) Operation {
	return Operation{Op: Create, Path: path, ACL: []ACL{{permissions, Identity{scheme, id}}}}
}

func version(op Op, path string, version int32) Operation {
	return Operation{Op: op, Path: path, Version: version, ACL: everybody}
}

func at(op Op, path string) Operation { return version(op, path, -1) }

func multi(parts ...Operation) Operation { return Operation{Op: Multi, Parts: parts} }

// formatOutcome returns the parts of an outcome that the tests compare, as a string.
func formatOutcome(o Outcome) string {
	var b strings.Builder
	r := o.Result
	if r.Code != OK {
		fmt.Fprintf(&b, " %d", r.Code)
	}
	for _, part := range r.Parts {
		fmt.Fprintf(&b, " [%s]", formatOutcome(Outcome{Result: part}))
	}
	if r.Path != "" {
		b.WriteString(" " + r.Path)
	}
	if r.Children != nil {
		fmt.Fprintf(&b, " %v", r.Children)
	}
	if r.Op == GetData {
		fmt.Fprintf(&b, " %q", r.Data)
	}
	if r.Stat != (Stat{}) {
		fmt.Fprintf(&b, " v%d c%d a%d n%d", r.Stat.Version, r.Stat.Cversion, r.Stat.Aversion, r.Stat.NumChildren)
	}
	if r.Op == CountChildren && r.Code == OK {
		fmt.Fprintf(&b, " %d", r.Count)
	}
	for _, a := range r.ACL {
		fmt.Fprintf(&b, " %d:%s:%s", a.Permissions, a.Identity.Scheme, a.Identity.ID)
	}
	for _, i := range r.Identities {
		fmt.Fprintf(&b, " %s:%s", i.Scheme, i.ID)
	}
	for _, change := range o.Changes {
		fmt.Fprintf(&b, " %s%s", [...]string{"", "+", "-", "=", "*"}[change.Kind], change.Path)
	}
	return strings.TrimSpace(b.String())
}

type step struct {
	client string // ann, bob or root: who is the superuser
	do     Operation
	want   string
}

// semantics holds sequences of operations together with the results that ZooKeeper 3.9.5 gives.
var semantics = map[string][]step{
	"versions": {
		{"ann", create("/a", Persistent), "/a v0 c0 a0 n0 +/a */"},
		{"ann", version(SetData, "/a", 1), "-103"},
		{"ann", version(SetData, "/a", 0), "v1 c0 a0 n0 =/a"},
		{"ann", create("/a/b", Persistent), "/a/b v0 c0 a0 n0 +/a/b */a"},
		{"ann", create("/a/b", Persistent), "-110"},
		{"ann", at(Delete, "/a"), "-111"},
		{"ann", version(Delete, "/a/b", 3), "-103"},
		{"ann", at(Delete, "/a/b"), "-/a/b */a"},
		{"ann", at(Exists, "/a"), "v1 c2 a0 n0"},
		{"ann", version(SetACL, "/a", 0), "v1 c2 a1 n0"},
		{"ann", version(SetACL, "/a", 0), "-103"},
		{"ann", at(Sync, "/nowhere"), "/nowhere"},
	},
	"names": {
		{"ann", create("/s-", PersistentSequential), "/s-0000000000 v0 c0 a0 n0 +/s-0000000000 */"},
		{"ann", at(Delete, "/s-0000000000"), "-/s-0000000000 */"},
		{"ann", create("/", PersistentSequential), "/0000000001 v0 c0 a0 n0 +/0000000001 */"},
		{"ann", create("/é", Persistent), "/é v0 c0 a0 n0 +/é */"},
		{"ann", create("/", Persistent), "-110"},
		{"ann", create("", Persistent), "-8"},
		{"ann", create("a", Persistent), "-8"},
		{"ann", create("/a/", Persistent), "-101"},
		{"ann", create("/é/", Persistent), "-8"},
		{"ann", create("//a", Persistent), "-8"},
		{"ann", create("/..", Persistent), "-8"},
		{"ann", create("/..a", Persistent), "/..a v0 c0 a0 n0 +/..a */"},
		{"ann", create("/\x01", Persistent), "-8"},
		{"ann", create("/\u0085", Persistent), "-8"},
		{"ann", create("/\ue000", Persistent), "-8"},
		{"ann", create("/\U0001f600", Persistent), "-8"},
		{"ann", create("/\xff", Persistent), "-8"},
		{"ann", create("/a", 7), "-8"},
		{"ann", create("/a", WithTTL), "-8"},
		{"ann", at(Exists, "/a\x00"), "-8"},
		{"ann", at(GetData, "/a\x00"), `-101 ""`},
		{"ann", at(GetChildren, ""), "[..a 0000000001 zookeeper é] v0 c4 a0 n4"},
	},
	"what is there from the beginning": {
		{"ann", at(GetChildren, "/"), "[zookeeper] v0 c-1 a0 n1"},
		{"ann", at(GetChildrenStat, "/zookeeper"), "[config quota] v0 c-2 a0 n2"},
		{"ann", at(CountChildren, "/"), "v0 c-1 a0 n1 3"},
		{"ann", at(CountChildren, ""), "v0 c-1 a0 n1 4"},
		{"ann", at(Delete, "/zookeeper/quota"), "-8"},
		{"ann", at(Delete, "/"), "-8"},
		{"ann", at(SetData, "/zookeeper/config"), "-102"},
		{"root", at(SetData, "/zookeeper/config"), "v0 c0 a-1 n0 =/zookeeper/config"},
		{"ann", at(GetACL, "/zookeeper/config"), "v0 c0 a-1 n0 1:world:anyone"},
	},
	"ephemeral nodes": {
		{"ann", create("/b", Ephemeral), "/b v0 c0 a0 n0 +/b */"},
		{"ann", create("/b/c", Persistent), "-108"},
		{"ann", create("/a", EphemeralSequential), "/a0000000001 v0 c0 a0 n0 +/a0000000001 */"},
		{"ann", at(GetEphemerals, "/"), "[/a0000000001 /b]"},
		{"ann", at(GetEphemerals, "/b"), "[/b]"},
		{"bob", at(GetEphemerals, "/"), ""},
		{"ann", at(CloseSession, ""), "-/a0000000001 */ -/b */"},
		{"bob", at(GetChildren, "/"), "[zookeeper] v0 c3 a0 n1"},
		{"ann", at(GetChildren, "/"), "-112"},
		{"ann", create("/a", Persistent), "-112"},
	},
	"a multi": {
		{
			"ann", multi(create("/a", Persistent), version(Check, "/a", 0), create("/a/s", EphemeralSequential), at(Delete, "/a/s0000000000")),
			"[/a v0 c0 a0 n0] [] [/a/s0000000000 v0 c0 a0 n0] [] +/a */ +/a/s0000000000 */a -/a/s0000000000 */a",
		},
		{"ann", multi(create("/b", Ephemeral), at(SetData, "/a"), at(Delete, "/c"), at(Delete, "/a")), "[] [] [-101] [-2]"},
		{"ann", at(GetChildren, "/"), "[a zookeeper] v0 c0 a0 n2"},
		{"ann", at(GetEphemerals, ""), ""},
		{"ann", at(GetData, "/a"), `"x" v0 c2 a0 n0`},
		{"ann", multi(at(GetData, "/a")), "-5"},
		{"ann", multi(create("/b", Persistent), create("/c", WithTTL)), "-5"},
		{"ann", multi(create("/b", Persistent), Operation{Op: CreateTTL, Path: "/c", Flags: WithTTL, ACL: everybody}), "[] [-8]"},
		{"ann", multi(Operation{Op: CreateTTL, Path: "/c", ACL: everybody}, at(Delete, "/c")), "[/c v0 c0 a0 n0] [] +/c */ -/c */"},
		{"ann", multi(), ""},
		{"ann", at(Check, "/a"), "-6"},
		{
			"ann",
			Operation{Op: MultiRead, Parts: []Operation{at(GetData, "/a"), at(GetChildren, "/"), at(GetData, "/b")}},
			`["x" v0 c2 a0 n0] [[a zookeeper] v0 c2 a0 n2] [-101 ""]`,
		},
	},
	"ACLs": {
		{"ann", createWithACL("/a", All, "auth", ""), "/a v0 c0 a0 n0 +/a */"},
		{"ann", at(GetACL, "/a"), "v0 c0 a0 n0 31:digest:ann:hash"},
		{"bob", at(GetACL, "/a"), "-102"},
		{"bob", at(Exists, "/a"), "-102"},
		{"bob", at(CountChildren, "/a"), "-102"},
		{"bob", create("/a/b", Persistent), "-102"},
		{"root", create("/a/b", Persistent), "/a/b v0 c0 a0 n0 +/a/b */a"},
		{"bob", at(Delete, "/a/b"), "-102"},
		{"bob", at(SetData, "/a/b"), "v1 c0 a0 n0 =/a/b"},
		{"bob", createWithACL("/b", All, "auth", ""), "-114"},
		{"bob", createWithACL("/b", All, "world", "nobody"), "-114"},
		{"bob", createWithACL("/b", All, "nosuch", "x"), "-114"},
		{"bob", createWithACL("/b", All, "digest", "bob"), "-114"},
		{"bob", createWithACL("/b", All, "ip", "300.1.1.1"), "-114"},
		{"bob", createWithACL("/b", All, "x509", "CN=bob"), "/b v0 c0 a0 n0 +/b */"},
		{"bob", Operation{Op: Create, Path: "/c"}, "-114"},
		{"bob", createWithACL("/c", All, "ip", "10.1.0.0/16"), "/c v0 c0 a0 n0 +/c */"},
		{"bob", at(SetData, "/c"), "v1 c0 a0 n0 =/c"},
		{"ann", at(SetData, "/c"), "-102"},
		{"bob", Operation{Op: SetACL, Path: "/c", Version: -1, ACL: []ACL{
			{Read, anyone}, {Read, anyone}, {Admin, Identity{"digest", "ann:hash"}},
		}}, "v1 c0 a1 n0"},
		{"ann", at(GetACL, "/c"), "v1 c0 a1 n0 1:world:anyone 16:digest:ann:hash"},
		{"bob", at(GetACL, "/c"), "v1 c0 a1 n0 1:world:anyone 16:digest:ann:x"},
		{"bob", at(SetACL, "/c"), "-102"},
		{"bob", at(WhoAmI, ""), "ip:10.1.2.3"},
		{"bob", Operation{Op: Authenticate, Identities: []Identity{{"digest", "bob:hash"}}}, ""},
		{"bob", Operation{Op: Authenticate}, "-115"},
		{"bob", at(WhoAmI, ""), "ip:10.1.2.3 digest:bob"},
	},
	"quotas": {
		{"ann", create("/q", Persistent), "/q v0 c0 a0 n0 +/q */"},
		{"ann", create(quotaRoot+"/q", Persistent), quotaRoot + "/q v0 c0 a0 n0 +" + quotaRoot + "/q *" + quotaRoot},
		{
			"ann",
			Operation{Op: Create, Path: quotaRoot + "/q" + limitsNode, ACL: everybody, Data: "count=1,bytes=1=;byteHardLimit=4;countHardLimit=3"},
			quotaRoot + "/q" + limitsNode + " v0 c0 a0 n0 +" + quotaRoot + "/q" + limitsNode + " *" + quotaRoot + "/q",
		},
		{"ann", create(quotaRoot+"/q"+statsNode, Persistent), quotaRoot + "/q" + statsNode + " v0 c0 a0 n0 +" + quotaRoot + "/q" + statsNode + " *" + quotaRoot + "/q"},
		{"ann", at(GetData, quotaRoot+"/q"+statsNode), `"count=1,bytes=1" v0 c0 a0 n0`},
		{"ann", create("/q/a", Persistent), "/q/a v0 c0 a0 n0 +/q/a */q"},
		{"ann", create("/q/a/b", Persistent), "/q/a/b v0 c0 a0 n0 +/q/a/b */q/a"},
		{"ann", create("/q/a/c", Persistent), "-125"},
		{"ann", Operation{Op: SetData, Path: "/q/a", Version: -1, Data: "xxx"}, "-125"},
		{"ann", Operation{Op: SetData, Path: "/q/a", Version: -1, Data: "xx"}, "v1 c1 a0 n1 =/q/a"},
		{"ann", at(GetData, quotaRoot+"/q"+statsNode), `"count=3,bytes=4" v0 c0 a0 n0`},
		{"ann", at(Delete, "/q/a/b"), "-/q/a/b */q/a"},
		{"ann", at(GetData, quotaRoot+"/q"+statsNode), `"count=2,bytes=3" v0 c0 a0 n0`},
	},
}

func TestSemantics(t *testing.T) {
	for name, steps := range semantics {
		t.Run(name, func(t *testing.T) {
			tree := New()
			clients := map[string]*client{
				"ann":  openSession(tree, Identity{"digest", "ann:hash"}),
				"bob":  openSession(tree, Identity{"ip", "10.1.2.3"}),
				"root": openSession(tree, Identity{superScheme, ""}),
			}
			for i, s := range steps {
				c := clients[s.client]
				var got Outcome
				if !s.do.Op.IsWrite() {
					got = c.do(s.do)
				} else {
					got = tree.Apply(Batch{Entries: []Entry{c.entry(s.do)}, EnforceQuotas: true}).(Outcomes)[0]
				}
				if formatOutcome(got) != s.want {
					t.Errorf("step %d, %+v:\n got %s\nwant %s", i, s.do, formatOutcome(got), s.want)
				}
			}
		})
	}
}

// TestStat checks the zxids and times in a znode's Stat.
func TestStat(t *testing.T) {
	tree := New()
	ann := openSession(tree)
	ann.do(create("/a", Persistent))                 // zxid 2
	ann.do(create("/a/b", Ephemeral))                // 3
	ann.do(at(SetData, "/a"))                        // 4
	ann.do(at(Delete, "/nowhere"))                   // 5
	ann.do(at(Delete, "/a/b"))                       // 6
	ann.do(create("/e", Ephemeral))                  // 7
	tree.Apply(Batch{Time: 1, Entries: []Entry{{}}}) // 8, and time does not go back
	want := Stat{Czxid: 2, Mzxid: 4, Pzxid: 6, Ctime: 2000, Mtime: 4000, Version: 1, Cversion: 2}
	if got := tree.Read(ann.session, at(Exists, "/a")).Stat; got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	if got := tree.Read(ann.session, at(Exists, "/e")).Stat; got.EphemeralOwner != ann.session || got.DataLength != 1 {
		t.Errorf("%+v of session %d", got, ann.session)
	}
	if tree.Zxid != 8 || tree.Time != 7000 {
		t.Errorf("zxid %d at %d", tree.Zxid, tree.Time)
	}
}

// TestExactlyOnce checks that a session's operations take effect once, in the order of their
// numbers, and only on its current connection.
func TestExactlyOnce(t *testing.T) {
	tree := New()
	ann := openSession(tree)
	first, second := ann.entry(create("/a", PersistentSequential)), ann.entry(create("/a", PersistentSequential))
	done := tree.Apply(Batch{Entries: []Entry{second, first, first, second, first}}).(Outcomes)
	if len(done) != 2 || done[0].Number != 1 || done[0].Result.Path != "/a0000000000" || done[1].Result.Path != "/a0000000001" {
		t.Errorf("%+v", done)
	}
	attach := Operation{Op: ReopenSession, Session: ann.session, Password: "secret", Attachment: ann.attachment, Secret: "new", Timeout: 5}
	for _, test := range []struct {
		change func(*Operation)
		want   Code
	}{
		{func(o *Operation) { o.Password = "guess" }, AuthFailed},
		{func(o *Operation) { o.Session++ }, SessionExpired},
		{func(o *Operation) {}, OK},
		{func(o *Operation) {}, SessionMoved}, // it comes again
	} {
		o := attach
		test.change(&o)
		if got := executeAsServer(tree, o); got.Result.Code != test.want || got.Secret != "new" || (got.ReopenedSession == ann.session) != (test.want == OK) {
			t.Errorf("%+v: %+v", o, got)
		}
	}
	if got := ann.do(create("/b", Persistent)); got.Result.Code != SessionMoved {
		t.Errorf("the old connection: %+v", got)
	}
	anew := &client{tree: tree, session: ann.session, attachment: ann.attachment + 1}
	if got := anew.do(create("/b", Persistent)); got.Result.Code != OK || got.Number != 1 {
		t.Errorf("the new connection: %+v", got)
	}
	expire := Operation{Op: ExpireSession, Session: ann.session, Attachment: ann.attachment}
	if got := executeAsServer(tree, expire); got.Result.Code != SessionMoved || got.ClosedSessions != nil {
		t.Errorf("expired though it was attached: %+v", got)
	}
	expire.Attachment++
	if got := executeAsServer(tree, expire); got.Result.Code != OK || !reflect.DeepEqual(got.ClosedSessions, []int64{ann.session}) || len(tree.Sessions) != 0 {
		t.Errorf("%+v", got)
	}
}

// TestServerOperationsAreSeparate checks that a session cannot execute a server's operations, nor a
// server a session's.
func TestServerOperationsAreSeparate(t *testing.T) {
	tree := New()
	ann := openSession(tree)
	for _, op := range []Op{CreateSession, ReopenSession, ExpireSession, DeleteContainer, 77} {
		if got := ann.do(Operation{Op: op, Session: ann.session, Password: "secret", Attachment: 1}); got.Result.Code != Unimplemented {
			t.Errorf("%d: %+v", op, got)
		}
	}
	if got := executeAsServer(tree, create("/a", Persistent)); got.Result.Code != SessionExpired {
		t.Errorf("%+v", got)
	}
}

// TestDueForDeletion checks that a container is due once its last child is deleted, and a TTL znode
// once its time has passed.
func TestDueForDeletion(t *testing.T) {
	tree := New()
	ann := openSession(tree)
	for _, o := range []Operation{
		{Op: CreateContainer, Path: "/new", Flags: Container, ACL: everybody},
		multi(create("/used", Container)),
		create("/used/a", Persistent),
		{Op: CreateTTL, Path: "/t", Flags: SequentialWithTTL, TTL: 5000, ACL: everybody}, // at 5000
		create("/stays", Container),
	} {
		if got := ann.do(o); got.Result.Code != OK {
			t.Fatalf("%+v: %+v", o, got)
		}
	}
	for _, ttl := range []int64{0, -1, maxTTL + 1} {
		if got := ann.do(Operation{Op: CreateTTL, Path: "/x", Flags: WithTTL, TTL: ttl, ACL: everybody}); got.Result.Code != BadArguments {
			t.Errorf("a TTL of %d: %+v", ttl, got)
		}
	}
	if due, _ := tree.DueForDeletion(10_000, ""); due != nil {
		t.Errorf("too early: %v", due)
	}
	for path, want := range map[string]Code{"/new": BadVersion, "/used": NotEmpty, "/stays": BadVersion, "/": NotEmpty, "/no": NoNode} {
		if got := executeAsServer(tree, at(DeleteContainer, path)); got.Result.Code != want {
			t.Errorf("%s: %+v", path, got)
		}
	}
	ann.do(at(Delete, "/used/a"))
	due, _ := tree.DueForDeletion(10_001, "")
	if !reflect.DeepEqual(due, []string{"/used", "/t0000000002"}) {
		t.Errorf("due: %v", due)
	}
	for _, path := range due {
		if got := executeAsServer(tree, at(DeleteContainer, path)); formatOutcome(got) != "-"+path+" */" {
			t.Errorf("%s: %+v", path, got)
		}
	}
	if left, _ := tree.DueForDeletion(1<<60, ""); left != nil {
		t.Errorf("left: %v", left)
	}
}

// TestChangesHaveACLs checks that only clients that may read a znode are notified of its changes, including
// its deletion.
func TestChangesHaveACLs(t *testing.T) {
	tree := New()
	owner, other := []Identity{{"digest", "ann:hash"}}, []Identity{{"ip", "::1"}}
	ann := openSession(tree, owner...)
	ann.do(createWithACL("/a", All, "auth", ""))
	for _, change := range ann.do(at(Delete, "/a")).Changes {
		ownerSees, _ := change.ACL.Allows(Read, owner)
		otherSees, _ := change.ACL.Allows(Read, other)
		if !ownerSees || otherSees != (change.Path == "/") {
			t.Errorf("%+v", change)
		}
	}
}

// TestCornersOfZooKeeper checks rare cases whose results are taken from ZooKeeper's source.
func TestCornersOfZooKeeper(t *testing.T) {
	tree := New()
	super := openSession(tree, Identity{superScheme, ""})
	super.do(create("/a", Ephemeral))
	for prefix, want := range map[string]int{" / ": 1, "\x01": 1, "\u00a0": 0} {
		if got := super.do(at(GetEphemerals, prefix)).Result.Children; len(got) != want {
			t.Errorf("the prefix %q gives %v", prefix, got)
		}
	}
	for id, want := range map[string]Code{"ann:hash:": OK, "ann:": InvalidACL, "ann::hash": InvalidACL} {
		if got := super.do(createWithACL("/b", All, "digest", id)).Result.Code; got != want {
			t.Errorf("the digest %q gives %v, want %v", id, got, want)
		}
	}
	super.do(Operation{Op: SetData, Path: configPath, Version: -1, NoData: true})
	executeAsServer(tree, Operation{Op: Reconfigure})
	if got := super.do(at(GetData, configPath)).Result; got.Stat.Version != -1 || got.NoData {
		t.Errorf("the configuration is %+v", got)
	}
}
