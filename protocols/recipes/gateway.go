package recipes

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// ServiceRequest is a client request in the form of a message between nodes, so that an application
// node can be a client of another node.
type ServiceRequest protocols.Requested

// ServiceResponse is the reply to a client request, sent as a message between nodes. It is used
// when the client is itself a node, such as an application.
type ServiceResponse protocols.Reply

// Gateway wraps a node, such as a replica of a key-value store, so that application nodes can be
// its clients. It turns each ServiceRequest message into a client request, and sends the node's
// reply back as a ServiceResponse message.
type Gateway struct {
	// Service is the wrapped node.
	Service protocols.Node
	// Servers is the highest node ID among the servers; higher IDs belong to applications. The
	// wrapped node is not told when an application disconnects.
	Servers protocols.NodeID
	// Proxies maps each ordinary client to the proxy that last forwarded a request for it. An
	// application has a new client ID after each restart, and needs no entry: the ID names its node.
	Proxies map[protocols.ClientID]protocols.NodeID
}

// Unwrap returns the server node, such as a replica of a key-value store, that this Gateway wraps.
func (g *Gateway) Unwrap() protocols.Node { return g.Service }

// Step passes an event to the wrapped server node, and lets other simulated nodes act as that
// server's clients. It turns a request message from such a node into a client request, and the
// server's reply into a message back to that node.
func (g *Gateway) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Received:
		if ask, ok := e.Message.(ServiceRequest); ok {
			if ask.Client <= protocols.MaxClientID {
				put(&g.Proxies, ask.Client, e.From)
			}
			event = protocols.Requested(ask)
		}
	case protocols.Disconnected:
		if e.Peer > g.Servers {
			return
		}
	}
	first := len(*out)
	g.Service.Step(now, event, out)
	for i, effect := range (*out)[first:] {
		if reply, ok := effect.(protocols.Reply); ok && g.senderOf(reply.Client) != 0 {
			(*out)[first+i] = protocols.Send{To: g.senderOf(reply.Client), Message: ServiceResponse(reply)}
		}
	}
}

// senderOf returns the node that sends the client's requests, or 0 if the client sends them itself.
func (g *Gateway) senderOf(client protocols.ClientID) protocols.NodeID {
	if client <= protocols.MaxClientID {
		return g.Proxies[client]
	}
	return protocols.NodeID(client % (protocols.MaxClientID + 1)) // See ServiceClient.clientID.
}

// ServiceClient is the client library through which a simulated application, such as a job worker,
// sends commands to the replicated key-value store. It sends one command at a time, and tries the
// store's servers in turn until one responds.
type ServiceClient struct {
	// Self is the application's node ID.
	Self protocols.NodeID
	// Servers are the nodes of the service.
	Servers []protocols.NodeID
	// Timeout is how long the client waits for a response before it sends the command again.
	Timeout time.Duration

	// Incarnation counts the application's boots. It is part of the application's client ID, so
	// each boot is a new client.
	Incarnation uint32
	// Ready is true once Incarnation is on disk, so that commands may be sent.
	Ready bool
	// Request is the request number of Command.
	Request uint64
	// InFlight is true while Command has no response.
	InFlight bool
	// Command is the last command that was submitted.
	Command protocols.Command
	// ServerIndex is the index in Servers of the node that was tried last.
	ServerIndex int

	// ZooKeeper is the client to which commands are delegated if the servers speak ZooKeeper's
	// protocol, and is nil otherwise. That client is identified by its ZooKeeper session, so it
	// does not need Incarnation.
	ZooKeeper protocols.Node
	// Now is the time of the last event that was passed to the client in the field ZooKeeper.
	Now time.Duration
}

// IncarnationRecord is the disk record in which a simulated client program, such as a lock client,
// counts its own starts. With this count, the program has a new client ID after each restart.
type IncarnationRecord struct {
	// Count is the number of the program's latest start.
	Count uint32
}

// timerRetry fires when a client of the key-value store (a ServiceClient) must send its command
// again.
var timerRetry = protocols.Timer{Name: "retry"}

// Step handles an event at a node that acts as a client of the replicated store. The second result
// is true if the node may now send its next command: it has just started, or its previous command
// has completed. The first result is then the outcome of that command, or nil after a start.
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
		ready = !c.Ready
		c.Ready = true
	case protocols.Received:
		answer, ok := e.Message.(ServiceResponse)
		if answer.Refusal == protocols.Unsupported { // A retry would not help.
			out.CancelTimer(timerRetry)
			out.Note(protocols.Note{Kind: protocols.Halted, Text: "the service does not support the operations that the application needs"})
		}
		if ok && c.InFlight && answer.Client == c.clientID() && answer.Request == c.Request && answer.Refusal == "" {
			c.InFlight = false
			out.CancelTimer(timerRetry)
			return answer.Result, true
		} // After a refusal, timerRetry sends the command again.
	}
	return nil, ready
}

// stepZooKeeper is the variant of Step for a replicated store that is ZooKeeper. It passes the
// event to the embedded ZooKeeper client. The boolean is true if the event has made it possible to
// submit a new command. The first return value is then the previous command's result, or nil if the
// node has just started.
func (c *ServiceClient) stepZooKeeper(now time.Duration, event protocols.Event, out *protocols.Effects) (result protocols.Result, ready bool) {
	c.Now = now
	ready = !c.Ready
	c.Ready = true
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

// boot increments a counter of how often this client node has started, and writes the counter to
// disk. The counter is part of the client ID under which the node uses the replicated store, and
// such an ID must never be reused. If the counter was lost with a replaced disk, boot therefore
// continues from a much higher number, derived from the new disk's serial number.
func (c *ServiceClient) boot(disk *protocols.Disk, out *protocols.Effects) {
	record, known := disk.Meta.(IncarnationRecord)
	if !known {
		record.Count = uint32(disk.Serial) << 10
	}
	record.Count++
	c.Incarnation = record.Count
	out.Persist(1, protocols.SetMeta{Meta: record})
}

// clientID returns the client ID under which the application sends its commands to the replicated
// store. It is higher than the IDs of all ordinary simulated clients, and rises with each restart
// of the application.
func (c *ServiceClient) clientID() protocols.ClientID {
	return protocols.ClientID(c.Incarnation)*(protocols.MaxClientID+1) + protocols.ClientID(c.Self)
}

// Submit sends a command to the replicated store, and retries until Step returns its result. No
// other command may be in flight.
func (c *ServiceClient) Submit(command protocols.Command, out *protocols.Effects) {
	c.Request++
	c.InFlight = true
	c.Command = command
	c.send(out)
}

// send sends the client's unanswered command to the replicated store, and sets the timer for a
// retry. Each attempt goes to the next server in c.Servers, unless the store is ZooKeeper, whose
// client picks the server itself.
func (c *ServiceClient) send(out *protocols.Effects) {
	out.SetTimer(timerRetry, c.Timeout, c.Timeout)
	if c.ZooKeeper != nil {
		c.ZooKeeper.Step(c.Now, protocols.Requested{Client: 1, Request: c.Request, Command: c.Command}, out)
		return
	}
	c.ServerIndex = (c.ServerIndex + 1) % len(c.Servers)
	out.Send(c.Servers[c.ServerIndex], ServiceRequest{c.clientID(), c.Request, c.Command})
}

// IsIdle reports whether the client is ready and has no command in flight, so that Submit may be
// called.
func (c *ServiceClient) IsIdle() bool { return c.Ready && !c.InFlight }
