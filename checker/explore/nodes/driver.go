package nodes

import (
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/protocols/support/display"
	"quorumlab/sim"
)

// Driver takes chosen steps of a model, for a search that has its own order of events and needs only a few
// successors of each state. Every step that it returns is one that the model's Expander generates too. It is not
// safe for concurrent use.
type Driver struct {
	model    *Model
	expander *partialExpander
	stepper  *explore.Stepper
	// world serves only to describe a node.
	world *sim.World
	// histories holds the results of History, by the ID of the history.
	histories map[uint32]history.History
}

// Step is one step of a model, with the state after it.
type Step struct {
	// Label identifies the step.
	Label explore.Label
	// State is the state after the step.
	State []uint32
}

// Packet is a message in flight, or the notice that a stream has broken.
type Packet struct {
	// From is the sender.
	From protocols.NodeID
	// To is the receiver.
	To protocols.NodeID
	// ID is the same for equal messages. It is 0 for the notice of a broken stream.
	ID uint32
}

// partialExpander generates only the successors that its function adds, or all if that is nil.
type partialExpander struct {
	*expander
	add func()
}

// Expand implements explore.Expander.
func (p *partialExpander) Expand(state []uint32, b *explore.Batch) {
	if p.add == nil {
		p.expander.Expand(state, b)
		return
	}
	p.load(state, b)
	p.add()
}

// modelWithExpander makes a Stepper take other steps than the search would.
type modelWithExpander struct {
	*Model
	expander explore.Expander
}

// Expander implements explore.Model.
func (m modelWithExpander) Expander() explore.Expander { return m.expander }

// NewDriver returns a Driver for the model.
func (m *Model) NewDriver() (*Driver, error) {
	partial := &partialExpander{expander: m.Expander().(*expander)}
	world, err := sim.NewWorld(m.setup)
	stepper := explore.NewStepper(modelWithExpander{m, partial})
	return &Driver{model: m, expander: partial, stepper: stepper, world: world, histories: map[uint32]history.History{}}, err
}

// Initial returns the state in which a search starts.
func (d *Driver) Initial() []uint32 { return d.stepper.Initial()[0] }

// Steps returns all steps that are possible in a state.
func (d *Driver) Steps(state []uint32) []Step { return d.steps(state, nil) }

// steps returns the steps from state that add generates.
func (d *Driver) steps(state []uint32, add func()) []Step {
	d.expander.add = add
	states, labels := d.stepper.Successors(state)
	steps := make([]Step, len(labels))
	for i, label := range labels {
		steps[i] = Step{label, states[i]}
	}
	return steps
}

// AppendPackets appends the packets that can arrive next, ordered by receiver and then by sender. Of a stream that
// is only the first.
func (d *Driver) AppendPackets(packets []Packet, state []uint32) []Packet {
	m := d.model
	for _, to := range m.ids {
		for _, from := range m.ids {
			if from == to {
				continue
			}
			link, direction := state[m.linkIndex(min(from, to), max(from, to))], directionTo(to, from)
			if link&(linkInFlight<<direction) == 0 {
				continue
			}
			for _, item := range m.linkOf(link).queues[direction] {
				packets = append(packets, Packet{from, to, item})
				if m.config.Protocol.Links == protocols.Stream {
					break
				}
			}
		}
	}
	return packets
}

// Message returns the message that a packet carries, or nil for the notice of a broken stream.
func (d *Driver) Message(p Packet) protocols.Message {
	if p.ID == 0 {
		return nil
	}
	return d.model.messages.At(p.ID - 1)
}

// locate returns the index of a packet's link in the state, its direction, and its place in the queue.
func (d *Driver) locate(state []uint32, p Packet) (at, direction, place int) {
	at, direction = d.model.linkIndex(min(p.From, p.To), max(p.From, p.To)), directionTo(p.To, p.From)
	return at, direction, slices.Index(d.model.linkOf(state[at]).queues[direction], p.ID)
}

// Deliver returns the step in which a packet arrives, or is lost because its receiver is down.
func (d *Driver) Deliver(state []uint32, p Packet) Step {
	at, direction, place := d.locate(state, p)
	return d.steps(state, func() { d.expander.deliver(at, p.From, p.To, direction, place) })[0]
}

