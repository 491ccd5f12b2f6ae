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
