package server

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/internal/schedpolicy"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// Only many requests that arrive together lead to SCHED_BATCH. A single client that waits for each answer
// does not, however fast it is, because it would wait longer on a busy machine.
func TestSchedulingPolicyFollowsConcurrency(t *testing.T) {
	if schedpolicy.Current() != schedpolicy.Other || schedpolicy.Set(schedpolicy.Other) != nil {
		t.Skip("the scheduling policy cannot be changed here")
	}
	const peer, client = 2, protocols.MaxNodeID + 1
	synctest.Test(t, func(t *testing.T) {
		var meter concurrencyMeter
		ctx, cancel := context.WithCancel(t.Context())
		go tuneSchedulingPolicy(ctx, &meter)
		virtualtime.Sleep(loadInterval / 2)
		for _, load := range []struct {
			name             string
			from             protocols.NodeID
			rounds, perRound int
			wantsBatch       bool
		}{
			{name: "single requests", from: client, rounds: 10_000, perRound: 1},
			{name: "many concurrent requests", from: client, rounds: 50, perRound: 4, wantsBatch: true},
			{name: "a few concurrent requests", from: client, rounds: 5, perRound: 4},
			{name: "messages of a peer", from: peer, rounds: 50, perRound: 4},
			{name: "one burst", from: client, rounds: 1, perRound: 200, wantsBatch: true},
		} {
			for i := range load.rounds * load.perRound {
				meter.observe(tcp.Step{Now: time.Duration(1 + i/load.perRound), Event: protocols.Received{From: load.from}})
			}
			if virtualtime.Sleep(loadInterval); (schedpolicy.Current() == schedpolicy.Batch) != load.wantsBatch {
				t.Errorf("after %s, the policy is %d", load.name, schedpolicy.Current())
			}
		}
		cancel()
		if synctest.Wait(); schedpolicy.Current() != schedpolicy.Other {
			t.Error("the policy is not restored at the end")
		}
	})
}
