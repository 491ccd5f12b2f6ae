package invariant

import (
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// View gives the invariant checks access to the state of the cluster at the step being checked. The
// source of the steps implements it: the simulator, the model checker, or the merged traces of real
// nodes.
type View interface {
	// Setup returns the parts of the run that never change, such as node names and parameters.
	Setup() *sim.Setup
	// MissingEvidence says which kinds of information, such as real time or disk contents, the run
	// cannot provide. The verdict on an invariant that needs such information is Unknown.
	MissingEvidence() MissingEvidence
	// Node returns the state of a node, or nil while the node is down.
	Node(protocols.NodeID) protocols.Node
	// Durable returns the synced contents of a node's disk, without the writes of the simulator
	// step being checked. The result is meaningless if the source of the run cannot provide disk
	// contents (see MissingEvidence).
	Durable(protocols.NodeID) protocols.Disk
	// LastRequest returns the number of the latest request that a client has sent. The result is
	// meaningless if the source of the run does not show the clients (see MissingEvidence).
	LastRequest(protocols.ClientID) uint64
	// Now returns the true time since the start of the run, unaffected by any node's clock. The
	// result is meaningless if the source of the run has no such time (see MissingEvidence).
	Now() time.Duration
	// Clock returns what a node's clock reads at the given true time. The result is meaningless if
	// the source of the run has no true time (see MissingEvidence).
	Clock(node protocols.NodeID, at time.Duration) time.Duration
	// HealthySince returns the time from which no fault has been in effect, or sim.Forever if one is now
	// or the source of the run does not show faults (see MissingEvidence).
	HealthySince() time.Duration
}

// Evidence is a kind of information about a run, such as disk contents or real time, that some
// invariants need. Not every run provides every kind: for example, the traces that real nodes write
// do not record faults.
type Evidence int

// The kinds of information about a run that an invariant may need.
const (
	// Disks means that an invariant needs to see what is on a node's disk at the moment when the
	// node sends a message.
	Disks Evidence = iota
	// Clients means that an invariant needs to see when clients send requests and receive replies.
	Clients
	// Time means that an invariant needs the true time of each event, and the readings of the
	// nodes' clocks at that time.
	Time
	// Faults means that an invariant needs to know when faults occur, and whether the cluster is
	// healthy.
	Faults
	// History means that a check needs every step of a node up to its crash, with the state that follows it,
	// and keeps a record of them that is too large to be part of the model checker's states.
	History
	// States means that a predicate needs to see the state of all nodes at one instant.
	States
	// evidenceCount is the number of kinds of information, such as disk contents or real time, that
	// an invariant can need.
	evidenceCount
)

// MissingEvidence holds, for each kind of information that invariants may need, such as real time,
// the reason why a run cannot provide it. The entry is empty if the run does provide it.
type MissingEvidence [evidenceCount]i18n.Message

// whyUnknown explains why the invariant cannot be checked in a run that lacks the given kinds of
// information, such as real time. It returns an empty message if the invariant can be checked.
func (d *definition) whyUnknown(missing MissingEvidence) i18n.Message {
	for _, evidence := range d.evidence {
		if !missing[evidence].IsZero() {
			return missing[evidence]
		}
	}
	return i18n.Message{}
}

// WhyUnknown explains why an invariant cannot be checked in a run that lacks the given kinds of
// information, such as real time. It returns an empty message if the invariant can be checked, and
// an error if no such invariant exists.
func WhyUnknown(i protocols.Invariant, missing MissingEvidence) (i18n.Message, error) {
	e, err := lookup(i)
	if err != nil {
		return i18n.Message{}, err
	}
	return e.whyUnknown(missing), nil
}

// simView lets the invariant checks read the nodes, disks, clocks and clients of a simulated
// cluster.
type simView struct {
	*sim.World
	faults *faultlog.FaultTracker
}

// ViewOf returns the view of a simulated cluster. The tracker must observe each step before the checks do.
func ViewOf(w *sim.World, faults *faultlog.FaultTracker) View { return &simView{w, faults} }

// MissingEvidence reports nothing as missing: a simulation has all the information that invariants
// need.
func (w *simView) MissingEvidence() MissingEvidence { return MissingEvidence{} }

// Node returns the state of a node, or nil while it is down.
func (w *simView) Node(id protocols.NodeID) protocols.Node { return w.Nodes[id-1].Node }

// Durable returns the synced contents of a node's simulated disk.
func (w *simView) Durable(id protocols.NodeID) protocols.Disk { return w.Nodes[id-1].Disk.Durable }

// LastRequest returns the number of the latest request that a client has sent, or 0 for an unknown
// client.
func (w *simView) LastRequest(client protocols.ClientID) uint64 {
	if client == 0 || int(client) > len(w.Clients) {
		return 0
	}
	return uint64(w.Clients[client-1].Next)
}

// Now returns the simulated time since the start of the run.
func (w *simView) Now() time.Duration { return w.State.Now }

// Clock returns what a node's clock reads at the given simulated time.
func (w *simView) Clock(id protocols.NodeID, at time.Duration) time.Duration {
	return w.Nodes[id-1].Clock.Read(at)
}

// HealthySince returns the time from which no fault has been in effect, or sim.Forever.
func (w *simView) HealthySince() time.Duration {
	if w.faults.AffectsServers(len(w.Nodes), w.Now()) {
		return sim.Forever
	}
	return w.faults.ChangedAt()
}
