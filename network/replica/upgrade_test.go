package replica_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"quorumlab/network/replica"
)

// Ledger keeps its commands. Its type parameter makes the versions of a program.
type Ledger[C any] struct{ Entries []C }

func (l *Ledger[C]) Apply(c C) int {
	l.Entries = append(l.Entries, c)
	return len(l.Entries)
}

func (l *Ledger[C]) Snapshot() Ledger[C] { return Ledger[C]{slices.Clone(l.Entries)} }
func (l *Ledger[C]) Restore(s Ledger[C]) { *l = s.Snapshot() }

type (
	pay        struct{ From, To string }
	swappedPay struct{ To, From string }
	payWithFee struct{ From, To, Fee string }
)

// openVersion opens a replica of c with any state machine.
func openVersion[M replica.StateMachine[C, R, S], C, R, S any](c *cluster, id replica.ID, newMachine func() M) (*replica.Replica[M, C, R], error) {
	config := c.config(id)
	config.Cluster = "notes"
	r, err := replica.Open(newMachine, config)
	if err == nil {
		c.t.Cleanup(func() { r.Close() })
	}
	return r, err
}

func newLedger[C any]() *Ledger[C] { return &Ledger[C]{} }

func openLedger[C any](c *cluster, id replica.ID) *replica.Replica[*Ledger[C], C, int] {
	c.t.Helper()
	r, err := openVersion(c, id, newLedger[C])
	c.must(err)
	return r
}

func entriesOf[C any](c *cluster, r *replica.Replica[*Ledger[C], C, int]) (entries []C) {
	c.t.Helper()
	c.must(r.Read(c.ctx, func(l *Ledger[C]) { entries = slices.Clone(l.Entries) }))
	return entries
}

func errorOf[T any](_ T, err error) error { return err }

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the error is %v, not %q", err, want)
	}
}

// logWatcher receives the log of a cluster, and closes seen at the first line with a text.
type logWatcher struct {
	text string
	seen chan struct{}
	once sync.Once
}

func (w *logWatcher) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(w.text)) {
		w.once.Do(func() { close(w.seen) })
	}
	return len(line), nil
}

// watchLog returns a channel that is closed when a replica that is opened from now on logs a text.
func (c *cluster) watchLog(text string) <-chan struct{} {
	w := &logWatcher{text: text, seen: make(chan struct{})}
	c.template.Log = slog.New(slog.NewTextHandler(w, nil))
	return w.seen
}

func (c *cluster) await(event <-chan struct{}) {
	c.t.Helper()
	select {
	case <-event:
	case <-c.ctx.Done():
		c.t.Fatal("the event has not happened")
	}
}

// These change the result and the snapshot of a Ledger.
type (
	otherResult   struct{ Ledger[payWithFee] }
	otherSnapshot struct{ Ledger[payWithFee] }
)

func (*otherResult) Apply(payWithFee) string { return "" }
func (*otherSnapshot) Snapshot() Ledger[pay] { return Ledger[pay]{} }
func (*otherSnapshot) Restore(Ledger[pay])   {}

func TestFolderAndBackupAreRefusedByTypesThatWouldMisreadThem(t *testing.T) {
	c := newCluster(t, replica.Raft, 1)
	first := openLedger[pay](c, 1)
	c.must(errorOf(first.Submit(c.ctx, pay{"Ada", "Bob"})))
	c.must(first.Close())
	expectError(t, errorOf(openVersion(c, 1, newLedger[swappedPay])), "command.To stands in the place of command.From")

	second := openLedger[payWithFee](c, 1)
	c.must(errorOf(second.Submit(c.ctx, payWithFee{Fee: "5"})))
	var backup bytes.Buffer
	c.must(second.Backup(c.ctx, &backup))
	c.must(second.Close())
	expectError(t, errorOf(openVersion(c, 1, newLedger[pay])), "command.Fee is missing")
	expectError(t, errorOf(openVersion(c, 1, func() *otherResult { return &otherResult{} })), "result has the type string in place of int")
	expectError(t, errorOf(openVersion(c, 1, func() *otherSnapshot { return &otherSnapshot{} })), "snapshot.Entries[].Fee is missing")
	if got := entriesOf(c, openLedger[payWithFee](c, 1)); !slices.Equal(got, []payWithFee{{"Ada", "Bob", ""}, {Fee: "5"}}) {
		t.Errorf("the entries are %v", got)
	}

	expectError(t, openLedger[swappedPay](newCluster(t, replica.Raft, 1), 1).Restore(c.ctx, bytes.NewReader(backup.Bytes())), "command.To stands")
	expectError(t, openLedger[pay](newCluster(t, replica.Raft, 1), 1).Restore(c.ctx, bytes.NewReader(backup.Bytes())), "command.Fee is missing")
}

