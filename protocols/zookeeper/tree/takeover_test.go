package tree

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/support/restore"
)

// sampleZnodes returns znodes of all kinds, each after its parent, and the sessions that they need.
func sampleZnodes() (nodes []Znode, sessions []LoadedSession) {
	for i := range int64(20) {
		parent := fmt.Sprint("/p", i)
		sessions = append(sessions, LoadedSession{ID: i + 1, Password: "secret", Timeout: 4000})
		nodes = append(nodes, Znode{Path: parent, Container: i%2 == 0, Data: strings.Repeat("x", 50*int(i))},
			Znode{Path: parent + "/e", Session: i + 1}, Znode{Path: parent + "/t", TTL: 5, ACL: []ACL{{Permissions: Read, Identity: anyone}}})
	}
	return nodes, sessions
}

// packedParts returns the parts of a draft with the given content.
func packedParts(t *testing.T, nodes []Znode, sessions []LoadedSession, partBytes int) []restore.Part {
	t.Helper()
	draft := NewDraft()
	for _, s := range sessions {
		draft.OpenSession(s)
	}
	const zxid = 1 << 40
	if err := draft.Put(slices.Concat(nodes, []Znode{{Path: "/p0/removed", Session: 1}}, nodes), zxid); err != nil {
		t.Fatal(err)
	}
	if draft.Copy().Remove("/p0") == nil || draft.Remove("/p0/removed") != nil {
		t.Fatal("only a znode without children can be removed")
	}
	return slices.Collect(draft.Parts(restore.Head{ID: takeoverPrefix, Zxid: zxid}, partBytes))
}

func TestTakeoverGivesTheSameTreeAsFormat7(t *testing.T) {
	nodes, sessions := sampleZnodes()
	want := New()
	want.Apply(Load{Backup: "b", Part: 1, Last: true, Zxid: 1 << 40, Nodes: nodes, Sessions: sessions})
	for _, partBytes := range []int{1, 300, 1 << 20} {
		got := New()
		for _, part := range packedParts(t, nodes, sessions, partBytes) {
			if status := got.Apply(part).(restore.Result); status.Refusal != "" || got.ValidateSnapshot(got.Snapshot()) != nil {
				t.Fatalf("part %d: %+v", part.Number, status)
			}
			got.Apply(part)
			got.Restore(got.Snapshot())
		}
		if !maps.Equal(maps.Collect(got.Nodes.All()), maps.Collect(want.Nodes.All())) || !maps.Equal(maps.Collect(got.Owned.All()), maps.Collect(want.Owned.All())) {
			t.Errorf("parts of %d bytes give other znodes", partBytes)
		}
		if got.Nodes.Count != want.Nodes.Count || got.Zxid != want.Zxid || !reflect.DeepEqual(got.Sessions, want.Sessions) || !got.Restoring.IsDone {
			t.Errorf("parts of %d bytes give %d znodes and %d sessions at %#x", partBytes, got.Nodes.Count, len(got.Sessions), got.Zxid)
		}
	}
}

// After a restart, a server reads its copy from another snapshot, in which Pzxid may differ.
func TestPartsDoNotDependOnNumbers(t *testing.T) {
	nodes, sessions := sampleZnodes()
	first := packedParts(t, nodes, sessions, 300)
	for i := range nodes {
		nodes[i].Pzxid = 1 << 40
	}
	mixed := New()
	for i, part := range packedParts(t, nodes, sessions, 300) {
		if i%2 == 0 {
			part = first[i]
		}
		mixed.Apply(part)
	}
	if !mixed.Restoring.IsDone || mixed.Nodes.Count != builtinCount+len(nodes) {
		t.Errorf("%+v with %d znodes", mixed.Restoring, mixed.Nodes.Count)
	}
}

func TestMalformedTakeoverLeavesTheTreeEmpty(t *testing.T) {
	nodes, sessions := sampleZnodes()
	whole := packedParts(t, nodes, sessions, 1<<20)[0]
	withoutSessions, _, _ := strings.Cut(whole.Entries, "\x09"+sessionPrefix)
	malformed := []string{whole.Entries + whole.Entries, withoutSessions}
	for length := range 100 {
		malformed = append(malformed, whole.Entries[:length])
	}
	for i, entries := range malformed {
		got, part := New(), whole
		part.Entries = entries
		if status := got.Apply(part).(restore.Result); status.Refusal != restore.Invalid || got.Nodes.Count != builtinCount || got.Owned.Count != 0 {
			t.Errorf("part %d: %+v with %d znodes", i, status, got.Nodes.Count)
		}
	}
}

func TestSalvageKeepsThePackedPartsAroundAGap(t *testing.T) {
	nodes, sessions := sampleZnodes()
	parts := packedParts(t, nodes, sessions, 300)
	salvaged := New()
	var commands []protocols.Command
	for i, part := range parts {
		if i < len(parts)/2 {
			salvaged.Apply(part) // These are in the snapshot.
		} else {
			commands = append(commands, part)
		}
	}
	commands[1] = nil
	salvaged.ApplyWithGaps(commands, Forecast{})
	children := 0
	for z := range salvaged.Znodes() {
		stat, _ := salvaged.Stat(z.Path)
		children += int(stat.NumChildren)
	}
	if lost := builtinCount + len(nodes) - salvaged.Nodes.Count; lost < 1 || lost > 8 || children != salvaged.Nodes.Count-1 || !salvaged.Restoring.IsDone {
		t.Errorf("%d znodes are lost, and %d of %d are counted as children", lost, children, salvaged.Nodes.Count)
	}
}
