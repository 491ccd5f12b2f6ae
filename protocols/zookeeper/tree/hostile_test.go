package tree

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// TestSessionEndsInSteps checks the cost of ending a session whose parents have grown since it created its
// znodes, and that neither further expiries nor a backup leave one of them behind.
func TestSessionEndsInSteps(t *testing.T) {
	const parents, size = 70, 1 << 20
	c := openSession(New())
	data := strings.Repeat("x", size)
	for i := range parents {
		parent := fmt.Sprint("/", i)
		c.do(multi(create(parent, 0), create(parent+"/e", Ephemeral)))
		c.do(Operation{Op: SetData, Path: parent, Data: data, Version: -1})
	}
	plain, backup := New(), New()
	plain.Restore(c.tree.Snapshot())
	if bytes := allocated(func() { c.within(DefaultBudget, Operation{Op: CloseSession}) }); bytes > 64<<20 || len(c.tree.Sessions) > 0 {
		t.Fatalf("the end allocates %d bytes, and leaves %d sessions", bytes, len(c.tree.Sessions))
	}
	backup.Restore(c.tree.Snapshot())
	backup.EndSessions()
	expiry := Operation{Op: ExpireSession, Session: c.session, Attachment: c.attachment}
	c.tree.Apply(BudgetedBatch{Entries: []Entry{{Operation: expiry}}, Budget: DefaultBudget})
	executeAsServer(plain, expiry)
	for name, tree := range map[string]*Tree{"a second step": c.tree, "a backup": backup, "an end without a budget": plain} {
		if tree.Nodes.Count != builtinCount+parents || tree.Owned.Count+tree.EphemeralCount() > 0 {
			t.Errorf("%s leaves %d znodes, %d of them ephemeral", name, tree.Nodes.Count, tree.EphemeralCount())
		}
	}
}

// TestQuotaSearchEnds checks that a request is refused before it has descended through all of a deep
// chain of the quotas' folders.
func TestQuotaSearchEnds(t *testing.T) {
	const budget = DefaultBudget / 10
	c := openSession(New())
	path := ""
	for range 150 {
		path += "/" + strings.Repeat("x", 500)
		c.do(create(path, 0))
		c.do(create(quotaRoot+path, 0))
	}
	if o := c.within(budget, Operation{Op: SetData, Path: path, Version: -1}); o.Result.Code != Throttled || o.Work > budget+budget/4 {
		t.Errorf("the request has the code %d, and costs %d", o.Result.Code, o.Work)
	}
}

// TestResultsKeepLittleMoreThanTheirSize measures the memory of results that wait for a slow client while their
// znode changes. The client port limits it by Result.Size.
func TestResultsKeepLittleMoreThanTheirSize(t *testing.T) {
	const count = 200
	large := strings.Repeat("x", 50_000)
	readable := ACL{Read | Write, anyone}
	c := openSession(New())
	znodes := []Operation{
		{Op: Create, Path: "/data", Data: large, ACL: []ACL{readable}},
		{Op: Create, Path: "/acl", Data: "small", ACL: []ACL{readable, {Read, Identity{"sasl", large}}}},
		{Op: Create, Path: "/masked", Data: "small", ACL: []ACL{readable, {Read, Identity{"digest", "user:" + large}}}},
		{Op: Create, Path: "/" + large, Data: "small", ACL: []ACL{readable}},
		{Op: Create, Path: "/parent", ACL: OpenACL()},
	}
	for _, o := range slices.Concat(znodes, []Operation{create("/parent/"+large[:600], 0)}) {
		c.do(o)
	}
	for i := range 30 {
		c.do(create(fmt.Sprint("/parent/y", i), 0))
	}
	liveBytes := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	for i, znode := range znodes {
		for _, op := range []Op{GetData, GetACL, GetChildren} {
			results := make([]Result, count)
			before := liveBytes()
			for j := range results {
				written := c.do(Operation{Op: SetData, Path: znode.Path, Data: znode.Data, Version: -1}).Result
				if results[j] = c.tree.Read(0, at(op, znode.Path)); written.Failed() || results[j].Failed() {
					t.Fatalf("znode %d: the codes are %d and %d", i, written.Code, results[j].Code)
				}
			}
			if kept := (liveBytes() - before) / count; kept > 2*results[0].Size()+2*maxSharedBytes {
				t.Errorf("znode %d, operation %d: a result of %d bytes keeps %d", i, op, results[0].Size(), kept)
			}
		}
	}
}