// The files in testdata were written before there were descriptions and times.
func TestFolderAndBackupWithoutADescriptionAreRead(t *testing.T) {
	c := newCluster(t, replica.Raft, 1)
	c.must(os.CopyFS(c.config(1).Dir, os.DirFS("testdata/undescribed/folder")))
	want := map[string]string{"todo": "xxxxx"}
	if got := c.open(1).read(1); !maps.Equal(got, want) {
		t.Errorf("the folder has %v", got)
	}
	c.close(1)
	expectError(t, errorOf(openVersion(c, 1, newLedger[pay])), "command.From stands in the place of command.Name")

	backup, err := os.ReadFile(filepath.Join("testdata", "undescribed", "backup"))
	c.must(err)
	c = newCluster(t, replica.Zab, 1).open(1)
	if c.must(c.replicas[1].Restore(c.ctx, bytes.NewReader(backup))); !maps.Equal(c.read(1), want) {
		t.Errorf("the backup has %v", c.read(1))
	}
}

func TestPeersRefuseTypesThatTheyWouldMisread(t *testing.T) {
	c := newCluster(t, replica.Raft, 2)
	refused := c.watchLog("node=2 address") // Replica 2 has rejected a connection.
	first, swapped := openLedger[pay](c, 1), openLedger[swappedPay](c, 2)
	c.await(refused)
	ctx, cancel := context.WithTimeout(c.ctx, 50*time.Millisecond)
	defer cancel()
	expectError(t, errorOf(swapped.Submit(ctx, swappedPay{})), "command.To stands in the place of command.From")
	c.must(swapped.Close())
	openLedger[pay](c, 2)
	c.must(errorOf(first.Submit(c.ctx, pay{})))
}

func TestAppendedFieldIsRefusedUntilAllReplicasHaveIt(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, protocol replica.Protocol) {
		c := newCluster(t, protocol, 2)
		upgraded, old := openLedger[payWithFee](c, 1), openLedger[pay](c, 2)
		c.must(errorOf(upgraded.Submit(c.ctx, payWithFee{From: "new"})))
		c.must(errorOf(old.Submit(c.ctx, pay{From: "old"})))
		_, err := upgraded.Submit(c.ctx, payWithFee{Fee: "early"})
		if expectError(t, err, "replica 2 does not know the field command.Fee"); !errors.Is(err, replica.ErrNotDone) {
			t.Errorf("the error is %v", err)
		}
		c.must(old.Close())
		last := openLedger[payWithFee](c, 2)
		entriesOf(c, last)
		c.must(errorOf(upgraded.Submit(c.ctx, payWithFee{Fee: "5"})))
		if got := entriesOf(c, last); !slices.Equal(got, []payWithFee{{From: "new"}, {From: "old"}, {Fee: "5"}}) {
			t.Errorf("the entries are %v", got)
		}
	})
}

// countingLedger has appended a field to the snapshot of a Ledger, and uses it at once.
type countingLedger struct {
	Entries []pay
	Count   int
}

func (l *countingLedger) Apply(pay) int            { l.Count++; return l.Count }
func (l *countingLedger) Snapshot() countingLedger { return *l }
func (l *countingLedger) Restore(s countingLedger) { *l = s }

