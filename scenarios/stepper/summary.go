package stepper

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
	"quorumlab/sim/render"
)

// SummaryRow is a row in the table of nodes: one field, on every node.
type SummaryRow struct {
	Name string
	// Values has one entry for each node, "" if the node is down; a model without nodes has a
	// single entry. Changed marks those that the last step changed.
	Values  []string
	Changed []bool
}

// keysMost is how many keys get a row (twice as many if there are no other rows), beforeKeys how many
// of the protocol's fields come first: a small screen has room for no more.
const (
	keysMost   = 4
	beforeKeys = 3
)

// Summary returns the facts at the current step: what the protocol names, and the value of each key.
func (t *Tree) Summary() []SummaryRow {
	w, before := t.World(), t.PreviousWorld()
	tell := narrate.Of(w.Setup())
	var facts []SummaryRow
	if model, is := w.Nodes[0].Node.(*abstractState); is {
		for _, place := range slices.Sorted(maps.Keys(model.State)) {
			value := model.State[place]
			changed := before != nil && before.Nodes[0].Node.(*abstractState).State[place] != value
			facts = append(facts, SummaryRow{place, []string{value}, []bool{changed}})
		}
		return facts
	}
	add := func(name string, of func(protocols.Node) string) {
		f := SummaryRow{Name: name}
		for i := range w.Nodes {
			value := atNode(w, i, of)
			f.Values = append(f.Values, value)
			f.Changed = append(f.Changed, before != nil && w.Nodes[i].Up && atNode(before, i, of) != value && (value != narrate.None || before.Nodes[i].Up))
		}
		facts = append(facts, f)
	}
	fields := w.Setup().Protocol.Lab.SummaryFields
	if len(w.Nodes) == 1 && len(keysOf(w)) > 0 { // a single node has nobody to agree with: only its data matters
		fields = nil
	}
	named := func(fields []string) {
		for _, field := range fields {
			name, path, _ := strings.Cut(field, "=")
			add(name, func(node protocols.Node) string { return tell.SummarizeField(node, path) })
		}
	}
	first := min(len(fields), beforeKeys)
	named(fields[:first])
	for _, key := range keysOf(w) {
		add(key, func(node protocols.Node) string {
			return render.English(tell.StoredValue(node, key))
		})
	}
	named(fields[first:])
	waits := SummaryRow{Name: "waits for", Changed: make([]bool, len(w.Nodes))}
	for i := range w.Nodes {
		waits.Values = append(waits.Values, t.waitsFor(&w.Nodes[i]))
		waits.Changed[i] = before != nil && i < len(before.Nodes) && before.Nodes[i].Up && !w.Nodes[i].Up
	}
	return append(facts, waits)
}

// IsCrashed reports whether a node is down, other than before its first start: a run begins by
// starting the nodes in order, one in each step.
func (t *Tree) IsCrashed(node protocols.NodeID) bool {
	first := int(node)
	starts := t.Step() < first && first <= t.StepCount() && t.Branch().outline(first) == Outline{Kind: StepStart, Node: node}
	return !t.World().Nodes[node-1].Up && !starts
}

// waitsFor names what a node waits for besides messages: its disk, or else its next timer.
func (t *Tree) waitsFor(cell *sim.Machine) string {
	switch {
	case t.IsCrashed(cell.ID):
		return "a restart"
	case !cell.Up:
		return "its start"
	case cell.Disk.Syncing > 0:
		return "its disk"
	case len(cell.Timers) == 0:
		return "messages"
	}
	return string(StepTimer.Glyph()) + " " + slices.MinFunc(cell.Timers, func(a, b sim.PendingTimer) int { return cmp.Compare(a.Set+a.Min, b.Set+b.Min) }).Timer.Name
}

// stateMost is how many characters State shows of one field.
const stateMost = 1000

// NodeState lists the whole state of a node at the current step; nothing if the node is down.
func (t *Tree) NodeState(node protocols.NodeID) []string {
	tell := narrate.Of(t.World().Setup())
	tell.MaxValueLength = stateMost
	return tell.State(t.World().Nodes[node-1].Node)
}

// keysOf returns the first keys that clients ask for.
func keysOf(w *sim.World) []string {
	var commands []protocols.Command
	for i := range w.Clients {
		for _, operation := range w.Clients[i].Script {
			commands = append(commands, operation.Command)
		}
	}
	keys, most := narrate.Keys(commands), keysMost
	if len(w.Setup().Protocol.Lab.SummaryFields) == 0 {
		most *= 2
	}
	return keys[:min(len(keys), most)]
}

func atNode(w *sim.World, i int, of func(protocols.Node) string) string {
	if i >= len(w.Nodes) || w.Nodes[i].Node == nil {
		return ""
	}
	return of(w.Nodes[i].Node)
}
