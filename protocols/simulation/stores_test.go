package simulation

import (
	"testing"
	"time"
)

// The links carry 20 writes a second, and the clients give up long before all their writes could have crossed.
func TestStoresServeImpatientClientsUnderOverload(t *testing.T) {
	const scenario = `cluster: {nodes: 3, tick: 100ms}
links: {delay: 1ms, bandwidth: 40KB/s}
clients: [{count: 100, timeout: 2s}]
workload: {random: {from: 1s, rate: 2/s, keys: 1000, size: 2000, mix: {write: 1}}}
until: 15s
`
	for _, protocol := range []string{"primarybackup", "quorumstore"} {
		if got := serviceIn(play(t, protocol, scenario, 1), 10*time.Second, 15*time.Second); got.completed < 70 {
			t.Errorf("%s completes %d writes in five seconds", protocol, got.completed)
		}
	}
}

// The link needs about four seconds for all data. The read succeeds only if n3 has been repaired.
func TestQuorumStoreRepairsADiskOverAThinLink(t *testing.T) {
	const scenario = `cluster: {nodes: 3}
links: {delay: 1ms, bandwidth: 200KB/s}
clients: [{name: a, at: n1}]
workload:
  random: {from: 1s, until: 20s, rate: 50/s, keys: 2000, size: 1000, mix: {write: 1}}
  script: [{at: 35s, client: a, read: x}]
timeline: [{at: 21s, disk: n3, lost: true}, {at: 22s, restart: n3}, {at: 34s, crash: n2}]
until: 37s
`
	if serviceIn(play(t, "quorumstore", scenario, 1), 35*time.Second, 37*time.Second).completed == 0 {
		t.Error("the read fails")
	}
}
