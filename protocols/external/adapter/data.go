package adapter

import (
	"fmt"
	"strings"
	"unicode"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/display"
)

// opaqueMessage is a message in the library's own encoding.
type opaqueMessage struct {
	Type string
	Data []byte
	// Describer points to Library.DescribeMessage.
	Describer codec.Handle
}

// MessageType implements protocols.OpaqueMessage.
func (m opaqueMessage) MessageType() string { return m.Type }

// Describe implements protocols.OpaqueMessage.
func (m opaqueMessage) Describe() string {
	text := describe(m.Describer, m.Data)
	if strings.Contains(text, m.Type) {
		return text
	}
	return m.Type + " " + text
}

// Abbreviate returns the label of the message in a picture.
func (m opaqueMessage) Abbreviate() string { return m.Type }

// opaqueRecord is a record on disk in the library's own encoding.
type opaqueRecord struct {
	Data []byte
	// Describer points to Library.DescribeRecord.
	Describer codec.Handle
}

// Describe returns the record in one line.
func (r opaqueRecord) Describe() string { return describe(r.Describer, r.Data) }

// describe returns data in one line, using the function in describer if there is one.
func describe(describer codec.Handle, data []byte) (text string) {
	defer func() {
		if r := recover(); r != nil { // A description must not end the session of a user who looks at a failure.
			text = fmt.Sprintf("(the description panics: %v)", r)
		}
	}()
	text = string(data)
	if describe, _ := describer.Value().(*func([]byte) string); describe != nil && *describe != nil {
		text = (*describe)(data)
	} else if strings.ContainsFunc(text, func(r rune) bool { return r == unicode.ReplacementChar || !unicode.IsPrint(r) && !unicode.IsSpace(r) }) {
		return fmt.Sprintf("(%d bytes)", len(data))
	}
	return strings.Join(strings.Fields(text), " ")
}

// internalEntry stands for a log entry that holds no request, such as a new leader's first.
type internalEntry struct{}

// Describe returns the name of such an entry.
func (internalEntry) Describe() string { return display.NoOp }

// decodeRequest decodes bytes that were passed to Server.Propose, and reports whether they were.
func decodeRequest(data []byte) (protocols.Requested, bool) {
	value, _ := storeCodec.Decode(data) // The value is nil after an error.
	request, ok := value.(protocols.Requested)
	return request, ok
}

// DescribeRequest returns a short text, such as "put k1 5", for a request that was passed to
// Server.Propose. It helps to describe the entries in messages and records.
func DescribeRequest(request []byte) string {
	decoded, ok := decodeRequest(request)
	switch command := decoded.Command.(type) {
	case kv.Command:
		return strings.TrimSpace(fmt.Sprintf("%s %s %.20s", command.Op, command.Key, command.Value))
	case protocols.Reconfigure:
		return fmt.Sprint("voters ", command.Members)
	}
	if ok {
		return fmt.Sprintf("request %d of client %d", decoded.Request, decoded.Client)
	}
	return describe(codec.Handle{}, request)
}
