package cluster

import (
	"context"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/network/server/admin"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// In a simulation, nodes can use the others (protocols.Protocol.Lab.Applications), as applications use
// a coordination service. Here a client at such a node runs in this process, with its own
// session; what the node does on its own runs in a separate process (see applications).

// Client sends commands to a cluster. A door.UnknownError means that the command may have
// been executed; any other error, that it was not and will not be.
type Client interface {
	Do(ctx context.Context, command protocols.Command) (protocols.Result, error)
}

// Service is how clients use a service.
type Service interface {
	// Open opens a session with some servers (host:port), until the context ends. patience
	// bounds each command; if it is 0, only the command's context does.
	Open(ctx context.Context, setup *sim.Setup, servers []string, patience time.Duration) (Client, error)
	// Application returns the arguments that make the program do what an application following a recipe does on its
	// own, nil if it does nothing. The program exits when its standard input ends, and prints the application's
	// notes (Noted). For a resource's admissions (protocols.TokenAccepted), Slot gives the order.
	Application(recipe string, setup *sim.Setup, servers []string) []string
	// Silence is how long a session lasts without a sign of life. Left returns the
	// ephemeral nodes that applications created and that still exist.
	Silence() time.Duration
	Left(ctx context.Context, servers []string) ([]string, error)
}

// servers returns how many of the nodes, the first ones, are processes.
func (s *stage) servers() int {
	return s.play.Ledger.World.Setup().Servers()
}

// uses reports whether a node uses the others.
func (s *stage) uses(node protocols.NodeID) bool { return int(node) > s.servers() }

// parameters returns the processes' parameters.
func (s *stage) parameters() map[string]string {
	parameters := map[string]string{}
	for _, p := range s.play.Service.Parameters { // the applications have theirs
		parameters[p.Name] = s.play.Ledger.World.Setup().Parameters[p.Name]
	}
	return parameters
}

// strikeLinks changes the conditions of links to applications, and returns the links
// between servers: whoever cut those knows how they are cut.
func (s *stage) strikeLinks(f sim.Fault) []network.Pair {
	pairs := f.Pairs
	if pairs == nil && f.Kind != sim.CutLinks {
		pairs = network.All(len(s.play.Run.Cluster.Nodes))
	}
	var inner []network.Pair
	for _, pair := range pairs {
		switch {
		case !s.uses(pair.From) && !s.uses(pair.To):
			inner = append(inner, pair)
		case f.Kind == sim.SetLinks:
			s.links.Set(f.Conditions, pair)
		}
	}
	return inner
}

// connect returns a client that asks nodes at some addresses, until the context ends.
func (s *stage) connect(ctx context.Context, nodes []string, options admin.ClientOptions) (Client, error) {
	if service := s.options.Services[s.play.Run.Protocol]; service != nil {
		return service.Open(ctx, s.play.Ledger.World.Setup(), nodes, options.Attempt)
	}
	return admin.NewClient(nodes, options), nil
}

// reached returns the addresses at which a client reaches the nodes it asks. It sits next
// to its home node: anything cut off from that node is cut off from the client. No cut
// affects a client with Place 0.
func (s *stage) reached(c *sim.Client) []string {
	doors, contacts := s.cluster.Layout().Doors(), c.Contacts
	if s.uses(c.Place) {
		contacts = nil
		for i := range doors {
			contacts = append(contacts, protocols.NodeID(i+1))
		}
	}
	nodes := slices.Clone(doors[:0])
	for _, node := range contacts {
		address := doors[node-1]
		if c.Place != 0 && node != c.Place {
			address = s.links.Address(c.Place, node)
		}
		nodes = append(nodes, address)
	}
	return nodes
}
