package zookeeper

import (
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

func TestTreeQuotaIsThatOfTheSmallestVoter(t *testing.T) {
	b := newFixture(t)
	b.server.Servers = []protocols.NodeID{1, 2, 3}
	b.server.Members = []protocols.NodeID{1, 2}
	b.server.Options.TreeQuota = 1 << 20
	b.connect(5, "a")
	expect := func(op tree.Op, path string, bytes int, want tree.Code) {
		t.Helper()
		b.call(5, tree.Operation{Op: op, Path: path, Data: strings.Repeat("x", bytes), Version: -1}, false)
		b.commit()
		if got := b.next(5).(Response).Result.Code; got != want {
			t.Errorf("the code is %d, want %d", got, want)
		}
	}
	b.step(protocols.Received{From: 3, Message: ReportQuota{Bytes: 1}})
	expect(tree.Create, "/a", 2000, tree.OK)
	b.step(protocols.Received{From: 2, Message: ReportQuota{Bytes: 1000}})
	b.step(protocols.Disconnected{Peer: 2})

	uncounted := b.log.Replica.BaseSnapshot() // Earlier snapshots of format 7 lack the size.
	uncounted.Bytes = 0
	b.log.Replica.Tree.Restore(uncounted)
	expect(tree.Create, "/b", 0, tree.QuotaExceeded)
	expect(tree.SetData, "/a", 2001, tree.QuotaExceeded)
	expect(tree.SetData, "/a", 2000, tree.OK)
	expect(tree.Delete, "/a", 0, tree.OK)
	expect(tree.Create, "/b", 0, tree.OK)
}
