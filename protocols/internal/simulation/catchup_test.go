package simulation

import (
	"fmt"
	"testing"
	"time"
)

// With n3 down, a quorum that includes n4 depends on n4's disk.
func TestOnlyANodeWhoseDiskKeepsUpHasCaughtUp(t *testing.T) {
	const scenario = `parameters: %s
cluster: {nodes: 4, members: [n1, n2, n3], tick: 100ms}
clients: [{at: n1, timeout: 5s}]
workload: {random: {from: 4s, rate: %d/s, mix: {write: 1}}}
timeline:
  - {at: 2s, lead: n1}
  - {at: 6s, disk: n4, slow: %s}
%s
until: 60s
`

	const add = "  - {at: 5s, crash: n3}\n  - {at: 20s, reconfigure: {add: n4}}\n"
	for _, c := range []struct {
		name, fsync, steps string
		rate               int
		isServed           bool
	}{
		{"vote", "10s", add, 10, true},
		{"vote under a light load", "4s", add, 1, true},
		// Without its vote, n4 would not be missed.
		{"vote for a disk that is only slow", "600ms", add + "  - {at: 35s, crash: n4}", 10, false},
	} {
		for protocol, parameters := range timeoutsOfASecond {
			t.Run(c.name+"/"+protocol, func(t *testing.T) {
				operations := play(t, protocol, fmt.Sprintf(scenario, parameters, c.rate, c.fsync, c.steps), 1)
				if count := completedIn(operations, 36*time.Second, 60*time.Second); count > 12*c.rate != c.isServed {
					t.Errorf("%d writes succeed in the last 24 seconds", count)
				}
			})
		}
	}
}

// Nothing has been written since n4's disk became slow, so only a no-op can tell.
func TestIdleClusterGivesAVoteOnlyToAWorkingDisk(t *testing.T) {
	const scenario = `parameters: %s
cluster: {nodes: 4, members: [n1, n2, n3], tick: 100ms}
clients: [{at: n1, timeout: 5s}]
workload: {script: [{at: 4s, client: c1, write: x, value: A}, {at: 40s, client: c1, write: x, value: B}]}
timeline:
  - {at: 2s, lead: %s}
  - {at: 5s, crash: n3}
  - {at: 6s, disk: n4, slow: %s}
  - {at: 20s, reconfigure: {add: n4}}
  - {at: 35s, crash: n4}
until: 50s
`
	for fsync, getsVote := range map[string]bool{"100s": false, "5ms": true} {
		for protocol, parameters := range timeoutsOfASecond {
			for _, leader := range []string{"n1", "n2"} {
				t.Run(fsync+"/"+protocol+"/"+leader, func(t *testing.T) {
					operations := play(t, protocol, fmt.Sprintf(scenario, parameters, leader, fsync), 1)
					if isMissed := completedIn(operations, 40*time.Second, 50*time.Second) == 0; isMissed != getsVote {
						t.Errorf("the cluster needs n4: %t", isMissed)
					}
				})
			}
		}
	}
}
