package clustercmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/control"
	"quorumlab/tui/command/internal/cli"
)

// newClusterMembers returns the command `cluster members`, which shows or changes which nodes vote.
func newClusterMembers(a *app) *cobra.Command {
	return a.thenPrintStatus(&cobra.Command{
		Use:   "members [NODES]",
		Short: "Show or change which nodes vote",
		Long: "Members gives votes to the named nodes, and to no others. A node that is left out keeps running but\n" +
			"does not count: its machine can be removed. At any moment only one set of nodes decides. The same\n" +
			"can be asked of any node directly, by a request PUT /members at its admin address with the body\n" +
			"{\"members\": [1, 2, 3]}. A zoo.cfg must have reconfigEnabled=true. Without NODES it lists the members.",
		Example: "  quorumlab cluster members 1,2",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			return cli.OneArg("the nodes that should vote, such as 1,2,3")(cmd, args)
		},
	}, func(ctx context.Context, c control.Cluster, args []string) error {
		if len(args) == 0 && c.IsRemote() {
			return a.printRemoteMembers(ctx, c)
		} else if len(args) == 0 {
			return nil // The status that follows lists the members.
		}
		members, err := parseNodeIDs(args[0])
		if err != nil {
			return err
		}
		if err = c.SetMembers(ctx, members); err == nil && c.IsRemote() {
			fmt.Fprintln(a.Out, control.FormatNodes(members))
		}
		return err
	})
}

// printRemoteMembers prints the voting members of a remote cluster, according to the first node
// that answers.
func (a *app) printRemoteMembers(ctx context.Context, c control.Cluster) error {
	status, err := adminapi.GetAnyStatus(ctx, c.AdminAddresses())
	if err != nil {
		return failure(err)
	}
	fmt.Fprintln(a.Out, control.FormatNodes(status.Members))
	return nil
}

// newClusterAdd returns the command `cluster add`, which starts another node and makes it a voting
// member of the cluster.
func newClusterAdd(a *app) *cobra.Command {
	return a.thenPrintStatus(&cobra.Command{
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
	}, func(ctx context.Context, c control.Cluster, _ []string) error {
		return c.AddNode(ctx, a.warn)
	})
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

// newClusterLead returns the command `cluster lead`, which transfers the leadership to a given
// node.
func newClusterLead(a *app) *cobra.Command {
	const long = "Lead has the leader hand over to another node, without an election: clients notice only a short\n" +
		"pause. A node that is shut down cleanly hands over by itself. The leader's admin address does the\n" +
		"same for PUT /leader, with {\"leader\": 2}."
	return a.newNodeCommand("lead", "Make another node the leader", long, func(ctx context.Context, c control.Cluster, id protocols.NodeID) error {
		return c.TransferLeadership(ctx, id)
	})
}
