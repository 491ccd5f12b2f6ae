package sim

import (
	"fmt"
	"slices"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/support/box"
)

// deliver passes the packet that c names to the receiving node. If the link is cut, a packet on a
// UDP-like link is lost, whereas a TCP-like link keeps it until the link heals. A UDP-like packet
// is also lost if the receiver is down.
func (w *World) deliver(c *Choice, step *Step) {
	receiver := w.machine(c.Peer)
	if receiver.Up && receiver.Paused {
		return
	}
	if message, ok := w.Network.DeliverOldest(c.Node, c.Peer, c.ID); ok {
		step.Done = true
		w.handle(receiver, box.New(&w.events.received, protocols.Received{From: c.Node, Message: message}), step)
		return
	}
	delivery := w.Network.Deliver(c.Node, c.Peer, c.ID)
	step.Done = delivery.Outcome != network.Absent && delivery.Outcome != network.Held
	switch delivery.Outcome {
	case network.Delivered:
		w.handle(receiver, box.New(&w.events.received, protocols.Received{From: c.Node, Message: delivery.Packet.Message}), step)
	case network.Broken:
		w.handle(receiver, protocols.Disconnected{Peer: c.Node}, step)
	case network.Dropped, network.Discarded:
		step.Lost = 1
		recordMarkers(delivery.Markers, step)
	}
}

// applyNetworkFault carries out the network fault that c describes: it drops, duplicates or
// corrupts a packet in flight, or breaks a connection. It records what happened in step.
func (w *World) applyNetworkFault(c Choice, step *Step) {
	switch c.Kind {
	case Drop:
		if w.Network.Drop(c.Node, c.Peer, c.ID) {
			step.Done, step.Lost = true, 1
		}
	case Duplicate:
		if id := w.Network.Duplicate(c.Node, c.Peer, c.ID); id != 0 {
			step.Done = true
			step.Sent = append(step.Sent, PacketRef{From: c.Node, To: c.Peer, ID: id})
		}
	case Corrupt:
		link := w.Network.Link(c.Node, c.Peer)
		at, found := link.Index(c.ID)
		step.Done = found && !link.Queue[at].Corrupted && w.Network.Corrupt(c.Node, c.Peer, c.ID)
	case Break:
		w.breakStream(c, step)
	}
}

// breakStream breaks the TCP-like connection between c.Node and c.Peer, if it is established. Some
// packets in flight may still arrive: c.Keep of those to c.Peer, and c.ID of those to c.Node. For
// this kind of event, c.ID is reused as a count.
func (w *World) breakStream(c Choice, step *Step) {
	if w.Network.Kind != protocols.Stream || !w.Network.Connection(c.Node, c.Peer).Established {
		return
	}
	there, back := w.Network.InFlight(c.Node, c.Peer), w.Network.InFlight(c.Peer, c.Node)
	if uint64(c.Keep) > uint64(there) || c.ID > uint64(back) {
		return
	}
	step.Done = true
	recordMarkers(w.Network.Break(c.Node, c.Peer, int(c.Keep), int(c.ID)), step)
}

// fire fires the timer that c names, and lets its node handle the event. It does nothing if the
// timer is no longer set, or the node is down or paused.
func (w *World) fire(c *Choice, step *Step) {
	machine := w.machine(c.Node)
	at := machine.timerIndex(c.ID)
	if at < 0 || !machine.Up || machine.Paused {
		return
	}
	timer := machine.Timers[at].Timer
	machine.Timers = slices.Delete(machine.Timers, at, at+1)
	step.Done = true
	w.handle(machine, box.New(&w.events.fired, protocols.TimerFired{Timer: timer}), step)
}

// timerIndex returns the index in m.Timers of the timer with the given ID, or -1 if that timer has
// fired, has been cancelled or has been set again.
func (m *Machine) timerIndex(id uint64) int {
	for i := range m.Timers {
		if m.Timers[i].ID == id {
			return i
		}
	}
	return -1
}

// sync completes the fsync in progress at c.Node, tells the node, and starts the next fsync if more
// writes are waiting. It does nothing if the node is down or paused, or its disk is faulty.
func (w *World) sync(c *Choice, step *Step) {
	machine := w.machine(c.Node)
	if !machine.Up || machine.Paused || machine.Disk.Syncing == 0 || machine.Disk.Full || machine.Disk.Failing || machine.Disk.Hung {
		return
	}
	step.Done = true
	mark := machine.Disk.CompleteSync()
	step.Syncing = machine.Disk.StartSync()
	w.handle(machine, box.New(&w.events.persisted, protocols.Persisted{Mark: mark}), step)
}

// crash stops the node that c names. Messages that the node has sent may still arrive. Messages on
// their way to it over TCP-like links are lost, and the connections of its clients break.
func (w *World) crash(c Choice, step *Step) {
	machine := w.machine(c.Node)
	if !machine.canStop(c) {
		return
	}
	step.Done = true
	switch node := machine.Files(); {
	case node == nil:
		machine.Disk.Crash(int(c.Keep), c.ID&SnapshotLost == 0)
	case c.Kind == FailSync:
		w.handle(machine, protocols.SyncFailed{Mark: machine.Disk.syncingMark(), Full: machine.Disk.Full}, step)
		return
	default:
		machine.Disk.crashFiles(node, c)
	}
	step.Stopped = c.Node
	machine.Up, machine.Paused, machine.Node, machine.Timers = false, false, nil, nil
	recordMarkers(w.Network.Crash(c.Node, keepAll), step)
	for i := range w.Calls {
		call := &w.Calls[i]
		if call.Node == c.Node && call.Waiting && !call.Answered {
			call.Answered, call.Broken, call.Refusal = true, true, Crashed
			step.Calls = append(step.Calls, call.ID)
		}
	}
}

