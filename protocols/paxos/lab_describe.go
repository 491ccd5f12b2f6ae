package paxos

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/display"
)

// This file says what a picture of a run shows of Paxos. A label does not mention the slot if
// that is the first, so that a single decision reads like basic Paxos.

// DescribeNode returns the node's role, its promise and the value that it has accepted in each slot.
// It implements display.Describer.
func (n *Node) DescribeNode(_ display.DiskLog, f display.Formatter) display.Node {
	d := display.Node{Role: "acceptor", Leads: n.Proposer.Stage >= Recovering, Term: uint64(n.Promised), HasLog: true}
	switch {
	case d.Leads && n.Options.MaxSlot != 1: // Basic Paxos, which decides one slot, has no leader.
		d.Role = "leader"
	case n.Proposer.Stage != 0:
		d.Role = "proposer"
	}
	d.State = i18n.New("display.state.promised", "Ballot", n.Promised)
	if n.Promised == 0 {
		d.State = display.Word("no promise")
	}
	first := n.Log.First + uint64(display.FirstShown(len(n.Log.Entries)))
	if first > 1 && first == n.Log.First {
		d.Log = append(d.Log, display.SnapshotCell(first-1, 0, fmt.Sprint(first-1)))
	}
	for slot := first; slot < n.Log.nextSlot(); slot++ {
		if e := n.Log.entryAt(slot); e != nil {
			cell := display.NumberedCell(slot, uint64(e.Ballot), valueText(e.Value, f), n.Chosen)
			cell.Value = kv.WrittenValue(e.Value)
			if open := n.Proposer.Open; slot > n.Chosen && slot-n.Chosen <= uint64(len(open)) {
				cell.Committed = open[slot-n.Chosen-1].Chosen && e.Ballot == n.Proposer.Ballot
			}
			d.Log = append(d.Log, cell)
		}
	}
	return d
}

// valueText formats the value in a Paxos log slot, such as a client's command or a no-op, as a
// short label for a diagram.
func valueText(value protocols.Record, f display.Formatter) string {
	switch value.(type) {
	case Noop:
		return display.NoOp
	case Readmission:
		return display.Members
	}
	return f.Command(value)
}

// slotsText formats the range of log slots from `first` to `last` for the label of a message. It
// returns "" if the range ends at or before slot 1, so that labels in single-decree Paxos mention
// no slot.
func slotsText(first, last uint64) string {
	if last <= 1 {
		return ""
	}
	return display.Range(first, last)
}

// DescribeMessage returns the short text with which diagrams of a run label a Paxos message. It
// implements display.MessageDescriber.
func (*Node) DescribeMessage(message protocols.Message, f display.Formatter) i18n.Message {
	listValues := func(values []protocols.Record) string {
		return display.List(values, func(value protocols.Record) string { return valueText(value, f) })
	}
	switch m := message.(type) {
	case Prepare:
		return i18n.New("display.paxos.prepare", "Ballot", m.Ballot, "Slot", slotsText(m.From, m.From))
	case Promise:
		return m.label(f)
	case Reject:
		return i18n.New("display.paxos.reject", "Ballot", m.Ballot, "Promised", m.Promised)
	case Accept:
		slots := slotsText(m.First, m.First+uint64(len(m.Values))-1)
		return i18n.New("display.paxos.accept", "Ballot", m.Ballot, "Slots", slots, "Values", listValues(m.Values))
	case Accepted:
		return i18n.New("display.paxos.accepted", "Ballot", m.Ballot, "Slots", slotsText(m.First, m.Last))
	case Commit:
		return i18n.New("display.paxos.commit", "Ballot", m.Ballot, "Slot", m.Chosen)
	case Heartbeat:
		return i18n.New("display.paxos.heartbeat", "Ballot", m.Ballot, "Slot", m.Chosen)
	case HeartbeatReply:
		return i18n.Plain("HeartbeatReply " + m.Ballot.String())
	case PreVote:
		return i18n.Plain("PreVote " + m.Ballot.String())
	case PreVoteReply:
		return i18n.New("display.pre-vote-reply", "Answer", display.YesOrNo(m.Granted))
	case LearnRequest:
		return i18n.New("display.paxos.learn-request", "Slot", m.From)
	case Learn:
		return i18n.New("display.paxos.learn", "Slots", display.Range(m.First, m.First+uint64(len(m.Values))-1), "Values", listValues(m.Values))
	case Forward:
		return i18n.Plain("Forward " + f.Command(m.Command))
	}
	return i18n.Message{}
}

