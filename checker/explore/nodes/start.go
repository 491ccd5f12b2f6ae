package nodes

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
)

// Act is something that happens before exploration begins, as given in a scenario. It costs
// no budget.
type Act struct {
	Kind ActKind
	// Node is the target; 0 means the leader of the highest term. Peer is the receiver of
	// Deliver.
	Node, Peer protocols.NodeID
	Client     int    // of Invoke, counted from 0
	Timer      string // the name of the timer of Fire
	Keep       int    // how many unforced writes survive a Crash; less than 0: all
}

// ActKind tells the kinds of Act apart.
type ActKind int

// The kinds of Act. Crash, Restart, Heal and Invoke do nothing where there is nothing to
// do: to a node that is down already, or for a client that still waits.
const (
	// Settle delivers everything in flight and completes all disk writes, in a fixed order.
	Settle ActKind = -2
	// Elect has timers run out, one after the other, until the leader of the highest
	// term runs and is not cut off. Where none can be established it does nothing.
	Elect ActKind = -1

	Invoke  ActKind = kindInvoke // a client begins its next command
	Crash   ActKind = kindCrash  // all that the node sent arrives
	Restart ActKind = kindRestart
	Isolate ActKind = kindCut // a node is cut off from all others
	Heal    ActKind = kindHeal
	Fire    ActKind = kindFire    // a timer runs out
	Deliver ActKind = kindDeliver // the first message under way arrives
	Sync    ActKind = kindSync    // a force completes
	Tick    ActKind = kindPass    // a tick of time passes on all clocks
)

// startMax bounds the steps from boot to where exploration begins.
const startMax = 20000

// electMax bounds the timers fired while waiting for a leader: if there can be none,
// undeliverable messages (on a cut stream) just pile up.
const electMax = 1000

// starter models the path to the start. Its fault budgets are never used up.
type starter struct{ *Model }

// Expander implements explore.Model.
func (m starter) Expander() explore.Expander {
	return &expander{
		Model: m.Model, asked: m.asked(), starting: true,
		budgets: Budgets{Crashes: 2, Breaks: 2, Cuts: 2, Expirations: 2},
	}
}

// walkToStart takes the way from boot to where exploration begins.
func (m *Model) walkToStart() error {
	stepper := explore.NewStepper(starter{m})
	m.prologue = &explore.Path{States: stepper.Initial()}
	for _, a := range m.config.Limits.Before {
		var err error
		switch a.Kind {
		case Settle:
			err = m.rest(stepper)
		case Elect:
			err = m.elect(stepper)
		default:
			err = m.act(stepper, a)
		}
		if err != nil {
			return fmt.Errorf("before exploration begins: %s: %w", m.tellAct(a), err)
		}
	}
	return m.calm(stepper)
}

// act makes the step that an act stands for.
func (m *Model) act(stepper *explore.Stepper, a Act) error {
	if a.Node == 0 {
		a.Node = m.leader()
	}
	next, labels := stepper.Next(m.here())
	at := -1
	for i, label := range labels {
		// Among several crashes, the last keeps all writes.
		if (at < 0 || a.Kind == Crash && a.Keep < 0) && m.matches(label, a) {
			at = i
		}
	}
	switch {
	case at >= 0:
		m.take(next[at], labels[at])
	case a.Kind != Crash && a.Kind != Restart && a.Kind != Heal && a.Kind != Invoke:
		return fmt.Errorf("that cannot happen here")
	}
	return nil
}

// matches reports whether a step is the one that an act stands for.
func (m *Model) matches(label explore.Label, act Act) bool {
	if label.Kind() != int(act.Kind) {
		return false
	}
	a, b, c := parts(label)
	switch act.Kind {
	case Heal:
		return true
	case Tick:
		return a == 0
	case Invoke:
		return a == act.Client
	case Crash:
		return a == int(act.Node) && losses(c) == 0 && (act.Keep < 0 || b == act.Keep)
	case Deliver:
		return a == int(act.Node) && b == int(act.Peer)
	case Fire:
		return a == int(act.Node) && m.timers.At(c).Name == act.Timer // whatever it is for
	}
	return a == int(act.Node)
}

// tellAct says in words what an act is.
func (m *Model) tellAct(a Act) string {
	node := func(id protocols.NodeID) string {
		if id == 0 {
			return "the leader"
		}
		return m.name(id)
	}
	switch a.Kind {
	case Invoke:
		return m.config.Clients[a.Client].Name + " asks"
	case Fire:
		return fmt.Sprintf("timer %s of %s runs out", a.Timer, node(a.Node))
	case Deliver:
		return fmt.Sprintf("a message of %s arrives at %s", node(a.Node), node(a.Peer))
	}
	return strings.ReplaceAll(map[ActKind]string{
		Settle: "all arrives", Elect: "a leader is elected", Heal: "the cut heals", Tick: "a tick passes",
		Isolate: "$node is cut off", Sync: "$node has forced its writes", Crash: "$node crashes", Restart: "$node restarts",
	}[a.Kind], "$node", node(a.Node))
}

