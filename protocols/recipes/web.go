package recipes

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper"
)

// WebServer is a node that keeps its users' web sessions in memory, one per key, and loses them in
// a crash. It replies to a user before its peers have received the change.
type WebServer struct {
	// Sessions is the key-value store of the web sessions.
	Sessions protocols.StateMachine
	// Peers are the web servers to which each change is sent. It is nil for sticky sessions.
	Peers []protocols.NodeID
}

// SessionUpdate is the message by which a web server copies a change of its users' web sessions to
// another web server.
type SessionUpdate struct {
	// Command is the write to apply.
	Command protocols.Command
}

// Copied is the kind of event by which a WebServer reports that it has applied a peer's change to a
// web session.
const Copied protocols.NoteKind = "copied"

// StateMachine returns the server's in-memory store of web sessions, so that the checkers can
// compare it with those of its peers.
func (w *WebServer) StateMachine() protocols.StateMachine { return w.Sessions }

// Step handles one event at a simulated web server, which keeps its users' sessions in memory. The
// server executes a user's read or write and replies at once. It also sends each write to its peer
// servers, and applies the writes that it receives from them.
func (w *WebServer) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Requested:
		result, reads := w.Sessions.Query(e.Command)
		if !reads {
			result = w.Sessions.Apply(e.Command)
			for _, other := range w.Peers {
				out.Send(other, SessionUpdate{e.Command})
			}
		}
		out.Reply(e.Client, e.Request, result)
	case protocols.Received:
		if change, ok := e.Message.(SessionUpdate); ok {
			w.Sessions.Apply(change.Command)
			out.Note(protocols.Note{Kind: Copied})
		}
	}
}

// webRecipe defines the kind of simulated node that scenarios call "web". Such a node is a web
// server that keeps its users' sessions in memory or in a replicated store.
func webRecipe() Recipe {
	parameters := []protocols.Parameter{
		{
			Name: "sessions", Default: "central", Choices: []string{"sticky", "replicated", "central"},
			Help: "whether a web server keeps its users' sessions in memory, also copies them to all others, or keeps them in the service",
		},
		{Name: "capacity", Default: "0", Help: "how many requests a web server can serve per tick, 0: unlimited"},
		{Name: "overload", Default: "wait", Choices: []string{"wait", "plain"}, Help: "what an overloaded web server does with reads: it queues them (wait), or answers with a static page (plain)"},
		registryParameter,
	}
	return Recipe{
		Name: "web", Standalone: true, Summary: "is a web server that keeps a session for each user", Parameters: parameters,
		Types: protocols.Types{
			"recipes.WebServer":        (*WebServer)(nil),
			"recipes.SessionUpdate":    SessionUpdate{},
			"recipes.Proxy":            (*Proxy)(nil),
			"recipes.Throttle":         (*Throttle)(nil),
			"recipes.ServiceDiscovery": (*ServiceDiscovery)(nil),
		}, Notes: []protocols.NoteKind{Copied, Degraded, protocols.ConfigPublished},
		New: func(p *Environment) protocols.Node {
			memory := p.Machine
			if p.IsZooKeeper {
				memory = kv.NewKV()
			}
			node := protocols.Node(&WebServer{Sessions: memory})
			switch p.Parameters["sessions"] {
			case "replicated":
				node.(*WebServer).Peers = slices.DeleteFunc(slices.Clone(p.Applications["web"]), func(id protocols.NodeID) bool { return id == p.Self })
			case "central":
				if len(p.Servers) == 0 {
					p.Fail("sessions", "sticky or replicated, because there is no service to keep them")
				}
				node = p.newProxy(p.Servers)
				if p.IsZooKeeper {
					users := p.newSession(20 * p.Tick)
					users.RecursiveWatch = "/"
					node = &zookeeper.Client{Session: users, SkipSync: p.Parameters["reads"] == "local"}
				}
			}
			if capacity := p.Number("capacity", 0); capacity > 0 {
				throttle := &Throttle{Service: node, ServiceTime: p.Tick / time.Duration(capacity)}
				if p.Parameters["overload"] == "plain" {
					throttle.MaxQueue = int(capacity)
				}
				node = throttle
			}
			return &Gateway{Service: p.withDiscovery(node), Servers: protocols.NodeID(len(p.Servers))}
		},
	}
}
