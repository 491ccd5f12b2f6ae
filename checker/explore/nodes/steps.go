package nodes

import (
	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
)

// The kinds of step that the model can take. A step is identified by its kind and three operands a,
// b and c, whose meaning each line gives.
const (
	kindDeliver         = iota // Node b receives message c from node a.
	kindDisconnect             // Node b learns that its stream from node a broke.
	kindFire                   // Timer c of node a fires.
	kindSync                   // The fsync of node a completes.
	kindCrash                  // Node a crashes, b unsynced writes survive, and the packets c are lost.
	kindRestart                // Node a restarts; b says how, such as with an empty disk.
	kindInvoke                 // Client a invokes its command with the index b.
	kindRequest                // Node b receives the request of client a.
	kindReply                  // Client a receives the reply of node b.
	kindTimeout                // Client a stops waiting for node b.
	kindLate                   // Node b receives request c of client a after its timeout.
	kindDrop                   // Datagram c from node a to node b is lost.
	kindDuplicate              // Datagram c from node a to node b is duplicated.
	kindBreak                  // The stream between the nodes a and b breaks, and c counts the packets that still arrive.
	kindCut                    // Node a is cut off from all others.
	kindHeal                   // The partition that isolates node a heals.
	kindLostToPartition        // Message c from node a to node b is lost to the partition.
	kindLostToCrash            // Message c from node a is lost because node b is down.
	kindRetry                  // Client a retries after backing off.
	kindClockTick              // The clock of node a ticks, when the nodes' clocks tick in turn.
	kindTimePasses             // One tick passes on all clocks, and that of node a runs slow unless a is 0.
	kindCount
)

// stepKind holds the attributes of one kind of model step, such as a delivery or a crash.
type stepKind struct {
	// name identifies the kind in coverage reports.
	name string
	// isRoutine is false for faults, restarts and steps in which time passes.
	isRoutine bool
}

// kinds describes each kind of step that the model checker can take, such as a delivery or a crash.
// It gives the kind's name, and says whether such steps belong to normal operation.
var kinds = [kindCount]stepKind{
	kindDeliver:         {"deliver", true},
	kindDisconnect:      {"disconnect", true},
	kindFire:            {"fire", false},
	kindSync:            {"sync", true},
	kindCrash:           {"crash", false},
	kindRestart:         {"restart", false},
	kindInvoke:          {"invoke", true},
	kindRequest:         {"request", true},
	kindReply:           {"answer", true},
	kindTimeout:         {"expire", false},
	kindLate:            {"late request", true},
	kindDrop:            {"drop", false},
	kindDuplicate:       {"duplicate", false},
	kindBreak:           {"break", false},
	kindCut:             {"cut", false},
	kindHeal:            {"heal", false},
	kindLostToPartition: {"lose to a cut", true},
	kindLostToCrash:     {"lose to a crash", true},
	kindRetry:           {"retry", false},
	kindClockTick:       {"tick", false},
	kindTimePasses:      {"time passes", false},
}

// operands returns the three arguments of the model's step that label encodes. Their meaning
// depends on the kind of step. For the delivery of a message, a is the sender, b the receiver and c
// the ID of the message.
func operands(label explore.Label) (a, b int, c uint32) {
	return int(label >> 8 & 0xff), int(label >> 16 & 0xff), uint32(label >> 24)
}

// Kinds returns the names of the kinds of step that the model can take, such as deliveries and
// crashes, indexed by explore.Label.Kind.
func (m *Model) Kinds() []string {
	var names []string
	for _, k := range kinds {
		names = append(names, k.name)
	}
	return names
}

