package bootstrap

import (
	"slices"

	"quorumlab/protocols"
)

const (
	// maxIncarnations is how many of a node's latest starts its disk remembers. If a peer last saw
	// an even earlier start, the disk counts as rolled back, which is safe.
	maxIncarnations = 1000
	// maxDisksPerPeer limits how many different disks of one peer a node keeps records of. More
	// than one is needed because an operator may put back a disk that had been replaced.
	maxDisksPerPeer = 8
)

// Label is the record on a node's disk that identifies the disk and the cluster. It also holds the
// latest state that the node has seen of each peer's disk, so that a peer can find out that its
// disk was replaced by an older copy.
type Label struct {
	// Serial is a random number that identifies this disk. It is never 0, and it changes when the
	// disk turns out to have lost data.
	Serial uint64
	// InitialDisks identifies the disks that the cluster's initial members had when it first
	// started, ordered by node. Until Complete is true it is only this node's proposal, or nil.
	InitialDisks []InitialDisk
	// Complete is true once the node knows that all initial members have agreed to start the
	// cluster with the disks in InitialDisks.
	Complete bool
	// Incarnations lists the node's most recent boots since the disk got its current serial number.
	// The current boot is last.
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
	// Draws counts the random IDs that the node has generated, for its disk and for each of its
	// starts. The count is mixed into each new ID to make it unique.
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
	// Incarnation is the random ID that the observed node drew when it last booted from this disk,
	// as far as the observer knows.
	Incarnation uint64
	// Writes is the highest number of durable disk writes that the observed node has reported since
	// its latest known boot.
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

// clone returns a copy of the Label that can be changed without affecting the original. The slices
// InitialDisks and Nodes are shared, because they are only ever replaced as a whole.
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

// isBehind reports whether this disk must have been replaced by an older copy, given o, a state in
// which a peer once saw it. That is so if the peer saw a start of this node that the disk does not
// record, or more writes than the disk records for that start. writeCount is the number of writes
// that the disk holds now.
func (l *Label) isBehind(o Observation, writeCount uint64) bool {
	if o.Serial != l.Serial {
		return false
	}
	i := slices.IndexFunc(l.Incarnations, func(i Incarnation) bool { return i.ID == o.Incarnation })
	if i < 0 {
		return true
	}
	if i+1 < len(l.Incarnations) {
		writeCount = l.Incarnations[i+1].Writes
	}
	return o.Writes > writeCount
}

// observationsOf returns the range l.Observations[start:end] that describes the disks of peer. If
// there are no such entries, start and end are the index at which they would be inserted.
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

// observeIncarnation records which disk a peer is using and the ID of the peer's latest boot, both
// given in o. It reports false, and changes nothing, if both are already recorded as the latest.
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

// addNodes adds the given IDs to the durable list of all nodes that the cluster has ever had. It
// reports whether any of them was new.
func (l *Label) addNodes(nodes []protocols.NodeID) bool {
	union := slices.Concat(l.Nodes, nodes)
	slices.Sort(union)
	union = slices.Compact(union)
	grew := len(union) > len(l.Nodes)
	l.Nodes = union
	return grew
}
