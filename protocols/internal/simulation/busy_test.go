package simulation

import (
	"testing"

	"quorumlab/protocols"
)

func TestLastingOverloadIsRefusedAsBusy(t *testing.T) {
	const scenario = `cluster: {nodes: 3, tick: 50ms}
links: {delay: 1ms, bandwidth: 160KB/s}
clients: [{count: 40, at: n1, timeout: 20s}]
workload: {random: {from: 1s, rate: 8/s, keys: 1000, size: 2000, mix: {write: 1}}}
until: 4s
`
	for _, protocol := range []string{"raft", "paxos", "quorumstore"} {
		refusals := map[string]int{}
		for _, op := range play(t, protocol, scenario, 1) {
			refusals[op.Error]++
		}
		if refusals[protocols.Busy] == 0 || refusals[protocols.NoQuorum] > 0 {
			t.Errorf("%s refuses %d requests as busy, and %d for lack of a quorum", protocol, refusals[protocols.Busy], refusals[protocols.NoQuorum])
		}
	}
}
