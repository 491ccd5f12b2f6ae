package zab

import (
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// A client's write must take effect once, however often and wherever it is submitted, and
// must be answered only from delivered transactions. A node refuses only requests that it
// will certainly never forward; if it loses track of a forwarded one, it says nothing.

// Write is a client's request that waits for its transaction to be delivered.
type Write struct {
	Client  protocols.ClientID
	Request uint64
	Command protocols.Command
	// Sent says that it was proposed, or sent to the leader.
	Sent bool
}

func (n *Node) onRequested(e protocols.Requested, out *protocols.Effects) {
	if transfer, ok := e.Command.(protocols.TransferLeadership); ok {
		n.transfer(e, transfer.To, out)
		return
	}
	if !n.serving() && n.HandedOver == 0 {
		out.Refuse(e.Client, e.Request, protocols.NoQuorum)
		return
	}
	if result, ok := n.Sessions.Query(e.Command); ok {
		n.onRead(e, result, out)
		return
	}
	result, answered, over := n.Sessions.CachedResult(e.Client, e.Request)
	switch {
	case over && n.Sessions.SessionEnded(e.Client, e.Request):
		out.Refuse(e.Client, e.Request, protocols.SessionExpired)
	case over: // nobody waits for it any more
	case answered:
		out.Reply(e.Client, e.Request, result)
	default:
		n.handOn(Write{Client: e.Client, Request: e.Request, Command: e.Command}, out)
	}
}

// handOn proposes a write, or sends it to the leader; while a handover is under
// way it waits for the next epoch.
func (n *Node) handOn(w Write, out *protocols.Effects) {
	if n.Role == LeadingFollowers {
		n.hear(w.Client)
	}
	switch command, change := w.Command.(protocols.Reconfigure); {
	case !n.serving() || n.Role == LeadingFollowers && n.closing():
	case n.Role != LeadingFollowers:
		w.Sent = true
		out.Send(n.Following.Leader, Request{
			Epoch: n.Following.Epoch, Client: w.Client, Request: w.Request, Command: w.Command,
		})
	case change:
		if refusal := n.reconfigure(w, command, out); refusal != "" {
			if !n.pendingIs(w) {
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

// atLeader: the leader proposes the request of a learner's client. If the leader is
// closing, the learner retries in the next epoch.
func (m Request) atLeader(n *Node, position int, out *protocols.Effects) {
	l := &n.Leading.Learners[position]
	if n.Phase != Broadcast || l.Stage != Serving || n.closing() {
		return
	}
	n.hear(m.Client)
	command, change := m.Command.(protocols.Reconfigure)
	if !change {
		n.broadcast(m.Client, m.Request, m.Command, out)
		return
	}
	w := Write{Client: m.Client, Request: m.Request}
	if refusal := n.reconfigure(w, command, out); refusal != "" {
		if n.pendingIs(w) {
			refusal = ""
		}
		out.Send(n.Nodes[position], Refused{
			Epoch: m.Epoch, Client: m.Client, Request: m.Request, Refusal: refusal,
		})
	}
}

// answerWrite answers the client of a delivered transaction, if it is waiting here. This
// node's requests are proposed and delivered in the order of Writes, so only the first can
// match. Any other transaction was submitted to another node, or to this one in an earlier
// epoch.
func (n *Node) answerWrite(t *Transaction, result protocols.Result, fresh bool, out *protocols.Effects) {
	if len(n.Writes) == 0 || n.Writes[0].Client != t.Client || n.Writes[0].Request != t.Request {
		return
	}
	n.Writes = behind(n.Writes)
	n.Starvation.OnApplied(kv.SizeOf(t.Command))
	if _, _, over := n.Sessions.CachedResult(t.Client, t.Request); fresh || !over { // else its result is lost
		out.Reply(t.Client, t.Request, result)
	}
}

// behind returns a queue without its head. An empty queue keeps its capacity: usually one
// item waits at a time.
func behind[T any](queue []T) []T {
	if len(queue) > 1 {
		return queue[1:]
	}
	clear(queue)
	return queue[:0]
}

// hear records, at the leader, a client's sign of life.
func (n *Node) hear(client protocols.ClientID) {
	if n.Options.SessionTimeout > 0 {
		n.Leading.Activity.Touch(&n.Sessions, client)
	}
}

func (m Touch) atLeader(n *Node, _ int, _ *protocols.Effects) {
	for _, client := range m.Clients {
		n.hear(client)
	}
}

// expire ends sessions that were silent for too long. Only a leader does so, through the
// log, so all nodes agree on which are gone.
func (n *Node) expire(out *protocols.Effects) {
	if n.Phase != Broadcast || n.Options.SessionTimeout == 0 {
		return
	}
	if command, due := n.Leading.Activity.Tick(&n.Sessions, n.Options.SessionTimeout); due {
		n.broadcast(0, 0, command, out) // in an epoch that is used up the next leader does
	}
}

// giveUpClients releases all clients. Writes that were sent may still be delivered, so
// their clients hear nothing; unsent requests and unanswered reads had no effect.
func (n *Node) giveUpClients(out *protocols.Effects) {
	for i := range n.Writes {
		if w := &n.Writes[i]; !w.Sent {
			out.Refuse(w.Client, w.Request, protocols.NoQuorum)
		}
	}
	n.Writes, n.Touched = nil, nil
	for _, read := range n.Reads {
		out.Refuse(read.Client, read.Request, protocols.NoQuorum)
	}
	n.Reads = nil
}
