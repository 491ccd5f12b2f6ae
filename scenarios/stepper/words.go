package stepper

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
	"quorumlab/sim/render"
)

// Mark tells kinds of steps apart; each has a glyph of its own on a screen.
type Mark string

// The kinds of steps.
const (
	Receives   Mark = "receive" // a message, or the news that a stream broke
	Fires      Mark = "timer"
	Forces     Mark = "force" // an fsync is complete
	Boots      Mark = "boot"
	Stops      Mark = "stop" // a crash
	Pauses     Mark = "pause"
	Resumes    Mark = "resume"
	Asks       Mark = "ask" // a client begins an operation, or asks another node
	Requests   Mark = "request"
	Answers    Mark = "answer" // an answer reaches its client
	Loses      Mark = "lose"
	Duplicates Mark = "duplicate"
	Corrupts   Mark = "corrupt"
	Breaks     Mark = "break"
	Faults     Mark = "fault" // a partition and other changes of the environment
)

// Glyph returns the symbol for such a step on every screen: one column wide, with a distinct shape.
func (m Mark) Glyph() rune {
	return signs[slices.IndexFunc(signs, func(s Sign) bool { return s.Mark == m })].Glyph
}

// Sign is an entry in the legend of diagrams.
type Sign struct {
	Mark    Mark
	Glyph   rune
	Meaning string
}

// Legend returns the signs of all kinds of steps.
func Legend() []Sign { return signs }

var signs = []Sign{
	{Receives, '●', "a message arrives"},
	{Loses, '○', "a message is lost"},
	{Duplicates, '⧉', "a message is duplicated"},
	{Corrupts, '≁', "a message is corrupted"},
	{Breaks, '╫', "a connection breaks"},
	{Asks, '?', "a client starts an operation"},
	{Requests, '◆', "a request reaches a node"},
	{Answers, '◇', "an answer reaches its client"},
	{Fires, '◷', "a timer fires"},
	{Forces, '■', "a write reaches the disk"},
	{Stops, '✖', "a node crashes"},
	{Boots, '▲', "a node starts"},
	{Pauses, '‖', "a node is paused"},
	{Resumes, '▶', "a node resumes"},
	{Faults, '!', "a fault, or its end"},
}

// Row is one step as people see it.
type Row struct {
	Step  int
	Entry // what kind of step
	// Name labels the step in a diagram; Text is a sentence that also has its effects.
	Name, Text string
	// Client is the client that acted or got an answer, "" if none did.
	Client string
}

// Entry is the outline of a step.
type Entry struct {
	Mark Mark
	// Node is where it happened, 0 if at no node; From is the sender of the message that
	// arrived at Node or was lost on the way, 0 if none.
	Node, From protocols.NodeID
	// Cause is the step that caused it, 0 if it is not known.
	Cause int
}

// outline determines the kind of a step from its record.
func (l *Line) outline(step int) Entry {
	e := l.steps.at(step)
	c := e.choice
	o := Entry{Mark: Faults, Node: e.node}
	if e.fault != nil {
		o.Node = e.fault.Node
		return o
	}
	o.Mark = cmp.Or(marks[c.Kind], Answers) // no choice leads to what a real server's client sees
	switch c.Kind {
	case sim.Deliver, sim.Drop, sim.Duplicate, sim.Corrupt:
		o.From, o.Node, o.Cause = c.Node, c.Peer, l.steps.sentBy(c.ID)
		if c.Kind == sim.Deliver && !e.handled {
			o.Mark = Loses
		}
	case sim.Break:
		if o.From, o.Node = c.Node, c.Peer; e.handled { // a real node learned of it
			o.From, o.Node = c.Peer, c.Node
		}
	case sim.Invoke, sim.Expire:
		o.Node = 0
	case sim.Arrive, sim.Lose:
		o.Cause = l.steps.calledBy(c.ID)
		if c.Kind == sim.Arrive && !e.handled {
			o.Mark, o.From = Answers, e.asked
			o.Cause = l.repliedBefore(step, e.asked, o.Cause)
		}
	default:
		o.Node = max(c.Node, e.node)
	}
	return o
}

// repliedBefore returns the last earlier step at which a node answered a client, searching
// back to the request step; if there is none, it returns the request step.
func (l *Line) repliedBefore(step int, node protocols.NodeID, asked int) int {
	for n := step - 1; n > asked; n-- {
		if e := l.steps.at(n); e.node == node && e.replies {
			return n
		}
	}
	return asked
}

var marks = map[sim.Kind]Mark{
	sim.Deliver: Receives, sim.Drop: Loses, sim.Duplicate: Duplicates, sim.Corrupt: Corrupts, sim.Break: Breaks,
	sim.Fire: Fires, sim.Sync: Forces, sim.FailSync: Stops, sim.Crash: Stops, sim.Restart: Boots,
	sim.Pause: Pauses, sim.Resume: Resumes, sim.Invoke: Asks, sim.Arrive: Requests, sim.Expire: Asks, sim.Lose: Loses,
}

// row describes the step that a world has just taken.
func (l *Line) row(w *sim.World, s *sim.Step, number int) Row {
	n := narrate.Of(w.Setup())
	if f := s.Fault; f != nil && f.Kind == sim.HealLinks && f.Cut != "" { // readers do not know a cut by its name
		s.Fault = &sim.Fault{Kind: sim.HealLinks, Pairs: l.BandAt(number - 1).named[f.Cut]}
	}
	row := Row{Step: number, Entry: l.outline(number), Name: render.English(n.Label(s)), Text: render.English(n.Step(s))}
	if s.Client.Client != 0 {
		row.Client = n.ClientName(s.Client.Client)
	}
	return row
}

// Seconds shows virtual time to the millisecond.
func Seconds(d time.Duration) string {
	return fmt.Sprintf("%d.%03ds", d/time.Second, d%time.Second/time.Millisecond)
}
