package simulation

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
)

// Busy tells a client to wait, and NoQuorum to turn elsewhere. The clients overload n1 or n2, and from 3s on a fault may keep that
// node from serving. Once the node has had time to notice, each refusal must name what the scenario has done to it.
func TestRefusalsNameTheirCause(t *testing.T) {
	const scenario = `parameters: {%s}
cluster: {nodes: 3, tick: 50ms}
links: {delay: 1ms, bandwidth: 80KB/s}
clients: [{count: 30, at: NODE, timeout: 1s}]
workload: {random: {from: 2s, rate: 6/s, keys: 1000, size: 2000, mix: {write: 1}}}
timeline: [%s]
until: 11s
`
	const noticedAt = 8 * time.Second
	parameters := map[string]string{"primarybackup": "replication: sync, takeover: timeout"}
	logs := slices.Concat(consensusProtocols, []string{"primarybackup"})
	stores := slices.Concat(logs, []string{"quorumstore"})
	all := slices.Concat(stores, commitProtocols)
	for _, fault := range []struct {
		name, step, want, wrong string
		protocols               []string
	}{
		{"overload", "", protocols.Busy, protocols.NoQuorum, all},
		{"cut off", "{at: 3s, partition: {isolate: NODE}}", protocols.NoQuorum, protocols.Busy, all},
		{"its messages are lost", "{at: 3s, partition: {cut: [NODE -> OTHER, NODE -> n3]}}", protocols.NoQuorum, protocols.Busy, all},
		{"the others are down", "{at: 3s, crash: OTHER}, {at: 3s, crash: n3}", protocols.NoQuorum, protocols.Busy, all},
		{"the other disks stall", "{at: 3s, disk: OTHER, slow: 60s}, {at: 3s, disk: n3, slow: 60s}", protocols.NoQuorum, protocols.Busy, stores},
		{"its own disk stalls", "{at: 3s, disk: NODE, slow: 60s}", protocols.NoQuorum, protocols.Busy, logs}, // The others serve without that disk.
	} {
		for _, protocol := range fault.protocols {
			for node, other := range map[string]string{"n1": "n2", "n2": "n1"} {
				t.Run(fault.name+"/"+protocol+"/"+node, func(t *testing.T) {
					steps := fault.step
					if slices.Contains(consensusProtocols, protocol) {
						steps = "{at: 1s, lead: n1}, " + steps
					}
					text := strings.NewReplacer("NODE", node, "OTHER", other).Replace(fmt.Sprintf(scenario, parameters[protocol], steps))
					refusals := map[string]int{}
					for _, op := range play(t, protocol, text, 1) {
						if op.Return >= int64(noticedAt) {
							refusals[op.Error]++
						}
					}
					if refusals[fault.wrong] > 0 || refusals[fault.want] == 0 {
						t.Errorf("the operations end with %v, want %s", refusals, fault.want)
					}
				})
			}
		}
	}
}

// largeWriteScenario has a write of 1 MB at n1, which takes 5 s on the link to n2, while that node's clients fill its window.
var largeWriteScenario = `cluster: {nodes: 3, tick: 100ms}
clients: [{name: big, at: n1, timeout: 30s}, {name: w, count: 100, at: n2, timeout: 30s}]
workload:
  random: {from: 8s, rate: 1/s, keys: 100, size: 100, mix: {write: 1}}
  script: [{at: 10s, client: big, write: large, value: ` + strings.Repeat("x", 1_000_000) + `}]
timeline: [{at: 2s, lead: n1}, {at: 5s, crash: n3}, {at: 6s, links: {bandwidth: 200KB/s}}]
until: 25s
`

func TestWaitBehindALargeWriteIsNoOutage(t *testing.T) {
	for protocol, parameters := range timeoutsOfASecond {
		t.Run(protocol, func(t *testing.T) {
			refusals := map[string]int{}
			for _, op := range play(t, protocol, "parameters: "+parameters+"\nlinks: {delay: 3ms}\n"+largeWriteScenario, 1) {
				refusals[op.Error]++
			}
			if refusals[protocols.NoQuorum] > 0 || refusals[protocols.Busy] == 0 {
				t.Errorf("the operations end with %v", refusals)
			}
		})
	}
}

// The links reorder messages, so the follower may reject the large entry once. The rejections of the messages
// behind it arrive only after the leader has sent it again.
func TestLateRejectionsDoNotRepeatALargeEntry(t *testing.T) {
	for seed := range uint64(4) {
		operations := play(t, "raft", "parameters: {electionTimeout: 10}\n"+largeWriteScenario, 1+seed)
		if completedIn(operations, 22*time.Second, 25*time.Second) == 0 {
			t.Errorf("seed %d: two copies have had time to cross the link, but no write succeeds", 1+seed)
		}
	}
}
