package raft

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/kv"
)

// Raft assumes that disks keep what they were given. Real disks do not, and a server that has
// forgotten a vote or an entry must not act as if it never had it. There are two cases.
//
// In the first, the disk was replaced: it is empty, an older copy, or has no readable metadata. The
// node is then a new server, as section 3.8 demands, and no configuration names it. It catches up
// as a learner, and the leader lets it replace the lost server by a change of members (as in Apache
// Kafka, KIP-853). If most voters lose their disks, no quorum is left, and the nodes wait.
//
// In the second, entries or the snapshot are damaged. The node keeps its identity, and records how
// far its log may have reached (Meta.LastBeforeDamage). Until the log is that long again the node
// is no candidate, and votes as if it still had those entries. A leader repairs the log by ordinary
// replication. Without a leader the node fetches the missing entries from any node, so that damage
// on several disks does no harm as long as each entry is intact somewhere (Alagappan et al.,
// "Protocol-aware recovery for consensus-based storage", FAST 2018).

// onRecovered initializes the node at startup. It restores the metadata, snapshot and log from
// disk, and makes the node a follower.
func (n *Node) onRecovered(now time.Duration, disk protocols.Disk, out *protocols.Effects) {
	meta, known := disk.Meta.(Meta)
	if !known && disk.Meta != nil {
		n.halt("the disk was written by another protocol", out)
		return
	}
	n.Meta = meta
	n.Self.Disk = disk.Serial
	snapshot, ok := disk.Snapshot.(Snapshot)
	if !ok {
		snapshot = n.takeSnapshot() // Start from the initial state.
	}
	n.restoreSnapshot(snapshot, max(disk.First, 1), out)
	n.Compaction.Reset(snapshot.Sessions)
	n.loadLog(disk)
	n.Meta.Incarnation++
	n.saveMeta(out)
	if n.Meta.Disk != disk.Serial {
		out.Note(protocols.Note{Kind: protocols.VotesLost, Text: "the disk was replaced: no vote until the others accept it"})
	}
	if at := n.Meta.AppliedConfig; n.Log.matches(at) {
		n.commitTo(now, at.Index, out) // This lets operators see the current members at once.
	}
	if known {
		n.LeaderLeaseEnd = now + n.Options.electionTimeout() // The node may have granted a lease just before it stopped.
	}
	n.becomeRole(Follower, out)
	n.resetElectionTimer(out)
}

// loadLog reads the log from disk up to the first damaged record. Intact entries after that are set
// aside for a later repair.
func (n *Node) loadLog(disk protocols.Disk) {
	s := &n.Storage
	end := n.Log.Base
	s.Damaged = disk.SnapshotDamaged
	if s.Damaged {
		end = n.Meta.LastSnapshot
	}
	for _, record := range disk.Log {
		e, intact := record.(Entry)
		switch {
		case !intact:
			s.Damaged = true
			end = Position{max(n.Meta.LogTerm, end.Term), end.Index + 1}
		case disk.Salvaged && e.At.Index <= n.Log.Base.Index: // A salvage may pair a snapshot with an older log.
		case disk.Salvaged && !disk.SnapshotDamaged && e.previous() == n.Log.last(): // The snapshot covers any damage so far.
			n.appendInMemory(e)
			end = e.At
		case s.Damaged, disk.Salvaged:
			s.salvage(e)
			s.Damaged = true
			end = e.At
		default:
			n.appendInMemory(e)
			end = e.At
		}
	}
	m := &n.Meta
	if s.Damaged {
		m.LastBeforeDamage = maxPosition(m.LastBeforeDamage, end)
	}
	// This changes something only if the metadata was lost.
	m.Term = max(m.Term, end.Term, n.Log.Base.Term)
	m.LogTerm = max(m.LogTerm, end.Term)
	m.LastSnapshot = maxPosition(m.LastSnapshot, n.Log.Base)
}

// salvage keeps the intact entry e, which follows a damaged record on disk, so that the log can be
// rebuilt once the damaged entry has been fetched from a peer.
func (s *Storage) salvage(e Entry) {
	if s.Salvaged == nil {
		s.Salvaged = map[Position]Entry{}
	}
	s.Salvaged[e.At] = e
}

// isDamaged reports whether the log may lack entries that the node has acknowledged.
func (n *Node) isDamaged() bool { return n.Log.last().isBefore(n.Meta.LastBeforeDamage) }

// discardDamage truncates the log on disk at its first damaged record, so that the disk agrees with
// the log in memory. Callers put this off until they must write to the log, because the intact
// entries after the damage may be the only copies in the cluster.
func (n *Node) discardDamage(out *protocols.Effects) {
	if n.Storage.Damaged {
		n.persist(out, protocols.Truncate{From: n.Storage.recordNumber(n.Log.last().Index + 1)})
		n.saveSnapshot(n.takeSnapshot(), n.Storage.recordNumber(n.CommitIndex+1), false, out)
	}
	n.Storage.Damaged = false
	n.Storage.Salvaged = nil
}

