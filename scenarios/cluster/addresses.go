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

// A scenario may have application nodes (protocols.Lab.Applications), which use the servers as a
// coordination service. They are numbered after the servers, and are not part of the supervised cluster.

// A Client sends key-value commands to a cluster of real servers. An error that matches
// tcp.ErrUnknown means that the command may have been executed; after any other error it has had no
// effect.
type Client interface {
	// Do executes a key-value command or transaction, and returns its result.
	Do(ctx context.Context, command protocols.Command) (protocols.Result, error)
}

// serverCount returns how many of the scenario's nodes are servers. The remaining nodes are
// applications, client programs such as lock holders.
func (b *backend) serverCount() int {
	return b.config.Table.World.Setup().Servers()
}

// isApplication reports whether a node of the scenario is a client program, such as a lock holder,
// rather than a server.
func (b *backend) isApplication(node protocols.NodeID) bool { return int(node) > b.serverCount() }

// serverParameters returns the values that the scenario gives to the parameters of the servers'
// protocol.
func (b *backend) serverParameters() map[string]string {
	parameters := map[string]string{}
	for _, p := range b.config.Service.Parameters { // The parameters of the applications are left out.
		parameters[p.Name] = b.config.Table.World.Setup().Parameters[p.Name]
	}
	if parameters["requestBudget"] == "0" { // Only a simulation can do without a budget, so the server's default applies.
		delete(parameters, "requestBudget")
	}
	return parameters
}

// applyToApplicationLinks handles the part of the network fault f that concerns client programs,
// such as lock holders. If f changes delay, loss or other link conditions, the change is applied to
// the links to and from those programs. The result lists f's remaining links, which connect two
// servers; the caller must handle these.
func (b *backend) applyToApplicationLinks(f sim.Fault) []network.Pair {
	pairs := f.Pairs
	if pairs == nil && f.Kind != sim.CutLinks {
		pairs = network.All(len(b.config.Run.Cluster.Nodes))
	}
	var betweenServers []network.Pair
	for _, pair := range pairs {
		switch {
		case !b.isApplication(pair.From) && !b.isApplication(pair.To):
			betweenServers = append(betweenServers, pair)
		case f.Kind == sim.SetLinks:
			b.clientProxy.Set(f.Conditions, pair)
		}
	}
	return betweenServers
}

// addressesFor returns the addresses that a scenario's client must dial to reach its servers. A
// scenario can put a client on the same machine as a node. That client reaches the other nodes
// through a fault-injecting proxy, so it is cut off whenever its node is. Any other client is never
// partitioned.
func (b *backend) addressesFor(c *sim.Client) []string {
	addresses, contacts := b.supervisor.Layout().ClientAddresses(), c.Contacts
	if b.isApplication(c.Place) {
		contacts = nil
		for i := range addresses {
			contacts = append(contacts, protocols.NodeID(i+1))
		}
	}
	nodes := slices.Clone(addresses[:0])
	for _, node := range contacts {
		address := addresses[node-1]
		if c.Place != 0 && node != c.Place {
			address = b.clientProxy.Address(c.Place, node)
		}
		nodes = append(nodes, address)
	}
	return nodes
}

// connect returns a client of the nodes with the given client addresses, which closes when ctx is
// canceled. It speaks ZooKeeper's protocol if the nodes do, and sends commands over HTTP otherwise.
func (b *backend) connect(ctx context.Context, addresses []string, options adminapi.RetryOptions) Client {
	if !nodeconfig.IsZooKeeper(b.config.Run.Protocol) {
		return adminapi.NewCommandClient(addresses, options)
	}
	client := connectZooKeeper(ctx, addresses, b.config.Table.World.Setup().Parameters["reads"] == "local")
	return timeoutClient{client, cmp.Or(options.AttemptTimeout, startTimeout)}
}
