package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"path/filepath"
)

// This file has the parts that every solution needs: messages, the state machine, and a file that survives crashes.

// Header holds the fields that the body of any message may have.
type Header struct {
	// Type says what the message is, such as "read".
	Type string `json:"type"`
	// MsgID numbers a client's requests.
	MsgID int `json:"msg_id,omitempty"`
}

// Request holds the other fields of a client's read, write or cas.
type Request struct {
	// Key is the key of any request.
	Key json.RawMessage `json:"key,omitempty"`
	// Value is what a write stores.
	Value json.RawMessage `json:"value,omitempty"`
	// From is what a cas expects.
	From json.RawMessage `json:"from,omitempty"`
	// To is what a cas stores.
	To json.RawMessage `json:"to,omitempty"`
}

// Reply is the body of a reply to a client.
type Reply struct {
	// Type is that of the request with "_ok", or "error".
	Type string `json:"type"`
	// InReplyTo is the request's MsgID.
	InReplyTo int `json:"in_reply_to"`
	// Value is the result of a read.
	Value json.RawMessage `json:"value,omitempty"`
	// Code says which error it is.
	Code int `json:"code,omitempty"`
}

// Message is a message whose body has the type B.
type Message[B any] struct {
	// Src is the sender.
	Src string `json:"src"`
	// Dest is the receiver.
	Dest string `json:"dest"`
	// Body is the content.
	Body B `json:"body"`
}

// Node connects the program to the others. It decodes the bodies that it receives as a B.
type Node[B any] struct {
	// ID is this node's name.
	ID string
	// IDs lists all nodes, with this one.
	IDs []string
	// Messages delivers the messages of clients and of other nodes.
	Messages chan Message[B]
}

// StartNode answers the message `init`, and begins to receive.
func StartNode[B any]() *Node[B] {
	input := json.NewDecoder(os.Stdin)
	var first Message[struct {
		Header
		IDs []string `json:"node_ids"`
	}]
	check(input.Decode(&first))
	n := &Node[B]{ID: first.Dest, IDs: first.Body.IDs, Messages: make(chan Message[B])}
	n.Send(first.Src, Reply{Type: "init_ok", InReplyTo: first.Body.MsgID})
	go func() {
		for {
			var m Message[B]
			check(input.Decode(&m))
			n.Messages <- m
		}
	}()
	return n
}

// Send sends a body to a node, to a client, or to "lab".
func (n *Node[B]) Send(to string, body any) {
	check(json.NewEncoder(os.Stdout).Encode(Message[any]{Src: n.ID, Dest: to, Body: body}))
}

// Store is the state machine. Its keys and values are JSON.
type Store map[string]json.RawMessage

// Apply executes a client's request, and returns the reply.
func (s Store) Apply(h Header, r Request) Reply {
	const keyDoesNotExist, preconditionFailed = 20, 22
	reply := Reply{Type: h.Type + "_ok", InReplyTo: h.MsgID}
	switch value, exists := s[string(r.Key)]; {
	case h.Type == "write":
		s[string(r.Key)] = r.Value
	case !exists:
		reply.Type, reply.Code = "error", keyDoesNotExist
	case h.Type == "read":
		reply.Value = value
	case bytes.Equal(value, r.From):
		s[string(r.Key)] = r.To
	default:
		reply.Type, reply.Code = "error", preconditionFailed
	}
	return reply
}

// Journal is a file to which records of the type R are appended, each as a line of JSON.
type Journal[R any] struct{ file *os.File }

// OpenJournal opens or creates a journal, and returns its records. It removes a last one that a power failure has torn.
func OpenJournal[R any](name string) (journal *Journal[R], records []R) {
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o666)
	check(err)
	content, err := io.ReadAll(file)
	check(err)
	size := 0
	for line := range bytes.Lines(content) {
		var record R
		if !bytes.HasSuffix(line, []byte("\n")) || json.Unmarshal(line, &record) != nil {
			break
		}
		records = append(records, record)
		size += len(line)
	}
	folder, err := os.Open(filepath.Dir(name))
	check(errors.Join(err, file.Truncate(int64(size)), file.Sync(), folder.Sync(), folder.Close()))
	return &Journal[R]{file}, records
}

// Append appends a record. A power failure may lose it until Sync has returned.
func (j *Journal[R]) Append(record R) { check(json.NewEncoder(j.file).Encode(record)) }

// Sync makes all records durable.
func (j *Journal[R]) Sync() { check(j.file.Sync()) }

// check ends the program after an error.
func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}
