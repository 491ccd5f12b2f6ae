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
// them, and spends half of its time on the system calls for such small batches. So it stops preempting
// while many requests arrive together, and starts again when they no longer do.

// minConcurrentRequests is how many requests must arrive together with another one in a loadInterval
// for the node to stop preempting.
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

// tunePreemption sets the scheduling policy according to the meter, until ctx ends. It does nothing if the
// operator has chosen a policy, and gives up if the system refuses a change.
func tunePreemption(ctx context.Context, meter *concurrencyMeter) {
	if !schedpolicy.IsDefault() {
		return
	}
	defer schedpolicy.SetBatch(false)
	ticker := time.NewTicker(loadInterval)
	defer ticker.Stop()
	for isBatch := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if isBusy := meter.count.Swap(0) >= minConcurrentRequests; isBusy != isBatch {
			if isBatch = isBusy; schedpolicy.SetBatch(isBatch) != nil {
				return
			}
		}
	}
}
