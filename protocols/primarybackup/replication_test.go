package primarybackup

import (
	"strings"
	"testing"

	"quorumlab/checker/clustertest"
	"quorumlab/protocols"
	"quorumlab/protocols/codec/codectest"
	"quorumlab/protocols/kv"
)

type set = map[string]string

// TestCapProof replays the proof of the CAP theorem with two nodes N1 and N2, a value V, and the
// message M that replicates it.
func TestCapProof(t *testing.T) {
	for _, mode := range []set{
		{"replication": "async", "reads": "local"},
		{"replication": "async", "reads": "confirmed"},
		{"replication": "sync", "reads": "confirmed"},
	} {
		c := newCluster(t, 2, mode)
		c.Settle()
		c.request(1, 1, 1, put("V0"))
		c.Settle()
		c.wantWritten(1, 1)
		c.request(2, 2, 1, get())
		c.Settle()
		c.wantRead(2, 1, "V0") // figures 1 and 2: no fault
	}
}

func TestCapProofAnswersTheOldValue(t *testing.T) {
	c := newCluster(t, 2, set{"replication": "async", "reads": "local"})
	c.Settle()
	c.request(1, 1, 1, put("V0"))
	c.Settle()
	c.cut(1, 2)
	c.Settle()
	c.request(1, 1, 2, put("V1"))
	c.Settle()
	c.wantWritten(1, 2)
	c.request(2, 2, 1, get())
	c.wantRead(2, 1, "V0") // at once, and wrong
	c.healAndRestart()
	c.request(2, 2, 2, get())
	c.wantRead(2, 2, "V1")
	c.wantConverged()
}

func TestCapProofWaitsForTheMessage(t *testing.T) {
	for _, replication := range []string{"async", "sync"} {
		c := newCluster(t, 2, set{"replication": replication, "reads": "confirmed"})
		c.Settle()
		c.request(1, 1, 1, put("V0"))
		c.Settle()
		c.cut(1, 2)
		c.Settle()
		c.request(1, 1, 2, put("V1"))
		c.request(2, 2, 1, get())
		for range 3 {
			c.Settle()
			c.fireAll(timerRetry)
		}
		c.wantNoAnswer(2, 1)
		if replication == "sync" {
			c.wantNoAnswer(1, 2)
		} else {
			c.wantWritten(1, 2)
		}
		c.healAndRestart()
		c.wantWritten(1, 2)
		if replication == "sync" {
			c.wantRead(2, 1, "V0") // while V1 was not yet acknowledged
			c.request(2, 2, 2, get())
			c.Settle()
			c.wantRead(2, 2, "V1")
		} else {
			c.wantRead(2, 1, "V1")
		}
	}
}

func TestWeakReplicationNeverArrives(t *testing.T) {
	c := newCluster(t, 2, set{"replication": "none", "reads": "local"})
	c.Settle()
	c.request(1, 1, 1, put("2"))
	c.Settle()
	c.wantWritten(1, 1)
	c.healAndRestart()
	c.request(2, 2, 1, get())
	c.wantRead(2, 1, "")
	c.request(2, 3, 1, put("3"))
	if got := c.reply(3, 1); len(got) != 1 || got[0].Refusal != protocols.NotLeader {
		t.Errorf("write at the backup: %+v", got)
	}
}

// TestAsyncFailoverLosesAnAcknowledgedWrite crashes the primary after it has acknowledged a write
// but before it has shipped it. After the takeover the write is lost, and the old primary discards
// it too.
func TestAsyncFailoverLosesAnAcknowledgedWrite(t *testing.T) {
	c := newCluster(t, 2, set{"replication": "async", "reads": "local", "takeover": "timeout"})
	c.Settle()
	c.request(1, 1, 1, put("kept"))
	c.Settle()
	c.request(1, 1, 2, put("lost"))
	c.Sync(1) // answered, and shipped into a link that breaks
	c.wantWritten(1, 2)
	c.Crash(1, 0)
	c.Settle()
	c.fireAll(timerTakeover)
	c.Settle()
	c.wantRole(2, RolePrimary, 2)
	c.request(2, 2, 1, get())
	c.wantRead(2, 1, "kept")
	c.request(2, 2, 2, put("new"))
	c.Settle()

	c.Boot(1)
	c.request(1, 3, 1, get())
	c.wantRead(3, 1, "lost")
	c.Settle()
	c.wantRole(1, RoleBackup, 2)
	c.wantConverged()
	if kept := c.Node(1).Sessions.Machine.(*kv.KV).Values["v"]; kept != "new" {
		t.Fatalf("the restarted primary follows its successor, but v is %q", kept)
	}
	c.wantNote(1, protocols.Discarded, "applied entry discarded")
}

