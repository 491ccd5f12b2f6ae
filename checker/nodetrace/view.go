package nodetrace

import (
	"math"
	"time"

	"quorumlab/checker/invariant"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// MissingEvidence lists the information that some invariants need but that the traces of real nodes
// never contain, namely when faults began and ended, the last steps before a node was killed, and which states
// the nodes had at the same instant.
func MissingEvidence() invariant.MissingEvidence {
	return invariant.MissingEvidence{
		invariant.Faults: i18n.New("recorded.no-faults"), invariant.History: i18n.New("recorded.no-history"), invariant.States: i18n.New("state.not-on-real-nodes"),
	}
}

// Setup returns the fixed settings of the recorded cluster, such as its protocol and node names.
func (r *Run) Setup() *sim.Setup { return r.setup }

// MissingEvidence lists the information that some invariants need but that the traces recorded by
// real nodes lack. Such traces never show faults. If the nodes ran on several machines, the traces
// also lack a common clock.
func (r *Run) MissingEvidence() invariant.MissingEvidence { return r.missingEvidence }

// Node returns the replayed state of a node. It returns nil if the node is down or has no trace, or
// if the ID is a client's.
func (r *Run) Node(id protocols.NodeID) protocols.Node {
	if int(id) > len(r.nodes) {
		return nil // The ID belongs to a client.
	}
	if n := r.nodes[id-1]; n != nil && n.up {
		return n.player.Node
	}
	return nil
}

// Durable returns the synced contents of a node's disk, as reconstructed from the writes in its
// trace.
func (r *Run) Durable(id protocols.NodeID) protocols.Disk { return r.nodes[id-1].disk.Durable }

// LastRequest returns the number of the latest request that any node has received from a client.
func (r *Run) LastRequest(client protocols.ClientID) uint64 { return r.lastRequest[client].Request }

// Now returns the time of the event being replayed, measured from the start of the first node.
func (r *Run) Now() time.Duration { return r.step.Time }

// Clock returns what a node's clock will read at the next event in its trace, or the largest
// duration if there is none. Traces hold no readings between events, so the time argument is
// ignored. That is accurate enough for checking leases, because the node cannot act before its next
// event.
func (r *Run) Clock(id protocols.NodeID, _ time.Duration) time.Duration {
	if n := r.nodes[id-1]; n != nil && n.next != nil {
		return n.next.Clock
	}
	return math.MaxInt64
}

// HealthySince returns sim.Forever, because traces do not record faults.
func (r *Run) HealthySince() time.Duration { return sim.Forever }

// StartTime returns the wall-clock time at which the first node started. The times of replayed
// events are relative to it.
func (r *Run) StartTime() time.Time { return r.startTime }
