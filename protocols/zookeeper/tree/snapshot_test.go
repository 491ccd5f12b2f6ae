package tree_test

import (
	"strings"
	"testing"

	"quorumlab/protocols/zookeeper/tree"
)

// The size of a snapshot decides how often one is written, and whether the event loop encodes all of it before
// a transfer. A client needs no permission to make the sessions its largest part.
func TestSnapshotSizeCountsAllParts(t *testing.T) {
	const length = 4000
	long := strings.Repeat("x", length)
	withSession, withIndex := tree.New(), tree.New()
	withSession.Sessions[1] = tree.Session{Identities: []tree.Identity{{Scheme: "digest", ID: long}}}
	withIndex.Owned.Set(long, "")
	for part, state := range map[string]*tree.Tree{"session": withSession, "index of owners": withIndex} {
		if size := state.Snapshot().(tree.Snapshot).Size(); size < length {
			t.Errorf("a snapshot whose %s has %d bytes has the size %d", part, length, size)
		}
	}
}
