package threepc

import (
	"cmp"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
)

// This file says what a picture of a run shows of three-phase commit.

// DescribeNode returns the node's role and state in its latest transaction, and its log records. It
// implements display.Describer.
func (n *Node) DescribeNode(disk display.DiskLog, _ display.Formatter) display.Node {
	d := n.DescribeSite(disk, labelRecord)
	logged := d // The decision is in the log before the leader's state has it.
	for i := range n.Processes {
		if p := &n.Processes[i]; p.Task != txnmanager.TaskPerform {
			d.State = describeState(p.State)
			d.Transaction = transactionState(p.State)
		}
	}
	for i := range n.Leaders {
		l := &n.Leaders[i]
		switch l.Phase {
		case Performing: // An operation on the keys of one node needs no commit protocol.
		case Voting:
			txnmanager.DescribeCoordinator(&d, l.Decision, "collecting votes", display.Undecided)
		case Polling:
			txnmanager.DescribeCoordinator(&d, l.Decision, "collecting states", "")
		case Predeciding:
			txnmanager.DescribeCoordinator(&d, l.Decision, string(l.Target), transactionState(l.Target))
		case Idle:
			txnmanager.DescribeCoordinator(&d, l.Decision, cmp.Or(logged.State.Text, "waiting"), cmp.Or(logged.Transaction, display.Undecided))
		default:
			txnmanager.DescribeCoordinator(&d, l.Decision, "executing", "")
		}
	}
	return d
}

// transactionState returns the display.Node.Transaction of a participant.
func transactionState(state State) string {
	switch state {
	case Waiting:
		return display.VotedYes
	case Precommitted:
		return display.Precommitted
	}
	return txnmanager.TransactionState(state)
}

// describeState returns the name under which a participant's state appears in a diagram of the
// cluster.
func describeState(state State) i18n.Message {
	if state == Waiting {
		return display.Word("voted yes")
	}
	return display.Word(string(state))
}

// labelRecord is the txnmanager.RecordLabeller of the protocol.
func labelRecord(record protocols.Record) (text, state string, id resource.ID) {
	switch r := record.(type) {
	case StateChange:
		switch r.State {
		case Precommitted:
			return "precommit", display.Precommitted, r.Transaction
		case Preaborted:
			return "preabort", "", r.Transaction
		}
	case End:
		return "end", "", r.Transaction
	}
	return "", "", 0
}

// DescribeMessage returns the short text that labels a message in a diagram of the cluster. It
// implements display.MessageDescriber.
func (*Node) DescribeMessage(message protocols.Message, f display.Formatter) i18n.Message {
	switch m := message.(type) {
	case CanCommit:
		return txnmanager.RequestLabel("CanCommit", &m.Request, f)
	case Vote:
		return txnmanager.VoteLabel(m.Vote)
	case Ack:
		return i18n.New("display.commit.state", "Name", "Ack", "State", describeState(m.State))
	case PreCommit, PreAbort, DoCommit, DoAbort, Done:
		return i18n.Plain(protocols.MessageType(message))
	case Poll:
		return i18n.New("display.commit.poll")
	case Report:
		return i18n.New("display.commit.state", "Name", "Report", "State", describeState(m.State))
	}
	return txnmanager.MessageLabel(message, f)
}
