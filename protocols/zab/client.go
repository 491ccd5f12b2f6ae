package zab

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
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
	// QueuedAt is the clock reading when the write was added to Node.Backlog.
	QueuedAt time.Duration
}

// onRequested handles a client's request. A repeated write is answered from the client's session if
// possible.
func (n *Node) onRequested(now time.Duration, e protocols.Requested, out *protocols.Effects) {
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
	w := Write{Client: e.Client, Request: e.Request, Command: e.Command, QueuedAt: now}
	if !n.answerFromSession(w, out) && !n.isWaiting(w) {
		n.Backlog = append(n.Backlog, w)
	}
}

// isCopyOf reports whether two writes are the same request of the same client.
func (w Write) isCopyOf(other Write) bool {
	return w.Client == other.Client && w.Request == other.Request
}

// isWaiting reports whether an earlier copy of w waits at this node. Its answer serves for both.
func (n *Node) isWaiting(w Write) bool {
	return w.Client != 0 && (slices.ContainsFunc(n.Writes, w.isCopyOf) || slices.ContainsFunc(n.Backlog, w.isCopyOf))
}

// answerFromSession reports whether the client's session shows that w must not be executed any more. If so,
// it answers the client, unless that has moved on to a later request.
func (n *Node) answerFromSession(w Write, out *protocols.Effects) bool {
	result, answered, superseded := n.Sessions.CachedResult(w.Client, w.Request)
	switch {
	case answered:
		out.Reply(w.Client, w.Request, result)
	case superseded && n.Sessions.SessionEnded(w.Client, w.Request):
		out.Refuse(w.Client, w.Request, protocols.SessionExpired)
	}
	return answered || superseded
}

// refuseWrite passes the leader's refusal on to the client, unless another copy of w has been executed.
func (n *Node) refuseWrite(w Write, refusal string, out *protocols.Effects) {
	if !n.answerFromSession(w, out) && refusal != "" {
		out.Refuse(w.Client, w.Request, refusal)
	}
}

// submitWrite proposes the client's write w, or forwards it to the leader. It returns "" if the write
// is then on its way, and otherwise the reason for refusal.
func (n *Node) submitWrite(w Write, out *protocols.Effects) (refusal string) {
	if n.Role != LeadingFollowers {
		out.Send(n.Following.Leader, Request{Epoch: n.Following.Epoch, Client: w.Client, Request: w.Request, Command: w.Command})
		return ""
	}
	n.touchSession(w.Client)
	if command, isChange := w.Command.(protocols.Reconfigure); isChange {
		return n.reconfigure(w, command, out)
	}
	n.broadcast(w.Client, w.Request, w.Command, out)
	return ""
}

// handleAtLeader proposes a write that the follower or observer n.Nodes[position] has forwarded. If
// the leader is about to end its epoch and name a successor, the write is dropped; the sender
// resends it in the next epoch.
func (m Request) handleAtLeader(n *Node, position int, out *protocols.Effects) {
	l := &n.Leading.Learners[position]
	if n.Phase != Broadcast || l.Stage != Serving || n.isHandingOver() {
		return
	}
	w := Write{Client: m.Client, Request: m.Request, Command: m.Command}
	if refusal := n.submitWrite(w, out); refusal != "" {
		out.Send(n.Nodes[position], RequestRefused{
			Epoch: m.Epoch, Client: m.Client, Request: m.Request, Refusal: refusal,
		})
	}
}

// removeWrite removes the write that the delivered transaction t carries from n.Writes, and reports
// whether it was there. A node's writes are delivered in the order in which it sent them, so only the
// oldest can match. The exception is a change of members, of which the leader proposes only one copy.
func (n *Node) removeWrite(t *Transaction) bool {
	w := Write{Client: t.Client, Request: t.Request}
	count := len(n.Writes)
	if _, isChange := t.Command.(protocols.Reconfigure); isChange {
		n.Writes = slices.DeleteFunc(n.Writes, w.isCopyOf)
	} else if count > 0 && n.Writes[0].isCopyOf(w) {
		n.Writes = queue.DropFirst(n.Writes)
	}
	return len(n.Writes) < count
}

// answerWrite sends result to the client of the delivered transaction t, if that client waits at
// this node. The parameter `fresh` is false if t repeats a request that was executed before.
// In that case no reply is sent if the request's stored result has been discarded.
func (n *Node) answerWrite(t *Transaction, result protocols.Result, fresh bool, out *protocols.Effects) {
	if !n.removeWrite(t) {
		return
	}
	n.Starvation.OnApplied(kv.SizeOf(t.Command))
	if _, _, superseded := n.Sessions.CachedResult(t.Client, t.Request); fresh || !superseded { // Otherwise the session no longer has the result.
		out.Reply(t.Client, t.Request, result)
	}
}

// touchSession records that client is active, which postpones the expiry of its session.
func (n *Node) touchSession(client protocols.ClientID) {
	switch {
	case n.Options.SessionTimeout == 0:
	case n.Role == LeadingFollowers:
		n.Leading.Activity.Touch(&n.Sessions, client)
	case !slices.Contains(n.TouchedClients, client):
		n.TouchedClients = append(n.TouchedClients, client)
	}
}

// reportTouchedClients runs at every tick of a learner, and tells the leader which clients have been active.
// It collects them for a small part of the session timeout, so that many readers do not fill a thin link.
func (n *Node) reportTouchedClients(out *protocols.Effects) {
	const reportsPerTimeout = 50
	if len(n.TouchedClients) == 0 || !n.isServing() {
		return
	}
	f := &n.Following
	f.TouchTicks++
	if f.TouchTicks >= n.Options.SessionTimeout/reportsPerTimeout {
		out.Send(f.Leader, Touch{Epoch: f.Epoch, Clients: n.TouchedClients})
		n.TouchedClients = nil // The message now owns the slice.
		f.TouchTicks = 0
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
	if n.Phase != Broadcast || n.Options.SessionTimeout == 0 || n.isHandingOver() {
		return
	}
	if command, due := n.Leading.Activity.Tick(&n.Sessions, n.Options.SessionTimeout); due {
		n.broadcast(0, 0, command, out)
	}
}

// abandonRequests drops all waiting client requests. Reads and unsent writes had no effect, and are
// refused. Writes that were sent may still be delivered, so their clients get no reply.
func (n *Node) abandonRequests(out *protocols.Effects) {
	for _, w := range n.Backlog {
		out.Refuse(w.Client, w.Request, protocols.NoQuorum)
	}
	n.Backlog = nil
	n.Writes = nil
	n.Window = flow.Window{}
	n.TouchedClients = nil
	for _, read := range n.Reads {
		out.Refuse(read.Client, read.Request, protocols.NoQuorum)
	}
	n.Reads = nil
}
