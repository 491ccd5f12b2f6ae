package primarybackup

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"quorumlab/protocols"
)

// Recovery must find the longest chain of entries on the disk, and deliver only those that
// are surely committed.

func (n *Node) onRecovered(disk protocols.Disk, out *protocols.Effects) {
	if n.Settings.TakesForNew {
		disk.Serial = 0
	}
	meta := metaOf(disk)
	n.Disk = disk.Serial
	n.Term, n.Lost, n.TermsLost, n.DurableTerm = meta.Term, meta.LostUpTo, meta.TermsLost, meta.Term
	n.Snapshot, n.DiskNext = snapshotOf(disk), disk.NextIndex()
	if disk.Snapshot == nil {
		n.Snapshot.Machine = n.Sessions.Snapshot() // as it was given
	}
	forgot := meta.Disk != disk.Serial
	if forgot || disk.SnapshotDamaged {
		n.Lost, n.TermsLost = anyIndex, n.TermsLost || forgot
	}
	n.recoverLog(disk, out)
	n.Term = max(n.Term, n.last().Term)
	if forgot || disk.SnapshotDamaged {
		n.persist(out, protocols.SetMeta{Meta: n.meta()}, protocols.SaveSnapshot{Snapshot: n.Snapshot})
		n.note(out, protocols.VotesLost, 0, "the disk has lost acknowledged data: the node must recover it first")
	}
	n.Durable = n.last().Index
	n.Commit, n.Applied = n.committed(), n.Snapshot.Last.Index
	n.Writes = map[protocols.ClientID]Write{}
	n.Reads = map[protocols.ClientID]Read{}
	n.Sessions.Restore(n.Snapshot.Machine)
	n.restored("recovered", out)
	n.apply(out)
	if n.Settings.owner(n.Term) == n.Settings.Self && disk.Serial == 0 && disk.IsEmpty() {
		n.claim(n.Term, out)
		return
	}
	n.resume(out)
}

// recoverLog reads the chain of entries that continues the snapshot, and truncates the rest
// from the disk: whatever follows damage.
func (n *Node) recoverLog(disk protocols.Disk, out *protocols.Effects) {
	for i, record := range disk.Log {
		entry, readable := record.(Entry)
		if end := n.last(); !readable || entry.Index != end.Index+1 || entry.PrevTerm != end.Term {
			var writes []protocols.Write
			if len(disk.Damaged) > 0 {
				n.Lost = max(n.Lost, end.Index+uint64(len(disk.Log)-i))
				writes = append(writes, protocols.SetMeta{Meta: n.meta()})
			}
			n.DiskNext = disk.First + uint64(i)
			n.persist(out, append(writes, protocols.Truncate{From: n.DiskNext})...)
			return
		}
		n.Log = append(n.Log, entry)
	}
}

// committed returns how much of the recovered log is surely committed. With async, whatever
// left the primary's disk was committed there. With sync it is what the last entry says:
// others may not have the rest.
func (n *Node) committed() uint64 {
	if n.Settings.Replication != replicationSync {
		return n.last().Index
	}
	if len(n.Log) == 0 {
		return n.Snapshot.Last.Index
	}
	return max(n.Snapshot.Last.Index, n.Log[len(n.Log)-1].Commit)
}

// resume takes the role that the term implies.
func (n *Node) resume(out *protocols.Effects) {
	own := n.Settings.owner(n.Term) == n.Settings.Self
	switch {
	case own && n.Lost == 0:
		n.claim(n.nextOwn(n.Term), out)
	case own && n.Settings.Takeover == takeoverOff:
		n.take(RoleHalted, out)
		n.note(out, protocols.Halted, n.Lost, "the log is incomplete, and takeover is off")
	default:
		n.take(RoleBackup, out)
		n.follow(out)
		n.watchPrimary(out)
	}
}

// recoverLost records on disk that the entries lost to damage have been recovered from a
// primary.
func (n *Node) recoverLost(out *protocols.Effects) {
	if n.Lost > 0 && n.Synced && n.Durable >= n.Lost {
		n.Lost = 0
		n.persist(out, protocols.SetMeta{Meta: n.meta()})
	}
}

// With a lost disk the node forgets what it acknowledged and which terms it led. If it
// treated the empty disk as new, it would lead its old term again with no data, and its
// backups would follow (Redis documentation, replication, "Safety of replication when
// master has persistence turned off"). So it neither leads nor answers until it has the log
// back from a primary (as in Viewstamped Replication Revisited, section 4.3), and it skips
// some of its own terms, because it may have led them. The same goes for an older copy of
// the disk: its metadata name the original disk, but it now has another serial.
//
// If all nodes have lost something, none is left that knows more. Then the best remaining
// log is used, and its node reports this.

// anyIndex stands for the end of a log when it is unknown.
const anyIndex = math.MaxUint64

// termsLost is how many terms are skipped to cover those a lost disk knew.
const termsLost = 10_000

// nextOwn returns the node's next term after one, which it has surely never led.
func (n *Node) nextOwn(term uint64) uint64 {
	if n.TermsLost {
		term += termsLost
	}
	return n.Settings.nextOwn(term)
}

// askBereft asks all others whether their logs are whole.
func (n *Node) askBereft(out *protocols.Effects) {
	n.Bereft = map[protocols.NodeID]EntryID{}
	out.SendOthers(n.Settings.Self, n.Settings.Nodes, IncompleteLog{Term: n.Term, Last: n.last(), WantsReply: true})
}

// arrive: if all nodes have lost something, the one with the best log leads; the first wins a tie.
func (m IncompleteLog) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	switch {
	case n.Role != RoleBackup:
		return
	case n.Lost == 0:
		if from == n.Settings.owner(n.Term) { // the primary is there, and will not lead
			n.takeOverLater(n.Settings.nextOwn(n.Term)-n.Term-1, out)
		}
		return
	case m.WantsReply:
		out.Send(from, IncompleteLog{Term: n.Term, Last: n.last()})
		return
	case n.Bereft == nil:
		return // nobody asked
	}
	n.Bereft[from] = m.Last
	if len(n.Bereft) < len(n.Settings.Nodes)-1 {
		return
	}
	for _, node := range slices.Sorted(maps.Keys(n.Bereft)) {
		theirs, own := n.Bereft[node], n.last()
		order := cmp.Or(cmp.Compare(theirs.Term, own.Term), cmp.Compare(theirs.Index, own.Index))
		if order > 0 || order == 0 && node < n.Settings.Self {
			return
		}
	}
	n.note(out, protocols.VotesLost, n.last().Index, "every log is incomplete: entries that were only on lost disks are gone")
	n.Lost = 0
	n.claim(n.nextOwn(n.Term), out)
}

// Repaired implements protocols.Repairable.
func (n *Node) Repaired() bool { return n.Lost == 0 }

// meta is what the metadata on disk must say now.
func (n *Node) meta() Meta {
	return Meta{Term: n.Term, LostUpTo: n.Lost, TermsLost: n.TermsLost, Disk: n.Disk}
}
