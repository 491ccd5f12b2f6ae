package admin_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/internal/admin"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper/tree"
)

// twoPartBackup returns a backup of a large and a small key or znode, which fall into different parts.
func twoPartBackup(t *testing.T, store admin.Store, letter string) string {
	large := strings.Repeat(letter, 128<<10)
	var machine protocols.StateMachine = kv.NewJournal()
	if store == admin.TreeStore {
		machine = tree.New()
		machine.Apply(tree.Load{Part: 1, Last: true, Nodes: []tree.Znode{{Path: "/"}, {Path: "/a", Data: large}, {Path: "/a/b"}}})
	} else {
		machine.Apply(kv.Transaction{Commands: []kv.Command{{Op: kv.Put, Key: "a", Value: large}, {Op: kv.Put, Key: "b"}}})
	}
	var backup strings.Builder
	if err := adminapi.WriteBackup(&backup, adminapi.BackupHeader{Schema: 1, Revision: 5 << 40}, machine); err != nil {
		t.Fatal(err)
	}
	return backup.String()
}

// Whichever request of a restore fails, the client learns of it, and a second attempt completes it.
func TestRestoreResumesAfterAnyFailure(t *testing.T) {
	const requests = 3 // The first catches up.
	for _, store := range []admin.Store{admin.JournalStore, admin.TreeStore} {
		backup := twoPartBackup(t, store, "x")
		for n := range requests {
			for fault, status := range map[string]int{loseReply: 504, protocols.NoQuorum: 503} {
				withFixture(t, store, func(f *fixture) {
					f.play(append(slices.Repeat([]string{apply}, n), fault, apply)...)
					if e := f.send("PUT /backup", backup).want(status); fault == loseReply && n != 1 {
						e.want(status, unknown)
					} else {
						e.want(status, noEffect)
					}
					f.wantRequests(n + 1)
					f.send("PUT /backup", backup).want(200)
					download := f.newExchange(f.t.Context(), "GET /backup?local=yes", "")
					download.writeDelay = 30 * time.Second
					got := f.serve(download).Body.String()
					if !slices.Equal(keysOf(got), keysOf(backup)) || znodesOf(got) != znodesOf(backup) {
						f.t.Errorf("the data differs after %q at request %d", fault, n)
					}
					if !download.readDeadline.IsZero() {
						f.t.Error("the read deadline would cancel a long download")
					}
				})
			}
		}
	}
}

func TestRestoreSurvivesAnElectionAndIsCountedOnce(t *testing.T) {
	for _, store := range []admin.Store{admin.JournalStore, admin.TreeStore} {
		withFixture(t, store, func(f *fixture) {
			f.play(apply, newEpoch, apply)
			for range 2 {
				f.send("PUT /backup", twoPartBackup(f.t, store, "x")).want(200)
				f.wantMetric("restores_total", 1)
			}
			f.send("PUT /backup", twoPartBackup(f.t, store, "y")).want(409, noEffect)
			if znodes, ok := f.node.StateMachine().(*tree.Tree); ok && znodes.Zxid <= 5<<40 {
				f.t.Errorf("the zxid %x is not above the backup's", znodes.Zxid)
			}
		})
	}
}

// Each incarnation serves as many operations as its time allows, and then the same backup is restored again.
func TestEveryRestoreStartsAboveTheEarlierLives(t *testing.T) {
	for _, revision := range []uint64{5, 5 << 40, 3 << 60} { // The last is ahead of the clock.
		var seen int64
		for incarnation := range 3 {
			withFixture(t, admin.TreeStore, func(f *fixture) {
				backup := emptyTreeBackup(f.t, revision, time.Now())
				virtualtime.Sleep(time.Duration(incarnation) * time.Second)
				f.send("PUT /backup", backup).want(200)
				restored := f.node.StateMachine().(*tree.Tree)
				if restored.Time != time.Now().UnixMilli() { // A rescue would take the zxid for one that is ahead of the clock.
					f.t.Errorf("the tree's time is %d", restored.Time)
				}
				zxid := restored.Zxid
				if zxid <= seen || zxid < int64(revision) {
					f.t.Errorf("incarnation %d of the backup at %#x starts at %#x, and clients have seen %#x", incarnation, revision, zxid, seen)
				}
				seen = zxid + 100_000_000
			})
		}
	}
}