// Action describes one step that the model checker can take, such as a delivery or a crash, in
// fields rather than as text. Callers use it to select among the possible steps.
type Action struct {
	// Kind is the step's name in Model.Kinds, such as "deliver".
	Kind string
	// Node is the node at which the step happens. For a message it is the receiver, and for a new
	// operation of a client it is the node that the client contacts first.
	Node protocols.NodeID
	// Peer is the sender of the message, or the other end of the connection that breaks.
	Peer protocols.NodeID
	// Message is the message that is delivered or lost, or nil.
	Message protocols.Message
	// Timer is the timer that fires.
	Timer protocols.Timer
	// Client is the name of the client that invokes Command.
	Client string
	// Command is the command that Client invokes, or nil.
	Command protocols.Command
	// LostPackets is the number of packets that a crashing node has sent, but that never arrive.
	LostPackets int
	// IsVariant is true for the less common forms of a fault: a crash that keeps unsynced writes, a
	// broken connection on which packets still arrive, and a restart with another disk, a damaged
	// record or a newer version.
	IsVariant bool
}

// Action decodes label, the model checker's compact encoding of a transition. The result gives the
// kind of transition, such as a delivery or a crash, and the nodes, message, timer or client
// involved.
func (m *Model) Action(label explore.Label) Action {
	a, b, c := operands(label)
	action := Action{Kind: kinds[label.Kind()].name, Node: protocols.NodeID(a)}
	switch label.Kind() {
	case kindDeliver, kindDrop, kindDuplicate, kindLostToPartition, kindLostToCrash:
		action.Peer, action.Node, action.Message = protocols.NodeID(a), protocols.NodeID(b), m.messages.At(c)
	case kindDisconnect:
		action.Peer, action.Node = protocols.NodeID(a), protocols.NodeID(b)
	case kindBreak:
		action.Peer, action.IsVariant = protocols.NodeID(b), c != 0
	case kindFire:
		action.Timer = m.timers.At(c)
	case kindCrash:
		action.IsVariant = b != 0
		for _, peer := range m.ids {
			action.LostPackets += lostPackets(c).of(peer)
		}
	case kindRestart:
		action.IsVariant = b != restartIntact
	case kindInvoke:
		client := &m.config.Clients[a]
		if action.Client, action.Node = client.Name, client.Contacts[0]; a != m.operator {
			action.Command = client.Commands[b]
		}
	case kindRequest, kindReply, kindTimeout, kindLate, kindRetry:
		action.Client, action.Node = m.config.Clients[a].Name, protocols.NodeID(b)
	}
	return action
}

// OnlyRemovesMessage reports whether the step that label identifies, taken in state, does nothing
// but take a message out of the network. That is so if the message is dropped, or if its receiver
// ignores it.
func (m *Model) OnlyRemovesMessage(state []uint32, label explore.Label) bool {
	if label.Kind() != kindDeliver {
		return label.Kind() == kindDrop
	}
	sender, receiver, message := operands(label)
	o := m.transitionOf(state[receiver-1], inputEvent{Kind: inputMessage, Peer: protocols.NodeID(sender), Message: message})
	return o.node == state[receiver-1] && o.isSilent()
}

// Actor returns the number of the process that takes the step that label identifies. The nodes are
// numbered from 0, the clients follow, and the last number stands for the environment, which causes
// faults.
func (m *Model) Actor(label explore.Label) int {
	a, b, _ := operands(label)
	switch label.Kind() {
	case kindDeliver, kindDisconnect, kindRequest, kindLate:
		return b - 1
	case kindFire, kindSync, kindRestart:
		return a - 1
	case kindInvoke, kindReply, kindTimeout:
		return m.nodeCount + a
	}
	return m.nodeCount + len(m.config.Clients)
}

