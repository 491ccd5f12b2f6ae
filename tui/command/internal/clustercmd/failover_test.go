//go:build failover

package clustercmd

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols/kv"
)

// TestFailover checks that a cluster with default timing answers again after each of 20 kills of its leader. It logs how long
// that takes.
func TestFailover(t *testing.T) {
	for _, protocol := range protocolsToTest("zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := startCluster(t, "--protocol", protocol)
			client := c.commandClient(adminapi.RetryOptions{AttemptTimeout: 300 * time.Millisecond})
			put := func(value string) {
				if _, err := client.Do(t.Context(), kv.Command{Op: kv.Put, Key: "k", Value: value}); err != nil {
					t.Fatal(err)
				}
			}
			var took []time.Duration
			for i := range 20 {
				leader := c.leader()
				put(fmt.Sprint(i))
				c.mustRun("cluster", "crash", fmt.Sprint(leader.ID))
				begin := time.Now()
				put("after")
				took = append(took, time.Since(begin))
				c.mustRun("cluster", "restart", fmt.Sprint(leader.ID))
				c.awaitReady()
			}
			slices.Sort(took)
			median := took[len(took)/2]
			t.Logf("fail-over: median %v, least %v, most %v", median, took[0], took[len(took)-1])
		})
	}
}
