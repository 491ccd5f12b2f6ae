package cost

import (
	"reflect"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/sim"
)

// Meter measures the run that it observes.
type Meter struct {
	codec    *codec.Codec      // nil: bytes are not measured
	accounts [kinds]Operations // upkeep is but Spent
	open     map[request]opened
	nodes    []node
	packets  map[uint64]stamp
	pruneAt  int
	machine  protocols.StateMachine // answers whether a command is a query
	setup    *sim.Setup
	bytes    []byte
	stamp    stamp // of the step at hand
}

// The accounts. The bit of a kind in stamp.causes is 1<<kind.
const (
	upkeep = iota
	read
	write
	kinds
)

// opened is a request that a node has received and not yet answered.
type opened struct {
	kind int
	// asked is the role of the node that was asked last.
	asked string
}

// node is what the meter knows about a node since its last boot.
type node struct {
	role string
	// known holds the open requests that it has learned of, with the depth
	// at which it first did.
	known []depth
	// writes are the Persist effects in progress, timers the timers that are set; only
	// stamped ones are kept.
	writes []written
	timers map[protocols.Timer]stamp
}

type written struct {
	mark uint64
	stamp
}

// NewMeter returns a meter. It measures bytes if it is given a codec that knows the
// messages.
func NewMeter(codec *codec.Codec) *Meter {
	return &Meter{codec: codec, open: map[request]opened{}, packets: map[uint64]stamp{}, pruneAt: packetsMany}
}

// Cost returns what the run has cost so far.
func (m *Meter) Cost() Cost {
	c := Cost{Operations: []Operations{}, Background: Usage{Messages: []Messages{}, Fsyncs: []Fsyncs{}}}
	if m.setup == nil {
		return c
	}
	for kind, name := range [...]string{read: Read, write: Write} {
		o := m.accounts[kind].inOrder(m.setup.Names)
		if o.Kind = name; name != "" && (o.Answered > 0 || o.MessageCount() > 0 || len(o.Fsyncs) > 0) {
			c.Operations = append(c.Operations, o)
		}
	}
	c.Background = m.accounts[upkeep].inOrder(m.setup.Names).Usage
	return c
}

// Observe implements sim.Observer.
func (m *Meter) Observe(w *sim.World, step *sim.Step) {
	if m.setup == nil {
		m.setup, m.nodes = w.Setup(), make([]node, len(w.Nodes))
	}
	if step.Stopped != 0 {
		m.nodes[step.Stopped-1] = node{}
	}
	switch {
	case step.Choice.Kind == sim.Drop:
		delete(m.packets, step.Choice.ID)
	case step.Choice.Kind == sim.Duplicate && len(step.Sent) > 0:
		if original := m.packets[step.Choice.ID]; !original.empty() {
			m.packets[step.Sent[0].ID] = original
		}
	}
	if step.Node != 0 {
		m.handled(step)
		m.done(step)
		m.prune(w)
	}
	if c := &step.Client; c.Returned {
		delete(m.open, request{c.Client, uint64(w.Clients[c.Client-1].Next)})
	}
}

// handled determines which accounts the step is charged to.
func (m *Meter) handled(step *sim.Step) {
	n := &m.nodes[step.Node-1]
	m.stamp = stamp{depths: m.stamp.depths[:0]}
	switch e := step.Event.(type) {
	case protocols.Requested:
		r := request{e.Client, e.Request}
		kind := m.kind(e.Command)
		m.open[r] = opened{kind: kind, asked: n.role}
		m.stamp.join(stamp{1 << kind, []depth{{r, 0}}})
		if at := find(n.known, r); at >= 0 {
			n.known[at].delays = 0
		}
	case protocols.Received:
		m.stamp.join(m.packets[step.Choice.ID])
		delete(m.packets, step.Choice.ID)
	case protocols.Persisted:
		ended := 0
		for ended < len(n.writes) && n.writes[ended].mark <= e.Mark {
			m.stamp.join(n.writes[ended].stamp)
			ended++
		}
		n.writes = slices.Delete(n.writes, 0, ended)
	case protocols.TimerFired:
		if set := n.timers[e.Timer]; slices.ContainsFunc(set.depths, m.isOpen) {
			m.stamp.join(set)
		}
		delete(n.timers, e.Timer)
	case protocols.Recovered:
		*n = node{}
	}
	m.recall(n)
}

// recall adds the node's knowledge of open requests to the stamp, and vice versa.
func (m *Meter) recall(n *node) {
	closed := func(d depth) bool { return !m.isOpen(d) }
	m.stamp.depths = slices.DeleteFunc(m.stamp.depths, closed)
	n.known = slices.DeleteFunc(n.known, closed)
	carried := len(m.stamp.depths)
	for _, d := range n.known {
		if find(m.stamp.depths[:carried], d.request) < 0 {
			m.stamp.depths = append(m.stamp.depths, d)
		}
	}
	for _, d := range m.stamp.depths[:carried] {
		if find(n.known, d.request) < 0 {
			n.known = append(n.known, d)
		}
	}
}

func (m *Meter) isOpen(d depth) bool {
	_, open := m.open[d.request]
	return open
}

