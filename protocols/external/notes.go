package external

import (
	"encoding/json"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/external/maelstrom"
)

// noteValue is the value in a program's note, as JSON. Two values are equal if their texts are.
type noteValue string

// Describe returns the JSON text.
func (v noteValue) Describe() string { return string(v) }

// reportNotes passes the notes in body, a program's message to maelstrom.LabName, to the checkers.
// The body has the form {"notes": [{"kind": "leading", "term": 2, "slot": 0, "text": ""}]}. A note
// may also have a `value` or `members`. reportNotes halts the program if the body has another form.
func (n *programNode) reportNotes(body string, out *protocols.Effects) {
	var report struct {
		Notes []struct {
			Kind       protocols.NoteKind
			Term, Slot uint64
			Text       string
			Value      json.RawMessage
			Members    []string
		}
	}
	if json.Unmarshal([]byte(body), &report) != nil || len(report.Notes) == 0 {
		n.halt(out, "sends %s to %s, but that takes only a list of `notes`, each with kind, term, slot and text", maelstrom.Abridge(body, 120), maelstrom.LabName)
		return
	}
	for _, note := range report.Notes {
		var value any
		switch membership, ok := n.cluster().parseMembers(note.Members); {
		case !ok:
			n.halt(out, "reports the members %s, but the nodes are %s", maelstrom.Abridge(strings.Join(note.Members, ", "), 120), strings.Join(n.cluster().Names, ", "))
			return
		case note.Members != nil:
			value = membership
		case note.Value != nil:
			value = noteValue(note.Value)
		}
		out.Note(protocols.Note{Kind: note.Kind, Term: note.Term, Slot: note.Slot, Value: value, Text: note.Text})
	}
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
