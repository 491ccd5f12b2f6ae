package quorumstore

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
)

// Anti-entropy (Demers et al. 1987; with Merkle trees: DeCandia et al. 2007, section 4.7)
// reconciles replicas that no write or read brings together. Periodically a node compares
// the keys it shares with another node: first the hash of all of them, then, level by
// level, the hashes of the ranges that differ. Only the contents of differing leaves are
// shipped. Every message is self-contained, so any may be lost, duplicated or delayed.

// These texts say in the trace how a node obtained missing versions: by a routine comparison with a
// peer, or by completing the repair of a damaged disk.
const (
	// textAntiEntropy says in the trace that a node got missing versions by comparing Merkle trees
	// with a peer.
	textAntiEntropy = "anti-entropy"
	// textDataRestored says in the trace that a node has recovered the data lost from its disk.
	textDataRestored = "lost data is restored"
)

// These constants give the shape of the Merkle tree that replicas compare. It has treeFan^treeDepth
// leaves. The upper treeBits bits of a key's hash select the key's leaf.
const (
	// treeFan is the number of children of each inner node of the Merkle tree.
	treeFan = 8
	// treeDepth is the number of levels below the root of the Merkle tree.
	treeDepth = 3
	// treeBits is the number of bits in the index of a leaf of the Merkle tree.
	treeBits = 9
	// treeLeaves is the number of leaves of the Merkle tree.
	treeLeaves = 1 << treeBits
)

// merkleTree holds those leaves of a Merkle tree that cover a key, in order. All others have the
// hash 0. Inner nodes are computed on demand.
type merkleTree []merkleLeaf

// merkleLeaf is the hash of the keys and versions that one leaf of a Merkle tree covers.
type merkleLeaf struct {
	index int
	hash  uint64
}

// search returns the position in t of the leaf with the given index, or at which it would be
// inserted, and reports whether it is there.
func (t merkleTree) search(index int) (int, bool) {
	return slices.BinarySearchFunc(t, index, func(leaf merkleLeaf, index int) int { return leaf.index - index })
}

// leafOf returns the index of the Merkle tree leaf that covers a key.
func leafOf(key string) int { return int(ringPosition(key) >> (64 - treeBits)) }

// buildTree returns the Merkle tree over the keys that both this node and the given peer replicate.
// Expired tombstones are left out, so it does not matter when each node removes them.
func (n *Node) buildTree(now time.Duration, peer protocols.NodeID) merkleTree {
	var t merkleTree
	for _, key := range ordered.Keys(n.Cells) {
		if cell := n.Cells[key]; n.isSharedWith(now, peer, key, cell) {
			index := leafOf(key)
			at, found := t.search(index)
			if !found {
				t = slices.Insert(t, at, merkleLeaf{index: index})
			}
			t[at].hash = hashVersions(hashString(t[at].hash, key), cell.Versions)
		}
	}
	return t
}

// isSharedWith reports whether anti-entropy with the given peer should include the given key. The
// argument `cell` is this node's copy of the key. The key is included if the peer is one of its
// replicas too, and the copy is not an expired tombstone.
func (n *Node) isSharedWith(now time.Duration, peer protocols.NodeID, key string, cell Cell) bool {
	return n.Settings.owns(peer, key) && !isExpired(cell.Versions, now, n.Settings.TombstoneAge)
}

// hashVersions mixes the write IDs and version vectors of a key's versions into the given hash, and
// returns the new hash.
func hashVersions(hash uint64, versions []Version) uint64 {
	for i := range versions {
		s := versions[i].Stamp
		hash = hashNumber(hashNumber(hash, uint64(s.Time)), uint64(s.Node))
		hash = hashNumber(hashNumber(hash, uint64(s.Client)), s.Request)
		for _, seen := range versions[i].Context {
			hash = hashNumber(hashNumber(hash, uint64(seen.Client)), seen.Request)
		}
	}
	return mixBits(hash)
}

// levelWidth returns the number of nodes at a level of the Merkle tree. The root is at level 0.
func levelWidth(level int) int { return 1 << (level * treeBits / treeDepth) }

// rangeHash returns the hash of the index-th node at the given level of the Merkle tree. The root
// is at level 0.
func (t merkleTree) rangeHash(level, index int) uint64 {
	span := treeLeaves / levelWidth(level)
	hash := uint64(hashStart)
	next := index * span
	end := (index + 1) * span
	for at, _ := t.search(next); at < len(t) && t[at].index < end; at++ {
		hash = (hashEmptyLeaves(hash, t[at].index-next) ^ t[at].hash) * hashPrime
		next = t[at].index + 1
	}
	return mixBits(hashEmptyLeaves(hash, end-next))
}

