package zab

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pending"
)

// Any node accepts a client's write, and forwards it to the leader. Package pending keeps it until it comes back through
// the log. Streams lose nothing, so a write is sent again only after a handover.

// onRequested handles a client's request.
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
	n.Writes.Add(e, &n.Sessions, out)
}

// serveClients runs after every event. It passes on the requests that can be, and answers the reads that are ready.
func (n *Node) serveClients(out *protocols.Effects) {
	if !n.isServing() {
		return
	}
	n.Writes.Submit(n.Now, func(w pending.Write) pending.Outcome { return n.submit(w, out) })
	n.requestReadIndex(out)
	n.Reads.Answer(uint64(n.History.Committed()), &n.Sessions, out)
}

// submit proposes a write of this node's client, or forwards it to the leader.
func (n *Node) submit(w pending.Write, out *protocols.Effects) pending.Outcome {
	if n.isLearner() {
		out.Send(n.Following.Leader, Request{Epoch: n.Following.Epoch, Client: w.Client, Request: w.Request, Command: w.Command})
		return pending.Sent
	}
	if n.isHandingOver() || w.IsChange() && n.probeDisks(out) {
		return pending.Postponed
	}
	if refusal := n.propose(w.Requested, out); refusal != "" {
		n.refuseWrite(w, refusal, out)
		return pending.Answered
	}
	return pending.Sent
}

// propose makes the leader broadcast a client's write. It returns "", or else the reason for refusal.
func (n *Node) propose(w protocols.Requested, out *protocols.Effects) (refusal string) {
	n.touchSession(w.Client)
	if command, isChange := w.Command.(protocols.Reconfigure); isChange {
		return n.reconfigure(w, command, out)
	}
	n.broadcast(w.Client, w.Request, w.Command, out)
	return ""
}

// refuseWrite passes the leader's refusal on to the client, unless another copy of w has been executed.
func (n *Node) refuseWrite(w pending.Write, refusal string, out *protocols.Effects) {
	if !w.AnswerFromSession(&n.Sessions, out) {
		out.Refuse(w.Client, w.Request, refusal)
	}
}

// handleAtLeader proposes a write that the follower or observer n.Nodes[position] has forwarded. If
// the leader is about to end its epoch and name a successor, the write is dropped; the sender
// resends it in the next epoch.
func (m Request) handleAtLeader(n *Node, position int, out *protocols.Effects) {
	l := &n.Leading.Learners[position]
	if n.Phase != Broadcast || l.Stage != Serving || n.isHandingOver() {
		return
	}
	// A service's change has no session. It derives from the present members, so it must not wait.
	if _, isChange := m.Command.(protocols.Reconfigure); isChange && m.Client != 0 && l.HeldChange.Client == 0 && n.probeDisks(out) {
		l.HeldChange = m
		return
	}
	w := protocols.Requested{Client: m.Client, Request: m.Request, Command: m.Command}
	if refusal := n.propose(w, out); refusal != "" {
		out.Send(n.Nodes[position], RequestRefused{
			Epoch: m.Epoch, Client: m.Client, Request: m.Request, Refusal: refusal,
		})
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
func (n *Node) reportTouchedClients(out *protocols.Effects) {
	if len(n.TouchedClients) > 0 && n.isServing() {
		out.Send(n.Following.Leader, Touch{Epoch: n.Following.Epoch, Clients: n.TouchedClients})
		n.TouchedClients = nil // The message now owns the slice.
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
	n.Writes.Abandon(out)
	n.Reads.Abandon(out)
	n.TouchedClients = nil
}

// PendingWrites implements pending.Submitter.
func (n *Node) PendingWrites() *pending.Writes { return &n.Writes }
