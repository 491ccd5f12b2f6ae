package paxos

import (
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/kv"
)

// TestBatchesOfLargeValues checks that a batch of large values stays within a transport frame, and
// that small values are still batched.
func TestBatchesOfLargeValues(t *testing.T) {
	for _, c := range []struct {
		size, commands, batch, learned int
	}{
		{100 << 10, 100, 3, 3}, {1 << 20, 100, 1, 1}, {10, 300, 64, 300},
	} {
		cluster := newCluster(t, map[string]string{"alpha": "400"})
		for i := range c.commands {
			command := kv.Transaction{Commands: []kv.Command{{Op: kv.Put, Key: "k", Value: strings.Repeat("v", c.size)}}}
			cluster.Step(1, protocols.Requested{Client: protocols.ClientID(i + 1), Request: 1, Command: command})
		}
		most := 0
		for at := 0; at < len(cluster.Queue); at++ {
			received, _ := cluster.Queue[at].Event.(protocols.Received)
			if accept, ok := received.Message.(Accept); ok {
				most = max(most, len(accept.Values))
			}
			cluster.Step(cluster.Queue[at].To, cluster.Queue[at].Event)
		}
		if most != c.batch || int(cluster.Nodes[1].Chosen) < c.commands {
			t.Errorf("%d values of %d bytes: up to %d a message, want %d; %d are chosen", c.commands, c.size, most, c.batch, cluster.Nodes[1].Chosen)
		}
		learned := cluster.Nodes[1].newLearn(cluster.Nodes[1].Log.First, flow.MaxBatchBytes)
		if len(learned.Values) != c.learned {
			t.Errorf("%d values of %d bytes are in one Learn", len(learned.Values), c.size)
		}
	}
}
