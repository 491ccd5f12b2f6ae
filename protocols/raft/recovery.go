package raft

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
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
// "Protocol-aware recovery for consensus-based storage", FAST 2018). A node that has compacted the
// entry sends its state instead, which replaces the damaged log up to there.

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
		s.DamagedEnd = disk.NextIndex()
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
	switch entries, at := n.salvagedSuffix(); {
	case at.Index > n.Log.last().Index:
		for id := range n.otherNodes {
			n.requestRepair(id, at, out)
		}
	case at == n.Log.last():
		n.finishRepair(entries, out)
	}
}

// salvagedSuffix returns the salvaged entries that lead up to the log's former end without a gap, and the position before them.
func (n *Node) salvagedSuffix() (entries []Entry, before Position) {
	before = n.Meta.LastBeforeDamage
	for before.Index > n.Log.last().Index {
		e, ok := n.Storage.Salvaged[before]
		if !ok {
			break
		}
		entries = append(entries, e)
		before = e.previous()
	}
	slices.Reverse(entries)
	return entries, before
}

// finishRepair appends the entries with which the log reaches its former end. The repair began at an election
// timeout, so the node does not wait for another.
func (n *Node) finishRepair(entries []Entry, out *protocols.Effects) {
	if len(entries) > 0 {
		n.appendEntries(entries, out)
	}
	out.Note(protocols.Note{Kind: protocols.Synchronized, Slot: n.Meta.LastBeforeDamage.Index, Text: syncedByRepair})
	out.SetTimer(electionTimer, n.Options.Tick, n.Options.electionTimeout()/2+n.Options.Tick)
}

// requestRepair asks a peer for the missing entries that end at the given position, or else for the next chunk of its state.
func (n *Node) requestRepair(peer protocols.NodeID, at Position, out *protocols.Effects) {
	source := n.Storage.Repair.Sources[peer]
	out.Send(peer, RepairRequest{At: at, Count: at.Index - n.Log.last().Index, Last: source.Last, Received: source.Parts.Next() - 1})
}

// Repair holds the states that nodes without a leader send each other in place of compacted entries.
type Repair struct {
	// Offer is this node's state. It has no chunks until a peer needs it.
	Offer SnapshotTransfer
	// Sources holds what has arrived of each peer's state.
	Sources map[protocols.NodeID]RepairSource
}

// RepairSource is the beginning of a peer's state.
type RepairSource struct {
	// Last is the last entry that the state includes.
	Last Position
	// Parts collects its chunks.
	Parts kv.Assembly
}

// SentRepair is a large reply that this node has sent to a peer with a damaged log.
type SentRepair struct {
	// Request is what the peer has asked for.
	Request RepairRequest
	// SentAt is the time at which it was sent.
	SentAt time.Duration
}

// repairTimeouts is the largest number of election timeouts for which a RepairReply is not repeated.
const repairTimeouts = 32

// onRepairRequest replies with the requested entries, if this node has them, so that the sender
// can repair its damaged log. It sends no copy while the last may be in the link, or votes would
// wait behind ever more copies.
func (n *Node) onRepairRequest(now time.Duration, from protocols.NodeID, m RepairRequest, out *protocols.Effects) {
	s := &n.Storage
	reply, bytes := n.newRepairReply(from, m)
	if reply == nil {
		return
	}
	if pause := min(flow.MaxTransmission(bytes), repairTimeouts*n.Options.electionTimeout()); pause > 0 {
		if last := s.SentRepairs[from]; last.Request == m && (now-last.SentAt).Abs() < pause {
			return
		}
		if s.SentRepairs == nil {
			s.SentRepairs = map[protocols.NodeID]SentRepair{}
		}
		s.SentRepairs[from] = SentRepair{Request: m, SentAt: now}
	}
	out.Send(from, reply)
}

