package clustercmd

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/control"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/sim"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/servercmd"
)

// newFaultCommand returns a subcommand of `cluster` that injects one kind of fault into one node,
// and is named after that kind. shortHelp is its one-line description.
func (a *app) newFaultCommand(kind sim.FaultKind, shortHelp string, aliases ...string) *cobra.Command {
	cmd := a.newNodeCommand(string(kind), shortHelp, "", func(ctx context.Context, c control.Cluster, id protocols.NodeID) error {
		return c.Send(ctx, supervisor.Request{Fault: &sim.Fault{Kind: kind, Node: id}})
	})
	cmd.Aliases = aliases
	return cmd
}

// restartHelp is the long help of `cluster restart`.
const restartHelp = "Restart starts a node again. To replace its disk, stop the node, move its folder (nK in the cluster's)\n" +
	"away, and restart it. It learns the data from the others, and votes again once a majority of them has\n" +
	"agreed to that. The same goes for an older copy of nK/data. Replace one disk at a time: wait until\n" +
	"`cluster status` shows no node as recovering."

// sendsRequest makes cmd send a request to the background process that runs a local cluster's
// nodes, and then print the cluster's status. parse builds the request from the command's
// arguments. sendsRequest returns cmd.
func (a *app) sendsRequest(cmd *cobra.Command, parse func(args []string) (supervisor.Request, error)) *cobra.Command {
	var request supervisor.Request
	cmd.PreRunE = func(_ *cobra.Command, args []string) (err error) { // Bad arguments are reported even without a cluster.
		request, err = parse(args)
		return err
	}
	return a.server.ThenPrintStatus(cmd, onLocal(func(ctx context.Context, c control.Cluster, _ []string) error { return c.Send(ctx, request) }))
}

// newClusterPartition returns the command `cluster partition`, which splits the nodes into groups
// that cannot reach one another.
func newClusterPartition(a *app) *cobra.Command {
	return a.sendsRequest(&cobra.Command{
		Use: "partition A,B|C", Short: "Partition the nodes into groups that cannot reach one another",
		Long: "Partition splits the nodes into groups: groups are separated by |, nodes of a group by\n" +
			"commas. Nodes that are not named form a group of their own. Links cut before stay cut.\n" +
			"Clients still reach all nodes.",
		Example: "  quorumlab cluster partition '1,2|3'\n  quorumlab cluster partition 1",
		Args:    cli.OneArg("the groups"),
	}, func(args []string) (supervisor.Request, error) {
		var named []protocols.NodeID
		var groups [][]protocols.NodeID
		for part := range strings.SplitSeq(args[0], "|") {
			group, err := servercmd.ParseNodeIDs(part, named...)
			if err != nil {
				return supervisor.Request{}, err
			}
			named, groups = append(named, group...), append(groups, group)
		}
		var others []protocols.NodeID
		for id := protocols.NodeID(1); id <= supervisor.MaxNodes; id++ {
			if !slices.Contains(named, id) {
				others = append(others, id)
			}
		}
		return cutRequest(network.Split(append(groups, others)...), slices.Sorted(slices.Values(named))), nil
	})
}

// cutRequest returns a request to cut the one-way links in pairs, for the background process that
// runs a local cluster's nodes. namedNodes lists the nodes that the user mentioned; the request is
// rejected if one of them does not exist.
func cutRequest(pairs []network.Pair, namedNodes []protocols.NodeID) supervisor.Request {
	return supervisor.Request{Fault: &sim.Fault{Kind: sim.CutLinks, Pairs: pairs}, Named: namedNodes}
}

// newClusterCut returns the command `cluster cut`, which blocks the messages from one node to
// another.
func newClusterCut(a *app) *cobra.Command {
	return a.sendsRequest(&cobra.Command{
		Use: "cut A-B...", Short: "Block the messages from one node to another, in that direction only", Args: cli.MinArgs(1, "a direction such as 1-2"),
		Example: "  quorumlab cluster cut 1-2 1-3",
	}, func(args []string) (supervisor.Request, error) {
		const example = "quorumlab cluster cut 1-2 blocks the messages from node 1 to node 2"
		var pairs []network.Pair
		var named []protocols.NodeID
		for _, arg := range args {
			from, to, ok := strings.Cut(arg, "-")
			if !ok {
				return supervisor.Request{}, cli.UsageError(example, "%q is not a direction", arg)
			}
			sender, errFrom := servercmd.ParseNodeID(from)
			receiver, errTo := servercmd.ParseNodeID(to)
			if err := cmp.Or(errFrom, errTo); err != nil {
				return supervisor.Request{}, err
			}
			if sender == receiver {
				return supervisor.Request{}, cli.UsageError(example, "node %d sends nothing to itself", sender)
			}
			pairs, named = append(pairs, network.Pair{From: sender, To: receiver}), append(named, sender, receiver)
		}
		return cutRequest(pairs, named), nil
	})
}

// newClusterHeal returns the command `cluster heal`, which ends all partitions.
func newClusterHeal(a *app) *cobra.Command {
	return a.sendsRequest(&cobra.Command{
		Use: "heal", Short: "End all partitions and cuts", Args: cli.NoArgs,
	}, func([]string) (supervisor.Request, error) {
		return supervisor.Request{Fault: &sim.Fault{Kind: sim.HealLinks}}, nil
	})
}
