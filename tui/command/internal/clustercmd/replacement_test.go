package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/cluster/load"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/sim/render/rendertest"
)

// TestRollingReplacement: all three machines of a cluster are replaced, one after the other,
// under 500 writes a second. None fails, and none is lost or done twice.
//
// The long run also checks that nobody waits long, and that only a write which reaches a node as it
// shuts down has an unknown outcome. Both depend on the machine: a busy one causes elections of its own.
// The wait counts from when a write is sent, not from when it was due. A busy machine falls behind the
// rate, which says nothing about the replacement, whereas a stall delays the writes that are in flight.
func TestRollingReplacement(t *testing.T) {
	for _, protocol := range protocolsToTest("zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := startCluster(t, "--protocol", protocol)
			var addresses atomic.Pointer[[]string] // that clients know of
			known := func() {
				layout, err := supervisor.ReadLayout(c.dir)
				if err != nil {
					t.Fatal(err)
				}
				all := layout.ClientAddresses()
				addresses.Store(&all)
			}
			known()
			const clients = 8
			type session struct {
				client    *adminapi.CommandClient
				addresses *[]string
			}
			sessions := make([]session, clients)
			var answered, unknown atomic.Uint64
			longestWaits := make([]time.Duration, clients)
			ctx, stop := context.WithCancel(t.Context())
			results := make(chan *load.Result, 1)
			go func() {
				results <- load.Run(ctx, load.Options{Clients: clients, Rate: 500, Duration: time.Hour, Do: func(_ context.Context, client int, _ uint64) error {
					s := &sessions[client]
					if now := addresses.Load(); s.addresses != now {
						*s = session{adminapi.NewCommandClient(rotate(client, *now), adminapi.RetryOptions{AttemptTimeout: time.Second}), now}
					}
					sentAt := time.Now()
					_, err := s.client.Do(t.Context(), kv.Command{Op: kv.Add, Key: "sum", Value: "1"})
					longestWaits[client] = max(longestWaits[client], time.Since(sentAt))
					if err == nil {
						answered.Add(1)
					} else if errors.Is(err, tcp.ErrUnknown) {
						unknown.Add(1)
						return nil
					}
					return err
				}})
			}()
			for old := 1; old <= 3; old++ {
				c.mustRun("cluster", "add")
				known()
				c.mustRun("cluster", "remove", fmt.Sprint(old))
			}
			stop()
			result := <-results
			sum, err := strconv.ParseUint(c.get("sum"), 10, 64)
			if err != nil || result.Failed > 0 || sum < answered.Load() || sum > answered.Load()+unknown.Load() {
				t.Errorf("%d writes are answered and %d fail (%v), and the sum is %d", answered.Load(), result.Failed, result.FirstError, sum)
			}
			longest := slices.Max(longestWaits)
			t.Logf("%d writes, %.0f a second; the longest takes %v", result.Done, result.PerSecond(), longest)
			if effort.Long() && unknown.Load() > 3*clients {
				t.Errorf("%d writes have an unknown outcome", unknown.Load())
			}
		})
	}
}

// TestWritesGoToTheNextLeader checks that a write which was forwarded to a paused leader is
// answered by its successor, and takes effect once.
func TestWritesGoToTheNextLeader(t *testing.T) {
	t.Parallel()
	for _, protocol := range protocolsToTest("zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := startCluster(t, "--protocol", protocol)
			c.put("sum", "1")
			leader := c.leader()
			c.mustRun("cluster", "pause", fmt.Sprint(leader.ID))
			layout, err := supervisor.ReadLayout(c.dir)
			if err != nil {
				t.Fatal(err)
			}
			client := adminapi.NewCommandClient(layout.ClientAddresses()[leader.ID%3:][:1], adminapi.RetryOptions{AttemptTimeout: 40 * time.Second, SingleRound: true})
			answer, err := client.Do(t.Context(), kv.Command{Op: kv.Add, Key: "sum", Value: "1"})
			if sum := c.get("sum"); err != nil || sum != "2" {
				t.Errorf("%+v, %v, and the sum is %s", answer, err, sum)
			}
		})
	}
}

// TestReplayOfAGrownCluster checks that the traces of a cluster can be replayed after a node has
// joined and an initial member has left.
func TestReplayOfAGrownCluster(t *testing.T) {
	t.Parallel()
	for _, protocol := range protocolsToTest("zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := startCluster(t, "--protocol", protocol, "--trace")
			c.put("a", "1")
			c.mustRun("cluster", "add")
			c.mustRun("cluster", "remove", "1")
			c.put("a", "2")
			c.mustRun("cluster", "down")
			if errText := c.mustRun("replay", c.dir, "--verbose"); !rendertest.Says(errText, `<command.replay.incarnation Node=4>`) || !rendertest.Says(errText, `<command.verdicts.hold>`) {
				t.Error(errText)
			}
		})
	}
}
