package cluster

import (
	"cmp"
	"context"
	"slices"

	"quorumlab/network"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/foreign"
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
	// Close ends the client's connections or its process.
	Close()
}

// httpClient is a Client that sends commands over HTTP.
type httpClient struct{ *adminapi.CommandClient }

// Close does nothing, because idle connections end with their servers.
func (httpClient) Close() {}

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
			conditions := f.Conditions
			conditions.Corrupt = 0 // ZooKeeper's protocol relies on TCP's checksum.
			b.clientProxy.Set(conditions, pair)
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

// speaksZooKeeper reports whether the nodes serve ZooKeeper's protocol.
func (b *backend) speaksZooKeeper() bool {
	if b.foreign != nil {
		return b.foreign.Client == foreign.ZooKeeper
	}
	return nodeconfig.IsZooKeeper(b.config.Run.Protocol)
}

// connect returns the Client for one of the scenario's clients. It speaks ZooKeeper's protocol if the nodes do, and
// otherwise runs a foreign server's client program, or sends commands over HTTP.
func (b *backend) connect(ctx context.Context, c *sim.Client, options adminapi.RetryOptions) Client {
	timeout := cmp.Or(options.AttemptTimeout, startTimeout)
	switch reads := b.config.Table.World.Setup().Parameters["reads"]; {
	case b.speaksZooKeeper() && b.foreign != nil:
		return timeoutClient{connectZooKeeper(ctx, b.addressesFor(c), b.foreign.Settings["reads"]), timeout}
	case b.speaksZooKeeper():
		return timeoutClient{connectZooKeeper(ctx, b.addressesFor(c), reads), timeout}
	case b.foreign != nil:
		return timeoutClient{b.newProgramClient(c.Name, c.Contacts[0], c.Place), timeout}
	}
	return httpClient{adminapi.NewCommandClient(b.addressesFor(c), options)}
}
