package stepper

import (
	"bytes"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/sim/narrate"
)

// Difference returns the fields in which the cluster's state at the step that the user is viewing
// differs from its state at baseline, a step of this or another run. The path of a field begins
// with its owner, such as the name of a node.
func (t *Tree) Difference(baseline Position) []codec.Change {
	before, after, oneStep := t.PreviousWorld(), t.World(), baseline == Position{t.at.Branch, t.at.Step - 1}
	if !oneStep {
		before = baseline.Branch.worldAt(baseline.Step)
	}
	var all []codec.Change
	if was, is := before.Nodes[0].Node, after.Nodes[0].Node; was != nil && is != nil {
		if was, model := was.(*abstractState); model {
			all = codec.Diff(was.State, is.(*abstractState).State)
			for i := range all {
				all[i].Path = strings.Trim(all[i].Path, `["]`)
			}
			return all
		}
	}
	var one, other codec.Encoder
	part := func(name string, before, after any) {
		if !oneStep && bytes.Equal(one.Append(nil, before), other.Append(nil, after)) {
			return
		}
		for _, c := range codec.Diff(before, after) {
			if c.Path != "" && c.Path[0] != '[' {
				c.Path = "." + c.Path
			}
			c.Path = name + c.Path
			all = append(all, c)
		}
	}
	// Two runs of a scenario may differ in their number of nodes or clients.
	for i := range max(len(before.Nodes), len(after.Nodes)) {
		switch {
		case i >= len(after.Nodes):
			all = append(all, codec.Change{Path: before.Setup().Names[i], Kind: codec.Removed})
		case i >= len(before.Nodes):
			all = append(all, codec.Change{Path: after.Setup().Names[i], Kind: codec.Added})
		case !oneStep || t.MayHaveChanged(after.Nodes[i].ID):
			part(after.Setup().Names[i], before.Nodes[i], after.Nodes[i])
		}
	}
	part("Network", before.Network, after.Network)
	for i := range min(len(before.Clients), len(after.Clients)) {
		part("Client "+after.Clients[i].Name, before.Clients[i], after.Clients[i])
	}
	part("Calls", before.Calls, after.Calls)
	return all
}

// MayHaveChanged reports whether node took part in the step that the user is viewing. If not, the
// node's state is the same as before that step, and callers need not compare or format it again.
func (t *Tree) MayHaveChanged(node protocols.NodeID) bool {
	result := t.LastStep()
	return node == result.Node || node == result.Stopped || node == result.Choice.Node || result.Fault != nil && node == result.Fault.Node
}

// FormatChange formats one difference between two states of a cluster, with a leading sign for the
// kind of change, as in "~ n1.Term: 1 → 2".
func FormatChange(c codec.Change) string {
	text := c.Kind.String() + " " + c.Path + ": "
	switch c.Kind {
	case codec.Added:
		return text + narrate.FormatJSON(c.After)
	case codec.Removed:
		return text + narrate.FormatJSON(c.Before)
	}
	return text + narrate.FormatJSON(c.Before) + " → " + narrate.FormatJSON(c.After)
}
