package real

import (
	"context"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/network/tcp/door"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// In a simulation nodes can use the others (protocols.Protocol.Users), as applications use a
// coordination service. Here whoever stands beside such a node is a client in this process, with a
// session of its own; what the node does by itself has a process (see applications).

// Client is what asks a cluster. An error that is a door.UnknownError says that the command may
// have been executed; any other, that it was not and will not be.
type Client interface {
	Do(ctx context.Context, command protocols.Command) (protocols.Result, error)
}

// Service is how clients use a service.
type Service interface {
	// Open opens a session with some servers (host:port), until the context ends. A command may take
	// as long as patience; 0: as long as its own context.
	Open(ctx context.Context, setup *sim.Setup, servers []string, patience time.Duration) (Client, error)
	// Application returns the arguments with which the program does what an application does by itself that
	// follows a recipe, nil if that is nothing. It ends with its standard input, and prints what the
	// application notes (Noted). What a resource has let in (protocols.Admitted) has its place in Slot.
	Application(recipe string, setup *sim.Setup, servers []string) []string
	// Silence is after how long without a sign of life a session ends, and Left returns the ephemeral
	// nodes that applications have made and that still are there.
	Silence() time.Duration
	Left(ctx context.Context, servers []string) ([]string, error)
}

// servers returns how many of the nodes, the first ones, are processes.
func (s *stage) servers() int {
	return s.play.Ledger.World.Setup().Servers()
}

// uses tells whether a node uses the others.
func (s *stage) uses(node protocols.NodeID) bool { return int(node) > s.servers() }

// parameters returns those of the processes.
func (s *stage) parameters() map[string]string {
	parameters := map[string]string{}
	for _, p := range s.play.Service.Parameters { // the applications have theirs
		parameters[p.Name] = s.play.Ledger.World.Setup().Parameters[p.Name]
	}
	return parameters
}

// strikeLinks changes the conditions of links with applications, and returns those between servers:
// how they are cut is known to whoever has cut them.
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
func (s *stage) connect(ctx context.Context, nodes []string, options door.ClientOptions) (Client, error) {
	if service := s.options.Services[s.play.Run.Protocol]; service != nil {
		return service.Open(ctx, s.play.Ledger.World.Setup(), nodes, options.Attempt)
	}
	return door.NewClient(nodes, options), nil
}

// reached returns the addresses at which a client reaches the nodes that it asks. It stands
// beside its home node: what is cut off from that is cut off from the client. One of Place 0 no
// cut touches.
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
