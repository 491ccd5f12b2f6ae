package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/tui/command/internal/cli"
)

// newClusterMembers makes `cluster members`.
func newClusterMembers(l *app) *cobra.Command {
	return l.changingVerb(&cobra.Command{
		Use:   "members [NODES]",
		Short: "Show or change which nodes vote",
		Long: "Members gives votes to the named nodes, and to no others. A node that is left out keeps running but\n" +
			"does not count: its machine can be removed. At any moment only one set of nodes decides. To ask a\n" +
			"node that `cluster up` did not start, use --admin, or PUT /members at its admin address, with\n" +
			"{\"members\": [1, 2, 3]}. A zoo.cfg must have reconfigEnabled=true. Without NODES it lists the members.",
		Example: "  quorumlab cluster members 1,2",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			return cli.OneArg("the nodes that should vote, such as 1,2,3")(cmd, args)
		},
	}, func(ctx context.Context, c located, args []string) error {
		if len(args) == 0 && c.isRemote() {
			return l.printRemoteMembers(ctx, c)
		} else if len(args) == 0 {
			return nil // the status has them
		}
		members, err := nodeNumbers(args[0])
		if err != nil {
			return err
		}
		if c.isRemote() {
			if err := reconfigure(ctx, c, members); err != nil {
				return err
			}
			fmt.Fprintln(l.Out, joinNodes(members))
			return nil
		}
		lock, err := lockMembers(c)
		if err != nil {
			return err
		}
		defer lock.Close()
		return reconfigure(ctx, c, members)
	})
}

// printRemoteMembers prints the members as the first node that answers knows them.
func (l *app) printRemoteMembers(ctx context.Context, c located) error {
	status, err := adminapi.GetAnyStatus(ctx, c.AdminAddresses())
	if err != nil {
		return failure(err)
	}
	fmt.Fprintln(l.Out, joinNodes(status.Members))
	return nil
}

// transferRemoteLeadership asks each node in turn to hand over, until one of them is the leader.
func transferRemoteLeadership(ctx context.Context, c located, to protocols.NodeID) (err error) {
	for _, client := range c.AdminAddresses() {
		err = adminapi.TransferLeadership(ctx, client, to)
		if fault, answered := errors.AsType[*adminapi.Error](err); err == nil || answered && fault.Kind != protocols.NotLeader {
			break
		}
	}
	return failure(err)
}

// membersWithin is how long the members may take to change.
const membersWithin = 15 * time.Second

// reconfigure changes the cluster's members.
func reconfigure(ctx context.Context, c located, members []protocols.NodeID) error {
	ctx, cancel := context.WithTimeout(ctx, membersWithin)
	defer cancel()
	err := adminapi.Reconfigure(ctx, c.AdminAddresses(), members, adminapi.RetryOptions{})
	unknown := errors.Is(err, tcp.ErrUnknown)
	if fault, told := errors.AsType[*adminapi.Error](err); unknown || told && fault.IsOutcomeUnknown() {
		return &cli.ExitError{Code: cli.ExitInconclusive, Err: errors.New("no node confirms that the members have changed\n  hint: `quorumlab cluster status` shows who votes as soon as there is a leader")}
	} else if told {
		return &cli.ExitError{Code: cli.ExitInconclusive, Err: fmt.Errorf("the members stay as they are: %w", fault)}
	}
	return failure(err)
}

// lockMembers keeps others from changing the members. Adding or removing a node reads the members
// and then writes them, which would undo a change made in between.
func lockMembers(c located) (io.Closer, error) {
	lock, err := wal.OS{}.Lock(filepath.Join(c.dir, "members.lock"))
	if errors.Is(err, syscall.EWOULDBLOCK) {
		err = errors.New("another command is changing the members\n  hint: try again when it is done")
	}
	return lock, failure(err)
}

// newClusterAdd makes `cluster add`.
func newClusterAdd(l *app) *cobra.Command {
	return l.changingVerb(&cobra.Command{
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
	}, func(ctx context.Context, c located, _ []string) error {
		lock, err := lockMembers(c)
		if err != nil {
			return err
		}
		defer lock.Close()
		before, err := l.led(ctx, c)
		if err != nil {
			return err
		}
		members, leader := before.voters()
		if err := c.send(ctx, supervisor.Request{Add: true}); err != nil {
			return failure(err)
		}
		if c.Layout, err = supervisor.ReadLayout(c.dir); err != nil {
			return err
		}
		added := c.Nodes[len(c.Nodes)-1]
		followers := slices.DeleteFunc(slices.Clone(before.Nodes), func(n nodeStatus) bool {
			return n.ID == leader.ID || n.PID == 0 && !slices.Contains(members, n.ID)
		})
		for _, node := range append(followers, *leader) {
			if err := adminapi.Reload(ctx, node.Admin); err != nil {
				l.Hint("node %d does not know the new one: %v", node.ID, err)
				continue
			}
			if err := awaitReady(ctx, node.Admin); err != nil {
				l.Hint("node %d knows the new one, but does not serve: %v", node.ID, err)
			}
		}
		if err := awaitReady(ctx, added.Admin); err != nil {
			return err
		}
		return reconfigure(ctx, c, append(members, added.ID))
	})
}

