package paxos

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/kv"
)

// A client's command must take effect once, however often and wherever it is submitted, and
// must be answered only from applied state. A non-leader forwards it to the leader
// repeatedly until it comes back through the log: the leader proposes it once, and the
// sessions execute it once. A node refuses only commands that it never forwarded; if it
// forwarded one and then lost track of it, it does not answer.

// PendingWrite is a client's command that waits at this node to be applied. A client with a
// session has at most one.
type PendingWrite struct {
	// Client is the client that sent the command.
	Client protocols.ClientID
	// Request is the sequence number that the client gave to its request.
	Request uint64
	// Command is the command for the state machine.
	Command protocols.Command
	// Submitted is true once the command was forwarded to the leader or, at the leader, queued for
	// proposal. From then on it may take effect.
	Submitted bool
	// Age counts the heartbeat intervals since the client last sent the request.
	Age uint64
	// Admitted is true once Node.WriteWindow has had room for the command.
	Admitted bool
	// SinceSent counts the heartbeat intervals since the command was last submitted.
	SinceSent uint64
	// ReplyAfter is the slot that must be chosen before the client gets its reply. It is set only
	// for an applied membership change, to the first slot of the new configuration; otherwise it is
	// 0.
	ReplyAfter uint64
}

// maxQueueLength bounds the commands that a leader has not yet proposed. The leader drops further
// forwarded commands, and their senders retransmit them.
const maxQueueLength = 4096

// requestTimeout returns the number of half ticks (heartbeat intervals) for which a node keeps a
// request that it cannot pass to a leader.
func (n *Node) requestTimeout() uint64 { return n.Options.ElectionTimeout }

// onRequested handles a client's request. It answers a retry from the session's cached result, and
// otherwise starts a read, a write or a leadership transfer.
func (n *Node) onRequested(now time.Duration, e protocols.Requested, out *protocols.Effects) {
	if n.DivergedFrom != 0 {
		return // The node's log has diverged, so any reply could be wrong.
	}
	if transfer, ok := e.Command.(protocols.TransferLeadership); ok {
		n.transferLeadership(e, transfer.To, out)
		return
	}
	if n.Options.Reads != ReadLog {
		if _, ok := n.Sessions.Query(e.Command); ok {
			n.onRead(now, e, out)
			return
		}
	}
	_, change := e.Command.(protocols.Reconfigure)
	result, answered, obsolete := n.Sessions.CachedResult(e.Client, e.Request)
	switch {
	case obsolete:
		if !n.isPending(e) && n.Sessions.SessionEnded(e.Client, e.Request) {
			out.Refuse(e.Client, e.Request, protocols.SessionExpired)
		}
		return
	case answered && !change:
		out.Reply(e.Client, e.Request, result)
		return
	case change && !n.isValidMembership(e.Command.(protocols.Reconfigure).Members):
		out.Refuse(e.Client, e.Request, protocols.Aborted)
		return
	case n.outOfSlots():
		out.Refuse(e.Client, e.Request, protocols.Conflict)
		return
	}
	w := n.addPendingWrite(e)
	if w == nil {
		return
	}
	if answered {
		w.Submitted, w.ReplyAfter = true, n.latestConfiguration().From
		n.finishWrites(out)
		return
	}
	n.submit(now, w, out)
	n.proposeIfLeader(now, out)
}

// outOfSlots reports whether the log has a fixed number of slots, as in single-decree Paxos, and
// all of them are chosen.
func (n *Node) outOfSlots() bool { return n.Options.MaxSlot > 0 && n.Chosen >= n.Options.MaxSlot }

// isPending reports whether the client request e is already in n.Writes, the writes that wait to be
// applied.
func (n *Node) isPending(e protocols.Requested) bool {
	return slices.ContainsFunc(n.Writes, func(w PendingWrite) bool { return w.Client == e.Client && w.Request == e.Request })
}

