package stepper

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
	"quorumlab/sim/render"
	"quorumlab/sim/trace"
)

// Action is something the user may do with an inbox item.
type Action string

// The verbs.
const (
	Deliver   Action = "deliver" // let it come now
	Drop      Action = "drop"    // keep it from ever coming
	Duplicate Action = "duplicate"
	Delay     Action = "delay"
)

// Actions lists the verbs.
func Actions() []Action { return []Action{Deliver, Drop, Duplicate, Delay} }

// ItemKind tells the items of the inbox apart.
type ItemKind string

// The kinds of items.
const (
	ItemMessage    ItemKind = "message"
	ItemDisconnect ItemKind = "broken stream" // the news of one
	ItemTimer      ItemKind = "timer"
	ItemFsync      ItemKind = "fsync"
	ItemRequest    ItemKind = "request"
	ItemResponse   ItemKind = "answer"
	ItemOperation  ItemKind = "operation" // the next one of a client
	ItemTimeout    ItemKind = "timeout"   // of a client
	ItemPlanned    ItemKind = "planned"   // by the scenario
	ItemModelStep  ItemKind = "step"      // of one without nodes
)

// Glyph is the sign of such an item on every screen.
func (k ItemKind) Glyph() string { return itemGlyphs[k] }

var itemGlyphs = map[ItemKind]string{
	ItemMessage: "✉", ItemDisconnect: "╫", ItemTimer: "◷", ItemFsync: "■", ItemRequest: "◆", ItemResponse: "◇", ItemModelStep: "▸", ItemOperation: "?", ItemTimeout: "…", ItemPlanned: "!",
}

// InboxItem is one thing that may happen next.
type InboxItem struct {
	Kind ItemKind
	// Node is where it would happen, From is its sender; 0 if there is none.
	Node, From protocols.NodeID
	// Label is a word or two; Detail is the full content.
	Label, Detail string
	// NextStep is the step of the line at which it happens, 0 if that is not within the
	// lookahead; At is its time.
	NextStep int
	At       time.Duration

	choice sim.Choice // that makes it happen
	entry  int        // of the scenario's timeline, from 1, if it is planned
	why    refusals
}

// refusals say why verbs can do nothing with an item.
type refusals map[Action]string

// losses are the choices that keep others from happening.
var losses = map[sim.Kind]sim.Kind{sim.Deliver: sim.Drop, sim.Sync: sim.FailSync, sim.Arrive: sim.Lose}

// Intervention returns what a verb does with the item or, if it can do nothing, why.
func (i *InboxItem) Intervention(v Action) (intervention trace.Intervention, why string) {
	c := i.choice
	switch {
	case i.why[v] != "":
		return intervention, i.why[v]
	case v == Duplicate && i.From == 0:
		return intervention, "it happens once"
	case i.Kind == ItemPlanned:
		return trace.Intervention{Cancel: i.entry}, ""
	case v == Delay:
		return trace.Intervention{Delay: &trace.Delay{Choice: c, By: DelayBy}}, ""
	case v == Drop:
		c.Kind = losses[c.Kind]
	case v == Duplicate:
		c.Kind = sim.Duplicate
	}
	return trace.Intervention{Choose: &c}, ""
}

// In says in a few characters how long after now the item happens; "" if that is not known.
func (i *InboxItem) In(now time.Duration) string {
	switch d := i.At - now; {
	case i.At == 0:
		return ""
	case d < time.Millisecond:
		return "now"
	case d < time.Second:
		return fmt.Sprintf("+%dms", d.Milliseconds())
	default:
		return fmt.Sprintf("+%.1fs", d.Seconds())
	}
}

// DelayBy is how long Delay postpones an item.
const DelayBy = 500 * time.Millisecond

// lookAhead is how many steps are searched to find when an item happens.
const lookAhead = 5000

