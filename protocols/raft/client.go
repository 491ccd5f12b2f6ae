package raft

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
)

// A command must take effect once, however often and to whichever nodes the client sends it
// (section 6.3). Any node accepts a command, forwards it to the leader until it comes back through
// the log, and replies after applying it. The sessions of package kv filter out duplicates.
//
// A refusal promises that the command has no effect. So a node refuses only commands that it never
// passed on, and sends no reply for a command whose outcome it does not know.

// maxUncommittedEntries limits the number of uncommitted entries in the leader's log. Further
// commands from clients have to wait.
const maxUncommittedEntries = 4096

// Clients holds the client requests that wait for a reply from this node.
type Clients struct {
	// Writes lists the waiting writes in order of arrival.
	Writes []Write
	// Window holds the writes that were sent to the current leader, and are not applied yet.
	Window flow.Window
	// Overload says how long a write may wait for room in Window.
	Overload flow.Overload
	// Reads lists the waiting reads in order of arrival.
	Reads []Read
	// ReadCount counts the reads since the node started, and so numbers them.
	ReadCount uint64
	// DeferredReads is the number of the latest reads that wait to share a request for a read index.
	DeferredReads uint64
	// RetryTimerSet is true while the timer that resends or times out the waiting requests is
	// running.
	RetryTimerSet bool
}

// Write is a client's command that waits to be committed and applied.
type Write struct {
	// Command is the client's request.
	Command Command
	// Sent is true once the command has been proposed or forwarded to the leader.
	Sent bool
	// Admitted is true once Clients.Window has had room for the write.
	Admitted bool
	// Age is the number of ticks for which the write has waited.
	Age uint64
	// SinceSent is the number of ticks since the write was last sent.
	SinceSent uint64
}

// onRequested handles a client's read, write, membership change or leadership transfer. If a write
// is a retry whose result is still stored, it replies with that result instead of executing the
// write again.
func (n *Node) onRequested(now time.Duration, e protocols.Requested, out *protocols.Effects) {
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
			n.onRead(now, e, result, out)
			return
		}
	}
	w := Write{Command: Command{Client: e.Client, Request: e.Request, Command: e.Command}}
	if e.Client == 0 {
		w.Command.Via = n.Self.Node
	} else if i := slices.IndexFunc(n.Clients.Writes, func(w Write) bool { return w.Command.Client == e.Client }); i >= 0 {
		earlier := n.Clients.Writes[i]
		if earlier.Command.Request > e.Request {
			return
		}
		if earlier.Command.Request == e.Request {
			w = earlier
			w.Age = 0
		}
		n.Clients.Writes = slices.Delete(n.Clients.Writes, i, i+1) // A client waits for one request at a time.
	}
	if !n.answerFromSession(&w, out) {
		n.submit(now, &w, out)
		n.Clients.Writes = append(n.Clients.Writes, w)
	}
}

// answerFromSession filters out duplicate and outdated writes by looking at the client's session.
// It returns true if w must not be proposed: w was already executed, the client has since made a
// later request, or the session has ended. The client gets the cached result if there is one. If
// the session has ended and w was never proposed or forwarded, the client gets a refusal.
func (n *Node) answerFromSession(w *Write, out *protocols.Effects) bool {
	client, request := w.Command.Origin()
	result, answered, superseded := n.Sessions.CachedResult(client, request)
	if answered {
		out.Reply(client, request, result)
	} else if !w.Sent && n.Sessions.SessionEnded(client, request) {
		out.Refuse(client, request, protocols.SessionExpired)
	}
	return answered || superseded
}

// submit proposes the client's write w or forwards it to the leader, if a leader is known and flow control
// allows it. A write without a session (client ID 0) is sent only once, because its duplicates could not
// be detected.
func (n *Node) submit(now time.Duration, w *Write, out *protocols.Effects) {
	window := &n.Clients.Window
	bytes := flow.EntryOverhead + w.Command.Size()
	switch {
	case n.Leader == 0, w.Sent && w.Command.Client == 0, n.isExpiredChange(w), !w.Admitted && window.IsFull():
		return
	case w.Admitted && !window.IsOverdue(time.Duration(w.SinceSent)*n.Options.Tick, bytes, n.Options.electionTimeout()):
		return
	case n.Role != Leader:
		out.Send(n.Leader, Forward{Command: w.Command})
	default:
		if !n.proposeCommand(w.Command, out) {
			return
		}
	}
	if !w.Admitted {
		window.Add(now, flow.WriteID(w.Command.Origin()), flow.WriteCost(w.Command.Client, bytes, len(n.Nodes)))
	}
	w.Sent = true
	w.Admitted = true
	w.SinceSent = 0
}