// addPendingWrite adds the client request e to n.Writes and returns its entry. The entry replaces
// an earlier request of the same client, which the client has abandoned. It returns nil if e is
// itself such a request, and has arrived late.
func (n *Node) addPendingWrite(e protocols.Requested) *PendingWrite {
	at := slices.IndexFunc(n.Writes, func(w PendingWrite) bool { return w.Client == e.Client && e.Client != 0 })
	if at >= 0 {
		w := &n.Writes[at]
		if w.Request > e.Request {
			return nil
		}
		if w.Request == e.Request {
			w.Age = 0
			return w
		}
		n.Writes = slices.Delete(n.Writes, at, at+1)
	}
	n.Writes = append(n.Writes, PendingWrite{Client: e.Client, Request: e.Request, Command: e.Command})
	return &n.Writes[len(n.Writes)-1]
}

// submit queues a client's write for proposal if this node leads, and otherwise forwards it to the
// leader. If all nodes are configured to propose (proposers=all), the node starts a ballot of its
// own instead of forwarding.
func (n *Node) submit(now time.Duration, w *PendingWrite, out *protocols.Effects) {
	switch {
	case w.ReplyAfter > 0, n.isExpiredChange(w):
	case w.Submitted && w.Client == 0: // Without a session, every copy would be executed.
	case n.isLeader() && n.mustPostpone(w.Command): // It is tried again at each tick, and refused in the end.
	case w.isChangeOfService() && (!n.isLeader() || n.isProposing(isChangeOfMembers)): // Another change may outdate it.
	case n.isLeader():
		if n.admitWrite(now, w) {
			n.enqueue(Command{Client: w.Client, Request: w.Request, Command: w.Command})
		}
	case n.Options.AllPropose:
		// If the timer runs although nothing has failed, it is only waiting for a leader.
		if n.Proposer.Stage == 0 && (!n.ElectionTimerSet || n.FailedAttempts == 0) && n.isAcceptor(n.Chosen+1) && !n.DiskHealth.Stalled {
			n.resetElectionTimer(out)
			n.prepare(now, out)
		}
	case n.Leader != 0 && n.Leader != n.Self:
		if n.admitWrite(now, w) {
			out.Send(n.Leader, Forward{Client: w.Client, Request: w.Request, Command: w.Command})
		}
	}
}

// admitWrite reports whether flow control lets w go to the leader now, and records that if so.
func (n *Node) admitWrite(now time.Duration, w *PendingWrite) bool {
	window := &n.WriteWindow
	timeout := n.Options.electionTimeout()
	if n.WriteLeader != n.Leader || window.IsStuck(now, timeout) {
		n.resetWriteWindow()
	}
	bytes := flow.EntryOverhead + kv.SizeOf(w.Command)
	switch {
	case w.Admitted:
		if !window.IsOverdue(n.Options.duration(w.SinceSent), bytes, timeout) {
			return false
		}
	case window.IsFull():
		return false
	default:
		window.Add(now, flow.WriteID(w.Client, w.Request), flow.WriteCost(w.Client, bytes, len(n.Nodes)))
	}
	w.Submitted = true
	w.Admitted = true
	w.SinceSent = 0
	return true
}

// resetWriteWindow makes all writes wait for the window again, because the leader is new or they seem lost.
func (n *Node) resetWriteWindow() {
	n.WriteLeader = n.Leader
	n.WriteWindow.Clear()
	for i := range n.Writes {
		n.Writes[i].Admitted = false
	}
}

// submitWaiting submits the writes that wait for room in the window, oldest first.
func (n *Node) submitWaiting(now time.Duration, out *protocols.Effects) {
	for i := 0; i < len(n.Writes) && !n.WriteWindow.IsFull(); i++ {
		if !n.Writes[i].Admitted {
			n.submit(now, &n.Writes[i], out)
		}
	}
	n.proposeIfLeader(now, out)
}

// handle queues a forwarded command at the leader, unless the command was already executed or the
// queue is full.
func (m Forward) handle(n *Node, now time.Duration, _ int, out *protocols.Effects) {
	if !n.isLeader() || len(n.Proposer.Queue) >= maxQueueLength {
		return
	}
	if _, answered, obsolete := n.Sessions.CachedResult(m.Client, m.Request); !answered && !obsolete {
		n.enqueue(Command(m))
		n.proposeIfLeader(now, out)
	}
}

