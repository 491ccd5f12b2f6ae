package simulation

import (
	"fmt"
	"slices"
	"testing"
)

// A snapshot writes all the data. So however few records the parameters ask for, small writes beside a megabyte or more on each node must
// not cause one after another. But the log must still be compacted when it has become large.
func TestSnapshotsCostInProportionToTheWrites(t *testing.T) {
	const scenario = `parameters: {%s}
cluster: {nodes: 3, tick: 100ms}
clients: [{count: 4, at: n1, timeout: 5s}]
workload:
  random:
    - {from: 4s, until: 6s, rate: 10/s, keys: 10000, size: 60000, mix: {write: 1}}
    - {from: 7s, rate: 25/s, keys: 30, size: %d, mix: {write: 1}}
until: 17s
`
	intervals := map[string]string{"raft": "snapshot: 20", "paxos": "snapshot: 20, retain: 0", "zab": "snapCount: 20, commitLogCount: 1"}
	for _, protocol := range slices.Concat(consensusProtocols, []string{"primarybackup", "quorumstore"}, commitProtocols) {
		interval, ok := intervals[protocol]
		if !ok {
			interval = "snapshot_every: 20"
		}
		t.Run(protocol, func(t *testing.T) {
			small := run(t, protocol, fmt.Sprintf(scenario, interval, 10), 1).World.Nodes
			medium := run(t, protocol, fmt.Sprintf(scenario, interval, 7000), 1).World.Nodes
			for i := range small {
				// A snapshot may still be written in the background.
				afterSmall, afterMedium := small[i].Disk.AfterCrash(true), medium[i].Disk.AfterCrash(true)
				if afterSmall.First > afterSmall.NextIndex()/4 || afterMedium.First <= afterSmall.First {
					t.Errorf("of %d records, n%d keeps those from %d on after small writes, and from %d on after medium ones",
						afterSmall.NextIndex(), i+1, afterSmall.First, afterMedium.First)
				}
			}
		})
	}
}

func TestLogThatIsSmallerThanTheSnapshotIsNoLeak(t *testing.T) {
	play(t, "raft", `parameters: {snapshot: 20, retain: 0}
cluster: {nodes: 3, tick: 100ms}
clients: [{at: n1, timeout: 5s}]
workload:
  random:
    - {from: 4s, until: 10s, rate: 10/s, keys: 10000, size: 60000, mix: {write: 1}}
    - {from: 11s, rate: 5/s, keys: 3, mix: {write: 1}}
until: 200s
expect: {all: {bounded-cost: holds}}
`, 1)
}
