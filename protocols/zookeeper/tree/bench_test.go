package tree

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

const million = 1_000_000

// largeTree returns a tree of a million znodes with 100 bytes each, a thousand per parent, created
// out of order.
func largeTree(tb testing.TB) (tree *Tree, ann *client) {
	tree = New()
	ann = openSession(tree)
	data := strings.Repeat("d", 100)
	for i := range million / 1000 {
		ann.do(Operation{Op: Create, Path: fmt.Sprintf("/parent%d", i), ACL: everybody})
	}
	for i := range million {
		i = i * 7919 % million
		if done := ann.do(Operation{Op: Create, Path: place(i), ACL: everybody, Data: data}); done.Result.Code != OK {
			tb.Fatalf("%+v", done)
		}
	}
	return tree, ann
}

func place(i int) string { return fmt.Sprintf("/parent%d/node%d", i%1000, i) }

func heap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

func BenchmarkMillion(b *testing.B) {
	before := heap()
	tree, ann := largeTree(b)
	each := float64(heap()-before) / million
	b.Run("snapshot", func(b *testing.B) {
		for b.Loop() {
			tree.Snapshot()
		}
		b.ReportMetric(each, "B/node")
	})
	i := 0
	next := func() string { i++; return place(i * 104729 % million) }
	b.Run("set", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			ann.do(Operation{Op: SetData, Path: next(), Version: -1, Data: "new"})
		}
	})
	b.Run("create", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			ann.do(Operation{Op: Create, Path: next() + "-", Flags: PersistentSequential, ACL: everybody, Data: "new"})
		}
	})
	b.Run("get", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			tree.Read(ann.session, Operation{Op: GetData, Path: next()})
		}
	})
}

// BenchmarkGetChildren lists 50,000 children.
func BenchmarkGetChildren(b *testing.B) {
	t := New()
	for i := range 50_000 {
		t.Put(fmt.Sprintf("/n%08d", i), "")
	}
	b.ReportAllocs()
	for b.Loop() {
		t.Read(0, Operation{Op: GetChildren, Path: "/"})
	}
}

// largeValueBytes is the size of a value that has a page of its own.
const largeValueBytes = 32 << 10

// largeValueWrite returns a function that replaces a znode's large value.
func largeValueWrite(tb testing.TB) func() {
	ann := openSession(New())
	ann.do(create("/a", 0))
	set := Operation{Op: SetData, Path: "/a", Version: -1, Data: strings.Repeat("x", largeValueBytes)}
	return func() {
		if code := ann.do(set).Result.Code; code != OK {
			tb.Fatal(code)
		}
	}
}

func TestLargeValueIsCopiedOnce(t *testing.T) {
	const writes = 100
	write := largeValueWrite(t)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for range writes {
		write()
	}
	runtime.ReadMemStats(&after)
	if bytes := (after.TotalAlloc - before.TotalAlloc) / writes; bytes >= 2*largeValueBytes {
		t.Errorf("a write of %d bytes allocates %d", largeValueBytes, bytes)
	}
}

func BenchmarkSetLargeValue(b *testing.B) {
	write := largeValueWrite(b)
	b.ReportAllocs()
	for b.Loop() {
		write()
	}
}

// BenchmarkScattered measures the largest requests whose znodes are scattered over a million below a quota.
func BenchmarkScattered(b *testing.B) {
	path := func(i int) string { return fmt.Sprintf("/m/n%07d", i) }
	scatter := func(count int, operation func(path string) Operation) (parts []Operation) {
		for i := range count {
			parts = append(parts, operation(path(i*104729%million)))
		}
		return parts
	}
	ann := openSession(New())
	ann.do(create("/m", 0))
	for i := range million {
		ann.do(Operation{Op: Create, Path: path(i), ACL: everybody, Data: strings.Repeat("d", 20)})
	}
	ann.do(multi(create(quotaRoot+"/m", 0), create(quotaRoot+"/m"+limitsNode, 0), create(quotaRoot+"/m"+statsNode, 0)))
	run := func(name string, o Operation) {
		snapshot := ann.tree.Snapshot()
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				b.StopTimer()
				tree := New()
				tree.Restore(snapshot)
				entry := Entry{Session: ann.session, Attachment: ann.attachment, Number: ann.number + 1, Operation: o, Allowance: DefaultBudget}
				batch := BudgetedBatch{Entries: []Entry{entry}, EnforceQuotas: true, Budget: DefaultBudget}
				b.StartTimer()
				if outcome := tree.Execute(batch, nil)[0]; outcome.Result.Failed() || len(outcome.Changes) == 0 {
					b.Fatal("the request fails, or is deferred")
				}
			}
		})
	}
	run("delete", multi(scatter(37_000, func(path string) Operation { return at(Delete, path) })...))
	run("create", multi(scatter(17_000, func(path string) Operation { return create(path+"c", 0) })...))
	run("set", multi(scatter(32_000, func(path string) Operation { return at(SetData, path) })...))
	ann.do(multi(scatter(100_000, func(path string) Operation { return create(path+"e", Ephemeral) })...))
	run("close", Operation{Op: CloseSession})
}
