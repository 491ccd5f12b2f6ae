package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/cluster/load"
	"quorumlab/scenarios/cluster/supervisor"
)

// TestRollingReplacement: all three machines of a cluster are replaced, one after the other,
// under 500 writes a second. None fails, none is lost or done twice, and nobody waits long. Only a
// write that reaches a node as it shuts down may have an unknown outcome.
func TestRollingReplacement(t *testing.T) {
	for _, protocol := range tried("zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := newTown(t, "--protocol", protocol)
			var doors atomic.Pointer[[]string] // that clients know of
			known := func() {
				layout, err := supervisor.ReadLayout(c.dir)
				if err != nil {
					t.Fatal(err)
				}
				all := layout.ClientAddresses()
				doors.Store(&all)
			}
			known()
			const clients = 8
			type session struct {
				client *adminapi.CommandClient
				doors  *[]string
			}
			sessions := make([]session, clients)
			var answered, unknown atomic.Uint64
			ctx, stop := context.WithCancel(t.Context())
			results := make(chan *load.Result, 1)
			go func() {
				results <- load.Run(ctx, load.Options{Clients: clients, Rate: 500, Duration: time.Minute, Do: func(_ context.Context, client int, _ uint64) error {
					s := &sessions[client]
					if now := doors.Load(); s.doors != now {
						*s = session{adminapi.NewCommandClient(from(client, *now), adminapi.RetryOptions{AttemptTimeout: time.Second}), now}
					}
					_, err := s.client.Do(t.Context(), kv.Command{Op: kv.Add, Key: "sum", Value: "1"})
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
				c.must("cluster", "add")
				known()
				c.must("cluster", "remove", fmt.Sprint(old))
			}
			stop()
			result := <-results
			sum, err := strconv.ParseUint(c.get("sum"), 10, 64)
			if err != nil || result.Failed > 0 || sum < answered.Load() || sum > answered.Load()+unknown.Load() || unknown.Load() > 3*clients {
				t.Errorf("%d writes are answered and %d fail (%v), and the sum is %d", answered.Load(), result.Failed, result.FirstError, sum)
			}
			longest := result.Percentile(100)
			t.Logf("%d writes, %.0f a second; the longest takes %v", result.Done, result.PerSecond(), longest)
			if longest > 5*time.Second { // half a second, if nothing else keeps the machine busy
				t.Errorf("a write takes %v", longest)
			}
		})
	}
}

// TestWritesGoToTheNextLeader: a write was handed to a leader that does not answer any more. Whoever leads next answers it, and it takes effect once.
func TestWritesGoToTheNextLeader(t *testing.T) {
	for _, protocol := range tried("zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := newTown(t, "--protocol", protocol)
			c.put("sum", "1")
			leader := c.leader()
			c.must("cluster", "pause", fmt.Sprint(leader.ID))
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

// TestReplayOfAGrownCluster: what the nodes recorded is executed again and judged, also if one
// joined and a founder left.
func TestReplayOfAGrownCluster(t *testing.T) {
	t.Parallel()
	for _, protocol := range tried("zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := newTown(t, "--protocol", protocol, "--trace")
			c.put("a", "1")
			c.must("cluster", "add")
			c.must("cluster", "remove", "1")
			c.put("a", "2")
			c.must("cluster", "down")
			if said := c.must("replay", c.dir); !strings.Contains(said, "node 4 of ") || !strings.Contains(said, "hold, as expected") {
				t.Error(said)
			}
		})
	}
}
