package replica_test

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"quorumlab/network/replica"
)

// Notes is a state machine that appends to texts.
type Notes struct{ Texts map[string]string }

// Append appends Text to a note, Repeat more times. Its result is the note's new length.
type Append struct {
	Name, Text string
	Repeat     int
	// Pieces, if not 0, divides the text among so many new notes.
	Pieces int
}

// isBroken makes Apply panic for the note "poison".
var isBroken atomic.Bool

func NewNotes() *Notes { return &Notes{Texts: map[string]string{}} }

func (n *Notes) Apply(a Append) int {
	if a.Name == "poison" && isBroken.Load() {
		panic("the note is poisoned")
	}
	for i := range a.Pieces {
		size := len(a.Text) / a.Pieces
		n.Texts[fmt.Sprint(a.Name, "/", i)] = strings.Clone(a.Text[i*size:][:size])
	}
	if a.Pieces > 0 {
		return 0
	}
	n.Texts[a.Name] += strings.Repeat(a.Text, 1+a.Repeat)
	return len(n.Texts[a.Name])
}

func (n *Notes) Snapshot() map[string]string { return maps.Clone(n.Texts) }

func (n *Notes) Restore(texts map[string]string) {
	n.Texts = make(map[string]string, len(texts))
	maps.Copy(n.Texts, texts)
}

type notesReplica = replica.Replica[*Notes, Append, int]

// cluster is a set of replicas in this process.
type cluster struct {
	t testing.TB
	// ctx ends long after any request should have succeeded.
	ctx      context.Context
	dir      string
	template replica.Config
	replicas map[replica.ID]*notesReplica
}

func forEachProtocol(t *testing.T, test func(*testing.T, replica.Protocol)) {
	for _, protocol := range []replica.Protocol{replica.Raft, replica.Zab, replica.Paxos} {
		t.Run(string(protocol), func(t *testing.T) {
			t.Parallel()
			test(t, protocol)
		})
	}
}

// lastPort keeps the tests' ports apart, and below those that the kernel gives to outgoing connections.
// Each process begins at another port, because a second run of these tests would take those of a closed replica.
var lastPort atomic.Int32

func freeAddress() string {
	for {
		address := fmt.Sprint("127.0.0.1:", 21000+os.Getpid()%36*300+int(lastPort.Add(1)))
		if listener, err := net.Listen("tcp", address); err == nil {
			listener.Close()
			return address
		}
	}
}

// newCluster returns a cluster of which no replica is open yet.
func newCluster(t testing.TB, protocol replica.Protocol, size replica.ID) *cluster {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	c := &cluster{t: t, ctx: ctx, dir: t.TempDir(), replicas: map[replica.ID]*notesReplica{}}
	c.template = replica.Config{Protocol: protocol, Peers: replica.Peers{}, Tick: 20 * time.Millisecond, Log: slog.New(slog.NewTextHandler(t.Output(), nil))}
	for id := range size {
		c.template.Peers[id+1] = freeAddress()
	}
	t.Cleanup(func() {
		cancel()
		for _, r := range c.replicas {
			r.Close()
		}
	})
	return c
}

func (c *cluster) config(id replica.ID) replica.Config {
	config := c.template
	config.ID, config.Dir = id, filepath.Join(c.dir, fmt.Sprint(id))
	return config
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) open(ids ...replica.ID) *cluster {
	c.t.Helper()
	for _, id := range ids {
		r, err := replica.Open(NewNotes, c.config(id))
		c.must(err)
		c.replicas[id] = r
	}
	return c
}

func (c *cluster) close(ids ...replica.ID) {
	c.t.Helper()
	for _, id := range ids {
		c.must(c.replicas[id].Close())
	}
}

func (c *cluster) submit(id replica.ID, command Append) int {
	c.t.Helper()
	length, err := c.replicas[id].Submit(c.ctx, command)
	c.must(err)
	return length
}

func (c *cluster) read(id replica.ID) (texts map[string]string) {
	c.t.Helper()
	c.must(c.replicas[id].Read(c.ctx, func(n *Notes) { texts = n.Snapshot() }))
	return texts
}

// awaitLeader returns a replica that leads, and the context of its leadership.
func (c *cluster) awaitLeader() (replica.ID, context.Context) {
	type leader struct {
		id      replica.ID
		leading context.Context
	}
	ctx, cancel := context.WithCancel(c.ctx)
	defer cancel()
	found := make(chan leader, len(c.replicas))
	for id, r := range c.replicas {
		go func() {
			if leading, err := r.AwaitLeadership(ctx); err == nil {
				found <- leader{id, leading}
			}
		}()
	}
	select {
	case l := <-found:
		return l.id, l.leading
	case <-ctx.Done():
		c.t.Fatal("there is no leader")
		return 0, nil
	}
}
