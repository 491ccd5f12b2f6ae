package twopc

import (
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
)

// This file says what a picture of a run shows of two-phase commit.

// DescribeNode returns the node's role and state in its latest transaction, and its log records. It
// implements display.Describer.
func (n *Node) DescribeNode(disk display.DiskLog, _ display.Formatter) display.Node {
	d := n.DescribeSite(disk, labelRecord)
	if slices.ContainsFunc(slices.Sorted(maps.Keys(n.InDoubt)), func(id resource.ID) bool { return !n.Store.HasGuessed(id) }) {
		d.State = display.Word("voted yes")
		d.Transaction = display.VotedYes
	}
	for i := range n.Transactions {
		t := &n.Transactions[i]
		switch t.Stage {
		case StagePerforming: // An operation on the keys of one node needs no commit protocol.
		case StageVoting:
			txnmanager.DescribeCoordinator(&d, t.Decision, "collecting votes", display.Undecided)
		default:
			txnmanager.DescribeCoordinator(&d, t.Decision, "executing", "")
		}
	}
	return d
}

// labelRecord is the txnmanager.RecordLabeller of the protocol.
func labelRecord(record protocols.Record) (text, state string, id resource.ID) {
	switch r := record.(type) {
	case Collecting:
		return "collecting", "", r.Transaction
	case Decision:
		return string(r.Decision), txnmanager.DecidedState(r.Decision), r.Transaction
	case End:
		return "end", "", r.Transaction
	}
	return "", "", 0
}

// DescribeMessage returns the short text that labels a message in a diagram of the cluster. It
// implements display.MessageDescriber.
func (*Node) DescribeMessage(message protocols.Message, f display.Formatter) i18n.Message {
	switch m := message.(type) {
	case Prepare:
		return txnmanager.RequestLabel("Prepare", &m.Request, f)
	case Vote:
		return txnmanager.VoteLabel(m.Vote)
	case Decide:
		return txnmanager.DecisionLabel("Decide", m.Decision)
	case Ack:
		return i18n.Plain("Ack")
	case Inquire:
		return i18n.New("display.commit.inquire")
	}
	return txnmanager.MessageLabel(message, f)
}