// repairLog rebuilds a log that has damaged records on disk, without the help of a leader. It walks
// backwards from the log's former last entry, using the intact entries in n.Storage.Salvaged. If an
// entry is missing, it asks all other nodes for a copy and returns. Once the walk reaches the
// undamaged part of the log, the collected entries are appended to that part.
//
// A crash during this rewrite may lose those entries again. That is safe, because the node
// remembers where its log used to end, and refuses its vote to candidates whose logs are less up to
// date than that.
func (n *Node) repairLog(out *protocols.Effects) {
	if !n.isDamaged() {
		return
	}
	var entries []Entry
	at := n.Meta.LastBeforeDamage
	last := n.Log.last()
	for at.Index > last.Index {
		e, ok := n.Storage.Salvaged[at]
		if !ok {
			out.SendOthers(n.Self.Node, n.Nodes, RepairRequest{At: at})
			return
		}
		entries = append(entries, e)
		at = e.previous()
	}
	if at == last {
		slices.Reverse(entries)
		n.appendEntries(entries, out)
		out.Note(protocols.Note{Kind: protocols.Synchronized, Slot: n.Meta.LastBeforeDamage.Index, Text: syncedByRepair})
	}
}

// SentRepair is a large entry that this node has sent to a peer with a damaged log.
type SentRepair struct {
	// At is the entry's position.
	At Position
	// SentAt is the time at which it was sent.
	SentAt time.Duration
}

// repairTimeouts is the largest number of election timeouts for which a RepairReply is not repeated.
const repairTimeouts = 32

// onRepairRequest replies with the log entry at position, if this node has it, so that the sender
// can repair its damaged log. It sends no copy while the last may be in the link, or votes would
// wait behind ever more copies.
func (n *Node) onRepairRequest(now time.Duration, from protocols.NodeID, position Position, out *protocols.Effects) {
	s := &n.Storage
	e, isSalvaged := s.Salvaged[position]
	if !isSalvaged {
		if position.Index <= n.Log.Base.Index || !n.Log.matches(position) {
			return
		}
		e = n.Log.entriesAfter(position.Index - 1)[0]
	}
	if pause := min(flow.MaxTransmission(kv.SizeOf(e.Value)), repairTimeouts*n.Options.electionTimeout()); pause > 0 {
		if last := s.SentRepairs[from]; last.At == position && (now-last.SentAt).Abs() < pause {
			return
		}
		if s.SentRepairs == nil {
			s.SentRepairs = map[protocols.NodeID]SentRepair{}
		}
		s.SentRepairs[from] = SentRepair{At: position, SentAt: now}
	}
	out.Send(from, RepairReply{Entry: e})
}

// onRepairReply handles e, a peer's intact copy of an entry that is damaged in this node's log. It
// stores the copy and continues to repair the log. If a leader is known, the repair is left to the
// leader's normal replication.
func (n *Node) onRepairReply(e Entry, out *protocols.Effects) {
	if _, known := n.Storage.Salvaged[e.At]; !known && n.isDamaged() && n.Leader == 0 {
		n.Storage.salvage(e)
		n.repairLog(out)
	}
}

// checkDiskAccepted ends this node's recovery from a disk replacement, once the cluster no longer
// counts on the old disk. That is so if the committed configuration lists the node with its new
// disk, or does not list the node at all. The new disk's serial number is then recorded in n.Meta.
// To avoid relying on an outdated configuration, the check is made only after the node has applied
// an entry of the current term.
func (n *Node) checkDiskAccepted(out *protocols.Effects) {
	if n.Meta.Disk == n.Self.Disk || len(n.Configurations) > 1 || n.Log.positionAt(n.CommitIndex).Term != n.Meta.Term {
		return
	}
	if c := n.configuration(); !c.isJoint() && (c.hasVoter(n.Self) || !c.hasVoter(c.serverOf(n.Self.Node))) {
		n.Meta.Disk = n.Self.Disk
		n.saveMeta(out)
	}
}

// reportQuorumLoss reports in the trace, once, if the last election has shown that too many voters
// have lost their disks for a quorum to form.
func (n *Node) reportQuorumLoss(out *protocols.Effects) {
	c := n.configuration()
	if n.Role == Follower || n.QuorumLossReported || n.hasQuorum(c, func(*Progress) bool { return true }) {
		return
	}
	var lostVoters []protocols.NodeID
	for _, p := range n.Peers {
		if slices.ContainsFunc(slices.Concat(c.Voters, c.OldVoters), func(s Server) bool { return s.Node == p.Server.Node && s != p.Server }) {
			lostVoters = append(lostVoters, p.Server.Node)
		}
	}
	n.QuorumLossReported = true
	out.Note(protocols.QuorumLostNote(lostVoters))
}
