package zookeeper

import (
	"strings"
	"testing"

	"quorumlab/protocols/zookeeper/tree"
)

func TestPathCannotForgeALineOfNarration(t *testing.T) {
	const path = "/a\n\x1b[2J\u2028"
	for _, op := range []tree.Op{tree.Create, tree.Multi, AddWatch, RemoveWatches, CheckWatches} {
		request := Request{Operation: tree.Operation{Op: op, Path: path, Parts: []tree.Operation{{Op: tree.Delete, Path: path}}}}
		request.WatchRequest.Path = path
		if text := request.Describe(); strings.ContainsAny(text, "\n\x1b\u2028") || !strings.Contains(text, "/a") {
			t.Errorf("the description is %q", text)
		}
	}
}
