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

// StepKind tells kinds of steps apart; each has a glyph of its own on a screen.
type StepKind string

// The kinds of steps.
const (
	StepReceive    StepKind = "receive" // a message, or the news that a stream broke
	StepTimer      StepKind = "timer"
	StepFsync      StepKind = "force" // an fsync is complete
	StepStart      StepKind = "boot"
	StepCrash      StepKind = "stop" // a crash
	StepPause      StepKind = "pause"
	StepResume     StepKind = "resume"
	StepInvoke     StepKind = "ask" // a client begins an operation, or asks another node
	StepRequest    StepKind = "request"
	StepResponse   StepKind = "answer" // an answer reaches its client
	StepLoss       StepKind = "lose"
	StepDuplicate  StepKind = "duplicate"
	StepCorrupt    StepKind = "corrupt"
	StepDisconnect StepKind = "break"
	StepFault      StepKind = "fault" // a partition and other changes of the environment
)

// Glyph returns the symbol for such a step on every screen: one column wide, with a distinct shape.
func (m StepKind) Glyph() rune {
	return signs[slices.IndexFunc(signs, func(s Sign) bool { return s.Mark == m })].Glyph
}

// Sign is an entry in the legend of diagrams.
type Sign struct {
	Mark    StepKind
	Glyph   rune
	Meaning string
}

// Legend returns the signs of all kinds of steps.
func Legend() []Sign { return signs }

var signs = []Sign{
	{StepReceive, '●', "a message arrives"},
	{StepLoss, '○', "a message is lost"},
	{StepDuplicate, '⧉', "a message is duplicated"},
	{StepCorrupt, '≁', "a message is corrupted"},
	{StepDisconnect, '╫', "a connection breaks"},
	{StepInvoke, '?', "a client starts an operation"},
	{StepRequest, '◆', "a request reaches a node"},
	{StepResponse, '◇', "an answer reaches its client"},
	{StepTimer, '◷', "a timer fires"},
	{StepFsync, '■', "a write reaches the disk"},
	{StepCrash, '✖', "a node crashes"},
	{StepStart, '▲', "a node starts"},
	{StepPause, '‖', "a node is paused"},
	{StepResume, '▶', "a node resumes"},
	{StepFault, '!', "a fault, or its end"},
}

// Row is one step as people see it.
type Row struct {
	Step    int
	Outline // what kind of step
	// Label labels the step in a diagram; Text is a sentence that also has its effects.
	Label, Text string
	// Client is the client that acted or got an answer, "" if none did.
	Client string
}

// Outline is the outline of a step.
type Outline struct {
	Kind StepKind
	// Node is where it happened, 0 if at no node; From is the sender of the message that
	// arrived at Node or was lost on the way, 0 if none.
	Node, From protocols.NodeID
	// Cause is the step that caused it, 0 if it is not known.
	Cause int
}

// outline determines the kind of a step from its record.
func (l *Branch) outline(step int) Outline {
	e := l.steps.at(step)
	c := e.choice
	o := Outline{Kind: StepFault, Node: e.node}
	if e.fault != nil {
		o.Node = e.fault.Node
		return o
	}
	o.Kind = cmp.Or(marks[c.Kind], StepResponse) // no choice leads to what a real server's client sees
	switch c.Kind {
	case sim.Deliver, sim.Drop, sim.Duplicate, sim.Corrupt:
		o.From, o.Node, o.Cause = c.Node, c.Peer, l.steps.stepThatSent(c.ID)
		if c.Kind == sim.Deliver && !e.handledEvent {
			o.Kind = StepLoss
		}
	case sim.Break:
		if o.From, o.Node = c.Node, c.Peer; e.handledEvent { // a real node learned of it
			o.From, o.Node = c.Peer, c.Node
		}
	case sim.Invoke, sim.Expire:
		o.Node = 0
	case sim.Arrive, sim.Lose:
		o.Cause = l.steps.stepThatCalled(c.ID)
		if c.Kind == sim.Arrive && !e.handledEvent {
			o.Kind, o.From = StepResponse, e.responder
			o.Cause = l.repliedBefore(step, e.responder, o.Cause)
		}
	default:
		o.Node = max(c.Node, e.node)
	}
	return o
}

// repliedBefore returns the last earlier step at which a node answered a client, searching
// back to the request step; if there is none, it returns the request step.
func (l *Branch) repliedBefore(step int, node protocols.NodeID, asked int) int {
	for n := step - 1; n > asked; n-- {
		if e := l.steps.at(n); e.node == node && e.replied {
			return n
		}
	}
	return asked
}

var marks = map[sim.Kind]StepKind{
	sim.Deliver: StepReceive, sim.Drop: StepLoss, sim.Duplicate: StepDuplicate, sim.Corrupt: StepCorrupt, sim.Break: StepDisconnect,
	sim.Fire: StepTimer, sim.Sync: StepFsync, sim.FailSync: StepCrash, sim.Crash: StepCrash, sim.Restart: StepStart,
	sim.Pause: StepPause, sim.Resume: StepResume, sim.Invoke: StepInvoke, sim.Arrive: StepRequest, sim.Expire: StepInvoke, sim.Lose: StepLoss,
}

// row describes the step that a world has just taken.
func (l *Branch) row(w *sim.World, s *sim.Step, number int) Row {
	n := narrate.Of(w.Setup())
	if f := s.Fault; f != nil && f.Kind == sim.HealLinks && f.Cut != "" { // readers do not know a cut by its name
		s.Fault = &sim.Fault{Kind: sim.HealLinks, Pairs: l.FaultsAt(number - 1).cutByPartition[f.Cut]}
	}
	row := Row{Step: number, Outline: l.outline(number), Label: render.English(n.Label(s)), Text: render.English(n.Step(s))}
	if s.Client.Client != 0 {
		row.Client = n.ClientName(s.Client.Client)
	}
	return row
}

// FormatTime shows virtual time to the millisecond.
func FormatTime(d time.Duration) string {
	return fmt.Sprintf("%d.%03ds", d/time.Second, d%time.Second/time.Millisecond)
}
