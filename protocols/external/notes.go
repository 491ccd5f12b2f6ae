package external

import (
	"encoding/json"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/support/guest"
	"quorumlab/protocols/support/maelstrom"
	"quorumlab/protocols/support/nodestate"
)

// noteValue is the value in a program's note, as JSON. Two values are equal if their texts are.
type noteValue string

// valueOf returns a program's value as a noteValue, or nil if it is missing.
func valueOf(text json.RawMessage) any {
	if text == nil {
		return nil
	}
	return noteValue(text)
}

// Describe returns the JSON text.
func (v noteValue) Describe() string { return string(v) }

// Abbreviate implements display.Abbreviator.
func (v noteValue) Abbreviate() string { return strings.Trim(maelstrom.Abridge(string(v), 40), `"`) }

// reportedNote is an element of the field `notes` of a program's message to maelstrom.LabName.
type reportedNote struct {
	Kind       protocols.NoteKind
	Term, Slot uint64
	Text       string
	Value      json.RawMessage
	Members    []string
}

// onReport passes the state and the notes in body, a program's message to maelstrom.LabName, to the checkers.
// It halts the program if the body has neither.
func (n *programNode) onReport(body string, out *protocols.Effects) {
	var report struct {
		State *stateReport
		Notes []reportedNote
	}
	if json.Unmarshal([]byte(body), &report) != nil || len(report.Notes) == 0 && report.State == nil {
		n.halt(out, "sends %s to %s, but that takes only a `state` with role, term and log, and a list of `notes`, each with kind, term, slot and text",
			maelstrom.Abridge(body, 120), maelstrom.LabName)
		return
	}
	if report.State != nil {
		n.reportState(report.State, out)
	}
	for i := 0; i < len(report.Notes) && n.Phase != halted; i++ {
		n.reportNote(&report.Notes[i], out)
	}
}

// reportNote passes one note of the program to the checkers.
func (n *programNode) reportNote(note *reportedNote, out *protocols.Effects) {
	value := valueOf(note.Value)
	membership, ok := n.cluster().parseMembers(note.Members)
	switch {
	case !ok:
		n.halt(out, "reports the members %s, but the nodes are %s", maelstrom.Abridge(strings.Join(note.Members, ", "), 120), strings.Join(n.cluster().Names, ", "))
		return
	case note.Kind == nodestate.LogChanged || note.Kind == guest.Preempted || note.Kind == guest.PresumedLeader:
		n.halt(out, "reports a note of the kind %s, which only the lab makes", note.Kind)
		return
	case note.Members != nil:
		value = membership
	}
	if note.Kind == RuleBroken { // A verdict quotes this text, whereas an invariant may parse that of another note.
		note.Text = maelstrom.Abridge(note.Text, 1000)
	}
	out.Note(protocols.Note{Kind: note.Kind, Term: note.Term, Slot: note.Slot, Value: value, Text: note.Text})
}

// completeInit adds the cluster's initial members and settings, if any, to the body of `init`.
func (c *Cluster) completeInit(body string) string {
	if c.Members != nil {
		body = maelstrom.WithField(body, "members", c.marshalNames(c.Members))
	}
	if len(c.Settings) == 0 {
		return body
	}
	return maelstrom.WithField(body, "settings", maelstrom.MustMarshal(c.Settings))
}
