package tree

import (
	"fmt"
	"reflect"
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
	c.tree.Apply(BudgetedBatch{Batch: Batch{Entries: []Entry{{Operation: expiry}}}, Budget: DefaultBudget})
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

// TestResultsKeepNoLargeZnode checks that a small result, which may wait for a slow client, shares no memory
// with the large rest of its znode.
func TestResultsKeepNoLargeZnode(t *testing.T) {
	large := strings.Repeat("x", 50_000)
	c := openSession(New())
	c.do(Operation{Op: Create, Path: "/data", Data: large, ACL: []ACL{{Read, anyone}}})
	c.do(Operation{Op: Create, Path: "/acl", Data: "small", ACL: []ACL{{Read, anyone}, {Read, Identity{"sasl", large}}}})
	c.do(Operation{Op: Create, Path: "/" + large, Data: "small", ACL: []ACL{{Read, anyone}}})
	address := func(text string) uintptr { return reflect.ValueOf(text).Pointer() }
	for i, read := range []func() string{
		func() string { return c.do(at(GetACL, "/data")).Result.ACL[0].Identity.ID },
		func() string { return c.do(at(GetACL, "/"+large)).Result.ACL[0].Identity.ID },
		func() string { return c.do(at(GetData, "/acl")).Result.Data },
		func() string { return c.do(at(GetData, "/"+large)).Result.Data },
	} {
		text := read()
		for _, page := range slices.Concat(c.tree.Nodes.Groups...) {
			if address(text)-address(page) < uintptr(len(page)) {
				t.Errorf("result %d keeps %d bytes", i, len(page))
			}
		}
	}
}
