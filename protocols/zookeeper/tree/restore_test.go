package tree

import (
	"slices"
	"testing"

	"quorumlab/protocols/support/restore"
)

func TestNothingOfTheEarlierTreeOutlastsARestore(t *testing.T) {
	protected := Znode{Path: "/", ACL: []ACL{{Permissions: Read, Identity: Identity{Scheme: "digest", ID: "owner:x"}}}}
	entries, _ := AppendZnode(nil, &protected)
	first, last := restore.Part{ID: "backup", Number: 1, Entries: string(entries)}, restore.Part{ID: "backup", Number: 2, IsLast: true}
	want, got := New(), New()
	want.Apply(first)
	want.Apply(last)
	outsider := openSession(got)
	for _, part := range []restore.Part{first, last} {
		for _, path := range []string{"/", "/zookeeper", quotaRoot} {
			if outcome := outsider.do(Operation{Op: SetACL, Path: path, Version: -1, ACL: OpenACL()}); outcome.Result.Failed() {
				t.Fatal(outcome)
			}
		}
		got.Apply(part)
	}
	equal := func(a, b Znode) bool { return a.Aversion == b.Aversion && slices.Equal(a.ACL, b.ACL) }
	if znodes := slices.Collect(got.Znodes()); len(got.Sessions) > 0 || !equal(znodes[0], protected) || !slices.EqualFunc(znodes, slices.Collect(want.Znodes()), equal) {
		t.Errorf("the tree has %+v and the sessions %v", znodes, got.Sessions)
	}
}