// newRepairReply returns the answer to m and its size, or nil. The state is offered only if no other node leads, which would send it anyway.
func (n *Node) newRepairReply(from protocols.NodeID, m RepairRequest) (reply protocols.Message, bytes int) {
	if entries, bytes := n.entriesForRepair(m); entries != nil {
		return RepairReply{Entry: entries[0], Earlier: entries[1:]}, bytes
	}
	if m.At.Index > n.Log.Base.Index || m.At.Index == 0 || n.Leader != 0 && n.Leader != from {
		return nil, 0
	}
	offer := &n.Storage.Repair.Offer
	if offer.Last != n.Log.positionAt(n.CommitIndex) {
		*offer = n.newSnapshotTransfer()
	}
	chunk := offer.Chunks[0]
	if m.Last == offer.Last && uint64(m.Received) < uint64(len(offer.Chunks)) {
		chunk = offer.Chunks[m.Received]
	}
	chunk = chunk.Built()
	return RepairChunk{Last: offer.Last, Configuration: offer.Configuration, Chunk: chunk}, chunk.EncodedSize()
}

// entriesForRepair returns the entries of a RepairReply, and their size. It takes no more once it is as large as a chunk.
func (n *Node) entriesForRepair(m RepairRequest) (entries []Entry, bytes int) {
	for at := m.At; uint64(len(entries)) < m.Count && bytes < n.Options.ChunkBytes; {
		e, isSalvaged := n.Storage.Salvaged[at]
		if !isSalvaged {
			if at.Index <= n.Log.Base.Index || !n.Log.matches(at) {
				break
			}
			e = n.Log.entriesAfter(at.Index - 1)[0]
		}
		entries = append(entries, e)
		bytes += catchup.SizeOf(e.Value)
		at = e.previous()
	}
	return entries, bytes
}

// onRepairChunk collects a peer's state, if the damaged log has had its last entry. By log matching, the state is then
// what the log up to there would give.
func (n *Node) onRepairChunk(from protocols.NodeID, m RepairChunk, out *protocols.Effects) {
	entries, missing := n.salvagedSuffix()
	included := 1 + slices.IndexFunc(entries, func(e Entry) bool { return e.At == m.Last })
	if !n.isDamaged() || n.Leader != 0 || m.Last.Index <= n.Log.last().Index || included == 0 && m.Last != missing {
		return
	}
	repair := &n.Storage.Repair
	source := repair.Sources[from]
	if source.Last != m.Last {
		source = RepairSource{Last: m.Last}
	}
	isNew := m.Chunk.Position == source.Parts.Next()
	isComplete, err := source.Parts.Add(m.Chunk)
	if err != nil {
		delete(repair.Sources, from)
	} else if !isComplete {
		if repair.Sources == nil {
			repair.Sources = map[protocols.NodeID]RepairSource{}
		}
		if repair.Sources[from] = source; isNew { // An answer to each duplicate would start another stream of them.
			n.requestRepair(from, missing, out)
		}
	} else if sessions, err := n.Sessions.Join(source.Parts); err == nil {
		n.replaceDamagedLog(Snapshot{Last: m.Last, Configuration: m.Configuration, Sessions: sessions}, out)
		n.finishRepair(entries[included:], out)
	}
}

// replaceDamagedLog is installSnapshot for a log whose later entries may be the last copies. They go with
// the write of the snapshot, not before it, because that write may take long.
func (n *Node) replaceDamagedLog(s Snapshot, out *protocols.Effects) {
	storage := &n.Storage
	end := storage.recordNumber(n.Log.last().Index + 1)
	if storage.Damaged {
		end = storage.DamagedEnd
	}
	storage.Damaged, storage.Salvaged, storage.Repair = false, nil, Repair{}
	n.saveSnapshot(s, end, false, out)
	n.restoreSnapshot(s, end, out)
}

// onRepairReply stores a peer's intact copies of entries that this node's damaged log lacks, and continues to
// repair the log. If a leader is known, the repair is left to the leader's normal replication.
func (n *Node) onRepairReply(entries []Entry, out *protocols.Effects) {
	if _, known := n.Storage.Salvaged[entries[0].At]; !known && n.isDamaged() && n.Leader == 0 {
		for _, e := range entries {
			n.Storage.salvage(e)
		}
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
