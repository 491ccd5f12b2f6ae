package simtest

import (
	"strings"

	"quorumlab/protocols/i18n"
)

// replySyntax maps the ID of each message that describes a reply to the words with which a script
// names that reply, as in "expect c1 got refused: no-quorum". The message's argument follows them.
// These words belong to the script language, so they stay the same when a catalogue is reworded.
var replySyntax = map[string]string{
	"narrate.outcome.refused":        "refused: ",
	"narrate.outcome.unknown":        "unknown: ",
	"narrate.result.ok":              "ok",
	"narrate.result.nothing":         "nothing",
	"narrate.result.error":           "error: ",
	"narrate.result.aborted":         "aborted: ",
	"narrate.result.not-swapped":     "not done, there was ",
	"narrate.result.nothing-deleted": "ok, there was nothing",
}

// formatReply converts the description of a node's reply to a client, which
// narrate.Narrator.Outcome produces, to the syntax that test scripts use for replies. The results
// of a transaction's commands are separated by semicolons.
func formatReply(reply i18n.Message) string {
	if len(reply.Args) == 0 && (reply.ID == "" || reply.Text != "") {
		return reply.Text
	}
	words, isKnown := replySyntax[reply.ID]
	if !isKnown && !reply.IsList() {
		panic("simtest: scripts have no syntax for the reply " + reply.String())
	}
	parts := make([]string, len(reply.Args))
	for i, arg := range reply.Args {
		parts[i] = formatReply(arg.Message)
	}
	return words + strings.Join(parts, "; ")
}
