package zab

import (
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/display"
)

// This file says what a picture of a run shows of Zab. Labels use the names of ZooKeeper's packets.

// DescribeNode returns the node's role, epoch and history. It implements display.Describer.
func (n *Node) DescribeNode(_ display.DiskLog, f display.Formatter) display.Node {
	d := display.Node{
		Role: display.Enum(uint8(n.Role), "", "looking", "follower", "leader", "observer"), Leads: n.Role == LeadingFollowers,
		Term: uint64(n.CurrentEpoch), State: i18n.New("display.state.epoch", "Epoch", n.CurrentEpoch), HasLog: true,
	}
	d.IsEstablishing = d.Leads && !n.isServing()
	if n.AcceptedEpoch != n.CurrentEpoch {
		d.Facts = append(d.Facts, display.Fact{Name: display.Word("promised"), Value: i18n.New("display.state.epoch", "Epoch", n.AcceptedEpoch)})
	}
	if n.Phase == Discovery || n.Phase == Synchronization {
		d.Facts = append(d.Facts, display.Fact{Name: display.Word("phase"), Value: display.Word(n.Phase.String())})
	}
	if n.Role == Looking && n.Election.Vote.Leader != 0 {
		d.Facts = append(d.Facts, display.Fact{Name: display.Word("vote"), Value: i18n.Plain(f.NodeName(n.Election.Vote.Leader))})
	}
	h := &n.History
	first := display.FirstShown(len(h.Entries))
	if h.Base != 0 && first == 0 {
		d.Log = append(d.Log, display.SnapshotCell(h.First-1, uint64(h.Base.Epoch()), h.Base.String()))
	}
	for i, e := range h.Entries[first:] {
		cell := display.NumberedCell(h.First+uint64(first+i), uint64(e.Zxid.Epoch()), transactionText(e.Transaction, f), h.Applied)
		if transaction, ok := e.Transaction.(Transaction); ok {
			cell.Value = kv.WrittenValue(transaction.Command)
		}
		cell.Position = e.Zxid.String()
		d.Log = append(d.Log, cell)
	}
	return d
}

// transactionText formats the client command in a log record, which holds a Transaction, as a short
// label for a diagram.
func transactionText(record protocols.Record, f display.Formatter) string {
	transaction, _ := record.(Transaction)
	if _, ok := transaction.Command.(Configuration); ok {
		return display.Members
	}
	return f.Command(transaction.Command)
}

// DescribeMessage returns the short text with which diagrams of a run label a Zab message. It
// implements display.MessageDescriber.
func (*Node) DescribeMessage(message protocols.Message, f display.Formatter) i18n.Message {
	switch m := message.(type) {
	case Notification:
		if m.State != Looking {
			return i18n.New("display.zab.leader-known", "Node", f.NodeName(m.Vote.Leader), "Epoch", m.Vote.PeerEpoch)
		}
		return i18n.New("display.zab.vote", "Node", f.NodeName(m.Vote.Leader), "Epoch", m.Vote.PeerEpoch, "Zxid", m.Vote.Zxid)
	case FollowerInfo:
		return i18n.New("display.zab.join", "Name", "FOLLOWERINFO", "Epoch", m.AcceptedEpoch)
	case ObserverInfo:
		return i18n.New("display.zab.join", "Name", "OBSERVERINFO", "Epoch", m.AcceptedEpoch)
	case LeaderInfo:
		return i18n.New("display.zab.leader-info", "Epoch", m.Epoch)
	case AckEpoch:
		return i18n.New("display.zab.ack-epoch", "Epoch", m.CurrentEpoch, "Zxid", m.LastZxid)
	case Diff:
		return i18n.New("display.zab.diff", "Zxid", m.Zxid)
	case Trunc:
		return i18n.New("display.zab.trunc", "Zxid", m.Zxid)
	case Snap:
		return i18n.New("display.zab.snap", "Zxid", m.Zxid)
	case SnapPart:
		return i18n.New("display.zab.snap-part")
	case SnapNext:
		return i18n.New("display.zab.snap-next", "Parts", m.Received)
	case NewLeader:
		return i18n.New("display.zab.new-leader", "Epoch", m.Epoch)
	case AckNewLeader:
		return i18n.New("display.zab.ack-new-leader", "Epoch", m.Epoch)
	case UpToDate:
		return i18n.New("display.zab.up-to-date", "Zxid", m.Committed)
	case Propose:
		return i18n.Plain("PROPOSAL " + zxidOfRecord(m.Transaction).String() + " " + transactionText(m.Transaction, f))
	case Inform:
		return i18n.Plain("INFORM " + zxidOfRecord(m.Transaction).String() + " " + transactionText(m.Transaction, f))
	case Ack:
		return i18n.Plain("ACK " + m.Zxid.String())
	case Commit:
		return i18n.Plain("COMMIT " + m.Zxid.String())
	case CommitAndActivate:
		return i18n.Plain("COMMITANDACTIVATE " + m.Zxid.String())
	case Request:
		return i18n.Plain("REQUEST " + f.Command(m.Command))
	case Ping:
		return i18n.Plain("PING")
	case Pong:
		return i18n.Plain("PONG")
	case ReadIndex:
		return i18n.Plain("SYNC")
	case ReadIndexReply:
		return i18n.New("display.zab.sync-reply", "Zxid", m.Zxid)
	case Close:
		return i18n.New("display.zab.close")
	}
	return i18n.Message{}
}