// requestTicks returns the number of ticks for which a node keeps a request that it cannot pass on.
func (n *Node) requestTicks() uint64 { return 2 * n.Options.ElectionTicks }

// isExpiredChange reports whether w is a change of members that must not be sent again, because the leader would
// have refused it by now. Its client may have given up, and a late copy would undo the next change.
func (n *Node) isExpiredChange(w *Write) bool {
	_, isChange := w.Command.Command.(protocols.Reconfigure)
	return isChange && w.Sent && w.Age > n.requestTicks()
}

// submitWaiting submits the writes that wait for room in the window, oldest first.
func (n *Node) submitWaiting(now time.Duration, out *protocols.Effects) {
	c := &n.Clients
	for i := 0; i < len(c.Writes) && !c.Window.IsFull(); i++ {
		if !c.Writes[i].Admitted {
			n.submit(now, &c.Writes[i], out)
		}
	}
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
func (n *Node) applyCommand(c Command, out *protocols.Effects) {
	result, fresh := n.Sessions.Apply(c.Client, c.Request, c.Command)
	n.Compaction.Add(c.Command)
	n.Compaction.AddWork(n.Sessions.Machine)
	if n.Leadership.Proposed[c.Client] == c.Request {
		delete(n.Leadership.Proposed, c.Client)
	}
	i := slices.IndexFunc(n.Clients.Writes, func(w Write) bool {
		return w.Command.Client == c.Client && w.Command.Request == c.Request && w.Command.Via == c.Via
	})
	if i < 0 {
		return
	}
	n.Starvation.OnApplied(c.Size())
	if fresh {
		out.Reply(c.Client, c.Request, result)
	} else {
		n.answerFromSession(&n.Clients.Writes[i], out)
	}
	n.Clients.Writes = slices.Delete(n.Clients.Writes, i, i+1)
}

// resubmit sends all waiting writes and reads again, because the leader is new or they seem lost.
func (n *Node) resubmit(now time.Duration, out *protocols.Effects) {
	n.Clients.Window.Clear()
	for i := range n.Clients.Writes {
		n.Clients.Writes[i].Admitted = false
	}
	n.submitWaiting(now, out)
	n.requestReadIndex(now, out)
}

// onRetryTimeout resends requests that may have been lost, at growing intervals, and gives up on
// requests that have waited too long.
func (n *Node) onRetryTimeout(now time.Duration, out *protocols.Effects) {
	c := &n.Clients
	timeoutTicks := n.requestTicks()
	c.RetryTimerSet = false
	if c.Window.IsStuck(now, n.Options.electionTimeout()) {
		n.resubmit(now, out)
	}
	c.Overload.Update(now, n.Leader != 0 && c.Window.IsFull(), n.Options.electionTimeout())
	waiting := c.Writes[:0]
	for _, w := range c.Writes {
		w.Age++
		w.SinceSent++
		waited := time.Duration(w.Age) * n.Options.Tick
		switch {
		case n.answerFromSession(&w, out): // The write was applied as part of a snapshot.
		case !w.Sent && c.Overload.MustRefuse(now, waited, n.Options.electionTimeout()):
			out.Refuse(w.Command.Client, w.Command.Request, protocols.Busy)
		case !w.Sent && w.Age > timeoutTicks && !c.Overload.HasBacklog():
			out.Refuse(w.Command.Client, w.Command.Request, protocols.NoQuorum)
		case w.Age <= 4*timeoutTicks:
			if powerOfTwo := w.Age&(w.Age-1) == 0; !w.Admitted || powerOfTwo && w.Age > 1 {
				n.submit(now, &w, out)
			}
			waiting = append(waiting, w)
		}
	}
	c.Writes = waiting
	n.watchForwardedWrites()
	n.retryReads(now, timeoutTicks, out)
}

// serveClients answers the reads that are ready, and keeps the retry timer running while any
// request waits.
func (n *Node) serveClients(out *protocols.Effects) {
	n.answerReads(out)
	c := &n.Clients
	waiting := len(c.Writes)+len(c.Reads) > 0
	switch {
	case waiting && !c.RetryTimerSet:
		c.RetryTimerSet = true
		out.SetTimer(retryTimer, n.Options.Tick, n.Options.Tick)
	case !waiting && c.RetryTimerSet:
		c.RetryTimerSet = false
		c.Overload = flow.Overload{}
		out.CancelTimer(retryTimer)
	}
}
