// Package guest holds what the lab knows of a node that is an external program: its requests, its notes and its limits.
// Package protocols/external hosts such programs.
package guest

import (
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

const (
	// MaxOutput is the number of bytes that a process may write to standard output in one step.
	MaxOutput = 16 << 20
	// MaxMemory is the number of bytes of memory that a process may use.
	MaxMemory = 256 << 20
)

// IsBuiltin reports whether path names a program that the lab compiles from its own source, and not a file.
func IsBuiltin(path string) bool { return strings.HasPrefix(path, "quorumlab:") }

// Request is a client's request to an external program that speaks Jepsen's Maelstrom protocol. It
// is the body of a Maelstrom message: a JSON object without msg_id. In Maelstrom's Kafka workload,
// a "poll" or "commit_offsets" request may list just "keys" instead of "offsets". The offsets are
// then filled in from the client's earlier polls. A poll with "to_end": true is repeated until it
// returns nothing new, and its answer has the messages of all these polls.
type Request string

// Describe returns the JSON text of the request.
func (r Request) Describe() string { return string(r) }

// Answer is an external program's reply to a client's request, together with that request. Both are
// bodies of Maelstrom messages.
type Answer struct {
	// Request is the body of the request as the program received it, without msg_id.
	Request string
	// Body is the body of the program's reply.
	Body string
}

// Describe returns the JSON text of this reply, which an external program gave to a client.
func (a Answer) Describe() string { return a.Body }

// Preempted is the kind of note whose value is a Pause.
const Preempted protocols.NoteKind = "preempted"

// Pause says that a goroutine has been held up.
type Pause struct {
	// Line is where, as in "raft/log.go:42".
	Line string
	// Length is for how long.
	Length time.Duration
}

// DescribeAction says what the node does.
func (p Pause) DescribeAction() i18n.Message {
	return i18n.New("external.pause", "Line", p.Line, "Length", p.Length)
}

// PresumedLeader is the kind of note that says that a node has begun to behave like a leader.
const PresumedLeader protocols.NoteKind = "presumed-leader"

// LeaderNote returns the kind of note after which faults take a node of the protocol for its leader, or "" if there is none.
func LeaderNote(protocol *protocols.Protocol) protocols.NoteKind {
	switch {
	case protocol.HasLeader():
		return protocols.Leading
	case slices.Contains(protocol.Notes(), PresumedLeader):
		return PresumedLeader
	}
	return ""
}
