package timeline

import (
	"bytes"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/state"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// Difference returns what differs between two worlds of a timeline: changed leaves only,
// with nodes listed by name. If not nil, only lists the nodes that may differ. Entirely
// unchanged parts are skipped quickly.
func Difference(before, after *sim.World, only []protocols.NodeID) []state.Change {
	var all []state.Change
	if was, is := before.Nodes[0].Node, after.Nodes[0].Node; was != nil && is != nil {
		if was, model := was.(*Processes); model {
			all = state.Diff(was.State, is.(*Processes).State)
			for i := range all {
				all[i].Path = strings.Trim(all[i].Path, `["]`)
			}
			return all
		}
	}
	var one, other state.Encoder
	part := func(name string, before, after any) {
		if only == nil && bytes.Equal(one.Append(nil, before), other.Append(nil, after)) {
			return
		}
		for _, c := range state.Diff(before, after) {
			if c.Path != "" && c.Path[0] != '[' {
				c.Path = "." + c.Path
			}
			c.Path = name + c.Path
			all = append(all, c)
		}
	}
	// Two runs of a scenario may differ in their number of nodes or clients.
	for i := range min(len(before.Nodes), len(after.Nodes)) {
		if only != nil && !slices.Contains(only, after.Nodes[i].ID) {
			continue
		}
		part(after.Setup().Name(after.Nodes[i].ID), before.Nodes[i], after.Nodes[i])
	}
	all = append(all, beyond(before, len(after.Nodes), state.Removed)...)
	all = append(all, beyond(after, len(before.Nodes), state.Added)...)
	part("Network", before.Network, after.Network)
	for i := range min(len(before.Clients), len(after.Clients)) {
		part("Client "+after.Clients[i].Name, before.Clients[i], after.Clients[i])
	}
	part("Calls", before.Calls, after.Calls)
	return all
}

// beyond lists a world's nodes from an index on, which the other world lacks.
func beyond(w *sim.World, from int, kind state.Kind) []state.Change {
	var all []state.Change
	for i := from; i < len(w.Nodes); i++ {
		all = append(all, state.Change{Path: w.Setup().Name(w.Nodes[i].ID), Kind: kind})
	}
	return all
}

// Touched returns the nodes that the step which led here may have changed.
func (t *Timeline) Touched() []protocols.NodeID {
	made := t.Made()
	touched := []protocols.NodeID{made.Node, made.Stopped, made.Choice.Node}
	if made.Fault != nil {
		touched = append(touched, made.Fault.Node)
	}
	return touched
}

// Change puts a difference into words, after its sign: "~ n1.Term: 1 → 2".
func Change(c state.Change) string {
	text := c.Kind.String() + " " + c.Path + ": "
	switch c.Kind {
	case state.Added:
		return text + narrate.Plain(c.After)
	case state.Removed:
		return text + narrate.Plain(c.Before)
	}
	return text + narrate.Plain(c.Before) + " → " + narrate.Plain(c.After)
}
