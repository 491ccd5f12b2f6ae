package simulation

import (
	"fmt"
	"slices"
	"testing"

	"quorumlab/checker/measure/cost"
	"quorumlab/scenarios/labtest/costtest"
)

// zabSequentialScenario runs one operation at a time, long after the election, which the last node
// wins, and between heartbeats.
const zabSequentialScenario = `
name: alone
title: one operation at a time
protocol: zab
cluster: {nodes: 3}
links: {delay: {constant: 1ms}}
clients:
  - {name: beside-follower, at: n1, timeout: 2s}
  - {name: beside-leader, at: %s, timeout: 2s}
workload:
  script:
    - {at: 5013ms, client: beside-leader, %[2]s}
    - {at: 6013ms, client: beside-leader, %[2]s}
    - {at: 7013ms, client: beside-follower, %[2]s}
until: 10s
`

// TestZabCostOfAWrite checks the costs given by Junqueira, Reed and Serafini (DSN 2011, section IV-C):
// two message delays from the leader to commit, 3(n-1) messages, and one fsync at each node. A
// write sent to a follower adds one hop to the leader and one back.
func TestZabCostOfAWrite(t *testing.T) {
	for _, nodes := range []int{3, 5} {
		leader := fmt.Sprintf("n%d", nodes)
		c := costtest.Cost(t, fmt.Sprintf(zabSequentialScenario, leader, "write: x, value: v"), fmt.Sprintf("cluster.nodes=%d", nodes)).Of(cost.Write)
		want := []cost.Delays{{Role: "following", Delays: 4, Operations: 1}, {Role: "leading", Delays: 2, Operations: 2}}
		if c.Answered != 3 || !slices.Equal(c.Delays, want) {
			t.Errorf("%d nodes: %d answered, delays %+v", nodes, c.Answered, c.Delays)
		}
		if sent, want := c.MessageCount(), int64(3*3*(nodes-1)+1); sent != want {
			t.Errorf("%d nodes: three writes take %d messages, want %d: %+v", nodes, sent, want, c.Messages)
		}
		if leading, following := c.FsyncCount("leading"), c.FsyncCount("following"); leading != 3 || following != int64(3*(nodes-1)) || len(c.Fsyncs) != nodes {
			t.Errorf("%d nodes: three writes take %+v", nodes, c.Fsyncs)
		}
	}
}

// TestZabCostOfObservers checks that each observer adds one INFORM message to a write, and one fsync
// that no node waits for. That is why observers scale reads where more followers would slow writes
// down (Apache ZooKeeper, "ZooKeeper Observers"). A write sent to an observer takes two more hops,
// as at a follower.
func TestZabCostOfObservers(t *testing.T) {
	for _, observers := range []int{0, 1, 4} {
		for _, at := range []string{"n3", fmt.Sprintf("n%d", 3+observers)} {
			document := fmt.Sprintf(zabSequentialScenario, at, "write: x, value: v")
			c := costtest.Cost(t, document, "cluster.members=3", fmt.Sprintf("cluster.nodes=%d", 3+observers)).Of(cost.Write)
			delays := map[string]int{"leading": 2, "following": 4, "observing": 4}
			for _, d := range c.Delays {
				if d.Delays != delays[d.Role] {
					t.Errorf("%d observers, asked at %s: %+v", observers, at, d)
				}
			}
			hops := 1 // the follower's way to the leader
			if at != "n3" {
				hops = 3
			}
			if sent, want := c.MessageCount(), int64(3*(3*2+observers)+hops); c.Answered != 3 || sent != want {
				t.Errorf("%d observers, asked at %s: three writes take %d messages, want %d: %+v", observers, at, sent, want, c.Messages)
			}
			if voting := c.FsyncCount("leading") + c.FsyncCount("following"); voting != 9 || c.FsyncCount("observing") != int64(3*observers) {
				t.Errorf("%d observers, asked at %s: three writes take %+v", observers, at, c.Fsyncs)
			}
		}
	}
}

// TestZabCostOfARead checks that a linearizable read costs a round of pings, and a local read no
// messages.
func TestZabCostOfARead(t *testing.T) {
	document := fmt.Sprintf(zabSequentialScenario, "n3", "read: x")
	c := costtest.Cost(t, document).Of(cost.Read)
	want := []cost.Delays{{Role: "following", Delays: 4, Operations: 1}, {Role: "leading", Delays: 2, Operations: 2}}
	if sent := c.MessageCount(); sent != 3*4+2 || !slices.Equal(c.Delays, want) || len(c.Fsyncs) != 0 {
		t.Errorf("%d messages %+v, delays %+v, fsyncs %+v", sent, c.Messages, c.Delays, c.Fsyncs)
	}
	c = costtest.Cost(t, document, "parameters.reads=local").Of(cost.Read)
	want = []cost.Delays{{Role: "following", Operations: 1}, {Role: "leading", Operations: 2}}
	if c.MessageCount() != 0 || !slices.Equal(c.Delays, want) || len(c.Fsyncs) != 0 {
		t.Errorf("local: messages %+v, delays %+v, fsyncs %+v", c.Messages, c.Delays, c.Fsyncs)
	}
}

// TestZabCostOfABatch checks that concurrent writes share fsyncs, ACKs and COMMITs, and still take two
// message delays each.
func TestZabCostOfABatch(t *testing.T) {
	c := costtest.Cost(t, `
name: batch
title: eight sessions write at once
protocol: zab
cluster: {nodes: 3, disk: {latency: {constant: 20ms}}}
links: {delay: {constant: 1ms}}
clients:
  - {name: c, at: n3, count: 8, timeout: 2s}
workload:
  random: {from: 5s, until: 9s, rate: 100/s, keys: 3, mix: {write: 100}}
until: 12s
`).Of(cost.Write)
	if c.Answered < 1000 {
		t.Fatalf("%d writes were answered", c.Answered)
	}
	if fsyncs := c.FsyncCount("leading"); fsyncs*3 > c.Answered {
		t.Errorf("%d fsyncs of the leader for %d writes", fsyncs, c.Answered)
	}
	if sent := c.MessageCount(); sent >= 5*c.Answered || sent < 2*c.Answered {
		t.Errorf("%d messages for %d writes: %+v", sent, c.Answered, c.Messages)
	}
	if len(c.Delays) != 1 || c.Delays[0].Delays != 2 || c.Delays[0].Operations != c.Answered {
		t.Errorf("%d writes, delays %+v", c.Answered, c.Delays)
	}
}
