package primarybackup

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/display"
)

// This file says what a picture of a run shows of primary-backup replication.

// DescribeNode returns the node's role, term and log. It implements display.Describer.
func (n *Node) DescribeNode(_ display.DiskLog, f display.Formatter) display.Node {
	d := display.Node{Role: string(n.Role), Leads: n.leads(), Term: n.Term, State: i18n.New("display.state.term", "Term", n.Term), HasLog: true}
	first := display.FirstShown(len(n.Log))
	if last := n.Snapshot.Last; last.Index > 0 && first == 0 {
		d.Log = append(d.Log, display.SnapshotCell(last.Index, last.Term, fmt.Sprint(last.Index)))
	}
	for _, e := range n.Log[first:] {
		cell := display.NumberedCell(e.Index, e.Term, f.Command(e.Command), n.Commit)
		cell.Value = kv.WrittenValue(e.Command)
		d.Log = append(d.Log, cell)
	}
	return d
}

// DescribeMessage returns the text with which diagrams of a run label a message between nodes. It
// implements display.MessageDescriber.
func (*Node) DescribeMessage(message protocols.Message, f display.Formatter) i18n.Message {
	switch m := message.(type) {
	case Follow:
		return i18n.New("display.primarybackup.follow", "Term", m.Term)
	case Sync:
		if m.Replace {
			return i18n.New("display.primarybackup.replace", "Term", m.Term)
		}
		return i18n.New("display.primarybackup.sync", "Term", m.Term, "Index", m.Match.Index)
	case Append:
		entries := display.List(m.Entries, func(e Entry) string { return f.Command(e.Command) })
		return i18n.New("display.primarybackup.append", "Term", m.Term, "Entries", entries, "Commit", m.Commit)
	case Heartbeat:
		return i18n.New("display.primarybackup.heartbeat", "Term", m.Term, "Commit", m.Commit)
	case Ack:
		return i18n.New("display.primarybackup.ack", "Term", m.Term, "Index", m.Last.Index)
	case NewerTerm:
		return i18n.New("display.newer-term", "Name", "NewerTerm", "Term", m.Term)
	case Forward:
		return i18n.Plain("Forward " + f.Command(m.Command))
	}
	return i18n.Message{}
}

// IsRoutine reports true, so that pictures hide a Heartbeat that changes nothing.
func (Heartbeat) IsRoutine() bool { return true }

// IsRoutine reports true, which marks Ack as background traffic. Diagrams of a run then hide an Ack
// that answers a heartbeat.
func (Ack) IsRoutine() bool { return true }

// IsResponse marks Ack as a display.Response. Pictures of a run therefore show an Ack that answers
// new log entries, although they hide one that answers a heartbeat.
func (Ack) IsResponse() {}
