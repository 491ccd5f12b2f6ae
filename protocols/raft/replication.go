package raft

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/grayfailure"
)

// Replication (section 3.5) must keep any two logs identical up to every position that they
// share, and must commit only entries that every later leader will have.
//
// The leader sends batches without waiting for replies (section 10.2.2), and writes to its
// own disk in parallel (section 10.2.1). After a rejection it probes, with heartbeats, for
// the point up to which the logs match.

// propose appends an entry to the leader's log. The leader acknowledges it to itself, like
// a follower, once it is on disk.
func (n *Node) propose(value protocols.Record, out *protocols.Effects) {
	protocols.Assert(n.Role == Leader, "only a leader creates entries")
	last := n.Log.last()
	at := Position{n.Meta.Term, last.Index + 1}
	out.Note(protocols.Note{Kind: protocols.Broadcast, Term: at.Term, Slot: at.Index, Value: value})
	n.appendEntries([]Entry{{At: at, PrevTerm: last.Term, Value: value}}, out)
	n.sendWhenDurable(n.Self.Node, AppendReply{Term: at.Term, Disk: n.Self.Disk, Match: at}, out)
	if _, command := value.(Command); !command { // All nodes should learn at once that such an entry is committed.
		for i := range n.Peers {
			n.Peers[i].AwaitedIndex = at.Index
		}
	}
}

// replicate sends each follower the entries that it lacks, as far as its window
// allows. A new commit index normally travels with the next batch or heartbeat, but is sent at
// once to a follower that is waiting for it.
func (n *Node) replicate(now time.Duration, out *protocols.Effects) {
	last := n.Log.last().Index
	for id := range n.otherNodes {
		p := n.progressOf(id)
		for !p.Probing && p.Next <= last && n.hasRoom(p) {
			entries, bytes := n.nextBatch(p)
			n.sendAppend(p, p.Next-1, entries, out)
			p.Next += uint64(len(entries))
			p.Window.Add(now, p.Next-1, bytes)
			p.Batches++
		}
		known := p.Match
		if !p.Probing {
			known = max(known, min(n.CommitIndex, p.Next-1)) // A distant follower need not acknowledge the entries first.
		}
		if p.SentCommit < min(n.CommitIndex, known, p.AwaitedIndex) {
			n.sendAppend(p, known, nil, out)
		}
	}
}

// onAppendEntries appends the leader's entries if the log matches at m.Prev, and advances the
// commit index. The reply is sent once the entries are on disk.
func (n *Node) onAppendEntries(now time.Duration, m AppendEntries, out *protocols.Effects) {
	n.observeLink(now, &m, out)
	reply := AppendReply{Term: m.Term, Disk: n.Self.Disk, Match: m.Prev, Round: m.Round, Lease: m.Lease, StarvedBytes: n.starvedBytes(), Padding: m.Padding}
	// Entries that the log has are skipped: a late message must not cut off later ones.
	entries := m.Entries
	for len(entries) > 0 && n.Log.matches(entries[0].At) {
		reply.Match = entries[0].At
		entries = entries[1:]
	}
	matches := n.Log.matches(reply.Match)
	switch {
	case !matches && reply.Match.Index <= n.CommitIndex, len(entries) > 0 && entries[0].At.Index <= n.CommitIndex:
		n.halt(reasonContradiction, out)
		return
	case !matches:
		reply.Rejected = m.Prev.Index
		reply.Match, _ = n.Log.findConflictByTerm(m.Prev)
	case len(entries) > 0:
		n.IncomingSnapshot = kv.Assembly{}
		n.appendEntries(entries, out)
		reply.Match = entries[len(entries)-1].At
	}
	if reply.Rejected == 0 {
		n.commitTo(now, min(m.Commit, reply.Match.Index), out) // Beyond Match the log may differ from the leader's.
	}
	if n.CommitIndex >= m.Commit {
		n.checkDiskAccepted(out)
	}
	if acked := n.Storage.Acked; reply.Rejected == 0 && acked.Term == m.Term && acked.Index >= reply.Match.Index {
		out.Send(n.Leader, reply) // It claims nothing new. Reads need not wait for the fsync of later entries.
	} else {
		n.sendWhenDurable(n.Leader, reply, out)
	}
}

