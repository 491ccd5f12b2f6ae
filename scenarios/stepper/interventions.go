package stepper

import (
	"fmt"
	"slices"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

func injectFault(f sim.Fault) trace.Intervention { return trace.Intervention{InjectFault: &f} }

// Crash returns the intervention that crashes a node or, if it cannot, why. The writes of
// the node that are not on its disk yet are lost.
func (t *Tree) Crash(node protocols.NodeID) (intervention trace.Intervention, why string) {
	if !t.World().Nodes[node-1].Up {
		return intervention, t.nodeName(node) + " is already down: r restarts it"
	}
	return injectFault(sim.Fault{Kind: sim.CrashNode, Node: node}), ""
}

// Restart returns the intervention that restarts a node or, if it cannot, why.
func (t *Tree) Restart(node protocols.NodeID) (intervention trace.Intervention, why string) {
	if t.World().Nodes[node-1].Up {
		return intervention, t.nodeName(node) + " is running: c crashes it"
	}
	return injectFault(sim.Fault{Kind: sim.RestartNode, Node: node}), ""
}

// Pause returns the intervention that pauses a node, or lets it go on, or why it cannot.
func (t *Tree) Pause(node protocols.NodeID, on bool) (intervention trace.Intervention, why string) {
	switch cell := &t.World().Nodes[node-1]; {
	case !cell.Up:
		return intervention, t.nodeName(node) + " is down"
	case cell.Paused == on && on:
		return intervention, t.nodeName(node) + " is already paused"
	case cell.Paused == on:
		return intervention, t.nodeName(node) + " is not paused"
	case on:
		return injectFault(sim.Fault{Kind: sim.PauseNode, Node: node}), ""
	}
	return injectFault(sim.Fault{Kind: sim.ResumeNode, Node: node}), ""
}

func (t *Tree) nodeName(node protocols.NodeID) string { return t.World().Setup().Name(node) }

// Heal returns the intervention that heals pairs, or all if none are named; or says that
// nothing is cut.
func (t *Tree) Heal(pairs ...network.Pair) (intervention trace.Intervention, why string) {
	if len(t.World().Network.Partitions) == 0 {
		return intervention, "nothing is cut"
	}
	return injectFault(sim.Fault{Kind: sim.HealLinks, Pairs: pairs}), ""
}

// Cut returns the intervention that cuts ordered pairs.
func (t *Tree) Cut(pairs []network.Pair) (intervention trace.Intervention, why string) {
	if len(pairs) == 0 {
		return intervention, "there is no link to cut"
	}
	name := fmt.Sprintf("by hand %d", t.at.Step)
	return injectFault(sim.Fault{Kind: sim.CutLinks, Cut: name, Pairs: pairs}), ""
}

// Split returns the intervention that cuts groups of nodes from each other: groups holds
// the number of each node's group.
func (t *Tree) Split(groups []int) (intervention trace.Intervention, why string) {
	sides := make([][]protocols.NodeID, slices.Max(groups)+1)
	for i, g := range groups {
		sides[g] = append(sides[g], protocols.NodeID(i+1))
	}
	pairs := network.Split(sides...)
	if len(pairs) == 0 {
		return intervention, "put nodes into different groups first"
	}
	return t.Cut(pairs)
}

// PartitionPreset is a partition of a usual shape.
type PartitionPreset struct {
	Name    string
	Pairs   []network.Pair // none if Why says why it is not possible
	Refusal string
}

// PartitionPresets returns the partitions of usual shapes around a node.
func (t *Tree) PartitionPresets(node protocols.NodeID) (all []PartitionPreset) {
	n, leader, name := len(t.NodeNames()), t.Leader(), t.nodeName
	add := func(title string, least int, pairs func(int, protocols.NodeID) []network.Pair) {
		if n < least {
			all = append(all, PartitionPreset{Name: title, Refusal: fmt.Sprintf("it takes %d nodes", least)})
		} else {
			all = append(all, PartitionPreset{Name: title, Pairs: pairs(n, node)})
		}
	}
	next := protocols.NodeID(int(node)%n + 1)
	add("majority with "+name(node), 3, network.Majority)
	add("minority with "+name(node), 2, network.Minority)
	if leader == 0 {
		all = append(all, PartitionPreset{Name: "isolate the leader", Refusal: "nobody leads"})
	} else {
		all = append(all, PartitionPreset{Name: "isolate the leader " + name(leader), Pairs: network.Isolate(n, leader)})
	}
	add("isolate "+name(node), 2, network.Isolate)
	add(fmt.Sprintf("one way %s to %s", name(node), name(next)), 2, func(int, protocols.NodeID) []network.Pair { return network.OneWay(node, next) })
	add("ring", 4, func(n int, _ protocols.NodeID) []network.Pair { return network.Ring(n) })
	add("bridge over "+name(node), 3, network.Bridge)
	return all
}

// Leader returns the node that leads at the current step, 0 if none does.
func (t *Tree) Leader() protocols.NodeID {
	if t.at.Step == 0 {
		return 0
	}
	return t.at.Branch.steps.at(t.at.Step).leader
}