// restart starts c.Node from its disk. Like a real server, the node refuses to start if the disk
// belongs to another node, or if a fault has changed its configuration to one that conflicts with
// the cluster's.
func (w *World) restart(c Choice, step *Step) {
	machine := w.machine(c.Node)
	if machine.Up {
		return
	}
	if machine.DiskOf != machine.ID {
		step.Done, step.Stopped, step.Refusal = true, c.Node, "its disk is another node's"
		return
	}
	node, err := w.setup.NewNode(c.Node, w.edits[c.Node])
	if err != nil {
		step.Done, step.Stopped, step.Refusal = true, c.Node, err.Error()
		return
	}
	step.Done = true
	w.Network.Restart(c.Node)
	machine.Up, machine.Node, machine.Newer = true, node, w.edits[c.Node].Newer
	w.preempt(machine)
	w.handle(machine, protocols.Recovered{Disk: machine.Disk.Image()}, step)
}

// handle passes an event to the node that runs on the given simulated machine. It then carries out
// the actions that the node asks for, such as sending messages, setting timers and writing to disk.
func (w *World) handle(machine *Machine, event protocols.Event, step *Step) {
	step.Node, step.Event, step.Clock = machine.ID, event, machine.Clock.Read(w.Now)
	w.setup.Protocol.Lab.Step(machine.ID, machine.Node, step.Clock, event, &step.Effects)
	effects := step.Effects
	if machine.Newer {
		effects = w.setup.FromNewer(event, effects)
	}
	for _, effect := range effects {
		switch e := effect.(type) {
		case protocols.Send:
			w.send(machine.ID, e, step)
		case protocols.SetTimer:
			w.setTimer(machine, e, step)
		case protocols.CancelTimer:
			machine.Timers = slices.DeleteFunc(machine.Timers, func(t PendingTimer) bool { return t.Timer == e.Timer })
		case protocols.Persist:
			machine.Disk.Pending = append(machine.Disk.Pending, e)
			step.Syncing = machine.Disk.StartSync() || step.Syncing
		case protocols.Reply:
			w.reply(machine.ID, e, step)
		case protocols.Note:
		}
	}
}

// FromNewer makes a node's messages look as if a newer version of the program had sent them, as in
// a rolling upgrade. Its arguments are an event and the node's output for that event. It returns a
// copy of the output in which each message was encoded with an extra field and decoded again. If
// the event is a boot or a timer, each message is also followed by a message of an unknown type.
// FromNewer panics if a message cannot be decoded.
func (s *Setup) FromNewer(event protocols.Event, effects protocols.Effects) (newer protocols.Effects) {
	for _, effect := range effects {
		e, sends := effect.(protocols.Send)
		if !sends {
			newer = append(newer, effect)
			continue
		}
		message, err := s.Codec.FromNewer(e.Message)
		if err != nil {
			panic(protocols.ContractError("an older version cannot read a message with one more field: " + err.Error()))
		}
		newer = append(newer, protocols.Send{To: e.To, Message: message})
		switch event.(type) {
		case protocols.Recovered, protocols.TimerFired:
			newer = append(newer, protocols.Send{To: e.To, Message: protocols.UnknownMessage{}})
		}
	}
	return newer
}

// send puts a node's outgoing message on the simulated link to its receiver. It records in step
// whether the message is in flight or lost.
func (w *World) send(from protocols.NodeID, e protocols.Send, step *Step) {
	if e.To == from || int(e.To-1) >= len(w.Nodes) {
		panic(e.CheckAddress(from, len(w.Nodes)))
	}
	sent := w.Network.Send(from, e.To, e.Message, w.Now)
	switch {
	case sent.Packet != 0:
		step.Sent = append(step.Sent, PacketRef{From: from, To: e.To, ID: sent.Packet})
	case sent.Marker != 0:
		step.Lost++
		step.Sent = append(step.Sent, PacketRef{From: e.To, To: from, ID: sent.Marker, Marker: true})
	default:
		step.Lost++
	}
}

// setTimer starts a node's timer, replacing any earlier setting of the same timer. It appends the
// timer to step.TimersSet, so that the simulator schedules its firing. It panics if e.Min and e.Max
// are not a valid range of delays.
func (w *World) setTimer(machine *Machine, e protocols.SetTimer, step *Step) {
	if e.Min < 0 || e.Max < e.Min {
		panic(fmt.Sprintf("sim: timer %q has the invalid range %v to %v", e.Timer.Name, e.Min, e.Max))
	}
	w.Timers++
	pending := PendingTimer{
		Node: machine.ID, ID: w.Timers, Timer: e.Timer,
		Min: e.Min, Max: e.Max, Set: step.Clock,
	}
	step.TimersSet = append(step.TimersSet, pending)
	for i := range machine.Timers {
		if machine.Timers[i].Timer == e.Timer {
			machine.Timers[i] = pending
			return
		}
	}
	machine.Timers = append(machine.Timers, pending)
}

// recordMarkers appends markers to step.Sent, so that the simulator schedules their delivery. A
// marker is a pseudo-packet that tells its receiver that the connection has broken.
func recordMarkers(markers []network.Marker, step *Step) {
	for _, m := range markers {
		step.Sent = append(step.Sent, PacketRef{From: m.From, To: m.To, ID: m.ID, Marker: true})
	}
}

// keepAll is a callback for Network.Crash, which asks how many of a crashed node's messages in
// flight to a peer still arrive. It answers "all of them". That is right if only the node's process
// has died, because the messages have already left its machine.
func keepAll(_ protocols.NodeID, inFlight int) int { return inFlight }