// enqueue adds c to the leader's queue of values to propose, unless c is already queued or in
// flight. c replaces any earlier queued command of the same client, which the client has abandoned.
// Otherwise, after an outage, the leader would stay busy with commands that nobody waits for
// (Bronson et al., "Metastable failures in distributed systems", HotOS 2021).
func (n *Node) enqueue(c Command) {
	proposer := &n.Proposer
	if n.mustPostpone(c.Command) {
		return // The request is submitted again, or times out.
	}
	c.Nonce = proposer.Nonce
	if c.Client == 0 {
		proposer.Queue = append(proposer.Queue, c)
		return
	}
	before := proposer.Pending[c.Client]
	if before >= c.Request {
		return
	}
	proposer.Pending[c.Client] = c.Request
	proposer.Activity.Touch(&n.Sessions, c.Client)
	at := -1
	if before > 0 {
		at = slices.IndexFunc(proposer.Queue, func(waiting protocols.Record) bool {
			w, ok := waiting.(Command)
			return ok && w.Client == c.Client
		})
	}
	if at >= 0 {
		proposer.Queue[at] = c
	} else {
		proposer.Queue = append(proposer.Queue, c)
	}
}

// proposeIfLeader proposes the queued commands if this node is the established leader.
func (n *Node) proposeIfLeader(now time.Duration, out *protocols.Effects) {
	if n.isLeader() {
		n.propose(now, out)
	}
}

// serveWaitingClients submits the writes and reads that arrived before this node became the
// established leader.
func (n *Node) serveWaitingClients(now time.Duration, out *protocols.Effects) {
	n.resetWriteWindow()
	n.submitWaiting(now, out)
	n.requestReadIndex(now, out)
}

// replyToWrite sends the result of the applied command c to its client, if that client is waiting
// for this node's reply. The reply to a membership change is held back until the change takes
// effect. fresh is false if c is a duplicate of a command that was applied before.
func (n *Node) replyToWrite(c *Command, result protocols.Result, fresh bool, out *protocols.Effects) {
	at := slices.IndexFunc(n.Writes, func(w PendingWrite) bool { return w.Client == c.Client && w.Request == c.Request })
	if at < 0 {
		return
	}
	w := &n.Writes[at]
	n.Starvation.OnApplied(kv.SizeOf(c.Command))
	if _, change := c.Command.(protocols.Reconfigure); change {
		w.Submitted, w.ReplyAfter = true, n.latestConfiguration().From
		return
	}
	n.Writes = slices.Delete(n.Writes, at, at+1)
	if _, answered, _ := n.Sessions.CachedResult(c.Client, c.Request); fresh || answered { // Otherwise the client has moved on to a later request.
		out.Reply(c.Client, c.Request, result)
	}
}

// finishWritesInSnapshot answers the waiting writes that a snapshot has executed. This node never applies
// their slots.
func (n *Node) finishWritesInSnapshot(out *protocols.Effects) {
	for _, w := range slices.Clone(n.Writes) {
		if result, answered, _ := n.Sessions.CachedResult(w.Client, w.Request); answered {
			n.replyToWrite(&Command{Client: w.Client, Request: w.Request, Command: w.Command}, result, false, out)
		}
	}
	n.resetWriteWindow()
}

// finishWrites replies to the clients whose membership changes have come into force. If the log has
// a fixed number of slots and is full, it also refuses the other waiting commands.
func (n *Node) finishWrites(out *protocols.Effects) {
	n.Writes = slices.DeleteFunc(n.Writes, func(w PendingWrite) bool {
		switch {
		case w.ReplyAfter > 0 && n.Chosen >= w.ReplyAfter:
			out.Reply(w.Client, w.Request, nil)
		case w.ReplyAfter == 0 && n.outOfSlots():
			n.finishWriteInFullLog(&w, out)
		default:
			return false
		}
		return true
	})
}

