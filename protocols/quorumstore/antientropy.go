package quorumstore

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Anti-entropy (Demers et al. 1987; with Merkle trees: DeCandia et al. 2007, section 4.7)
// reconciles replicas that no write or read brings together. Periodically a node compares
// the keys it shares with another node: first the hash of all of them, then, level by
// level, the hashes of the ranges that differ. Only the contents of differing leaves are
// shipped. Every message is self-contained, so any may be lost, duplicated or delayed.

// The Texts of Synchronized, that say how a node got what it lacked.
const (
	antiEntropy = "anti-entropy"
	diskIsBack  = "lost data is restored"
)

// The tree has treeFan^treeDepth leaves; the upper treeBits bits of a key's position on the
// ring select its leaf.
const (
	treeFan    = 8
	treeDepth  = 3
	treeBits   = 9
	treeLeaves = 1 << treeBits
)

// tree holds the hashes of the leaves.
type tree [treeLeaves]uint64

// leafOf returns the leaf in which a key lies.
func leafOf(key string) int { return int(placeOf(key) >> (64 - treeBits)) }

// tree returns the tree over the keys that the node and a peer both own. Old tombstones are
// left out, so it does not matter when one is removed.
func (n *Node) tree(now time.Duration, peer protocols.NodeID) *tree {
	var t tree
	for _, key := range sortedKeys(n.Cells) {
		if cell := n.Cells[key]; n.shared(now, peer, key, cell) {
			leaf := leafOf(key)
			t[leaf] = hashedCell(hashed(t[leaf], key), cell.Versions)
		}
	}
	return &t
}

func (n *Node) shared(now time.Duration, peer protocols.NodeID, key string, cell Cell) bool {
	return n.Settings.owns(peer, key) && !expired(cell.Versions, now, n.Settings.TombstoneAge)
}

func hashedCell(hash uint64, versions []Version) uint64 {
	for i := range versions {
		s := versions[i].Stamp
		hash = hashedNumber(hashedNumber(hash, uint64(s.Time)), uint64(s.Node))
		hash = hashedNumber(hashedNumber(hash, uint64(s.Client)), s.Request)
		for _, seen := range versions[i].Context {
			hash = hashedNumber(hashedNumber(hash, uint64(seen.Client)), seen.Request)
		}
	}
	return mixed(hash)
}

// width returns how many ranges a level has; the root is level 0.
func width(level int) int { return 1 << (level * treeBits / treeDepth) }

// at returns the hash of a range: the index'th of a level.
func (t *tree) at(level, index int) uint64 {
	span := treeLeaves / width(level)
	hash := uint64(hashStart)
	for _, leaf := range t[index*span : (index+1)*span] {
		hash = (hash ^ leaf) * hashPrime
	}
	return mixed(hash)
}

func (n *Node) syncLater(out *protocols.Effects) {
	every := n.Settings.SyncEvery
	if n.Damaged {
		every = n.Settings.Tick
	}
	if every > 0 {
		out.SetTimer(protocols.Timer{Name: timerSync}, every, every*3/2)
	}
}

// onSyncDue compares with the next node; a damaged node compares with all it needs.
func (n *Node) onSyncDue(now time.Duration, out *protocols.Effects) {
	n.syncLater(out)
	var peers []protocols.NodeID
	for _, node := range n.Settings.Members {
		if node != n.Settings.Self && (n.Damaged || n.Settings.together(node)) {
			peers = append(peers, node)
		}
	}
	if len(peers) == 0 {
		if n.Damaged {
			n.mend(out) // it alone had the data
		}
		return
	}
	n.Round = n.next()
	if !n.Damaged {
		next := max(0, slices.IndexFunc(peers, func(node protocols.NodeID) bool { return node > n.Peer }))
		peers = peers[next : next+1]
		n.Peer = peers[0]
	}
	for _, peer := range peers {
		if !n.Synced[peer] {
			root := Range{Hash: n.tree(now, peer).at(0, 0)}
			out.Send(peer, Digest{Round: n.Round, Damaged: n.Damaged, Ranges: []Range{root}})
		}
	}
}

// together reports whether the node and another both own some key.
func (s *Settings) together(node protocols.NodeID) bool {
	for start := range s.Ring {
		if owners := s.from(start)[:s.N]; slices.Contains(owners, s.Self) && slices.Contains(owners, node) {
			return true
		}
	}
	return false
}

// arrive: the node compares, and continues with the ranges that differ.
func (digest Digest) arrive(n *Node, now time.Duration, from protocols.NodeID, out *protocols.Effects) {
	if digest.Level < 0 || digest.Level > treeDepth {
		return
	}
	own := n.tree(now, from)
	var differ []int
	for _, r := range digest.Ranges {
		if r.Index < 0 || r.Index >= width(digest.Level) {
			return
		}
		if r.Hash != own.at(digest.Level, r.Index) {
			differ = append(differ, r.Index)
		}
	}
	switch {
	case len(differ) == 0:
		if digest.Level == 0 {
			for i := range n.Operations {
				if o := &n.Operations[i]; digest.Damaged && !slices.Contains(o.Forgetful, from) {
					o.Forgetful = append(o.Forgetful, from)
				}
			}
			out.Send(from, TreesEqual{Round: digest.Round, Hash: own.at(0, 0), Damaged: n.Damaged})
		}
	case digest.Level < treeDepth:
		next := Digest{Round: digest.Round, ToInitiator: !digest.ToInitiator, Level: digest.Level + 1}
		for _, index := range differ {
			for child := index * treeFan; child < (index+1)*treeFan; child++ {
				next.Ranges = append(next.Ranges, Range{Index: child, Hash: own.at(next.Level, child)})
			}
		}
		out.Send(from, next)
	default:
		out.Send(from, n.contents(now, from, differ))
	}
}