// hashEmptyLeaves mixes count empty leaves into hash. Each multiplies it by hashPrime, so the power
// is computed by squaring.
func hashEmptyLeaves(hash uint64, count int) uint64 {
	for factor := uint64(hashPrime); count > 0; factor, count = factor*factor, count/2 {
		if count%2 == 1 {
			hash *= factor
		}
	}
	return hash
}

// scheduleAntiEntropy sets the timer for the next comparison of Merkle trees with a peer. A node
// whose disk has lost data compares about once per tick (the retransmission interval), to get the
// data back soon.
func (n *Node) scheduleAntiEntropy(out *protocols.Effects) {
	every := n.Settings.SyncEvery
	if n.Damaged {
		every = n.Settings.Tick
	}
	if every > 0 {
		out.SetTimer(protocols.Timer{Name: timerAntiEntropy}, every, every*3/2)
	}
}

// onAntiEntropyTimer starts a comparison of Merkle trees with one peer, taking the peers in turn. A
// node that is recovering lost data instead compares with all peers at once. It skips a peer if
// that peer has lost no data itself and the node has caught up with it.
func (n *Node) onAntiEntropyTimer(now time.Duration, out *protocols.Effects) {
	n.scheduleAntiEntropy(out)
	var peers []protocols.NodeID
	for _, node := range n.Settings.Members {
		if node != n.Settings.Self && (n.Damaged || n.Settings.sharesKeysWith(node)) {
			peers = append(peers, node)
		}
	}
	if n.Damaged {
		n.continueRepair(now, peers, out)
		return
	}
	if len(peers) == 0 {
		return
	}
	next := max(0, slices.IndexFunc(peers, func(node protocols.NodeID) bool { return node > n.LastPeer }))
	n.LastPeer = peers[next]
	n.Round = n.nextNumber()
	n.sendRoot(now, n.LastPeer, out)
}

// sendRoot sends peer the root of the Merkle tree over the keys that they share.
func (n *Node) sendRoot(now time.Duration, peer protocols.NodeID, out *protocols.Effects) {
	root := Range{Hash: n.buildTree(now, peer).rangeHash(0, 0)}
	out.Send(peer, Digest{Round: n.Round, Damaged: n.Damaged, Ranges: []Range{root}, FirstLeaf: n.Copies[peer].NextLeaf})
}

// sharesKeysWith reports whether this node and the given node both replicate some range of the
// consistent hashing ring.
func (s *Settings) sharesKeysWith(node protocols.NodeID) bool {
	if s.N == len(s.Members) {
		return slices.Contains(s.Members, s.Self) && slices.Contains(s.Members, node)
	}
	for start := range s.Ring {
		if owners := s.walkRing(start)[:s.N]; slices.Contains(owners, s.Self) && slices.Contains(owners, node) {
			return true
		}
	}
	return false
}

// handle compares the received Merkle tree hashes with the receiver's own. If the trees are equal,
// it replies that they are. Otherwise it replies with the child hashes of the tree nodes that
// differ or, at the bottom level, with the keys and versions in the differing leaves.
func (digest Digest) handle(n *Node, now time.Duration, from protocols.NodeID, out *protocols.Effects) {
	if digest.Level < 0 || digest.Level > treeDepth || digest.FirstLeaf < 0 || len(digest.Ranges) == 0 {
		return
	}
	if digest.Damaged && n.Shipments[from].isInFlight(now, digest) {
		return
	}
	own := n.buildTree(now, from)
	var differ []int
	for _, r := range digest.Ranges {
		if r.Index < 0 || r.Index >= levelWidth(digest.Level) {
			return
		}
		if r.Hash != own.rangeHash(digest.Level, r.Index) {
			differ = append(differ, r.Index)
		}
	}
	switch {
	case digest.Damaged:
		n.answerDamagedPeer(now, from, digest, len(differ) == 0, out)
	case len(differ) == 0:
		if digest.Level == 0 {
			out.Send(from, TreesEqual{Round: digest.Round, Hash: own.rangeHash(0, 0), Damaged: n.Damaged})
		}
	case digest.Level < treeDepth:
		next := Digest{Round: digest.Round, ToInitiator: !digest.ToInitiator, Level: digest.Level + 1}
		for _, index := range differ {
			for child := index * treeFan; child < (index+1)*treeFan; child++ {
				next.Ranges = append(next.Ranges, Range{Index: child, Hash: own.rangeHash(next.Level, child)})
			}
		}
		out.Send(from, next)
	default:
		out.Send(from, n.newLeafContents(now, from, differ))
	}
}

// These constants limit the keys and the bytes in one anti-entropy message, unless a single leaf
// of the Merkle tree has more. The remaining leaves are shipped in later rounds.
const (
	maxShippedEntries = 128
	maxShippedBytes   = 1 << 20
)

