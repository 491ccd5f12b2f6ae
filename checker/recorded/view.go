package recorded

import (
	"math"
	"time"

	"quorumlab/checker/invariant"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// MissingEvidence says what the records of a real cluster never show.
func MissingEvidence() invariant.MissingEvidence {
	return invariant.MissingEvidence{invariant.Faults: i18n.Plain("what struck a real cluster is not in its nodes' records")}
}

// Setup implements checker.View.
func (r *Run) Setup() *sim.Setup { return r.setup }

// MissingEvidence implements checker.View.
func (r *Run) MissingEvidence() invariant.MissingEvidence { return r.lacks }

// Node implements checker.View.
func (r *Run) Node(id protocols.NodeID) protocols.Node {
	if int(id) > len(r.nodes) {
		return nil // a client
	}
	if n := r.nodes[id-1]; n != nil && n.up {
		return n.player.Node
	}
	return nil
}

// Durable implements checker.View.
func (r *Run) Durable(id protocols.NodeID) protocols.Disk { return r.nodes[id-1].disk.Durable }

// LastRequest implements checker.View.
func (r *Run) LastRequest(client protocols.ClientID) uint64 { return r.asked[client].Request }

// Now implements checker.View.
func (r *Run) Now() time.Duration { return r.step.Time }

// Clock implements checker.View: it is what the node's clock reads when the node acts next,
// at or after that time. A node does nothing in between, whatever its clock does.
func (r *Run) Clock(id protocols.NodeID, _ time.Duration) time.Duration {
	if n := r.nodes[id-1]; n != nil && n.next != nil {
		return n.next.Clock
	}
	return math.MaxInt64
}

// IsHealthy implements checker.View: this evidence is lacking.
func (r *Run) IsHealthy() bool { return false }

// StartTime returns the time the first node started, which is time 0 for steps.
func (r *Run) StartTime() time.Time { return r.began }
