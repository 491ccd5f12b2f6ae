package sim

import (
	"quorumlab/network"
	"quorumlab/protocols"
)

// Choices returns every enabled choice once, in an order that depends only on the state:
// links, connections, nodes, clients, calls. Apply accepts each of them, and rejects any
// choice that differs from these in a field that its kind uses (a Break is listed from the
// lower node to the higher). The caller decides which disturbances may happen, and how
// often: all possible ones are listed, so a link with many packets in flight, or a disk
// with many unforced writes, yields many.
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
		if w.moves(&w.Calls[i]) {
			choices = append(choices, Choice{Kind: Arrive, ID: w.Calls[i].ID})
		}
		if w.Calls[i].Answered || !w.Calls[i].Waiting {
			choices = append(choices, Choice{Kind: Lose, ID: w.Calls[i].ID})
		}
	}
	return choices
}

// addPackets adds what may happen to the packets of one link.
func (w *World) addPackets(choices []Choice, link *network.Link) []Choice {
	receiver := w.cell(link.To)
	datagram := link.Kind == protocols.Datagram
	for i, packet := range link.Queue {
		c := Choice{Node: link.From, Peer: link.To, ID: packet.ID}
		arrives := datagram || i == 0 && (link.Breaks > 0 || w.Network.Reachable(link.From, link.To))
		if arrives && !(receiver.Up && receiver.Paused) {
			choices = append(choices, c.of(Deliver))
		}
		if datagram {
			choices = append(choices, c.of(Drop), c.of(Duplicate))
		} else if i == 0 && link.Breaks > 0 && !packet.Break {
			choices = append(choices, c.of(Drop))
		}
		if !packet.Break && !packet.Corrupted {
			choices = append(choices, c.of(Corrupt))
		}
	}
	return choices
}

// of returns the choice with its kind changed.
func (c Choice) of(kind Kind) Choice {
	c.Kind = kind
	return c
}

// addBreaks adds every way in which a stream may break.
func (w *World) addBreaks(choices []Choice, a, b protocols.NodeID) []Choice {
	for there := range w.Network.InFlight(a, b) + 1 {
		for back := range w.Network.InFlight(b, a) + 1 {
			choices = append(choices, Choice{Kind: Break, Node: a, Peer: b, Keep: uint32(there), ID: uint64(back)})
		}
	}
	return choices
}

// addChoices adds what may happen to a node by itself.
func (c *Cell) addChoices(choices []Choice) []Choice {
	if !c.Up {
		return append(choices, Choice{Kind: Restart, Node: c.ID})
	}
	if c.Paused {
		choices = append(choices, Choice{Kind: Resume, Node: c.ID})
	} else {
		for i := range c.Timers {
			choices = append(choices, Choice{Kind: Fire, Node: c.ID, ID: c.Timers[i].ID})
		}
		if c.Disk.Syncing > 0 && !c.Disk.Full && !c.Disk.Failing && !c.Disk.Hung {
			choices = append(choices, Choice{Kind: Sync, Node: c.ID})
		}
		if c.Disk.Syncing > 0 {
			choices = c.addCrashes(choices, FailSync)
		}
		choices = append(choices, Choice{Kind: Pause, Node: c.ID})
	}
	return c.addCrashes(choices, Crash)
}

// addCrashes adds every way in which a node may stop.
func (c *Cell) addCrashes(choices []Choice, kind Kind) []Choice {
	for keep := range c.Disk.Unforced() + 1 {
		for id := range uint64(Torn + Unsaved + 1) {
			if choice := (Choice{Kind: kind, Node: c.ID, Keep: uint32(keep), ID: id}); c.stops(choice) {
				choices = append(choices, choice)
			}
		}
	}
	return choices
}

// stops reports whether a Crash or FailSync is enabled.
func (c *Cell) stops(choice Choice) bool {
	keep, unforced := uint64(choice.Keep), uint64(c.Disk.Unforced())
	return c.Up && keep <= unforced && choice.ID <= Torn+Unsaved &&
		(choice.ID&Torn == 0 || choice.Kind == Crash && keep < unforced) &&
		(choice.ID&Unsaved == 0 || c.Disk.Saves(int(keep))) &&
		(choice.Kind == Crash || !c.Paused && c.Disk.Syncing > 0)
}

// addChoices adds what a client may do.
func (c *Client) addChoices(choices []Choice) []Choice {
	switch {
	case c.Open:
		return append(choices, Choice{Kind: Expire, Client: c.ID, ID: c.Call})
	case c.Next < len(c.Script):
		return append(choices, Choice{Kind: Invoke, Client: c.ID})
	}
	return choices
}

// moves reports whether a call, or the answer to it, can arrive. One lost to a cut arrives
// nowhere, but that too is a step.
func (w *World) moves(call *Call) bool {
	if call.Answered {
		return true
	}
	node := w.cell(call.Node)
	held := node.Up && node.Paused && w.reaches(w.client(call.Client).Place, call.Node)
	return !call.Waiting && !held
}
