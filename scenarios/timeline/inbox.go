package timeline

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/language"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
	"quorumlab/sim/trace"
)

// Verb is something the user may do with an inbox item.
type Verb string

// The verbs.
const (
	Deliver   Verb = "deliver" // let it come now
	Drop      Verb = "drop"    // keep it from ever coming
	Duplicate Verb = "duplicate"
	Delay     Verb = "delay"
)

// Verbs lists the verbs.
func Verbs() []Verb { return []Verb{Deliver, Drop, Duplicate, Delay} }

// Kind tells the items of the inbox apart.
type Kind string

// The kinds of items.
const (
	Message Kind = "message"
	News    Kind = "broken stream" // the news of one
	Timer   Kind = "timer"
	Disk    Kind = "fsync"
	Request Kind = "request"
	Answer  Kind = "answer"
	Start   Kind = "operation" // the next one of a client
	Waits   Kind = "timeout"   // of a client
	Planned Kind = "planned"   // by the scenario
	OfModel Kind = "step"      // of one without nodes
)

// Glyph is the sign of such an item on every screen.
func (k Kind) Glyph() string { return itemGlyphs[k] }

var itemGlyphs = map[Kind]string{
	Message: "✉", News: "╫", Timer: "◷", Disk: "■", Request: "◆", Answer: "◇", OfModel: "▸", Start: "?", Waits: "…", Planned: "!",
}

// Item is one thing that may happen next.
type Item struct {
	Kind Kind
	// Node is where it would happen, From is its sender; 0 if there is none.
	Node, From protocols.NodeID
	// Name is a word or two; Detail is the full content.
	Name, Detail string
	// Next is the step of the line at which it happens, 0 if that is not within the
	// lookahead; At is its time.
	Next int
	At   time.Duration

	choice        sim.Choice // that makes it happen
	interventions map[Verb]trace.Intervention
	why           map[Verb]string
}

// Intervention returns what a verb does with the item or, if it can do nothing, why.
func (i *Item) Intervention(v Verb) (intervention trace.Intervention, why string) {
	if why, no := i.why[v]; no {
		return trace.Intervention{}, why
	}
	return i.interventions[v], ""
}

// In says in a few characters how long after now the item happens; "" if that is not known.
func (i *Item) In(now time.Duration) string {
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
func (t *Timeline) Inbox() []Item {
	w, l := t.World(), t.at.Line
	if t.Checked != nil && t.Checked.nodes == nil {
		return t.Checked.next(l, t.at.Step)
	}
	b := inbox{w: w, tell: narrate.Of(w.Setup())}
	b.packets()
	b.nodes()
	b.clients()
	waits := make(map[sim.Choice]*Item, len(b.items))
	for i := range b.items {
		waits[awaited(b.items[i].choice)] = &b.items[i]
	}
	for step := t.at.Step + 1; step <= min(l.Len(), t.at.Step+lookAhead) && len(waits) > 0; step++ {
		e := l.steps.at(step)
		if item := waits[awaited(e.choice)]; item != nil && e.fault == nil {
			item.Next, item.At = step, e.at
			delete(waits, awaited(e.choice))
		}
	}
	b.items = append(b.items, t.plan()...)
	slices.SortStableFunc(b.items, func(a, b Item) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.At, b.At), cmp.Compare(a.Next, b.Next))
	})
	return b.items
}

