package stepper

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
	"quorumlab/sim/trace"
)

// ItemKind says what kind of event is pending in a run, such as a message in flight or a timer.
type ItemKind string

// The kinds of pending event. The text that is shown for each has the message ID "stepper.item."
// followed by the constant's value.
const (
	ItemMessage    ItemKind = "message"    // A message is in flight between two nodes.
	ItemDisconnect ItemKind = "disconnect" // A node is about to learn that a connection broke.
	ItemTimer      ItemKind = "timer"      // A node has set a timer.
	ItemFsync      ItemKind = "fsync"      // A node waits for an fsync.
	ItemRequest    ItemKind = "request"    // A client's request is in flight, or waits at a node.
	ItemResponse   ItemKind = "response"   // A response is in flight to a client.
	ItemOperation  ItemKind = "operation"  // A client is about to begin its next operation.
	ItemTimeout    ItemKind = "timeout"    // A waiting client may time out.
	ItemPlanned    ItemKind = "planned"    // The scenario has scheduled a fault for a later time.
	ItemModelStep  ItemKind = "model-step" // A step is enabled in a model without real protocol nodes.
)

// itemGlyphs holds the symbol that is shown for each kind of pending event.
var itemGlyphs = map[ItemKind]string{
	ItemMessage: "✉", ItemDisconnect: "╫", ItemTimer: "◷", ItemFsync: "■", ItemRequest: "◆",
	ItemResponse: "◇", ItemModelStep: "▸", ItemOperation: "?", ItemTimeout: "…", ItemPlanned: "!",
}

// Glyph returns the symbol that is shown for this kind of pending event.
func (k ItemKind) Glyph() string { return itemGlyphs[k] }

// Describe returns the name that is shown for this kind of pending event.
func (k ItemKind) Describe() i18n.Message { return i18n.New("stepper.item." + string(k)) }

// InboxItem is an event that is pending at the current step of a run, such as a message in flight
// or a timer. The user can make it happen now, drop it, duplicate it or delay it.
type InboxItem struct {
	// Index is the item's index in the result of Tree.Inbox, by which a Command refers to it.
	Index int `json:"-"`
	// Kind says what kind of event is pending.
	Kind ItemKind
	// Node is the node at which the event would happen, or 0.
	Node protocols.NodeID
	// From is the sender of a message, or 0.
	From protocols.NodeID
	// Label names the event in a few words.
	Label i18n.Message
	// Detail gives the full content of the event, or explains it. It may be empty.
	Detail i18n.Message
	// NextStep is the step at which the event happens if the user does not intervene, or 0 if it
	// does not happen within the next maxLookahead steps.
	NextStep int `json:"-"`
	// At is the virtual time of NextStep, or 0.
	At time.Duration `json:"-"`

	choice sim.Choice // choice makes the event happen.
	entry  int        // entry is the number, from 1, of a scheduled fault in the scenario's timeline.
	// refusals gives the reason for each command that is impossible with this item.
	refusals map[CommandName]i18n.Message
}

// ItemCommands returns the debugger commands that the user can apply to a pending event, such as a
// message in flight.
func ItemCommands() []CommandName { return []CommandName{Deliver, Drop, Duplicate, Delay} }

// itemDelay is the time by which the debugger's Delay command postpones a pending event, such as a
// message in flight.
const itemDelay = 500 * time.Millisecond

// lossOf maps each kind of simulator event that can fail to its failure: a delivery to a drop, an
// fsync to a failed fsync, and the arrival of a client's request or response to its loss.
var lossOf = map[sim.Kind]sim.Kind{sim.Deliver: sim.Drop, sim.Sync: sim.FailSync, sim.Arrive: sim.Lose}

// Intervention returns the change to the run that delivers, drops, duplicates or delays this
// pending event, as command says. If that is impossible, refusal gives the reason.
func (i *InboxItem) Intervention(command CommandName) (intervention trace.Intervention, refusal i18n.Message) {
	c := i.choice
	switch {
	case !i.refusals[command].IsZero():
		return intervention, i.refusals[command]
	case command == Duplicate && i.From == 0:
		return intervention, i18n.New("stepper.refusal.not-a-message")
	case i.Kind == ItemPlanned:
		return trace.Intervention{Cancel: i.entry}, refusal
	case command == Delay:
		return trace.Intervention{Delay: &trace.Delay{Choice: c, By: itemDelay}}, refusal
	case command == Drop:
		c.Kind = lossOf[c.Kind]
	case command == Duplicate:
		c.Kind = sim.Duplicate
	}
	return trace.Intervention{Choose: &c}, refusal
}

// refuse records that the given debugger commands, such as Drop, cannot be applied to this pending
// event, and why.
func (i *InboxItem) refuse(reason i18n.Message, commands ...CommandName) {
	if i.refusals == nil {
		i.refusals = map[CommandName]i18n.Message{}
	}
	for _, command := range commands {
		i.refusals[command] = reason
	}
}

