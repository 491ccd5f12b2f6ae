package harness

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// ClientEnd is the type of package labrpc through which a node calls a peer.
type ClientEnd struct {
	node *node
	to   string
}

// pendingCalls holds the calls that wait for a reply.
type pendingCalls struct {
	lastID  int64
	replies map[int64]chan map[string]any
}

// newPendingCalls begins at a random ID, so that a late reply to an earlier process matches no call.
func newPendingCalls() pendingCalls {
	return pendingCalls{lastID: rand.Int64N(1_000_000) * 1_000_000, replies: map[int64]chan map[string]any{}}
}

// Call calls a method such as "Raft.RequestVote" of the peer, and reports whether its reply has arrived in time.
// The request may be executed even if it has not.
func (e *ClientEnd) Call(method string, args, reply any) bool {
	n, name := e.node, method[strings.LastIndexByte(method, '.')+1:]
	arguments := reflect.Indirect(reflect.ValueOf(args))
	body := appendFields(appendString([]byte(`{"type":`), name), arguments)
	request, arrived := readRequest(name, arguments), make(chan map[string]any, 1)

	n.mu.Lock()
	n.calls.lastID++
	id := n.calls.lastID
	n.calls.replies[id] = arrived
	n.observeCall(request, slices.Index(n.names, e.to), arguments)
	if entries := fieldNamed(arguments, "entries"); entries.Kind() == reflect.Slice && entries.Len() == 0 {
		body = append(body, `,"heartbeat":true`...)
	}
	n.send(e.to, append(strconv.AppendInt(append(body, `,"msg_id":`...), id, 10), '}'))
	n.touch()
	n.mu.Unlock()

	timeout := time.NewTimer(n.rpcTimeout/2 + rand.N(n.rpcTimeout/2+1))
	defer timeout.Stop()
	var fields map[string]any
	select {
	case fields = <-arrived:
		decodeFields(fields, reflect.ValueOf(reply))
	case <-timeout.C:
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if delete(n.calls.replies, id); fields != nil {
		result := reflect.Indirect(reflect.ValueOf(reply))
		n.observeVote(request, e.to, result)
		n.observeAcknowledgement(request, slices.Index(n.names, e.to), result)
	}
	n.touch()
	return fields != nil
}

// onReply passes a reply to the call that waits for it, if one does.
func (n *node) onReply(m message) {
	id, _ := m.Body["in_reply_to"].(json.Number).Int64()
	n.mu.Lock()
	defer n.mu.Unlock()
	if arrived, waits := n.calls.replies[id]; waits {
		delete(n.calls.replies, id)
		arrived <- m.Body
	}
}

// serveCall calls the handler that a peer's request names, and sends its reply.
func (n *node) serveCall(m message) {
	name := m.Body["type"].(string)
	handler := reflect.ValueOf(n.raft).MethodByName(name)
	if !handler.IsValid() || handler.Type().NumIn() != 2 || handler.Type().In(1).Kind() != reflect.Pointer {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.breakRule("is called at %q, but has no exported method of that name which takes arguments and a pointer to a reply.", name)
		return
	}
	args, reply := reflect.New(handler.Type().In(0)).Elem(), reflect.New(handler.Type().In(1).Elem())
	decodeFields(m.Body, args)
	request := readRequest(name, reflect.Indirect(args)) // The handler may change its arguments.
	n.mu.Lock()
	request.savesBefore, request.voteBefore = n.votes.saves, n.voteInMemory()
	if request.asksForVote {
		n.reportLog()
		request.lastEntryBefore = n.lastEntry()
	}
	if request.isAppend || name == "InstallSnapshot" {
		n.votes.leaders[request.term] = m.Src
	}
	n.mu.Unlock()
	handler.Call([]reflect.Value{args, reply})
	body := appendFields(appendString([]byte(`{"type":`), name+"Reply"), reply.Elem())
	if m.Body["heartbeat"] == true {
		body = append(body, `,"heartbeat":true`...)
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	n.observeReply(request, slices.Index(n.names, m.Src), reply.Elem())
	n.send(m.Src, fmt.Appendf(body, `,"in_reply_to":%v}`, m.Body["msg_id"]))
	n.touch()
}
