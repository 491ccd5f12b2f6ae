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

// ignoredReplyNote is the kind of note whose value is a maelstrom.IgnoredReply.
const ignoredReplyNote protocols.NoteKind = "ignored-reply"

// pendingRequest is a client request that the external program has not answered yet.
type pendingRequest struct {
	// Number is the request's number, which is also its msg_id.
	Number uint64
	// Body is the request's JSON body as the program received it, without msg_id.
	Body string
	// Poll is the state of a poll that goes on to the end of its keys, and zero for other requests.
	Poll repeatedPoll
}

// offsetKey identifies one client's consumer offset in Maelstrom's Kafka workload, where each key
// has its own log.
type offsetKey struct {
	Client protocols.ClientID
	Key    string
}

// onRequest passes a client's request to the node's external program as a Maelstrom message, or
// queues it until the program has finished starting.
func (n *programNode) onRequest(e protocols.Requested, out *protocols.Effects) {
	request, ok := e.Command.(guest.Request)
	if !ok {
		request, ok = n.cluster().operatorRequest(e.Command)
	}
	if !ok {
		out.Refuse(e.Client, e.Request, protocols.Unsupported)
		return
	}
	body := n.fillInOffsets(e.Client, string(request))
	if n.Pending == nil {
		n.Pending, n.Offsets = map[protocols.ClientID]pendingRequest{}, map[offsetKey]int64{}
	}
	n.Pending[e.Client] = pendingRequest{e.Request, body, newRepeatedPoll(request)}
	m := maelstrom.Message{Src: fmt.Sprint("c", uint32(e.Client)), Dest: n.name(), Body: maelstrom.WithField(body, "msg_id", strconv.FormatUint(e.Request, 10))}
	if n.Phase != ready {
		n.Queued = append(n.Queued, m)
		return
	}
	n.deliver(m, out)
}

// fillInOffsets completes a request of Maelstrom's Kafka workload: in a poll or commit_offsets, it
// replaces the field "keys" by the client's current offsets for those keys. It returns other
// requests unchanged.
func (n *programNode) fillInOffsets(client protocols.ClientID, body string) string {
	request := maelstrom.ParseHeader(body)
	if request.Keys == nil || request.Type != "poll" && request.Type != "commit_offsets" {
		return body
	}
	offsets := map[string]int64{}
	for _, key := range request.Keys {
		if next := n.Offsets[offsetKey{client, key}]; request.Type == "poll" {
			offsets[key] = next
		} else if next > 0 {
			offsets[key] = next - 1
		}
	}
	return `{"type":"` + request.Type + `","offsets":` + maelstrom.MustMarshal(offsets) + "}"
}

// onClientMessage handles a message that a program addressed to a client. Like Maelstrom's clients,
// it ignores everything but the reply to the pending request. It reports what a waiting client
// ignores, because that may explain a timeout.
func (n *programNode) onClientMessage(client protocols.ClientID, m maelstrom.Message, out *protocols.Effects) {
	body, reply := m.Body, maelstrom.ParseHeader(m.Body)
	if client == 0 {
		n.onHandshakeReply(reply, body, out)
		return
	}
	open, waits := n.Pending[client]
	if !waits {
		return
	}
	if open.messageID() != reply.InReplyTo {
		out.Note(protocols.Note{Kind: ignoredReplyNote, Value: maelstrom.IgnoredReply{Message: m, InReplyTo: reply.InReplyTo, Awaited: open.messageID()}})
		return
	}
	delete(n.Pending, client)
	request := maelstrom.ParseHeader(open.Body)
	switch {
	case reply.Type == "error" && maelstrom.Refusal(request, reply) != "":
		out.Refuse(client, open.Number, maelstrom.Refusal(request, reply))
		return
	case reply.Type != "error" && reply.Type != request.Type+"_ok":
		n.halt(out, "answers %s with %s, but the type must be %s_ok or error", open.Body, maelstrom.Abridge(body, 120), request.Type)
		return
	case request.Type == "poll":
		if advanced := n.advanceOffsets(client, body); advanced && n.repeatPoll(client, open, body, out) {
			return
		}
		body = open.Poll.mergeReplies(body)
	}
	out.Reply(client, open.Number, guest.Answer{Request: open.Body, Body: body})
}

// onHandshakeReply handles the program's reply to Maelstrom's startup message init or topology.
// reply holds the fields parsed from body. It moves on to the next phase of the startup, or halts
// the program if the reply is malformed.
func (n *programNode) onHandshakeReply(reply maelstrom.Header, body string, out *protocols.Effects) {
	requestType, next := "init", ready
	switch {
	case n.Phase == initializing && n.cluster().Topology != "":
		next = configuring
	case n.Phase == configuring && reply.InReplyTo == 1, n.Phase == ready:
		return // A duplicate init_ok is harmless.
	case n.Phase == configuring:
		requestType = "topology"
	}
	if reply.Type != requestType+"_ok" || reply.InReplyTo == 0 {
		n.halt(out, "answers %s with %s, but must send %s_ok with in_reply_to", requestType, maelstrom.Abridge(body, 120), requestType)
		return
	}
	n.Phase = next
}

// advanceOffsets moves a client's consumer offsets past the messages in the reply to a poll, in
// Maelstrom's Kafka workload. It skips malformed entries, which the workload's checker reports.
// It returns whether any offset has moved.
func (n *programNode) advanceOffsets(client protocols.ClientID, body string) (advanced bool) {
	var reply struct {
		Msgs map[string][][2]json.RawMessage
	}
	_ = json.Unmarshal([]byte(body), &reply)
	for _, key := range slices.Sorted(maps.Keys(reply.Msgs)) {
		for _, pair := range reply.Msgs[key] {
			if offset, err := strconv.ParseInt(string(pair[0]), 10, 63); err == nil && offset >= n.Offsets[offsetKey{client, key}] {
				n.Offsets[offsetKey{client, key}], advanced = offset+1, true
			}
		}
	}
	return advanced
}
