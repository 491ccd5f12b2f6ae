package tree

import (
	"fmt"
	"slices"
	"testing"

	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/pages"
)

// A peer's snapshot with any one byte of its pages changed is either refused or safe to use.
func TestDamagedSnapshotIsRefusedOrHarmless(t *testing.T) {
	original := New()
	c := openSession(original)
	paths := []string{"/a", "/a/b", "/a/bb", "/a/bc", "/ab", "/e1", "/e2"}
	for i, path := range paths {
		flags := Flags(0)
		if i >= 3 {
			flags = Ephemeral
		}
		if outcome := c.do(create(path, flags)); outcome.Result.Failed() {
			t.Fatal(formatOutcome(outcome))
		}
	}
	if err := kv.SnapshotValidator(original).ValidateSnapshot(original.Snapshot()); err != nil {
		t.Fatal(err)
	}
	refused := 0
	try := func(damaged Snapshot, what string) {
		if original.ValidateSnapshot(damaged) != nil {
			refused++
			return
		}
		defer func() {
			if r := recover(); r != nil {
				t.Errorf("%s: %v", what, r)
			}
		}()
		restored := New()
		restored.Restore(damaged)
		same := *c
		same.tree = restored
		for _, path := range append(paths, "/") {
			for _, o := range []Operation{at(GetData, path), at(GetChildren, path), at(SetData, path), create(path+"x", 0), at(Delete, path)} {
				same.do(o)
			}
		}
		same.do(Operation{Op: CloseSession})
	}
	for name, part := range map[string]func(*Snapshot) *pages.Map{
		"znodes": func(s *Snapshot) *pages.Map { return &s.Nodes }, "index": func(s *Snapshot) *pages.Map { return &s.Owned },
	} {
		whole := original.Snapshot().(Snapshot)
		page := part(&whole).Groups[0][0]
		for offset := range len(page) {
			for _, b := range []byte{0, page[offset] - 1, page[offset] + 1, 0xff} {
				damaged := original.Snapshot().(Snapshot)
				group := slices.Clone(part(&damaged).Groups[0])
				group[0] = page[:offset] + string([]byte{b}) + page[offset+1:]
				part(&damaged).Groups[0] = group
				try(damaged, fmt.Sprintf("%s, byte %d is %#x", name, offset, b))
			}
		}
	}
	if refused == 0 {
		t.Error("no snapshot is refused")
	}
}
