package quorumstore

import (
	"fmt"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// Fetch asks a replica what it holds for a key. Numbers are the sender's and are never
// reused, even after a restart: a late answer cannot match another request.
type Fetch struct {
	Number uint64
	Key    string
}

// FetchReply answers Fetch with what is on the sender's disk.
type FetchReply struct {
	Number   uint64
	Versions []Version
}

func (m FetchReply) arrive(n *Node, now time.Duration, from protocols.NodeID, out *protocols.Effects) {
	n.answered(now, from, m.Number, m.Versions, out)
}

// Store asks a replica to keep versions of a key: for itself or, as a hint, for
// the owner in For.
type Store struct {
	Number   uint64
	Key      string
	Versions []Version
	HintFor  protocols.NodeID
}

// StoreReply answers Store: the versions, or ones that replace them, are on the sender's disk,
// in the record At of its log or in the snapshot that replaced the record.
type StoreReply struct {
	Number      uint64
	Key         string
	Versions    []Version
	HintFor     protocols.NodeID
	RecordIndex uint64
}

// Digest compares a level of the Merkle tree over the keys that sender and
// receiver both own: it holds the hash of some ranges. Round is the number of
// the node that began the comparison, Back whether the receiver is that one, Damaged
// whether that node has lost something.
type Digest struct {
	Round                uint64
	ToInitiator, Damaged bool
	Level                int
	Ranges               []Range
}

// Range is one node of a Merkle tree: the Index'th of its level.
type Range struct {
	Index int
	Hash  uint64
}

// TreesEqual answers the Digest that began Round: the trees are equal; Hash is that
// of their root. Damaged: the sender itself may lack something.
type TreesEqual struct {
	Round, Hash uint64
	Damaged     bool
}

// LeafContents ships what the sender holds in the leaves where the trees differ.
// With Answer the receiver ships back what the sender lacks.
type LeafContents struct {
	Leaves     []int
	Entries    []Entry
	WantsReply bool
}

// Entry is a key with its versions.
type Entry struct {
	Key      string
	Versions []Version
}

// CheckDurable reports whether the sender's disk supports the acknowledgement.
func (m StoreReply) CheckDurable(durable protocols.Disk) i18n.Message {
	held := heldOnDisk(durable, m.RecordIndex, m.Key, m.HintFor)
	for i := range m.Versions {
		// The initial values of keys were never written.
		if !m.Versions[i].Stamp.initial() && !covers(held, &m.Versions[i]) {
			return i18n.Plain(fmt.Sprintf("a version of key %q is not on disk", m.Key))
		}
	}
	return i18n.Message{}
}

// heldOnDisk returns the versions that a record of the log, or the snapshot in
// its place, has of a key.
func heldOnDisk(disk protocols.Disk, at uint64, key string, owner protocols.NodeID) []Version {
	if at >= disk.First && at < disk.NextIndex() {
		record, is := disk.Log[at-disk.First].(KeyRecord)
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