// done counts what the step did, and stamps it.
func (m *Meter) done(step *sim.Step) {
	n := &m.nodes[step.Node-1]
	if _, ended := step.Event.(protocols.Persisted); ended {
		name := m.setup.Name(step.Node)
		m.each(func(o *Operations) {
			entry(&o.Fsyncs, func(f *Fsyncs) bool { return f.Node == name && f.Role == n.role }, Fsyncs{Node: name, Role: n.role}).Count++
		})
	}
	sent := m.stamp.further(1)
	here := m.stamp.further(0)
	for _, flight := range step.Sent {
		if !flight.Marker && !sent.empty() {
			m.packets[flight.ID] = sent
		}
	}
	for i := range step.Effects {
		switch e := step.Effects[i].(type) {
		case protocols.Send:
			m.sent(e.Message)
		case protocols.Persist:
			if !here.empty() {
				n.writes = append(n.writes, written{e.Mark, here})
			}
		case protocols.SetTimer:
			n.set(e.Timer, here)
		case protocols.CancelTimer:
			delete(n.timers, e.Timer)
		case protocols.Reply:
			m.replied(&e)
		case protocols.Note:
			if e.Kind == protocols.Role {
				n.role = e.Text
			}
		}
	}
}

func (n *node) set(timer protocols.Timer, s stamp) {
	if s.empty() {
		delete(n.timers, timer)
		return
	}
	if n.timers == nil {
		n.timers = map[protocols.Timer]stamp{}
	}
	n.timers[timer] = s
}

// each calls a function for each account the step is charged to.
func (m *Meter) each(count func(*Operations)) {
	if m.stamp.causes == 0 {
		count(&m.accounts[upkeep])
		return
	}
	for kind := range m.accounts {
		if m.stamp.causes&(1<<kind) != 0 {
			count(&m.accounts[kind])
		}
	}
}

func (m *Meter) sent(message protocols.Message) {
	bytes := 0
	if m.codec != nil {
		var err error
		if m.bytes, err = m.codec.AppendCanonical(m.bytes[:0], message); err != nil {
			panic(err) // the world could not be copied either
		}
		bytes = len(m.bytes)
	}
	of := reflect.TypeOf(message).String()
	m.each(func(o *Operations) {
		messages := entry(&o.Messages, func(m *Messages) bool { return m.Type == of }, Messages{Type: of})
		messages.Count, messages.Bytes = messages.Count+1, messages.Bytes+int64(bytes)
	})
}

// replied closes a request. A refusal does not: another node may be asked.
func (m *Meter) replied(e *protocols.Reply) {
	r := request{e.Client, e.Request}
	asked, open := m.open[r]
	if e.Refusal != "" || !open {
		return
	}
	account := &m.accounts[asked.kind]
	account.Answered++
	if at := find(m.stamp.depths, r); at >= 0 {
		took := m.stamp.depths[at].delays
		entry(&account.Delays, func(d *Delays) bool { return d.Role == asked.asked && d.Delays == took }, Delays{Role: asked.asked, Delays: took}).Operations++
	}
	delete(m.open, r)
}

func (m *Meter) kind(command protocols.Command) int {
	if m.machine == nil && m.setup.Machine != nil {
		m.machine = m.setup.Machine()
	}
	if m.machine != nil {
		if _, query := m.machine.Query(command); query {
			return read
		}
	}
	return write
}

// packetsMany is the number of stamped packets at which it becomes worth looking for lost
// ones.
const packetsMany = 4096

// prune forgets the packets lost to breaks, crashes and cuts.
func (m *Meter) prune(w *sim.World) {
	if len(m.packets) < m.pruneAt {
		return
	}
	left := map[uint64]stamp{}
	for i := range w.Network.Links {
		for _, packet := range w.Network.Links[i].Queue {
			if s, stamped := m.packets[packet.ID]; stamped {
				left[packet.ID] = s
			}
		}
	}
	m.packets = left
	m.pruneAt = max(packetsMany, 2*len(left))
}

// stamp is what a step passes on: each message, write and timer carries its cause.
type stamp struct {
	// causes has a bit for each kind of operation it is charged to.
	causes uint8
	// depths holds the open requests that the step knows of.
	depths []depth
}

// depth is the length of the message chain from the node that received a request to here.
type depth struct {
	request
	delays int
}

// request is a client's request to a node.
type request struct {
	client protocols.ClientID
	number uint64
}

// find returns the place of a request in depths, or -1.
func find(depths []depth, r request) int {
	return slices.IndexFunc(depths, func(d depth) bool { return d.request == r })
}

// further returns the stamp for something that is reached by message. It shares nothing
// with s.
func (s stamp) further(messages int) stamp {
	if len(s.depths) == 0 {
		return stamp{causes: s.causes}
	}
	depths := slices.Clone(s.depths)
	for i := range depths {
		depths[i].delays += messages
	}
	return stamp{causes: s.causes, depths: depths}
}

func (s stamp) empty() bool { return s.causes == 0 && len(s.depths) == 0 }

// join merges other into s; for a request that both know, the longer chain counts.
func (s *stamp) join(other stamp) {
	s.causes |= other.causes
	for _, d := range other.depths {
		if at := find(s.depths, d.request); at >= 0 {
			s.depths[at].delays = max(s.depths[at].delays, d.delays)
		} else {
			s.depths = append(s.depths, d)
		}
	}
}
