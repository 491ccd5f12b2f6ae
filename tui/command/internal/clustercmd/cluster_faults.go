package clustercmd

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/sim"
	"quorumlab/tui/command/internal/cli"
)

// faultVerb makes the verb of a fault that strikes one node. Aliases are what operators call it.
func (l *app) faultVerb(kind sim.FaultKind, short string, aliases ...string) *cobra.Command {
	cmd := l.nodeVerb(string(kind), short, "", func(ctx context.Context, c located, id protocols.NodeID) error {
		return c.send(ctx, supervisor.Request{Fault: &sim.Fault{Kind: kind, Node: id}})
	})
	cmd.Aliases = aliases
	return cmd
}

const restartHelp = "Restart starts a node again. To replace its disk, stop the node, move its folder (nK in the cluster's)\n" +
	"away, and restart it. It learns the data from the others, and votes again once a majority of them has\n" +
	"agreed to that. The same goes for an older copy of nK/data. Replace one disk at a time: wait until\n" +
	"`cluster status` shows no node as recovering."

// startWithin is how long `cluster restart` waits for a node that neither answers nor ends. One
// with an empty disk stays silent until it reaches a peer.
const startWithin = 3 * time.Second

// restartNode starts a node and waits until it answers; if it refuses to start, the error has its message.
func restartNode(ctx context.Context, c located, id protocols.NodeID) error {
	if err := c.send(ctx, supervisor.Request{Fault: &sim.Fault{Kind: sim.RestartNode, Node: id}}); err != nil {
		return err
	}
	for limit := time.Now().Add(startWithin); time.Now().Before(limit); time.Sleep(20 * time.Millisecond) {
		s, err := statusOf(ctx, c.dir)
		if err != nil {
			return err
		}
		if node := s.Nodes[id-1]; node.State == "exited" {
			return failure(nodeEnded(c.dir, node.ProcessStatus))
		} else if node.Door != nil || node.State != "running" {
			break
		}
	}
	return nil
}

// nodeVerb makes a verb that does something to one node.
func (l *app) nodeVerb(name, short, long string, do func(context.Context, located, protocols.NodeID) error) *cobra.Command {
	var id protocols.NodeID
	return l.changingVerb(&cobra.Command{
		Use: name + " NODE", Short: short, Long: long, Args: cli.OneArg("the number of a node"), Example: "  quorumlab cluster " + name + " 1",
		PreRunE: func(_ *cobra.Command, args []string) (err error) { // wrong words are told first
			id, err = nodeNumber(args[0])
			return err
		},
	}, func(ctx context.Context, c located, _ []string) error { return do(ctx, c, id) })
}

// orderVerb completes a verb that gives an order to the cluster's supervisor.
func (l *app) orderVerb(cmd *cobra.Command, order func(args []string) (supervisor.Request, error)) *cobra.Command {
	var wanted supervisor.Request
	cmd.PreRunE = func(_ *cobra.Command, args []string) (err error) { // wrong words are told first
		wanted, err = order(args)
		return err
	}
	return l.changingVerb(cmd, func(ctx context.Context, c located, _ []string) error { return c.send(ctx, wanted) })
}

func nodeNumber(text string) (protocols.NodeID, error) {
	id, err := strconv.ParseUint(strings.TrimPrefix(text, "n"), 10, 16)
	if err != nil || id == 0 {
		return 0, cli.UsageError("", "%q is not a node: use its number", text)
	}
	return protocols.NodeID(id), nil
}

// nodeNumbers reads a comma-separated list of nodes, none of which may be in others.
func nodeNumbers(text string, others ...protocols.NodeID) ([]protocols.NodeID, error) {
	var nodes []protocols.NodeID
	for word := range strings.SplitSeq(text, ",") {
		id, err := nodeNumber(strings.TrimSpace(word))
		if err != nil {
			return nil, err
		}
		if slices.Contains(nodes, id) || slices.Contains(others, id) {
			return nil, cli.UsageError("name each node once", "node %d is named twice", id)
		}
		nodes = append(nodes, id)
	}
	return nodes, nil
}

// newClusterPartition makes `cluster partition`.
func newClusterPartition(l *app) *cobra.Command {
	return l.orderVerb(&cobra.Command{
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
			group, err := nodeNumbers(part, named...)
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
		return cutLinks(network.Split(append(groups, others)...), slices.Sorted(slices.Values(named))), nil
	})
}

func cutLinks(pairs []network.Pair, named []protocols.NodeID) supervisor.Request {
	return supervisor.Request{Fault: &sim.Fault{Kind: sim.CutLinks, Pairs: pairs}, Named: named}
}

// newClusterCut makes `cluster cut`.
func newClusterCut(l *app) *cobra.Command {
	return l.orderVerb(&cobra.Command{
		Use: "cut A-B...", Short: "Hold up what one node sends to another, in that direction only", Args: cli.MinArgs(1, "a direction such as 1-2"),
		Example: "  quorumlab cluster cut 1-2 1-3",
	}, func(args []string) (supervisor.Request, error) {
		const example = "quorumlab cluster cut 1-2 holds up what node 1 sends to node 2"
		var pairs []network.Pair
		var named []protocols.NodeID
		for _, arg := range args {
			from, to, ok := strings.Cut(arg, "-")
			if !ok {
				return supervisor.Request{}, cli.UsageError(example, "%q is not a direction", arg)
			}
			a, errFrom := nodeNumber(from)
			b, errTo := nodeNumber(to)
			if err := cmp.Or(errFrom, errTo); err != nil {
				return supervisor.Request{}, err
			}
			if a == b {
				return supervisor.Request{}, cli.UsageError(example, "node %d sends nothing to itself", a)
			}
			pairs, named = append(pairs, network.Pair{From: a, To: b}), append(named, a, b)
		}
		return cutLinks(pairs, named), nil
	})
}

// newClusterHeal makes `cluster heal`.
func newClusterHeal(l *app) *cobra.Command {
	return l.orderVerb(&cobra.Command{
		Use: "heal", Short: "End all partitions and cuts", Args: cli.NoArgs,
	}, func([]string) (supervisor.Request, error) {
		return supervisor.Request{Fault: &sim.Fault{Kind: sim.HealLinks}}, nil
	})
}
