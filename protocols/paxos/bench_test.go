package paxos

import (
	"maps"
	"testing"
	"time"

	"quorumlab/checker/clustertest"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// cluster is three replicas of which node 1 leads, with links and disks that
// take no time.
type cluster struct{ clustertest.Instant[*Node] }

func newCluster(b testing.TB, sets map[string]string) *cluster {
	b.Helper()
	return newClusterAt(b, 0, sets)
}

func newClusterAt(b testing.TB, now time.Duration, sets map[string]string) *cluster {
	b.Helper()
	c := &cluster{Now: now}
	config := clustertest.Config(Protocol(), 3, 100, map[string]string{"prevote": "off"})
	maps.Copy(config.Parameters, sets)
	c.Boot(b, Protocol(), config)
	c.Drain()
	c.Step(1, protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
	c.Step(1, protocols.TimerFired{Timer: protocols.Timer{Name: timerElection}})
	c.Drain()
	if !c.Nodes[1].isLeader() {
		b.Fatal("no leader")
	}
	return c
}

// BenchmarkWrite measures one write that is sent to a follower of three replicas, from the request
// to the last delivery, snapshots included.
func BenchmarkWrite(b *testing.B) {
	c := newCluster(b, nil)
	var command protocols.Command = kv.Command{Op: kv.Put, Key: "x", Value: "1"}
	c.Benchmark(b, func(request uint64) {
		c.Step(2, protocols.Requested{Client: 1, Request: request, Command: command})
	})
	if c.Nodes[3].Chosen < uint64(b.N) {
		b.Fatalf("%d slots of %d are chosen", c.Nodes[3].Chosen, b.N)
	}
}

// BenchmarkBatch measures 32 concurrent writes that are sent to the leader.
func BenchmarkBatch(b *testing.B) {
	c := newCluster(b, map[string]string{"pipeline": "1"})
	var command protocols.Command = kv.Command{Op: kv.Put, Key: "x", Value: "1"}
	c.Benchmark(b, func(request uint64) {
		for client := range protocols.ClientID(32) {
			c.Step(1, protocols.Requested{Client: client + 1, Request: request, Command: command})
		}
	})
}

// BenchmarkRead measures one linearizable read that is sent to a follower.
func BenchmarkRead(b *testing.B) {
	for _, mode := range []string{"index", "lease"} {
		b.Run(mode, func(b *testing.B) {
			c := newCluster(b, map[string]string{"reads": mode})
			var command protocols.Command = kv.Command{Op: kv.Get, Key: "x"}
			c.Benchmark(b, func(request uint64) {
				c.Step(2, protocols.Requested{Client: 1, Request: request, Command: command})
			})
		})
	}
}
