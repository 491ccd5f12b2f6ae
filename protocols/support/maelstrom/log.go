package maelstrom

import (
	"fmt"
	"io"
	"time"
)

// EventKind says what happens to a message.
type EventKind string

// These are the things that can happen to a message. The first two have Maelstrom's names.
const (
	// Sent means that a node, a client or a service sends the message.
	Sent EventKind = "send"
	// Received means that the message's receiver gets it.
	Received EventKind = "recv"
	// Dropped means that the network loses the message, or that its receiver is down.
	Dropped EventKind = "drop"
)

// Event is one line of a log of messages.
type Event struct {
	// Time is the simulated time. It is 0 during the startup.
	Time time.Duration
	// Kind says what happens to the message.
	Kind EventKind
	// Message is the message itself.
	Message Message
}

// Line returns the event as a line of text, with at most bodyBytesMax bytes of the message's body.
func (e *Event) Line(bodyBytesMax int) string {
	const nameBytesMax = 40
	m := &e.Message
	return fmt.Sprintf("%3d.%06ds %s %s -> %s %s\n", int64(e.Time/time.Second), e.Time.Microseconds()%1e6, e.Kind,
		Abridge(m.Src, nameBytesMax), Abridge(m.Dest, nameBytesMax), Abridge(m.Body, bodyBytesMax))
}

// loggedBodyBytesMax is the length to which a Log cuts a message between servers. Nodes that gossip
// their whole state would otherwise fill the log within seconds.
const loggedBodyBytesMax = 500

// Log writes events as lines of text, up to a limit.
type Log struct {
	// Out receives the lines. It must keep its own errors, as a bufio.Writer does.
	Out io.Writer
	// BytesMax is the size at which the log ends, with a line that says so.
	BytesMax int
	// size is the number of bytes that have been written.
	size int
}

// Add writes an event, unless the log is full. It shortens long messages, except those of clients.
func (l *Log) Add(e *Event) {
	if l.size >= l.BytesMax {
		return
	}
	bodyBytesMax := loggedBodyBytesMax
	if ClientNumber(e.Message.Src) >= 0 || ClientNumber(e.Message.Dest) >= 0 {
		bodyBytesMax = l.BytesMax - l.size
	}
	line := e.Line(bodyBytesMax)
	l.size += len(line)
	if l.size >= l.BytesMax {
		line += "The log has reached its size limit. --log-net-send and --log-net-recv print all messages.\n"
	}
	_, _ = io.WriteString(l.Out, line)
}
