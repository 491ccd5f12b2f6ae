package clustercmd

import (
	"context"

	"github.com/spf13/cobra"

	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/control"
	"quorumlab/tui/command/internal/cli"
)

// newClusterAdd returns the command `cluster add`, which starts another node and makes it a voting
// member of the cluster.
func newClusterAdd(a *app) *cobra.Command {
	return a.server.ThenPrintStatus(&cobra.Command{
		Use:   "add",
		Short: "Start another node, and give it a vote",
		Long: "Add starts another node, tells the others where it is, and gives it a vote once it has caught up.\n" +
			"The cluster keeps serving: the other nodes reload their peers one by one, and the leader hands over\n" +
			"before it does. To replace a machine, add the new one and then remove the old one.\n\n" +
			"If the nodes run on machines of their own: start the new one, with all others among its peers; add\n" +
			"it to the peers in the others' configuration files; POST /reload at the admin address of each, or\n" +
			"send it SIGHUP; and PUT /members at one of them.",
		Example: "  quorumlab cluster add",
		Args:    cli.NoArgs,
	}, onLocal(func(ctx context.Context, c control.Cluster, _ []string) error {
		return c.AddNode(ctx, a.warn)
	}))
}

// newClusterRemove returns the command `cluster remove`, which removes a node from the cluster's
// voting members and stops its process.
func newClusterRemove(a *app) *cobra.Command {
	const long = "Remove takes away a node's vote and stops it. It stays down, also after `cluster down` and `cluster\n" +
		"up`, and keeps its data. `cluster restart` brings it back without a vote."
	return a.newNodeCommand("remove", "Take away a node's vote, and then stop it", long, func(ctx context.Context, c control.Cluster, id protocols.NodeID) error {
		return c.RemoveNode(ctx, id)
	})
}
