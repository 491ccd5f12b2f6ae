package nodes

import (
	"cmp"
	"fmt"
	gosync "sync"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/protocols/notes"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// content is everything about a node that is part of the state.
type content struct {
	ID     protocols.NodeID
	Up     bool
	Node   protocols.Node // nil when down
	Disk   sim.Disk
	Timers []protocols.Timer // that are set, in order
	Waits  []uint32          // the ticks until each of them runs out, with Turns only
	Shadow Shadow            // nil when down, if there is none, or if it has parted
	// Ticks counts the ticks that have passed, and Lags those in which the node's clock
	// lagged (passage.go).
	Ticks, Lags uint32
	// Copy is the disk as it was before the last force: the number of an interned disk,
	// from 1, or 0 if no copy can replace the disk any more.
	Copy uint32
	// Edited: the node runs a newer version, with another configuration (Model.edit).
	Edited bool
}

// act is what can happen to a node. Its zero fields do not matter.
type act struct {
	kind    actKind
	peer    protocols.NodeID
	message uint32 // interned, of receive
	timer   uint32 // interned, of fire
	client  protocols.ClientID
	request uint64
	members uint8 // of a request of the operator: those it wants
	// keep is how many unforced writes a crash keeps, plus unsaved if it loses the snapshot
	// being written; for a restart see kept and the like.
	keep int
	// atomic: the disk completes at once what the node gives it.
	atomic bool
}

type actKind uint8

const (
	receive actKind = iota
	disconnect
	fire
	sync
	crash
	restart
	request
	tick // of the node's clock
)

// outcome is the effect of an act on a node. Steps mostly wait for memory, so all that
// frequent steps need is in one cache line, two outcomes per line.
type outcome struct {
	cell uint32
	// emitted is an interned observation of what the node noted, 0 if nothing.
	emitted uint32
	// sends are the first messages that it sent, padded with 0.
	sends [4]send
	// rare is nil if empty, as it usually is.
	*rare
}

// rare is what few acts do to a node.
type rare struct {
	sends   []send // behind the first
	replies []reply
	// broken describes the node's forbidden action, "" if none.
	broken string
	hits   uint64 // the properties that this breaks
	leads  bool   // the node is established as a leader
	// commits: the node reports a transaction as committed.
	commits bool
	// timers are the classes of timers that ran out, were set or cancelled (liveness.go).
	timers uint64
	// handled is for the coverage, until the outcome is kept.
	handled []handled
}

func (r *rare) empty() bool {
	return len(r.sends) == 0 && len(r.replies) == 0 && r.broken == "" && r.hits == 0 && !r.leads && !r.commits && r.timers == 0
}

// send is an outgoing message: the receiver above its number.
type send uint32

func (m *Model) send(e protocols.Send) send {
	return send(e.To)<<detailBits | send(checked(m.message(e.Message)))
}

func (s send) to() protocols.NodeID { return protocols.NodeID(s >> detailBits) }

func (s send) message() uint32 { return uint32(s) & (1<<detailBits - 1) }

// send returns the i'th message that it sent, or 0 if it sent fewer.
func (o *outcome) send(i int) send {
	switch {
	case i < len(o.sends):
		return o.sends[i]
	case o.rare == nil || i-len(o.sends) >= len(o.rare.sends):
		return 0
	}
	return o.rare.sends[i-len(o.sends)]
}

// add appends a message.
func (o *outcome) add(s send) {
	for i := range o.sends {
		if o.sends[i] == 0 {
			o.sends[i] = s
			return
		}
	}
	o.rare.sends = append(o.rare.sends, s)
}

type reply struct {
	client  protocols.ClientID
	request uint64
	result  uint32 // interned, of protocols.Reply
}

// A cell's word holds its number and, below that, its most often queried facts: reading the
// cell itself would cost about as much as the rest of a step.
const (
	cellUp uint32 = 1 << iota
	cellSyncing
	cellBits = iota
)

// cellWord interns a node's content.
func (m *Model) cellWord(c *content) uint32 {
	word := numbered(canonically(m, &m.cells, c, func() *content { return c }), cellBits)
	if c.Up {
		word |= cellUp
	}
	if c.Disk.Syncing > 0 {
		word |= cellSyncing
	}
	return word
}

func (m *Model) cellOf(word uint32) *content { return m.cells.At(word >> cellBits) }

// numbered returns a word with a number above the given low bits.
func numbered(number uint32, bits int) uint32 {
	if number >= 1<<(32-bits) {
		panic("world: too many contents for a word")
	}
	return number << bits
}

// react returns the effect of an act on a node, from the cache or by calling the node's
// Step.
func (m *Model) react(cell uint32, a act) *outcome {
	what := m.key(a)
	if known, ok := m.reacted.Get(cell, what); ok {
		return m.outcomes.At(known)
	}
	o := m.compute(m.cellOf(cell), a)
	m.adding.Lock()
	defer m.adding.Unlock()
	if known, ok := m.reacted.Get(cell, what); ok {
		return m.outcomes.At(known)
	}
	m.cover(o)
	id, item := m.outcomes.Add()
	*item = *o
	m.reacted.Put(cell, what, id)
	return item
}

// key returns a number that names an act.
func (m *Model) key(a act) uint32 {
	detail := a.message
	switch a.kind {
	case fire:
		detail = a.timer
	case request:
		detail = uint32(a.members)<<16 | uint32(a.client)<<8 | uint32(a.request)
	case crash, restart:
		detail = uint32(a.keep)
	}
	key := uint32(a.kind)<<29 | uint32(a.peer)<<detailBits | checked(detail)
	if a.atomic {
		key |= 1 << 28
	}
	return key
}

// detailBits is a key's width for the detail, besides the kind and a node.
const detailBits = 24

// checked returns a detail if it fits.
func checked(detail uint32) uint32 {
	if detail >= 1<<detailBits {
		panic("world: too many messages for a key")
	}
	return detail
}

// compute makes the step on a copy.
func (m *Model) compute(before *content, a act) *outcome {
	c := m.codec.Clone(before).(*content)
	var event protocols.Event
	switch a.kind {
	case receive:
		event = protocols.Received{From: a.peer, Message: m.messages.At(a.message)}
	case disconnect:
		event = protocols.Disconnected{Peer: a.peer}
	case fire:
		timer := m.timers.At(a.timer)
		c.drop(timer)
		event = protocols.TimerFired{Timer: timer}
	case sync:
		event = m.force(c)
	case request:
		event = protocols.Requested{
			Client: a.client, Request: a.request, Command: m.command(a),
		}
	case restart:
		if a.keep == edited {
			c.Edited = true
		} else if a.keep != kept {
			c.Disk.Replace(m.replacement(c, a.keep))
			c.Copy = 0
		}
		c.Up, c.Node = true, m.newNode(c)
		event = protocols.Recovered{Disk: c.Disk.Image()}
	case crash:
		c.Disk.Crash(a.keep&^unsaved, a.keep&unsaved == 0)
		c.Up, c.Node, c.Timers, c.Waits, c.Shadow = false, nil, nil, nil, nil
		return &outcome{cell: m.cellWord(c)}
	}
	o := &outcome{rare: &rare{}}
	var emitted []protocols.Note
	switch a.kind {
	case tick:
		emitted = m.tick(c, o)
	case fire:
		o.timers = m.timerClass(c.ID, m.timers.At(a.timer))
		fallthrough
	default:
		emitted = m.step(c, event, o, nil)
	}
	for a.atomic && c.Up && c.Disk.Syncing > 0 {
		emitted = m.step(c, m.force(c), o, emitted)
	}
	if len(c.Timers) == 0 {
		c.Timers, c.Waits = nil, nil
	}
	o.emitted = m.observed(c, event, emitted, o.replies)
	o.cell = m.cellWord(c)
	return o
}

// force completes the force under way, begins the next, and returns what the node is told.
func (m *Model) force(c *content) protocols.Event {
	if m.config.Budgets.Losses > int(c.Disk.Durable.Serial) {
		disk := c.Disk.Copy()
		c.Copy = 1 + canonically(m, &m.disks, disk, func() protocols.Disk { return disk })
	}
	mark := c.Disk.CompleteSync()
	c.Disk.StartSync()
	return protocols.Persisted{Mark: mark}
}

// What a node that restarts finds: its disk as it was, an empty one, a copy from before the last
// force, or its disk as it was and an edited configuration.
const (
	kept = iota
	emptied
	copied
	edited
)

// replacement returns what takes the place of a disk.
func (m *Model) replacement(c *content, how int) protocols.Disk {
	if how == copied {
		return m.disks.At(c.Copy - 1)
	}
	return protocols.Disk{}
}

// step has the node handle the event, and carries out the effects local to the node. It
// returns the emitted with the step's emitted added.
func (m *Model) step(c *content, event protocols.Event, o *outcome, emitted []protocols.Note) []protocols.Note {
	var effects, sent protocols.Effects
	failure := panics(func() {
		c.Node.Step(m.clock(c), event, &effects)
		if sent = effects; c.Edited {
			sent = m.setup.FromNewer(event, effects)
		}
	})
	for _, effect := range effects {
		if e, sends := effect.(protocols.Send); sends && failure == "" {
			failure = e.CheckAddress(c.ID, len(m.config.Names))
		}
	}
	if failure != "" {
		o.broken, o.hits = fmt.Sprintf("node %s panics: %s", m.name(c.ID), failure), hitsPanic
		c.Up, c.Node, c.Timers, c.Waits, c.Shadow = false, nil, nil, nil, nil
		return emitted
	}
	o.rare.handled = append(o.rare.handled, handled{event, effects})
	for _, effect := range sent {
		switch e := effect.(type) {
		case protocols.Send:
			if vow, ok := e.Message.(protocols.DurableClaim); ok && o.broken == "" {
				if missing := vow.CheckDurable(c.Disk.Durable); !missing.IsZero() {
					o.broken = fmt.Sprintf("node %s vows what its disk does not bear out: %s", m.name(c.ID), render.English(missing))
					o.hits |= hitsForce
				}
			}
			o.add(m.send(e))
		case protocols.SetTimer:
			o.timers |= m.timerClass(c.ID, e.Timer)
			m.setTimer(c, &e)
		case protocols.CancelTimer:
			o.timers |= m.timerClass(c.ID, e.Timer)
			c.drop(e.Timer)
		case protocols.Persist:
			c.Disk.Pending = append(c.Disk.Pending, e)
			c.Disk.StartSync()
		case protocols.Reply:
			o.replies = append(o.replies, reply{e.Client, e.Request, m.result(e)})
		case protocols.Note:
			emitted = append(emitted, e)
			o.leads = o.leads || e.Kind == protocols.Leading
			o.commits = o.commits || e.Kind == notes.Decided && e.Text == notes.Commit
		}
	}
	m.shadow(c, event, effects, o)
	return emitted
}

func compareTimers(a, b protocols.Timer) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Key, b.Key))
}