// newLeafContents returns an anti-entropy message for peer with the keys and versions in the Merkle
// tree leaves whose indexes are listed in leaves. It includes only keys that peer also replicates,
// and stops adding leaves when the message is full.
func (n *Node) newLeafContents(now time.Duration, peer protocols.NodeID, leaves []int) LeafContents {
	found := map[int][]Entry{}
	for _, key := range ordered.Keys(n.Cells) {
		if cell := n.Cells[key]; slices.Contains(leaves, leafOf(key)) && n.isSharedWith(now, peer, key, cell) {
			found[leafOf(key)] = append(found[leafOf(key)], Entry{Key: key, Versions: cell.Versions})
		}
	}
	contents := LeafContents{WantsReply: true}
	bytes := 0
	for _, leaf := range leaves {
		bytes += entryBytes(found[leaf])
		isFull := len(contents.Entries)+len(found[leaf]) > maxShippedEntries || bytes > maxShippedBytes
		if len(contents.Entries) > 0 && isFull {
			break
		}
		contents.Leaves = append(contents.Leaves, leaf)
		contents.Entries = append(contents.Entries, found[leaf]...)
	}
	return contents
}

// handle stores the key versions from an anti-entropy message that the receiver lacks. If the
// sender asks for it, the receiver also sends back the versions that the sender lacks.
func (contents LeafContents) handle(n *Node, now time.Duration, from protocols.NodeID, out *protocols.Effects) {
	theirs := map[string][]Version{}
	lacked := false
	for _, entry := range contents.Entries {
		theirs[entry.Key] = entry.Versions
		if n.OwnsKey(entry.Key) && !coversAll(n.Cells[entry.Key].Versions, entry.Versions) {
			lacked = true
			n.writeVersions(DiskWrite{Key: entry.Key, Versions: entry.Versions}, out)
		}
	}
	if lacked {
		out.Note(protocols.Note{Kind: protocols.Synchronized, Slot: uint64(from), Text: textAntiEntropy})
	}
	if !contents.WantsReply {
		return
	}
	back := n.newLeafContents(now, from, contents.Leaves)
	back.WantsReply = false
	for _, entry := range contents.Entries {
		// An expired tombstone is not in the tree, but keeps the sender's value out. The leaf would differ for good.
		if own := n.Cells[entry.Key].Versions; len(own) > 0 && isExpired(own, now, n.Settings.TombstoneAge) {
			back.Entries = append(back.Entries, Entry{Key: entry.Key, Versions: own})
		}
	}
	back.Entries = slices.DeleteFunc(back.Entries, func(e Entry) bool { return coversAll(theirs[e.Key], e.Versions) })
	if len(back.Entries) > 0 {
		out.Send(from, back)
	}
}

// A replica whose disk was lost or damaged must not answer reads, because it has forgotten writes
// that it acknowledged. With its help R nodes could reply although none has a write that W nodes
// had stored (Gifford, "Weighted voting for replicated data", 1979). So the replica answers again
// only after it has synchronized with N-W+1 intact owners of each of its keys, one of which must
// have each such write. If too few intact owners are left, it synchronizes with all other owners
// and reports that writes may be lost.
//
// A write in flight may still count an acknowledgement from the lost disk, and complete long after
// the comparison. So the trees are compared twice. Every node that answers the first time stops
// counting this replica in its operations in flight, and the second comparison finds the writes
// that had completed by then (compare Michael, Ports, Sharma and Szekeres, "Recovering shared
// objects without stable storage", DISC 2017).
//
// Under load two trees are hardly ever equal. So a peer whose tree differs sends all its leaves, a few at a
// time. Versions only grow, so the node then has all that the peer had when the pass began.

// Copy is the progress of a damaged node in copying the leaves of one peer.
type Copy struct {
	// NextLeaf is the first leaf that has not arrived.
	NextLeaf int
	// SawDamage is true if the peer was itself damaged when it sent one of the earlier leaves.
	SawDamage bool
}

// continueRepair asks the peers from which the node still needs data. A pass keeps its number, so that
// an answer counts however long it takes.
func (n *Node) continueRepair(now time.Duration, peers []protocols.NodeID, out *protocols.Effects) {
	n.advanceRepair(out)
	if !n.Damaged {
		return
	}
	if n.Round == 0 {
		n.Round = n.nextNumber()
		n.SyncedPeers = map[protocols.NodeID]bool{}
		n.Copies = map[protocols.NodeID]Copy{}
	}
	for _, peer := range peers {
		if !n.SyncedPeers[peer] {
			n.sendRoot(now, peer, out)
		}
	}
}