func TestRestoreWithAWrongClockNeedsAZxid(t *testing.T) {
	withFixture(t, admin.TreeStore, func(f *fixture) {
		backup := emptyTreeBackup(f.t, 5, time.Now().Add(time.Hour))
		f.send("PUT /backup", backup).want(409, "--above-zxid")
		f.send("PUT /backup?above=-1", backup).want(400)
		f.send("PUT /backup?above=0x7000000000000000", backup).want(400)
		f.send("PUT /backup?above=0x3000000000000000", backup).want(200)
		if zxid := f.node.StateMachine().(*tree.Tree).Zxid; zxid != 3<<60 {
			f.t.Errorf("the zxid is %#x", zxid)
		}
	})
}

// emptyTreeBackup returns a backup of the built-in znodes with the given zxid and time.
func emptyTreeBackup(t *testing.T, zxid uint64, taken time.Time) string {
	var backup strings.Builder
	if err := adminapi.WriteBackup(&backup, adminapi.BackupHeader{Schema: 1, Revision: zxid, Time: taken}, tree.New()); err != nil {
		t.Fatal(err)
	}
	return backup.String()
}

func TestRestoreNoticesOtherWriters(t *testing.T) {
	backup := twoPartBackup(t, admin.JournalStore, "x")
	withFixture(t, admin.JournalStore, func(f *fixture) {
		f.send("PUT /backup", backup).want(200)
		f.send("POST /v1/command", `{"op":"put","key":"z","value":""}`)
		f.send("PUT /backup", backup).want(409)
	})
	withFixture(t, admin.JournalStore, func(f *fixture) {
		f.node.onRequest = func(r protocols.Requested, out *protocols.Effects) {
			if part, _ := r.Command.(restore.Part); part.IsLast {
				f.node.StateMachine().Apply(kv.Command{Op: kv.Put, Key: "a"})
			}
			f.followScript(r, out)
		}
		f.send("PUT /backup", backup).want(409, "clients have written", noEffect)
	})
}

// An operator who wants to undo a mistake must not be told that the backup is restored.
func TestRepeatedRestoreNoticesChangedZnodes(t *testing.T) {
	for _, op := range []tree.Op{tree.Delete, tree.SetData, tree.SetACL} {
		withFixture(t, admin.TreeStore, func(f *fixture) {
			backup := twoPartBackup(f.t, admin.TreeStore, "x")
			f.send("PUT /backup", backup).want(200)
			znodes := f.node.StateMachine().(*tree.Tree)
			znodes.Sessions[1] = tree.Session{Attachment: 1}
			readable := []tree.ACL{{Permissions: 1, Identity: tree.Identity{Scheme: "world", ID: "anyone"}}}
			change := tree.Operation{Op: op, Path: "/a/b", Version: -1, ACL: readable}
			znodes.Apply(tree.Batch{Entries: []tree.Entry{{Session: 1, Attachment: 1, Number: 1, Operation: change}}})
			f.send("PUT /backup", backup).want(409, "have changed since")
		})
	}
}

func TestEmptyBackupOfKeysDoesNotUseUpATree(t *testing.T) {
	withFixture(t, admin.TreeStore, func(f *fixture) {
		var backup strings.Builder
		if err := adminapi.WriteBackup(&backup, adminapi.BackupHeader{Schema: 1}, kv.NewJournal()); err != nil {
			t.Fatal(err)
		}
		f.send("PUT /backup", backup.String()).want(400, "the backup has keys")
		f.send("PUT /backup", emptyTreeBackup(f.t, 5, time.Now())).want(200)
	})
}

func TestRestoreReportsARejectedPart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, admin.Config{Store: admin.TreeStore}, func(r protocols.Requested, out *protocols.Effects) {
			out.Reply(r.Client, r.Request, restore.Result{Refusal: restore.Invalid, Reason: "no parent"})
		})
		f.send("PUT /backup", twoPartBackup(t, admin.TreeStore, "x")).want(400, "no parent", noEffect)
	})
}

