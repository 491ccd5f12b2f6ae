package zab

import (
	"quorumlab/protocols"
	"quorumlab/protocols/internal/queue"
	"quorumlab/protocols/kv"
)

// A client's write must take effect once, however often and wherever it is submitted, and
// must be answered only from delivered transactions. A node refuses only requests that it
// will certainly never forward; if it loses track of a forwarded one, it says nothing.

// Write is a client's request that waits for its transaction to be delivered.
type Write struct {
	// Client is the client that sent the write, or 0 if the write has no session.
	Client protocols.ClientID
	// Request is the client's sequence number for the write.
	Request uint64
	// Command is the change to apply to the state machine.
	Command protocols.Command
	// Sent is true once the write has been proposed or forwarded to the leader.
	Sent bool
}

// onRequested handles a client's request. A repeated write is answered from the client's session if
// possible.
func (n *Node) onRequested(e protocols.Requested, out *protocols.Effects) {
	if transfer, ok := e.Command.(protocols.TransferLeadership); ok {
		n.onTransferRequested(e, transfer.To, out)
		return
	}
	if !n.isServing() && n.HandoverEpoch == 0 {
		out.Refuse(e.Client, e.Request, protocols.NoQuorum)
		return
	}
	if result, ok := n.Sessions.Query(e.Command); ok {
		n.onRead(e, result, out)
		return
	}
	result, answered, superseded := n.Sessions.CachedResult(e.Client, e.Request)
	switch {
	case superseded && n.Sessions.SessionEnded(e.Client, e.Request):
		out.Refuse(e.Client, e.Request, protocols.SessionExpired)
	case superseded: // The client has moved on to a later request.
	case answered:
		out.Reply(e.Client, e.Request, result)
	default:
		n.submitWrite(Write{Client: e.Client, Request: e.Request, Command: e.Command}, out)
	}
}

// submitWrite proposes the client's write w, or forwards it to the leader, and remembers it until
// it can be answered. While leadership is being handed over, the write is only queued for the next
// epoch.
func (n *Node) submitWrite(w Write, out *protocols.Effects) {
	if n.Role == LeadingFollowers {
		n.touchSession(w.Client)
	}
	switch command, change := w.Command.(protocols.Reconfigure); {
	case !n.isServing() || n.Role == LeadingFollowers && n.isHandingOver():
	case n.Role != LeadingFollowers:
		w.Sent = true
		out.Send(n.Following.Leader, Request{
			Epoch: n.Following.Epoch, Client: w.Client, Request: w.Request, Command: w.Command,
		})
	case change:
		if refusal := n.reconfigure(w, command, out); refusal != "" {
			if !n.isPendingRequest(w) {
				out.Refuse(w.Client, w.Request, refusal)
			}
			return
		}
		w.Sent = true
	default:
		w.Sent = n.broadcast(w.Client, w.Request, w.Command, out)
	}
	n.Writes = append(n.Writes, w)
}

// handleAtLeader proposes a write that the follower or observer n.Nodes[position] has forwarded. If
// the leader is about to end its epoch and name a successor, the write is dropped; the sender
// resends it in the next epoch.
func (m Request) handleAtLeader(n *Node, position int, out *protocols.Effects) {
	l := &n.Leading.Learners[position]
	if n.Phase != Broadcast || l.Stage != Serving || n.isHandingOver() {
		return
	}
	n.touchSession(m.Client)
	command, change := m.Command.(protocols.Reconfigure)
	if !change {
		n.broadcast(m.Client, m.Request, m.Command, out)
		return
	}
	w := Write{Client: m.Client, Request: m.Request}
	if refusal := n.reconfigure(w, command, out); refusal != "" {
		if n.isPendingRequest(w) {
			refusal = ""
		}
		out.Send(n.Nodes[position], RequestRefused{
			Epoch: m.Epoch, Client: m.Client, Request: m.Request, Refusal: refusal,
		})
	}
}

// answerWrite sends result to the client of the delivered transaction t, if that client waits at
// this node. Only the oldest waiting write can match, because a node's writes are delivered in
// order of arrival. The parameter `fresh` is false if t repeats a request that was executed before.
// In that case no reply is sent if the request's stored result has been discarded.
func (n *Node) answerWrite(t *Transaction, result protocols.Result, fresh bool, out *protocols.Effects) {
	if len(n.Writes) == 0 || n.Writes[0].Client != t.Client || n.Writes[0].Request != t.Request {
		return
	}
	n.Writes = queue.DropFirst(n.Writes)
	n.Starvation.OnApplied(kv.SizeOf(t.Command))
	if _, _, superseded := n.Sessions.CachedResult(t.Client, t.Request); fresh || !superseded { // Otherwise the session no longer has the result.
		out.Reply(t.Client, t.Request, result)
	}
}

// touchSession records at the leader that client is active, which postpones the expiry of its
// session.
func (n *Node) touchSession(client protocols.ClientID) {
	if n.Options.SessionTimeout > 0 {
		n.Leading.Activity.Touch(&n.Sessions, client)
	}
}

// handleAtLeader handles a follower's or observer's report that the clients in m.Clients have
// recently read there. The leader postpones the expiry of their sessions.
func (m Touch) handleAtLeader(n *Node, _ int, _ *protocols.Effects) {
	for _, client := range m.Clients {
		n.touchSession(client)
	}
}

// expireSessions proposes to end the sessions whose clients have been silent for too long. Only a
// leader does so, through the log, so that all nodes agree on which sessions have ended.
func (n *Node) expireSessions(out *protocols.Effects) {
	if n.Phase != Broadcast || n.Options.SessionTimeout == 0 {
		return
	}
	if command, due := n.Leading.Activity.Tick(&n.Sessions, n.Options.SessionTimeout); due {
		n.broadcast(0, 0, command, out) // During a handover this is left to the next leader.
	}
}

// abandonRequests drops all waiting client requests. Reads and unsent writes had no effect, and are
// refused. Writes that were sent may still be delivered, so their clients get no reply.
func (n *Node) abandonRequests(out *protocols.Effects) {
	for i := range n.Writes {
		if w := &n.Writes[i]; !w.Sent {
			out.Refuse(w.Client, w.Request, protocols.NoQuorum)
		}
	}
	n.Writes, n.TouchedClients = nil, nil
	for _, read := range n.Reads {
		out.Refuse(read.Client, read.Request, protocols.NoQuorum)
	}
	n.Reads = nil
}
