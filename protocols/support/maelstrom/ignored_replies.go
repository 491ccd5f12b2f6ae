package maelstrom

import "quorumlab/protocols/i18n"

// IgnoredReply is a message that reached a waiting client, but is not the reply to its request. A
// node reports it as the value of a note.
type IgnoredReply struct {
	// Message is what the program sent.
	Message Message
	// InReplyTo is the message's in_reply_to, or 0 if that is missing or not a number.
	InReplyTo uint64
	// Awaited is the msg_id of the client's request.
	Awaited uint64
}

// Describe returns the receiver and the body of the message.
func (r IgnoredReply) Describe() string { return r.Message.Describe() }

// IgnoredReplies sums up the requests of a run that timed out after an IgnoredReply.
type IgnoredReplies struct {
	// Timeouts is the number of these requests.
	Timeouts int
	// First is what the client of the first of them ignored.
	First IgnoredReply
}

// Describe says how many requests timed out, what arrived for the first, and why that was not its reply.
func (r *IgnoredReplies) Describe() i18n.Message {
	m := r.First.Message
	arguments := []any{"Node", m.Src, "Client", m.Dest, "Body", Abridge(m.Body, 120), "Awaited", r.First.Awaited}
	first := i18n.New("maelstrom.reply-without-id", arguments...)
	if r.First.InReplyTo != 0 {
		first = i18n.New("maelstrom.reply-with-other-id", append(arguments, "InReplyTo", r.First.InReplyTo)...)
	}
	return i18n.New("maelstrom.ignored-replies", "Number", r.Timeouts, "First", first)
}
