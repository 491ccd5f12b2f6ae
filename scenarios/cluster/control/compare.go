package control

import (
	"context"
	"errors"
	"slices"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/supervisor"
)

// A Replica is one node's result in a comparison of all nodes' data.
type Replica struct {
	// ID is the node's ID. It is 0 for a node of a remote cluster that does not tell it.
	ID protocols.NodeID
	// IsMember is true if the node votes.
	IsMember bool
	// Digest is the hash of the node's data. It is valid only if Err is nil.
	Digest adminapi.Digest
	// Err says why the node returned no hash of its data.
	Err error
	// Differs is true if this node may have diverged: the nodes' hashes of their data are not all
	// equal, and this node's hash is not that of a majority.
	Differs bool
}

// CompareReplicas has every node that was not removed hash its data at the same log position, and
// returns the results. It also returns an OperationError if two hashes differ. If they are all
// equal but a voting member returned none, it returns an OperationError that is marked as
// inconclusive.
func (c Cluster) CompareReplicas(ctx context.Context) ([]Replica, error) {
	c.Nodes = slices.DeleteFunc(slices.Clone(c.Nodes), func(n supervisor.NodeLayout) bool { return n.Removed })
	if c.IsRemote() {
		for i, node := range c.remoteStatus(ctx).Nodes {
			c.Nodes[i].ID = node.ID
		}
	}
	mark, err := adminapi.AppendMark(ctx, c.AdminAddresses(), 5*time.Second)
	if err != nil {
		return nil, inconclusive(err)
	}
	digests, errs := adminapi.GetDigests(ctx, c.AdminAddresses(), mark)
	nodesByDigest := map[string]int{}
	for i, digest := range digests {
		if errs[i] == nil {
			nodesByDigest[digest.SHA256]++
		}
	}
	replicas := make([]Replica, len(digests))
	for i, digest := range digests {
		replicas[i] = Replica{
			ID: c.Nodes[i].ID, IsMember: slices.Contains(mark.Members, c.Nodes[i].ID), Digest: digest, Err: errs[i],
			Differs: errs[i] == nil && len(nodesByDigest) > 1 && 2*nodesByDigest[digest.SHA256] <= len(digests),
		}
	}
	if len(nodesByDigest) > 1 {
		return replicas, failed(errors.New("the replicas differ\n  hint: stop a node that differs from the majority, move its data away and start it again; " +
			"it then gets everything from the others. Keep that data: if an old copy of a disk was put back, the node that differs may be the only one with the latest writes"))
	}
	for _, member := range mark.Members { // The user may have named only some nodes of a remote cluster.
		if !slices.ContainsFunc(replicas, func(r Replica) bool { return r.ID == member && r.Err == nil }) {
			return replicas, inconclusive(errors.New("a voting node does not answer; the other replicas are equal"))
		}
	}
	return replicas, nil
}
