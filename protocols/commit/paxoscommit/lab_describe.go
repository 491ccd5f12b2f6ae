package paxoscommit

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
)

// This file says what a picture of a run shows of Paxos Commit.

// DescribeNode returns the node's role and state in its latest transaction, and its log records. It
// implements display.Describer.
func (n *Node) DescribeNode(disk display.DiskLog, _ display.Formatter) display.Node {
	d := n.DescribeSite(disk, labelRecord)
	if len(n.Acceptors) > 0 {
		d.Term = uint64(n.Acceptors[len(n.Acceptors)-1].Promised)
		if len(n.Processes) == 0 && d.State.IsZero() {
			d.Role = "acceptor"
			d.ContactRole = ""
		}
	}
	for i := range n.Processes {
		if p := &n.Processes[i]; p.State == StatePrepared {
			d.State = display.Word("voted yes")
			d.Transaction = display.VotedYes
		} else if p.Task != txnmanager.TaskPerform {
			d.State = display.Word(string(p.State))
			d.Transaction = txnmanager.TransactionState(p.State)
		}
	}
	for i := range n.Leaders {
		l := &n.Leaders[i]
		switch l.Phase {
		case Performing: // An operation on the keys of one node needs no commit protocol.
		case Executing:
			txnmanager.DescribeCoordinator(&d, l.Decision, "executing", "")
		default:
			txnmanager.DescribeCoordinator(&d, l.Decision, "collecting votes", display.Undecided)
		}
	}
	return d
}

// labelRecord is the txnmanager.RecordLabeller of the protocol.
func labelRecord(record protocols.Record) (text, state string, id resource.ID) {
	switch r := record.(type) {
	case Promised:
		return "promised " + r.Ballot.String(), "", r.Transaction
	case Accepted:
		return "accepted " + display.Term(uint64(r.Ballot)), "", r.Transaction
	}
	return "", "", 0
}

// DescribeMessage returns the short text that labels a Paxos Commit message in a diagram of a run.
// It implements display.MessageDescriber.
func (*Node) DescribeMessage(message protocols.Message, f display.Formatter) i18n.Message {
	describeVotes := func(name string, ballot Ballot, values []Value) i18n.Message {
		votes := display.List(values, func(v Value) string { return string(v) })
		return i18n.New("display.commit.votes", "Name", name, "Ballot", display.Term(uint64(ballot)), "Votes", votes)
	}
	switch m := message.(type) {
	case Prepare:
		return txnmanager.RequestLabel("Prepare", &m.Request, f)
	case Vote:
		return txnmanager.VoteLabel(m.Vote)
	case Phase1a:
		return i18n.Plain("Phase1a " + m.Ballot.String())
	case Phase1b:
		return describeVotes("Phase1b", m.Ballot, m.Values)
	case Phase2a:
		return describeVotes("Phase2a", m.Ballot, m.Values)
	case Phase2b:
		return describeVotes("Phase2b", m.Ballot, m.Values)
	case Nack:
		return i18n.Plain("Nack " + m.Ballot.String())
	case Decide:
		return txnmanager.DecisionLabel("Decide", m.Decision)
	case ProposePrepared, Done, AskFinished, Finished:
		return i18n.Plain(protocols.MessageType(message))
	}
	return txnmanager.MessageLabel(message, f)
}

// IsRoutine reports true, so that pictures of the cluster hide this message. It only lets an
// acceptor discard its state for a finished transaction.
func (AskFinished) IsRoutine() bool { return true }

// IsRoutine reports true, so that pictures of the cluster hide this message. It only lets an
// acceptor discard its state for a finished transaction.
func (Finished) IsRoutine() bool { return true }