// maxLabelledVotes is the number of votes that the label of a Promise shows.
const maxLabelledVotes = 3

// label returns the short text that diagrams show for this promise: its ballot, and the values that
// the acceptor has accepted.
func (m Promise) label(f display.Formatter) i18n.Message {
	var votes []i18n.Message
	for _, vote := range m.Accepted[:min(len(m.Accepted), maxLabelledVotes)] {
		votes = append(votes, i18n.New("display.paxos.vote", "Value", valueText(vote.Value, f), "Ballot", vote.Ballot, "Slot", slotsText(vote.Slot, vote.Slot)))
	}
	if len(m.Accepted) > maxLabelledVotes {
		votes = append(votes, i18n.Plain("…"))
	}
	if len(votes) == 0 && m.Chosen == 0 {
		return i18n.New("display.paxos.empty-promise", "Ballot", m.Ballot)
	}
	return i18n.New("display.paxos.promise", "Ballot", m.Ballot, "Chosen", m.Chosen, "Votes", i18n.List(votes...))
}

// IsRoutine marks Heartbeat as background traffic. Diagrams of a simulation hide such a message
// unless its delivery changes something.
func (Heartbeat) IsRoutine() bool { return true }

// IsRoutine marks HeartbeatReply as background traffic. Diagrams of a simulation hide such a
// message unless its delivery changes something.
func (HeartbeatReply) IsRoutine() bool { return true }

// IsRoutine marks LearnRequest as background traffic, because a node without a leader sends one at
// every tick. Diagrams of a simulation show the request only if another node replies to it.
func (LearnRequest) IsRoutine() bool { return true }

// ReportStatus returns the node's acceptors and what it waits for. It implements display.StatusReporter.
func (n *Node) ReportStatus() display.Status {
	current := configurationOf(n.Configurations, n.Chosen+1)
	latest := n.latestConfiguration()
	nodesIn := func(set uint64) (ids []protocols.NodeID) {
		for position, id := range n.Nodes {
			if set>>position&1 != 0 {
				ids = append(ids, id)
			}
		}
		return ids
	}
	s := display.Status{Voters: nodesIn(current.Voters)}
	p := &n.Proposer
	if latest.From != current.From {
		s.NextVoters = nodesIn(latest.Voters)
	}
	s.AddWait(n.DiskHealth.Stalled, display.AwaitsDisk)
	s.AddWait(!n.Repaired(), display.AwaitsRepair)
	s.AddWait(n.Leader == 0 && p.Stage == 0, display.AwaitsLeader)
	s.AddWait(p.Stage == PreVoting || p.Stage == Preparing, display.AwaitsVotes, nodesIn(current.Voters&^p.Responders)...)
	s.AddWait(n.Chosen < p.MaxPromiseChosen, display.AwaitsSynchronization, nodesIn(p.Responders&^bit(n.Position))...)
	if len(p.Open) > 0 {
		s.AddWait(true, display.AwaitsAcknowledgments, nodesIn(current.Voters&^p.Open[0].Votes)...)
	}
	s.AddWait(n.Incoming.Slot > n.Chosen, display.AwaitsSnapshot, n.Nodes[n.Incoming.From])
	s.AddWait(len(n.Reads.List) > 0, display.AwaitsReadIndex, n.Leader)
	s.AddWait(n.Writes.Len()+len(n.AppliedChanges) > 0, display.AwaitsCommit)
	return s
}

// IsRoutine makes diagrams hide the message, which only stands in for a heartbeat.
func (StillReceiving) IsRoutine() bool { return true }