// Inbox returns everything that may happen next at the current step: earliest first, then
// the items that do not happen within the lookahead.
func (t *Tree) Inbox() []InboxItem {
	w, l := t.World(), t.at.Branch
	if t.Model != nil && t.Model.nodes == nil {
		return t.Model.abstractInbox(l, t.at.Step)
	}
	b := inbox{w: w, tell: narrate.Of(w.Setup())}
	for i := range w.Network.Links {
		for at := range w.Network.Links[i].Queue {
			b.packet(&w.Network.Links[i], at)
		}
	}
	b.nodes()
	b.clients()
	waits := make(map[sim.Choice]*InboxItem, len(b.items))
	for i := range b.items {
		waits[awaited(b.items[i].choice)] = &b.items[i]
	}
	for step := t.at.Step + 1; step <= min(l.Len(), t.at.Step+lookAhead) && len(waits) > 0; step++ {
		e := l.steps.at(step)
		if item := waits[awaited(e.choice)]; item != nil && e.fault == nil {
			item.NextStep, item.At = step, e.at
			delete(waits, awaited(e.choice))
		}
	}
	b.items = append(b.items, t.plan()...)
	slices.SortStableFunc(b.items, func(a, b InboxItem) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.At, b.At), cmp.Compare(a.NextStep, b.NextStep))
	})
	return b.items
}

func (i *InboxItem) rank() int {
	if i.At == 0 && i.NextStep == 0 {
		return 1
	}
	return 0
}

// awaited returns a choice without the fields that are not known in advance.
func awaited(c sim.Choice) sim.Choice {
	switch c.Kind {
	case sim.Sync:
		c.ID = 0
	case sim.Drop, sim.Lose: // a packet comes, or is lost when it would
		c.Kind = map[sim.Kind]sim.Kind{sim.Drop: sim.Deliver, sim.Lose: sim.Arrive}[c.Kind]
	}
	return c
}

// inbox collects items.
type inbox struct {
	w     *sim.World
	tell  *narrate.Narrator
	items []InboxItem
}

// add adds an item. Nothing reaches a node while it is paused.
func (b *inbox) add(i InboxItem) {
	if i.Node != 0 && i.Kind != ItemOperation && i.Kind != ItemResponse && b.w.Nodes[i.Node-1].Paused {
		i.why[Deliver] = b.tell.NodeName(i.Node) + " is paused"
	}
	b.items = append(b.items, i)
}

// packet adds what is under way between two nodes.
func (b *inbox) packet(link *network.Link, at int) {
	p := &link.Queue[at]
	item := InboxItem{Kind: ItemDisconnect, Label: "broken stream", Node: link.To, From: link.From, why: refusals{}}
	item.choice = sim.Choice{Kind: sim.Deliver, Node: link.From, Peer: link.To, ID: p.ID}
	if !p.Break {
		item.Kind, item.Label, item.Detail = ItemMessage, b.tell.MessageLabel(p.Message), b.tell.Value(p.Message)
	}
	if link.Kind == protocols.Stream {
		item.why[Drop], item.why[Duplicate] = "a stream loses nothing: cut the link (P)", "a stream delivers nothing twice"
		if at > 0 {
			item.why[Deliver] = "a stream keeps its order: other messages come first"
		} else if !b.w.Network.Reachable(link.From, link.To) && link.Breaks == 0 {
			item.why[Deliver] = "the link is cut: the stream holds the message until the link is healed or the stream breaks"
		}
	}
	b.add(item)
}

// nodes adds timers and forces.
func (b *inbox) nodes() {
	for i := range b.w.Nodes {
		cell := &b.w.Nodes[i]
		for _, armed := range cell.Timers {
			b.add(InboxItem{
				Kind: ItemTimer, Node: cell.ID, Label: armed.Timer.Name, Detail: fmt.Sprintf("runs out %v to %v after it was set", armed.Min, armed.Max),
				choice: sim.Choice{Kind: sim.Fire, Node: cell.ID, ID: armed.ID}, why: refusals{Drop: "a timer cannot be lost: delay it (w), or pause the node"},
			})
		}
		if !cell.Up || cell.Disk.Syncing == 0 {
			continue
		}
		item := InboxItem{Kind: ItemFsync, Node: cell.ID, Label: "fsync", choice: sim.Choice{Kind: sim.Sync, Node: cell.ID}, why: refusals{}}
		item.Detail = fmt.Sprintf("%d writes are not on the disk yet; x: it fails, and stops the node", cell.Disk.Unsynced())
		if cell.Disk.Full || cell.Disk.Failing {
			item.why[Deliver] = "the disk is full or failing, so this fsync will fail"
		}
		if cell.Disk.Hung {
			item.why[Deliver] = "the disk hangs, so this fsync does not return"
		}
		b.add(item)
	}
}

