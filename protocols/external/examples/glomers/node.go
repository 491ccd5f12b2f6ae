package main

import (
	"encoding/json"
	"fmt"
	"os"
	"sync"
	"time"

	"quorumlab/protocols/support/maelstrom"
)

// message is a message that the node has received.
type message struct {
	Src  string
	Body body
}

// body has the fields of all messages that the node can receive.
type body struct {
	Type      string
	MsgID     int `json:"msg_id"`
	InReplyTo int `json:"in_reply_to"`

	NodeID   string   `json:"node_id"`
	NodeIDs  []string `json:"node_ids"`
	Settings struct{ Bug string }

	Echo json.RawMessage

	Message  int
	Messages []int

	Delta, Value int

	Key     string
	Keys    []string
	Msg     int
	Msgs    map[string][][2]int
	Offset  int
	Offsets map[string]int

	Txn    [][3]any
	Writes []write
}

// fields is the body of a message that the node sends.
type fields map[string]any

// node sends and receives Maelstrom's messages. Handlers, callbacks and timers run one at a time,
// and never wait.
type node struct {
	mutex sync.Mutex
	// id is the node's own name, and all holds the names of all nodes, including this one.
	id  string
	all []string
	// bug is one of the names in bugs.go, or "" for a correct node.
	bug string
	// lastMsgID is the msg_id of the latest request that this node has sent.
	lastMsgID int
	// callbacks holds, by msg_id, the functions that wait for a reply.
	callbacks map[int]func(*body)
}

// retryInterval is how long the node waits for a reply before it repeats a request.
const retryInterval = time.Second

// receive decodes a line of input. It passes a reply to its callback, and a request to handle.
func (n *node) receive(line []byte, handle func(*message)) error {
	var m message
	if err := json.Unmarshal(line, &m); err != nil {
		return fmt.Errorf("cannot decode %s: %w", line, err)
	}
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if m.Body.InReplyTo == 0 {
		handle(&m)
	} else if callback := n.callbacks[m.Body.InReplyTo]; callback != nil {
		delete(n.callbacks, m.Body.InReplyTo)
		callback(&m.Body)
	}
	return nil
}

func (n *node) send(dest string, b fields) {
	fmt.Fprintf(os.Stdout, `{"src":%q,"dest":%q,"body":%s}`+"\n", n.id, dest, maelstrom.MustMarshal(b))
}

func (n *node) reply(request *message, b fields) {
	b["type"], b["in_reply_to"] = request.Body.Type+"_ok", request.Body.MsgID
	n.send(request.Src, b)
}

func (n *node) refuse(request *message, code int, text string) {
	n.send(request.Src, fields{"type": "error", "in_reply_to": request.Body.MsgID, "code": code, "text": text})
}

// call sends a request once, and passes the reply to callback.
func (n *node) call(dest string, request fields, callback func(*body)) {
	n.lastMsgID++
	request["msg_id"], n.callbacks[n.lastMsgID] = n.lastMsgID, callback
	n.send(dest, request)
}

// after calls f when the delay has passed.
func (n *node) after(delay time.Duration, f func()) {
	time.AfterFunc(delay, func() {
		n.mutex.Lock()
		defer n.mutex.Unlock()
		f()
	})
}

// peers returns the names of the other nodes.
func (n *node) peers() (names []string) {
	for _, name := range n.all {
		if name != n.id {
			names = append(names, name)
		}
	}
	return names
}

// outbox sends items to one other node in batches, and repeats them until they are acknowledged.
type outbox[T any] struct {
	*node
	dest string
	// request returns the body of the message that carries a batch.
	request func(batch []T) fields
	// unsent holds the items of the next batch.
	unsent []T
}

// flush sends the unsent items. If no reply comes, they join a later batch, so a long partition
// does not multiply the messages.
func (o *outbox[T]) flush() {
	if len(o.unsent) == 0 {
		return
	}
	batch := o.unsent
	o.unsent = nil
	o.call(o.dest, o.request(batch), func(*body) {})
	id := o.lastMsgID
	o.after(retryInterval, func() {
		if o.callbacks[id] != nil && o.bug != noRetry {
			delete(o.callbacks, id)
			o.add(retryInterval/4, batch...)
		}
	})
}

// add queues items, which are sent within the delay.
func (o *outbox[T]) add(delay time.Duration, items ...T) {
	isFirst := len(o.unsent) == 0
	o.unsent = append(o.unsent, items...)
	if delay == 0 {
		o.flush()
	} else if isFirst {
		o.after(delay, o.flush)
	}
}