// IsRoutine marks Ping as background traffic. Pictures of a run hide such a message unless it
// changes something.
func (Ping) IsRoutine() bool { return true }

// IsRoutine returns true, because a Pong only answers a heartbeat. Diagrams of a run hide such a
// message if it changes nothing.
func (Pong) IsRoutine() bool { return true }

// IsRoutine marks Touch, which only keeps clients' sessions alive, as background traffic. Pictures
// of a run hide such a message unless it changes something.
func (Touch) IsRoutine() bool { return true }

// IsRoutine reports whether m is background traffic, which pictures of a run may hide. That is so
// if m is not sent on behalf of a client. A ZooKeeper server sends such a ReadIndex at every tick,
// to check that its leader still has a quorum.
func (m ReadIndex) IsRoutine() bool { return m.Client == 0 }

// IsRoutine reports true, so that pictures of the cluster hide this reply whenever they hide the
// ReadIndex that it answers.
func (ReadIndexReply) IsRoutine() bool { return true }

// IsResponse is a marker method (display.Response). Diagrams of a run hide background messages, and
// the marker makes them hide a ReadIndexReply only if they also hide the ReadIndex that it answers.
func (ReadIndexReply) IsResponse() {}

// TermName returns the word to display for the Term field of a note, an event that the node
// reports. That is "epoch" for the kinds of note in which Zab stores an epoch there, and otherwise
// "". It implements display.TermNamer.
func (*Node) TermName(kind protocols.NoteKind) string {
	switch kind {
	case protocols.Role, protocols.Leading, protocols.Broadcast, protocols.Delivered, protocols.Restored, protocols.Synchronized,
		protocols.Diverged, protocols.Halted, protocols.VotesLost, protocols.MembershipChanged, RoleAbandoned, Elected, LogRepaired:
		return "epoch"
	}
	return ""
}

// ReportStatus returns the node's voters and what it waits for. It implements display.StatusReporter.
func (n *Node) ReportStatus() display.Status {
	s := display.Status{Voters: n.ActiveConfig.Configuration.Members, NextVoters: n.PendingConfig.Configuration.Members}
	learnersWith := func(has func(position int, l *Learner) bool) (ids []protocols.NodeID) {
		for position := range n.Leading.Learners {
			if position != n.Position && has(position, &n.Leading.Learners[position]) {
				ids = append(ids, n.Nodes[position])
			}
		}
		return ids
	}
	receivers := learnersWith(func(_ int, l *Learner) bool { return l.Stage == SendingSnapshot })
	leads := n.Role == LeadingFollowers
	isReceiving := n.Following.Stage == ReceivingSnapshot
	s.AddWait(n.DiskHealth.Stalled, display.AwaitsDisk)
	s.AddWait(!n.Repaired(), display.AwaitsRepair)
	s.AddWait(n.Role == Looking, display.AwaitsVotes)
	s.AddWait(n.isLearner() && !n.isServing() && !isReceiving, display.AwaitsSynchronization, n.Following.Leader)
	s.AddWait(isReceiving, display.AwaitsSnapshot, n.Following.Leader)
	s.AddWait(receivers != nil, display.AwaitsSnapshot, receivers...)
	s.AddWait(leads && !n.isServing(), display.AwaitsSynchronization,
		learnersWith(func(position int, l *Learner) bool { return n.isMember(position) && l.Stage != Serving })...)
	s.AddWait(leads && n.isServing() && n.History.Committed() < n.History.Last(), display.AwaitsAcknowledgments,
		learnersWith(func(_ int, l *Learner) bool { return l.Acked <= n.History.Committed() })...)
	s.AddWait(n.Leading.Successor != 0, display.AwaitsSuccessor, n.Leading.Successor)
	s.AddWait(len(n.Reads.List) > 0, display.AwaitsReadIndex, n.Following.Leader)
	s.AddWait(n.Writes.Len() > 0, display.AwaitsCommit)
	return s
}

// String returns the disk's serial number, or "none" or "unknown" for the special IDs.
func (d DiskID) String() string {
	switch d {
	case noDisk:
		return "none"
	case unknownDisk:
		return "unknown"
	}
	return strconv.FormatUint(uint64(d), 10)
}

// IsRoutine makes diagrams hide the message, which only stands in for a heartbeat.
func (StillReceiving) IsRoutine() bool { return true }