// answerDamagedPeer stops counting on a peer that has lost data, and sends it the next leaves unless their
// trees are equal.
func (n *Node) answerDamagedPeer(now time.Duration, peer protocols.NodeID, digest Digest, isEqual bool, out *protocols.Effects) {
	for i := range n.Operations {
		if o := &n.Operations[i]; digest.FirstLeaf == 0 && !slices.Contains(o.DamagedNodes, peer) {
			o.DamagedNodes = append(o.DamagedNodes, peer)
		}
	}
	if isEqual {
		out.Send(peer, TreesEqual{Round: digest.Round, Hash: digest.Ranges[0].Hash, Damaged: n.Damaged, DroppedTime: n.expiredTime(now)})
		return
	}
	var remaining []int
	for leaf := digest.FirstLeaf; leaf < treeLeaves; leaf++ {
		remaining = append(remaining, leaf)
	}
	contents := n.newLeafContents(now, peer, remaining)
	n.recordShipment(now, peer, digest, entryBytes(contents.Entries))
	out.Send(peer, LeafRange{
		Round: digest.Round, First: digest.FirstLeaf, End: digest.FirstLeaf + len(contents.Leaves),
		Entries: contents.Entries, Damaged: n.Damaged, DroppedTime: n.expiredTime(now),
	})
}

// isCurrentPass reports whether an answer belongs to the current pass of this node's repair.
func (n *Node) isCurrentPass(round uint64) bool { return n.Damaged && n.Round != 0 && round == n.Round }

// handle stores the next leaves of a peer at a damaged node, and asks for those after them.
func (m LeafRange) handle(n *Node, now time.Duration, from protocols.NodeID, out *protocols.Effects) {
	progress := n.Copies[from]
	if !n.isCurrentPass(m.Round) || m.First != progress.NextLeaf || n.SyncedPeers[from] {
		return
	}
	LeafContents{Entries: m.Entries}.handle(n, now, from, out)
	if _, isRepeated := n.SyncedPeers[from]; !isRepeated || !m.Damaged { // Nothing rests on a second copy from a damaged peer.
		n.CopiedBefore = n.DiskNext
	}
	n.DroppedTime = max(n.DroppedTime, m.DroppedTime)
	sawDamage := progress.SawDamage || m.Damaged
	if m.End >= treeLeaves {
		n.recordSynced(from, !sawDamage, out)
		return
	}
	n.Copies[from] = Copy{NextLeaf: m.End, SawDamage: sawDamage}
	n.sendRoot(now, from, out)
}

// handle processes a peer's report that its Merkle tree equals the one that the receiver had when it asked.
func (m TreesEqual) handle(n *Node, _ time.Duration, from protocols.NodeID, out *protocols.Effects) {
	if n.isCurrentPass(m.Round) {
		n.DroppedTime = max(n.DroppedTime, m.DroppedTime)
		n.recordSynced(from, !m.Damaged, out)
	}
}

// recordSynced records that a damaged node has caught up with a peer, which may complete the repair.
func (n *Node) recordSynced(peer protocols.NodeID, isIntact bool, out *protocols.Effects) {
	delete(n.Copies, peer)
	n.SyncedPeers[peer] = n.SyncedPeers[peer] || isIntact
	n.advanceRepair(out)
}

// advanceRepair takes the next step in the recovery of a node that has lost data from its disk.
//
// There are two passes. The first ends when the node has caught up with every peer, so that all of
// them know of the loss. The second picks up the writes that completed meanwhile. It ends when, for
// every key, the node has done so with an intact replica of every write quorum (without regions, with
// N-W+1) or with all other replicas. Once their versions are on its disk, the node answers reads again.
func (n *Node) advanceRepair(out *protocols.Effects) {
	if !n.DamageAnnounced {
		if len(n.SyncedPeers) == len(n.Settings.Members)-1 {
			n.DamageAnnounced = true
			n.SyncedPeers = nil
			n.Round = 0
		}
		return
	}
	if n.DiskApplied < n.CopiedBefore {
		return // The timer tries again.
	}
	lost := false
	for start := range n.Settings.Ring {
		owners := n.Settings.walkRing(start)[:n.Settings.N]
		if !slices.Contains(owners, n.Settings.Self) {
			continue
		}
		synced := 0
		var uncopied []protocols.NodeID // These owners may have, or have had, a write that this node still lacks.
		for _, owner := range owners {
			wasIntact, ok := n.SyncedPeers[owner]
			if ok {
				synced++
			}
			if !wasIntact {
				uncopied = append(uncopied, owner)
			}
		}
		if n.Settings.includesWriteQuorum(uncopied) {
			if synced < n.Settings.N-1 {
				return
			}
			lost = true
		}
	}
	if lost {
		out.Note(protocols.Note{Kind: protocols.VotesLost, Text: "writes that were only on lost disks are gone"})
	}
	n.Damaged = false
	n.DamageAnnounced = false
	n.SyncedPeers = nil
	n.Copies = nil
	out.Note(protocols.Note{Kind: protocols.Synchronized, Text: textDataRestored})
	n.persist(DiskWrite{}, out, protocols.SetMeta{Meta: n.meta()})
}
