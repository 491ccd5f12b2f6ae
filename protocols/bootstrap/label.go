package bootstrap

import (
	"slices"

	"quorumlab/protocols"
)

// These constants limit the bookkeeping with which nodes detect that a disk has lost writes, for
// example because it was restored from a backup.
const (
	// defaultKeptIncarnations is the value of Node.KeptIncarnations on a real server.
	defaultKeptIncarnations = 1000
	// maxDisksPerPeer limits how many different disks of one peer a node keeps records of. More
	// than one is needed because an operator may put back a disk that had been replaced.
	maxDisksPerPeer = 8
)

// Label is the record on a node's disk that identifies the disk and the cluster. It also holds the
// latest state that the node has seen of each peer's disk. A peer whose disk was restored from a
// backup can thus learn that it has lost writes.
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
	// Writes is the number of durable writes that the disk held when this record was saved. If the
	// disk is later found to hold fewer, its log was restored from a backup.
	Writes uint64
	// Observations holds what the node has seen of its peers' disks, ordered by node. Among the
	// disks of one peer, the most recently seen is first.
	Observations []Observation
	// Nodes lists, in increasing order, every node that this node or one of its peers has ever had
	// in an accepted configuration. The replicated log may still name them as former members.
	Nodes []protocols.NodeID
	// Draws counts the random IDs that the node has generated, for its disk and for each of its
	// starts. The count is mixed into each new ID to make it unique.
	Draws uint64
	// IsTrimmed is true if the oldest boots have been removed from Incarnations.
	IsTrimmed bool
	// Generation is the highest Node.Generation that this node has had or heard of.
	Generation uint64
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
	// IsSuperseded is true if the node has since taken part in the wrapped protocol with another disk, and
	// that protocol cannot tell the two apart. This disk then lacks promises, like an older copy.
	IsSuperseded bool
}

// Members returns the initial members of the cluster in increasing order.
func (l *Label) Members() []protocols.NodeID { return nodesOf(l.InitialDisks) }

// ReplacementSerial returns protocols.Disk.Serial for the node that owns the disk: 0 if the cluster first started with it.
func (l *Label) ReplacementSerial(owner protocols.NodeID) uint64 {
	if slices.Contains(l.InitialDisks, InitialDisk{owner, l.Serial}) {
		return 0
	}
	return l.Serial
}

// IsBehind reports whether a peer's label shows that this disk, which holds writeCount writes, is an older copy.
func (l *Label) IsBehind(peer *Label, writeCount uint64) bool {
	return slices.ContainsFunc(peer.Observations, func(o Observation) bool { return l.isBehind(o, writeCount) })
}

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
	l.Incarnations = slices.Clone(l.Incarnations)
	l.Observations = slices.Clone(l.Observations)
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

// isBehind reports whether this disk must have been rolled back, for example by restoring a backup.
// o is a state in which a peer once saw the disk. The disk was rolled back if the peer saw a boot
// of this node that the disk does not record, or more writes during that boot than the disk
// records. writeCount is the number of writes that the disk holds now.
func (l *Label) isBehind(o Observation, writeCount uint64) bool {
	if o.Serial != l.Serial {
		return false
	}
	if o.IsSuperseded {
		return true
	}
	i := slices.IndexFunc(l.Incarnations, func(i Incarnation) bool { return i.ID == o.Incarnation })
	if i < 0 {
		wasRemoved := l.IsTrimmed && o.Writes <= l.Incarnations[0].Writes // See trim.
		return !wasRemoved
	}
	if i+1 < len(l.Incarnations) {
		writeCount = l.Incarnations[i+1].Writes
	}
	return o.Writes > writeCount
}

// trim removes all but the latest incarnations, provided that the disk has been written to since the
// first of those began. writeCount is the number of writes that it holds now.
//
// The number of writes then tells the two kinds of unknown incarnation apart. One that was removed had
// at most Incarnations[0].Writes. One that is lost by a rollback to this label had at least writeCount.
func (l *Label) trim(kept int, writeCount uint64) {
	first := len(l.Incarnations) - kept
	if first > 0 && l.Incarnations[first].Writes < writeCount {
		l.Incarnations = l.Incarnations[first:]
		l.IsTrimmed = true
	}
}

// observationsOf finds the entries of l.Observations that record what this node has seen of one
// peer's disks. They are l.Observations[start:end]. If there are none, start and end are both the
// index at which they would be inserted.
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

// observeIncarnation updates what this node durably remembers about a peer: which disk the peer
// uses, and the ID of its latest boot. o holds both. The result is false if they were already
// recorded, so that nothing has changed.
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

// observeWrites records that a peer has made at least the given number of durable writes to its
// current disk. If the peer later has fewer, its disk was rolled back. The result is true if the
// number is higher than the one recorded before.
func (l *Label) observeWrites(peer protocols.NodeID, writes uint64) bool {
	start, end := l.observationsOf(peer)
	if start == end || l.Observations[start].Writes >= writes {
		return false
	}
	l.Observations[start].Writes = writes
	return true
}

// supersedeEarlierDisks marks all disks of a peer but its current one, and reports whether that is a change.
func (l *Label) supersedeEarlierDisks(peer protocols.NodeID) (hasChanged bool) {
	start, end := l.observationsOf(peer)
	for i := start + 1; i < end; i++ {
		hasChanged = hasChanged || !l.Observations[i].IsSuperseded
		l.Observations[i].IsSuperseded = true
	}
	return hasChanged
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
