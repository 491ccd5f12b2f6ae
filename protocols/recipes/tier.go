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

// Relay is a node of a stateless tier: it forwards clients' requests to the tier behind it, and the
// answers back. A client's requests go to the same node there as long as that node answers.
type Relay struct {
	Behind []protocols.NodeID
	// Rehash removes a failed node from the list, whose length determines how all clients
	// are spread. Otherwise only that node's clients move.
	Rehash bool
	// Patience is how long it avoids a node whose connection broke; such nodes are in Gone.
	Patience time.Duration
	Gone     map[protocols.NodeID]bool
	// Open holds what each client waits for.
	Open map[protocols.ClientID]Handed
}

// Handed is a request, and the node it was forwarded to.
type Handed struct {
	To  protocols.NodeID
	Ask Ask
}

const timerBack = "back"

// Step implements protocols.Node.
func (r *Relay) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Requested:
		r.hand(Ask(e), out)
	case protocols.Received:
		answer, ok := e.Message.(Answer)
		if ok && r.Open[answer.Client].Ask.Request == answer.Request {
			delete(r.Open, answer.Client)
			*out = append(*out, protocols.Reply(answer))
		}
	case protocols.TimerFired:
		delete(r.Gone, protocols.NodeID(e.Timer.Key))
	case protocols.Disconnected:
		if !slices.Contains(r.Behind, e.Peer) {
			return
		}
		put(&r.Gone, e.Peer, true)
		out.SetTimer(protocols.Timer{Name: timerBack, Key: uint64(e.Peer)}, r.Patience, r.Patience)
		for _, client := range slices.Sorted(maps.Keys(r.Open)) {
			if open := r.Open[client]; open.To == e.Peer && len(r.Gone) < len(r.Behind) {
				r.hand(open.Ask, out)
			}
		}
	}
}

// hand hands a request on.
func (r *Relay) hand(ask Ask, out *protocols.Effects) {
	gone := func(id protocols.NodeID) bool { return r.Gone[id] && len(r.Gone) < len(r.Behind) } // if all are, any may be back
	list, at := r.Behind, int(ask.Client)+len(r.Behind)-1                                       // the first client asks the first node
	if r.Rehash {
		list = slices.DeleteFunc(slices.Clone(list), gone)
	}
	if len(list) == 0 {
		return // nobody is known; the client will ask again
	}
	for gone(list[at%len(list)]) {
		at++
	}
	put(&r.Open, ask.Client, Handed{list[at%len(list)], ask})
	out.Send(list[at%len(list)], ask)
}

// relay returns a Relay that forwards to some nodes.
func (p *Place) relay(behind []protocols.NodeID) *Relay {
	return &Relay{Behind: behind, Patience: 5 * p.Tick}
}

// balancer describes the recipe.
func balancer() Recipe {
	parameters := []protocols.Parameter{{
		Name: "list", Default: "down", Choices: []string{"down", "removed"},
		Help: "whether a failed web server stays on a balancer's list, marked as down, or is removed, so that all users are redistributed",
	}, registryParameter}
	return Recipe{
		Name: "balancer", Alone: true, Summary: "distributes users over the web servers, always sending each to the same one", Parameters: parameters,
		Types: protocols.Types{"recipes.Relay": (*Relay)(nil), "recipes.Listed": (*Listed)(nil)}, Notes: []protocols.NoteKind{Discovered, notes.ConfigLearned}, Invariants: []protocols.Invariant{latest()},
		New: func(p *Place) protocols.Node {
			relay := p.relay(p.Applications["web"])
			if relay.Rehash = p.Parameters["list"] == "removed"; len(relay.Behind) == 0 {
				p.Err = errors.New("a balancer needs web servers: applications: {web: 2}")
			}
			return p.registered(relay)
		},
	}
}

// Gate sits in front of a node of limited capacity, which serves one request at a time. The
// rest wait in a queue. When the queue holds a tick's worth of work, read-only requests get
// a plain page without any lookup, which leaves room for requests that change something.
type Gate struct {
	Service protocols.Node
	// Takes is how long a request takes, Line how many may wait before pages are plain, 0: any number.
	Takes time.Duration
	Line  int

	Waiting []protocols.Requested
}

// Degraded notes that a user got a plain page.
const Degraded protocols.NoteKind = "degraded"

var timerServed = protocols.Timer{Name: "served"}

// Unwrap returns the node behind it.
func (g *Gate) Unwrap() protocols.Node { return g.Service }

// Step implements protocols.Node.
func (g *Gate) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Requested:
		if command, ok := e.Command.(kv.Command); ok && command.Op == kv.Get && g.Line != 0 && len(g.Waiting) >= g.Line {
			out.Reply(e.Client, e.Request, kv.Result{})
			out.Note(protocols.Note{Kind: Degraded})
			return
		}
		if g.Waiting = append(g.Waiting, e); len(g.Waiting) == 1 {
			out.SetTimer(timerServed, g.Takes, g.Takes)
		}
		return
	case protocols.TimerFired:
		if e.Timer != timerServed {
			break
		}
		event, g.Waiting = g.Waiting[0], g.Waiting[1:]
		if len(g.Waiting) > 0 {
			out.SetTimer(timerServed, g.Takes, g.Takes)
		}
	}
	g.Service.Step(now, event, out)
}
