package zookeeper

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// execute has client 5 send a request, and returns the code of its response.
func (b *fixture) execute(o tree.Operation) tree.Code {
	b.Helper()
	b.call(5, o, false)
	b.commit()
	return b.next(5).(Response).Result.Code
}

func TestTreeQuotaIsThatOfTheSmallestVoterThatIsPresent(t *testing.T) {
	b := newFixture(t)
	b.server.Servers = []protocols.NodeID{1, 2, 3}
	b.server.Members = []protocols.NodeID{1, 2}
	b.server.Options.TreeQuota = 1 << 20
	b.connect(5, "a")
	expect := func(op tree.Op, path string, bytes int, want tree.Code) {
		t.Helper()
		if got := b.execute(tree.Operation{Op: op, Path: path, Data: strings.Repeat("x", bytes), Version: -1}); got != want {
			t.Errorf("the code is %d, want %d", got, want)
		}
	}
	b.step(protocols.Received{From: 3, Message: ReportQuota{Bytes: 1}})
	expect(tree.Create, "/a", 2000, tree.OK)
	b.step(protocols.Received{From: 2, Message: ReportQuota{Bytes: 1000}})

	uncounted := b.log.Replica.BaseSnapshot() // Earlier snapshots of format 7 lack the size.
	uncounted.Bytes = 0
	b.log.Replica.Tree.Restore(uncounted)
	expect(tree.Create, "/b", 0, tree.QuotaExceeded)
	expect(tree.SetData, "/a", 2001, tree.QuotaExceeded)
	expect(tree.SetData, "/a", 2000, tree.OK)
	expect(tree.Delete, "/a", 0, tree.OK)
	expect(tree.Create, "/b", 0, tree.OK)
	if got := b.server.Status().QuotaRefusals; got != 2 {
		t.Errorf("%d refusals are counted", got)
	}
	for _, want := range []Quota{{1000, 2}, {1 << 20, 1}} {
		for range maxQuotaReportAge * quotaReportTicks {
			b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
		}
		if got := b.server.Quota(); got != want {
			t.Errorf("the quota is %v, want %v", got, want)
		}
	}
}

func TestOnlyLocksUseTheReserve(t *testing.T) {
	const quota = 1 << 18
	b := newFixture(t)
	b.server.Options.TreeQuota = quota
	b.connect(5, "a")
	b.execute(tree.Operation{Op: tree.Create, Path: "/data", Data: strings.Repeat("x", quota-1000)})
	reserve := tree.LockReserve(quota)
	for kind, test := range []struct {
		operation tree.Operation
		limit     int64
	}{
		{tree.Operation{Op: tree.Create, Data: "x"}, quota},
		{tree.Operation{Op: tree.Create, Flags: tree.PersistentSequential}, quota},
		{tree.Operation{Op: tree.Create, Flags: tree.Ephemeral, Data: strings.Repeat("x", 2048)}, quota},
		{tree.Operation{Op: tree.Create}, quota + reserve/4},
		{tree.Operation{Op: tree.CreateContainer, Flags: tree.Container}, quota + reserve/2},
		{tree.Operation{Op: tree.CreateStat, Flags: tree.EphemeralSequential, Data: "10.0.0.1"}, quota + reserve},
	} {
		o, code := test.operation, tree.OK
		for i := 0; code == tree.OK; i++ {
			o.Path = fmt.Sprintf("/%d-%d", kind, i)
			code = b.execute(o)
		}
		if room := test.limit - b.server.tree().Bytes; code != tree.QuotaExceeded || room < 0 || room > 200 {
			t.Errorf("kind %d fails with %d at %d bytes below its limit", kind, code, room)
		}
	}
}