// DescribeWait returns the time that remains until this pending event happens, as in "+12ms", given
// the current virtual time. It returns the zero Message if that is not known.
func (i *InboxItem) DescribeWait(now time.Duration) i18n.Message {
	switch wait := i.At - now; {
	case i.At == 0:
		return i18n.Message{}
	case wait < time.Millisecond:
		return i18n.New("stepper.inbox.now")
	case wait < time.Second:
		return i18n.Plain(fmt.Sprintf("+%dms", wait.Milliseconds()))
	default:
		return i18n.Plain(fmt.Sprintf("+%.1fs", wait.Seconds()))
	}
}

// maxLookahead is how many future steps of a run are searched to find out when a pending event will
// happen.
const maxLookahead = 5000

// Inbox returns the events that are pending at the step that the user is viewing, such as messages
// in flight and timers, in the order in which they will happen. Events that do not happen within
// the next maxLookahead steps come last.
func (t *Tree) Inbox() (items []InboxItem) {
	if t.Model != nil && t.Model.nodes == nil {
		items = t.Model.abstractInbox(t.at.Branch, t.at.Step)
	} else {
		items = pendingEvents(t.World())
		t.findNextSteps(items)
		items = append(items, t.plannedItems()...)
		slices.SortStableFunc(items, func(a, b InboxItem) int {
			return cmp.Or(cmp.Compare(a.sortGroup(), b.sortGroup()), cmp.Compare(a.At, b.At), cmp.Compare(a.NextStep, b.NextStep))
		})
	}
	for i := range items {
		items[i].Index = i
	}
	return items
}

// sortGroup returns a key for sorting pending events. It is 0 if the step at which this event will
// happen is known, and 1 otherwise, so that events without a known step are listed last.
func (i *InboxItem) sortGroup() int {
	if i.At == 0 && i.NextStep == 0 {
		return 1
	}
	return 0
}

// findNextSteps looks ahead in the current run for the step and the time at which each pending
// event will happen, and stores them in the items.
func (t *Tree) findNextSteps(items []InboxItem) {
	b := t.at.Branch
	pending := make(map[sim.Choice]*InboxItem, len(items))
	for i := range items {
		pending[eventKey(items[i].choice)] = &items[i]
	}
	for step := t.at.Step + 1; step <= min(b.Len(), t.at.Step+maxLookahead) && len(pending) > 0; step++ {
		record := b.steps.at(step)
		if item := pending[eventKey(record.choice)]; item != nil && record.fault == nil {
			item.NextStep, item.At = step, record.at
			delete(pending, eventKey(record.choice))
		}
	}
}

// eventKey returns a map key that identifies the pending event, such as a packet in flight, on
// which the simulator's action c operates. For example, delivering a packet and dropping that
// packet give the same key. All fsyncs of a node share one key, because an fsync's ID is not known
// in advance.
func eventKey(c sim.Choice) sim.Choice {
	switch c.Kind {
	case sim.Sync:
		c.ID = 0
	case sim.Drop:
		c.Kind = sim.Deliver
	case sim.Lose:
		c.Kind = sim.Arrive
	}
	return c
}

// pendingEvents lists what can happen next in a simulated cluster: the packets, requests and
// responses in flight, the timers and fsyncs, and the clients' timeouts and next operations.
func pendingEvents(w *sim.World) (items []InboxItem) {
	narrator := narrate.Of(w.Setup())
	for i := range w.Network.Links {
		for index := range w.Network.Links[i].Queue {
			items = append(items, packetItem(w, narrator, &w.Network.Links[i], index))
		}
	}
	for i := range w.Nodes {
		items = append(items, nodeItems(&w.Nodes[i])...)
	}
	items = append(items, clientItems(w, narrator)...)
	for i := range w.Calls {
		items = append(items, callItem(narrator, &w.Calls[i]))
	}
	for i := range items {
		item := &items[i]
		if item.Node != 0 && item.Kind != ItemOperation && item.Kind != ItemResponse && w.Nodes[item.Node-1].Paused {
			item.refuse(i18n.New("stepper.refusal.node-paused", "Node", narrator.NodeName(item.Node)), Deliver)
		}
	}
	return items
}

// packetItem describes the packet link.Queue[index] for the debugger's list of events that can
// happen next.
func packetItem(w *sim.World, narrator *narrate.Narrator, link *network.Link, index int) InboxItem {
	p := &link.Queue[index]
	item := InboxItem{Kind: ItemDisconnect, Label: ItemDisconnect.Describe(), Node: link.To, From: link.From}
	item.choice = sim.Choice{Kind: sim.Deliver, Node: link.From, Peer: link.To, ID: p.ID}
	if !p.Break {
		item.Kind, item.Label, item.Detail = ItemMessage, narrator.MessageLabel(p.Message), i18n.Plain(narrator.Value(p.Message))
	}
	if link.Kind == protocols.Stream {
		item.refuse(i18n.New("stepper.refusal.stream-no-loss"), Drop)
		item.refuse(i18n.New("stepper.refusal.stream-no-duplicate"), Duplicate)
		if index > 0 {
			item.refuse(i18n.New("stepper.refusal.stream-order"), Deliver)
		} else if !w.Network.Reachable(link.From, link.To) && link.Breaks == 0 {
			item.refuse(i18n.New("stepper.refusal.stream-cut"), Deliver)
		}
	}
	return item
}

