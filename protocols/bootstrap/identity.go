package bootstrap

import (
	"fmt"
)

// This file holds the decisions that a transport needs before a message can reach the Node: whom to
// let connect, which of two processes with one node ID to keep, and whose report of such a process to
// believe. The transport supplies the facts, and carries out the result.

// Identity tells a cluster from all others, whatever their names, node IDs and addresses. It is a
// hash of the random serials of the cluster's initial disks, or one of the two constants.
type Identity uint64

const (
	// Unstated is the Identity of a peer that has not said yet to which cluster it belongs.
	Unstated Identity = 0
	// Unformed is the Identity of a node that has neither formed nor joined a cluster.
	Unformed Identity = 1
)

// identityOf returns the identity of the cluster with the given initial disks, or Unformed if they are
// only a proposal. The hash is FNV-1a, and must never change, because nodes compare the results.
func identityOf(disks []InitialDisk, isComplete bool) Identity {
	if !isComplete {
		return Unformed
	}
	hash := uint64(14695981039346656037)
	for _, disk := range disks {
		for _, number := range [...]uint64{uint64(disk.Node), disk.Serial} {
			for shift := 0; shift < 64; shift += 8 {
				hash ^= number >> shift & 0xff
				hash *= 1099511628211
			}
		}
	}
	return max(Identity(hash), Unformed+1)
}

// Identity returns the identity of the cluster to which the disk belongs.
func (l *Label) Identity() Identity { return identityOf(l.InitialDisks, l.Complete) }

// Identity returns the identity of the sender's cluster.
func (m *Hello) Identity() Identity { return identityOf(m.InitialDisks, m.Complete) }

// String returns 16 hexadecimal digits, or a word for one of the constants.
func (i Identity) String() string {
	switch i {
	case Unstated:
		return "unstated"
	case Unformed:
		return "none"
	}
	return fmt.Sprintf("%016x", uint64(i))
}

// IsFormed reports whether i names a cluster.
func (i Identity) IsFormed() bool { return i > Unformed }

// IsForeign reports whether i and other are known to be different clusters.
func (i Identity) IsForeign(other Identity) bool {
	return i.IsFormed() && other.IsFormed() && i != other
}

// Admits reports whether a node of the cluster i answers a caller. A node without a cluster answers
// only its like. It learns of a cluster by calling the addresses in its own configuration, because
// anybody may call it who has an outdated address.
func (i Identity) Admits(caller Identity) bool {
	if i == Unformed {
		return caller == Unformed
	}
	return !i.IsForeign(caller)
}

// Keeps reports whether a node of the cluster i keeps its connection with a live process, the holder,
// when another process calls under the same node ID. The first to come keeps the ID, except that a
// holder which has not shown that it is of this cluster cannot keep out a caller that may be.
func (i Identity) Keeps(holder, caller Identity) bool {
	return !i.IsFormed() || holder == i || holder == caller || caller == Unformed
}

// An IDReport is a peer's answer to the question whether another process has this node's ID.
type IDReport struct {
	// Cluster is the identity of the peer's cluster.
	Cluster Identity
	// IsTaken is true if a live process other than this one is connected to the peer under that ID.
	IsTaken bool
}

// Believes reports whether a node of the cluster i must stop, or may not start, because of a report.
// Two processes with one ID could each complete a quorum, but the IDs of another cluster are no
// concern of this node. known holds the identities that its peers have stated.
//
// A node without a cluster believes everybody, unless most peers are of one cluster.
func (i Identity) Believes(report IDReport, known []Identity) bool {
	if i == Unformed {
		i, _ = commonest(known)
	}
	return report.IsTaken && (!i.IsFormed() || report.Cluster == i)
}

// IsImpostor reports whether a node of the cluster i may not start because of a peer that has stated the
// given identity, while a cluster is connected to a node of its own under that peer's ID. An empty node
// would take an empty impostor for a second lost disk, and join a cluster in which it has no place.
func (i Identity) IsImpostor(stated Identity) bool { return i == Unformed && stated == Unformed }

// commonest returns the cluster that occurs more often among identities than all other clusters
// together, and by how much. It returns Unformed if there is none.
func commonest(identities []Identity) (cluster Identity, lead int) {
	for _, candidate := range identities {
		lead = 0
		for _, other := range identities {
			if other.IsForeign(candidate) {
				lead--
			} else if other.IsFormed() {
				lead++
			}
		}
		if candidate.IsFormed() && lead > 0 {
			return candidate, lead
		}
	}
	return Unformed, 0
}
