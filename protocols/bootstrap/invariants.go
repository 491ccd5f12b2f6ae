package bootstrap

import (
	"cmp"
	"math"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// invariants returns the two properties that this package guarantees. First, all nodes agree on
// which disks the members had when the cluster first started. Second, a disk that was replaced by
// an older copy is detected if a peer has seen a newer state of it.
func invariants() []protocols.Invariant {
	return []protocols.Invariant{
		{
			Name: "bootstrap-once",
			Statement: "All nodes agree on the disks with which the cluster was bootstrapped, " +
				"unless every member that knew them has had its disk wiped or rolled back.",
			Source: "ZOOKEEPER-261; Apache Kafka, KIP-853",
			Notes:  []protocols.NoteKind{Booted, Bootstrapped},
			NewWatcher: func() protocols.Watcher {
				return &InitialDisksWatcher{Holders: map[protocols.NodeID]uint64{}, Entropy: map[protocols.NodeID]uint64{}}
			},
		},
		{
			Name: "rollback-detected",
			Statement: "A node never talks to a peer under the identity of a disk that has lost an incarnation or a write " +
				"which the peer has recorded, and it reports a rollback only if its disk was replaced.",
			Source:     "Apache Kafka, KIP-853; Matetic et al.: ROTE: Rollback Protection for Trusted Execution (USENIX Security 2017)",
			Notes:      []protocols.NoteKind{Booted, Observed, Linked, RolledBack},
			NewWatcher: func() protocols.Watcher { return &RollbackWatcher{Nodes: map[protocols.NodeID]NodeHistory{}} },
		},
	}
}

// InitialDisksWatcher checks the invariant "bootstrap-once": all nodes agree on the disks with
// which the cluster started, unless every member that knew them has lost its disk.
type InitialDisksWatcher struct {
	// InitialDisks identifies the disks that the members had when the cluster first started, as
	// reported by the first node that decided on them. It is nil until that report.
	InitialDisks []InitialDisk
	// Holders has an entry for each member that has durably recorded the cluster's first start. The
	// value is the simulator's ID of the disk that holds the record.
	Holders map[protocols.NodeID]uint64
	// Entropy holds the simulator's ID of the disk with which each node last started. The ID
	// changes when the disk is wiped or rolled back.
	Entropy map[protocols.NodeID]uint64
	// Forgotten is true once every member that knew which disks the cluster started with has lost
	// its disk. Nothing is guaranteed after that.
	Forgotten bool
}

// Observe checks that all nodes agree on which disks the members had when the cluster first
// started. event is a node's report that it has booted or has decided on those disks. Observe
// returns a violation if a decision differs from an earlier one. exercised is true if there was an
// earlier one to compare with.
func (w *InitialDisksWatcher) Observe(event protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	switch value := event.Value.(type) {
	case Boot:
		w.Entropy[event.Node] = value.Entropy
		entropy, wasHolder := w.Holders[event.Node]
		if !wasHolder || value.Complete {
			break
		}
		delete(w.Holders, event.Node)
		if len(w.Holders) == 0 {
			// If the disk is the same, the node crashed before its decision was durable or revealed.
			w.InitialDisks, w.Forgotten = nil, value.Entropy != entropy
		}
	case []InitialDisk:
		if w.Forgotten {
			break
		}
		exercised = w.InitialDisks != nil
		if exercised && !slices.Equal(w.InitialDisks, value) {
			return true, i18n.New("bootstrap.twice", "Node", event.Name)
		}
		w.InitialDisks = value
		if slices.Contains(nodesOf(value), event.Node) {
			w.Holders[event.Node] = w.Entropy[event.Node]
		}
	}
	return exercised, violation
}

// RollbackWatcher checks the invariant "rollback-detected", which concerns disks that were replaced
// by an older copy. A node with such a disk must not talk to a peer that has seen a newer state of
// it, and no node may report a rollback that did not happen. The watcher reconstructs the true
// history of every disk from the nodes' reports of their starts.
type RollbackWatcher struct {
	// Nodes holds the history of each node that has booted.
	Nodes map[protocols.NodeID]NodeHistory
}

// NodeHistory is what the check for undetected disk rollbacks knows about one node: all its starts,
// and what it has recorded about its peers' disks.
type NodeHistory struct {
	// Boots lists all starts of the node in order.
	Boots []Boot
	// Evidence holds what the node has saved on its current disk about its peers' disks, with one
	// entry for each start of a peer that it has seen.
	Evidence []Observation
}

// Observe checks, from a node's report about itself, that rolled-back disks (those replaced by an
// older copy) are detected correctly. There are two possible violations: the node talks to a peer
// that has seen a newer state of the node's disk, or the node reports a rollback that did not
// happen. exercised is true if the report was relevant to either check.
func (w *RollbackWatcher) Observe(event protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	history := w.Nodes[event.Node]
	switch value := event.Value.(type) {
	case Boot:
		if len(history.Boots) > 0 && history.Boots[len(history.Boots)-1].Entropy != value.Entropy {
			history.Evidence = nil
		}
		history.Boots = append(history.Boots, value)
		w.Nodes[event.Node] = history
	case []Observation:
		for _, o := range value {
			history.addEvidence(o)
		}
		w.Nodes[event.Node] = history
	case Link:
		for _, o := range w.Nodes[value.Peer].Evidence {
			if o.Node != event.Node {
				continue
			}
			exercised = exercised || history.wasReplaced()
			if o.Serial == value.Serial && history.hasLost(o) {
				return true, i18n.New("bootstrap.rollback-missed", "Node", event.Name, "Peer", int(value.Peer), "Writes", o.Writes)
			}
		}
	}
	if event.Kind == RolledBack && !history.wasReplaced() {
		return true, i18n.New("bootstrap.false-alarm", "Node", event.Name)
	}
	return exercised || event.Kind == RolledBack, violation
}

// addEvidence records, for the check that disk rollbacks are detected, that this node has saved o,
// a state in which it saw a peer's disk. It keeps h.Evidence sorted, so that the order does not
// depend on the timing of events.
func (h *NodeHistory) addEvidence(o Observation) {
	i, found := slices.BinarySearchFunc(h.Evidence, o, func(a, b Observation) int {
		return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Serial, b.Serial), cmp.Compare(a.Incarnation, b.Incarnation))
	})
	if found {
		h.Evidence[i].Writes = max(h.Evidence[i].Writes, o.Writes)
	} else {
		h.Evidence = slices.Insert(h.Evidence, i, o)
	}
}

// wasReplaced reports whether the node's disk has ever been wiped or rolled back.
func (h *NodeHistory) wasReplaced() bool {
	return slices.ContainsFunc(h.Boots, func(b Boot) bool { return b.Entropy != h.Boots[0].Entropy })
}

// hasLost reports whether the node's disk has been rolled back past o, a state in which a peer once
// saw that disk. o names one start of the node and a number of writes. The state is lost if the
// disk no longer records that start, or records fewer writes for it.
func (h *NodeHistory) hasLost(o Observation) bool {
	ancestor, writesAtEnd := h.Boots[len(h.Boots)-1].Incarnation, uint64(math.MaxUint64)
	for _, boot := range slices.Backward(h.Boots) {
		if boot.Incarnation != ancestor {
			continue
		}
		if ancestor == o.Incarnation {
			return o.Writes > writesAtEnd
		}
		ancestor, writesAtEnd = boot.Previous, boot.Writes
	}
	return true
}