// finishWriteInFullLog answers the client of w, which still waits although the last slot is chosen.
// w may be in a slot that this node knows only from a snapshot, so it is refused only if the sessions
// show that it was not executed. If they cannot tell, the client gets no answer.
func (n *Node) finishWriteInFullLog(w *PendingWrite, out *protocols.Effects) {
	_, change := w.Command.(protocols.Reconfigure)
	result, answered, obsolete := n.Sessions.CachedResult(w.Client, w.Request)
	switch {
	case answered && !change:
		out.Reply(w.Client, w.Request, result)
	case !answered && !obsolete && (w.Client != 0 || !w.Submitted):
		out.Refuse(w.Client, w.Request, protocols.Conflict)
	}
}

// refusalOf returns the reason for refusing a write that has waited too long to be submitted, or "".
func (n *Node) refusalOf(now time.Duration, w *PendingWrite) string {
	switch {
	case w.Submitted:
	case w.Client != 0 && n.Overload.MustRefuse(now, n.Options.duration(w.Age), n.Options.electionTimeout()): // A service limits its own writes.
		return protocols.Busy
	case w.Age > n.requestTimeout() && !n.Overload.HasBacklog():
		return protocols.NoQuorum
	case w.Age > n.abandonmentTimeout() && n.isAwaitedByService(w):
		return protocols.NoQuorum
	}
	return ""
}

// abandonmentTimeout returns the number of heartbeat intervals after which a client has long given up a request.
func (n *Node) abandonmentTimeout() uint64 { return 8 * n.requestTimeout() }

// isAwaitedByService reports whether w is a change of members that must get an answer. A service that runs on the leader
// makes one at a time, and waits for it until the leader changes.
func (n *Node) isAwaitedByService(w *PendingWrite) bool {
	return w.isChangeOfService() && n.CurrentLeader() == n.Self
}

// isChangeOfService reports whether w is a change of members from the service that runs on this node, which has no session.
func (w *PendingWrite) isChangeOfService() bool {
	_, isChange := w.Command.(protocols.Reconfigure)
	return isChange && w.Client == 0
}

// dropChangesOfEarlierBallots makes a new leader forget the changes that its service has requested under an earlier leadership.
// They may have been lost, and the service has stopped waiting for them.
func (n *Node) dropChangesOfEarlierBallots() {
	n.Writes = slices.DeleteFunc(n.Writes, func(w PendingWrite) bool { return w.Submitted && n.isAwaitedByService(&w) })
}

// clientsOnTick forwards pending requests again and drops those that have timed out. The leader
// also proposes the expiry of idle sessions.
func (n *Node) clientsOnTick(now time.Duration, out *protocols.Effects) {
	n.Overload.Update(now, n.Leader != 0 && len(n.Writes) > 0 && n.WriteWindow.IsFull(), n.Options.electionTimeout())
	for i := 0; i < len(n.Writes); i++ {
		w := &n.Writes[i]
		w.Age++
		w.SinceSent++
		refusal := n.refusalOf(now, w)
		switch {
		case refusal != "":
			out.Refuse(w.Client, w.Request, refusal)
		case w.Age > n.abandonmentTimeout() && !n.isAwaitedByService(w):
			// The client has given up long ago.
		default:
			if !w.Submitted || n.starvedBytes() == 0 { // On a stream a copy would block the report of its loss.
				n.submit(now, w, out)
			}
			continue
		}
		n.Writes = slices.Delete(n.Writes, i, i+1)
		i--
	}
	n.readsOnTick(now, out)
	if n.isLeader() && n.Options.SessionTimeout > 0 {
		if expire, some := n.Proposer.Activity.Tick(&n.Sessions, n.Options.SessionTimeout); some {
			// The expiry goes through the log, because a deposed leader must decide nothing (etcd
			// #12528, #15247).
			n.enqueue(Command{Command: expire})
		}
	}
	n.proposeIfLeader(now, out)
}
