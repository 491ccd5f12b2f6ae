package site

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/scenarios/stepper"
)

// Details holds the optional extra views of one step of a simulated run. When the reader asks for
// them, the web page shows them beside its drawing of the cluster.
type Details struct {
	// Hash is a short hash of the cluster's state. For large states it is omitted from an exported
	// page, a static file that shows a recorded run.
	Hash string
	// Fields has, for each node, a line for each of its fields, if the full state was requested.
	Fields [][]string
	// Summary is the table that shows the main fields of all nodes side by side.
	Summary []stepper.SummaryRow
	// Inbox lists the pending events, such as messages in flight and timers, up to maxInboxItems.
	Inbox []InboxItem
	// Properties says for each checked property, such as linearizability, whether it holds at this
	// step, is violated, or is undecided.
	Properties []Property
	// Operations lists the clients' latest operations.
	Operations []Operation
	// Changes lists the fields of the nodes' state that the last step changed, up to maxChanges.
	Changes []string
	// Rows holds the rows of the space-time diagram around the step being viewed. In a static
	// export of a run, the rows are instead stored once for all steps.
	Rows []Row
	// CausalPast lists the steps among Rows that causally precede the step being viewed (Lamport's
	// happened-before).
	CausalPast []int
}

// InboxItem is a pending event, such as a message in flight or a timer, as the web page shows it.
// The user's requests to deliver or drop it refer to it by its index in Details.Inbox.
type InboxItem struct {
	stepper.InboxItem
	// Glyph is the symbol for Kind.
	Glyph string
	// Wait says how soon the event happens by itself, or is "".
	Wait string
	// Commands lists the commands that are possible with the event.
	Commands []stepper.CommandName
}

// Property says whether one checked property holds at the step being viewed.
type Property struct {
	// State says whether the property holds so far, is violated, or cannot be decided.
	State stepper.PropertyState
	// Text describes the state.
	Text string
	// ViolatedAt is the step at which the run violates the property, or 0.
	ViolatedAt int
}

// Operation is a client's operation, which the page draws as a bar.
type Operation struct {
	// Text names the client and its request, and gives the response if there is one yet.
	Text string
	// Invoke is the step at which the operation was invoked.
	Invoke int
	// Return is the step at which the operation returned, or 0 while it is pending.
	Return int
	// IsViolation is true if the operation violates a property.
	IsViolation bool
}

// Row is one row of the space-time diagram on the web page. It shows one step of a run, such as the
// delivery of a message.
type Row struct {
	// Step is the number of the step.
	Step int
	// Outline gives the kind of the step and the nodes that take part.
	stepper.Outline
	// Time is the virtual time of the step.
	Time string
	// Glyph is the symbol for the kind of the step.
	Glyph string
	// Label is the short text beside the step.
	Label string
	// IsPartitioned is true if any link is cut after the step.
	IsPartitioned bool
	// Down lists the nodes that are down after the step.
	Down []protocols.NodeID
}

// These constants limit how much the web page shows at a time: the rows of the space-time diagram,
// the client operations, the changed fields and the pending events.
const (
	// rowsBefore and rowsAfter are how many steps the diagram shows before and after the step that
	// the user is viewing.
	rowsBefore, rowsAfter = 40, 30
	maxOperations         = 8
	maxChanges            = 30
	maxInboxItems         = 40
)

// These levels say how much of Details, the tables that describe one step of a run, is sent to the
// web page with each step. The page selects a level with the command SetDetail.
const (
	// No tables are sent.
	noDetails = iota
	// The tables are sent without the fields of the nodes' states.
	withDetails
	// All tables are sent.
	withFullState
)

// details returns the web page's tables about the current step, such as the nodes' state, the
// checked properties and the clients' operations. It adds the nearby rows of the space-time
// diagram, except for a page that is exported to a file, which stores all rows separately.
func (b *viewBuilder) details() *Details {
	c, t := b.controller, b.controller.Tree
	branch, step := t.Branch(), t.Step()
	v := &Details{Summary: c.Summary(), Inbox: b.inbox(), CausalPast: slices.Sorted(maps.Keys(branch.CausalPast(step, step-rowsBefore, step)))}
	if !b.isExport {
		v.Rows = b.rows(step-rowsBefore, step+rowsAfter)
	}
	if b.detail == withFullState {
		v.Fields = b.fields()
	}
	if _, isQuick := t.CachedHash(); isQuick || !b.isExport {
		v.Hash = fmt.Sprintf("#%08x", uint32(t.Hash()>>32))
	}
	for _, p := range t.Properties() {
		v.Properties = append(v.Properties, Property{p.State, b.render(p.Line()), p.ViolatedAt})
	}
	for _, o := range branch.Operations(step, maxOperations) {
		text := fmt.Sprintf("%s %s → %s", o.Client, b.render(o.Request), cmp.Or(b.render(o.Response), "…"))
		v.Operations = append(v.Operations, Operation{text, o.Invoke, o.Return, o.Violates != ""})
	}
	changes := c.Changes()
	for _, change := range changes[:min(len(changes), maxChanges)] {
		v.Changes = append(v.Changes, fmt.Sprintf("%.200s", stepper.FormatChange(change)))
	}
	return v
}

// fields returns the state of each node in the web page's diagram of the cluster, as one line of
// text for each field. The states are those at the step that the user is viewing.
func (b *viewBuilder) fields() (fields [][]string) {
	t := b.controller.Tree
	for i := range b.controller.Scene().Nodes {
		id := protocols.NodeID(i + 1)
		if b.previous != nil && t.IsSimulated() && !t.MayHaveChanged(id) {
			fields = append(fields, b.previous.Details.Fields[i])
		} else {
			fields = append(fields, t.NodeState(id))
		}
	}
	return fields
}

// inbox returns the events that are pending at the current step, such as messages in flight and
// timers, in the web page's form. It returns at most maxInboxItems.
func (b *viewBuilder) inbox() (inbox []InboxItem) {
	t, items := b.controller.Tree, b.controller.Inbox()
	for _, item := range items[:min(len(items), maxInboxItems)] {
		converted := InboxItem{InboxItem: item, Glyph: item.Kind.Glyph(), Wait: b.render(item.DescribeWait(t.Branch().Time(t.Step())))}
		for _, command := range stepper.ItemCommands() {
			if _, refusal := item.Intervention(command); refusal.IsZero() {
				converted.Commands = append(converted.Commands, command)
			}
		}
		inbox = append(inbox, converted)
	}
	return inbox
}

// rows returns the space-time diagram's rows for the steps numbered first through last, as far as
// these exist.
func (b *viewBuilder) rows(first, last int) (rows []Row) {
	t := b.controller.Tree
	for _, r := range t.Rows(first, last) {
		faults := t.Branch().FaultsAt(r.Step)
		if r.Step < len(t.NodeNames()) { // The nodes that are down are only waiting for their first start.
			faults.Down = nil
		}
		rows = append(rows, Row{r.Step, r.Outline, stepper.FormatTime(t.Branch().Time(r.Step)), string(r.Kind.Glyph()), b.render(r.Label), len(faults.Cut) > 0, faults.Down})
	}
	return rows
}