// leader returns the leader of the highest term, 0 if there is none.
func (m *Model) leader() protocols.NodeID {
	words := m.here()
	return m.monitors.At(words[len(words)-2]).leader
}

// led reports whether the leader of the highest term runs and is not cut off.
func (m *Model) led() bool {
	words, leader := m.here(), m.leader()
	s := &situation{m: m, words: words}
	return leader != 0 && leader < math.MaxUint8 && m.cellOf(s.cell(leader)).Up && words[len(words)-1]>>isolated != uint32(leader)
}

// elect has timers run out until there is a leader.
func (m *Model) elect(stepper *explore.Stepper) error {
	last, before := 0, *m.prologue
	for range electMax {
		if m.led() {
			return nil
		}
		next, labels := stepper.Next(m.here())
		at := nextTimer(labels, last)
		if at < 0 {
			break
		}
		last = int(labels[at] >> 8 & 0xff)
		m.take(next[at], labels[at])
		if err := m.rest(stepper); err != nil {
			return err
		}
	}
	if !m.led() {
		*m.prologue = before
	}
	return nil
}

// nextTimer returns the first timer of the node that comes after another, less
// than 0 if there is none.
func nextTimer(labels []explore.Label, after int) int {
	fires := func(least int) int {
		return slices.IndexFunc(labels, func(l explore.Label) bool {
			return l.Kind() == kindFire && int(l>>8&0xff) >= least
		})
	}
	if at := fires(after + 1); at >= 0 {
		return at
	}
	return fires(0)
}

// rest completes all pending work, disks before links.
func (m *Model) rest(stepper *explore.Stepper) error {
	return m.carryOut(stepper, underway)
}

// calm completes the disks' outstanding work if, from here on, completion is part of the
// step that issues the work (limits.go).
func (m *Model) calm(stepper *explore.Stepper) error {
	if !m.config.Limits.PromptDisks || m.config.Budgets.Crashes > 0 {
		return nil
	}
	return m.carryOut(stepper, func(l explore.Label) bool { return l.Kind() == kindSync })
}

// carryOut takes steps of some kind, the first each time, until there is none.
func (m *Model) carryOut(stepper *explore.Stepper, wanted func(explore.Label) bool) error {
	for len(m.prologue.Steps) < startMax {
		next, labels := stepper.Next(m.here())
		at := slices.IndexFunc(labels, wanted)
		if at < 0 {
			return nil
		}
		m.take(next[at], labels[at])
	}
	return fmt.Errorf("%d steps were taken, and more are to come", startMax)
}

// here returns the last state of the prologue.
func (m *Model) here() []uint32 { return m.prologue.States[len(m.prologue.Steps)] }

// take adds a step to the prologue. It costs no budget.
func (m *Model) take(state []uint32, label explore.Label) {
	state[len(state)-1] &^= 1<<isolated - 1
	m.prologue.States, m.prologue.Steps = append(m.prologue.States, state), append(m.prologue.Steps, label)
}

// beginning says in words what comes before what is explored.
func (m *Model) beginning() []string {
	before := m.config.Limits.Before
	if len(before) == 0 {
		return []string{"every order of booting"}
	}
	var acts []string
	ticks := 0 // in a row
	for _, a := range before {
		if ticks++; a.Kind != Tick {
			ticks = 0
		}
		if ticks > 1 {
			acts[len(acts)-1] = counted(ticks, "tick") + " pass"
		} else if a.Kind != Settle {
			acts = append(acts, m.tellAct(a))
		}
	}
	bounds := []string{"one order of booting"}
	if len(acts) > 0 {
		bounds = append(bounds, "then "+strings.Join(acts, ", "))
	}
	return append(bounds, "what is explored begins after that ("+counted(len(m.prologue.Steps), "step")+")")
}

// booted writes the state in which all nodes have booted at once.
func (x *expander) booted(s *situation) {
	for i, id := range x.ids {
		s.words[i] = x.Model.cellWord(&content{ID: id, Up: true, Node: x.newNode(&content{ID: id})})
		for j := range i {
			s.words[x.pairAt(protocols.NodeID(j+1), id)] = x.pairWord(&pair{})
		}
	}
	for client := range x.config.Clients {
		c := clientState{}
		if client == x.operator {
			c.electorate.current = x.firstMembers()
		}
		s.setClient(client, x.clients.Number(c))
	}
	*s.history() = x.Model.history(nil)
	*s.monitor() = 0
	s.ups = 1<<x.nodes - 1
	for _, id := range x.ids {
		s.apply(id, s.react(id, act{kind: restart}))
	}
}

// Initial implements explore.Expander.
func (x *expander) Initial(b *explore.Batch) {
	x.batch = b
	room := b.Next()
	if x.prologue != nil && !x.starting {
		copy(room, x.prologue.States[len(x.prologue.Steps)])
	} else {
		clear(room)
		x.now = room // no budget is used
		x.booted(&situation{m: x.Model, words: room, atomic: x.atomic()})
	}
	b.Done(0)
}
