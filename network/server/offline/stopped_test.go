package offline

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/zab"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// With a damaged value the newer /app would be a conflict, /app/child would not return, and its name would be free.
func TestRescueHasNoWriteThatWasRefusedAfterAnUndo(t *testing.T) {
	for name, occurrence := range map[string]int{"the client's": 1, "the undo's": 2} {
		h := newHistory(t)
		h.writes = append(h.writes, protocols.SetLabel{Label: bootstrap.Label{Complete: true, Nodes: []protocols.NodeID{1}}})
		session := h.connect()
		app := tree.Operation{Op: tree.Create, Path: "/app", Data: "acknowledged", ACL: tree.OpenACL()}
		h.do(session, app, operations(tree.Create, "/app/child")[0])
		backup := slices.Collect(h.tree.Znodes())
		h.delete(session, "/app/child /app")
		h.do(session, app)
		h.apply(tree.StageGraft{ID: 1, Root: "/app", Part: 1, Last: true, Nodes: backup, SparesNewer: true})
		h.apply(tree.AdvanceGraft{})
		s, refused := h.tree.Sessions[session], tree.Operation{Op: tree.Create, Path: "/app/child", Data: "refused", ACL: tree.OpenACL()}
		h.apply(tree.Batch{Entries: []tree.Entry{{Session: session, Attachment: s.Attachment, Number: s.Number + 1, Operation: refused}}})
		dir := h.write()
		segments, _ := filepath.Glob(filepath.Join(dir, "log-*"))
		file, _ := os.ReadFile(segments[0])
		copy(file[regexp.MustCompile(app.Data).FindAllIndex(file, -1)[occurrence][0]:], "overwritten")
		if err := os.WriteFile(segments[0], file, 0o600); err != nil {
			t.Fatal(err)
		}
		rescued, err := ReadStopped(dir, "", func(name string) (protocols.Protocol, error) { return zookeeper.Protocol(name, zab.Protocol()), nil })
		if err != nil {
			t.Fatal(err)
		}
		if z, exists := rescued.Tree.Znode("/app/child"); !exists || z.Data != "" || isIncomplete(&rescued.Header) || len(rescued.Damage) != 1 {
			t.Errorf("with damage in %s record, /app/child is %q, with %+v and the damage %q", name, z.Data, rescued.Header, rescued.Damage)
		}
	}
}
