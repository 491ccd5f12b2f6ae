package invariant

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// View is what a Set needs from a run besides its steps: what nodes and disks hold when it
// is shown a step. A disk is as it was when the node spoke: the step's own writes are not
// yet on it. The source of the steps provides the View: the simulator, the explorer, or the
// recorded lives of a real cluster.
type View interface {
	// Setup returns what does not change: names, parameters, the state machine.
	Setup() *sim.Setup
	// MissingEvidence says which evidence the run does not show, and why. The other methods are
	// not asked for what is lacking.
	MissingEvidence() MissingEvidence
	// Node returns the state of a node, nil while it is down.
	Node(protocols.NodeID) protocols.Node
	// Durable returns what a node has forced to its disk (Disks).
	Durable(protocols.NodeID) protocols.Disk
	// LastRequest returns the number of the last request that a client has begun (Clients).
	LastRequest(protocols.ClientID) uint64
	// Now returns the true time, Clock what a node's clock reads at a given true time (Time).
	Now() time.Duration
	Clock(node protocols.NodeID, at time.Duration) time.Duration
	// IsHealthy tells whether all nodes run and reach each other (Faults).
	IsHealthy() bool
}

// Evidence is what an invariant may need beside the notes and messages of nodes.
type Evidence int

// The kinds of evidence.
const (
	// Disks: what is on a disk when its node speaks.
	Disks Evidence = iota
	// Clients: the steps in which clients ask and are answered.
	Clients
	// Time: the true time of a step, and what the nodes' clocks read then.
	Time
	// Faults: which steps are faults, and whether all is well.
	Faults
	evidences
)

// MissingEvidence says, for each kind of evidence, why a run does not show it; "" if it does.
type MissingEvidence [evidences]string

// missing says why a run that lacks something does not show whether the invariant holds,
// "" if it does.
func (e *entry) missing(lacks MissingEvidence) string {
	for _, evidence := range e.needs {
		if lacks[evidence] != "" {
			return lacks[evidence]
		}
	}
	return ""
}

// WhyUnknown says why a run that lacks something does not show whether an invariant holds, ""
// if it does.
func WhyUnknown(i protocols.Invariant, lacks MissingEvidence) (string, error) {
	e, err := lookup(i)
	if err != nil {
		return "", err
	}
	return e.missing(lacks), nil
}

// world is a world of the simulator as a View. It lacks nothing.
type world sim.World

func (w *world) Setup() *sim.Setup { return (*sim.World)(w).Setup() }

func (w *world) MissingEvidence() MissingEvidence { return MissingEvidence{} }

func (w *world) Node(id protocols.NodeID) protocols.Node { return w.Nodes[id-1].Node }

func (w *world) Durable(id protocols.NodeID) protocols.Disk { return w.Nodes[id-1].Disk.Durable }

func (w *world) LastRequest(client protocols.ClientID) uint64 {
	if client == 0 || int(client) > len(w.Clients) {
		return 0
	}
	return uint64(w.Clients[client-1].Next)
}

func (w *world) Now() time.Duration { return w.State.Now }

func (w *world) Clock(id protocols.NodeID, at time.Duration) time.Duration {
	return w.Nodes[id-1].Clock.Read(at)
}

func (w *world) IsHealthy() bool {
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
