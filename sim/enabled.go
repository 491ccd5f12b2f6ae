package sim

import (
	"quorumlab/network"
	"quorumlab/protocols"
)

// Choices returns every event that can happen next in the simulated system, each once. The order
// depends only on the state: first the events of links, then those of connections, nodes, clients
// and client requests. The breaking of a connection is listed with the lower node ID first.
//
// The list includes every possible fault, so it is long if many packets are in flight or many
// writes are unsynced. The caller decides which faults to allow. Trickle is left out, because only time gives it a meaning.
func (w *World) Choices() []Choice {
	var choices []Choice
	for i := range w.Network.Links {
		if link := &w.Network.Links[i]; link.From != link.To {
			choices = w.addPackets(choices, link)
		}
	}
	for _, connection := range w.Network.Connections {
		if connection.Established {
			choices = w.addBreaks(choices, connection.A, connection.B)
		}
	}
	for i := range w.Nodes {
		choices = w.Nodes[i].addChoices(choices)
	}
	for i := range w.Clients {
		choices = w.Clients[i].addChoices(choices)
	}
	for i := range w.Calls {
		if w.canArrive(&w.Calls[i]) {
			choices = append(choices, Choice{Kind: Arrive, ID: w.Calls[i].ID})
		}
		if w.Calls[i].Answered || !w.Calls[i].Waiting {
			choices = append(choices, Choice{Kind: Lose, ID: w.Calls[i].ID})
		}
	}
	return choices
}

// addPackets appends to choices everything that can happen next to the packets in flight on one
// link: delivery, loss, duplication and corruption.
func (w *World) addPackets(choices []Choice, link *network.Link) []Choice {
	receiver := w.machine(link.To)
	datagram := link.Kind == protocols.Datagram
	for i, packet := range link.Queue {
		c := Choice{Node: link.From, Peer: link.To, ID: packet.ID}
		arrives := datagram || i == 0 && (link.Breaks > 0 || w.Network.Reachable(link.From, link.To))
		if arrives && !(receiver.Up && receiver.Paused) {
			choices = append(choices, c.withKind(Deliver))
		}
		if datagram {
			choices = append(choices, c.withKind(Drop), c.withKind(Duplicate))
		} else if i == 0 && link.Breaks > 0 && !packet.Break {
			choices = append(choices, c.withKind(Drop))
		}
		if !packet.Break && !packet.Corrupted {
			choices = append(choices, c.withKind(Corrupt))
		}
	}
	return choices
}

// withKind returns a copy of the simulated event c with another kind, for example the loss of a
// packet in place of its delivery.
func (c Choice) withKind(kind Kind) Choice {
	c.Kind = kind
	return c
}

// addBreaks appends to choices every way in which the connection between nodes a and b can break.
// The ways differ in how many of the messages in flight still arrive in each direction.
func (w *World) addBreaks(choices []Choice, a, b protocols.NodeID) []Choice {
	for there := range w.Network.InFlight(a, b) + 1 {
		for back := range w.Network.InFlight(b, a) + 1 {
			choices = append(choices, Choice{Kind: Break, Node: a, Peer: b, Keep: uint32(there), ID: uint64(back)})
		}
	}
	return choices
}

// addChoices appends to choices the events that can happen next and involve only this node: timers,
// fsyncs, pauses, crashes and a restart.
func (m *Machine) addChoices(choices []Choice) []Choice {
	if !m.Up {
		return append(choices, Choice{Kind: Restart, Node: m.ID})
	}
	if m.Paused {
		choices = append(choices, Choice{Kind: Resume, Node: m.ID})
	} else {
		for i := range m.Timers {
			choices = append(choices, Choice{Kind: Fire, Node: m.ID, ID: m.Timers[i].ID})
		}
		if m.Disk.Syncing > 0 && !m.Disk.Full && !m.Disk.Failing && !m.Disk.Hung {
			choices = append(choices, Choice{Kind: Sync, Node: m.ID})
		}
		if m.Disk.Syncing > 0 {
			choices = m.addCrashes(choices, FailSync)
		}
		choices = append(choices, Choice{Kind: Pause, Node: m.ID})
	}
	return m.addCrashes(choices, Crash)
}

// addCrashes appends to choices every way in which this node can crash. The ways differ in which
// unsynced writes reach the disk. kind is Crash, or FailSync for a failed fsync, which also stops
// the node.
func (m *Machine) addCrashes(choices []Choice, kind Kind) []Choice {
	for keep := range m.Disk.Unsynced() + 1 {
		for id := range uint64(Torn + SnapshotLost + 1) {
			if choice := (Choice{Kind: kind, Node: m.ID, Keep: uint32(keep), ID: id}); m.canStop(choice) {
				choices = append(choices, choice)
			}
		}
	}
	return choices
}

// canStop reports whether choice, a crash or a failed fsync, can happen to this node now. The node
// must be up, and choice must fit its disk: for example, choice cannot keep three unsynced writes
// if the disk has only two.
func (m *Machine) canStop(choice Choice) bool {
	if choice.Kind == Crash && choice.ID >= PowerLost {
		return m.Files() != nil
	}
	keep, unsynced := uint64(choice.Keep), uint64(m.Disk.Unsynced())
	return m.Up && keep <= unsynced && choice.ID <= Torn+SnapshotLost &&
		(choice.ID&Torn == 0 || choice.Kind == Crash && keep < unsynced) &&
		(choice.ID&SnapshotLost == 0 || m.Disk.SavesSnapshot(int(keep))) &&
		(choice.Kind == Crash || !m.Paused && m.Disk.Syncing > 0)
}

// addChoices appends to choices what can happen next to the client: its request in flight times out
// or, if it has none, it starts its next operation.
func (c *Client) addChoices(choices []Choice) []Choice {
	switch {
	case c.Open:
		return append(choices, Choice{Kind: Expire, Client: c.ID, ID: c.Call})
	case c.Next < len(c.Script):
		return append(choices, Choice{Kind: Invoke, Client: c.ID})
	}
	return choices
}

// canArrive reports whether a client's request, or the reply to it, is in flight and can be
// delivered now. A request to a paused node cannot. Partitions are ignored here: a delivery across
// one can be attempted, and loses the message.
func (w *World) canArrive(call *Call) bool {
	if call.Answered {
		return true
	}
	node := w.machine(call.Node)
	held := node.Up && node.Paused && w.reaches(w.client(call.Client).Place, call.Node)
	return !call.Waiting && !held
}
