package external

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/support/guest"
	"quorumlab/protocols/support/maelstrom"
)

// A poll of Maelstrom's Kafka workload may return any number of messages, so no fixed number of
// polls is sure to reach the end of a log. A client can therefore ask for a poll to be repeated.

// repeatedPoll is the state of a poll that is repeated until it returns nothing new.
type repeatedPoll struct {
	// Request is the client's request, which lists the keys.
	Request string
	// Replies holds the bodies of the program's replies so far.
	Replies []string
}

const (
	// repeatsMax ends the polls of a program that never runs out of messages.
	repeatsMax = 1000
	// repeatIDStep is added to the msg_id for each repetition, so that it differs from the msg_id of
	// the client's other requests. repeatsMax steps still fit in 32 bits.
	repeatIDStep = 1_000_000
)

// newRepeatedPoll returns the initial state for a poll with "to_end", and the zero value for
// other requests.
func newRepeatedPoll(request guest.Request) repeatedPoll {
	if h := maelstrom.ParseHeader(string(request)); h.Type != "poll" || !h.ToEnd || h.Keys == nil {
		return repeatedPoll{}
	}
	return repeatedPoll{Request: string(request)}
}

// messageID returns the msg_id of the message to which the client awaits a reply.
func (r pendingRequest) messageID() uint64 {
	return r.Number + repeatIDStep*uint64(len(r.Poll.Replies))
}

// repeatPoll stores a reply that had new messages, and polls again from the client's new offsets.
// It returns false, and does nothing, if the request is not to be repeated.
func (n *programNode) repeatPoll(client protocols.ClientID, open pendingRequest, reply string, out *protocols.Effects) bool {
	if open.Poll.Request == "" || len(open.Poll.Replies) == repeatsMax {
		return false
	}
	open.Poll.Replies = append(open.Poll.Replies, reply)
	n.Pending[client] = open
	body := maelstrom.WithField(n.fillInOffsets(client, open.Poll.Request), "msg_id", strconv.FormatUint(open.messageID(), 10))
	// The program's output is still being processed, so the poll is delivered in a later step.
	n.Loopback = append(n.Loopback, maelstrom.Message{Src: fmt.Sprint("c", uint32(client)), Dest: n.name(), Body: body})
	if len(n.Loopback) == 1 {
		out.SetTimer(loopbackTimer, minSleep, minSleep)
	}
	return true
}

// mergeReplies returns one reply with the messages of the earlier replies and of the last one. It
// returns a malformed reply unchanged, so that the workload's checker reports it.
func (p *repeatedPoll) mergeReplies(last string) string {
	if len(p.Replies) == 0 {
		return last
	}
	merged := map[string][]json.RawMessage{}
	for _, body := range append(slices.Clone(p.Replies), last) {
		var reply struct{ Msgs map[string][]json.RawMessage }
		if json.Unmarshal([]byte(body), &reply) != nil {
			return body
		}
		for _, key := range slices.Sorted(maps.Keys(reply.Msgs)) {
			merged[key] = append(merged[key], reply.Msgs[key]...)
		}
	}
	return `{"type":"poll_ok","msgs":` + maelstrom.MustMarshal(merged) + "}"
}
