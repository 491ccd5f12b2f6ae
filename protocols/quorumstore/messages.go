package quorumstore

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// Fetch asks a replica for its versions of a key.
type Fetch struct {
	// Number identifies the coordinator's operation. It is never reused, even after a restart, so a
	// late reply cannot match another operation.
	Number uint64
	// Key is the key to read.
	Key string
}

// FetchReply is a replica's reply to Fetch.
type FetchReply struct {
	// Number is copied from the request, and identifies the coordinator's operation.
	Number uint64
	// Versions are the versions of the key on the replica's disk.
	Versions []Version
	// DroppedTime is the replica's Node.DroppedTime.
	DroppedTime int64
}

// handle passes the versions of a key that a replica has sent to the client operation for which the
// coordinator n requested them.
func (m FetchReply) handle(n *Node, now time.Duration, from protocols.NodeID, out *protocols.Effects) {
	n.DroppedTime = max(n.DroppedTime, m.DroppedTime)
	n.onFetchReply(now, from, m.Number, m.Versions, out)
}

// Store asks a node to write versions of a key to its disk, either as one of the key's replicas or
// as a hint for an unreachable replica.
type Store struct {
	// Number identifies the client operation that the sender coordinates, or the hinted write that
	// it is delivering (hinted handoff).
	Number uint64
	// Key is the key to write.
	Key string
	// Versions are merged into the receiver's versions of the key.
	Versions []Version
	// HintFor is the unreachable replica for which the receiver stores the versions as a hint, or 0
	// if the receiver is itself a replica of the key.
	HintFor protocols.NodeID
}

// StoreReply acknowledges a Store. The versions, or versions that supersede them, are on the
// sender's disk.
type StoreReply struct {
	// Number is copied from the request. It identifies a client operation, or a hinted write that
	// is being delivered (hinted handoff).
	Number uint64
	// Key is the key that was written.
	Key string
	// Versions are the versions that the request asked to store.
	Versions []Version
	// HintFor is the unreachable replica for which the sender stored the versions as a hint, or 0
	// if the sender is itself a replica of the key.
	HintFor protocols.NodeID
	// RecordIndex is the index of the log record that holds the versions, unless a snapshot has
	// replaced that record. It lets the checker verify that they are really on disk.
	RecordIndex uint64
}

// Digest carries hashes from one level of the Merkle tree over the keys that sender and receiver
// both replicate.
type Digest struct {
	// Round identifies one comparison of Merkle trees between two nodes. The node that starts the
	// comparison chooses the number.
	Round uint64
	// ToInitiator is true if the receiver is the node that started this comparison of Merkle trees.
	ToInitiator bool
	// Damaged is true if the sender started this comparison of Merkle trees because its disk has
	// lost data.
	Damaged bool
	// Level is the depth in the Merkle tree of the hashes that the message carries. The root is at
	// level 0.
	Level int
	// Ranges holds the index and hash of each Merkle tree node to compare.
	Ranges []Range
	// FirstLeaf is the leaf from which on a damaged sender wants a LeafRange if the trees differ.
	FirstLeaf int
}

// Range is one node of a Merkle tree, which covers a range of key hashes.
type Range struct {
	// Index is the position of the tree node within its level of the Merkle tree.
	Index int
	// Hash is the hash of all keys and versions in the range.
	Hash uint64
}

// TreesEqual tells the node that started an anti-entropy comparison that the root hashes of the two
// Merkle trees match.
type TreesEqual struct {
	// Round identifies the comparison of Merkle trees. It is copied from the request.
	Round uint64
	// Hash is the root hash that the sender's and the receiver's Merkle trees have in common.
	Hash uint64
	// Damaged is true if the sender's own disk has lost data that is not yet repaired.
	Damaged bool
	// DroppedTime stands in for the sender's expired tombstones, which are not compared. It is set only
	// for a receiver that has lost data.
	DroppedTime int64
}

// LeafContents ships the sender's keys in the leaves where two Merkle trees differ.
type LeafContents struct {
	// Leaves holds the indexes of the Merkle tree leaves whose keys the message carries.
	Leaves []int
	// Entries holds the sender's keys in the differing Merkle tree leaves, with their versions.
	Entries []Entry
	// WantsReply is true if the receiver should ship back the versions that the sender lacks.
	WantsReply bool
}

// LeafRange ships all the sender's keys in consecutive leaves of the Merkle tree to a node that has lost data.
type LeafRange struct {
	// Round is copied from the request.
	Round uint64
	// First is the first leaf.
	First int
	// End is the leaf after the last one.
	End int
	// Entries holds the keys with their versions.
	Entries []Entry
	// Damaged is as in TreesEqual.
	Damaged bool
	// DroppedTime is as in TreesEqual.
	DroppedTime int64
}

// Entry is a key with its versions, as shipped by anti-entropy.
type Entry struct {
	// Key is the key that Versions belong to.
	Key string
	// Versions are the sender's versions of the key.
	Versions []Version
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds the versions of
// the key that m acknowledges. It returns a description of what is missing, or an empty text.
func (m StoreReply) CheckDurable(durable protocols.Disk) i18n.Message {
	held := versionsOnDisk(durable, m.RecordIndex, m.Key, m.HintFor)
	for i := range m.Versions {
		// The initial values of keys were never written.
		if !m.Versions[i].Stamp.isInitial() && !covers(held, &m.Versions[i]) {
			return i18n.New("quorumstore.not-durable.version", "Key", m.Key)
		}
	}
	return i18n.Message{}
}

// versionsOnDisk returns the versions of key in the log record at index, or in the snapshot if that
// record was compacted. If hintFor is 0, it looks for the node's own copy of key. Otherwise it
// looks for the versions kept for delivery to the replica hintFor (hinted handoff).
func versionsOnDisk(disk protocols.Disk, index uint64, key string, hintFor protocols.NodeID) []Version {
	if index >= max(disk.First, 1) && index < disk.NextIndex() {
		record, is := disk.Log[index-disk.First].(KeyRecord)
		if !is || record.Key != key || record.HintFor != hintFor {
			return nil
		}
		return record.Versions
	}
	snapshot, _ := disk.Snapshot.(Snapshot)
	if hintFor == 0 {
		return snapshot.Cells[key]
	}
	for i := range snapshot.Hints {
		if snapshot.Hints[i].Owner == hintFor && snapshot.Hints[i].Key == key {
			return snapshot.Hints[i].Versions
		}
	}
	return nil
}