// newNode makes a node of the configuration, as at every boot.
func (m *Model) newNode(c *content) protocols.Node {
	var edit sim.Edit
	if c.Edited {
		edit = m.edit(c.ID)
	}
	node, err := m.setup.NewNode(c.ID, edit)
	if err != nil {
		panic("world: a configuration that was good is not any more: " + err.Error())
	}
	return node
}

// message interns a message.
func (m *Model) message(message protocols.Message) uint32 {
	return canonically(m, &m.messages, message, func() protocols.Message { return message })
}

// result interns an answer. The client and request are those of the reply.
func (m *Model) result(e protocols.Reply) uint32 {
	e.Client, e.Request = 0, 0
	return canonically(m, &m.results, e, func() protocols.Reply { return e })
}

// rooms holds the buffers in which canonically builds its bytes. Most are only looked up.
var rooms = gosync.Pool{New: func() any { return new([]byte) }}

// unfolded is the ratio of a value's memory size to its canonical bytes: the value has room
// for absent parts, and pointers.
const unfolded = 5

// canonically interns a value, identified by its canonical bytes; keep returns the data
// stored for it.
func canonically[T any](m *Model, n *explore.Interner[string, T], value any, keep func() T) uint32 {
	room := rooms.Get().(*[]byte)
	defer rooms.Put(room)
	key, err := m.codec.AppendCanonical((*room)[:0], value)
	if err != nil {
		panic(err)
	}
	*room = key
	return explore.NumberBytes(n, key, unfolded*len(key), keep)
}
