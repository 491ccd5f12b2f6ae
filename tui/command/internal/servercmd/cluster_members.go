package servercmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/ensemble"
	"quorumlab/protocols"
	"quorumlab/tui/command/internal/cli"
)

// newClusterMembers returns the command `cluster members`, which shows or changes which nodes vote.
func newClusterMembers(a *App) *cobra.Command {
	return a.ThenPrintStatus(&cobra.Command{
		Use:   "members [NODES]",
		Short: "Show or change which nodes vote",
		Long: "Members gives votes to the named nodes, and to no others. A node that is left out keeps running but\n" +
			"does not count: its machine can be removed. At any moment only one set of nodes decides. The same\n" +
			"can be asked of any node directly, by a request PUT /members at its admin address with the body\n" +
			"{\"members\": [1, 2, 3]}. A zoo.cfg must have reconfigEnabled=true. Without NODES it lists the members.",
		Example: "  quorumlab cluster members 1,2",
		Args:    cli.RangeArgs(0, 1, "the nodes that should vote, such as 1,2,3"),
	}, func(ctx context.Context, c Cluster, args []string) error {
		_, isLocal := c.(LocalCluster)
		if len(args) == 0 && !isLocal {
			return a.printRemoteMembers(ctx, c)
		} else if len(args) == 0 {
			return nil // The status that follows lists the members.
		}
		members, err := ParseNodeIDs(args[0])
		if err != nil {
			return err
		}
		if err = c.SetMembers(ctx, members); err == nil && !isLocal {
			fmt.Fprintln(a.Out, ensemble.FormatNodes(members))
		}
		return err
	})
}

// printRemoteMembers prints the voting members of a remote cluster, according to the first node
// that answers.
func (a *App) printRemoteMembers(ctx context.Context, c Cluster) error {
	status, err := adminapi.GetAnyStatus(ctx, c.AdminAddresses())
	if err != nil {
		return Failure(err)
	}
	fmt.Fprintln(a.Out, ensemble.FormatNodes(status.Members))
	return nil
}

// newClusterLead returns the command `cluster lead`, which transfers the leadership to a given
// node.
func newClusterLead(a *App) *cobra.Command {
	const long = "Lead has the leader hand over to another node, without an election: clients notice only a short\n" +
		"pause. A node that is shut down cleanly hands over by itself. The leader's admin address does the\n" +
		"same for PUT /leader, with {\"leader\": 2}."
	return a.NewNodeCommand("lead", "Make another node the leader", long, func(ctx context.Context, c Cluster, id protocols.NodeID) error {
		return c.TransferLeadership(ctx, id)
	})
}