// TestSplitBrain checks that a partitioned primary and its successor both lead and both acknowledge
// writes.
func TestSplitBrain(t *testing.T) {
	c := newCluster(t, 2, set{"replication": "async", "reads": "local", "takeover": "timeout"})
	c.Settle()
	c.cut(1, 2)
	c.Settle()
	c.fireAll(timerTakeover)
	c.Settle()
	c.wantRole(1, RolePrimary, 1)
	c.wantRole(2, RolePrimary, 2)
	c.request(1, 1, 1, put("left"))
	c.request(2, 2, 1, put("right"))
	c.Settle()
	c.wantWritten(1, 1)
	c.wantWritten(2, 1)
	c.healAndRestart()
	c.wantRole(1, RoleBackup, 2)
	c.wantNote(1, protocols.Discarded, "applied entry discarded")
	c.wantNote(1, protocols.Restored, "rolled back")
	c.wantNote(1, protocols.Synchronized, "TRUNC")
	c.wantConverged()
	c.request(1, 3, 1, get())
	c.wantRead(3, 1, "right")
}

// TestSyncFailoverKeepsAcknowledgedWrites checks that with synchronous replication the new primary
// has every acknowledged write. It waits for the failed node with wait=all, but not with
// wait=alive.
func TestSyncFailoverKeepsAcknowledgedWrites(t *testing.T) {
	for _, wait := range []string{"all", "alive"} {
		c := newCluster(t, 3, set{"wait": wait, "takeover": "timeout"})
		c.Settle()
		c.request(1, 1, 1, put("kept"))
		c.Sync(1)
		for _, backup := range []protocols.NodeID{2, 3} {
			c.Deliver(1, backup)
			c.Sync(backup)
			c.Deliver(backup, 1)
		}
		c.wantWritten(1, 1)
		c.Crash(1, 0) // nobody else knows that it is committed
		c.Settle()
		c.Fire(2, protocols.Timer{Name: timerTakeover})
		c.Settle()
		c.wantRole(2, RoleRecovering, 2)
		c.request(3, 2, 1, get())
		c.Settle()
		c.wantNoAnswer(2, 1)
		if wait == "alive" {
			c.Fire(2, protocols.Timer{Name: timerSilence, Key: 1})
			c.Settle()
		} else {
			c.fireAll(timerSilence)
			c.Settle()
			c.wantNoAnswer(2, 1)
			c.healAndRestart()
		}
		c.wantRead(2, 1, "kept")
		c.healAndRestart()
		c.wantConverged()
	}
}

// TestPartitionedSemiSynchronousPairDiverges checks that with wait=alive each side of a partition
// stops waiting for the other, so that their logs diverge.
func TestPartitionedSemiSynchronousPairDiverges(t *testing.T) {
	c := newCluster(t, 2, set{"wait": "alive", "takeover": "timeout"})
	c.Settle()
	c.cut(1, 2)
	c.Settle()
	c.request(1, 1, 1, put("left"))
	c.Settle()
	c.wantNoAnswer(1, 1)
	c.fireAll(timerSilence)
	c.fireAll(timerTakeover)
	c.Settle()
	c.wantWritten(1, 1)
	c.Fire(2, protocols.Timer{Name: timerSilence, Key: 1})
	c.request(2, 2, 1, get())
	c.wantRead(2, 1, "") // stale: the other side has "left"
	c.healAndRestart()
	c.wantRole(1, RoleBackup, 2)
	c.wantConverged()
}

func TestWriteAtABackupIsExecutedOnce(t *testing.T) {
	c := newCluster(t, 3, nil)
	c.Settle()
	add := kv.Command{Op: kv.CAS, Key: "v", Absent: true, Value: "mine"}
	c.request(2, 1, 1, add)
	c.Deliver(2, 1)
	c.cut(1, 2) // the primary has it, the backup waits
	c.request(3, 1, 1, add)
	c.Settle()
	c.healAndRestart()
	replies := c.reply(1, 1)
	if len(replies) == 0 {
		t.Fatal("never answered")
	}
	for _, reply := range replies {
		if reply.Result != (kv.Result{Swapped: true}) {
			t.Errorf("answer %+v", reply)
		}
	}
	if last := c.Node(1).lastEntry().Index; last != 1 {
		t.Errorf("the log has %d entries for one request", last)
	}
	c.request(2, 1, 1, add)
	if again := c.reply(1, 1); len(again) != len(replies)+1 || again[len(replies)].Result != replies[0].Result {
		t.Errorf("asked again: %+v", again)
	}
}

