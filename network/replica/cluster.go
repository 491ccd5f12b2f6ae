package replica

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// Status is what a replica knows about itself and its cluster. It may be out of date.
type Status struct {
	// ID is the replica's own.
	ID ID
	// Leader is the replica that leads, or 0 if none is known.
	Leader ID
	// Role is the protocol's word for what the replica does, such as "follower". It is "" until the replica has joined a cluster.
	Role string
	// Epoch is the highest term, epoch or ballot that the replica has seen. It grows with each election.
	Epoch uint64
	// Members lists the replicas that vote.
	Members []ID
	// Connected lists the peers with which this replica has a connection.
	Connected []ID
	// IsRecovering is true while the replica has no vote, because its folder was lost, damaged or replaced by an older copy.
	IsRecovering bool
	// Differing lists the peers whose state was not this replica's when they last compared digests. That needs an operator.
	Differing []ID
}

// Status returns the replica's status, without waiting for anything.
func (r *Replica[M, C, R]) Status() Status {
	h := r.host
	role := h.client.Role()
	h.mu.Lock()
	differing := slices.Sorted(maps.Keys(h.differing))
	h.mu.Unlock()
	return Status{
		ID: h.config.ID, Leader: ID(h.leader.Load()), Role: role.Name, Epoch: role.Epoch, Members: slices.Clone(role.Members),
		IsRecovering: h.isRecovering.Load(), Connected: h.connectedPeers(), Differing: differing,
	}
}

func (h *host) connectedPeers() (connected []ID) {
	if driver := h.client.Driver(); driver != nil && !tcp.IsClosed(driver.Done()) {
		for _, peer := range driver.Stats().Peers {
			if peer.Connected {
				connected = append(connected, peer.ID)
			}
		}
	}
	return connected
}

// WriteMetrics writes the metrics of the replica's role, disk, requests and connections in Prometheus' text format. They
// have the same names as those of quorumlab's server. The error is that of w.
func (r *Replica[M, C, R]) WriteMetrics(w io.Writer) error {
	var text strings.Builder
	r.host.client.WriteMetrics(realnode.NewMetricWriter(&text, r.host.config.ID), r.host.disk.Monitor.Stats())
	_, err := io.WriteString(w, text.String())
	return err
}

// AwaitLeadership waits until this replica leads, and returns a context that is canceled when it no longer does.
// The error wraps ErrNotDone.
//
// Use it to run a job at one replica in normal times. It is no lock: a leader that is paused or cut off learns only late that it has been
// replaced. Whatever must happen once has to be decided by a command.
func (r *Replica[M, C, R]) AwaitLeadership(ctx context.Context) (leading context.Context, err error) {
	err = r.host.await(ctx, func() bool {
		leading = r.host.leading
		return leading != nil
	})
	return leading, err
}

// ChangeMembers makes the given replicas the ones that vote. A majority of the old members and one of the new must be up, and each of them
// must have all others in its Config.Peers. A replica that is left out goes on following the log. The error wraps ErrNotDone or ErrUnknown.
func (r *Replica[M, C, R]) ChangeMembers(ctx context.Context, members ...ID) error {
	h := r.host
	members = slices.Compact(slices.Sorted(slices.Values(members)))
	if !protocols.ValidMembers(members, h.config.nodes()) {
		return notDone(fmt.Errorf("the members %v are not some of the peers %v", members, h.config.nodes()))
	}
	driver, err := h.awaitDriver(ctx)
	if err != nil {
		return err
	}
	if node, missing := driver.FindMissingAddress(ctx, slices.Concat(h.client.Role().Members, members)); node != 0 {
		return notDone(fmt.Errorf("the replica %d has no address for %d; add that to its Config.Peers, and reopen it", node, missing))
	}
	_, err = h.execute(tcp.AsOperator(ctx), protocols.Reconfigure{Members: members}, h.submitWrite)
	return err
}
