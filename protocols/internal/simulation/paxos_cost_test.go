package simulation

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure/cost"
	"quorumlab/scenarios/labtest/costtest"
)

// paxosSequentialOperations is a scenario with one operation at a time, long after the election and
// between heartbeats.
const paxosSequentialOperations = `
name: alone
title: one operation at a time
protocol: paxos
cluster: {nodes: %d}
links: {delay: {constant: 1ms}}
clients:
  - {name: beside-1, at: n1, timeout: 2s}
  - {name: beside-2, at: n2, timeout: 2s}
  - {name: beside-3, at: n3, timeout: 2s}
workload:
  script:
    - {at: 5013ms, client: beside-1, %[2]s}
    - {at: 6013ms, client: beside-2, %[2]s}
    - {at: 7013ms, client: beside-3, %[2]s}
until: 10s
`

// checkDelays checks the number of message delays of each operation, and returns how many
// operations were sent to followers.
func checkDelays(t *testing.T, c cost.Operations, leading, following int) (handed int64) {
	t.Helper()
	total := int64(0)
	for _, d := range c.Delays {
		want := following
		if d.Role == "leading" {
			want = leading
		}
		if d.Delays != want {
			t.Errorf("asked of a node that is %q: %d delays, want %d", d.Role, d.Delays, want)
		}
		if total += d.Operations; d.Role != "leading" {
			handed += d.Operations
		}
	}
	if total != c.Answered || c.Answered != 3 {
		t.Errorf("%d answered, delays %+v", c.Answered, c.Delays)
	}
	return handed
}

// TestPaxosCostOfACommand checks that in steady state a command is chosen two message delays after it
// reaches the leader (Lamport, "Paxos made simple", section 3). A follower adds one delay to
// forward it and one for the Commit. A command takes 2(n-1) messages for the votes, n-1 for the
// Commit, one Forward, and one fsync at each acceptor.
func TestPaxosCostOfACommand(t *testing.T) {
	for _, nodes := range []int{3, 5} {
		c := costtest.Cost(t, fmt.Sprintf(paxosSequentialOperations, nodes, "write: x, value: v")).Of(cost.Write)
		handed := checkDelays(t, c, 2, 4)
		if sent, want := c.MessageCount(), int64(3*3*(nodes-1))+handed; sent != want {
			t.Errorf("%d nodes: three commands take %d messages, want %d: %+v", nodes, sent, want, c.Messages)
		}
		forced := int64(0)
		for _, f := range c.Fsyncs {
			forced += f.Count
			if f.Count != 3 {
				t.Errorf("%d nodes: %s makes %d fsyncs for three commands", nodes, f.Node, f.Count)
			}
		}
		if forced != int64(3*nodes) {
			t.Errorf("%d nodes: three commands take %+v", nodes, c.Fsyncs)
		}
	}
}

// TestPaxosCostOfARead checks that a read by read index costs a round of heartbeats and no fsync, a read
// by lease costs the leader nothing, and a read through the log costs as much as a write.
func TestPaxosCostOfARead(t *testing.T) {
	document := fmt.Sprintf(paxosSequentialOperations, 3, "read: x")
	c := costtest.Cost(t, document).Of(cost.Read)
	if handed := checkDelays(t, c, 2, 4); handed != 2 || c.MessageCount() != 3*4+2*2 || len(c.Fsyncs) != 0 {
		t.Errorf("index: %d messages %+v, fsyncs %+v", c.MessageCount(), c.Messages, c.Fsyncs)
	}
	c = costtest.Cost(t, document, "parameters.reads=lease").Of(cost.Read)
	checkDelays(t, c, 0, 2)
	if sent := c.MessageCount(); sent != 2*2 || len(c.Fsyncs) != 0 {
		t.Errorf("lease: %d messages %+v, fsyncs %+v", sent, c.Messages, c.Fsyncs)
	}
	c = costtest.Cost(t, document, "parameters.reads=log").Of(cost.Read)
	checkDelays(t, c, 2, 4)
	if len(c.Fsyncs) != 3 {
		t.Errorf("log: fsyncs %+v", c.Fsyncs)
	}
	c = costtest.Cost(t, document, "parameters.reads=local").Of(cost.Read)
	checkDelays(t, c, 0, 0)
	if c.MessageCount() != 0 || len(c.Fsyncs) != 0 {
		t.Errorf("local: messages %+v, fsyncs %+v", c.Messages, c.Fsyncs)
	}
}

