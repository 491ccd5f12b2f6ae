package invariant

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// View gives a Set access to the state of the cluster at the step being checked. The source of the
// steps implements it: the simulator, the model checker, or the merged traces of real nodes.
type View interface {
	// Setup returns the parts of the run that never change, such as node names and parameters.
	Setup() *sim.Setup
	// MissingEvidence says which kinds of evidence the run cannot provide. The verdict on an
	// invariant that needs such evidence is Unknown.
	MissingEvidence() MissingEvidence
	// Node returns the state of a node, or nil while the node is down.
	Node(protocols.NodeID) protocols.Node
	// Durable returns the synced contents of a node's disk, without the writes of the current
	// step. It belongs to the evidence Disks.
	Durable(protocols.NodeID) protocols.Disk
	// LastRequest returns the number of the latest request that a client has sent. It belongs to
	// the evidence Clients.
	LastRequest(protocols.ClientID) uint64
	// Now returns the real time since the start of the run. It belongs to the evidence Time.
	Now() time.Duration
	// Clock returns the reading of a node's clock at a real time. It belongs to the evidence Time.
	Clock(node protocols.NodeID, at time.Duration) time.Duration
	// IsHealthy reports whether all nodes are running and can reach each other. It belongs to the
	// evidence Faults.
	IsHealthy() bool
}

// Evidence is a kind of information about a run, beyond the nodes' notes and messages, that some
// invariants need and that not every View can provide.
type Evidence int

// The kinds of evidence.
const (
	// Disks is the content of a node's disk at the moment when the node sends a message.
	Disks Evidence = iota
	// Clients is the steps in which clients send requests and receive replies.
	Clients
	// Time is the real time of each step, and the readings of the nodes' clocks at that time.
	Time
	// Faults is the knowledge of which steps are faults, and of whether the cluster is healthy.
	Faults
	// evidenceCount is the number of kinds of evidence.
	evidenceCount
)

// MissingEvidence holds, for each kind of Evidence, the reason why a run cannot provide it. The
// entry is empty if the run does provide it.
type MissingEvidence [evidenceCount]i18n.Message

// whyUnknown returns the reason for the first missing kind of evidence that the invariant needs, or
// an empty message if the invariant can be checked.
func (e *definition) whyUnknown(missing MissingEvidence) i18n.Message {
	for _, evidence := range e.evidence {
		if !missing[evidence].IsZero() {
			return missing[evidence]
		}
	}
	return i18n.Message{}
}

// WhyUnknown returns the reason why an invariant cannot be checked without the missing evidence, or
// an empty message if it can be checked. It returns an error if no such invariant exists.
func WhyUnknown(i protocols.Invariant, missing MissingEvidence) (i18n.Message, error) {
	e, err := lookup(i)
	if err != nil {
		return i18n.Message{}, err
	}
	return e.whyUnknown(missing), nil
}

// simView implements View for a simulated cluster, which provides every kind of evidence.
type simView sim.World

func (w *simView) Setup() *sim.Setup { return (*sim.World)(w).Setup() }

func (w *simView) MissingEvidence() MissingEvidence { return MissingEvidence{} }

func (w *simView) Node(id protocols.NodeID) protocols.Node { return w.Nodes[id-1].Node }

func (w *simView) Durable(id protocols.NodeID) protocols.Disk { return w.Nodes[id-1].Disk.Durable }

func (w *simView) LastRequest(client protocols.ClientID) uint64 {
	if client == 0 || int(client) > len(w.Clients) {
		return 0
	}
	return uint64(w.Clients[client-1].Next)
}

func (w *simView) Now() time.Duration { return w.State.Now }

func (w *simView) Clock(id protocols.NodeID, at time.Duration) time.Duration {
	return w.Nodes[id-1].Clock.Read(at)
}

func (w *simView) IsHealthy() bool {
	for i := range w.Nodes {
		if !w.Nodes[i].Up || w.Nodes[i].Paused {
			return false
		}
		for k := range w.Nodes {
			if i != k && !w.Network.Reachable(w.Nodes[i].ID, w.Nodes[k].ID) {
				return false
			}
		}
	}
	return true
}
