package maelstrom

import (
	"encoding/json"
	"slices"
	"strings"
)

// unlabelledFields lists the fields of a body that its label leaves out.
var unlabelledFields = []string{"type", "msg_id", "in_reply_to", "heartbeat"}

// Label returns the message's type and its other fields in their order, as in `RequestVote term=2 candidate=n1`.
func (m Message) Label() string {
	const valueBytesMax = 40
	words := []string{Abridge(ParseHeader(m.Body).Type, valueBytesMax)}
	decoder := json.NewDecoder(strings.NewReader(m.Body))
	for _, err := decoder.Token(); err == nil && decoder.More(); {
		key, _ := decoder.Token() // Decode repeats an error.
		var value json.RawMessage
		err = decoder.Decode(&value)
		if name, _ := key.(string); !slices.Contains(unlabelledFields, name) {
			words = append(words, Abridge(name, valueBytesMax)+"="+Abridge(strings.ReplaceAll(string(value), `"`, ""), valueBytesMax))
		}
	}
	return strings.Join(words, " ")
}

// IsRoutine reports whether the body has the field `"heartbeat": true`. It implements display.Routine.
func (m Message) IsRoutine() bool {
	var body struct{ Heartbeat bool }
	return strings.Contains(m.Body, `"heartbeat"`) && json.Unmarshal([]byte(m.Body), &body) == nil && body.Heartbeat
}