// contentsMax is how many entries are shipped at a time, or those of one leaf.
// What is left over is shipped in the next rounds.
const contentsMax = 128

// contents returns what the node holds in leaves that differ from a peer's.
func (n *Node) contents(now time.Duration, peer protocols.NodeID, leaves []int) LeafContents {
	found := make([][]Entry, treeLeaves)
	for _, key := range sortedKeys(n.Cells) {
		if cell := n.Cells[key]; slices.Contains(leaves, leafOf(key)) && n.shared(now, peer, key, cell) {
			found[leafOf(key)] = append(found[leafOf(key)], Entry{Key: key, Versions: cell.Versions})
		}
	}
	contents := LeafContents{WantsReply: true}
	for _, leaf := range leaves {
		if len(contents.Entries) > 0 && len(contents.Entries)+len(found[leaf]) > contentsMax {
			break
		}
		contents.Leaves = append(contents.Leaves, leaf)
		contents.Entries = append(contents.Entries, found[leaf]...)
	}
	return contents
}

// arrive: the node stores what it lacks, and ships back what the other lacks.
func (contents LeafContents) arrive(n *Node, now time.Duration, from protocols.NodeID, out *protocols.Effects) {
	theirs := map[string][]Version{}
	lacked := false
	for _, entry := range contents.Entries {
		theirs[entry.Key] = entry.Versions
		if n.OwnsKey(entry.Key) && !coversAll(n.Cells[entry.Key].Versions, entry.Versions) {
			lacked = true
			n.keep(Writing{Key: entry.Key, Versions: entry.Versions}, out)
		}
	}
	if lacked {
		out.Note(protocols.Note{Kind: protocols.Synchronized, Slot: uint64(from), Text: antiEntropy})
	}
	if !contents.WantsReply {
		return
	}
	back := n.contents(now, from, contents.Leaves)
	back.WantsReply = false
	back.Entries = slices.DeleteFunc(back.Entries, func(e Entry) bool { return coversAll(theirs[e.Key], e.Versions) })
	if len(back.Entries) > 0 {
		out.Send(from, back)
	}
}

// A replica whose disk was lost or damaged must not answer reads, having forgotten what it
// vouched for: with its help R nodes could answer although none has what W nodes had stored
// (Gifford, Weighted voting for replicated data, 1979: every read quorum meets every write
// quorum, if nobody forgets). So it counts again once it has recovered from enough owners
// of each of its keys that, for every write stored by W nodes including itself, one of them
// has it. If too many have lost their disks, nobody can tell what was written. Then it
// counts once it has what all other owners hold: whatever none of them has is gone for
// good, and it reports this.
//
// But a write in progress may still rely on what the lost disk vouched for, and be answered
// long after the comparison with the others. So they are compared twice. Every node that
// agrees the first time (and any node may coordinate) stops counting this node for its
// operations in progress; the second comparison finds whatever they had answered by then.
// (Michael, Ports, Sharma and Szekeres, "Recovering shared objects without stable storage",
// DISC 2017, have a quorum report which memory each of its members has.)

// arrive: the node takes note that another node holds the same.
func (agreed TreesEqual) arrive(n *Node, now time.Duration, from protocols.NodeID, out *protocols.Effects) {
	if !n.Damaged || agreed.Round != n.Round || agreed.Hash != n.tree(now, from).at(0, 0) {
		return
	}
	if n.Synced == nil {
		n.Synced = map[protocols.NodeID]bool{}
	}
	n.Synced[from] = n.Synced[from] || !agreed.Damaged
	n.mend(out)
}

// mend lets the node answer reads again, if it has recovered what it can.
func (n *Node) mend(out *protocols.Effects) {
	if !n.Disowned {
		if len(n.Synced) == len(n.Settings.Members)-1 {
			n.Disowned, n.Synced, n.Round = true, nil, 0
		}
		return
	}
	lost := false
	for start := range n.Settings.Ring {
		owners := n.Settings.from(start)[:n.Settings.N]
		if !slices.Contains(owners, n.Settings.Self) {
			continue
		}
		synced, whole := 0, 0
		for _, owner := range owners {
			wasWhole, is := n.Synced[owner]
			if is {
				synced++
			}
			if wasWhole {
				whole++
			}
		}
		if whole < n.Settings.N-n.Settings.W+1 {
			if synced < n.Settings.N-1 {
				return
			}
			lost = true
		}
	}
	if lost {
		out.Note(protocols.Note{Kind: protocols.VotesLost, Text: "writes that were only on lost disks are gone"})
	}
	n.Damaged, n.Disowned, n.Synced = false, false, nil
	out.Note(protocols.Note{Kind: protocols.Synchronized, Text: diskIsBack})
	n.persist(Writing{}, out, protocols.SetMeta{Meta: Meta{Disk: n.Disk, Incarnation: n.Life}})
}
