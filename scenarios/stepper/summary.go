package stepper

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// SummaryRow is one row of the table that shows the nodes side by side. It holds one field, such as
// the term, or one key of the store, with its value on every node.
type SummaryRow struct {
	// Name is the name of the field or key.
	Name i18n.Message
	// Values holds the value on each node; it is empty for a node that is down. When the debugger
	// shows an abstract specification instead of protocol nodes, Values has a single element.
	Values []i18n.Message
	// Changed[i] is true if the last step changed Values[i].
	Changed []bool
}

// The layout of the table that shows the nodes side by side. Its rows are fields that the protocol
// selects, such as the role, and keys of the store.
const (
	// maxSummaryKeys is the number of the store's keys that get a row in the table of node states.
	// It is doubled if the protocol selects no fields to show.
	maxSummaryKeys = 4
	// fieldsBeforeKeys is the number of protocol fields that precede the store's keys in the table
	// of node states, so that the keys are still visible on a small screen.
	fieldsBeforeKeys = 3
)

// Summary returns the table that shows the nodes side by side at the step that the user is viewing.
// It has rows for the state that the protocol chooses to show, such as each node's role. Further
// rows give the values of the first few keys that clients use, and what each node is waiting for.
func (t *Tree) Summary() []SummaryRow {
	w := t.World()
	if state, ok := w.Nodes[0].Node.(*abstractState); ok {
		return t.abstractSummary(state)
	}
	narrator, keys, fields := narrate.Of(w.Setup()), summaryKeys(w), w.Setup().Protocol.Lab.SummaryFields
	if len(w.Nodes) == 1 && len(keys) > 0 { // A single node has no role or term worth showing.
		fields = nil
	}
	var fieldRows, keyRows []SummaryRow
	for _, field := range fields {
		name, path, _ := strings.Cut(field, "=")
		fieldRows = append(fieldRows, t.summaryRow(summaryTerm(name), func(node protocols.Node) i18n.Message {
			return summaryTerm(narrator.SummarizeField(node, path))
		}))
	}
	for _, key := range keys {
		keyRows = append(keyRows, t.summaryRow(i18n.Plain(key), func(node protocols.Node) i18n.Message { return narrator.StoredValue(node, key) }))
	}
	return append(slices.Insert(fieldRows, min(len(fieldRows), fieldsBeforeKeys), keyRows...), t.waitingRow())
}

// summaryTerm returns the translatable form of a word in the table of node states, such as "role"
// or "follower". A word without a translation is shown as it is.
func summaryTerm(english string) i18n.Message {
	if english == "" || english == narrate.None {
		return i18n.Plain(english)
	}
	return display.Word(english)
}

// TimerName returns the name of a timer as translatable text.
func TimerName(timer protocols.Timer) i18n.Message {
	return i18n.Lookup("stepper.timer."+strings.ReplaceAll(timer.Name, " ", "-"), timer.Name)
}

// abstractSummary returns the debugger's table of the given state, with a row for each variable or
// process. It is used for models that transcribe a specification, such as one in TLA+, instead of
// running a protocol's Go code.
func (t *Tree) abstractSummary(state *abstractState) (rows []SummaryRow) {
	previous := t.PreviousWorld()
	for _, name := range slices.Sorted(maps.Keys(state.State)) {
		value := state.State[name]
		changed := previous != nil && previous.Nodes[0].Node.(*abstractState).State[name] != value
		rows = append(rows, SummaryRow{i18n.Plain(name), []i18n.Message{i18n.Plain(value)}, []bool{changed}})
	}
	return rows
}

// summaryRow returns a row for the table of node states, with the result of valueOf for every node
// that is up.
func (t *Tree) summaryRow(name i18n.Message, valueOf func(protocols.Node) i18n.Message) SummaryRow {
	valueIn := func(w *sim.World, i int) i18n.Message {
		if i >= len(w.Nodes) || w.Nodes[i].Node == nil {
			return i18n.Message{}
		}
		return valueOf(w.Nodes[i].Node)
	}
	w, previous, row := t.World(), t.PreviousWorld(), SummaryRow{Name: name}
	for i := range w.Nodes {
		value := valueIn(w, i)
		changed := previous != nil && w.Nodes[i].Up && !valueIn(previous, i).Equal(value)
		if changed && !previous.Nodes[i].Up && value.Equal(i18n.Plain(narrate.None)) {
			changed = false // A node that has just restarted has not rebuilt this value yet.
		}
		row.Values, row.Changed = append(row.Values, value), append(row.Changed, changed)
	}
	return row
}