func TestBackupThatFellBehindGetsTheSnapshot(t *testing.T) {
	c := newCluster(t, 2, set{"replication": "async", "reads": "local", "snapshot_every": "3"})
	c.Settle()
	c.Crash(2, 0)
	for i := range uint64(10) {
		c.request(1, 1, i+1, put(string(rune('a'+i))))
		c.Settle()
	}
	if kept := len(c.Machine(1).Disk.AfterCrash(true).Log); kept > 3 {
		t.Errorf("%d records on disk, a snapshot is due every 3", kept)
	}
	c.healAndRestart()
	c.wantNote(2, protocols.Synchronized, "SNAP")
	c.wantConverged()
	for _, id := range c.IDs { // and the disks hold it all
		c.Crash(id, 0)
	}
	c.healAndRestart()
	c.wantConverged()
	c.request(2, 2, 1, get())
	c.wantRead(2, 1, "j")
	c.request(2, 1, 10, put("again"))
	c.Settle()
	c.request(2, 2, 2, get())
	c.wantRead(2, 2, "j") // the sessions were in the snapshot
}

func TestDamagedLog(t *testing.T) {
	prepared := func(takeover string) *cluster {
		c := newCluster(t, 2, set{"takeover": takeover})
		c.Settle()
		for i := range uint64(3) {
			c.request(1, 1, i+1, put("x"))
			c.Settle()
		}
		return c
	}
	t.Run("of a backup", func(t *testing.T) {
		c := prepared("timeout")
		c.damageLog(2)
		c.cut(1, 2)
		c.Boot(2)
		c.Settle()
		c.fireAll(timerTakeover)
		c.Settle()
		c.wantRole(2, RoleBackup, 1) // must not lead with a log that has lost entries
		c.healAndRestart()
		c.wantConverged()
		if n := c.Node(2); n.LostUpTo != 0 || n.Durable != 3 {
			t.Errorf("lost %d, durable %d", n.LostUpTo, n.Durable)
		}
	})
	t.Run("of the only primary", func(t *testing.T) {
		c := prepared("off")
		c.damageLog(1)
		c.Boot(1)
		c.Settle()
		c.Crash(1, 0) // it does not forget, and does not lead
		c.healAndRestart()
		c.wantRole(1, RoleHalted, 1)
		c.wantNote(1, protocols.Halted, "the log is incomplete, and takeover is off")
	})
	t.Run("of a primary that has a successor", func(t *testing.T) {
		c := prepared("timeout")
		c.damageLog(1)
		c.Boot(1)
		c.Settle()
		c.wantRole(1, RoleBackup, 1)
		c.Fire(2, protocols.Timer{Name: timerTakeover})
		c.healAndRestart()
		c.wantRole(2, RolePrimary, 2)
		c.wantConverged()
	})
}

// TestDuplicateSyncKeepsAcknowledgedEntries checks that the late reply to a duplicate Follow does
// not remove entries that the backup has acknowledged since.
func TestDuplicateSyncKeepsAcknowledgedEntries(t *testing.T) {
	c := newCluster(t, 2, nil)
	follow := c.InFlight(2, 1)[0].Message
	c.Sync(1)
	c.Deliver(2, 1)
	c.request(1, 1, 1, put("x"))
	c.Sync(1)
	c.Step(1, protocols.Received{From: 2, Message: follow})
	for c.Node(2).lastEntry().Index == 0 {
		c.Deliver(1, 2)
	}
	c.Sync(2) // acknowledged
	if _, again := c.InFlight(1, 2)[0].Message.(Sync); !again {
		t.Fatal("there is no second answer")
	}
	c.Deliver(1, 2)
	c.Crash(2, 99)
	c.Deliver(2, 1)
	if !diskHasEntry(c.Machine(2).Disk.AfterCrash(true), EntryID{Index: 1, Term: 1}) {
		t.Error("what was acknowledged is not on disk any more")
	}
}

