package recipes

import (
	"errors"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/notes"
)

// Proxy is a node of a stateless tier: it forwards clients' requests to the tier behind it, and the
// answers back. A client's requests go to the same node there as long as that node answers.
type Proxy struct {
	Backends []protocols.NodeID
	// Rehash removes a failed node from the list, whose length determines how all clients
	// are spread. Otherwise only that node's clients move.
	Rehash bool
	// FailTimeout is how long it avoids a node whose connection broke; such nodes are in Gone.
	FailTimeout time.Duration
	Down        map[protocols.NodeID]bool
	// InFlight holds what each client waits for.
	InFlight map[protocols.ClientID]ForwardedRequest
}

// ForwardedRequest is a request, and the node it was forwarded to.
type ForwardedRequest struct {
	To      protocols.NodeID
	Request ServiceRequest
}

const timerFailTimeout = "fail timeout"

// Step implements protocols.Node.
func (r *Proxy) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Requested:
		r.forward(ServiceRequest(e), out)
	case protocols.Received:
		answer, ok := e.Message.(ServiceResponse)
		if ok && r.InFlight[answer.Client].Request.Request == answer.Request {
			delete(r.InFlight, answer.Client)
			*out = append(*out, protocols.Reply(answer))
		}
	case protocols.TimerFired:
		delete(r.Down, protocols.NodeID(e.Timer.Key))
	case protocols.Disconnected:
		if !slices.Contains(r.Backends, e.Peer) {
			return
		}
		put(&r.Down, e.Peer, true)
		out.SetTimer(protocols.Timer{Name: timerFailTimeout, Key: uint64(e.Peer)}, r.FailTimeout, r.FailTimeout)
		for _, client := range slices.Sorted(maps.Keys(r.InFlight)) {
			if open := r.InFlight[client]; open.To == e.Peer && len(r.Down) < len(r.Backends) {
				r.forward(open.Request, out)
			}
		}
	}
}

// forward hands a request on.
func (r *Proxy) forward(ask ServiceRequest, out *protocols.Effects) {
	gone := func(id protocols.NodeID) bool { return r.Down[id] && len(r.Down) < len(r.Backends) } // if all are, any may be back
	list, at := r.Backends, int(ask.Client)+len(r.Backends)-1                                     // the first client asks the first node
	if r.Rehash {
		list = slices.DeleteFunc(slices.Clone(list), gone)
	}
	if len(list) == 0 {
		return // nobody is known; the client will ask again
	}
	for gone(list[at%len(list)]) {
		at++
	}
	put(&r.InFlight, ask.Client, ForwardedRequest{list[at%len(list)], ask})
	out.Send(list[at%len(list)], ask)
}

// newProxy returns a Relay that forwards to some nodes.
func (p *Environment) newProxy(behind []protocols.NodeID) *Proxy {
	return &Proxy{Backends: behind, FailTimeout: 5 * p.Tick}
}

// balancerRecipe describes the recipe.
func balancerRecipe() Recipe {
	parameters := []protocols.Parameter{{
		Name: "list", Default: "down", Choices: []string{"down", "removed"},
		Help: "whether a failed web server stays on a balancer's list, marked as down, or is removed, so that all users are redistributed",
	}, registryParameter}
	return Recipe{
		Name: "balancer", Standalone: true, Summary: "distributes users over the web servers, always sending each to the same one", Parameters: parameters,
		Types: protocols.Types{"recipes.Proxy": (*Proxy)(nil), "recipes.ServiceDiscovery": (*ServiceDiscovery)(nil)}, Notes: []protocols.NoteKind{Discovered, notes.ConfigLearned}, Invariants: []protocols.Invariant{latestVersionInvariant()},
		New: func(p *Environment) protocols.Node {
			relay := p.newProxy(p.Applications["web"])
			if relay.Rehash = p.Parameters["list"] == "removed"; len(relay.Backends) == 0 {
				p.Err = errors.New("a balancer needs web servers: applications: {web: 2}")
			}
			return p.withDiscovery(relay)
		},
	}
}

// Throttle sits in front of a node of limited capacity, which serves one request at a time. The
// rest wait in a queue. When the queue holds a tick's worth of work, read-only requests get
// a plain page without any lookup, which leaves room for requests that change something.
type Throttle struct {
	Service protocols.Node
	// ServiceTime is how long a request takes, Line how many may wait before pages are plain, 0: any number.
	ServiceTime time.Duration
	MaxQueue    int

	Waiting []protocols.Requested
}

// Degraded notes that a user got a plain page.
const Degraded protocols.NoteKind = "degraded"

var timerServed = protocols.Timer{Name: "served"}

// Unwrap returns the node behind it.
func (g *Throttle) Unwrap() protocols.Node { return g.Service }

// Step implements protocols.Node.
func (g *Throttle) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Requested:
		if command, ok := e.Command.(kv.Command); ok && command.Op == kv.Get && g.MaxQueue != 0 && len(g.Waiting) >= g.MaxQueue {
			out.Reply(e.Client, e.Request, kv.Result{})
			out.Note(protocols.Note{Kind: Degraded})
			return
		}
		if g.Waiting = append(g.Waiting, e); len(g.Waiting) == 1 {
			out.SetTimer(timerServed, g.ServiceTime, g.ServiceTime)
		}
		return
	case protocols.TimerFired:
		if e.Timer != timerServed {
			break
		}
		event, g.Waiting = g.Waiting[0], g.Waiting[1:]
		if len(g.Waiting) > 0 {
			out.SetTimer(timerServed, g.ServiceTime, g.ServiceTime)
		}
	}
	g.Service.Step(now, event, out)
}
