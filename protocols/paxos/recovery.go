package paxos

import (
	"math"
	"time"

	"quorumlab/protocols"
)

// Recovery must load every promise and vote that the disk kept, and must know what the node
// has forgotten.
//
// A voter is a disk, not a name. A replacement disk has none of the old one's promises, and
// quorums that relied on them might not intersect. So with a new disk a node is another
// acceptor (Incarnation.Disk): it follows, but has no vote until its readmission has gone through
// the log (membership.go). No configuration contains both acceptors.
//
// If a vote cannot be read any more, the acceptor keeps its promise and its other votes. The lost
// vote may have been for any slot and ballot within a bound: Vote.EarlierVotes of the next record,
// or Meta.VoteLimit if there is no next record. The acceptor reports that bound in its promises
// (Promise.LostVotes). A candidate uses the acceptor's remaining votes, but counts it in quorums
// only if the lost votes cannot matter (dismissLostVotes). They cannot matter
//
//   - in slots that are known to be chosen, which need no votes any more;
//   - in a slot where some node has a vote in ballot k, if no lost vote has a ballot above k.
//     If a value was chosen in a ballot below the candidate's, a member of the quorum voted in
//     that ballot, so it was at most k. If it was k, the vote in k is for the chosen value, because
//     a ballot has one value per slot. If it was lower, phase 1 of k found the value and proposed
//     it again. Without lost votes this is the ordinary rule of Paxos.
//
// So one bad record on each of a majority of disks does no harm if another disk has its contents
// (Alagappan et al., "Protocol-aware recovery for consensus-based storage", FAST 2018). Otherwise
// the chosen value is unknown: if n2 and n3 chose a value, n3's disk is lost and n2's vote damaged,
// then n1 sees a free slot or an older vote (testdata/damaged_vote_that_nobody_else_has). If the
// intact acceptors are a quorum, the leader fills the affected slots with no-ops; if not, they
// wait.
//
// A damaged snapshot stood for votes in chosen slots, all before the log's first slot. The node
// gets an intact one from any other node. Parts of several damaged ones are not combined: nodes
// take snapshots at different slots, and if a transfer from a to b lies in between, a's balance
// from the earlier and b's from the later one count its amount twice. (In that paper all nodes take
// theirs at the same slot.) If all are damaged, only a backup is left.
//
// If most disks are lost altogether, no quorum is left, and the nodes wait.

// onRecovered restores the node's state from its disk at startup, and applies the slots that the
// disk shows to be chosen.
func (n *Node) onRecovered(now time.Duration, disk protocols.Disk, out *protocols.Effects) {
	n.Silence = n.Options.ElectionTimeout
	n.Storage.First = max(disk.First, 1)
	n.Storage.Next = disk.NextIndex()
	n.Log.First = 1
	meta, known := disk.Meta.(Meta)
	n.Promised = meta.Promised
	n.VoteLimit = meta.VoteLimit
	n.LostVotes = meta.LostVotes
	n.Incarnation = Incarnation{Disk: disk.Serial, Boots: meta.Boots + 1}
	lost := disk.Serial != meta.Disk
	if lost {
		out.Note(protocols.Note{Kind: protocols.VotesLost, Text: "the disk was replaced: no vote until the others accept it"})
	}
	if snapshot, ok := disk.Snapshot.(Snapshot); ok {
		n.Snapshot = snapshot
		n.Log.Compaction.Reset(snapshot.Sessions)
		n.restoreSnapshot(snapshot, out)
		n.Log.First = snapshot.Slot + 1
	} else {
		out.Note(protocols.Note{Kind: protocols.Restored})
		n.noteConfiguration(&n.Configurations[0], out)
	}
	n.DiskDamaged = disk.DescribeDamage() != ""
	sure := n.loadVotes(disk)
	if !n.DiskDamaged {
		n.Storage.DurableChosen = meta.DurableChosen
		n.DurableChosen = max(n.DurableChosen, meta.DurableChosen)
	}
	n.HighestSeen = n.Promised
	n.writeMeta()
	if last := len(n.Log.Entries) - 1; last >= 0 && len(disk.Damaged) > 0 && disk.Damaged[len(disk.Damaged)-1]+1 == disk.NextIndex() {
		// Write the last vote again, so that the next start can bound the damage before it.
		e := n.Log.Entries[last]
		n.appendVote(n.Log.First+uint64(last), e.Ballot, e.Value)
	}
	n.noteVotes(out)
	n.applyUpTo(now, min(sure, n.DurableChosen), out)
	n.applyRecoveredSlots(now, out)
	if n.Options.Reads == ReadLease && (known || lost) {
		n.Lease.Until = now + n.Options.GranterLease // The node may have granted a lease before it crashed.
	}
	out.Note(protocols.Note{Kind: protocols.Role, Text: "following"})
	n.setTickTimer(out)
}