// newClusterRemove makes `cluster remove`.
func newClusterRemove(l *app) *cobra.Command {
	const long = "Remove takes away a node's vote and stops it. It stays down, also after `cluster down` and `cluster\n" +
		"up`, and keeps its data. `cluster restart` brings it back without a vote."
	return l.nodeVerb("remove", "Take away a node's vote, and then stop it", long, func(ctx context.Context, c located, id protocols.NodeID) error {
		lock, err := lockMembers(c)
		if err != nil {
			return err
		}
		defer lock.Close()
		now, err := l.led(ctx, c)
		members, _ := now.voters()
		if members == nil { // a node without a vote can go even if there is no leader
			return err
		}
		if slices.Contains(members, id) {
			if err := reconfigure(ctx, c, slices.DeleteFunc(members, func(m protocols.NodeID) bool { return m == id })); err != nil {
				return err
			}
		}
		return failure(c.send(ctx, supervisor.Request{Remove: id}))
	})
}

// newClusterLead makes `cluster lead`.
func newClusterLead(l *app) *cobra.Command {
	const long = "Lead has the leader hand over to another node, without an election: clients notice only a short\n" +
		"pause. A node that is shut down cleanly hands over by itself. To ask a leader that `cluster up` did\n" +
		"not start, use --admin, or PUT /leader at its admin address, with {\"leader\": 2}."
	return l.nodeVerb("lead", "Make another node the leader", long, func(ctx context.Context, c located, id protocols.NodeID) error {
		if c.isRemote() {
			return transferRemoteLeadership(ctx, c, id)
		}
		now, err := l.led(ctx, c)
		if err != nil {
			return err
		}
		members, leader := now.voters()
		if int(id) > len(now.Nodes) {
			return cli.UsageError("", "there is no node %d; there are 1 to %d", id, len(now.Nodes))
		} else if !slices.Contains(members, id) {
			return cli.UsageError("", "node %d has no vote, so it cannot lead; the voters are %s", id, joinNodes(members))
		}
		err = adminapi.TransferLeadership(ctx, leader.Admin, id)
		if fault, refused := errors.AsType[*adminapi.Error](err); refused && !fault.IsOutcomeUnknown() {
			return failure(err)
		}
		return until(ctx, func() error { // also if the answer was lost
			now, err := statusOf(ctx, c.dir)
			if _, leader := now.voters(); err == nil && (leader == nil || leader.ID != id) {
				err = fmt.Errorf("node %d is not the leader yet", id)
			}
			return err
		})
	})
}

// voters returns the voters and the leader, according to the node with the highest epoch. A node that
// is recovering may have forgotten changes of the members, so any other is believed first.
func (s *clusterStatus) voters() (members []protocols.NodeID, leader *nodeStatus) {
	epoch := uint64(0)
	for i := range s.Nodes {
		node := &s.Nodes[i]
		if node.Door == nil || node.Door.Epoch < epoch {
			continue
		}
		if node.Door.Epoch > epoch {
			epoch, leader = node.Door.Epoch, nil
		}
		if members == nil || !node.Door.Recovering {
			members = node.Door.Members
		}
		if node.Door.Leading {
			leader = node
		}
	}
	return slices.Clone(members), leader
}

// awaitReady waits until a node serves.
func awaitReady(ctx context.Context, admin string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return until(ctx, func() error { return adminapi.CheckReady(ctx, admin) })
}

// until retries until there is no error or the context ends.
func until(ctx context.Context, try func() error) error {
	err := try()
	for err != nil && tcp.Sleep(ctx, 20*time.Millisecond) {
		err = try()
	}
	return failure(err)
}

// joinNodes formats nodes the way users type them.
func joinNodes(nodes []protocols.NodeID) string {
	words := make([]string, len(nodes))
	for i, id := range nodes {
		words[i] = fmt.Sprint(id)
	}
	return strings.Join(words, ",")
}

// led returns the status of a cluster, and an error if it has no leader.
func (l *app) led(ctx context.Context, c located) (clusterStatus, error) {
	s, err := statusOf(ctx, c.dir)
	if _, leader := s.voters(); err != nil || leader != nil {
		return s, err
	}
	if p, err := l.Catalog.Lookup(c.Protocol); err == nil && !p.SupportsReconfigure {
		return s, cli.UsageError("", "the protocol %s has no changes of members, and no handover of leadership", p.Name)
	}
	return s, failure(errors.New("there is no leader"))
}
