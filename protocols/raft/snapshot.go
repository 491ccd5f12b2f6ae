package raft

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// A snapshot (section 5.1) must stand for everything in the entries that it replaces: the
// state machine, the client sessions and the configuration. Each server takes its own. The
// leader sends one, chunk by chunk, to a follower that needs entries which it has discarded.

// Snapshot is the state as of an entry. On disk the log begins right after it.
type Snapshot struct {
	Last          Position
	Configuration Configuration
	Sessions      protocols.Record
}

// Sending is a snapshot on its way to a follower.
type Sending struct {
	Last          Position
	Configuration Configuration
	Chunks        []kv.Chunk
	Next          uint32 // the chunk that the follower wants, from 1
}

func (n *Node) snapshot() Snapshot {
	return Snapshot{Last: n.Log.at(n.Commit), Configuration: n.Configurations[0], Sessions: n.Sessions.Snapshot()}
}

// saveSnapshot writes a snapshot in place of the records before one; see protocols.SaveSnapshot.
func (n *Node) saveSnapshot(s Snapshot, before uint64, redundant bool, out *protocols.Effects) {
	n.Meta.Compacted = later(n.Meta.Compacted, s.Last)
	n.Compaction.Reset(s.Sessions)
	n.persist(out, protocols.SetMeta{Meta: n.Meta}, protocols.SaveSnapshot{Snapshot: s, Before: before, Redundant: redundant})
}

// compact takes a snapshot when one is due. Some entries before it stay in memory, for
// followers that lag a little and for those that are receiving an earlier snapshot.
func (n *Node) compact(out *protocols.Effects) {
	if !n.Compaction.Due(n.Commit >= n.Meta.Compacted.Index+n.Options.Snapshot) {
		return
	}
	base := n.Commit
	if !n.Compaction.Full(1) {
		base -= min(base, n.Options.Retain)
	}
	for _, p := range n.Peers {
		if len(p.Sending.Chunks) > 0 {
			base = min(base, p.Sending.Last.Index)
		}
	}
	n.saveSnapshot(n.snapshot(), n.Storage.record(n.Commit+1), true, out)
	if base > n.Log.Base.Index {
		n.Log = Log{Base: n.Log.at(base), Entries: slices.Clone(n.Log.after(base))}
	}
	for i := range n.Peers {
		n.skipCompacted(&n.Peers[i])
	}
}

// skipCompacted keeps Next within the log. If the follower rejects that guess, it gets a snapshot.
func (n *Node) skipCompacted(p *Peer) {
	if p.Next <= n.Log.Base.Index {
		p.Next, p.InFlight, p.Probing = n.Log.Base.Index+1, nil, true
	}
}

func (n *Node) sendSnapshot(p *Peer, out *protocols.Effects) {
	s := n.snapshot()
	p.Sending = Sending{Last: s.Last, Configuration: s.Configuration, Chunks: n.Sessions.Split(s.Sessions, n.Options.Chunk), Next: 1}
	n.sendChunk(p, out)
}

// sendChunk sends the chunk that a follower wants, if it is receiving a snapshot.
func (n *Node) sendChunk(p *Peer, out *protocols.Effects) {
	if s := &p.Sending; s.Next > 0 && int(s.Next) <= len(s.Chunks) {
		out.Send(p.Server.Node, InstallSnapshot{Term: n.Meta.Term, Last: s.Last, Configuration: s.Configuration, Chunk: s.Chunks[s.Next-1]})
	}
}

// onSnapshotReply ignores duplicates, which would otherwise multiply. A lost chunk is sent
// again with the next heartbeat.
func (n *Node) onSnapshotReply(from protocols.NodeID, m SnapshotReply, out *protocols.Effects) {
	if p := n.peer(from); p != nil && p.Sending.Last == m.Last && p.Sending.Next != m.Next {
		p.Sending.Next = m.Next
		n.recordProgress(p)
		n.sendChunk(p, out)
	}
}

func (n *Node) onInstallSnapshot(m InstallSnapshot, out *protocols.Effects) {
	if !n.Log.matches(m.Last) { // otherwise the log must stay: it may have acknowledged more
		if complete, _ := n.Receiving.Add(m.Chunk); !complete {
			reply := SnapshotReply{Term: m.Term, Last: m.Last, Next: 1}
			if n.Receiving.Series == m.Chunk.Series {
				reply.Next = n.Receiving.Next()
			}
			out.Send(n.Leader, reply)
			return
		}
		sessions, err := n.Sessions.Join(n.Receiving)
		if err != nil {
			n.halt("the leader's snapshot cannot be read: "+err.Error(), out)
			return
		}
		n.install(Snapshot{Last: m.Last, Configuration: m.Configuration, Sessions: sessions}, out)
	}
	n.Receiving = kv.Assembly{}
	n.sendWhenDurable(n.Leader, AppendReply{Term: m.Term, Disk: n.Self.Disk, Match: m.Last}, out)
}

// install replaces the whole log by a snapshot, in one write.
func (n *Node) install(s Snapshot, out *protocols.Effects) {
	n.discardDamage(out)
	end := n.Storage.record(n.Log.last().Index + 1)
	n.saveSnapshot(s, end, false, out)
	out.Note(protocols.Note{Kind: protocols.Synchronized, Term: n.Meta.Term, Slot: s.Last.Index, Text: bySnapshot})
	n.restore(s, end, out)
}

// restore continues from a snapshot, whose next entry is the record next on disk.
func (n *Node) restore(s Snapshot, next uint64, out *protocols.Effects) {
	n.Sessions.Restore(s.Sessions)
	n.Log, n.Commit, n.Configurations = Log{Base: s.Last}, s.Last.Index, []Configuration{s.Configuration}
	n.Storage.Offset = int64(next - (s.Last.Index + 1))
	out.Note(protocols.Note{Kind: protocols.Restored, Term: s.Last.Term, Slot: s.Last.Index})
	if c := s.Configuration; c.joint() {
		n.noteMembers(c.Index, c.Old, out)
	} else if c.Index > 0 {
		n.noteMembers(c.Index, c.Voters, out)
	}
}
