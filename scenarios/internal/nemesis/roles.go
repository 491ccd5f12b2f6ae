package nemesis

import (
	"reflect"
	"slices"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// NeedsLeader reports whether a scheduled action of a scenario, such as crashing the leader, can
// only be performed while the cluster has a leader.
func NeedsLeader(action spec.Action) bool {
	return action.Kind() == sim.FaultHandover || mentionsLeader(reflect.ValueOf(action))
}

// mentionsLeader reports whether a value contains a spec.Target with the role "leader", in any
// nested field or slice. It uses reflection, so that a new type of fault need not list the nodes
// that it targets.
func mentionsLeader(value reflect.Value) bool {
	switch value.Kind() {
	case reflect.Slice:
		for i := range value.Len() {
			if mentionsLeader(value.Index(i)) {
				return true
			}
		}
	case reflect.Struct:
		if target, ok := reflect.TypeAssert[spec.Target](value); ok {
			return target.Role == spec.Leader
		}
		for i := range value.NumField() {
			if mentionsLeader(value.Field(i)) {
				return true
			}
		}
	}
	return false
}

// resolve returns the node that the target of a fault stands for. The target names either a node or
// a role such as "leader". The result is 0 if no node has that role now.
func (n *Nemesis) resolve(t spec.Target) protocols.NodeID {
	if t.Node != 0 || t.Role == "" || t.Role == spec.Rest {
		return t.Node
	}
	return n.resolveAmong(t, func(protocols.NodeID) bool { return true })
}

// resolveAmong returns the node that the target of a fault stands for, or 0 if there is none. For a
// role such as "follower" it considers only the nodes for which isEligible is true, and picks at
// random if several running nodes have the role.
func (n *Nemesis) resolveAmong(t spec.Target, isEligible func(protocols.NodeID) bool) protocols.NodeID {
	switch {
	case t.Node != 0:
		return t.Node
	case t.Role == spec.ThatNode && isEligible(n.cause.node):
		return n.cause.node
	case t.Role == spec.Leader && isEligible(n.backend.Leader()):
		return n.backend.Leader()
	case t.Role == spec.Leader, t.Role == spec.ThatNode:
		return 0
	}
	var candidates []protocols.NodeID
	isFollower := func(id protocols.NodeID) bool { return id != n.backend.Leader() && int(id) <= len(n.run.Servers()) }
	for i := range n.run.Cluster.Nodes {
		cell := &n.world.Nodes[i]
		if cell.Up && isEligible(cell.ID) && (t.Role != spec.Follower || isFollower(cell.ID)) {
			candidates = append(candidates, cell.ID)
		}
	}
	if len(candidates) == 0 {
		return 0
	}
	return candidates[network.Below(&n.random, uint64(len(candidates)))]
}

// resolveAll returns the nodes that the targets stand for, in order. Each target names a node or a
// role such as "leader". Duplicates, and roles that no node has, are left out.
func (n *Nemesis) resolveAll(targets []spec.Target) []protocols.NodeID {
	var nodes []protocols.NodeID
	for _, t := range targets {
		if node := n.resolve(t); node != 0 && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
