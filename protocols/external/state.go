package external

import (
	"cmp"
	"encoding/json"
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/protocols/support/maelstrom"
	"quorumlab/protocols/support/nodestate"
)

// stateReport is the field `state` of a program's message to maelstrom.LabName. What it leaves out is unchanged.
type stateReport struct {
	Role                         string
	Term, Snapshot, From, Commit *uint64
	Log                          *[]struct {
		Term  uint64
		Value json.RawMessage
	}
	Outdated *bool
	Vote     *string
}

// maxReportedIndex keeps sums of indexes from overflowing.
const maxReportedIndex = 1 << 32

// reportState records the log, the vote, the role and the term that the program has reported, and tells the checkers.
func (n *programNode) reportState(r *stateReport, out *protocols.Effects) {
	if r.Snapshot != nil || r.From != nil || r.Commit != nil || r.Log != nil || r.Outdated != nil {
		change := r.changeOf(&n.ReportedLog)
		if change.Snapshot >= maxReportedIndex || !n.ReportedLog.Fits(change) {
			n.halt(out, "reports a log from index %d after a snapshot at %d, but it has reported only the entries above %d up to %d",
				change.From, change.Snapshot, n.ReportedLog.Snapshot, n.ReportedLog.Last())
			return
		}
		n.ReportedLog.Report(change, out)
	}
	role, term := cmp.Or(maelstrom.Abridge(r.Role, 20), n.Role), *cmp.Or(r.Term, &n.Term)
	if r.Vote != nil && (*r.Vote != n.Vote || term != n.VoteTerm) {
		n.Vote = maelstrom.Abridge(*r.Vote, 40)
		n.VoteTerm = term
		out.Note(protocols.Note{Kind: nodestate.VoteChanged, Term: term, Text: n.Vote})
	}
	if role == n.Role && term == n.Term {
		return
	}
	n.Role, n.Term = role, term
	out.Note(protocols.Note{Kind: protocols.Role, Term: term, Text: role})
	if role == nodestate.Leader {
		out.Note(protocols.Note{Kind: protocols.Leading, Term: term})
	}
}

// changeOf returns the change that the report makes to a log.
func (r *stateReport) changeOf(log *nodestate.Log) nodestate.Change {
	c := nodestate.Change{Snapshot: *cmp.Or(r.Snapshot, &log.Snapshot), Commit: *cmp.Or(r.Commit, &log.Commit), IsOutdated: *cmp.Or(r.Outdated, &log.IsOutdated)}
	c.From = max(log.Last(), c.Snapshot) + 1
	if r.Log != nil {
		c.From = c.Snapshot + 1
		for _, entry := range *r.Log {
			c.Entries = append(c.Entries, nodestate.Entry{Term: entry.Term, Value: valueOf(entry.Value)})
		}
	}
	c.From = *cmp.Or(r.From, &c.From)
	return c
}

// DescribeNode implements display.Describer.
func (n *programNode) DescribeNode(_ display.DiskLog, f display.Formatter) display.Node {
	if n.Role != "" || n.ReportedLog.IsReported {
		return nodestate.Picture(n.Role, n.Term, &n.ReportedLog, f)
	}
	return display.Node{}
}

// DescribeMessage implements display.MessageDescriber. The label has the message's type and its other fields.
func (*programNode) DescribeMessage(message protocols.Message, _ display.Formatter) i18n.Message {
	if m, ok := message.(maelstrom.Message); ok {
		return i18n.Plain(m.Label())
	}
	return i18n.Message{}
}

// EntryName implements display.EntryNamer.
func (*programNode) EntryName(index, term uint64) string { return fmt.Sprint(index, "@", term) }