func TestOlderServerLeavesNoReserve(t *testing.T) {
	b := newFixture(t)
	b.server.Servers = []protocols.NodeID{1, 2}
	b.server.Options.TreeQuota = b.server.tree().Bytes
	b.connect(5, "a")
	for knows, want := range map[bool]tree.Code{false: tree.QuotaExceeded, true: tree.OK} {
		b.step(protocols.Received{From: 2, Message: ReportQuota{KnowsReserve: knows}})
		if got := b.execute(tree.Operation{Op: tree.Create, Path: "/lock", Flags: tree.EphemeralSequential}); got != want {
			t.Errorf("the code is %d, want %d", got, want)
		}
	}
}

// commitAndMeasure is like commit, and returns the size of the largest operation.
func (b *fixture) commitAndMeasure() (largest int) {
	for len(b.log.Held) > 0 {
		batch := b.log.Held[0].(tree.BudgetedBatch)
		b.log.Held = b.log.Held[1:]
		for _, e := range batch.Entries {
			largest = max(largest, e.Operation.Size())
		}
		b.log.Replica.Apply(batch)
		b.step(protocols.Persisted{})
	}
	return largest
}

func TestLargeRequestsThatChangeNothingStayOutOfTheLog(t *testing.T) {
	b := newFixture(t)
	b.server.Options.TreeQuota, b.server.Options.Budget = 50_000, tree.DefaultBudget
	b.connect(5, "a")
	large := strings.Repeat("x", 100_000)
	checks := slices.Repeat([]tree.Operation{{Op: tree.Check, Path: "/", Version: -1}}, 100)
	requests := []struct {
		operation tree.Operation
		want      tree.Code
	}{
		{tree.Operation{Op: tree.Create, Path: "/a"}, tree.OK},
		{tree.Operation{Op: tree.Exists, Path: "/" + large}, tree.NoNode},
		{tree.Operation{Op: tree.Create, Path: "/a", Data: large}, tree.NodeExists},
		{tree.Operation{Op: tree.Create, Path: "/b", Data: large}, tree.QuotaExceeded},
		{tree.Operation{Op: tree.SetData, Path: "/a", Data: large, Version: 7}, tree.BadVersion},
		{tree.Operation{Op: tree.SetData, Path: "/zookeeper/config", Data: large}, tree.NoAuth},
		{tree.Operation{Op: tree.Delete, Path: "/a"}, tree.OK},
		{tree.Operation{Op: tree.SetData, Path: "/a", Data: large}, tree.NoNode},
		{tree.Operation{Op: tree.Delete, Path: "/" + large}, tree.NoNode},
		{tree.Operation{Op: tree.Sync, Path: "/" + large}, tree.OK},
		{tree.Operation{Op: tree.Multi, Parts: checks}, tree.OK},
		{tree.Operation{Op: tree.Authenticate, Identities: []tree.Identity{{Scheme: "digest", ID: large}}}, tree.AuthFailed},
	}
	for _, r := range requests {
		b.call(5, r.operation, false)
	}
	if largest := b.commitAndMeasure(); largest > MaxSmallRequestBytes {
		t.Errorf("the log has an operation of %d bytes", largest)
	}
	for i, r := range requests {
		if got := b.next(5).(Response); got.Xid != int32(i+1) || got.Result.Code != r.want || got.Result.Op != r.operation.Op {
			t.Errorf("request %d gets the xid %d and the code %d, want %d", i+1, got.Xid, got.Result.Code, r.want)
		}
	}
}

// The server's tree lacks the parent when the large write arrives, as it would if the server lagged.
func TestWithheldWriteTakesEffectInOrderIfItsRefusalWasStale(t *testing.T) {
	b := newFixture(t)
	b.connect(5, "a")
	b.connect(6, "b")
	b.call(6, tree.Operation{Op: tree.Create, Path: "/a"}, false)
	b.call(5, tree.Operation{Op: tree.Create, Path: "/a/b", Data: strings.Repeat("x", 5000)}, false)
	b.call(5, tree.Operation{Op: tree.Delete, Path: "/a/b"}, false)
	b.commit()
	for i := range 2 {
		if got := b.next(5).(Response).Result.Code; got != tree.OK {
			t.Errorf("request %d fails with %d", i, got)
		}
	}
}
