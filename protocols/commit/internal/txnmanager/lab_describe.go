package txnmanager

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/display"
)

// This file says what a picture of a run shows of a node of a commit protocol.

// RecordLabeller returns the text that a picture shows for one of a protocol's own log records, its
// display.Cell.Transaction, and its transaction. The text is "" for a record that pictures leave out.
type RecordLabeller func(record protocols.Record) (text, state string, id resource.ID)

// labelRecord returns the text, such as "prepared", that stands for a log record in a drawing of a
// node's log, and the ID of the record's transaction. It handles the records that all commit
// protocols share, and calls the function `label` for all others.
func labelRecord(record protocols.Record, label RecordLabeller) (text, state string, id resource.ID) {
	switch r := record.(type) {
	case resource.Prepared:
		return "prepared", display.VotedYes, r.Branch.Transaction
	case resource.Resolved:
		return string(r.Decision), DecidedState(r.Decision), r.Transaction
	case resource.OnePhase:
		if r.Refusal != "" {
			return string(resource.Abort), display.Aborted, r.Branch.Transaction
		}
		return string(resource.Commit), display.Committed, r.Branch.Transaction
	}
	return label(record)
}

// DescribeSite returns what a diagram of the cluster shows of this node: its log, its locks, and
// its role (coordinator or participant) and state in the last transaction that it remembers. For a
// transaction in progress, the calling commit protocol overwrites that role and state. The callback
// `label` supplies the text for log records that are specific to that protocol.
func (s *Site) DescribeSite(disk display.DiskLog, label RecordLabeller) display.Node {
	d := display.Node{Role: "participant", HasLog: true}
	var last resource.ID
	var decision resource.Decision
	for i, record := range slices.Concat(disk.Synced, disk.Unsynced, s.Journal.Unforced) {
		text, state, id := labelRecord(record, label)
		// A coordinator that also takes part logs its decision once in each role.
		if text == "" || id == last && text == d.Log[len(d.Log)-1].Text {
			continue
		}
		if id != last {
			last = id
			decision = resource.Undecided
		}
		if text == string(resource.Commit) || text == string(resource.Abort) {
			decision = resource.Decision(text)
		}
		index := uint64(len(d.Log) + 1)
		synced := i < len(disk.Synced)
		d.Log = append(d.Log, display.Cell{
			Index: index, Position: fmt.Sprint(index), Text: text, Transaction: state,
			Committed: synced && state == display.Committed, Unsynced: !synced,
		})
	}
	d.Log = d.Log[display.FirstShown(len(d.Log)):]
	for _, id := range slices.Sorted(maps.Keys(s.Store.Finished)) { // A participant that votes NO logs nothing.
		if s.Store.Finished[id] != resource.Undecided && (last == 0 || id.Coordinator() == last.Coordinator() && id >= last) {
			last = id
			decision = s.Store.Finished[id]
		}
	}
	// A coordinator without keys of its own remembers nothing of a transaction that it has aborted.
	// After a crash it does not even know that it has begun one.
	isEmpty := last == 0 && len(s.Store.Committed.Values) == 0
	if s.Coordinates(last) || isEmpty && s.IDs.HasAllocated() {
		d.Role = "coordinator"
	} else if isEmpty {
		d.ContactRole = "coordinator"
	}
	if decision != resource.Undecided {
		d.State = display.Word(string(FinalState(decision)))
		d.Transaction = DecidedState(decision)
	}
	if keys := slices.Sorted(maps.Keys(s.Store.Locks)); len(keys) > 0 {
		d.Facts = append(d.Facts, display.Fact{Name: display.Word("locks"), Value: i18n.Plain(display.List(keys, func(key string) string { return key }))})
	}
	return d
}

// DescribeCoordinator makes d, the description of a node for display, show the node as a
// coordinator. The state shown is the decision on its transaction. While there is no decision, it
// is the argument `activity`, which says what the node is doing, and `state` is its display.Node.Transaction.
func DescribeCoordinator(d *display.Node, decision resource.Decision, activity, state string) {
	d.Transaction = cmp.Or(DecidedState(decision), state)
	d.Role = "coordinator"
	d.Leads = true
	d.State = display.Word(activity)
	if decision != resource.Undecided {
		d.State = display.Word("decided " + string(decision))
	}
}

// TransactionState returns the display.Node.Transaction of a participant, or "" if its state is a protocol's own.
func TransactionState(state State) string {
	if state == Working {
		return display.NotVoted
	}
	return DecidedState(state.Decision())
}

// DecidedState returns the display.Node.Transaction of a node that knows a decision, or "" if there is none yet.
func DecidedState(decision resource.Decision) string {
	switch decision {
	case resource.Commit:
		return display.Committed
	case resource.Abort:
		return display.Aborted
	}
	return ""
}

// RequestLabel returns the text that diagrams show for a message which carries one participant's
// part of a transaction. name is the name of the message.
func RequestLabel(name string, request *resource.Request, f display.Formatter) i18n.Message {
	return i18n.Plain(strings.TrimSpace(name + " " + display.List(request.Commands, func(c kv.Command) string { return f.Command(c) })))
}

// VoteLabel returns the label of a message that carries a vote, such as "Vote YES".
func VoteLabel(vote resource.Vote) i18n.Message {
	return i18n.Plain("Vote " + strings.ToUpper(string(vote)))
}

// DecisionLabel returns the text that diagrams show for a message which carries a decision, such as
// "Decide COMMIT". name is the name of the message, here "Decide".
func DecisionLabel(name string, decision resource.Decision) i18n.Message {
	return i18n.Plain(strings.TrimSpace(name + " " + strings.ToUpper(string(decision))))
}

// MessageLabel returns the short text that diagrams show for a network message, if its type is one
// that all commit protocols share. For any other type it returns an empty text.
func MessageLabel(message protocols.Message, f display.Formatter) i18n.Message {
	switch m := message.(type) {
	case Perform:
		return RequestLabel("Perform", &m.Request, f)
	case Execute:
		return RequestLabel("Execute", &m.Request, f)
	case Executed:
		return i18n.Plain("Executed " + strings.ToUpper(string(m.Vote)))
	case Performed, Probe, ProbeReply, AskOutcome, AskOutcomeReply:
		return i18n.Plain(protocols.MessageType(message))
	}
	return i18n.Message{}
}
