package recipes

import (
	"errors"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Proxy is a stateless load balancer. It forwards clients' requests to its backends and returns the
// responses. A client's requests go to the same backend as long as that backend is up.
type Proxy struct {
	// Backends are the nodes that requests are forwarded to.
	Backends []protocols.NodeID
	// Rehash is true if a failed backend is removed from the list, which redistributes all clients.
	// Otherwise only the failed backend's clients move.
	Rehash bool
	// FailTimeout is how long the proxy avoids a backend whose connection broke.
	FailTimeout time.Duration
	// Down is the set of backends that the proxy currently avoids.
	Down map[protocols.NodeID]bool
	// InFlight holds each client's unanswered request.
	InFlight map[protocols.ClientID]ForwardedRequest
}

// ForwardedRequest is a request that a Proxy has sent to a backend.
type ForwardedRequest struct {
	// To is the backend.
	To protocols.NodeID
	// Request is the client's request.
	Request ServiceRequest
}

// timerFailTimeout names the timers after which a Proxy tries a failed backend again. The key is
// the backend's node ID.
const timerFailTimeout = "fail timeout"

// Step handles one event. The proxy forwards a client's request to a backend and relays the
// response. When a backend disconnects, the proxy avoids it for a while and sends its unanswered
// requests to others.
func (p *Proxy) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Requested:
		p.forward(ServiceRequest(e), out)
	case protocols.Received:
		answer, ok := e.Message.(ServiceResponse)
		if ok && p.InFlight[answer.Client].Request.Request == answer.Request {
			delete(p.InFlight, answer.Client)
			*out = append(*out, protocols.Reply(answer))
		}
	case protocols.TimerFired:
		delete(p.Down, protocols.NodeID(e.Timer.Key))
	case protocols.Disconnected:
		if !slices.Contains(p.Backends, e.Peer) {
			return
		}
		put(&p.Down, e.Peer, true)
		out.SetTimer(protocols.Timer{Name: timerFailTimeout, Key: uint64(e.Peer)}, p.FailTimeout, p.FailTimeout)
		for _, client := range slices.Sorted(maps.Keys(p.InFlight)) {
			if open := p.InFlight[client]; open.To == e.Peer && len(p.Down) < len(p.Backends) {
				p.forward(open.Request, out)
			}
		}
	}
}

// forward sends a client's request to one of the servers behind this proxy. It picks the server by
// the client's ID, and skips servers that are down.
func (p *Proxy) forward(request ServiceRequest, out *protocols.Effects) {
	isDown := func(id protocols.NodeID) bool { return p.Down[id] && len(p.Down) < len(p.Backends) } // If all are down, try any.
	list := p.Backends
	at := int(request.Client) + len(p.Backends) - 1 // Client 1 uses the first backend.
	if p.Rehash {
		list = slices.DeleteFunc(slices.Clone(list), isDown)
	}
	if len(list) == 0 {
		return // No backend is known; the client will retry.
	}
	for isDown(list[at%len(list)]) {
		at++
	}
	put(&p.InFlight, request.Client, ForwardedRequest{list[at%len(list)], request})
	out.Send(list[at%len(list)], request)
}

// newProxy returns a Proxy that forwards to the given backends.
func (env *Environment) newProxy(backends []protocols.NodeID) *Proxy {
	return &Proxy{Backends: backends, FailTimeout: 5 * env.Tick}
}

// balancerRecipe returns the definition of the application "balancer", whose nodes are load
// balancers in front of the web servers.
func balancerRecipe() Recipe {
	parameters := []protocols.Parameter{{
		Name: "list", Default: "down", Choices: []string{"down", "removed"},
		Help: "whether a failed web server stays on a balancer's list, marked as down, or is removed, so that all users are redistributed",
	}, registryParameter}
	return Recipe{
		Name: "balancer", Standalone: true, Summary: "distributes users over the web servers, always sending each to the same one", Parameters: parameters,
		Types: protocols.Types{"recipes.Proxy": (*Proxy)(nil), "recipes.ServiceDiscovery": (*ServiceDiscovery)(nil)}, Notes: []protocols.NoteKind{Discovered, protocols.ConfigLearned}, Invariants: []protocols.Invariant{latestVersionInvariant()},
		New: func(p *Environment) protocols.Node {
			proxy := p.newProxy(p.Applications["web"])
			proxy.Rehash = p.Parameters["list"] == "removed"
			if len(proxy.Backends) == 0 {
				p.Err = errors.New("a balancer needs web servers: applications: {web: 2}")
			}
			return p.withDiscovery(proxy)
		},
	}
}

// Throttle wraps a node to limit its capacity: it serves one request at a time and queues the rest.
// When the queue is full it sheds load by answering reads with an empty result, like a static
// fallback page, which leaves room for writes.
type Throttle struct {
	// Service is the wrapped node.
	Service protocols.Node
	// ServiceTime is how long each request takes.
	ServiceTime time.Duration
	// MaxQueue is the queue length at which reads are shed, or 0 if they never are.
	MaxQueue int

	// Waiting is the queue of requests, starting with the one being served.
	Waiting []protocols.Requested
}

// Degraded is the kind of event by which an overloaded server reports that it answered a read with
// an empty result instead of queueing it.
const Degraded protocols.NoteKind = "degraded"

// timerServed fires when a simulated server of limited capacity (a Throttle) has finished working
// on the first request in its queue, which takes Throttle.ServiceTime.
var timerServed = protocols.Timer{Name: "served"}

// Unwrap returns the node that the throttle wraps.
func (t *Throttle) Unwrap() protocols.Node { return t.Service }

// Withholds reports whether the event is a client's request, which the throttle delays or answers
// itself. It implements steprule.Filter.
func (t *Throttle) Withholds(event protocols.Event) bool {
	_, isRequest := event.(protocols.Requested)
	return isRequest
}

// Step rate-limits the client requests to the wrapped node: it queues them, and passes them on at a
// fixed rate. If the queue is full, a read is answered at once with an empty result. All other
// events reach the wrapped node without delay.
func (t *Throttle) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Requested:
		if command, ok := e.Command.(kv.Command); ok && command.Op == kv.Get && t.MaxQueue != 0 && len(t.Waiting) >= t.MaxQueue {
			out.Reply(e.Client, e.Request, kv.Result{})
			out.Note(protocols.Note{Kind: Degraded})
			return
		}
		t.Waiting = append(t.Waiting, e)
		if len(t.Waiting) == 1 {
			out.SetTimer(timerServed, t.ServiceTime, t.ServiceTime)
		}
		return
	case protocols.TimerFired:
		if e.Timer != timerServed {
			break
		}
		event = t.Waiting[0]
		t.Waiting = t.Waiting[1:]
		if len(t.Waiting) > 0 {
			out.SetTimer(timerServed, t.ServiceTime, t.ServiceTime)
		}
	}
	t.Service.Step(now, event, out)
}
