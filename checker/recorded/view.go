package recorded

import (
	"math"
	"time"

	"quorumlab/checker/invariant"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// MissingEvidence returns the kinds of evidence that the traces of real nodes never provide.
func MissingEvidence() invariant.MissingEvidence {
	return invariant.MissingEvidence{invariant.Faults: i18n.New("recorded.no-faults")}
}

// Setup implements invariant.View.
func (r *Run) Setup() *sim.Setup { return r.setup }

// MissingEvidence implements invariant.View. Real time is also missing if the nodes ran on several
// machines.
func (r *Run) MissingEvidence() invariant.MissingEvidence { return r.missingEvidence }

// Node implements invariant.View.
func (r *Run) Node(id protocols.NodeID) protocols.Node {
	if int(id) > len(r.nodes) {
		return nil // The ID belongs to a client.
	}
	if n := r.nodes[id-1]; n != nil && n.up {
		return n.player.Node
	}
	return nil
}

// Durable implements invariant.View.
func (r *Run) Durable(id protocols.NodeID) protocols.Disk { return r.nodes[id-1].disk.Durable }

// LastRequest implements invariant.View.
func (r *Run) LastRequest(client protocols.ClientID) uint64 { return r.lastRequest[client].Request }

// Now implements invariant.View.
func (r *Run) Now() time.Duration { return r.step.Time }

// Clock implements invariant.View. It returns the node's clock at the node's next step, or the
// largest duration if there is none. That is accurate enough, because the node cannot act before
// that step.
func (r *Run) Clock(id protocols.NodeID, _ time.Duration) time.Duration {
	if n := r.nodes[id-1]; n != nil && n.next != nil {
		return n.next.Clock
	}
	return math.MaxInt64
}

// IsHealthy implements invariant.View. It always returns false, because traces do not record
// faults.
func (r *Run) IsHealthy() bool { return false }

// StartTime returns the wall-clock time at which the first node started. The times of steps are
// relative to it.
func (r *Run) StartTime() time.Time { return r.startTime }
