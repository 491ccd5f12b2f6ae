package nemesis

import (
	"reflect"
	"slices"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

// needsLeader reports whether an action can only be performed while the cluster has a leader.
func needsLeader(action spec.Action) bool {
	return action.Kind() == spec.FaultHandover || mentionsLeader(reflect.ValueOf(action))
}

// mentionsLeader reports whether a value contains a spec.Target with the role "leader", in any
// nested field or slice. Reflection spares each new action from listing its targets.
func mentionsLeader(value reflect.Value) bool {
	switch value.Kind() {
	case reflect.Slice:
		for i := range value.Len() {
			if mentionsLeader(value.Index(i)) {
				return true
			}
		}
	case reflect.Struct:
		if target, ok := value.Interface().(spec.Target); ok {
			return target.Role == spec.Leader
		}
		for _, field := range value.Fields() {
			if mentionsLeader(field) {
				return true
			}
		}
	}
	return false
}

// resolve returns the node that a target names, or a node that has the target's role now. It
// returns 0 if no node has the role.
func (n *Nemesis) resolve(t spec.Target) protocols.NodeID {
	if t.Node != 0 || t.Role == "" || t.Role == spec.Rest {
		return t.Node
	}
	return n.resolveAmong(t, func(protocols.NodeID) bool { return true })
}

// resolveAmong is like resolve, but gives a role only to a node for which isEligible is true. If
// several running nodes have the role, it draws one of them.
func (n *Nemesis) resolveAmong(t spec.Target, isEligible func(protocols.NodeID) bool) protocols.NodeID {
	switch {
	case t.Node != 0:
		return t.Node
	case t.Role == spec.Leader && isEligible(n.backend.Leader()):
		return n.backend.Leader()
	case t.Role == spec.Leader:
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

// resolveAll resolves the targets in order. It leaves out duplicates, and roles that no node has.
func (n *Nemesis) resolveAll(targets []spec.Target) []protocols.NodeID {
	var nodes []protocols.NodeID
	for _, t := range targets {
		if node := n.resolve(t); node != 0 && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
