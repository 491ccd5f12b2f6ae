package recipes

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Ask is an application's request to a node of the service, as a message.
type Ask protocols.Requested

// Answer is the reply, as a message.
type Answer protocols.Reply

// Desk is a node of the service that takes applications' requests.
type Desk struct {
	Service protocols.Node
	// Servers is how many nodes the service has: the first ones.
	Servers protocols.NodeID
	// Askers maps each client to its application.
	Askers map[protocols.ClientID]protocols.NodeID
}

// Unwrap returns the node of the service.
func (d *Desk) Unwrap() protocols.Node { return d.Service }

// Step implements protocols.Node.
func (d *Desk) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Received:
		if ask, ok := e.Message.(Ask); ok {
			put(&d.Askers, ask.Client, e.From)
			event = protocols.Requested(ask)
		}
	case protocols.Disconnected:
		if e.Peer > d.Servers {
			return
		}
	}
	first := len(*out)
	d.Service.Step(now, event, out)
	for i, effect := range (*out)[first:] {
		if reply, ok := effect.(protocols.Reply); ok && d.Askers[reply.Client] != 0 {
			(*out)[first+i] = protocols.Send{To: d.Askers[reply.Client], Message: Answer(reply)}
		}
	}
}

// Caller sends an application's requests: one command at a time, trying the service's nodes
// in turn until one answers.
type Caller struct {
	Self    protocols.NodeID
	Servers []protocols.NodeID
	// Patience is how long it waits for one node.
	Patience time.Duration

	// Life numbers the lives of the application. It is on the disk before anything is asked.
	Life  uint32
	Ready bool
	// Request is the number of the last Command; Open says whether its answer is pending.
	Request uint64
	Open    bool
	Command protocols.Command
	// Asked is the index in Servers of the node asked last.
	Asked int

	// Znodes is a zookeeper.Client if the service is the coordination service: it keeps the keys in
	// znodes, and has a session instead of lives. Now is the time of its last input.
	Znodes protocols.Node
	Now    time.Duration
}

// Lives is what an application has on its disk.
type Lives struct{ Count uint32 }

var timerAgain = protocols.Timer{Name: "ask again"}

// Step takes an event. It reports whether that makes the caller ready for another command, and
// then returns the last one's result: nil when the application has just booted.
func (c *Caller) Step(now time.Duration, event protocols.Event, out *protocols.Effects) (result protocols.Result, ready bool) {
	if fired, ok := event.(protocols.TimerFired); ok && fired.Timer == timerAgain && c.Open {
		c.send(out)
		return nil, false
	}
	if c.Znodes != nil {
		return c.relay(now, event, out)
	}
	switch e := event.(type) {
	case protocols.Recovered:
		c.boot(&e.Disk, out)
	case protocols.Persisted:
		ready, c.Ready = !c.Ready, true
	case protocols.Received:
		answer, ok := e.Message.(Answer)
		if answer.Refusal == protocols.Unsupported { // asking again would not help
			out.CancelTimer(timerAgain)
			out.Note(protocols.Note{Kind: protocols.Halted, Text: "its service does not support the operations that it needs"})
		}
		if ok && c.Open && answer.Client == c.client() && answer.Request == c.Request && answer.Refusal == "" {
			c.Open = false
			out.CancelTimer(timerAgain)
			return answer.Result, true
		} // after a refusal it asks again, as if there had been no answer
	}
	return nil, ready
}

// relay passes an event to the coordination service's client, and uses its reply as the answer.
func (c *Caller) relay(now time.Duration, event protocols.Event, out *protocols.Effects) (result protocols.Result, ready bool) {
	c.Now = now
	ready, c.Ready = !c.Ready, true
	first := len(*out)
	c.Znodes.Step(now, event, out)
	for i := first; i < len(*out); i++ {
		reply, ok := (*out)[i].(protocols.Reply)
		if !ok {
			continue
		}
		*out = slices.Delete(*out, i, i+1)
		if c.Open && reply.Request == c.Request && reply.Refusal == "" {
			c.Open = false
			out.CancelTimer(timerAgain)
			return reply.Result, true
		}
		i--
	}
	return nil, ready
}

// boot begins a life. Another disk knows nothing of the earlier ones, so it begins far above them.
func (c *Caller) boot(disk *protocols.Disk, out *protocols.Effects) {
	lives, known := disk.Meta.(Lives)
	if !known {
		lives.Count = uint32(disk.Serial) << 10
	}
	lives.Count++
	c.Life = lives.Count
	out.Persist(1, protocols.SetMeta{Meta: lives})
}

// client is the application's ID at the service. Later lives have higher numbers, above
// those of all users' clients.
func (c *Caller) client() protocols.ClientID {
	return protocols.ClientID(c.Life)*(protocols.MaxClientID+1) + protocols.ClientID(c.Self)
}

// Ask asks the service for something. The caller must be ready.
func (c *Caller) Ask(command protocols.Command, out *protocols.Effects) {
	c.Request++
	c.Open, c.Command = true, command
	c.send(out)
}

func (c *Caller) send(out *protocols.Effects) {
	out.SetTimer(timerAgain, c.Patience, c.Patience)
	if c.Znodes != nil {
		c.Znodes.Step(c.Now, protocols.Requested{Client: 1, Request: c.Request, Command: c.Command}, out)
		return
	}
	c.Asked = (c.Asked + 1) % len(c.Servers)
	out.Send(c.Servers[c.Asked], Ask{c.client(), c.Request, c.Command})
}

// Free reports whether it can ask.
func (c *Caller) Free() bool { return c.Ready && !c.Open }