// onAppendReply records, at the leader, how far a follower's log matches. After a rejection the
// leader tries an earlier index, or sends a snapshot if its log no longer reaches back far enough.
func (n *Node) onAppendReply(now time.Duration, from protocols.NodeID, m AppendReply, out *protocols.Effects) {
	p := n.progressOf(from)
	if n.Role != Leader || p == nil || m.Rejected == 0 && m.Match.Index > n.Log.last().Index {
		return
	}
	if p.Server.Disk != m.Disk { // With a new disk the node is a different server.
		*p = Progress{Server: Server{from, m.Disk}, Next: p.Next, Probing: true, AwaitedIndex: p.AwaitedIndex}
	}
	p.MissedHeartbeats = 0
	p.Disconnected = false
	p.Round = max(p.Round, m.Round)
	p.Lease = max(p.Lease, m.Lease)
	n.probeLargeMessages(p, &m)
	switch {
	case m.Rejected == 0:
		if m.Match.Index > p.Match && p.Match < n.nextCommitIndex() && from != n.Self.Node {
			n.resetCommitWatchdog(p)
		}
		if m.Match.Index > p.Match {
			p.Match = m.Match.Index
			p.Probes = 0
			p.CatchUp.OnIndex(p.Match)
		}
		p.Window.AckThrough(now, p.Match, n.Options.electionTimeout())
		if p.Match >= p.Next-1 || len(p.PendingSnapshot.Chunks) > 0 && p.Match >= p.PendingSnapshot.Last.Index {
			p.Next = p.Match + 1
			p.Probing = false
			p.PendingSnapshot = SnapshotTransfer{}
			n.skipCompacted(p)
		}
	case len(p.PendingSnapshot.Chunks) > 0, p.Probing && m.Rejected != p.Next-1: // A snapshot or another probe is already in flight.
	case m.Round >= p.ProbeRound:
		if p.Window.IsBusy() { // A few bytes are cheap to repeat, and a model has fewer states without new rounds.
			own := n.progressOf(n.Self.Node)
			own.Round++
			p.ProbeRound = own.Round
		}
		// Match goes down as well if the follower's disk has lost what it acknowledged.
		guess, inLog := n.Log.findConflictByTerm(m.Match)
		p.Match = min(p.Match, m.Match.Index)
		p.probeAt(guess.Index)
		if !inLog {
			n.sendSnapshot(now, p, out)
		} else if p.Probes < maxProbes { // Otherwise the next heartbeat is the probe.
			p.Probes++
			n.sendAppend(p, guess.Index, nil, out)
		}
	}
	p.Durability.OnReport(now, p.Match, n.CommitIndex, n.Options.electionTimeout())
}

// advanceCommit commits the entries that a quorum has on disk, if the last of them is from the
// current term. An entry of an earlier term can be on a majority and still be overwritten, so it is
// committed only together with a later one (Raft thesis, section 3.6.2; figure 8 of the paper).
func (n *Node) advanceCommit(now time.Duration, out *protocols.Effects) {
	if index := n.quorumMatchIndex(); index > n.CommitIndex && n.Log.positionAt(index).Term == n.Meta.Term {
		n.commitAsLeader(now, index, out)
	}
}

// maxProbes is the number of fruitless probes after which the leader waits for its next heartbeat.
// If a link keeps losing one batch, rejection, probe and retransmission would otherwise repeat at the
// speed of the network.
const maxProbes = 8

// reasonContradiction is why a follower halts if its leader lacks an entry that the follower has applied.
const reasonContradiction = "the leader's log contradicts a committed entry: a disk was rolled back unnoticed"

// nextBatch returns the entries for the next AppendEntries to the follower p, at least one, and their size.
func (n *Node) nextBatch(p *Progress) (batch []Entry, bytes int) {
	entries := n.Log.entriesAfter(p.Next - 1)
	count := 0
	for ; count < min(len(entries), n.Options.MaxBatchEntries) && bytes < p.Window.BatchBytes(); count++ {
		bytes += catchup.SizeOf(entries[count].Value)
	}
	return entries[:count:count], bytes
}

// sendAppend sends entries to the server p. prevIndex is the log index just before them.
func (n *Node) sendAppend(p *Progress, prevIndex uint64, entries []Entry, out *protocols.Effects) {
	out.Send(p.Server.Node, n.newAppend(p, prevIndex, entries))
}

// newAppend returns the message that sendAppend sends. Without entries it is a heartbeat.
func (n *Node) newAppend(p *Progress, prevIndex uint64, entries []Entry) AppendEntries {
	protocols.Assert(prevIndex <= n.Log.last().Index, "a follower's next index is within the leader's log")
	own := n.progressOf(n.Self.Node)
	if last := prevIndex + uint64(len(entries)); !p.Probing || last <= p.Match {
		p.SentCommit = max(p.SentCommit, min(n.CommitIndex, last))
	}
	return AppendEntries{
		Term: n.Meta.Term, Prev: n.Log.positionAt(prevIndex), Entries: entries, Commit: n.CommitIndex, Round: own.Round, Lease: own.Lease,
		Padding: n.Leadership.Padding,
	}
}

// probeAt stops sending entries to the follower until it confirms that its log matches at index.
func (p *Progress) probeAt(index uint64) {
	p.Next = index + 1
	p.Probing = true
	p.Received = 0
	p.SentCommit = min(p.SentCommit, p.Match)
	p.Window.Clear()
}

// nextCommitIndex returns the index up to which a quorum must have the leader's log before the
// commit index can rise. For a new leader that is its no-op, however many entries precede it.
func (n *Node) nextCommitIndex() uint64 { return max(n.CommitIndex+1, n.Leadership.NoopIndex) }

// quorumMatchIndex returns the last index that a quorum has on disk, or the commit index if that is
// higher.
func (n *Node) quorumMatchIndex() uint64 {
	return quorumValue(n, n.CommitIndex, func(p *Progress) uint64 { return p.Match })
}

// commitAsLeader commits the leader's log up to the given index. At the first commit of its term,
// the node also reports in the trace that it now leads.
func (n *Node) commitAsLeader(now time.Duration, index uint64, out *protocols.Effects) {
	established := n.CommitIndex < n.Leadership.NoopIndex && index >= n.Leadership.NoopIndex
	out.Note(protocols.Note{Kind: Committed, Term: n.Meta.Term, Value: n.Log.positionAt(index)})
	n.commitTo(now, index, out)
	n.Leadership.CommitWatchdog = grayfailure.Watchdog{}
	if established {
		n.Candidacy.OnLeaderWorks()
		out.Note(protocols.Note{Kind: protocols.Leading, Term: n.Meta.Term})
	}
	n.checkDiskAccepted(out)
}