// clients adds what clients do, and what is under way between them and nodes.
func (b *inbox) clients() {
	for i := range b.w.Clients {
		switch c := &b.w.Clients[i]; {
		case c.Open:
			b.add(InboxItem{
				Kind: ItemTimeout, Label: c.Name + " waits", Detail: "enter: the client times out",
				choice: sim.Choice{Kind: sim.Expire, Client: c.ID, ID: c.Call}, why: refusals{Drop: "a timeout cannot be lost: delay it (w)"},
			})
		case c.Next < len(c.Script):
			b.add(InboxItem{
				Kind: ItemOperation, Node: c.Contacts[0], Label: c.Name + " " + b.tell.Value(c.Script[c.Next].Command), Detail: "what the client asks next",
				choice: sim.Choice{Kind: sim.Invoke, Client: c.ID}, why: refusals{Drop: "the scenario decides what clients ask: delay it (w)"},
			})
		}
	}
	for i := range b.w.Calls {
		b.call(&b.w.Calls[i])
	}
}

func (b *inbox) call(call *sim.Call) {
	name := b.tell.ClientName(call.Client)
	item := InboxItem{Kind: ItemRequest, Node: call.Node, Label: name + " " + b.tell.Value(call.Command), choice: sim.Choice{Kind: sim.Arrive, ID: call.ID}, why: refusals{}}
	switch {
	case call.Answered:
		item.Kind, item.Label = ItemResponse, "to "+name
		item.Detail = cmp.Or(call.Refusal, render.English(b.tell.Outcome(&sim.ClientStep{Outcome: sim.OK, Command: call.Command, Result: call.Result})))
	case call.Waiting:
		item.Detail = b.tell.NodeName(call.Node) + " has it, and has not answered yet"
		item.why = refusals{Deliver: item.Detail, Drop: item.Detail, Delay: item.Detail}
	}
	b.add(item)
}

// plan returns what the scenario's timeline will do, except for prevented entries.
func (t *Tree) plan() []InboxItem {
	l := t.at.Branch
	var items []InboxItem
	for i, entry := range l.Run.Timeline {
		if entry.IsNarration() || entry.At < l.Time(t.at.Step) || l.cancelled(i+1) || l.StepAt(entry.At) < t.at.Step {
			continue
		}
		items = append(items, InboxItem{
			Kind: ItemPlanned, Label: entry.Notation(l.Run), At: entry.At, NextStep: l.StepAt(entry.At) + 1, entry: i + 1,
			why: refusals{Deliver: "it happens when it is due: x prevents it; P, c and H act at once", Delay: "it happens when it is due: x prevents it"},
		})
	}
	return items
}

func (l *Branch) cancelled(entry int) bool {
	return slices.ContainsFunc(l.Interventions, func(d trace.Intervention) bool { return d.Cancel == entry })
}

// PreventLastFault returns the position and the intervention that prevent the last planned fault up
// to a step, and the step at which that fault strikes, 0 if there is none.
func (l *Branch) PreventLastFault(from int) (p Position, intervention trace.Intervention, fault int) {
	for _, band := range slices.Backward(l.faultStates) {
		for i, entry := range l.Run.Timeline {
			if band.Step > from || entry.At != l.Time(band.Step) || entry.IsNarration() || mends(entry.Action) || l.cancelled(i+1) {
				continue
			}
			if before := l.StepAt(entry.At); before < band.Step {
				return Position{l, before}, trace.Intervention{Cancel: i + 1}, band.Step
			}
		}
	}
	return p, intervention, 0
}

// mends reports whether an entry of a timeline ends a fault.
func mends(action spec.Action) bool {
	switch action.(type) {
	case spec.Heal, spec.Restart:
		return true
	}
	return false
}