// TestPaxosCostOfTheSynod checks the cost of a command when every node proposes: four message delays for
// both phases, and two fsyncs at each acceptor. It takes 4(n-1) messages for the phases, 2(n-1) for
// the first heartbeats of the ballot, and n-1 for the Commit.
func TestPaxosCostOfTheSynod(t *testing.T) {
	for _, nodes := range []int{3, 5} {
		c := costtest.Cost(t, fmt.Sprintf(paxosSequentialOperations, nodes, "write: x, value: v"), "parameters.proposers=all").Of(cost.Write)
		checkDelays(t, c, 4, 4)
		forced := map[string]int64{}
		for _, f := range c.Fsyncs {
			forced[f.Node] += f.Count
		}
		for node, count := range forced {
			if count != 2*3 {
				t.Errorf("%d nodes: %s makes %d fsyncs for three commands", nodes, node, count)
			}
		}
		if sent, want := c.MessageCount(), int64(3*7*(nodes-1)); sent != want || len(forced) != nodes {
			t.Errorf("%d nodes: three commands take %d messages, want %d: %+v, fsyncs %+v", nodes, sent, want, c.Messages, c.Fsyncs)
		}
	}
}

// TestPaxosCostOfABatch checks that concurrent commands share messages and fsyncs, and that only
// commands that wait for a batch take longer.
func TestPaxosCostOfABatch(t *testing.T) {
	document := `
name: batch
title: sixteen sessions write at once
protocol: paxos
parameters: {pipeline: 2}
cluster: {nodes: 3, disk: {latency: {constant: 10ms}}}
links: {delay: {constant: 1ms}}
clients:
  - {name: a, at: n1, count: 8, timeout: 2s}
  - {name: b, at: n2, count: 8, timeout: 2s}
workload:
  random: {from: 5s, until: 9s, rate: 50/s, keys: 3, mix: {write: 100}}
until: 12s
`
	c := costtest.Cost(t, document).Of(cost.Write)
	if c.Answered < 1000 {
		t.Fatalf("%d commands were answered", c.Answered)
	}
	forced := int64(0)
	for _, f := range c.Fsyncs {
		forced = max(forced, f.Count)
	}
	if forced*2 > c.Answered {
		t.Errorf("a node makes %d fsyncs for %d commands", forced, c.Answered)
	}
	count := func(message string) (n int64) {
		at := slices.IndexFunc(c.Messages, func(m cost.Messages) bool { return m.Type == message })
		if at >= 0 {
			n = c.Messages[at].Count
		}
		return n
	}
	if accepts := count("paxos.Accept"); accepts == 0 || accepts*2 > 2*c.Answered {
		t.Errorf("%d commands take %+v", c.Answered, c.Messages)
	}
}

// TestPaxosCostOfAPipeline checks that with pipeline=p and batch=1, p commands are in flight at a time,
// so that sixteen concurrent commands take 16/p rounds of two message delays and an fsync. They end before the next heartbeat.
func TestPaxosCostOfAPipeline(t *testing.T) {
	const round = 12 * time.Millisecond // 2 × 5 ms and 2 ms
	script := ""
	for i := range 16 {
		script += fmt.Sprintf("    - {at: 30013ms, client: a%d, write: k%d, value: v}\n", i+1, i+1)
	}
	document := `
name: pipeline
title: sixteen sessions write at one instant
protocol: paxos
parameters: {batch: 1}
cluster: {nodes: 3, tick: 1s, disk: {latency: {constant: 2ms}}}
links: {delay: {constant: 5ms}}
clients: [{name: a, at: %s, count: 16, timeout: 2s}]
workload:
  script:
` + script + "until: 33s\n"
	// Who leads is the seed's choice: where the leader is asked it takes least.
	last := func(pipeline int) time.Duration {
		least := time.Hour
		for _, at := range []string{"n1", "n2", "n3"} {
			report := costtest.Run(t, fmt.Sprintf(document, at), fmt.Sprint("parameters.pipeline=", pipeline))
			took := time.Duration(0)
			for _, o := range report.Runs[0].History {
				if o.Outcome != history.OK {
					t.Fatalf("%+v", o)
				}
				took = max(took, time.Duration(o.Return-o.Invoke))
			}
			least = min(least, took)
		}
		return least
	}
	for pipeline, rounds := range map[int]time.Duration{1: 16, 2: 8, 8: 2} {
		if took := last(pipeline); took < rounds*round || took >= (rounds+1)*round {
			t.Errorf("pipeline=%d: the last is answered after %v, want %d rounds of %v", pipeline, took, rounds, round)
		}
	}
}
