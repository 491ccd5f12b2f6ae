package maelstrom

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"quorumlab/protocols"
)

// Message is one message of Maelstrom's protocol: a line of JSON on an external program's standard
// input or output.
type Message struct {
	// Src names the sender. It need not be the node that wrote the message, because a node may
	// forward a client's request unchanged.
	Src string
	// Dest names the receiver: a node, a client or a service.
	Dest string
	// Body is a JSON object on one line.
	Body string
}

// Describe returns the message's JSON body for display. If the receiver or the sender is a client
// or one of Maelstrom's built-in services, its name comes first.
func (m Message) Describe() string {
	switch {
	case IsService(m.Dest) || ClientNumber(m.Dest) >= 0:
		return "for " + m.Dest + " " + m.Body
	case IsService(m.Src) || ClientNumber(m.Src) >= 0:
		return "from " + m.Src + " " + m.Body
	}
	return m.Body
}

// ServicesName is the name of the simulated node that hosts Maelstrom's built-in services, such as
// the key-value store lin-kv.
const ServicesName = "services"

// LabName is the receiver of the messages in which a program reports notes to the checkers.
const LabName = "lab"

// IsService reports whether name is one of Maelstrom's built-in services, such as lin-kv.
func IsService(name string) bool {
	return name == "lin-kv" || name == "seq-kv" || name == "lww-kv" || name == "lin-tso"
}

// Abridge shortens text, which an external program wrote, to maxBytes bytes plus an ellipsis, so
// that it can be quoted to the user. The result is valid UTF-8 without control characters.
func Abridge(text string, maxBytes int) string {
	if len(text) > maxBytes {
		text = text[:maxBytes] + "…"
	}
	return strings.Map(func(r rune) rune {
		if r < ' ' || r >= 0x7f && r < 0xa0 {
			return ' '
		}
		return r
	}, text)
}

// Parse decodes a line that an external program wrote. ok is false if the line is not a Maelstrom
// message.
func Parse(line string) (m Message, ok bool) {
	var read struct {
		Src, Dest string
		Body      json.RawMessage
	}
	if json.Unmarshal([]byte(line), &read) != nil || !bytes.HasPrefix(read.Body, []byte("{")) || !utf8.ValidString(line) {
		return m, false
	}
	return Message{Src: read.Src, Dest: read.Dest, Body: string(read.Body)}, true
}

// Line returns the message as a line of JSON for a program's standard input, with the given ID. Src
// and Dest must not need JSON escapes.
func (m Message) Line(id uint64) string {
	return `{"id":` + strconv.FormatUint(id, 10) + `,"src":"` + m.Src + `","dest":"` + m.Dest + `","body":` + m.Body + "}\n"
}

// WithField adds a field with the given name and value at the end of a JSON object, and returns the
// new text. The object must have at least one field. Both the object and the value are given as
// JSON text.
func WithField(object, name, value string) string {
	return object[:len(object)-1] + `,"` + name + `":` + value + "}"
}

// ClientNumber returns the number in a Maelstrom client's name, such as 7 for "c7". It returns -1
// for a name that is not a client's.
func ClientNumber(name string) int {
	digits, is := strings.CutPrefix(name, "c")
	if number, err := strconv.ParseUint(digits, 10, 16); is && err == nil {
		return int(number)
	}
	return -1
}

// IsReservedName reports whether Maelstrom uses the name for a client or a built-in service, so
// that a node cannot have it.
func IsReservedName(name string) bool {
	return ClientNumber(name) >= 0 || IsService(name) || name == ServicesName || name == LabName
}

// CanonicalJSON returns a JSON value with sorted keys and no spaces, so that equal values have
// equal text. It returns "null" for missing or invalid JSON.
func CanonicalJSON(value json.RawMessage) string {
	if len(value) > 0 && value[0] >= '0' && value[0] <= '9' {
		return string(value)
	}
	var decoded any
	decoder := json.NewDecoder(bytes.NewReader(value))
	decoder.UseNumber()
	if decoder.Decode(&decoded) != nil {
		return "null"
	}
	return MustMarshal(decoded)
}

// MustMarshal returns the JSON text of a value, and panics if the value cannot be encoded.
func MustMarshal(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(fmt.Sprintf("maelstrom: %v", err))
	}
	return string(text)
}

// These are the error codes that Maelstrom's built-in services, such as the key-value store lin-kv,
// send.
const (
	NotSupported       = 10
	KeyDoesNotExist    = 20
	PreconditionFailed = 22
)

// definiteErrors maps the error codes which guarantee that a request had no effect to their names.
// After any other error the outcome is unknown.
var definiteErrors = map[int]string{
	1: "node-not-found", NotSupported: "not-supported", 11: "temporarily-unavailable", 12: "malformed-request", 14: "abort",
	KeyDoesNotExist: "key-does-not-exist", 21: "key-already-exists", PreconditionFailed: "precondition-failed", 30: "txn-conflict",
}

// Header holds the fields of a Maelstrom message's body that are needed to match replies with
// requests.
type Header struct {
	// Type is the message type, such as "read" or "read_ok".
	Type string
	// InReplyTo is the msg_id of the request that a reply answers.
	InReplyTo uint64 `json:"in_reply_to"`
	// Code is the code of an error.
	Code int
	// Text is the description of an error.
	Text string
	// Key is the key of a read, write or cas, or nil.
	Key json.RawMessage
	// Keys lists the keys of a poll or commit_offsets request in Maelstrom's Kafka workload, if
	// that request gives no offsets.
	Keys []string
	// ToEnd is true in a poll that the lab should repeat until it returns nothing new.
	ToEnd bool `json:"to_end"`
}

// ParseHeader decodes the type and the other common fields of a Maelstrom message's body. A field
// of the wrong type counts as missing.
func ParseHeader(body string) (h Header) {
	_ = json.Unmarshal([]byte(body), &h)
	return h
}

// Refusal returns why a request failed, such as "txn-conflict", given the error reply that a
// Maelstrom program sent. It returns "" if the error is really a normal result: the key of a read
// or a compare-and-swap does not exist, or the comparison failed.
func Refusal(request, reply Header) string {
	compares := request.Key != nil && request.Type == "cas"
	reads := compares || request.Key != nil && request.Type == "read"
	if reads && reply.Code == KeyDoesNotExist || compares && reply.Code == PreconditionFailed {
		return ""
	}
	name, known := definiteErrors[reply.Code]
	if !known {
		name = fmt.Sprintf("%s %d", protocols.Indefinite, reply.Code)
	}
	if reply.Text == "" {
		return name
	}
	return name + " (" + Abridge(reply.Text, 120) + ")"
}

// Topologies returns the names of the network topologies that nodes can be told to use, with
// Maelstrom's default first.
func Topologies() []string {
	return []string{"grid", "line", "total", "tree", "tree2", "tree3", "tree4"}
}

// Neighbours maps each of the node names to the names of its neighbours in topology, which is
// one of Topologies. The digit in the name of a tree is the number of children of a node.
func Neighbours(topology string, names []string) map[string][]string {
	side := 1
	for side*side < len(names) {
		side++
	}
	all := map[string][]string{}
	for i, name := range names {
		all[name] = []string{}
		for k, other := range names {
			low, high := min(i, k), max(i, k)
			adjacent := []bool{
				high-low == side || high-low == 1 && high%side != 0, high-low == 1, true,
				low == (high-1)/2, low == (high-1)/2, low == (high-1)/3, low == (high-1)/4,
			}
			if i != k && adjacent[slices.Index(Topologies(), topology)] {
				all[name] = append(all[name], other)
			}
		}
	}
	return all
}
