package raft

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/display"
)

// This file says what a picture of a run shows of Raft.

// DescribeNode returns the server's role, term and log. It implements display.Describer.
func (n *Node) DescribeNode(_ display.DiskLog, f display.Formatter) display.Node {
	d := display.Node{
		Role: n.Role.String(), Leads: n.Role == Leader, HasLog: true,
		Term: n.Meta.Term, State: i18n.New("display.state.term", "Term", n.Meta.Term),
	}
	first := display.FirstShown(len(n.Log.Entries))
	if base := n.Log.Base; base.Index > 0 && first == 0 {
		d.Log = append(d.Log, display.SnapshotCell(base.Index, base.Term, fmt.Sprint(base.Index)))
	}
	for _, e := range n.Log.Entries[first:] {
		cell := display.NumberedCell(e.At.Index, e.At.Term, e.text(f), n.CommitIndex)
		cell.Value = kv.WrittenValue(e.Value)
		d.Log = append(d.Log, cell)
	}
	if n.Leader == 0 && n.Meta.VotedFor.Node != 0 {
		d.Facts = append(d.Facts, display.Fact{Name: display.Word("vote"), Value: i18n.Plain(f.NodeName(n.Meta.VotedFor.Node))})
	}
	return d
}

// text returns the content of the log entry in a few characters, for display in a diagram.
func (e Entry) text(f display.Formatter) string {
	switch value := e.Value.(type) {
	case Noop:
		return display.NoOp
	case Configuration:
		if len(value.OldVoters) > 0 {
			return display.Joint
		}
		return display.Members
	}
	return f.Command(e.Value)
}

// Abbreviate implements display.Abbreviator.
func (Noop) Abbreviate() string { return display.NoOp }

// EntryName implements display.EntryNamer.
func (*Node) EntryName(index, term uint64) string { return Position{Term: term, Index: index}.String() }

// DescribeMessage returns the text with which diagrams of a run label a message between nodes. It
// implements display.MessageDescriber.
func (*Node) DescribeMessage(message protocols.Message, f display.Formatter) i18n.Message {
	switch m := message.(type) {
	case PreVote:
		return i18n.New("display.raft.pre-vote", "Term", m.Term+1, "Last", m.Last.String())
	case PreVoteReply:
		return i18n.New("display.pre-vote-reply", "Answer", display.YesOrNo(m.Granted))
	case RequestVote:
		return i18n.New("display.raft.request-vote", "Term", m.Term, "Last", m.Last.String())
	case Vote:
		return i18n.New("display.raft.vote", "Term", m.Term, "Node", f.NodeName(m.For.Node))
	case AppendEntries:
		if len(m.Entries) == 0 {
			return i18n.New("display.raft.heartbeat", "Term", m.Term, "Prev", m.Prev.String(), "Commit", m.Commit)
		}
		entries := display.List(m.Entries, func(e Entry) string { return e.text(f) })
		return i18n.New("display.raft.append-entries", "Term", m.Term, "Prev", m.Prev.String(), "Entries", entries)
	case AppendReply:
		if m.Rejected != 0 {
			return i18n.New("display.raft.mismatch", "Term", m.Term, "Index", m.Rejected)
		}
		return i18n.New("display.raft.match", "Term", m.Term, "Index", m.Match.Index)
	case InstallSnapshot:
		return i18n.New("display.raft.install-snapshot", "Term", m.Term, "Last", m.Last.String())
	case StaleTerm:
		return i18n.New("display.newer-term", "Name", "StaleTerm", "Term", m.Term)
	case Forward:
		return i18n.Plain("Forward " + f.Command(m.Command))
	}
	return i18n.Message{}
}

// IsRoutine reports whether the message is a heartbeat. Diagrams of a run hide a heartbeat that
// changes nothing.
func (m AppendEntries) IsRoutine() bool { return len(m.Entries) == 0 }

// IsRoutine reports whether the follower has accepted the leader's entries or heartbeat. Diagrams
// of a run hide such a reply if it answers a heartbeat.
func (m AppendReply) IsRoutine() bool { return m.Rejected == 0 }

// IsResponse implements display.Response. Pictures of the cluster therefore show an AppendReply
// that acknowledges new entries, although they hide one that acknowledges a heartbeat.
func (AppendReply) IsResponse() {}

// IsResponse marks AppendEntries as a display.Response. Pictures of a run normally hide an
// AppendEntries without entries, because it is a heartbeat. The marker makes them show one that the
// leader sends in answer to a follower's rejection.
func (AppendEntries) IsResponse() {}

// ReportStatus returns the server's voters and what it waits for. It implements display.StatusReporter.
func (n *Node) ReportStatus() display.Status {
	c := n.configuration()
	s := display.Status{Voters: reconfigureCommand(c.Voters).Members}
	if c.isJoint() {
		s.Voters, s.NextVoters = reconfigureCommand(c.OldVoters).Members, s.Voters
	}
	peersWith := func(has func(*Progress) bool) (ids []protocols.NodeID) {
		for i := range n.Peers {
			if p := &n.Peers[i]; p.Server != n.Self && has(p) {
				ids = append(ids, p.Server.Node)
			}
		}
		return ids
	}
	receivers := peersWith(func(p *Progress) bool { return len(p.PendingSnapshot.Chunks) > 0 })
	s.AddWait(n.DiskHealth.Stalled, display.AwaitsDisk)
	s.AddWait(!n.Repaired(), display.AwaitsRepair)
	s.AddWait(n.Role == Follower && n.Leader == 0, display.AwaitsLeader)
	s.AddWait(n.Role == PreCandidate || n.Role == Candidate, display.AwaitsVotes,
		peersWith(func(p *Progress) bool { return c.hasVoter(p.Server) && !p.VoteGranted })...)
	s.AddWait(n.Role == Leader && n.CommitIndex < n.Log.last().Index, display.AwaitsAcknowledgments,
		peersWith(func(p *Progress) bool { return c.hasVoter(p.Server) && p.Match <= n.CommitIndex })...)
	s.AddWait(receivers != nil, display.AwaitsSnapshot, receivers...)
	s.AddWait(n.IncomingSnapshot.Next() > 1, display.AwaitsSnapshot, n.Leader)
	s.AddWait(n.Leadership.Transferee != 0, display.AwaitsSuccessor, n.Leadership.Transferee)
	s.AddWait(len(n.Reads.List) > 0, display.AwaitsReadIndex, n.Leader)
	s.AddWait(n.Writes.Len() > 0, display.AwaitsCommit)
	return s
}

// IsRoutine makes diagrams hide the message, which only concerns flow control.
func (Arrival) IsRoutine() bool { return true }

// IsRoutine makes diagrams hide the message, which only stands in for a heartbeat.
func (StillReceiving) IsRoutine() bool { return true }
