package runner

import (
	"reflect"
	"slices"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Leaders is an observer that tracks the leader, if it is told the nodes' notes.
type Leaders struct {
	node protocols.NodeID
	term uint64
}

// Observe implements sim.Observer.
func (l *Leaders) Observe(_ *sim.World, step *sim.Step) {
	if step.Stopped != 0 && step.Stopped == l.node {
		l.node = 0
	}
}

// Heard takes a note that a step has made.
func (l *Leaders) Heard(_ *sim.World, step *sim.Step, note *protocols.Note) {
	if note.Kind == protocols.Leading && note.Term >= l.term {
		l.node, l.term = step.Node, note.Term
	}
}

// Leader returns the node that last noted that it leads in the highest term, unless it has
// crashed since; 0 if there is none.
func (l *Leaders) Leader() protocols.NodeID { return l.node }

// needsLeader reports whether an action, or part of one, refers to the leader and so cannot
// be carried out without one.
func needsLeader(part reflect.Value) bool {
	switch part.Kind() {
	case reflect.Slice:
		for i := range part.Len() {
			if needsLeader(part.Index(i)) {
				return true
			}
		}
	case reflect.Struct:
		if target, is := part.Interface().(spec.Target); is {
			return target.Role == spec.Leader
		}
		for _, field := range part.Fields() {
			if needsLeader(field) {
				return true
			}
		}
	}
	return false
}

// resolve returns the node that a target means now, 0 if there is none.
func (a *agenda) resolve(t spec.Target) protocols.NodeID {
	if t.Node != 0 || t.Role == "" || t.Role == spec.Rest {
		return t.Node
	}
	return a.resolveAmong(t, func(protocols.NodeID) bool { return true })
}

// resolveAmong is resolve for a role that only some nodes may have.
func (a *agenda) resolveAmong(t spec.Target, may func(protocols.NodeID) bool) protocols.NodeID {
	switch {
	case t.Node != 0:
		return t.Node
	case t.Role == spec.Leader && may(a.stage.Leader()):
		return a.stage.Leader()
	case t.Role == spec.Leader:
		return 0
	}
	var candidates []protocols.NodeID
	follows := func(id protocols.NodeID) bool { return id != a.stage.Leader() && int(id) <= len(a.run.Servers()) }
	for i := range a.run.Cluster.Nodes {
		cell := &a.sim.World.Nodes[i]
		if cell.Up && may(cell.ID) && (t.Role != spec.Follower || follows(cell.ID)) {
			candidates = append(candidates, cell.ID)
		}
	}
	if len(candidates) == 0 {
		return 0
	}
	return candidates[network.Below(&a.random, uint64(len(candidates)))]
}

func (a *agenda) resolveAll(ts []spec.Target) []protocols.NodeID {
	var nodes []protocols.NodeID
	for _, t := range ts {
		if node := a.resolve(t); node != 0 && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
