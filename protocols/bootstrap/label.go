package bootstrap

import (
	"slices"

	"quorumlab/protocols"
)

const (
	// maxIncarnations is how many of a node's latest starts its disk remembers. If a peer last saw
	// an even earlier start, the disk counts as rolled back, which is safe.
	maxIncarnations = 1000
	// maxDisksPerPeer is for how many different disks of one peer a node remembers the last state
	// that it saw. More than one is needed because an operator may put back a disk that had been
	// replaced.
	maxDisksPerPeer = 8
)

// Label is the record on a node's disk that identifies the disk and the cluster. It also holds what
// the node has seen of its peers' disks, from which those peers can tell that they were rolled
// back.
type Label struct {
	// Serial is a random number that identifies this disk. It is never 0, and it changes when the
	// disk turns out to have lost data.
	Serial uint64
	// InitialDisks identifies the disks that the cluster's initial members had when it first
	// started, ordered by node. Until Complete is true it is only this node's proposal, or nil.
	InitialDisks []InitialDisk
	// Complete is true once the node knows that the cluster was bootstrapped with InitialDisks.
	Complete bool
	// Incarnations lists the node's latest starts since the disk got its current serial number. The
	// current start is last.
	Incarnations []Incarnation
	// Writes is the number of durable writes that the disk held when this record was saved. A log
	// with fewer writes has been rolled back.
	Writes uint64
	// Observations holds what the node has seen of its peers' disks, ordered by node. Among the
	// disks of one peer, the most recently seen is first.
	Observations []Observation
	// Nodes lists, in increasing order, every node that this node or one of its peers has ever had
	// in its configuration. The replicated log may still name them as former members.
	Nodes []protocols.NodeID
	// Draws counts the IDs that were generated for this disk and for the node's starts. It is mixed
	// into each new ID to make it unique.
	Draws uint64
}

// InitialDisk names the disk that an initial member had when the cluster first started.
type InitialDisk struct {
	// Node is the member.
	Node protocols.NodeID
	// Serial is the random number that identifies the member's disk.
	Serial uint64
}

// Incarnation is a disk's record of one start of its node.
type Incarnation struct {
	// ID is a random number that no other start of the node has.
	ID uint64
	// Writes is the number of writes that the disk held at the start.
	Writes uint64
}

// Observation is the latest state in which one node has seen a disk of another node.
type Observation struct {
	// Node is the owner of the disk.
	Node protocols.NodeID
	// Serial is the random number that identifies the observed disk.
	Serial uint64
	// Incarnation is the random ID of the latest known start of the observed node with this disk.
	Incarnation uint64
	// Writes is the highest number of durable writes that the observed node has reported since that
	// start.
	Writes uint64
}

// Members returns the initial members of the cluster in increasing order.
func (l *Label) Members() []protocols.NodeID { return nodesOf(l.InitialDisks) }

// nodesOf returns the nodes to which the given disks belong.
func nodesOf(disks []InitialDisk) []protocols.NodeID {
	var nodes []protocols.NodeID
	for _, disk := range disks {
		nodes = append(nodes, disk.Node)
	}
	return nodes
}

// clone returns a copy of the label that can be changed independently. InitialDisks and Nodes are
// shared, because they are only ever replaced as a whole.
func (l Label) clone() Label {
	l.Incarnations, l.Observations = slices.Clone(l.Incarnations), slices.Clone(l.Observations)
	return l
}

// currentIncarnation returns the disk's record of the node's latest start, or the zero value if the
// disk is new.
func (l *Label) currentIncarnation() Incarnation {
	if len(l.Incarnations) == 0 {
		return Incarnation{}
	}
	return l.Incarnations[len(l.Incarnations)-1]
}

// isBehind reports whether o, a peer's record of this disk, proves that the disk was rolled back.
// That is so if the peer saw a start of this node that the disk does not list, or more writes than
// the disk held at the end of that run. writes is the number of writes that the disk holds now.
func (l *Label) isBehind(o Observation, writes uint64) bool {
	if o.Serial != l.Serial {
		return false
	}
	i := slices.IndexFunc(l.Incarnations, func(i Incarnation) bool { return i.ID == o.Incarnation })
	if i < 0 {
		return true
	}
	if i+1 < len(l.Incarnations) {
		writes = l.Incarnations[i+1].Writes
	}
	return o.Writes > writes
}

// observationsOf returns the range of indices in Observations that describe the disks of one peer.
// If there are none, both results are the index at which they would be inserted.
func (l *Label) observationsOf(peer protocols.NodeID) (start, end int) {
	for start < len(l.Observations) && l.Observations[start].Node < peer {
		start++
	}
	end = start
	for end < len(l.Observations) && l.Observations[end].Node == peer {
		end++
	}
	return start, end
}

// observeIncarnation records o as the latest known disk and start of a peer. It reports false, and
// changes nothing, if both are already the latest known.
func (l *Label) observeIncarnation(o Observation) bool {
	start, end := l.observationsOf(o.Node)
	if start < end && l.Observations[start].Serial == o.Serial && l.Observations[start].Incarnation == o.Incarnation {
		return false
	}
	kept := []Observation{o}
	for _, earlier := range l.Observations[start:end] {
		if earlier.Serial != o.Serial && len(kept) < maxDisksPerPeer {
			kept = append(kept, earlier)
		}
	}
	l.Observations = slices.Replace(l.Observations, start, end, kept...)
	return true
}

// observeWrites records that a peer's current disk holds at least the given number of writes. It
// reports whether that is more than was known.
func (l *Label) observeWrites(peer protocols.NodeID, writes uint64) bool {
	start, end := l.observationsOf(peer)
	if start == end || l.Observations[start].Writes >= writes {
		return false
	}
	l.Observations[start].Writes = writes
	return true
}

// addNodes adds nodes to Label.Nodes, and reports whether any of them was new.
func (l *Label) addNodes(nodes []protocols.NodeID) bool {
	union := slices.Concat(l.Nodes, nodes)
	slices.Sort(union)
	union = slices.Compact(union)
	grew := len(union) > len(l.Nodes)
	l.Nodes = union
	return grew
}