// Drop returns the step in which a datagram is lost. The budget of drops must allow it.
func (d *Driver) Drop(state []uint32, p Packet) Step {
	at, direction, place := d.locate(state, p)
	return d.steps(state, func() { d.expander.expandDatagramFaults(at, p.From, p.To, direction, place) })[0]
}

// Break returns the step in which the stream between two nodes breaks, and loses all that is in flight. ok is false
// if they are not connected. The budget of breaks must allow it.
func (d *Driver) Break(state []uint32, a, b protocols.NodeID) (step Step, ok bool) {
	lower, higher := min(a, b), max(a, b)
	at := d.model.linkIndex(lower, higher)
	if state[at]&linkEstablished == 0 {
		return step, false
	}
	return d.steps(state, func() { d.expander.expandBreaks(at, lower, higher) })[0], true
}

// History returns the operations of the clients on the way to a state. The field Node is set for those of a client
// that has a single contact. The caller must not modify the result.
func (d *Driver) History(state []uint32) history.History {
	m := d.model
	id := *(&mutableState{m: m, words: state}).history()
	if ops, ok := d.histories[id]; ok {
		return ops
	}
	ops := m.operations(m.histories.At(id).entries)
	for i := range ops {
		client := m.clientIndex(protocols.ClientID(ops[i].Session))
		if client >= 0 && len(m.config.Clients[client].Contacts) == 1 {
			ops[i].Node = m.name(m.config.Clients[client].Contacts[0])
		}
	}
	d.histories[id] = ops
	return ops
}

// Fire returns a step for each timer of a node that is set and that Limits.TimerNames allows.
func (d *Driver) Fire(state []uint32, id protocols.NodeID) []Step {
	return d.steps(state, func() { d.expander.expandNodeTimers(id, usedTimers) })
}

// Invoke returns the step in which the client with the given index invokes its next command. It must have one,
// and must not be waiting.
func (d *Driver) Invoke(state []uint32, client int) Step {
	return d.steps(state, func() { d.expander.expandClient(client) })[0]
}

// ClientProgress returns how many commands the client with the given index has invoked, and whether it waits
// for the last of them.
func (d *Driver) ClientProgress(state []uint32, client int) (invoked int, isWaiting bool) {
	c := d.model.clients.At(state[d.model.clientWordIndex(client)])
	return int(c.invoked), c.isOpen
}

// Crash returns the step in which a running node crashes, and loses as many of its packets as it can.
func (d *Driver) Crash(state []uint32, id protocols.NodeID) Step {
	return d.steps(state, func() {
		var lost lostPackets
		for _, peer := range d.model.ids {
			lost = lost.with(peer, d.expander.maxLostPackets(id, peer))
		}
		d.expander.crash(id, 0, lost)
	})[0]
}

// Restart returns the step in which a crashed node restarts with its disk intact.
func (d *Driver) Restart(state []uint32, id protocols.NodeID) Step {
	return d.steps(state, func() { d.expander.expandRestarts(id) })[0]
}

// IsUp reports whether a node is running.
func (d *Driver) IsUp(state []uint32, id protocols.NodeID) bool { return state[id-1]&nodeUp != 0 }

// HasPanicked reports whether a node has panicked on the way to a state.
func (d *Driver) HasPanicked(state []uint32) bool { return d.model.hasPanicked(state) }

// Violates reports whether a state violates the named property of the model.
func (d *Driver) Violates(state []uint32, property string) bool {
	at := slices.IndexFunc(d.expander.properties, func(p checkedProperty) bool { return p.Name == property })
	return at >= 0 && d.expander.Matches(state)>>at&1 != 0
}

// WithoutChecks returns the part of a state that determines what can happen next. It leaves out the client
// history and the state of the invariants.
func (d *Driver) WithoutChecks(state []uint32) []uint32 {
	return state[:d.model.clientWordIndex(len(d.model.config.Clients))]
}

// NodeKey returns a number that is the same in two states if the given node is in the same state in both.
func (d *Driver) NodeKey(state []uint32, id protocols.NodeID) uint32 { return state[id-1] }

// DescribeNode returns what a picture shows of a node.
func (d *Driver) DescribeNode(state []uint32, id protocols.NodeID) display.Node {
	c := d.model.nodeOf(state[id-1])
	d.world.Nodes[id-1] = sim.Machine{ID: id, Up: c.Up, Node: c.Node, Disk: c.Disk, DiskOf: id}
	return d.model.narrator.DescribeNode(d.world, id)
}
