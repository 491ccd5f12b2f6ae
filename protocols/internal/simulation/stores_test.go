package simulation

import (
	"testing"
	"time"
)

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
	if completedIn(play(t, "quorumstore", scenario, 1), 35*time.Second, 37*time.Second) == 0 {
		t.Error("the read fails")
	}
}