// nodeItems returns one node's entries for the debugger's list of pending events: the node's
// timers, and the fsync that it waits for. cell is the simulated machine that runs the node.
func nodeItems(cell *sim.Machine) (items []InboxItem) {
	for _, armed := range cell.Timers {
		item := InboxItem{Kind: ItemTimer, Node: cell.ID, Label: TimerName(armed.Timer), choice: sim.Choice{Kind: sim.Fire, Node: cell.ID, ID: armed.ID}}
		item.Detail = i18n.New("stepper.inbox.timer", "Min", armed.Min, "Max", armed.Max)
		item.refuse(i18n.New("stepper.refusal.timer-no-loss"), Drop)
		items = append(items, item)
	}
	if !cell.Up || cell.Disk.Syncing == 0 {
		return items
	}
	item := InboxItem{Kind: ItemFsync, Node: cell.ID, Label: ItemFsync.Describe(), choice: sim.Choice{Kind: sim.Sync, Node: cell.ID}}
	item.Detail = i18n.New("stepper.inbox.fsync", "Count", cell.Disk.Unsynced())
	if cell.Disk.Hung {
		item.refuse(i18n.New("stepper.refusal.disk-hangs"), Deliver)
	} else if cell.Disk.Full || cell.Disk.Failing {
		item.refuse(i18n.New("stepper.refusal.disk-fails"), Deliver)
	}
	return append(items, item)
}

// clientItems describes, as pending events, the timeout of each waiting client and the next
// operation of each idle client.
func clientItems(w *sim.World, narrator *narrate.Narrator) (items []InboxItem) {
	for i := range w.Clients {
		var item InboxItem
		switch c := &w.Clients[i]; {
		case c.Open:
			item = InboxItem{Kind: ItemTimeout, choice: sim.Choice{Kind: sim.Expire, Client: c.ID, ID: c.Call}}
			item.Label, item.Detail = i18n.New("stepper.inbox.client-waits", "Client", c.Name), i18n.New("stepper.inbox.timeout")
			item.refuse(i18n.New("stepper.refusal.timeout-no-loss"), Drop)
		case c.Next < len(c.Script):
			item = InboxItem{Kind: ItemOperation, Node: c.Contacts[0], choice: sim.Choice{Kind: sim.Invoke, Client: c.ID}}
			item.Label, item.Detail = i18n.Plain(c.Name+" "+narrator.Value(c.Script[c.Next].Command)), i18n.New("stepper.inbox.operation")
			item.refuse(i18n.New("stepper.refusal.operation-no-loss"), Drop)
		default:
			continue
		}
		items = append(items, item)
	}
	return items
}

// callItem describes, as a pending event, a client's request or the response to it.
func callItem(narrator *narrate.Narrator, call *sim.Call) InboxItem {
	client := narrator.ClientName(call.Client)
	item := InboxItem{Kind: ItemRequest, Node: call.Node, choice: sim.Choice{Kind: sim.Arrive, ID: call.ID}}
	item.Label = i18n.Plain(client + " " + narrator.Value(call.Command))
	switch {
	case call.Answered:
		item.Kind, item.Label = ItemResponse, i18n.New("stepper.inbox.response-to", "Client", client)
		item.Detail = i18n.First(narrate.Reason(call.Refusal), narrator.Outcome(&sim.ClientStep{Outcome: sim.OK, Command: call.Command, Result: call.Result}))
	case call.Waiting:
		item.Detail = i18n.New("stepper.inbox.unanswered", "Node", narrator.NodeName(call.Node))
		item.refuse(item.Detail, Deliver, Drop, Delay)
	}
	return item
}

// plannedItems describes, as pending events, the faults and repairs that the scenario has scheduled
// for later, except those that the user has cancelled.
func (t *Tree) plannedItems() (items []InboxItem) {
	b := t.at.Branch
	for i, entry := range b.Run.Timeline {
		before, at, takesPlace := b.plannedAt(i)
		if entry.IsNarration() || !takesPlace || at < b.Time(t.at.Step) || b.isCancelled(i+1) || before < t.at.Step {
			continue
		}
		item := InboxItem{Kind: ItemPlanned, Label: b.describeEntry(&entry), At: at, NextStep: before + 1, entry: i + 1}
		item.refuse(i18n.New("stepper.refusal.planned"), Deliver, Delay)
		items = append(items, item)
	}
	return items
}

// describeEntry describes a scheduled fault in the notation of scenario files, as in "partition: N1
// | N2". Only the leading YAML key is translated.
func (b *Branch) describeEntry(entry *spec.Entry) i18n.Message {
	key, value, _ := strings.Cut(entry.Notation(b.Run), ":")
	return i18n.New("stepper.inbox.planned", "Action", i18n.Lookup("stepper.action."+key, key), "Target", strings.TrimSpace(value))
}