// loadVotes reads the log of accepted values from disk at startup. If records are damaged, it
// stores in n.LostVotes the highest slot and ballot that they may have held. lastIntact is the slot
// up to which the loaded values can be trusted despite the damage. It is math.MaxUint64 if no
// record is damaged.
func (n *Node) loadVotes(disk protocols.Disk) (lastIntact uint64) {
	lastIntact = math.MaxUint64
	// A damaged snapshot has lost the votes before the log.
	damaged := disk.SnapshotDamaged
	lostVotes := VoteBound{}
	for i, record := range disk.Log {
		vote, readable := record.(Vote)
		if !readable {
			lastIntact = min(lastIntact, n.DurableChosen)
			damaged = true
			continue
		}
		if damaged {
			lostVotes = lostVotes.union(vote.EarlierVotes)
			damaged = false
		}
		n.VoteLimit = n.VoteLimit.union(VoteBound{vote.Slot, vote.Ballot})
		n.DurableChosen = max(n.DurableChosen, vote.Chosen)
		if disk.Meta == nil {
			n.Promised = max(n.Promised, vote.Ballot)
		}
		if disk.SnapshotDamaged && len(n.Log.Entries) == 0 {
			n.Log.First = vote.Slot // Without a snapshot, the log begins at its first vote.
		}
		if vote.Slot >= n.Log.First || disk.SnapshotDamaged {
			n.Log.put(vote.Slot, Entry{Ballot: vote.Ballot, Value: vote.Value, Index: n.Storage.First + uint64(i)})
		}
	}
	if damaged {
		lostVotes = n.VoteLimit
	}
	n.LastDamagedSlot, n.LostVotes = lostVotes.Slot, n.LostVotes.union(lostVotes)
	return lastIntact
}

// applyUpTo applies the log up to lastSlot, but stops at the first slot that has no value. The
// caller must know that those slots are chosen.
func (n *Node) applyUpTo(now time.Duration, lastSlot uint64, out *protocols.Effects) {
	for n.Chosen < lastSlot && n.Log.entryAt(n.Chosen+1) != nil {
		n.applyNext(now, out)
	}
}

// applyRecoveredSlots applies the slots that the disk marked as chosen at startup. If the disk was
// damaged, it does nothing until the node has fetched from its peers, and applied, every slot that
// the damage may have affected.
func (n *Node) applyRecoveredSlots(now time.Duration, out *protocols.Effects) {
	if n.Chosen >= n.LastDamagedSlot {
		n.applyUpTo(now, n.DurableChosen, out)
	}
}

// noteVotes reports each vote recovered from disk to the trace and the checkers. The last votes may
// have become durable just before the crash, too late to be reported then.
func (n *Node) noteVotes(out *protocols.Effects) {
	for i, e := range n.Log.Entries {
		if e.Ballot != 0 {
			out.Note(protocols.Note{
				Kind: protocols.Accepted, Term: uint64(e.Ballot), Slot: n.Log.First + uint64(i), Value: e.Value,
			})
		}
	}
}
