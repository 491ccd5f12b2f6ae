package control

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/ensemble"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/supervisor"
)

// SetMembers makes the given nodes, and no others, the voting members of the cluster.
func (c Cluster) SetMembers(ctx context.Context, members []protocols.NodeID) error {
	lock, err := c.lockMembers()
	if err != nil {
		return err
	}
	defer lock.Close()
	return c.servers().SetMembers(ctx, members)
}

// lockMembers takes a file lock that keeps other processes from changing the members. Adding or removing a
// node reads the members and then writes them, which would undo a change made in between.
func (c Cluster) lockMembers() (io.Closer, error) {
	lock, err := wal.OS{}.Lock(filepath.Join(c.Dir, "members.lock"))
	if errors.Is(err, syscall.EWOULDBLOCK) {
		err = errors.New("another command is changing the members\n  hint: try again when it is done")
	}
	return lock, ensemble.Failed(err)
}

// electionTimeout is how long an administrative command, such as a membership change, waits for the
// cluster to elect a leader, provided that enough nodes are running to elect one.
const electionTimeout = 15 * time.Second

// statusWithLeader returns the status of the cluster, together with an error if it has no leader.
// It waits for an election that may be in progress, as one is just after the leader was removed.
func (c Cluster) statusWithLeader(ctx context.Context) (ensemble.Status, error) {
	for deadline := time.Now().Add(electionTimeout); ; {
		status, err := c.Status(ctx)
		if _, leader := status.MembersAndLeader(); err != nil || leader != nil {
			return status, err
		}
		if !c.SupportsReconfigure {
			return status, fmt.Errorf("the protocol %s has no membership changes, and no leadership transfer", c.Protocol)
		}
		if !status.Up || status.IsStuck() || time.Now().After(deadline) || !tcp.Sleep(ctx, pollInterval) {
			return status, ensemble.Failed(errors.New("there is no leader"))
		}
	}
}

// AddNode starts one more node, and makes it a voting member once it is ready. In between, it has
// the existing nodes reload their lists of peers one by one, the leader last. If one of them fails
// to reload or to serve again, AddNode passes the error to warn and continues.
func (c Cluster) AddNode(ctx context.Context, warn func(error)) error {
	lock, err := c.lockMembers()
	if err != nil {
		return err
	}
	defer lock.Close()
	before, err := c.statusWithLeader(ctx)
	if err != nil {
		return err
	}
	members, leader := before.MembersAndLeader()
	if err := c.Send(ctx, supervisor.Request{Add: true}); err != nil {
		return ensemble.Failed(err)
	}
	if c.Layout, err = supervisor.ReadLayout(c.Dir); err != nil {
		return err
	}
	added := c.Nodes[len(c.Nodes)-1]
	followers := slices.DeleteFunc(slices.Clone(before.Nodes), func(n ensemble.NodeStatus) bool {
		return n.ID == leader.ID || n.PID == 0 && !slices.Contains(members, n.ID)
	})
	for _, node := range append(followers, *leader) {
		if err := reloadNode(ctx, node); err != nil {
			warn(fmt.Errorf("node %d does not know the new node: %w", node.ID, err))
		} else if err := awaitNodeReady(ctx, node.Admin, reloadTimeout); err != nil {
			warn(fmt.Errorf("node %d knows the new node, but does not serve: %w", node.ID, err))
		}
	}
	if err := awaitNodeReady(ctx, added.Admin, joinTimeout); err != nil {
		return err
	}
	return c.servers().SetMembers(ctx, append(members, added.ID))
}

const (
	// reloadTimeout is how long a node may take to accept a request to reread the list of its peers
	// from its configuration file, and how long it may then take to serve again.
	reloadTimeout = 5 * time.Second
	// joinTimeout is how long a new node may take to start and to catch up with the leader.
	joinTimeout = 30 * time.Second
)

// reloadNode makes a node reload its list of peers. It repeats the request for a while if the node
// runs but is too busy to answer.
func reloadNode(ctx context.Context, node ensemble.NodeStatus) error {
	for deadline := time.Now().Add(reloadTimeout); ; {
		err := adminapi.Reload(ctx, node.Admin)
		_, refused := errors.AsType[*adminapi.Error](err)
		if err == nil || refused || node.State != supervisor.Running || time.Now().After(deadline) || !tcp.Sleep(ctx, pollInterval) {
			return err
		}
	}
}

// awaitNodeReady waits until the node at an admin address is ready, for at most timeout.
func awaitNodeReady(ctx context.Context, address string, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return retry(ctx, func() error { return adminapi.CheckReady(ctx, address) })
}

// RemoveNode takes away a node's vote, and stops the node for good. Its data is kept.
func (c Cluster) RemoveNode(ctx context.Context, id protocols.NodeID) error {
	lock, err := c.lockMembers()
	if err != nil {
		return err
	}
	defer lock.Close()
	status, err := c.statusWithLeader(ctx)
	members, _ := status.MembersAndLeader()
	if members == nil { // Otherwise the error does not matter: a node without a vote can go without a leader.
		return err
	}
	if slices.Contains(members, id) {
		if err := c.servers().SetMembers(ctx, slices.DeleteFunc(members, func(m protocols.NodeID) bool { return m == id })); err != nil {
			return err
		}
	}
	return ensemble.Failed(c.Send(ctx, supervisor.Request{Remove: id}))
}

// TransferLeadership makes node successor the leader, and waits until that node reports that it leads.
func (c Cluster) TransferLeadership(ctx context.Context, successor protocols.NodeID) error {
	status, err := c.statusWithLeader(ctx)
	if err != nil {
		return err
	}
	members, leader := status.MembersAndLeader()
	if int(successor) > len(status.Nodes) {
		return fmt.Errorf("there is no node %d; there are 1 to %d", successor, len(status.Nodes))
	} else if !slices.Contains(members, successor) {
		return fmt.Errorf("node %d has no vote, so it cannot lead; the voters are %s", successor, ensemble.FormatNodes(members))
	}
	err = adminapi.TransferLeadership(ctx, leader.Admin, successor)
	if apiError, ok := errors.AsType[*adminapi.Error](err); ok && !apiError.IsOutcomeUnknown() {
		return ensemble.Failed(err)
	}
	return retry(ctx, func() error { // The transfer may have happened although its response was lost.
		status, err := c.Status(ctx)
		if _, leader := status.MembersAndLeader(); err == nil && (leader == nil || leader.ID != successor) {
			err = fmt.Errorf("node %d is not the leader yet", successor)
		}
		return err
	})
}
