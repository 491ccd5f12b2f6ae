package findings

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestUncommittedEntriesBelowASnapshotAreApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b, c := startCluster(t)
		a.disconnect(b, c)
		if a.propose("uncommitted", 100) == nil { // That is more than MaxAppendEntries.
			t.Fatal("an isolated leader has committed")
		}
		leader := awaitLeader(t, b, c)
		check(t, leader.propose("committed", 11_000)) // That is more than TrailingLogs.
		check(t, leader.raft.Snapshot().Error())
		a.connect(b, c)
		advanceClock(20 * time.Second) // Node a installs the snapshot.

		check(t, leader.raft.LeadershipTransferToServer("a", "a").Error())
		awaitLeader(t, a)
		d := startServer(t, "d", a, b, c)
		check(t, a.raft.AddVoter("d", "d", 0, 0).Error())
		advanceClock(time.Second)
		if !d.hasApplied("uncommitted") || leader.hasApplied("uncommitted") {
			t.Error("not reproduced: the nodes have applied the same commands")
		}
	})
}

// deposeUnnoticed makes b the leader, which commits the command "new". Node a hears nothing of that,
// and is cut off from b and c in the end.
func deposeUnnoticed(t *testing.T, a, b, c *server) {
	b.Disconnect("a")
	a.disconnect(c)
	a.raft.LeadershipTransferToServer("b", "b")
	synctest.Wait()
	a.disconnect(b)
	check(t, b.propose("new", 1))
}

func TestVerifyLeaderCountsAnOldReply(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b, c := startCluster(t)
		release := a.holdReplies(b, c)
		defer release()
		advanceClock(200 * time.Millisecond) // The replies to a heartbeat are now in flight.
		deposeUnnoticed(t, a, b, c)

		verification := a.raft.VerifyLeader()
		synctest.Wait()
		release()
		if err := verification.Error(); err != nil || a.hasApplied("new") {
			t.Errorf("not reproduced: VerifyLeader returns %v", err)
		}
	})
}

func TestVerifyLeaderCountsANonvoter(t *testing.T) {
	for _, hasNonvoter := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			a, b, c := startCluster(t)
			if hasNonvoter {
				startServer(t, "d", a)
				check(t, a.raft.AddNonvoter("d", "d", 0, 0).Error())
				advanceClock(time.Second)
			}
			deposeUnnoticed(t, a, b, c)
			if err := a.raft.VerifyLeader().Error(); (err == nil) != hasNonvoter || a.hasApplied("new") {
				t.Errorf("not reproduced: with hasNonvoter=%v, VerifyLeader returns %v", hasNonvoter, err)
			}
		})
	}
}

// crashingLog stands for a process that dies before its first write to the log.
type crashingLog struct{ raft.LogStore }

func (crashingLog) StoreLog(*raft.Log) error { return errors.New("crash") }

func TestInterruptedBootstrapCannotBeRepeated(t *testing.T) {
	store, snapshots := raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	_, transport := raft.NewInmemTransport("a")
	if raft.BootstrapCluster(newConfig("a"), crashingLog{store}, store, snapshots, transport, soleVoter()) == nil {
		t.Fatal("the first attempt was not interrupted")
	}
	err := raft.BootstrapCluster(newConfig("a"), store, store, snapshots, transport, soleVoter())
	if last, _ := store.LastIndex(); !errors.Is(err, raft.ErrCantBootstrap) || last != 0 {
		t.Errorf("not reproduced: the second attempt returns %v, and the log has %d entries", err, last)
	}
}

