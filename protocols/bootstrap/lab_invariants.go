package bootstrap

import (
	"cmp"
	"math"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/internal/ordered"
)

// invariants returns the properties that this package guarantees. First, all nodes agree on
// which disks the members had when the cluster first started. Second, if a disk is restored from a
// backup, the loss of its later writes is detected, provided that some peer knew of them. Third,
// a node without data is not captured by another cluster if it can know better. Fourth, a refused start
// leaves no trace. hasFixedNodes is as in Node.
func invariants(hasFixedNodes bool) []protocols.Invariant {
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
		{
			Name: "joins-majority",
			Statement: "A node without data joins a cluster only if more of its peers have belonged to it than belong to other clusters, " +
				"not counting peers that it has failed to reach or that have changed since its start.",
			Source:     "etcd, issue 16002; etcd's cluster ID",
			Notes:      []protocols.NoteKind{Booted, Bootstrapped, Unreachable},
			NewWatcher: func() protocols.Watcher { return &JoinWatcher{Nodes: map[protocols.NodeID]JoinHistory{}} },
		},
		{
			Name: "refused-start",
			Statement: "A node whose configuration does not fit its cluster records nothing, " +
				"and no disk lists a node that was only in configurations with which nobody has been part of a cluster.",
			Source: "etcd, which compares --initial-cluster with the cluster's members before it creates its log",
			Notes:  []protocols.NoteKind{Booted, Bootstrapped},
			NewWatcher: func() protocols.Watcher {
				return &ConfigurationWatcher{HasFixedNodes: hasFixedNodes, Starts: map[protocols.NodeID]ConfiguredStart{}}
			},
		},
	}
}

// ConfigurationWatcher checks the invariant "refused-start". It decides itself which starts must be refused,
// and learns what they have written from the disks at later starts.
type ConfigurationWatcher struct {
	// HasFixedNodes is as in Node.
	HasFixedNodes bool
	// Starts holds the latest start of each node.
	Starts map[protocols.NodeID]ConfiguredStart
	// Accepted lists, in increasing order, the nodes that a disk may record.
	Accepted []protocols.NodeID
}

// ConfiguredStart is what a ConfigurationWatcher knows about one start of a node.
type ConfiguredStart struct {
	// Nodes lists the nodes in its configuration.
	Nodes []protocols.NodeID
	// Refused is its incarnation if it had to be refused at once, and otherwise 0.
	Refused uint64
}

// Observe returns a violation if a node joins a cluster that its configuration does not fit, or if a disk
// shows a trace of such a configuration. exercised is true unless the node has a new disk.
func (w *ConfigurationWatcher) Observe(event protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	isViolated := false
	switch value := event.Value.(type) {
	case Boot:
		exercised = value.Previous != 0
		recordsRefusedStart := exercised && value.Previous == w.Starts[event.Node].Refused
		isViolated = recordsRefusedStart || !isSubset(value.Nodes, w.Accepted)
		start := ConfiguredStart{Nodes: append(slices.Clone(value.Peers), event.Node)}
		if value.Complete && !w.accept(start.Nodes, value.Members) {
			start.Refused = value.Incarnation
		}
		w.Starts[event.Node] = start
	case []InitialDisk:
		exercised = true
		isViolated = !w.accept(w.Starts[event.Node].Nodes, nodesOf(value))
	}
	if isViolated {
		violation = i18n.New("bootstrap.wrong-file", "Node", event.Name)
	}
	return exercised, violation
}

// accept reports whether a cluster with the given initial members can have the nodes, and records them if so.
func (w *ConfigurationWatcher) accept(nodes, members []protocols.NodeID) bool {
	if w.HasFixedNodes && !isSubset(nodes, members) {
		return false
	}
	all := slices.Concat(w.Accepted, nodes, members)
	slices.Sort(all)
	w.Accepted = slices.Compact(all)
	return true
}

// isSubset reports whether every node of part is in whole.
func isSubset(part, whole []protocols.NodeID) bool {
	return !slices.ContainsFunc(part, func(id protocols.NodeID) bool { return !slices.Contains(whole, id) })
}

// InitialDisksWatcher checks the invariant "bootstrap-once", which says that a cluster is formed
// only once. When it first starts, its members record the IDs of each other's disks. All nodes must
// agree on that list, unless every member that recorded it has lost its disk.
type InitialDisksWatcher struct {
	// InitialDisks identifies the disks that the members had when the cluster first started, as
	// reported by the first node that decided on them. It is nil until that report.
	InitialDisks []InitialDisk
	// Holders has an entry for each member that has durably recorded the cluster's first start. The
	// value is the member's entry in Entropy at that time, and identifies the disk that holds the
	// record.
	Holders map[protocols.NodeID]uint64
	// Entropy holds the value of Boot.Entropy from each node's latest boot. That number changes
	// only when the node's disk is wiped or rolled back, so this check uses it to tell disks apart.
	Entropy map[protocols.NodeID]uint64
	// Forgotten is true once every member that knew which disks the cluster started with has lost
	// its disk. Nothing is guaranteed after that.
	Forgotten bool
}

