package replica_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"quorumlab/network/replica"
)

func Example() {
	dir, _ := os.MkdirTemp("", "notes")
	defer os.RemoveAll(dir)
	r, err := replica.Open(NewNotes, replica.Config{
		Protocol: replica.Raft, ID: 1, Dir: dir, Peers: replica.Peers{1: "127.0.0.1:0"}, Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		panic(err)
	}
	defer r.Close()
	fmt.Println(r.Submit(context.Background(), Append{Name: "todo", Text: "milk"}))
	r.Read(context.Background(), func(n *Notes) { fmt.Println(n.Texts) })
	// Output:
	// 4 <nil>
	// map[todo:milk]
}

func TestCommandsAreAppliedOnceWhileLeadersComeAndGo(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, protocol replica.Protocol) {
		c := newCluster(t, protocol, 4)
		c.template.Members = []replica.ID{1, 2, 3}
		learner := c.open(1, 2, 3, 4).replicas[4]
		var writers sync.WaitGroup
		var acknowledged atomic.Int64
		var isOver atomic.Bool
		for range 200 { // That is more than a replica has sessions.
			writers.Go(func() {
				for !isOver.Load() {
					if _, err := learner.Submit(c.ctx, Append{Name: "count", Text: "x"}); err != nil {
						t.Error(err)
						return
					}
					acknowledged.Add(1)
				}
			})
		}
		for range 3 {
			c.submit(4, Append{Name: "other"})
			id, leading := c.awaitLeader()
			if c.close(id); leading.Err() == nil {
				t.Error("a closed replica still leads")
			}
			c.open(id)
		}
		isOver.Store(true)
		writers.Wait()
		c.close(1, 2, 3, 4)
		c.open(1, 2, 3, 4)
		for id := range c.replicas {
			if got := len(c.read(id)["count"]); got != int(acknowledged.Load()) {
				t.Errorf("replica %d has applied %d of %d commands", id, got, acknowledged.Load())
			}
		}
	})
}

func TestCallerCanRepeatACommandAtAnotherReplica(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, protocol replica.Protocol) {
		c := newCluster(t, protocol, 3).open(1, 2, 3)
		for number := range 2 {
			for _, r := range c.replicas {
				if length, err := r.SubmitAs(c.ctx, 7, uint64(number+1), Append{Text: "x"}); length != number+1 || err != nil {
					t.Errorf("the command %d gives %d, %v", number+1, length, err)
				}
			}
		}
		if _, err := c.replicas[1].SubmitAs(c.ctx, 7, 1, Append{Text: "x"}); !errors.Is(err, replica.ErrUnknown) || c.ctx.Err() != nil {
			t.Errorf("an outdated command gives %v", err)
		}
		c.close(3)
		for number := uint64(3); number <= 4; number++ {
			_, err := c.replicas[1].SubmitAs(c.ctx, 7, number, Append{Text: "x"})
			c.must(err)
		}
		// A replica that catches up may apply the command 3 while the repetition waits, and then knows its result.
		length, err := c.open(3).replicas[3].SubmitAs(c.ctx, 7, 3, Append{Text: "x"})
		isFirstResult := err == nil && length == 3
		if !isFirstResult && !errors.Is(err, replica.ErrUnknown) || c.ctx.Err() != nil {
			t.Errorf("at a replica that lags behind, an outdated command gives %d, %v", length, err)
		}
		if text := c.read(3)[""]; text != "xxxx" {
			t.Errorf("four commands have written %q", text)
		}
	})
}

func TestErrorsSayWhetherACommandMayHaveBeenApplied(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, protocol replica.Protocol) {
		c := newCluster(t, protocol, 3).open(1)
		expect := func(id replica.ID, command Append, wanted ...error) {
			t.Helper()
			ctx, cancel := context.WithTimeout(c.ctx, 50*time.Millisecond)
			defer cancel()
			_, err := c.replicas[id].Submit(ctx, command)
			if errors.Is(err, replica.ErrNotDone) == errors.Is(err, replica.ErrUnknown) || slices.ContainsFunc(wanted, func(e error) bool { return !errors.Is(err, e) }) {
				t.Errorf("the error is %v, not %v", err, wanted)
			}
		}
		expect(1, Append{Name: "early"}, replica.ErrNotDone, context.DeadlineExceeded)
		c.open(2, 3)
		expect(1, Append{Name: "large", Text: strings.Repeat("x", replica.MaxCommandBytes)}, replica.ErrNotDone, replica.ErrTooLarge)
		c.submit(2, Append{Name: "largest", Text: strings.Repeat("x", replica.MaxCommandBytes-40)})
		if names := slices.Collect(maps.Keys(c.read(1))); len(names) != 1 {
			t.Errorf("there are the notes %q", names)
		}
		c.submit(1, Append{Name: "largest"})
		c.must(c.replicas[1].Read(c.ctx, func(*Notes) {
			if c.replicas[1].Status().Leader != 0 { // The replica cannot answer during a read.
				expect(1, Append{Name: "late"}, replica.ErrUnknown, context.DeadlineExceeded)
			}
		}))
		c.close(2, 3)
		ctx, cancel := context.WithTimeout(c.ctx, 50*time.Millisecond)
		defer cancel()
		if err := c.replicas[1].Read(ctx, func(*Notes) { t.Error("a minority has served a read") }); !errors.Is(err, replica.ErrNotDone) {
			t.Errorf("a read without a majority gives %v", err)
		}
		c.must(c.replicas[1].ReadLocal(c.ctx, func(*Notes) {}))
		expect(2, Append{}, replica.ErrNotDone, replica.ErrClosed)
	})
}