func TestHeartbeatGivesACandidateAnotherLeadersTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b, c := startCluster(t)
		// Node c must still wait for its votes when the next leader is elected.
		timeouts := c.raft.ReloadableConfig()
		timeouts.ElectionTimeout = time.Minute
		check(t, c.raft.ReloadConfig(timeouts))
		release := c.holdReplies(a, b)
		defer release()
		a.raft.LeadershipTransferToServer("c", "c")
		synctest.Wait() // The votes for c are now in flight.
		c.disconnect(a, b)
		leader := awaitLeader(t, a, b)

		header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader.id), Addr: []byte(leader.id)}
		heartbeat := &raft.AppendEntriesRequest{RPCHeader: header, Term: leader.raft.CurrentTerm()}
		c.onHeartbeat(raft.RPC{Command: heartbeat, RespChan: make(chan raft.RPCResponse, 1)})
		release()
		synctest.Wait()
		if c.raft.State() != raft.Leader || c.raft.CurrentTerm() != leader.raft.CurrentTerm() {
			t.Errorf("not reproduced: c is a %v in term %d", c.raft.State(), c.raft.CurrentTerm())
		}
	})
}

func TestSnapshotIsInstalledAgainAndAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b, c := startCluster(t)
		a.disconnect(b, c)
		if a.propose("uncommitted", 30) == nil { // These reach beyond the snapshot below.
			t.Fatal("an isolated leader has committed")
		}
		leader := awaitLeader(t, b, c)
		options := leader.raft.ReloadableConfig()
		options.TrailingLogs = 10 // The default needs 10,000 more entries, and takes seconds.
		check(t, leader.raft.ReloadConfig(options))
		check(t, leader.propose("committed", 20))
		check(t, leader.raft.Snapshot().Error())
		check(t, leader.propose("latest", 1))
		a.connect(b, c)
		for range 600 {
			advanceClock(100 * time.Millisecond)
			if a.restores.Load() >= 10 && !a.hasApplied("latest") {
				return
			}
		}
		t.Errorf("not reproduced: a has installed %d snapshots", a.restores.Load())
	})
}

// A plain test cannot cut the power, so this one removes the names that were never synced. To see
// that they were not, run it under `strace -f -y -e trace=fsync`.
func TestSnapshotWithoutItsUnsyncedNamesPanics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		folder, store, s := t.TempDir(), raft.NewInmemStore(), &server{}
		snapshots, err := raft.NewFileSnapshotStore(folder, 2, io.Discard)
		check(t, err)
		_, transport := raft.NewInmemTransport("a")
		s.raft, err = raft.NewRaft(newConfig("a"), s, store, store, snapshots, transport)
		check(t, err)
		check(t, s.raft.BootstrapCluster(soleVoter()).Error())
		check(t, awaitLeader(t, s).propose("committed", 11_000))
		check(t, s.raft.Snapshot().Error())
		check(t, s.raft.Shutdown().Error())

		unsynced, err := filepath.Glob(filepath.Join(folder, "snapshots", "*", "*"))
		check(t, err)
		for _, name := range unsynced {
			check(t, os.Remove(name))
		}
		defer func() {
			if cause := recover(); cause != raft.ErrLogNotFound {
				t.Errorf("not reproduced: the panic is %v, and the error %v", cause, err)
			}
		}()
		_, err = raft.NewRaft(newConfig("a"), s, store, store, snapshots, transport)
	})
}

func TestLeadershipTransferStaysInProgress(t *testing.T) {
	defer func() {
		if recover() == nil { // synctest.Test panics if goroutines stay blocked.
			t.Error("not reproduced: the transfer's goroutines have ended")
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		a, b, c := startCluster(t)
		release := a.holdReplies(c)
		defer release()
		check(t, a.propose("unacknowledged by c", 1))
		a.raft.LeadershipTransferToServer("c", "c")
		advanceClock(2 * time.Second) // The first transfer times out.
		a.raft.LeadershipTransferToServer("c", "c")
		a.disconnect(b, c)
		leader := awaitLeader(t, b, c)
		advanceClock(2 * time.Second)
		release()
		a.connect(b, c)
		advanceClock(20 * time.Second)

		check(t, leader.raft.LeadershipTransferToServer("a", "a").Error())
		advanceClock(time.Minute)
		if err := a.propose("refused", 1); !errors.Is(err, raft.ErrLeadershipTransferInProgress) {
			t.Errorf("not reproduced: Apply returns %v", err)
		}
	})
}
