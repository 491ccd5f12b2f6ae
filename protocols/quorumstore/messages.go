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
	// Number is copied from the request.
	Number uint64
	// Versions are the versions of the key on the replica's disk.
	Versions []Version
}

// handle passes a replica's versions to the operation that requested them.
func (m FetchReply) handle(n *Node, now time.Duration, from protocols.NodeID, out *protocols.Effects) {
	n.onFetchReply(now, from, m.Number, m.Versions, out)
}

// Store asks a node to write versions of a key to its disk, as an owner or as a hint.
type Store struct {
	// Number identifies the sender's operation, or the hint that it is delivering.
	Number uint64
	// Key is the key to write.
	Key string
	// Versions are merged into the receiver's versions of the key.
	Versions []Version
	// HintFor is the unreachable owner for which the receiver stores a hint, or 0 if the receiver is
	// an owner itself.
	HintFor protocols.NodeID
}

// StoreReply acknowledges a Store. The versions, or versions that supersede them, are on the
// sender's disk.
type StoreReply struct {
	// Number is copied from the request.
	Number uint64
	// Key is copied from the request.
	Key string
	// Versions is copied from the request.
	Versions []Version
	// HintFor is copied from the request.
	HintFor protocols.NodeID
	// RecordIndex is the index of the log record that holds the versions, unless a snapshot has
	// replaced that record. CheckDurable uses it.
	RecordIndex uint64
}

// Digest carries hashes from one level of the Merkle tree over the keys that sender and receiver
// both own.
type Digest struct {
	// Round identifies the comparison. The node that started the comparison chose it.
	Round uint64
	// ToInitiator is true if the receiver is the node that started the comparison.
	ToInitiator bool
	// Damaged is true if the sender started the comparison because its disk has lost data.
	Damaged bool
	// Level is the depth in the tree. The root is at level 0.
	Level int
	// Ranges are the tree nodes to compare.
	Ranges []Range
}

// Range is one node of a Merkle tree, which covers a range of the ring.
type Range struct {
	// Index is the position of the node within its level.
	Index int
	// Hash is the hash of all keys and versions in the range.
	Hash uint64
}

// TreesEqual is the reply to a root Digest that matches the receiver's Merkle tree.
type TreesEqual struct {
	// Round is copied from the Digest.
	Round uint64
	// Hash is the root hash of both trees.
	Hash uint64
	// Damaged is true if the sender's own disk has lost data that is not yet repaired.
	Damaged bool
}

// LeafContents ships the sender's keys in the leaves where two Merkle trees differ.
type LeafContents struct {
	// Leaves are the indexes of the leaves that the message covers.
	Leaves []int
	// Entries are the keys in those leaves, with their versions.
	Entries []Entry
	// WantsReply is true if the receiver should ship back the versions that the sender lacks.
	WantsReply bool
}

// Entry is a key with its versions, as shipped by anti-entropy.
type Entry struct {
	// Key is the name of the key.
	Key string
	// Versions are the sender's versions of the key.
	Versions []Version
}

// CheckDurable implements protocols.DurableClaim. The acknowledged versions must be on the
// sender's disk.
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

// versionsOnDisk returns the versions of key in the log record with the given index, or in the
// snapshot if that record was compacted. A nonzero owner selects the hint for that owner.
func versionsOnDisk(disk protocols.Disk, index uint64, key string, owner protocols.NodeID) []Version {
	if index >= disk.First && index < disk.NextIndex() {
		record, is := disk.Log[index-disk.First].(KeyRecord)
		if !is || record.Key != key || record.HintFor != owner {
			return nil
		}
		return record.Versions
	}
	snapshot, _ := disk.Snapshot.(Snapshot)
	if owner == 0 {
		return snapshot.Cells[key]
	}
	for i := range snapshot.Hints {
		if snapshot.Hints[i].Owner == owner && snapshot.Hints[i].Key == key {
			return snapshot.Hints[i].Versions
		}
	}
	return nil
}
