package simulation

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/history"
	"quorumlab/scenarios/labtest/costtest"
)

// overload describes a bottleneck of the commit protocols.
type overload struct {
	name, bandwidth, fsync, work string
	keys                         int
}

// throughput returns the number of operations that succeed between 2 s and the given second, with that many clients
// at each of n1 and n3. It leaves out those that need no other node.
func (o overload) throughput(t *testing.T, protocol string, clients, seconds int) (served int) {
	var keys []string
	for i := range o.keys {
		keys = append(keys, fmt.Sprintf("n%d-%d", (i+1)%3+1, i))
	}
	report := costtest.Run(t, fmt.Sprintf(`
name: overload
protocol: %s
parameters: {ranges: "n2,n3"}
cluster: {nodes: 3, tick: 100ms, disk: {latency: {constant: %s}}}
links: {delay: {uniform: [1ms, 3ms]}, bandwidth: %s}
clients: [{name: a, at: n1, timeout: 2s, count: %d}, {name: b, at: n3, timeout: 2s, count: %[4]d}]
initial: {%s: 100000}
workload: {random: {from: 1s, until: %ds, rate: 5/s, keys: [%s], %s}}
until: %[6]ds
expect: {all: {linearizable: any}}
`, protocol, o.fsync, o.bandwidth, clients, strings.Join(keys, ": 100000, "), seconds, strings.Join(keys, ", "), o.work))
	for _, op := range report.Runs[0].History {
		isLocal := strings.HasPrefix(op.Key, op.Node) && (op.To == "" || strings.HasPrefix(op.To, op.Node))
		if op.Outcome == history.OK && !isLocal && time.Duration(op.Return) > 2*time.Second {
			served++
		}
	}
	return served
}

// Offered many times what they can serve, the commit protocols keep at least 70% of their throughput.
func TestCommitUnderOverload(t *testing.T) {
	for _, o := range []overload{
		{"large values", "10KB/s", "1ms", "size: 2000, mix: {write: 1}", 30},
		{"thin links", "5KB/s", "1ms", "mix: {transfer: 1}", 150},
		{"hot locks", "1GB/s", "20ms", "mix: {transfer: 1}", 3},
		{"one key on a slow disk", "1GB/s", "100ms", "mix: {write: 1}", 1},
	} {
		for _, protocol := range []string{"twopc", "threepc", "paxoscommit"} {
			normal, overloaded := o.throughput(t, protocol, 2, 5), o.throughput(t, protocol, 20, 5)
			if normal == 0 || overloaded < normal*7/10 {
				t.Errorf("%s, %s: 4 clients complete %d operations, and 40 complete %d", protocol, o.name, normal, overloaded)
			}
		}
	}
}

// Links of 2 KB/s carry about ten transfers a second, so that each repeated message delays the next vote.
func TestPaxosCommitDoesNotFloodThinLinks(t *testing.T) {
	o := overload{"thin links", "2KB/s", "1ms", "mix: {transfer: 1}", 300}
	for _, clients := range []int{1, 10} {
		if served := o.throughput(t, "paxoscommit", clients, 12); served < 60 {
			t.Errorf("%d clients complete %d operations in 10 s", 2*clients, served)
		}
	}
}

// On real machines the clocks count from the boot, so they may differ by days.
func TestNoCoordinatorStarves(t *testing.T) {
	for _, protocol := range commitProtocols {
		served := map[string]int{}
		for _, op := range play(t, protocol, `parameters: {ranges: "h,p"}
cluster: {nodes: 3, tick: 100ms, disk: {latency: 10ms}, clocks: {n2: {skew: 1h}, n3: {skew: -1h}}}
clients: [{name: a, at: n1, count: 6}, {name: b, at: n2, count: 6}, {name: c, at: n3, count: 6}]
initial: {a: 10000, i: 10000, z: 10000}
workload: {random: {from: 1s, rate: 8/s, keys: [a, i, z], mix: {transfer: 1}}}
until: 6s
`, 1) {
			if op.Outcome == history.OK {
				served[op.Node]++
			}
		}
		if 3*min(served["n1"], served["n2"], served["n3"]) <= max(served["n1"], served["n2"], served["n3"]) {
			t.Errorf("%s: the nodes complete %v transfers", protocol, served)
		}
	}
}

// Links without a limit on their bandwidth carry all that is offered, although their delays vary.
func TestCommitUnderJitter(t *testing.T) {
	const offered = 60 * 3 * 2
	operations := play(t, "twopc", `cluster: {nodes: 3, tick: 100ms}
links: {delay: {uniform: [5ms, 150ms]}}
clients: [{at: n1, timeout: 5s, count: 60}]
workload: {random: {from: 1s, until: 3s, rate: 3/s, keys: 2000, size: 1000, mix: {write: 1}}}
until: 5s
`, 1)
	if completed := completedIn(operations, 0, 5*time.Second); completed < offered*8/10 {
		t.Errorf("%d of about %d writes succeed", completed, offered)
	}
}