func (i *Item) rank() int {
	if i.At == 0 && i.Next == 0 {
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
	items []Item
}

// add adds an item; unless specified otherwise, each verb does what interventions says.
func (b *inbox) add(i Item, interventions map[Verb]trace.Intervention, why map[Verb]string) {
	delay := trace.Intervention{Delay: &trace.Delay{Choice: i.choice, By: DelayBy}}
	if _, said := why[Delay]; !said {
		interventions[Delay] = delay
	}
	i.interventions, i.why = interventions, why
	b.items = append(b.items, i)
}

func choose(c sim.Choice) trace.Intervention { return trace.Intervention{Choose: &c} }

// of returns a choice with its kind changed.
func of(c sim.Choice, kind sim.Kind) sim.Choice {
	c.Kind = kind
	return c
}

// packets adds what is under way between nodes.
func (b *inbox) packets() {
	for i := range b.w.Network.Links {
		link := &b.w.Network.Links[i]
		if link.From == link.To {
			continue
		}
		for at := range link.Queue {
			b.packet(link, at)
		}
	}
}

func (b *inbox) packet(link *network.Link, at int) {
	p := &link.Queue[at]
	c := sim.Choice{Kind: sim.Deliver, Node: link.From, Peer: link.To, ID: p.ID}
	item := Item{Kind: Message, Node: link.To, From: link.From, choice: c}
	if p.Break {
		item.Kind, item.Name = News, "broken stream"
	} else {
		item.Name, item.Detail = b.tell.Gist(p.Message), b.tell.Value(p.Message)
	}
	why := map[Verb]string{}
	stream := link.Kind == protocols.Stream
	reachable := b.w.Network.Reachable(link.From, link.To)
	switch receiver := &b.w.Nodes[link.To-1]; {
	case receiver.Up && receiver.Paused:
		why[Deliver] = b.name(link.To) + " is paused"
	case stream && at > 0:
		why[Deliver] = "a stream keeps its order: other messages come first"
	case stream && !reachable && link.Breaks == 0:
		why[Deliver] = "the link is cut: the stream holds the message until the link is healed or the stream breaks"
	}
	if stream {
		why[Drop] = "a stream loses nothing: cut the link (P)"
		why[Duplicate] = "a stream delivers nothing twice"
	}
	b.add(item, map[Verb]trace.Intervention{
		Deliver: choose(c), Drop: choose(of(c, sim.Drop)), Duplicate: choose(of(c, sim.Duplicate)),
	}, why)
}

func (b *inbox) name(id protocols.NodeID) string { return b.w.Setup().Name(id) }

// nodes adds timers and forces.
func (b *inbox) nodes() {
	for i := range b.w.Nodes {
		cell := &b.w.Nodes[i]
		why := map[Verb]string{Duplicate: "it happens once"}
		if cell.Paused {
			why[Deliver] = b.name(cell.ID) + " is paused"
		}
		for k := range cell.Timers {
			armed := &cell.Timers[k]
			c := sim.Choice{Kind: sim.Fire, Node: cell.ID, ID: armed.ID}
			no := maps.Clone(why)
			no[Drop] = "a timer cannot be lost: delay it (w), or pause the node"
			detail := fmt.Sprintf("runs out %v to %v after it was set", armed.Min, armed.Max)
			b.add(Item{Kind: Timer, Node: cell.ID, Name: armed.Timer.Name, Detail: detail, choice: c},
				map[Verb]trace.Intervention{Deliver: choose(c)}, no)
		}
		if !cell.Up || cell.Disk.Syncing == 0 {
			continue
		}
		if cell.Disk.Full || cell.Disk.Failing {
			why[Deliver] = "the disk is full or failing, so this fsync will fail"
		}
		c := sim.Choice{Kind: sim.Sync, Node: cell.ID}
		b.add(Item{Kind: Disk, Node: cell.ID, Name: "fsync", Detail: fmt.Sprintf("%d writes are not on the disk yet; x: it fails, and stops the node", cell.Disk.Unforced()), choice: c},
			map[Verb]trace.Intervention{Deliver: choose(c), Drop: choose(sim.Choice{Kind: sim.FailSync, Node: cell.ID})}, why)
	}
}

// clients adds what clients do, and what is under way between them and nodes.
func (b *inbox) clients() {
	once := "a client asks once"
	for i := range b.w.Clients {
		c := &b.w.Clients[i]
		switch {
		case c.Open:
			choice := sim.Choice{Kind: sim.Expire, Client: c.ID, ID: c.Call}
			b.add(Item{Kind: Waits, Name: c.Name + " waits", Detail: "enter: the client times out", choice: choice},
				map[Verb]trace.Intervention{Deliver: choose(choice)},
				map[Verb]string{Drop: "a timeout cannot be lost: delay it (w)", Duplicate: once})
		case c.Next < len(c.Script):
			choice := sim.Choice{Kind: sim.Invoke, Client: c.ID}
			b.add(Item{Kind: Start, Node: c.Contacts[0], Name: c.Name + " " + b.tell.Value(c.Script[c.Next].Command), Detail: "what the client asks next", choice: choice},
				map[Verb]trace.Intervention{Deliver: choose(choice)},
				map[Verb]string{Drop: "the scenario decides what clients ask: delay it (w)", Duplicate: once})
		}
	}
	for i := range b.w.Calls {
		b.call(&b.w.Calls[i])
	}
}

func (b *inbox) call(call *sim.Call) {
	c := sim.Choice{Kind: sim.Arrive, ID: call.ID}
	name := b.w.Clients[call.Client-1].Name
	item := Item{Kind: Request, Node: call.Node, Name: name + " " + b.tell.Value(call.Command), choice: c}
	why := map[Verb]string{Duplicate: "a client asks once"}
	switch cell := &b.w.Nodes[call.Node-1]; {
	case call.Answered:
		item.Kind, item.Name = Answer, "to "+name
		item.Detail = call.Refusal
		if call.Refusal == "" {
			item.Detail = b.tell.Answer(&sim.ClientStep{Outcome: sim.OK, Command: call.Command, Result: call.Result})
		}
	case call.Waiting:
		text := b.name(call.Node) + " has it, and has not answered yet"
		item.Detail = text
		why[Deliver], why[Drop], why[Delay] = text, text, text
	case cell.Up && cell.Paused:
		why[Deliver] = b.name(call.Node) + " is paused"
	}
	b.add(item, map[Verb]trace.Intervention{Deliver: choose(c), Drop: choose(of(c, sim.Lose))}, why)
}

// plan returns what the scenario's timeline will do, except for prevented entries.
func (t *Timeline) plan() []Item {
	l := t.at.Line
	var items []Item
	for i, entry := range l.Run.Timeline {
		if narrates(entry.Action) || entry.At < l.Time(t.at.Step) || l.cancelled(i+1) || l.StepAt(entry.At) < t.at.Step {
			continue
		}
		items = append(items, Item{
			Kind: Planned, Name: entry.Notation(l.Run), At: entry.At, Next: l.StepAt(entry.At) + 1,
			interventions: map[Verb]trace.Intervention{Drop: {Cancel: i + 1}},
			why: map[Verb]string{
				Deliver: "it happens when it is due: x prevents it; P, c and H act at once",
				Delay:   "it happens when it is due: x prevents it", Duplicate: "it happens once",
			},
		})
	}
	return items
}

func (l *Line) cancelled(entry int) bool {
	return slices.ContainsFunc(l.Interventions, func(d trace.Intervention) bool { return d.Cancel == entry })
}

// Prevent returns the position and the intervention that prevent the last planned fault up
// to a step, and the step at which that fault strikes, 0 if there is none.
func (l *Line) Prevent(from int) (p Position, intervention trace.Intervention, fault int) {
	for _, band := range slices.Backward(l.bands) {
		if band.Step <= from {
			if p, intervention, ok := l.preventAt(band.Step); ok {
				return p, intervention, band.Step
			}
		}
	}
	return p, intervention, 0
}

// preventAt is Prevent for the fault at a step; ok is false if no entry of the timeline begins
// there, or it only ends a fault.
func (l *Line) preventAt(step int) (p Position, intervention trace.Intervention, ok bool) {
	for i, entry := range l.Run.Timeline {
		if narrates(entry.Action) || mends(entry.Action) || l.cancelled(i+1) || entry.At != l.Time(step) {
			continue
		}
		if before := l.StepAt(entry.At); before < step {
			return Position{l, before}, trace.Intervention{Cancel: i + 1}, true
		}
	}
	return Position{}, trace.Intervention{}, false
}

// narrates reports whether an entry of a timeline only says something.
func narrates(action language.Action) bool {
	switch action.(type) {
	case language.Say, language.Ask:
		return true
	}
	return false
}

// mends reports whether an entry of a timeline ends a fault.
func mends(action language.Action) bool {
	switch action.(type) {
	case language.Heal, language.Restart:
		return true
	}
	return false
}