func TestOnlyLocalBackupsHaveUncommittedEntries(t *testing.T) {
	withFixture(t, admin.JournalStore, func(f *fixture) {
		f.node.uncommitted, f.node.isDamaged = []protocols.Record{appendEntry{2, "b"}, nil, appendEntry{3, "c"}}, true
		f.node.onRequest = func(r protocols.Requested, out *protocols.Effects) { // The node lags until it is asked.
			f.node.Apply(1, 1, appendEntry{1, "a"}.ClientCommand())
			f.followScript(r, out)
		}
		f.send("GET /backup", "").want(200, `"epoch":1,"revision":1,"local":false,"time"`, `"value":"a"`)
		f.play(protocols.NoQuorum)
		f.send("GET /backup?local=yes", "").want(200, `"revision":3,"local":true,"missing":1,"damaged":true`, `"a b c"`)
		f.send("GET /v1/status", "").want(200, `"recovering":true,"revision":1,"keys":1`)
		write := f.CaptureLocalBackup(f.node)
		f.node.StateMachine().Apply(kv.Command{Op: kv.Delete, Key: "k"})
		var backup strings.Builder
		if err := write(&backup); err != nil || !strings.Contains(backup.String(), `"a b c"`) {
			f.t.Errorf("a later write has changed the captured backup: %s, %v", &backup, err)
		}
	})
}

// A node that replays a restore, or gets it in a snapshot, accepts clients but does not count it.
func TestCompletedRestoreAdmitsClients(t *testing.T) {
	dir := t.TempDir()
	for _, test := range []struct {
		file    string
		effects protocols.Effects
		count   int
	}{{"a", nil, 1}, {"a", nil, 0}, {"b", protocols.Effects{protocols.Note{Kind: protocols.Restored}}, 0}} {
		synctest.Test(t, func(t *testing.T) {
			calls := 0
			f := newFixture(t, admin.Config{Store: admin.TreeStore, ReportedFile: fmt.Sprint(dir, "/", test.file), OnRestored: func() { calls++ }}, nil)
			for _, step := range []struct {
				status            restore.State
				inProgress, calls int
			}{{restore.State{ID: "x", Parts: 1}, 1, 0}, {}, {restore.State{ID: "x", Parts: 2, IsDone: true}, 0, 1}} {
				f.node.StateMachine().(*tree.Tree).Restoring = step.status
				f.emit(test.effects...)
				f.emit()
				f.send("GET /backup?local=yes", "").want([]int{200, 409}[step.inProgress])
				if f.wantMetric("restore_in_progress", step.inProgress); calls != step.calls {
					t.Errorf("OnRestored has been called %d times at %+v", calls, step.status)
				}
			}
			f.wantMetric("restores_total", test.count)
			if log := f.log.String(); test.count == 1 && strings.Count(log, "a restore ") != 3 {
				t.Errorf("want a start, a failure and a completion in the log:\n%s", log)
			}
		})
	}
}

// Clients have emptied a restored tree when an earlier attempt with another file arrives.
func TestTreeIsRestoredOnlyOnce(t *testing.T) {
	withFixture(t, admin.TreeStore, func(f *fixture) {
		f.send("PUT /backup", emptyTreeBackup(f.t, 5, time.Now())).want(200)
		f.send("PUT /backup", twoPartBackup(f.t, admin.TreeStore, "x")).want(409, noEffect, "before")
	})
}

// The response is lost after the restore, and clients write before the command repeats its request.
func TestRepeatedRequestLearnsOfItsOwnRestore(t *testing.T) {
	withFixture(t, admin.JournalStore, func(f *fixture) {
		for range 2 {
			put := f.newExchange(f.t.Context(), "PUT /backup", twoPartBackup(f.t, admin.JournalStore, "x"))
			put.request.Header.Set(adminapi.IdempotencyHeader, "7")
			f.serve(put).want(200, `"written":2`)
			f.send("POST /v1/command", `{"op":"delete","key":"a"}`).want(200)
		}
		f.send("GET /v1/status", "").want(200, `"keys":1`)
	})
}

// A follower that loses its link may rejoin the same leader, and then no new epoch makes it repeat a request.
func TestTakeoverRepeatsAPartThatIsLost(t *testing.T) {
	withFixture(t, admin.TreeStore, func(f *fixture) {
		f.play(ignore, ignore, apply)
		if err := f.LoadPart(f.t.Context(), restore.Part{ID: "copy", Number: 1}); err != nil || len(f.requests) != 3 {
			f.t.Errorf("after %d requests: %v", len(f.requests), err)
		}
	})
}
