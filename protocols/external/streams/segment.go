package streams

import (
	"fmt"
	"strconv"

	"quorumlab/protocols"
)

// Kind is the type of a Segment.
type Kind string

// These are the kinds of segment.
const (
	// Connect asks for a connection, like TCP's SYN.
	Connect Kind = "connect"
	// Accept answers Connect if a program listens at the port.
	Accept Kind = "accept"
	// Data carries bytes.
	Data Kind = "data"
	// Window lets the receiver send more bytes, because the program has read as many.
	Window Kind = "window"
	// Close says that no more bytes follow, like TCP's FIN.
	Close Kind = "close"
	// Reset says that the sender has no such connection, like TCP's RST.
	Reset Kind = "reset"
)

// Segment is a message between the stacks of two nodes.
type Segment struct {
	// Kind says what the segment is for.
	Kind Kind
	// FromPort is the sender's port.
	FromPort uint16
	// ToPort is the receiver's port.
	ToPort uint16
	// Bytes is the payload of a Data segment.
	Bytes []byte
	// Credit is the number of further bytes that a Window segment allows.
	Credit int
}

// Describe returns a short text for narration, such as `:32768→:2888 data, 5 bytes "hello"`.
func (s Segment) Describe() string {
	const shownBytes = 24
	text := fmt.Sprintf(":%d→:%d %s", s.FromPort, s.ToPort, s.Kind)
	switch s.Kind {
	case Window:
		return text + " +" + strconv.Itoa(s.Credit)
	case Data:
		shown := make([]byte, min(len(s.Bytes), shownBytes))
		for i := range shown {
			shown[i] = s.Bytes[i]
			if shown[i] < ' ' || shown[i] > '~' {
				shown[i] = '.'
			}
		}
		text = fmt.Sprintf(`%s, %d bytes "%s"`, text, len(s.Bytes), shown)
		if len(s.Bytes) > shownBytes {
			text += "…"
		}
	}
	return text
}

// Outgoing is a segment with the node to which it is to be sent.
type Outgoing struct {
	// To is the receiver, which is never the sender.
	To protocols.NodeID
	// Segment is the segment.
	Segment Segment
}