// waitingRow returns the row of the debugger's table of nodes that says what each node is waiting
// for, such as an fsync or a timer. A cell is marked as changed only if its node has just crashed.
func (t *Tree) waitingRow() SummaryRow {
	w, previous := t.World(), t.PreviousWorld()
	row := SummaryRow{Name: i18n.New("stepper.waiting.title"), Changed: make([]bool, len(w.Nodes))}
	for i := range w.Nodes {
		row.Values = append(row.Values, t.describeWaiting(&w.Nodes[i]))
		row.Changed[i] = previous != nil && i < len(previous.Nodes) && previous.Nodes[i].Up && !w.Nodes[i].Up
	}
	return row
}

// describeWaiting tells the user what the given simulated node is waiting for: to be started or
// restarted, for an fsync to complete, for its next timer, or for messages.
func (t *Tree) describeWaiting(cell *sim.Machine) i18n.Message {
	switch {
	case t.IsCrashed(cell.ID):
		return i18n.New("stepper.waiting.restart")
	case !cell.Up:
		return i18n.New("stepper.waiting.start")
	case cell.Disk.Syncing > 0:
		return i18n.New("stepper.waiting.disk")
	case len(cell.Timers) == 0:
		return i18n.New("stepper.waiting.messages")
	}
	next := slices.MinFunc(cell.Timers, func(a, b sim.PendingTimer) int { return cmp.Compare(a.Set+a.Min, b.Set+b.Min) })
	return i18n.New("stepper.waiting.timer", "Timer", TimerName(next.Timer))
}

// summaryKeys returns the keys of the store that the table of node states shows: the first few, in
// sorted order, that the clients use.
func summaryKeys(w *sim.World) []string {
	var commands []protocols.Command
	for i := range w.Clients {
		for _, operation := range w.Clients[i].Script {
			commands = append(commands, operation.Command)
		}
	}
	keys, limit := narrate.Keys(commands), maxSummaryKeys
	if len(w.Setup().Protocol.Lab.SummaryFields) == 0 {
		limit *= 2
	}
	return keys[:min(len(keys), limit)]
}

// IsCrashed reports whether node is down at the step that the user is viewing. It returns false
// during the first steps of a run for a node that has simply not been started yet.
func (t *Tree) IsCrashed(node protocols.NodeID) bool {
	start := int(node)
	awaitsStart := t.Step() < start && start <= t.StepCount() && t.Branch().Outline(start) == Outline{Kind: StepStart, Node: node}
	return !t.World().Nodes[node-1].Up && !awaitsStart
}

// Leader returns the leader at the step that the user is viewing, or 0 if there is none.
func (t *Tree) Leader() protocols.NodeID {
	if t.at.Step == 0 {
		return 0
	}
	return t.at.Branch.steps.at(t.at.Step).leader
}

// NodeStatus is the word that the debugger shows beside a node's name: "down", "paused" or
// "leader". It is "" for a node that is running and does not lead.
type NodeStatus string

// The statuses of a node.
const (
	NodeDown   NodeStatus = "down"
	NodePaused NodeStatus = "paused"
	NodeLeader NodeStatus = "leader"
)

// Describe returns a node's status, such as "paused", as translatable text. It returns the zero
// Message for the empty status.
func (s NodeStatus) Describe() i18n.Message {
	if s == "" {
		return i18n.Message{}
	}
	return i18n.New("stepper.status." + string(s))
}

// NodeStatus returns whether a node is down, paused or the leader at the step that the user is
// viewing, or "" if it is none of these.
func (t *Tree) NodeStatus(node protocols.NodeID) NodeStatus {
	switch {
	case t.IsCrashed(node):
		return NodeDown
	case t.World().Nodes[node-1].Paused:
		return NodePaused
	case t.Leader() == node:
		return NodeLeader
	}
	return ""
}

// maxFieldLength is the most characters of one field's value that are shown in the full listing of
// a node's state.
const maxFieldLength = 1000

// NodeState returns a line "path: value" for each non-zero field of node's state, at the step that
// the user is viewing. It returns nil if the node is down.
func (t *Tree) NodeState(node protocols.NodeID) []string {
	narrator := narrate.Of(t.World().Setup())
	narrator.MaxValueLength = maxFieldLength
	return narrator.State(t.World().Nodes[node-1].Node)
}
