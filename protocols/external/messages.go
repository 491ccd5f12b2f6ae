package external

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

// Message is what a program reads or writes. Body is a JSON object on one line. Src need not
// be the node that sends it: a node may forward a client's request as it is.
type Message struct{ Src, Dest, Body string }

// Describe shows the body, and who is meant if that is not a node.
func (m Message) Describe() string {
	switch {
	case isService(m.Dest) || clientNumber(m.Dest) >= 0:
		return "for " + m.Dest + " " + m.Body
	case isService(m.Src) || clientNumber(m.Src) >= 0:
		return "from " + m.Src + " " + m.Body
	}
	return m.Body
}

// Request is the Command of a client: the body of its message, a JSON object without msg_id.
//
// A poll or commit_offsets may have "keys" in place of "offsets". It then goes on from where
// the client's earlier polls of these keys ended, as a consumer does.
type Request string

// Describe shows the request.
func (r Request) Describe() string { return string(r) }

// Answer is the Result of a Request.
type Answer struct {
	// Asked is the request as the program got it, Body the body of the reply.
	Asked, Body string
}

// Describe shows the reply.
func (a Answer) Describe() string { return a.Body }

// parse reads a line that a program wrote; ok is false if it is not a message.
func parse(line string) (m Message, ok bool) {
	var read struct {
		Src, Dest string
		Body      json.RawMessage
	}
	if json.Unmarshal([]byte(line), &read) != nil || !bytes.HasPrefix(read.Body, []byte("{")) || !utf8.ValidString(line) {
		return m, false
	}
	return Message{read.Src, read.Dest, string(read.Body)}, true
}

// line returns the message as a program reads it. Its names need no escapes.
func (m Message) line(id uint64) string {
	return `{"id":` + strconv.FormatUint(id, 10) + `,"src":"` + m.Src + `","dest":"` + m.Dest + `","body":` + m.Body + "}\n"
}

// with adds a field to an object that has at least one.
func with(object, name, value string) string {
	return object[:len(object)-1] + `,"` + name + `":` + value + "}"
}

// clientNumber returns 7 for c7, and -1 for a name that is not a client's.
func clientNumber(name string) int {
	digits, is := strings.CutPrefix(name, "c")
	if number, err := strconv.ParseUint(digits, 10, 16); is && err == nil {
		return int(number)
	}
	return -1
}

// Reserved reports whether a node cannot have a name, since a client or a service has it.
func Reserved(name string) bool {
	return clientNumber(name) >= 0 || isService(name) || name == ServicesName
}

// Canonical returns one text for all ways to write a JSON value; "null" if there is none.
func Canonical(value json.RawMessage) string {
	if len(value) > 0 && value[0] >= '0' && value[0] <= '9' {
		return string(value)
	}
	var decoded any
	decoder := json.NewDecoder(bytes.NewReader(value))
	decoder.UseNumber()
	if decoder.Decode(&decoded) != nil {
		return "null"
	}
	return encoded(decoded)
}

// encoded returns the JSON of a value that has one.
func encoded(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(fmt.Sprintf("maelstrom: %v", err))
	}
	return string(text)
}

// The codes of errors that this package sends or looks for.
const (
	notSupported       = 10
	keyDoesNotExist    = 20
	preconditionFailed = 22
)

// definite names the errors which promise that a request has no effect. After any other, it may have.
var definite = map[int]string{
	1: "node-not-found", notSupported: "not-supported", 11: "temporarily-unavailable", 12: "malformed-request", 14: "abort",
	keyDoesNotExist: "key-does-not-exist", 21: "key-already-exists", preconditionFailed: "precondition-failed", 30: "txn-conflict",
}

// head is what this package needs of the body of a request or a reply.
type head struct {
	Type      string
	InReplyTo uint64 `json:"in_reply_to"`
	Code      int
	Text      string
	Key       json.RawMessage
	Keys      []string
}

// headOf reads a body. A field of the wrong type counts as missing.
func headOf(body string) (h head) {
	_ = json.Unmarshal([]byte(body), &h)
	return h
}

// refusal returns the Refusal that an error stands for. It is "" for an error that is an
// answer like any other: that the key of a read or a cas is absent, or has another value.
func refusal(asked, reply head) string {
	compares := asked.Key != nil && asked.Type == "cas"
	looks := compares || asked.Key != nil && asked.Type == "read"
	if looks && reply.Code == keyDoesNotExist || compares && reply.Code == preconditionFailed {
		return ""
	}
	name, known := definite[reply.Code]
	if !known {
		name = fmt.Sprintf("%s %d", protocols.Indefinite, reply.Code)
	}
	if reply.Text == "" {
		return name
	}
	return name + " (" + Abridged(reply.Text, 120) + ")"
}

// Topologies lists the ways in which `topology` may arrange the nodes; Maelstrom's default is first.
func Topologies() []string { return []string{"grid", "line", "total", "tree"} }

// neighbours returns the neighbours of each node in one of the Topologies.
func neighbours(topology string, names []string) map[string][]string {
	side := 1
	for side*side < len(names) {
		side++
	}
	all := map[string][]string{}
	for i, name := range names {
		all[name] = []string{}
		for k, other := range names {
			low, high := min(i, k), max(i, k)
			adjacent := []bool{high-low == side || high-low == 1 && high%side != 0, high-low == 1, true, low == (high-1)/2}
			if i != k && adjacent[slices.Index(Topologies(), topology)] {
				all[name] = append(all[name], other)
			}
		}
	}
	return all
}