var frequentSnapshots = map[replica.Protocol]map[string]string{
	replica.Raft: {"snapshot": "3", "retain": "0"}, replica.Zab: {"snapCount": "3", "commitLogCount": "1"}, replica.Paxos: {"snapshot": "3", "retain": "0"},
}

func TestEmptyReplicaCopiesAStateLargerThanAMessage(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, protocol replica.Protocol) {
		c := newCluster(t, protocol, 3)
		c.template.Tick = 100 * time.Millisecond
		c.template.Parameters = frequentSnapshots[protocol]
		c.open(1, 2, 3)
		for i := range 8 {
			c.submit(1, Append{Name: fmt.Sprint(i), Text: "x"})
		}
		c.submit(1, Append{Name: "huge", Text: "0123456", Repeat: 3 << 20})
		want := c.read(3)
		c.close(3)
		c.must(os.RemoveAll(c.config(3).Dir))
		if got := c.open(3).read(3); !maps.Equal(got, want) {
			t.Errorf("the new replica has %d notes, and one of %d bytes", len(got), len(got["huge"]))
		}
	})
}

func TestPanicStopsTheReplicasAndLosesNothing(t *testing.T) {
	for _, protocol := range []replica.Protocol{replica.Raft, replica.Zab, replica.Paxos} {
		c := newCluster(t, protocol, 3).open(1, 2, 3)
		c.submit(1, Append{Name: "before", Text: "kept"})
		leader, _ := c.awaitLeader()
		isBroken.Store(true)
		_, err := c.replicas[leader].Submit(c.ctx, Append{Name: "poison", Text: "kept"})
		if !errors.Is(err, replica.ErrUnknown) || !strings.Contains(err.Error(), "the note is poisoned") || !strings.Contains(err.Error(), "(*Notes).Apply") {
			t.Errorf("%s: the error is %v", protocol, err)
		}
		if <-c.replicas[leader].Done(); c.replicas[leader].Err() == nil {
			t.Errorf("%s: the replica has not failed", protocol)
		}
		for _, r := range c.replicas {
			r.Close()
		}
		isBroken.Store(false)
		if got := c.open(1, 2, 3).read(2); got["before"] != "kept" || got["poison"] != "kept" {
			t.Errorf("%s: the corrected state machine has %v", protocol, got)
		}
	}
}

func TestPanicOfAReadReachesItsCaller(t *testing.T) {
	c := newCluster(t, replica.Raft, 1).open(1)
	defer func() {
		if r := recover(); r != "mine" {
			t.Errorf("the panic is %v", r)
		}
		c.submit(1, Append{})
	}()
	c.replicas[1].Read(c.ctx, func(*Notes) { panic("mine") })
}

func TestReplicaJoinsAndReplacesAMember(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, protocol replica.Protocol) {
		c := newCluster(t, protocol, 3).open(1, 2, 3)
		c.submit(1, Append{Text: "x"})
		if err := c.replicas[1].ChangeMembers(c.ctx, 2, 3, 4); !errors.Is(err, replica.ErrNotDone) {
			t.Errorf("adding an unknown replica gives %v", err)
		}
		c.template.Peers[4] = freeAddress()
		for id := range replica.ID(3) {
			c.close(id + 1)
			c.open(id + 1)
		}
		c.open(4).read(4)
		c.must(c.replicas[4].ChangeMembers(c.ctx, 4, 3, 2))
		c.submit(4, Append{Text: "x"})
		if got := c.replicas[4].Status(); !slices.Equal(got.Members, []replica.ID{2, 3, 4}) {
			t.Errorf("the status is %+v", got)
		}
		c.read(3)
		c.close(1, 2)
		if got := c.submit(4, Append{Text: "x"}); got != 3 {
			t.Errorf("the note has %d bytes", got)
		}
		var metrics strings.Builder
		if c.must(c.replicas[4].WriteMetrics(&metrics)); !strings.Contains(metrics.String(), `quorumlab_peer_connected{node="4",peer="3"} 1`) {
			t.Error(metrics.String())
		}
	})
}

