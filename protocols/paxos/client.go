package paxos

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pending"
)

// Any node accepts a client's command, and forwards it to the leader until it comes back through the log. The leader
// proposes it once, and the sessions execute it once. Package pending keeps the commands meanwhile.

// maxQueueLength bounds the commands that a leader has not yet proposed. The leader drops further
// forwarded commands, and their senders retransmit them.
const maxQueueLength = 4096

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
		if result, ok := n.Sessions.Query(e.Command); ok {
			n.onRead(now, e, result, out)
			return
		}
	}
	change, isChange := e.Command.(protocols.Reconfigure)
	_, answered, obsolete := n.Sessions.CachedResult(e.Client, e.Request)
	isNew := !answered && !obsolete
	switch {
	case isChange && answered:
		n.awaitChange(e)
	case isChange && isNew && !n.isValidMembership(change.Members):
		out.Refuse(e.Client, e.Request, protocols.Aborted)
	case isNew && n.outOfSlots():
		out.Refuse(e.Client, e.Request, protocols.Conflict)
	default:
		if repeated := n.Writes.Add(e, &n.Sessions, out); repeated != nil && n.hasWayToLeader() {
			n.submit(*repeated, out)
		}
		n.prepareForWrites(now, out)
	}
}

// serveClients runs after every event. It passes on the requests that can be, and answers those that are done.
func (n *Node) serveClients(now time.Duration, out *protocols.Effects) {
	if n.hasWayToLeader() {
		n.Writes.Submit(now, func(w pending.Write) pending.Outcome { return n.submit(w, out) })
	}
	if n.isLeader() && len(n.Proposer.Queue) > 0 {
		n.propose(now, out)
	}
	n.requestReadIndex(now, out)
	n.Reads.Answer(n.Chosen, &n.Sessions, out)
	n.answerChanges(out)
}

// outOfSlots reports whether the log has a fixed number of slots, as in single-decree Paxos, and
// all of them are chosen.
func (n *Node) outOfSlots() bool { return n.Options.MaxSlot > 0 && n.Chosen >= n.Options.MaxSlot }

// hasWayToLeader reports whether this node is the established leader, or forwards commands to another.
func (n *Node) hasWayToLeader() bool {
	return n.isLeader() || !n.Options.AllPropose && n.Leader != 0 && n.Leader != n.Self
}

// submit queues a client's write for proposal if this node leads, and otherwise forwards it to the leader.
func (n *Node) submit(w pending.Write, out *protocols.Effects) pending.Outcome {
	c := Command{Client: w.Client, Request: w.Request, Command: w.Command}
	switch {
	case isChangeOfService(w) && (!n.isLeader() || n.isProposing(isChangeOfMembers)): // Another change may outdate it.
		return pending.Postponed
	case !n.isLeader():
		out.Send(n.Leader, Forward(c))
	case n.mustPostpone(w.Command):
		return pending.Postponed
	default:
		n.enqueue(c)
	}
	return pending.Sent
}

// prepareForWrites starts a ballot for the waiting writes, if all nodes propose (proposers=all).
func (n *Node) prepareForWrites(now time.Duration, out *protocols.Effects) {
	isBackingOff := n.ElectionTimerSet && n.FailedAttempts > 0
	mayPrepare := n.Proposer.Stage == 0 && !isBackingOff && n.isAcceptor(n.Chosen+1) && !n.DiskHealth.Stalled
	if n.Options.AllPropose && n.Writes.Len() > 0 && mayPrepare {
		n.resetElectionTimer(out)
		n.prepare(now, out)
	}
}

// handle queues a forwarded command at the leader, unless the command was already executed or the
// queue is full. The queue waits until the leader is established.
func (m Forward) handle(n *Node, _ time.Duration, _ int, _ *protocols.Effects) {
	if n.Proposer.Stage >= Recovering && len(n.Proposer.Queue) < maxQueueLength && !n.isExecuted(Command(m)) {
		n.enqueue(Command(m))
	}
}

// isExecuted reports whether value is a command whose session has executed it, or a later one.
func (n *Node) isExecuted(value protocols.Record) bool {
	c, _ := value.(Command)
	_, answered, obsolete := n.Sessions.CachedResult(c.Client, c.Request)
	return answered || obsolete
}

// enqueue adds c to the leader's queue of values to propose, unless c is already queued or in
// flight.
func (n *Node) enqueue(c Command) {
	proposer := &n.Proposer
	if n.mustPostpone(c.Command) {
		return // The request is submitted again, or times out.
	}
	c.Nonce = proposer.Nonce
	if c.Client != 0 {
		before := proposer.Pending[c.Client]
		if before >= c.Request {
			return
		}
		proposer.Pending[c.Client] = c.Request
		proposer.Activity.Touch(&n.Sessions, c.Client)
		if before > 0 { // The client has abandoned that command, and the queue must not grow with those.
			proposer.Queue = slices.DeleteFunc(proposer.Queue, func(waiting protocols.Record) bool {
				earlier, isCommand := waiting.(Command)
				return isCommand && earlier.Client == c.Client
			})
		}
	}
	proposer.Queue = append(proposer.Queue, c)
}

// resubmit has all waiting writes and reads sent again, because the leader is new.
func (n *Node) resubmit() {
	n.Writes.Restart()
	n.Reads.Restart()
}

// finishExecutedWrites answers the waiting writes that the sessions know. This node may never apply their slots,
// because a snapshot includes them.
func (n *Node) finishExecutedWrites(out *protocols.Effects) {
	n.Writes.DeleteFunc(func(w pending.Write) bool {
		if _, answered, _ := n.Sessions.CachedResult(w.Client, w.Request); answered && w.IsChange() {
			n.awaitChange(w.Requested)
			return true
		}
		return w.AnswerFromSession(&n.Sessions, out)
	})
}

// refuseWritesIfLogIsFull gives up the waiting writes once the last slot is chosen. A write without a session may be in a
// slot that this node knows only from a snapshot, so it gets no answer.
func (n *Node) refuseWritesIfLogIsFull(out *protocols.Effects) {
	if !n.outOfSlots() {
		return
	}
	n.finishExecutedWrites(out)
	n.Writes.DeleteFunc(func(w pending.Write) bool {
		if w.Client != 0 || !w.IsSent {
			out.Refuse(w.Client, w.Request, protocols.Conflict)
		}
		return true
	})
}

// clientsOnTick repeats the requests that may have been lost, and gives up those that have waited too long. The leader
// also proposes the expiry of idle sessions.
func (n *Node) clientsOnTick(now time.Duration, out *protocols.Effects) {
	interval := n.Options.duration(1)
	n.finishExecutedWrites(out)
	n.Writes.Tick(now, interval, n.hasWayToLeader(), out)
	n.Reads.Tick(interval, n.Writes.WaitMax, n.Leader != 0, out)
	if !n.isLeader() {
		n.Reads.Repeat()
		for w := range n.Writes.Overdue(interval) {
			if n.hasWayToLeader() {
				n.submit(w, out)
			}
		}
		if n.hasWayToLeader() {
			n.Writes.WatchLargeWrites(n.Leader)
		}
		n.prepareForWrites(now, out)
	} else if n.Options.SessionTimeout > 0 {
		if expire, some := n.Proposer.Activity.Tick(&n.Sessions, n.Options.SessionTimeout); some {
			// The expiry goes through the log, because a deposed leader must decide nothing (etcd
			// #12528, #15247).
			n.enqueue(Command{Command: expire})
		}
	}
}

// PendingWrites implements pending.Submitter.
func (n *Node) PendingWrites() *pending.Writes { return &n.Writes }
