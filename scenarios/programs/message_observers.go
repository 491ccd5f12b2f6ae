package programs

import (
	"quorumlab/protocols"
	"quorumlab/protocols/external"
	"quorumlab/protocols/support/maelstrom"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
)

// This file has the observers that show a user what became of the messages of an external program.

// messageReporter passes what happens to each message on to runner.Options.OnMessage. The programs' nodes
// report what they write and read. The reporter adds what only the simulator sees: the losses, and
// the messages that services and the clients of other nodes send and receive.
type messageReporter struct {
	onMessage func(*maelstrom.Event)
	// simulator is nil until the cluster has been created, which may include the programs' startup.
	simulator *sim.Simulator
	// inFlight holds the messages on the network, by the IDs of their packets.
	inFlight map[uint64]maelstrom.Message
}

// newMessageReporter returns a reporter to which the programs report their messages. It returns nil
// if the options do not ask for messages.
func newMessageReporter(programs *external.Cluster, options runner.Options) *messageReporter {
	if options.OnMessage == nil {
		return nil
	}
	r := &messageReporter{onMessage: options.OnMessage, inFlight: map[uint64]maelstrom.Message{}}
	programs.OnMessage = r.report
	return r
}

// report reports an event at the current time.
func (r *messageReporter) report(kind maelstrom.EventKind, m maelstrom.Message) {
	event := maelstrom.Event{Kind: kind, Message: m}
	if r.simulator != nil {
		event.Time = r.simulator.World.Now
	}
	r.onMessage(&event)
}

// Observe implements sim.Observer.
func (r *messageReporter) Observe(w *sim.World, step *sim.Step) {
	if c := &step.Choice; c.Kind == sim.Deliver || c.Kind == sim.Drop {
		switch m, isKnown := r.inFlight[c.ID]; {
		case !isKnown:
		case step.Node == 0:
			r.report(maelstrom.Dropped, m)
		case maelstrom.IsService(m.Dest) || maelstrom.ClientNumber(m.Dest) >= 0:
			r.report(maelstrom.Received, m)
		}
		delete(r.inFlight, c.ID)
	}
	for _, packet := range step.Sent {
		link := w.Network.Link(packet.From, packet.To)
		at, found := link.Index(packet.ID)
		if !found {
			continue
		}
		if m, is := link.Queue[at].Message.(maelstrom.Message); is {
			r.inFlight[packet.ID] = m
			if step.Node != 0 && maelstrom.IsService(m.Src) {
				r.report(maelstrom.Sent, m)
			}
		}
	}
}

// clientRequest identifies a request by its client and its msg_id.
type clientRequest struct {
	client protocols.ClientID
	id     uint64
}

// ignoredReplyCounter finds the requests that time out although a message has reached their client.
type ignoredReplyCounter struct {
	found maelstrom.IgnoredReplies
	// ignored holds the first message that a client has ignored during its current request.
	ignored map[protocols.ClientID]maelstrom.IgnoredReply
	// request holds the msg_id of each client's latest request that has reached a node.
	request map[protocols.ClientID]uint64
	// timedOut holds the requests that have timed out. A late reply to one of them is no mistake.
	timedOut map[clientRequest]bool
}

// newIgnoredReplyCounter returns a counter for a run that has not begun.
func newIgnoredReplyCounter() *ignoredReplyCounter {
	return &ignoredReplyCounter{
		ignored: map[protocols.ClientID]maelstrom.IgnoredReply{}, request: map[protocols.ClientID]uint64{}, timedOut: map[clientRequest]bool{},
	}
}

// Observe implements sim.Observer.
func (c *ignoredReplyCounter) Observe(_ *sim.World, step *sim.Step) {
	for _, effect := range step.Effects {
		note, _ := effect.(protocols.Note)
		if reply, is := note.Value.(maelstrom.IgnoredReply); is {
			client := protocols.ClientID(maelstrom.ClientNumber(reply.Message.Dest))
			if _, has := c.ignored[client]; !has && !c.timedOut[clientRequest{client, reply.InReplyTo}] {
				c.ignored[client] = reply
			}
		}
	}
	if e, is := step.Event.(protocols.Requested); is {
		c.request[e.Client] = e.Request
	}
	client := step.Client.Client
	if step.Client.Invoked {
		delete(c.ignored, client)
	}
	if !step.Client.Returned || step.Client.Reason != sim.TimedOut {
		return
	}
	if reply, has := c.ignored[client]; has {
		if c.found.Timeouts++; c.found.Timeouts == 1 {
			c.found.First = reply
		}
	}
	c.timedOut[clientRequest{client, c.request[client]}] = true
}
