package findings

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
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

		heartbeat := heartbeatOf(leader.id, leader.raft.CurrentTerm())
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
		leader.shortenLog(t)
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

func TestLeaderThatLeavesTwoVotersIsNeverReplaced(t *testing.T) {
	type change func(*raft.Raft, raft.ServerID, uint64, time.Duration) raft.IndexFuture
	for _, takeOut := range []change{(*raft.Raft).RemoveServer, (*raft.Raft).DemoteVoter} {
		synctest.Test(t, func(t *testing.T) {
			a, b, _ := startCluster(t)
			check(t, a.raft.RemoveServer("c", 0, 0).Error())
			a.disconnect(b)
			if err := takeOut(a.raft, "a", 0, 0).Error(); !errors.Is(err, raft.ErrLeadershipLost) {
				t.Fatalf("the change was not interrupted: %v", err)
			}
			advanceClock(5 * time.Second) // The replication goroutine makes a last attempt.
			a.connect(b)
			advanceClock(10 * time.Minute)
			if a.raft.State() != raft.Follower || b.raft.State() != raft.Candidate {
				t.Errorf("not reproduced: a is a %v, and b a %v", a.raft.State(), b.raft.State())
			}
		})
	}
}

// The test plays two leaders, whose messages reach c at the same time after a delay.
func TestHeartbeatLetsTheTermFall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startServer(t, "c")
		c.store.isSlow.Store(true)
		_, oldLeader := raft.NewInmemTransport("a")
		oldLeader.Connect("c", c.InmemTransport)

		replies := make(chan raft.RPCResponse, 1)
		go c.onHeartbeat(raft.RPC{Command: heartbeatOf("b", 6), RespChan: replies})
		synctest.Wait() // Node c is now writing term 6.
		request, reply := heartbeatOf("a", 5), &raft.AppendEntriesResponse{}
		request.Entries = []*raft.Log{{Index: 1, Term: 5}}
		check(t, oldLeader.AppendEntries("c", "c", request, reply))

		first := (<-replies).Response.(*raft.AppendEntriesResponse)
		stored, err := c.store.GetUint64([]byte("CurrentTerm"))
		check(t, err)
		if !first.Success || !reply.Success || stored != 5 || c.raft.CurrentTerm() != 5 {
			t.Errorf("not reproduced: c is in term %d, and has stored term %d", c.raft.CurrentTerm(), stored)
		}
	})
}

// The panic is on one of the library's goroutines, so the cluster runs in a child process.
func TestSnapshotEmptiesAMonotonicStoreAndPanics(t *testing.T) {
	if os.Getenv("FINDINGS_CHILD") != "" {
		synctest.Test(t, installSnapshotBelowLastEntry)
		return
	}
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), "FINDINGS_CHILD=1")
	output, err := child.CombinedOutput()
	if text := string(output); !strings.Contains(text, "panic: log not found") || !strings.Contains(text, "processLogs") {
		t.Errorf("not reproduced: the child ends with %v, and prints:\n%s", err, output)
	}
}

// installSnapshotBelowLastEntry makes c install a snapshot that ends before its log, and then changes the leader.
func installSnapshotBelowLastEntry(t *testing.T) {
	a, b, c := startCluster(t)
	c.store.isMonotonic.Store(true)
	a.shortenLog(t)
	a.disconnect(c)
	check(t, a.propose("in the snapshot", 20))
	a.disconnect(b)
	last := a.raft.Apply([]byte("after the snapshot"), 0)
	a.losesReplies.Store(true)
	a.connect(c)
	advanceClock(100 * time.Millisecond) // Node c now has all entries, but a does not know that.
	check(t, a.raft.Snapshot().Error())

	a.losesReplies.Store(false)
	a.connect(b)
	check(t, last.Error())
	advanceClock(time.Second) // Node c installs the snapshot.
	check(t, a.raft.LeadershipTransferToServer("b", "b").Error())
	advanceClock(10 * time.Second)
}

func TestVoterRejectsACandidateThatItDoesNotKnow(t *testing.T) {
	for _, knowsCandidate := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			a, b, c := startCluster(t)
			d := startServer(t, "d", a, b, c)
			if !knowsCandidate {
				a.disconnect(c)
			}
			check(t, a.raft.AddVoter("d", "d", 0, 0).Error())
			advanceClock(time.Second)
			a.disconnect(b, c)
			if a.propose("only at a and d", 1) == nil {
				t.Fatal("two of four voters have committed")
			}
			a.disconnect(d)
			advanceClock(10 * time.Minute)
			hasLeader := b.raft.State() == raft.Leader || c.raft.State() == raft.Leader || d.raft.State() == raft.Leader
			if hasLeader != knowsCandidate {
				t.Errorf("not reproduced: with knowsCandidate=%v, hasLeader=%v", knowsCandidate, hasLeader)
			}
		})
	}
}

func TestFollowerRejectsTheEntryAfterItsOwnSnapshot(t *testing.T) {
	for _, hasSnapshot := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			a, b, c := startCluster(t)
			a.shortenLog(t)
			check(t, a.propose("committed", 1))
			a.disconnect(b, c)
			if a.propose("uncommitted", 10) == nil { // These are all that TrailingLogs keeps.
				t.Fatal("an isolated leader has committed")
			}
			if hasSnapshot {
				check(t, a.raft.Snapshot().Error())
			}
			check(t, awaitLeader(t, b, c).propose("latest", 1))
			a.connect(b, c)
			advanceClock(10 * time.Minute)
			if a.hasApplied("latest") == hasSnapshot {
				t.Errorf("not reproduced: with hasSnapshot=%v, a has applied index %d", hasSnapshot, a.raft.AppliedIndex())
			}
		})
	}
}
