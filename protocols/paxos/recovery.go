package paxos

import (
	"math"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/notes"
)

// Recovery must load every promise and vote that the disk kept, and must know what the node
// has forgotten.
//
// A voter is a disk, not a name. A replacement disk has none of the old one's promises, and
// quorums that relied on them might not intersect. So with a new disk a node is another
// acceptor (Incarnation.Disk): it follows, but has no vote until its readmission has gone through
// the log (configuration.go). No configuration contains both.
//
// If a vote cannot be read any more the acceptor keeps its promise and its other votes, but
// is unsure: it may have voted in any slot, and any ballot, that the damaged record may be
// about. The next record has a Bound for them (Vote.EarlierVotes), or Meta.VoteLimit if there is none, and
// its promise tells it (Unsure). A candidate takes its votes, and counts it in quorums only if
// those that are missing cannot matter (reassure). That is so
//
//   - for slots that are known to be chosen: they need no votes any more;
//   - for a slot where any node has a vote in ballot k, if none that is missing is of a ballot above
//     k. For if something was chosen in a ballot below the candidate's, one of the quorum
//     voted there: so that ballot was k at most. If it was k, the vote in k is for
//     what was chosen, for a ballot has one value a slot. If it was lower, that was found
//     when k was prepared, and proposed anew. With no missing vote this is the rule of Paxos itself.
//
// So one bad record on each of a majority of disks does no harm if another disk has its contents (Alagappan
// et al., "Protocol-aware recovery for consensus-based storage", FAST 2018). Otherwise nobody can tell: if
// n2 and n3 chose a value, n3's disk is lost and n2's vote damaged, the slot looks free to n1, or has an
// older vote for something else (testdata, damaged_vote_that_nobody_else_has). If the others are a quorum
// without an unsure acceptor, a leader fills the log with no-ops until it is sure; if not, they wait.
//
// A damaged snapshot stood for votes in chosen slots, all before the log's first slot. The node
// gets an intact one from any other node. Parts of several damaged ones are not combined: nodes
// take snapshots at different slots, and if a transfer from a to b lies in between, a's balance
// from the earlier and b's from the later one count its amount twice. (In that paper all nodes take
// theirs at the same slot.) If all are damaged, only a backup is left.
//
// If most disks are lost altogether, no quorum is left, and the nodes wait.

// onRecovered begins a life.
func (n *Node) onRecovered(now time.Duration, disk protocols.Disk, out *protocols.Effects) {
	n.Silence = n.Options.Election
	n.Stable.First = max(disk.First, 1)
	n.Stable.Next = disk.NextIndex()
	n.Log.First = 1
	meta, known := disk.Meta.(Meta)
	n.Promised, n.Limit, n.Unsure = meta.Promised, meta.VoteLimit, meta.LostVotes
	n.Life = Incarnation{Disk: disk.Serial, Boots: meta.Boots + 1}
	lost := disk.Serial != meta.Disk
	if lost {
		out.Note(protocols.Note{Kind: protocols.VotesLost, Text: "the disk was replaced: no vote until the others accept it"})
	}
	if snapshot, ok := disk.Snapshot.(Snapshot); ok {
		n.Snapshot = snapshot
		n.Log.Compaction.Reset(snapshot.Sessions)
		n.restore(snapshot, out)
		n.Log.First = snapshot.Slot + 1
	} else {
		out.Note(protocols.Note{Kind: protocols.Restored})
		n.noteConfiguration(&n.Configurations[0], out)
	}
	n.Torn = disk.DescribeDamage() != ""
	sure := n.load(disk)
	if !n.Torn {
		n.Stable.Settled = meta.DurableChosen
		n.Settled = max(n.Settled, meta.DurableChosen)
	}
	n.Seen = n.Promised
	n.writeMeta()
	if last := len(n.Log.Entries) - 1; last >= 0 && len(disk.Damaged) > 0 && disk.Damaged[len(disk.Damaged)-1]+1 == disk.NextIndex() {
		// Write it again, so that the next start knows that the damage predates what follows.
		e := n.Log.Entries[last]
		n.record(n.Log.First+uint64(last), e.Ballot, e.Value)
	}
	n.noteVotes(out)
	n.settle(min(sure, n.Settled), out)
	n.settleRest(out)
	if n.Options.Reads == ReadLease && (known || lost) {
		n.Lease.Until = now + n.Options.Lease // whatever was granted before
	}
	out.Note(protocols.Note{Kind: protocols.Role, Text: "following"})
	n.tick(out)
}

// load reads the votes and determines which are missing. Up to the slot that it returns,
// the log has the chosen values, as far as they are known.
func (n *Node) load(disk protocols.Disk) (sure uint64) {
	sure = math.MaxUint64
	damaged, doubt := disk.SnapshotDamaged, VoteBound{} // that stood for what was before the log
	for i, record := range disk.Log {
		vote, whole := record.(Vote)
		if !whole {
			sure, damaged = min(sure, n.Settled), true
			continue
		}
		if damaged {
			doubt, damaged = doubt.and(vote.EarlierVotes), false
		}
		n.Limit = n.Limit.and(VoteBound{vote.Slot, vote.Ballot})
		n.Settled = max(n.Settled, vote.Chosen)
		if disk.Meta == nil {
			n.Promised = max(n.Promised, vote.Ballot)
		}
		if disk.SnapshotDamaged && len(n.Log.Entries) == 0 {
			n.Log.First = vote.Slot // the log does not begin anywhere
		}
		if vote.Slot >= n.Log.First || disk.SnapshotDamaged {
			n.Log.put(vote.Slot, Entry{Ballot: vote.Ballot, Value: vote.Value, Index: n.Stable.First + uint64(i)})
		}
	}
	if damaged {
		doubt = n.Limit
	}
	n.Doubt, n.Unsure = doubt.Slot, n.Unsure.and(doubt)
	return sure
}

// settle applies what is in the log and known to be chosen, up to a slot.
func (n *Node) settle(last uint64, out *protocols.Effects) {
	for n.Chosen < last && n.Log.at(n.Chosen+1) != nil {
		n.apply(out)
	}
}

// settleRest continues with the slots that the node knew to be chosen before it booted,
// once it has got the missing ones from others.
func (n *Node) settleRest(out *protocols.Effects) {
	if n.Chosen >= n.Doubt {
		n.settle(n.Settled, out)
	}
}

// noteVotes reports the votes that the disk kept: the last of them may have been written
// without the node's knowledge, just before it crashed.
func (n *Node) noteVotes(out *protocols.Effects) {
	for i, e := range n.Log.Entries {
		if e.Ballot != 0 {
			out.Note(protocols.Note{
				Kind: notes.Accepted, Term: uint64(e.Ballot), Slot: n.Log.First + uint64(i), Value: e.Value,
			})
		}
	}
}
