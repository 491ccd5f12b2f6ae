package raft

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/kv"
)

// Replication (section 3.5) must keep any two logs identical up to every position that they
// share, and must commit only entries that every later leader will have.
//
// The leader sends batches without waiting for replies (section 10.2.2), and writes to its
// own disk in parallel (section 10.2.1). After a rejection it probes, with heartbeats, for
// the point up to which the logs match.

// batchBytes ends a batch of large commands early.
const batchBytes = 256 << 10

// propose appends an entry to the leader's log. The leader acknowledges it to itself, like
// a follower, once it is on disk.
func (n *Node) propose(value protocols.Record, out *protocols.Effects) {
	last := n.Log.last()
	at := Position{n.Meta.Term, last.Index + 1}
	out.Note(protocols.Note{Kind: protocols.Broadcast, Term: at.Term, Slot: at.Index, Value: value})
	n.appendEntries([]Entry{{At: at, PrevTerm: last.Term, Value: value}}, out)
	n.sendWhenDurable(n.Self.Node, AppendReply{Term: at.Term, Disk: n.Self.Disk, Match: at}, out)
	if _, command := value.(Command); !command { // it concerns everybody
		for i := range n.Peers {
			n.Peers[i].Awaits = at.Index
		}
	}
}

// replicate sends each follower as much as its pipeline has room for. A new commit index
// travels with the next batch or heartbeat, unless the follower is waiting for it.
func (n *Node) replicate(out *protocols.Effects) {
	last := n.Log.last().Index
	for id := range n.others {
		p := n.peer(id)
		for !p.Probing && p.Next <= last && len(p.InFlight) < n.Options.Pipeline {
			entries := n.batch(p.Next)
			n.sendAppend(p, p.Next-1, entries, out)
			p.Next += uint64(len(entries))
			p.InFlight = append(p.InFlight, p.Next-1)
		}
		if p.Told < min(n.Commit, p.Match, p.Awaits) {
			n.sendAppend(p, p.Match, nil, out)
		}
	}
}

// batch returns the entries for one message, at least one.
func (n *Node) batch(first uint64) []Entry {
	entries := n.Log.after(first - 1)
	count := 0
	for bytes := 0; count < min(len(entries), n.Options.Batch) && bytes < batchBytes; count++ {
		bytes += kv.SizeOf(entries[count].Value)
	}
	return entries[:count:count]
}

func (n *Node) sendAppend(p *Peer, prev uint64, entries []Entry, out *protocols.Effects) {
	own := n.peer(n.Self.Node)
	p.Told = max(p.Told, min(n.Commit, p.Match))
	out.Send(p.Server.Node, AppendEntries{
		Term: n.Meta.Term, Prev: n.Log.at(prev), Entries: entries, Commit: n.Commit, Round: own.Round, Lease: own.Lease,
		Padding: n.Leadership.Padding,
	})
}

func (n *Node) onAppendEntries(m AppendEntries, out *protocols.Effects) {
	n.Starvation.OnHeartbeat(m.Padding)
	reply := AppendReply{Term: m.Term, Disk: n.Self.Disk, Match: m.Prev, Round: m.Round, Lease: m.Lease, StarvedBytes: n.starvedBytes(), Padding: m.Padding}
	// Entries that the log has are skipped: a late message must not cut off later ones.
	entries := m.Entries
	for len(entries) > 0 && n.Log.matches(entries[0].At) {
		reply.Match, entries = entries[0].At, entries[1:]
	}
	switch matches := n.Log.matches(reply.Match); {
	case !matches && reply.Match.Index <= n.Commit, len(entries) > 0 && entries[0].At.Index <= n.Commit:
		n.halt("the leader's log contradicts a committed entry: some disk has gone back in time unnoticed", out)
		return
	case !matches:
		reply.Rejected = m.Prev.Index
		reply.Match, _ = n.Log.upTo(m.Prev)
	case len(entries) > 0:
		n.appendEntries(entries, out)
		reply.Match = entries[len(entries)-1].At
	}
	if reply.Rejected == 0 {
		n.commit(min(m.Commit, reply.Match.Index), out) // beyond Match the log may not be the leader's
	}
	if n.Commit >= m.Commit {
		n.checkAdmitted(out)
	}
	n.sendWhenDurable(n.Leader, reply, out)
}

func (n *Node) onAppendReply(from protocols.NodeID, m AppendReply, out *protocols.Effects) {
	p := n.peer(from)
	if n.Role != Leader || p == nil {
		return
	}
	if p.Server.Disk != m.Disk { // another server: nothing that was known of the node holds
		*p = Peer{Server: Server{from, m.Disk}, Next: p.Next, Probing: true, Awaits: p.Awaits}
	}
	p.Silence, p.Round, p.Lease = 0, max(p.Round, m.Round), max(p.Lease, m.Lease)
	n.probeLargeMessages(p, &m)
	switch {
	case m.Rejected == 0:
		if m.Match.Index > p.Match && p.Match <= n.Commit && from != n.Self.Node {
			n.recordProgress(p)
		}
		p.Match = max(p.Match, m.Match.Index)
		p.InFlight = slices.DeleteFunc(p.InFlight, func(last uint64) bool { return last <= p.Match })
		if p.Match >= p.Next-1 || len(p.Sending.Chunks) > 0 && p.Match >= p.Sending.Last.Index {
			p.Next, p.Probing, p.Sending = p.Match+1, false, Sending{}
			n.skipCompacted(p)
		}
	case len(p.Sending.Chunks) > 0, p.Probing && m.Rejected != p.Next-1: // already being dealt with
	default:
		// Match goes down as well if the follower's disk has lost what it acknowledged.
		guess, inLog := n.Log.upTo(m.Match)
		p.Match, p.Next, p.InFlight, p.Probing = min(p.Match, m.Match.Index), guess.Index+1, nil, true
		if inLog {
			n.sendAppend(p, guess.Index, nil, out)
		} else {
			n.sendSnapshot(p, out)
		}
	}
}

// advanceCommit commits what a quorum has on disk, if it ends with an entry of the current
// term. An entry of an earlier term can be on a majority and still be overwritten, so it is
// committed only together with a later one (section 3.6.2; figure 8 of the paper).
func (n *Node) advanceCommit(out *protocols.Effects) {
	if index := n.replicated(); index > n.Commit && n.Log.at(index).Term == n.Meta.Term {
		n.commitAsLeader(index, out)
	}
}

// replicated returns the last index that a quorum has on disk.
func (n *Node) replicated() uint64 { return agreed(n, func(p *Peer) uint64 { return p.Match }) }

func (n *Node) commitAsLeader(index uint64, out *protocols.Effects) {
	established := n.Commit < n.Leadership.First && index >= n.Leadership.First
	out.Note(protocols.Note{Kind: Committed, Term: n.Meta.Term, Value: n.Log.at(index)})
	n.commit(index, out)
	n.Leadership.Progress = grayfailure.Watchdog{}
	if established {
		n.Candidacy.OnLeaderWorks()
		out.Note(protocols.Note{Kind: protocols.Leading, Term: n.Meta.Term})
	}
	n.checkAdmitted(out)
}