// A stream delivers nothing twice or out of order, so the test does that itself.
func TestBackupIgnoresMessagesOutOfOrder(t *testing.T) {
	c := newCluster(t, 2, set{"replication": "async"})
	c.Sync(1)
	c.Deliver(2, 1)
	for i := range uint64(2) {
		c.request(1, 1, i+1, put("x"))
		c.Sync(1)
	}
	var sync protocols.Message
	var appends []protocols.Message
	for _, packet := range c.InFlight(1, 2) {
		switch m := packet.Message.(type) {
		case Sync:
			sync = m
		case Append:
			appends = append(appends, m)
		}
	}
	for _, step := range []struct {
		what    string
		message protocols.Message
		last    uint64
	}{
		{"an Append before the Sync", appends[0], 0},
		{"the Sync", sync, 0},
		{"an Append after a gap", appends[1], 0},
		{"the first Append", appends[0], 1},
		{"its duplicate", appends[0], 1},
	} {
		c.Step(2, protocols.Received{From: 1, Message: step.message})
		if last := c.Node(2).lastEntry().Index; last != step.last {
			t.Fatalf("after %s the backup has %d entries", step.what, last)
		}
	}
	if c.Step(1, protocols.Received{From: 2, Message: sync}); c.Node(1).lastEntry().Index != 2 {
		t.Error("the primary has obeyed a Sync")
	}
	c.Settle()
	c.wantConverged()
}

// TestAckOfADamagedBackupDoesNotCount checks that the primary forgets the acknowledgements of a
// backup that may have lost the acknowledged entries.
func TestAckOfADamagedBackupDoesNotCount(t *testing.T) {
	c := newCluster(t, 3, nil)
	c.Settle()
	c.request(1, 1, 1, put("x"))
	c.Sync(1)
	c.Deliver(1, 2)
	c.Sync(2)
	c.Deliver(2, 1)
	c.damageLog(2)
	c.Boot(2)
	for c.Deliver(2, 1) {
	}
	c.Deliver(1, 3)
	c.Sync(3)
	c.Deliver(3, 1)
	c.wantNoAnswer(1, 1)
	c.healAndRestart()
	c.wantWritten(1, 1)
}

// TestReadOutlivesALostEntry checks that a read does not wait for a read index from a deposed
// primary whose entry was lost.
func TestReadOutlivesALostEntry(t *testing.T) {
	c := newCluster(t, 3, set{"replication": "async", "takeover": "timeout"})
	c.Settle()
	c.cut(1, 2)
	c.Settle()
	c.request(1, 1, 1, put("lost"))
	c.Sync(1)
	c.request(3, 2, 1, get())
	c.Deliver(3, 1)
	packets := c.InFlight(1, 3)
	readIndex := packets[len(packets)-1].Message
	c.Break(1, 3) // the entry does not get to 3,
	c.Deliver(1, 3)
	c.Step(3, protocols.Received{From: 1, Message: readIndex}) // but how far it must wait does
	if read := c.Node(3).Reads[2]; !read.HasIndex || read.Index != 1 {
		t.Fatalf("the read waits for %+v", read)
	}
	c.Crash(1, 0)
	c.Fire(2, protocols.Timer{Name: timerTakeover})
	for range 6 {
		c.Settle()
		c.fireAll(timerHeartbeat)
		c.fireAll(timerRetry)
	}
	c.wantRole(2, RolePrimary, 2)
	c.wantRead(2, 1, "")
}

func TestOneNodeAlone(t *testing.T) {
	c := newCluster(t, 1, nil)
	c.request(1, 1, 1, put("x"))
	c.Settle()
	c.wantWritten(1, 1)
	c.Crash(1, 0)
	c.healAndRestart()
	c.request(1, 2, 1, get())
	c.wantRead(2, 1, "x")
}

func TestWrongParametersAreNamed(t *testing.T) {
	for _, test := range []struct{ name, value, want string }{
		{"replication", "semi", "replication"},
		{"takeover_after", "1", "takeover_after"},
		{"takeover_after", "soon", "takeover_after"},
		{"snapshot_every", "-1", "snapshot_every"},
		{"replication", "none", "reads"},
	} {
		config := clustertest.Config(Protocol(), 1, 1, nil)
		if _, err := Protocol().New(config); err != nil {
			t.Fatalf("the defaults: %v", err)
		}
		config.Parameters[test.name] = test.value
		if _, err := Protocol().New(config); err == nil || !strings.Contains(err.Error(), "parameter "+test.want) {
			t.Errorf("%s=%s: %v", test.name, test.value, err)
		}
	}
}

func TestTypesArePlainData(t *testing.T) { codectest.Check(t, Protocol().Types) }