// DescribeStep describes a step of the model, given by its packed identifier, for the user. Two
// steps that are possible in the same state have different descriptions.
func (m *Model) DescribeStep(label explore.Label) i18n.Message {
	a, b, c := operands(label)
	node, peer := m.setup.Name(protocols.NodeID(a)), m.setup.Name(protocols.NodeID(b))
	switch label.Kind() {
	case kindDeliver:
		return i18n.New("model.step.deliver", "From", node, "To", peer, "Message", m.formatMessage(c))
	case kindDrop:
		return i18n.New("model.step.drop", "From", node, "To", peer, "Message", m.formatMessage(c))
	case kindDuplicate:
		return i18n.New("model.step.duplicate", "From", node, "To", peer, "Message", m.formatMessage(c))
	case kindLostToPartition:
		return i18n.New("model.step.lost-to-partition", "From", node, "To", peer, "Message", m.formatMessage(c))
	case kindLostToCrash:
		return i18n.New("model.step.lost-to-crash", "From", node, "To", peer, "Message", m.formatMessage(c))
	case kindDisconnect:
		return i18n.New("model.step.disconnect", "Node", peer, "Peer", node)
	case kindBreak:
		return i18n.New("model.step.break", "Node", node, "Peer", peer, "Forward", c&0xff, "Back", c>>8)
	case kindFire:
		return i18n.New("model.step.fire", "Node", node, "Timer", display.Timer(m.timers.At(c)))
	case kindSync:
		return i18n.New("model.step.fsync", "Node", node)
	case kindCrash:
		crash := i18n.New("model.step.crash-keeping", "Node", node, "Count", b&^snapshotLost)
		if b&snapshotLost != 0 {
			crash = i18n.Clauses(crash, i18n.New("model.step.snapshot-lost"))
		}
		return i18n.Clauses(crash, m.describeLostPackets(lostPackets(c)))
	case kindRestart:
		if b >= restartDamaged {
			return i18n.New("model.step.restart.damaged", "Node", node, "Position", 1+b-restartDamaged)
		}
		variants := [...]string{restartIntact: "intact", restartEmptyDisk: "empty-disk", restartOlderDisk: "older-disk", restartUpgraded: "upgraded"}
		return i18n.New("model.step.restart."+variants[b], "Node", node)
	case kindCut:
		return i18n.New("model.step.isolate", "Node", node)
	case kindHeal:
		return i18n.New("model.step.heal", "Node", node)
	case kindClockTick:
		return i18n.New("model.step.clock-ticks", "Node", node)
	case kindTimePasses:
		if a == 0 {
			return i18n.New("model.step.time-passes", "Tick", m.config.Tick)
		}
		return i18n.New("model.step.time-passes-skewed", "Tick", m.config.Tick, "Node", node, "Slow", m.config.slowTick().String())
	}
	return m.describeClientStep(label)
}

// describeClientStep describes, for the user, a step that concerns a client, such as an invocation,
// a reply or a timeout.
func (m *Model) describeClientStep(label explore.Label) i18n.Message {
	a, b, c := operands(label)
	client, node := &m.config.Clients[a], m.setup.Name(protocols.NodeID(b))
	switch label.Kind() {
	case kindRequest:
		return i18n.New("model.step.request", "Client", client.Name, "Node", node)
	case kindReply:
		return i18n.New("model.step.reply", "Client", client.Name, "Node", node)
	case kindTimeout:
		return i18n.New("model.step.timeout", "Client", client.Name, "Node", node)
	case kindLate:
		return i18n.New("model.step.late-request", "Client", client.Name, "Node", node, "Request", client.requestNumber(int(c)))
	case kindRetry:
		return i18n.New("model.step.retry", "Client", client.Name)
	}
	if a == m.operator {
		return i18n.New("model.step.reconfigure", "Members", m.listNames(membersOf(uint8(c))))
	}
	return i18n.New("model.step.invoke", "Client", client.Name, "Command", m.narrator.Value(client.Commands[b]))
}

// describeLostPackets tells the user which packets in flight are lost when a node crashes. It
// returns the zero Message if none are.
func (m *Model) describeLostPackets(lost lostPackets) i18n.Message {
	var parts []i18n.Message
	for _, peer := range m.ids {
		if n := lost.of(peer); n > 0 {
			parts = append(parts, i18n.New("model.step.packets-lost", "Count", n, "Peer", m.name(peer)))
		}
	}
	return i18n.Clauses(parts...)
}

// formatMessage returns the type and the fields of the message with the given ID as text.
func (m *Model) formatMessage(message uint32) string { return m.narrator.Value(m.messages.At(message)) }

// listNames returns the names of the given nodes, separated by commas.
func (m *Model) listNames(ids []protocols.NodeID) i18n.Message {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = m.name(id)
	}
	return i18n.List(names...)
}
