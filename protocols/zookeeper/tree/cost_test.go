package tree

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// allocated returns how many bytes a function allocates.
func allocated(do func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	do()
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc - before.TotalAlloc)
}

// TestLargeNodesAreCopiedOnce checks that a request does not copy a large znode once per part.
// Every replica executes each request, also after a restart, so such a request could stall the
// cluster for good.
func TestLargeNodesAreCopiedOnce(t *testing.T) {
	const children, size = 300, 1 << 20
	for _, fails := range []bool{false, true} {
		tree := New()
		c := openSession(tree)
		for _, path := range []string{"/p", "/p/a"} {
			c.do(Operation{Op: Create, Path: path, Data: strings.Repeat("x", size), ACL: everybody})
		}
		var parts []Operation
		for i := range children { // each is next to /p/a
			parts = append(parts, create(fmt.Sprintf("/p/z%d", 999-i), Ephemeral))
		}
		want := Stat{NumChildren: 1 + children, Cversion: 1 + children}
		if fails {
			parts, want = append(parts, at(Delete, "/p")), Stat{NumChildren: 1, Cversion: 1}
		}
		if bytes := allocated(func() { c.do(multi(parts...)) }); bytes > 10*size {
			t.Errorf("the Multi allocates %d bytes", bytes)
		}
		if got, _ := tree.Stat("/p"); got.NumChildren != want.NumChildren || got.Cversion != want.Cversion || got.DataLength != size {
			t.Errorf("the parent is %+v, want %+v", got, want)
		}
		if bytes := allocated(func() { c.do(Operation{Op: CloseSession}) }); bytes > 10*size {
			t.Errorf("the end of the session allocates %d bytes", bytes)
		}
		if got, _ := tree.Stat("/p"); got.NumChildren != 1 {
			t.Errorf("after the session the parent is %+v", got)
		}
	}
}

// TestManyPaths checks that a Multi whose paths are located in advance and committed
// in sorted order has the effect of its parts, and that LastChanges answers in the given order.
func TestManyPaths(t *testing.T) {
	c := openSession(New())
	var paths []string
	var creates, changes []Operation
	for i := range 2 * manyPaths {
		path := fmt.Sprint("/", i*7919%(2*manyPaths))
		paths = append(paths, path+"/b", path+"/a")
		creates = append(creates, create(path, 0), create(path+"/a", 0))
		changes = append(changes, at(Delete, path+"/a"), create(path+"/b", 0), at(SetData, path))
	}
	c.do(multi(creates...))
	outcome := c.do(multi(changes...))
	changed := c.tree.LastChanges(paths)
	for i, path := range paths {
		parentPath, name, _ := splitPath(path)
		parent, _ := c.tree.Stat(parentPath)
		if changed[i].Exists != (name == "b") || parent.Mzxid != outcome.Zxid || parent.Cversion != 3 {
			t.Fatalf("%s has %+v, and its parent %+v", path, changed[i], parent)
		}
	}
}

// TestLongACL checks the size limit of ACLs, towards which duplicate entries do not count.
func TestLongACL(t *testing.T) {
	c := openSession(New())
	for i, test := range []struct {
		entries, different int
		want               Code
	}{{1000, 1000, OK}, {50_000, 10, OK}, {50_000, 50_000, InvalidACL}} {
		o := create(fmt.Sprint("/", i), Persistent)
		o.ACL = make([]ACL, test.entries)
		for j := range o.ACL {
			o.ACL[j] = ACL{Permissions(j % test.different), anyone}
		}
		if got := c.do(o).Result.Code; got != test.want {
			t.Errorf("%+v: %d", test, got)
		}
	}
}

// TestLongACLsMakeNoGarbage checks that storing a znode copies its ACL only once. Garbage that grows with
// the data would let the heap reach twice the size of the tree.
func TestLongACLsMakeNoGarbage(t *testing.T) {
	const count, size = 100, 50_000
	c := openSession(New())
	acl := []ACL{{All, Identity{"sasl", strings.Repeat("x", size)}}}
	var parts []Operation
	for i := range count {
		parts = append(parts, Operation{Op: Create, Path: fmt.Sprint("/", i), ACL: acl})
	}
	if bytes := allocated(func() { c.do(multi(parts...)) }); bytes < count*size || bytes > count*size*3/2 {
		t.Errorf("%d bytes of ACLs allocate %d", count*size, bytes)
	}
}