func TestBackupIsRestoredWholeOrNotAtAll(t *testing.T) {
	source := newCluster(t, replica.Zab, 1).open(1)
	source.submit(1, Append{Name: "small", Text: "x"})
	source.submit(1, Append{Name: "large", Text: "abc", Repeat: 300_000})
	var backup bytes.Buffer
	source.must(source.replicas[1].Backup(source.ctx, &backup))
	whole := backup.Bytes()
	flipped := bytes.Clone(whole)
	flipped[len(flipped)-100] ^= 1
	forEachProtocol(t, func(t *testing.T, protocol replica.Protocol) {
		c := newCluster(t, protocol, 3).open(1, 2, 3)
		for _, bad := range [][]byte{nil, whole[:len(whole)-1], whole[:len(whole)/2], flipped, bytes.Replace(whole, []byte("notes"), []byte("seats"), 1)} {
			if err := c.replicas[1].Restore(c.ctx, bytes.NewReader(bad)); !errors.Is(err, replica.ErrNotDone) || len(c.read(2)) != 0 {
				t.Errorf("a bad backup gives %v", err)
			}
		}
		c.must(c.replicas[2].Restore(c.ctx, bytes.NewReader(whole)))
		c.close(1, 2, 3)
		if got := c.open(1, 2, 3).read(3); !maps.Equal(got, source.read(1)) {
			t.Errorf("there are %d notes", len(got))
		}
		if err := c.replicas[2].Restore(c.ctx, bytes.NewReader(whole)); !errors.Is(err, replica.ErrNotDone) {
			t.Errorf("a restore into a cluster with data gives %v", err)
		}
	})
}

func TestSalvageReportsALaterBackupOfAnAncestor(t *testing.T) {
	ancestor := newCluster(t, replica.Raft, 1).open(1)
	var backups [4]bytes.Buffer
	backUp := func(i int) {
		ancestor.submit(1, Append{Name: "old", Text: "x"})
		ancestor.must(ancestor.replicas[1].Backup(ancestor.ctx, &backups[i]))
	}
	for i := range 3 {
		backUp(i)
	}
	c := newCluster(t, replica.Raft, 1)
	c.template.Parameters = map[string]string{"snapshot": "2"}
	c.must(c.open(1).replicas[1].Restore(c.ctx, bytes.NewReader(backups[1].Bytes())))
	for range 10 {
		c.submit(1, Append{Name: "new", Text: "x"})
	}
	c.close(1)
	backUp(3)
	for i := range backups {
		file := filepath.Join(t.TempDir(), "backup")
		c.must(os.WriteFile(file, backups[i].Bytes(), 0o600))
		salvaged, err := replica.Salvage(NewNotes, c.config(1).Dir, file)
		c.must(err)
		if isLater := i > 1; salvaged.IsIncomplete != isLater || len(salvaged.Damage) > 0 != isLater || salvaged.State.Texts["old"] != "xx" {
			t.Errorf("with backup %d: %+v", i, salvaged)
		}
	}
}

// Prices has a command that is not plain data.
type Prices struct{ Notes }

func (*Prices) Apply(struct{ Price float64 }) int { return 0 }

func TestOpenRefusesMistakesAndKeepsTheFolder(t *testing.T) {
	c := newCluster(t, replica.Raft, 1).open(1)
	c.submit(1, Append{Text: "kept"})
	expect := func(want string, change func(*replica.Config)) {
		t.Helper()
		config := c.config(1)
		change(&config)
		if _, err := replica.Open(NewNotes, config); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, not %q", err, want)
		}
	}
	expect("in use", func(config *replica.Config) { config.Listen = freeAddress() })
	c.close(1)
	for want, change := range map[string]func(*replica.Config){
		`not to "notes node 1, zab"`:  func(config *replica.Config) { config.Protocol = replica.Zab },
		`not to "seats node 1, raft"`: func(config *replica.Config) { config.Cluster = "seats" },
		`not to "notes node 2, raft"`: func(config *replica.Config) { config.ID, config.Peers = 2, replica.Peers{2: freeAddress()} },
		"Config.Protocol":             func(config *replica.Config) { config.Protocol = "" },
		"Config.Dir":                  func(config *replica.Config) { config.Dir = "" },
		"no address":                  func(config *replica.Config) { config.ID = 2 },
		"host:port":                   func(config *replica.Config) { config.Peers = replica.Peers{1: "a"} },
		"same address":                func(config *replica.Config) { config.Peers = replica.Peers{1: "a:1", 2: "a:1"} },
		"Config.Members":              func(config *replica.Config) { config.Members = []replica.ID{2} },
		"linearizable":                func(config *replica.Config) { config.Parameters = map[string]string{"reads": "local"} },
		"batch":                       func(config *replica.Config) { config.Parameters = map[string]string{"batch": "0"} },
		"Config.TLS":                  func(config *replica.Config) { config.TLS = &replica.TLS{Certificate: "no.pem", Authority: "no.pem"} },
	} {
		expect(want, change)
	}
	if _, err := replica.Open(func() *Prices { return &Prices{} }, c.config(1)); err == nil || !strings.Contains(err.Error(), ".Price: float64") {
		t.Errorf("the error is %v", err)
	}
	if got := c.open(1).read(1)[""]; got != "kept" {
		t.Errorf("the note is %q", got)
	}
}
