package site

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// View is everything that the debugger's web page shows at one step of a run, in the form in which
// the page's script receives it. All texts are already in the reader's language.
type View struct {
	// Link identifies the run and the step being viewed, for the page's URL.
	Link Link
	// Title is the title of the scenario.
	Title string
	// About is the scenario's introduction.
	About string
	// RunTitle is the title of the current run, or "".
	RunTitle string
	// Source gives the seed, or the parameters of the model.
	Source string
	// Branches lists the scenario's runs, followed by the variations that the user has created by
	// intervening.
	Branches []MenuEntry
	// Notice is the status message of the last command, or "".
	Notice string

	// StepCount is the number of steps in the current run.
	StepCount int
	// Time is the simulated time of the step being viewed.
	Time string
	// Hash is a short hash of the cluster's state. For large states it is omitted from an exported
	// page, a static file that shows a recorded run.
	Hash string
	// Landmarks lists the symbols that mark notable steps on the progress bar.
	Landmarks []Symbol
	// Targets gives the step to which each of the commands Next, Previous, NextViolation and
	// PreviousViolation leads. An exported page has no simulator behind it, and navigates by this
	// map.
	Targets map[stepper.CommandName]int
	// StopsPlayback is true if automatic playback pauses at this step.
	StopsPlayback bool
	// CanPreventFault is true if a planned fault has happened that the user can cancel.
	CanPreventFault bool

	// LastStep describes the step being viewed, which is the last one executed.
	LastStep string
	// Violations describes the properties that the last step violated.
	Violations []string
	// Narration is the scenario's commentary on the step being viewed.
	Narration stepper.Narration
	// Explanation is Narration.Explanation in the user's language.
	Explanation string
	// GivenUp says, at the end of a run, which guarantees the protocol failed to provide, such as
	// consistency or availability.
	GivenUp string
	// Suggestions lists, at the end of a run, what the user could do next.
	Suggestions []MenuEntry
	// IsFinished is true at the end of the scenario's last run.
	IsFinished bool

	// Nodes lists the nodes in the order of their IDs.
	Nodes []Node
	// Summary is the table that shows the main fields of all nodes side by side.
	Summary []SummaryRow
	// Cut lists the directed links that are cut.
	Cut []network.Pair
	// Inbox lists the pending events, such as messages in flight and timers, up to maxInboxItems.
	Inbox []InboxItem
	// Properties gives the state of every property.
	Properties []Property
	// Operations lists the clients' latest operations.
	Operations []Operation
	// Changes lists the fields of the nodes' state that the last step changed, up to maxChanges.
	Changes []string
	// Rows holds the rows of the space-time diagram around the step being viewed. An exported page
	// stores all rows once instead.
	Rows []Row
	// CausalPast lists the steps among Rows that causally precede the step being viewed (Lamport's
	// happened-before).
	CausalPast []int
}

// MenuEntry is a debugger command, such as switching to another run, that the web page offers as a
// button or an option.
type MenuEntry struct {
	// Label is the text of the button or option.
	Label string
	// Command is what the page sends when the user chooses the entry.
	Command stepper.Command
	// IsCurrent is true for the entry of the run being viewed.
	IsCurrent bool
}

// Symbol is a glyph with its meaning, on the run's progress bar or in the diagram's legend.
type Symbol struct {
	// Step is the step that the symbol marks on the progress bar, or 0 in the legend.
	Step int
	// Glyph is the symbol itself.
	Glyph string
	// Text says what the glyph means.
	Text string
}

// Node describes one node for the web page's drawing of the cluster.
type Node struct {
	// Name is the name of the node.
	Name string
	// Status says whether the node is down, paused or the leader.
	Status stepper.NodeStatus
	// StatusText is Status in the reader's language.
	StatusText string
	// Fields has a line for each field of the node, if the full state was requested.
	Fields []string
}

// SummaryRow is a row in the table that shows the nodes side by side. It holds one field or stored
// key, with its value on every node.
type SummaryRow struct {
	// Name is the name of the field or key.
	Name string
	// Values holds the value on each node.
	Values []string
	// Changed[i] is true if the last step changed Values[i].
	Changed []bool
}

// InboxItem is a pending event, such as a message in flight or a timer, as the web page shows it.
// The user's requests to deliver or drop it refer to it by its index in View.Inbox.
type InboxItem struct {
	// Kind says what kind of event is pending.
	Kind stepper.ItemKind
	// Node is the node at which the event would happen, or 0.
	Node protocols.NodeID
	// From is the sender of a message, or 0.
	From protocols.NodeID
	// Glyph is the symbol for Kind.
	Glyph string
	// Label names the event in a few words.
	Label string
	// Detail gives the full content of the event, or is "".
	Detail string
	// Wait says how soon the event happens by itself, or is "".
	Wait string
	// Commands lists the commands that are possible with the event.
	Commands []stepper.CommandName
}

