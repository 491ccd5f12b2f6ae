package raft

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/pending"
)

// Any node accepts a client's command, and forwards it to the leader until it comes back through the log
// (sections 6.2, 6.3). Package pending keeps the commands meanwhile.

// maxUncommittedEntries limits the number of uncommitted entries in the leader's log. Further
// commands from clients have to wait.
const maxUncommittedEntries = 4096

// onRequested handles a client's read, write, membership change or leadership transfer.
func (n *Node) onRequested(e protocols.Requested, out *protocols.Effects) {
	switch command := e.Command.(type) {
	case protocols.TransferLeadership:
		n.onTransferRequested(e, command.To, out)
		return
	case protocols.Reconfigure:
		if !protocols.ValidMembers(command.Members, n.Nodes) {
			out.Refuse(e.Client, e.Request, protocols.Aborted)
			return
		}
	default:
		if result, ok := n.Sessions.Query(command); ok {
			n.onRead(e, result, out)
			return
		}
	}
	if repeated := n.Writes.Add(e, &n.Sessions, out); repeated != nil && n.Leader != 0 {
		n.submit(*repeated, out)
	}
}

// submitWrites passes the waiting writes on, as far as flow control allows.
func (n *Node) submitWrites(now time.Duration, out *protocols.Effects) {
	if n.Leader != 0 {
		n.Writes.Submit(now, func(w pending.Write) pending.Outcome { return n.submit(w, out) })
	}
}

// submit proposes a client's write, or forwards it to the leader.
func (n *Node) submit(w pending.Write, out *protocols.Effects) pending.Outcome {
	c := Command{Client: w.Client, Request: w.Request, Command: w.Command}
	if c.Client == 0 {
		c.Via = n.Self.Node
	}
	if n.Role != Leader {
		out.Send(n.Leader, Forward{Command: c})
	} else if !n.proposeCommand(c, out) {
		return pending.Postponed
	}
	return pending.Sent
}

// onForward proposes a write that a follower has forwarded, and remembers to tell that follower as
// soon as the write is committed.
func (n *Node) onForward(from protocols.NodeID, c Command, out *protocols.Effects) {
	if p := n.progressOf(from); n.Role == Leader && p != nil {
		n.proposeCommand(c, out)
		p.AwaitedIndex = n.Log.last().Index
	}
}

// proposeCommand appends c to the leader's log, unless c is already there or applied. It returns
// false if the leader cannot accept c now, for example during a leadership transfer or with too
// many uncommitted entries.
func (n *Node) proposeCommand(c Command, out *protocols.Effects) bool {
	l := &n.Leadership
	_, answered, superseded := n.Sessions.CachedResult(c.Client, c.Request)
	if request, pending := l.Proposed[c.Client]; answered || superseded || pending && request >= c.Request {
		return true
	}
	if l.Transferee != 0 || n.Log.last().Index-n.CommitIndex >= maxUncommittedEntries {
		return false
	}
	if change, ok := c.Command.(protocols.Reconfigure); ok {
		return n.reconfigure(c, change.Members, out)
	}
	if c.Client != 0 {
		if l.Proposed == nil {
			l.Proposed = map[protocols.ClientID]uint64{}
		}
		l.Proposed[c.Client] = c.Request
	}
	n.propose(c, out)
	return true
}

// applyCommand applies a committed command to the state machine, and replies if the command's
// client waits at this node.
func (n *Node) applyCommand(now time.Duration, c Command, out *protocols.Effects) {
	result, fresh := n.Sessions.Apply(c.Client, c.Request, c.Command)
	n.Compaction.Add(c.Command)
	n.Compaction.AddWork(n.Sessions.Machine)
	if n.Leadership.Proposed[c.Client] == c.Request {
		delete(n.Leadership.Proposed, c.Client)
	}
	if c.Client == 0 && c.Via != n.Self.Node { // A write of this node may have the same number.
		n.Writes.Window.Ack(now, flow.WriteID(c.Origin()), n.Writes.Timeout)
	} else if w, hasWaited := n.Writes.Remove(now, c.Client, c.Request); hasWaited {
		w.Answer(result, fresh, &n.Sessions, out)
	}
}

// resubmit has all waiting writes and reads sent again, because the leader is new.
func (n *Node) resubmit() {
	n.Writes.Restart()
	n.Reads.Restart()
}

// onRetryTimeout repeats the requests that may have been lost, and gives up those that have waited too long.
func (n *Node) onRetryTimeout(now time.Duration, out *protocols.Effects) {
	n.RetryTimerSet = false
	n.Writes.DeleteFunc(func(w pending.Write) bool { return w.AnswerFromSession(&n.Sessions, out) }) // A snapshot may include it.
	n.Writes.Tick(now, n.Options.Tick, n.Leader != 0, out)
	n.Reads.Tick(n.Options.Tick, n.Writes.WaitMax, n.Leader != 0, out)
	if n.Role == Leader {
		return
	}
	n.Reads.Repeat()
	for w := range n.Writes.Overdue(n.Options.Tick) {
		if n.Leader != 0 {
			n.submit(w, out)
		}
	}
	if n.Leader != 0 {
		n.Writes.WatchLargeWrites(n.Leader)
	}
}

// serveClients answers the reads that are ready, and keeps the retry timer running while any
// request waits.
func (n *Node) serveClients(out *protocols.Effects) {
	n.Reads.Answer(n.CommitIndex, &n.Sessions, out)
	waiting := n.Writes.Len()+len(n.Reads.List) > 0
	switch {
	case waiting && !n.RetryTimerSet:
		out.SetTimer(retryTimer, n.Options.Tick, n.Options.Tick)
	case !waiting && n.RetryTimerSet:
		out.CancelTimer(retryTimer)
	}
	n.RetryTimerSet = waiting
}

// PendingWrites implements pending.Submitter.
func (n *Node) PendingWrites() *pending.Writes { return &n.Writes }