// Observe checks that all nodes agree on the IDs of the disks with which the cluster's members
// first started. Each node keeps such a list in order to recognize replaced disks. event is a
// node's report that it has booted, or that it has adopted a list. Observe returns a violation if
// that list differs from one adopted earlier. exercised is true if there was an earlier list to
// compare with.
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
			w.InitialDisks = nil
			w.Forgotten = value.Entropy != entropy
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

// JoinWatcher checks the invariant "joins-majority". It knows the cluster of every node, whether or not
// the joining node has asked.
type JoinWatcher struct {
	// Nodes holds the history of each node that has booted.
	Nodes map[protocols.NodeID]JoinHistory
}

// JoinHistory is what a JoinWatcher knows about one node.
type JoinHistory struct {
	// Clusters lists the clusters to which the node has belonged.
	Clusters []Identity
	// Current is the node's cluster. It is Unstated if there is none, or if the node has restarted from a
	// disk that may be of any of several.
	Current Identity
	// Witnesses lists the peers that the node could ask: they have had their cluster and have been
	// reachable ever since its start. It is nil unless the node has a new disk and no cluster.
	Witnesses []protocols.NodeID
}

// Observe returns a violation if a node joins a cluster against the majority of its peers. exercised is
// true if the node had a peer to ask.
func (w *JoinWatcher) Observe(event protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	history := w.Nodes[event.Node]
	switch value := event.Value.(type) {
	case Boot:
		history.Witnesses = nil
		if !value.Complete || len(history.Clusters) > 1 {
			history.Current = Unstated
		}
		for _, id := range value.Peers {
			if value.Previous == 0 && w.Nodes[id].Current != Unstated {
				history.Witnesses = append(history.Witnesses, id)
			}
		}
		for _, id := range ordered.Keys(w.Nodes) {
			w.Nodes[id] = w.Nodes[id].withoutWitness(event.Node)
		}
	case []protocols.NodeID:
		history = history.withoutWitness(value[0])
	case []InitialDisk:
		history.Current = identityOf(value, true)
		exercised = len(history.Witnesses) > 0
		if w.isOutvoted(event.Node, history) {
			violation = i18n.New("bootstrap.captured", "Node", event.Name)
		}
		history.Witnesses = nil
		if !slices.Contains(history.Clusters, history.Current) {
			history.Clusters = append(history.Clusters, history.Current)
		}
	}
	w.Nodes[event.Node] = history
	return exercised, violation
}

// isOutvoted reports whether the witnesses of a node that are of other clusters than the one that it has
// chosen are at least as many as the other nodes that have ever been of that one.
func (w *JoinWatcher) isOutvoted(node protocols.NodeID, h JoinHistory) bool {
	var supporters, rivals int
	for _, id := range ordered.Keys(w.Nodes) {
		if other := w.Nodes[id]; slices.Contains(h.Witnesses, id) && other.Current != h.Current {
			rivals++
		} else if id != node && slices.Contains(other.Clusters, h.Current) {
			supporters++
		}
	}
	return rivals > 0 && rivals >= supporters
}

// withoutWitness returns the history without the given peer among its witnesses.
func (h JoinHistory) withoutWitness(peer protocols.NodeID) JoinHistory {
	h.Witnesses = slices.DeleteFunc(h.Witnesses, func(id protocols.NodeID) bool { return id == peer })
	return h
}

// RollbackWatcher checks the invariant "rollback-detected". A disk is rolled back if it has lost
// its latest writes, as when it is restored from a backup. A node with such a disk must not talk to
// a peer that knows of the lost writes, and no node may report a rollback that did not happen. The
// watcher reconstructs the true history of every disk from what the nodes report each time they
// start.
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

// Observe checks that nodes correctly detect a rollback of their disks, such as the restore of a
// backup. event is a node's report about itself. Two things are violations: the node talks to a
// peer that has seen a newer state of the node's disk, or the node reports a rollback that did not
// happen. The first result is true if the report was relevant to either check.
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

// addEvidence records that the node has saved o, its observation of how far a peer's disk had
// advanced. With such an observation the node can detect a later rollback of the peer's disk, and
// an invariant checks that it does. h.Evidence is kept sorted, so that its order does not depend on
// the timing of events.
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

// hasLost reports whether the node's disk has been rolled back to before a state that a peer once
// saw. o describes that state by one of the node's boots and the number of disk writes made by
// then. The state is lost if the disk no longer records that boot, or records fewer writes for it.
func (h *NodeHistory) hasLost(o Observation) bool {
	ancestor := h.Boots[len(h.Boots)-1].Incarnation
	writesAtEnd := uint64(math.MaxUint64)
	for _, boot := range slices.Backward(h.Boots) {
		if boot.Incarnation != ancestor {
			continue
		}
		if ancestor == o.Incarnation {
			return o.Writes > writesAtEnd
		}
		ancestor = boot.Previous
		writesAtEnd = boot.Writes
	}
	return true
}
