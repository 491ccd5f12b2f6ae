package ensemble

import (
	"context"
	"errors"
	"slices"
	"time"

	"quorumlab/network/server/adminapi"
)

// A Replica is one node's result in a comparison of all nodes' data.
type Replica struct {
	// Server is the node. Its ID is 0 if the node does not tell it.
	Server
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

// CompareReplicas has every node hash its data at the same log position, and
// returns the results. It also returns an OperationError if two hashes differ. If they are all
// equal but a voting member returned none, it returns an OperationError that is marked as
// inconclusive.
func (e Ensemble) CompareReplicas(ctx context.Context) ([]Replica, error) {
	if slices.ContainsFunc(e, func(s Server) bool { return s.ID == 0 }) {
		e = slices.Clone(e)
		for i, node := range e.Status(ctx).Nodes {
			e[i].ID = node.ID
		}
	}
	mark, err := adminapi.AppendMark(ctx, e.AdminAddresses(), 5*time.Second)
	if err != nil {
		return nil, Inconclusive(err)
	}
	digests, errs := adminapi.GetDigests(ctx, e.AdminAddresses(), mark)
	nodesByDigest := map[string]int{}
	for i, digest := range digests {
		if errs[i] == nil {
			nodesByDigest[digest.SHA256]++
		}
	}
	replicas := make([]Replica, len(digests))
	for i, digest := range digests {
		replicas[i] = Replica{
			Server: e[i], IsMember: slices.Contains(mark.Members, e[i].ID), Digest: digest, Err: errs[i],
			Differs: errs[i] == nil && len(nodesByDigest) > 1 && 2*nodesByDigest[digest.SHA256] <= len(digests),
		}
	}
	if len(nodesByDigest) > 1 {
		return replicas, Failed(errors.New("the replicas differ\n  hint: stop a node that differs from the majority, move its data away and start it again; " +
			"it then gets everything from the others. Keep that data: if an old copy of a disk was put back, the node that differs may be the only one with the latest writes"))
	}
	for _, member := range mark.Members { // The user may have named only some nodes of a remote cluster.
		if !slices.ContainsFunc(replicas, func(r Replica) bool { return r.ID == member && r.Err == nil }) {
			return replicas, Inconclusive(errors.New("a voting node does not answer; the other replicas are equal"))
		}
	}
	return replicas, nil
}
