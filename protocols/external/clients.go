package external

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"quorumlab/protocols"
)

// This file turns the requests of clients into messages, and replies into answers.

// Open is a request that has not been answered. Its number is its msg_id.
type Open struct {
	Number uint64
	Body   string
}

// Position names a client's place in the log of one key.
type Position struct {
	Client protocols.ClientID
	Key    string
}

func (n *Node) onRequest(e protocols.Requested, out *protocols.Effects) {
	request, ok := e.Command.(Request)
	if !ok {
		out.Refuse(e.Client, e.Request, protocols.Unsupported)
		return
	}
	body := n.completed(e.Client, string(request))
	if n.Open == nil {
		n.Open, n.Positions = map[protocols.ClientID]Open{}, map[Position]int64{}
	}
	n.Open[e.Client] = Open{e.Request, body}
	m := Message{fmt.Sprint("c", uint32(e.Client)), n.name(), with(body, "msg_id", strconv.FormatUint(e.Request, 10))}
	if n.Phase != ready {
		n.Held = append(n.Held, m)
		return
	}
	n.give(m, out)
}

// completed fills in the offsets of a consumer's request: see Request.
func (n *Node) completed(client protocols.ClientID, body string) string {
	asked := headOf(body)
	if asked.Keys == nil || asked.Type != "poll" && asked.Type != "commit_offsets" {
		return body
	}
	offsets := map[string]int64{}
	for _, key := range asked.Keys {
		if next := n.Positions[Position{client, key}]; asked.Type == "poll" {
			offsets[key] = next
		} else if next > 0 {
			offsets[key] = next - 1
		}
	}
	return `{"type":"` + asked.Type + `","offsets":` + encoded(offsets) + "}"
}

// answer takes a message for a client. Like Maelstrom's clients, it ignores any but the reply
// to the open request.
func (n *Node) answer(client protocols.ClientID, body string, out *protocols.Effects) {
	reply := headOf(body)
	if client == 0 {
		n.greeted(reply, body, out)
		return
	}
	open, waits := n.Open[client]
	if !waits || open.Number != reply.InReplyTo {
		return
	}
	delete(n.Open, client)
	switch asked := headOf(open.Body); {
	case reply.Type == "error" && refusal(asked, reply) != "":
		out.Refuse(client, open.Number, refusal(asked, reply))
		return
	case reply.Type != "error" && reply.Type != asked.Type+"_ok":
		n.halt(out, "answers %s with %s, but the type must be %s_ok or error", open.Body, Abridged(body, 120), asked.Type)
		return
	case asked.Type == "poll":
		n.consume(client, body)
	}
	out.Reply(client, open.Number, Answer{Asked: open.Body, Body: body})
}

// greeted takes the reply to init or topology.
func (n *Node) greeted(reply head, body string, out *protocols.Effects) {
	asked, next := "init", ready
	switch {
	case n.Phase == initializing && n.cluster().Topology != "":
		next = arranging
	case n.Phase == arranging && reply.InReplyTo == 1, n.Phase == ready:
		return // a second init_ok does no harm
	case n.Phase == arranging:
		asked = "topology"
	}
	if reply.Type != asked+"_ok" || reply.InReplyTo == 0 {
		n.halt(out, "answers %s with %s, but must send %s_ok with in_reply_to", asked, Abridged(body, 120), asked)
		return
	}
	n.Phase = next
}

// consume moves a client's positions past what a poll returned. The judge reports what is malformed.
func (n *Node) consume(client protocols.ClientID, body string) {
	var reply struct {
		Msgs map[string][][2]json.RawMessage
	}
	_ = json.Unmarshal([]byte(body), &reply)
	for _, key := range slices.Sorted(maps.Keys(reply.Msgs)) {
		for _, pair := range reply.Msgs[key] {
			if offset, err := strconv.ParseInt(string(pair[0]), 10, 63); err == nil {
				n.Positions[Position{client, key}] = max(n.Positions[Position{client, key}], offset+1)
			}
		}
	}
}