// upgradeLate submits 20 commands while an old replica is down, expects that one to stop at a field, and returns it after its upgrade.
func upgradeLate[M replica.StateMachine[C, int, S], C, S any](t *testing.T, c *cluster, newMachine func() M, command C, field string) *replica.Replica[M, C, int] {
	open := func(id replica.ID) *replica.Replica[M, C, int] {
		r, err := openVersion(c, id, newMachine)
		c.must(err)
		return r
	}
	c.template.Members = []replica.ID{1}
	upgraded, old := open(1), openLedger[pay](c, 2)
	entriesOf(c, old)
	c.must(errors.Join(old.Close(), upgraded.Close()))
	upgraded = open(1)
	for range 20 {
		c.must(errorOf(upgraded.Submit(c.ctx, command)))
	}
	c.must(upgraded.Close()) // The messages that wait for the old replica would spare it the snapshot.
	open(1)
	old = openLedger[pay](c, 2)
	c.await(old.Done())
	expectError(t, old.Err(), field)
	return open(2)
}

func TestOldReplicaStopsBeforeItDropsAField(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, protocol replica.Protocol) {
		c, command := newCluster(t, protocol, 2), payWithFee{Fee: "5"}
		if got := entriesOf(c, upgradeLate(t, c, newLedger[payWithFee], command, "command.Fee")); !slices.Equal(got, slices.Repeat([]payWithFee{command}, 20)) {
			t.Errorf("after the upgrade, the entries are %v", got)
		}
		c = newCluster(t, protocol, 2)
		c.template.Parameters = frequentSnapshots[protocol]
		last := upgradeLate(t, c, func() *countingLedger { return &countingLedger{} }, pay{}, "snapshot.Count")
		c.must(last.Read(c.ctx, func(l *countingLedger) {
			if l.Count != 20 {
				t.Errorf("after the upgrade, the count is %d", l.Count)
			}
		}))
	})
}

// Tally lists its keys in a random order. One version of it counts differently.
type Tally struct {
	counts  map[int]int
	isWrong bool
}

func (t *Tally) Apply(key int) bool {
	if t.counts[key%16]++; key < 0 && t.isWrong {
		t.counts[key%16]++
	}
	return true
}

func (t *Tally) Snapshot() (pairs [][2]int) {
	for key, count := range t.counts {
		pairs = append(pairs, [2]int{key, count})
	}
	return pairs
}

func (t *Tally) Restore(pairs [][2]int) {
	clear(t.counts)
	for _, pair := range pairs {
		t.counts[pair[0]] = pair[1]
	}
}

func TestReplicasReportWhoseStateDiffers(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, protocol replica.Protocol) {
		for _, isBusy := range []bool{false, true} {
			c := newCluster(t, protocol, 3)
			var all []*replica.Replica[*Tally, int, bool]
			var reports []<-chan struct{}
			for id := range replica.ID(3) {
				reports = append(reports, c.watchLog("replicas differ"))
				r, err := openVersion(c, id+1, func() *Tally { return &Tally{map[int]int{}, id == 2} })
				c.must(err)
				all = append(all, r)
			}
			for key := -1; key < 8; key++ {
				c.must(errorOf(all[0].Submit(c.ctx, key)))
			}
			load, stop := context.WithCancel(c.ctx)
			var writers sync.WaitGroup
			for key := range 4 {
				writers.Go(func() {
					for isBusy && load.Err() == nil {
						all[0].Submit(load, key)
					}
				})
			}
			for i, report := range reports[:2] {
				c.await(report)
				if got := all[i].Status().Differing; !slices.Equal(got, []replica.ID{3}) {
					t.Errorf("replica %d differs from %v", i+1, got)
				}
			}
			c.await(reports[2])
			stop()
			writers.Wait()
		}
	})
}

func TestReplicasAgreeOnTheTimeOfACommand(t *testing.T) {
	type timed struct{ Now replica.Now }
	c := newCluster(t, replica.Raft, 2)
	first, second := openLedger[timed](c, 1), openLedger[timed](c, 2)
	before := time.Now()
	c.must(errorOf(first.Submit(c.ctx, timed{})))
	want := entriesOf(c, first)
	if at := want[0].Now.Time(); at.Before(before) || at.After(time.Now()) {
		t.Errorf("a command from %v has the time %v", before, at)
	}
	c.must(second.Close())
	if got := entriesOf(c, openLedger[timed](c, 2)); !slices.Equal(got, want) {
		t.Errorf("one replica has %v, and the other %v after a restart", want, got)
	}
}
