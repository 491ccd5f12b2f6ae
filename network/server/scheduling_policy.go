package server

import (
	"context"
	"sync/atomic"
	"time"

	"quorumlab/network/server/internal/schedpolicy"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// If no core is idle, Linux lets a server that wakes up preempt another process. A single request is
// answered sooner that way. But under a stream of requests, the server then wakes up for every few of
// them, and spends half of its time on the system calls for such small batches. So it runs under
// SCHED_BATCH, which does not preempt, as long as many requests arrive together.

// minConcurrentRequests is how many requests must arrive together with another one in a loadInterval
// for the process to run under SCHED_BATCH.
const minConcurrentRequests = 100

// concurrencyMeter counts the clients' requests that reach the node together with an earlier one.
type concurrencyMeter struct {
	count atomic.Uint64
	// lastRequestTime is the reading of the node's clock at the latest request. Only the event loop uses it.
	lastRequestTime time.Duration
}

// observe is called after each step of the node. The event loop reads the clock once for all the
// requests that it finds waiting.
func (m *concurrencyMeter) observe(step tcp.Step) {
	if e, ok := step.Event.(protocols.Received); ok && e.From > protocols.MaxNodeID {
		if step.Now == m.lastRequestTime {
			m.count.Add(1)
		}
		m.lastRequestTime = step.Now
	}
}

// tuneSchedulingPolicy sets the policy according to the meter, until ctx ends. It leaves alone a policy
// that it has not set, because an operator has chosen that.
func tuneSchedulingPolicy(ctx context.Context, meter *concurrencyMeter) {
	ticker := time.NewTicker(loadInterval)
	defer ticker.Stop()
	policy := schedpolicy.Other
	switchTo := func(wanted schedpolicy.Policy) {
		if wanted != policy && schedpolicy.Current() == policy && schedpolicy.Set(wanted) == nil {
			policy = wanted
		}
	}
	defer switchTo(schedpolicy.Other)
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if meter.count.Swap(0) >= minConcurrentRequests {
			switchTo(schedpolicy.Batch)
		} else {
			switchTo(schedpolicy.Other)
		}
	}
}
