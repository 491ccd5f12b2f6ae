// Hashicorpraft is a key-value store on the unmodified library github.com/hashicorp/raft, which runs
// as a simulated node. README.md says how to build and test it, and what that has found.
package main

import (
	"encoding/json"
	"log"
	"os"
	"syscall"
)

// message is a line of standard input or output. Package quorumlab/protocols/external describes them.
type message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body body   `json:"body"`
}

// body has the fields of all types of message.
type body struct {
	command
	ID        int               `json:"msg_id,omitempty"`
	InReplyTo int               `json:"in_reply_to,omitempty"`
	Code      int               `json:"code,omitempty"`
	Text      string            `json:"text,omitempty"`
	Nodes     []string          `json:"node_ids,omitempty"`
	Members   []string          `json:"members,omitempty"`
	Settings  map[string]string `json:"settings,omitempty"`
	Successor string            `json:"successor,omitempty"`
	Notes     []note            `json:"notes,omitempty"`
	// Hops counts how often a request has been forwarded.
	Hops int `json:"hops,omitempty"`
}

// note reports an event to the lab's checkers.
type note struct {
	Kind    string   `json:"kind"`
	Term    uint64   `json:"term,omitempty"`
	Slot    uint64   `json:"slot,omitempty"`
	Value   any      `json:"value,omitempty"`
	Members []string `json:"members,omitempty"`
}

// These are Maelstrom's error codes. Only after outcomeUnknown may a request have taken effect.
const (
	unavailable        = 11
	outcomeUnknown     = 13
	keyDoesNotExist    = 20
	preconditionFailed = 22
)

// errorReply returns the body of an error message.
func errorReply(code int, text string) body {
	return body{command: command{Type: "error"}, Code: code, Text: text}
}

// okReply returns the body of the reply to a request that has succeeded.
func okReply(request command) body { return body{command: command{Type: request.Type + "_ok"}} }

// send writes a message to standard output.
func send(m message) { exitOnError(json.NewEncoder(os.Stdout).Encode(m)) }

// reply answers a request.
func reply(request message, b body) {
	b.InReplyTo = request.Body.ID
	send(message{Src: request.Dest, Dest: request.Src, Body: b})
}

// exitOnError ends the program if err is not nil. The lab reports that as a failure.
func exitOnError(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	log.SetFlags(0)
	// WASI has only one thread, so a blocking read would stop all goroutines.
	exitOnError(syscall.SetNonblock(0, true))
	input := json.NewDecoder(os.NewFile(0, "stdin"))
	var n *node
	for {
		var m message
		exitOnError(input.Decode(&m))
		if m.Body.Type == "init" {
			n = startNode(m.Dest, m.Body)
			reply(m, okReply(m.Body.command))
		} else {
			go n.serve(m)
		}
	}
}
