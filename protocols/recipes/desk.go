package recipes

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// ServiceRequest is an application's request to a node of the service, as a message.
type ServiceRequest protocols.Requested

// ServiceResponse is the reply, as a message.
type ServiceResponse protocols.Reply

// Gateway is a node of the service that takes applications' requests.
type Gateway struct {
	Service protocols.Node
	// Servers is how many nodes the service has: the first ones.
	Servers protocols.NodeID
	// Applications maps each client to its application.
	Applications map[protocols.ClientID]protocols.NodeID
}

// Unwrap returns the node of the service.
func (d *Gateway) Unwrap() protocols.Node { return d.Service }

// Step implements protocols.Node.
func (d *Gateway) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Received:
		if ask, ok := e.Message.(ServiceRequest); ok {
			put(&d.Applications, ask.Client, e.From)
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
		if reply, ok := effect.(protocols.Reply); ok && d.Applications[reply.Client] != 0 {
			(*out)[first+i] = protocols.Send{To: d.Applications[reply.Client], Message: ServiceResponse(reply)}
		}
	}
}

// ServiceClient sends an application's requests: one command at a time, trying the service's nodes
// in turn until one answers.
type ServiceClient struct {
	Self    protocols.NodeID
	Servers []protocols.NodeID
	// Timeout is how long it waits for one node.
	Timeout time.Duration

	// Incarnation numbers the lives of the application. It is on the disk before anything is asked.
	Incarnation uint32
	Ready       bool
	// Request is the number of the last Command; Open says whether its answer is pending.
	Request  uint64
	InFlight bool
	Command  protocols.Command
	// ServerIndex is the index in Servers of the node asked last.
	ServerIndex int

	// ZooKeeper is a zookeeper.Client if the service is the coordination service: it keeps the keys in
	// znodes, and has a session instead of lives. Now is the time of its last input.
	ZooKeeper protocols.Node
	Now       time.Duration
}

// IncarnationRecord is what an application has on its disk.
type IncarnationRecord struct{ Count uint32 }

var timerRetry = protocols.Timer{Name: "retry"}

// Step takes an event. It reports whether that makes the caller ready for another command, and
// then returns the last one's result: nil when the application has just booted.
func (c *ServiceClient) Step(now time.Duration, event protocols.Event, out *protocols.Effects) (result protocols.Result, ready bool) {
	if fired, ok := event.(protocols.TimerFired); ok && fired.Timer == timerRetry && c.InFlight {
		c.send(out)
		return nil, false
	}
	if c.ZooKeeper != nil {
		return c.stepZooKeeper(now, event, out)
	}
	switch e := event.(type) {
	case protocols.Recovered:
		c.boot(&e.Disk, out)
	case protocols.Persisted:
		ready, c.Ready = !c.Ready, true
	case protocols.Received:
		answer, ok := e.Message.(ServiceResponse)
		if answer.Refusal == protocols.Unsupported { // asking again would not help
			out.CancelTimer(timerRetry)
			out.Note(protocols.Note{Kind: protocols.Halted, Text: "the service does not support the operations that the application needs"})
		}
		if ok && c.InFlight && answer.Client == c.clientID() && answer.Request == c.Request && answer.Refusal == "" {
			c.InFlight = false
			out.CancelTimer(timerRetry)
			return answer.Result, true
		} // after a refusal it asks again, as if there had been no answer
	}
	return nil, ready
}

// stepZooKeeper passes an event to the coordination service's client, and uses its reply as the answer.
func (c *ServiceClient) stepZooKeeper(now time.Duration, event protocols.Event, out *protocols.Effects) (result protocols.Result, ready bool) {
	c.Now = now
	ready, c.Ready = !c.Ready, true
	first := len(*out)
	c.ZooKeeper.Step(now, event, out)
	for i := first; i < len(*out); i++ {
		reply, ok := (*out)[i].(protocols.Reply)
		if !ok {
			continue
		}
		*out = slices.Delete(*out, i, i+1)
		if c.InFlight && reply.Request == c.Request && reply.Refusal == "" {
			c.InFlight = false
			out.CancelTimer(timerRetry)
			return reply.Result, true
		}
		i--
	}
	return nil, ready
}

// boot begins a life. Another disk knows nothing of the earlier ones, so it begins far above them.
func (c *ServiceClient) boot(disk *protocols.Disk, out *protocols.Effects) {
	lives, known := disk.Meta.(IncarnationRecord)
	if !known {
		lives.Count = uint32(disk.Serial) << 10
	}
	lives.Count++
	c.Incarnation = lives.Count
	out.Persist(1, protocols.SetMeta{Meta: lives})
}

// clientID is the application's ID at the service. Later lives have higher numbers, above
// those of all users' clients.
func (c *ServiceClient) clientID() protocols.ClientID {
	return protocols.ClientID(c.Incarnation)*(protocols.MaxClientID+1) + protocols.ClientID(c.Self)
}

// Submit asks the service for something. The caller must be ready.
func (c *ServiceClient) Submit(command protocols.Command, out *protocols.Effects) {
	c.Request++
	c.InFlight, c.Command = true, command
	c.send(out)
}

func (c *ServiceClient) send(out *protocols.Effects) {
	out.SetTimer(timerRetry, c.Timeout, c.Timeout)
	if c.ZooKeeper != nil {
		c.ZooKeeper.Step(c.Now, protocols.Requested{Client: 1, Request: c.Request, Command: c.Command}, out)
		return
	}
	c.ServerIndex = (c.ServerIndex + 1) % len(c.Servers)
	out.Send(c.Servers[c.ServerIndex], ServiceRequest{c.clientID(), c.Request, c.Command})
}

// IsIdle reports whether it can ask.
func (c *ServiceClient) IsIdle() bool { return c.Ready && !c.InFlight }