// Property says whether one checked property holds at the step being viewed.
type Property struct {
	// State says whether the property holds so far, is violated or is open.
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
	rowsBefore, rowsAfter = 40, 30 // The diagram shows this many steps before and after the position.
	maxOperations         = 8
	maxChanges            = 30
	maxInboxItems         = 40
)

// viewBuilder converts the state of the interactive debugger into the data that the web page shows.
type viewBuilder struct {
	controller    *stepper.Controller
	lang          string
	withFullState bool
	// isExport is true if the views are built for an exported page, one step after the other.
	isExport bool
	// previous is the view of the previous step during an export. The formatted state of nodes that
	// have not changed is copied from it.
	previous *View
}

// render returns the text of a message in the reader's language.
func (b *viewBuilder) render(message i18n.Message) string { return render.In(b.lang, message) }

// renderAll returns the text of each message in the reader's language.
func (b *viewBuilder) renderAll(messages []i18n.Message) (texts []string) {
	for _, message := range messages {
		texts = append(texts, b.render(message))
	}
	return texts
}

// view returns what the web page shows at the current step, except for the rows of the space-time
// diagram.
func (b *viewBuilder) view() *View {
	c, t := b.controller, b.controller.Tree
	branch, step := t.Branch(), t.Step()
	givenUp, suggestions := c.Ending()
	v := &View{
		Link:  Link{Scenario: t.Scenario.Name, Run: branch.Run.Name, Seed: t.Seed, Step: step, Branch: encodeInterventions(branch.Interventions), Lang: b.lang},
		Title: b.render(t.Title()), About: t.Scenario.About, RunTitle: branch.Run.Title, Source: b.render(t.Describe()),
		Branches: b.menu(c.BranchMenu()), Notice: b.render(c.Notice),
		StepCount: t.StepCount(), Time: stepper.FormatTime(branch.Time(step)), Targets: map[stepper.CommandName]int{},
		StopsPlayback: c.StopsPlayback(), CanPreventFault: c.CanPreventFault(),
		LastStep: b.render(t.DescribeLastStep()), Violations: b.renderAll(c.NewViolations()), Narration: c.Narration(), Explanation: b.render(c.Narration().Explanation),
		GivenUp: b.render(givenUp), Suggestions: b.menu(suggestions), IsFinished: t.IsFinished(),
		Nodes: b.nodes(), Cut: branch.FaultsAt(step).Cut, Inbox: b.inbox(),
		CausalPast: slices.Sorted(maps.Keys(branch.CausalPast(step, step-rowsBefore, step))),
	}
	if _, isQuick := t.CachedHash(); isQuick || !b.isExport {
		v.Hash = fmt.Sprintf("#%08x", uint32(t.Hash()>>32))
	}
	for i := len(t.Runs()); i < len(v.Branches); i++ {
		v.Branches[i].Label = "↳ " + v.Branches[i].Label
	}
	for _, command := range []stepper.CommandName{stepper.Next, stepper.Previous, stepper.NextViolation, stepper.PreviousViolation} {
		v.Targets[command] = c.Target(command)
	}
	for _, landmark := range t.Landmarks() {
		v.Landmarks = append(v.Landmarks, Symbol{landmark.Step, string(landmark.Glyph), b.render(landmark.Meaning)})
	}
	for _, row := range c.Summary() {
		v.Summary = append(v.Summary, SummaryRow{b.render(row.Name), b.renderAll(row.Values), row.Changed})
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

// menu converts the debugger's menu entries to the web page's form, in the reader's language.
func (b *viewBuilder) menu(entries []stepper.MenuEntry) (menu []MenuEntry) {
	for _, entry := range entries {
		menu = append(menu, MenuEntry{b.render(entry.Label), entry.Command, entry.IsCurrent})
	}
	return menu
}

// nodes returns the name and the status of each node at the current step, and its fields if the
// page has asked for them.
func (b *viewBuilder) nodes() (nodes []Node) {
	t := b.controller.Tree
	for i, name := range t.NodeNames() {
		id := protocols.NodeID(i + 1)
		node := Node{Name: name, Status: t.NodeStatus(id), StatusText: b.render(t.NodeStatus(id).Describe())}
		if b.previous != nil && t.IsSimulated() && !t.MayHaveChanged(id) {
			node.Fields = b.previous.Nodes[i].Fields
		} else if b.withFullState {
			node.Fields = t.NodeState(id)
		}
		nodes = append(nodes, node)
	}
	return nodes
}

// inbox returns the events that are pending at the current step, such as messages in flight and
// timers, in the web page's form. It returns at most maxInboxItems.
func (b *viewBuilder) inbox() (inbox []InboxItem) {
	t, items := b.controller.Tree, b.controller.Inbox()
	for _, item := range items[:min(len(items), maxInboxItems)] {
		converted := InboxItem{
			Kind: item.Kind, Glyph: item.Kind.Glyph(), Node: item.Node, From: item.From,
			Label: b.render(item.Label), Detail: b.render(item.Detail), Wait: b.render(item.DescribeWait(t.Branch().Time(t.Step()))),
		}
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
