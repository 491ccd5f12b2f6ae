package external

import (
	"encoding/json"

	"quorumlab/protocols"
	"quorumlab/protocols/external/maelstrom"
)

// reportNotes passes the notes in body, a program's message to maelstrom.LabName, to the checkers.
// The body has the form {"notes": [{"kind": "leading", "term": 2, "slot": 0, "text": ""}]}. It
// halts the program if the body has another form.
func (n *programNode) reportNotes(body string, out *protocols.Effects) {
	var report struct {
		Notes []struct {
			Kind       protocols.NoteKind
			Term, Slot uint64
			Text       string
		}
	}
	if json.Unmarshal([]byte(body), &report) != nil || len(report.Notes) == 0 {
		n.halt(out, "sends %s to %s, but that takes only a list of `notes`, each with kind, term, slot and text", maelstrom.Abridge(body, 120), maelstrom.LabName)
		return
	}
	for _, note := range report.Notes {
		out.Note(protocols.Note{Kind: note.Kind, Term: note.Term, Slot: note.Slot, Text: note.Text})
	}
}

// withSettings returns the body of the message `init` with the cluster's settings, if it has any.
func (c *Cluster) withSettings(body string) string {
	if len(c.Settings) == 0 {
		return body
	}
	return maelstrom.WithField(body, "settings", maelstrom.MustMarshal(c.Settings))
}
