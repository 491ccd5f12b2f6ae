package raft

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Raft assumes that disks keep what they were given. Real ones do not, and a server that has
// forgotten a vote or an entry must not act as if it never had it. There are two cases.
//
// The disk is another one: empty, an older copy, or without readable metadata. The node is
// then a new server, as section 3.8 demands, and no configuration names it. It learns, and
// the leader lets it replace the lost server by a change of members (as in Apache Kafka,
// KIP-853). If most voters lose their disks, no quorum is left, and the nodes wait.
//
// Entries or the snapshot are damaged. The node keeps its identity, and records how far its
// log went at most (Meta.Had). Until the log is that long again it does not stand for
// election, and votes as if it were. A leader repairs it by ordinary replication. Without a
// leader it fetches the missing entries from any node, so that damage on several disks does no
// harm as long as each entry is whole somewhere (Alagappan et al., "Protocol-aware recovery for
// consensus-based storage", FAST 2018).

func (n *Node) onRecovered(now time.Duration, disk protocols.Disk, out *protocols.Effects) {
	meta, known := disk.Meta.(Meta)
	if !known && disk.Meta != nil {
		n.halt("the disk was written by another protocol", out)
		return
	}
	n.Meta, n.Self.Disk = meta, disk.Serial
	snapshot, ok := disk.Snapshot.(Snapshot)
	if !ok {
		snapshot = n.snapshot() // of the initial state
	}
	n.restore(snapshot, max(disk.First, 1), out)
	n.Compaction.Reset(snapshot.Sessions)
	n.load(disk)
	n.Meta.Boots++
	n.saveMeta(out)
	if n.Meta.Disk != disk.Serial {
		out.Note(protocols.Note{Kind: protocols.VotesLost, Text: "the disk was replaced: no vote until the others accept it"})
	}
	if at := n.Meta.Configured; n.Log.matches(at) {
		n.commit(at.Index, out) // so that operators see the current members at once
	}
	if known {
		n.LoyalUntil = now + n.Options.timeout() // it may have granted a lease just before
	}
	n.become(Follower, out)
	n.resetElectionTimer(out)
}

// load reads the log up to the first damage, and salvages the rest.
func (n *Node) load(disk protocols.Disk) {
	s, end := &n.Storage, n.Log.Base
	if s.Torn = disk.SnapshotDamaged; s.Torn {
		end = n.Meta.Compacted
	}
	for _, record := range disk.Log {
		switch e, whole := record.(Entry); {
		case !whole:
			s.Torn, end = true, Position{max(n.Meta.LogTerm, end.Term), end.Index + 1}
		case s.Torn:
			s.salvage(e)
			end = e.At
		default:
			n.extend(e)
			end = e.At
		}
	}
	m := &n.Meta
	if s.Torn {
		m.Had = later(m.Had, end)
	}
	// This changes something only if the metadata was lost.
	m.Term, m.LogTerm, m.Compacted = max(m.Term, end.Term), max(m.LogTerm, end.Term), later(m.Compacted, n.Log.Base)
}

func (s *Storage) salvage(e Entry) {
	if s.Salvaged == nil {
		s.Salvaged = map[Position]Entry{}
	}
	s.Salvaged[e.At] = e
}

// damaged reports whether the log may lack entries that the node has acknowledged.
func (n *Node) damaged() bool { return n.Log.last().before(n.Meta.Had) }

// discardDamage makes the disk agree with memory before the log changes. Until then the
// damaged part stays, because its readable entries may be the only copies.
func (n *Node) discardDamage(out *protocols.Effects) {
	if n.Storage.Torn {
		n.persist(out, protocols.Truncate{From: n.Storage.record(n.Log.last().Index + 1)})
		n.saveSnapshot(n.snapshot(), n.Storage.record(n.Commit+1), false, out)
	}
	n.Storage.Torn, n.Storage.Salvaged = false, nil
}

// mend follows the salvaged entries back from Meta.Had, and asks for the first one missing.
// Once they reach the end of the log, they are appended. A crash while they are rewritten
// loses this node's copies, but not Had, so it cannot lead to a wrong vote.
func (n *Node) mend(out *protocols.Effects) {
	if !n.damaged() {
		return
	}
	var entries []Entry
	at, last := n.Meta.Had, n.Log.last()
	for at.Index > last.Index {
		e, ok := n.Storage.Salvaged[at]
		if !ok {
			out.SendOthers(n.Self.Node, n.Nodes, Fetch{At: at})
			return
		}
		entries, at = append(entries, e), e.previous()
	}
	if at == last {
		slices.Reverse(entries)
		n.appendEntries(entries, out)
		out.Note(protocols.Note{Kind: protocols.Synchronized, Slot: n.Meta.Had.Index, Text: byFetching})
	}
}

func (n *Node) onFetch(from protocols.NodeID, at Position, out *protocols.Effects) {
	if e, ok := n.Storage.Salvaged[at]; ok {
		out.Send(from, Fetched{Entry: e})
	} else if at.Index > n.Log.Base.Index && n.Log.matches(at) {
		out.Send(from, Fetched{Entry: n.Log.after(at.Index - 1)[0]})
	}
}

func (n *Node) onFetched(e Entry, out *protocols.Effects) {
	if _, known := n.Storage.Salvaged[e.At]; !known && n.damaged() && n.Leader == 0 {
		n.Storage.salvage(e)
		n.mend(out)
	}
}

// checkAdmitted is called when the node has applied all that its leader has committed. It
// records that the node's new disk is now a voter, or replaces none.
func (n *Node) checkAdmitted(out *protocols.Effects) {
	if n.Meta.Disk == n.Self.Disk || len(n.Configurations) > 1 || n.Log.at(n.Commit).Term != n.Meta.Term {
		return
	}
	if c := n.configuration(); !c.joint() && (c.has(n.Self) || !c.has(c.server(n.Self.Node))) {
		n.Meta.Disk = n.Self.Disk
		n.saveMeta(out)
	}
}

// reportLostDisks tells operators, once, if the last election has shown that none can succeed.
func (n *Node) reportLostDisks(out *protocols.Effects) {
	c := n.configuration()
	if n.Role == Follower || n.Stranded || n.quorum(c, func(*Peer) bool { return true }) {
		return
	}
	var whose []protocols.NodeID
	for _, p := range n.Peers {
		if slices.ContainsFunc(slices.Concat(c.Voters, c.Old), func(s Server) bool { return s.Node == p.Server.Node && s != p.Server }) {
			whose = append(whose, p.Server.Node)
		}
	}
	n.Stranded = true
	out.Note(protocols.QuorumLostNote(whose))
}
