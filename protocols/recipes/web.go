package recipes

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/notes"
	"quorumlab/protocols/zookeeper"
)

// Web is a web server that keeps its users' sessions in memory: a key is a session. Other
// servers learn what it told a user, if at all, only when its messages arrive. It starts
// empty at each boot.
type Web struct {
	Sessions protocols.StateMachine
	// Others are the servers it notifies of each change, nil if none.
	Others []protocols.NodeID
}

// Copy tells another web server of a change.
type Copy struct{ Command protocols.Command }

// Copied notes that a web server has applied a change that another one sent it.
const Copied protocols.NoteKind = "copied"

// StateMachine implements protocols.Replica.
func (w *Web) StateMachine() protocols.StateMachine { return w.Sessions }

// Step implements protocols.Node.
func (w *Web) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Requested:
		result, reads := w.Sessions.Query(e.Command)
		if !reads {
			result = w.Sessions.Apply(e.Command)
			for _, other := range w.Others {
				out.Send(other, Copy{e.Command})
			}
		}
		out.Reply(e.Client, e.Request, result)
	case protocols.Received:
		if change, ok := e.Message.(Copy); ok {
			w.Sessions.Apply(change.Command)
			out.Note(protocols.Note{Kind: Copied})
		}
	}
}

// web describes the recipe.
func web() Recipe {
	parameters := []protocols.Parameter{
		{
			Name: "sessions", Default: "central", Choices: []string{"sticky", "replicated", "central"},
			Help: "whether a web server keeps its users' sessions in memory, also copies them to all others, or keeps them in the service",
		},
		{Name: "capacity", Default: "0", Help: "how many requests a web server can serve per tick, 0: unlimited"},
		{Name: "overload", Default: "wait", Choices: []string{"wait", "plain"}, Help: "what happens to readers that it cannot serve at once: they wait, or get a plain page"},
		registryParameter,
	}
	return Recipe{
		Name: "web", Alone: true, Summary: "serves users on the web, who have sessions", Parameters: parameters,
		Types: protocols.Types{
			"recipes.Web":    (*Web)(nil),
			"recipes.Copy":   Copy{},
			"recipes.Relay":  (*Relay)(nil),
			"recipes.Gate":   (*Gate)(nil),
			"recipes.Listed": (*Listed)(nil),
		}, Notes: []protocols.NoteKind{Copied, Degraded, notes.ConfigPublished},
		New: func(p *Place) protocols.Node {
			memory := p.Machine
			if p.Znodes {
				memory = kv.NewKV()
			}
			node := protocols.Node(&Web{Sessions: memory})
			switch p.Parameters["sessions"] {
			case "replicated":
				node.(*Web).Others = slices.DeleteFunc(slices.Clone(p.Applications["web"]), func(id protocols.NodeID) bool { return id == p.Self })
			case "central":
				if len(p.Servers) == 0 {
					p.Fail("sessions", "sticky or replicated, because there is no service to keep them")
				}
				if node = p.relay(p.Servers); p.Znodes {
					users := p.session(20 * p.Tick)
					users.Follows = "/"
					node = &zookeeper.Client{Session: users, Stale: p.Parameters["reads"] == "local"}
				}
			}
			if capacity := p.Number("capacity", 0); capacity > 0 {
				gate := &Gate{Service: node, Takes: p.Tick / time.Duration(capacity)}
				if p.Parameters["overload"] == "plain" {
					gate.Line = int(capacity)
				}
				node = gate
			}
			return &Desk{Service: p.registered(node), Servers: protocols.NodeID(len(p.Servers))}
		},
	}
}
