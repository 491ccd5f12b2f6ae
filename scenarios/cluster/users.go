package cluster

import (
	"cmp"
	"context"
	"slices"

	"quorumlab/network"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/nodeconfig"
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

// connect returns a client of the nodes with the given client addresses, which closes when ctx is canceled.
// It speaks ZooKeeper's protocol if the nodes do, and sends raw commands otherwise.
func (s *stage) connect(ctx context.Context, addresses []string, options adminapi.RetryOptions) Client {
	if !nodeconfig.Znodes(s.play.Run.Protocol) {
		return adminapi.NewCommandClient(addresses, options)
	}
	client := connectZooKeeper(ctx, addresses, s.play.Ledger.World.Setup().Parameters["reads"] == "local")
	return timeoutClient{client, cmp.Or(options.AttemptTimeout, startWithin)}
}
