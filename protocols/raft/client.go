package raft

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// A command must take effect once, however often and wherever the client asks (section 6.3).
// Any node accepts it, forwards it to the leader until it comes back through the log, and
// answers when it has applied it. The sessions of package machine filter out duplicates.
//
// A refusal promises that the command has no effect. So a node refuses only what it never
// passed on, and says nothing about a command whose fate it does not know.

// backlogMost limits the leader's uncommitted entries. Further commands have to wait.
const backlogMost = 4096

// Clients are the requests that wait at this node for their answers.
type Clients struct {
	Writes []Write
	Reads  []Read
	// Tickets counts the reads since the node started.
	Tickets uint64
	// Retrying: the retry timer is set.
	Retrying bool
}

// Write is a command that waits to be applied.
type Write struct {
	Command Command
	Sent    bool   // it was proposed or forwarded
	Age     uint64 // in ticks
}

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
		w.Sent = earlier.Sent && earlier.Command.Request == e.Request
		n.Clients.Writes = slices.Delete(n.Clients.Writes, i, i+1) // a client waits for one request at a time
	}
	if !n.settle(&w, out) {
		n.submit(&w, out)
		n.Clients.Writes = append(n.Clients.Writes, w)
	}
}

// settle reports whether the sessions know what became of a write, and if so tells the client.
func (n *Node) settle(w *Write, out *protocols.Effects) bool {
	client, request := w.Command.Origin()
	result, answered, over := n.Sessions.CachedResult(client, request)
	if answered {
		out.Reply(client, request, result)
	} else if !w.Sent && n.Sessions.SessionEnded(client, request) {
		out.Refuse(client, request, protocols.SessionExpired)
	}
	return answered || over
}

// submit passes a write to the leader. Client 0 has no session, so its writes go only once.
func (n *Node) submit(w *Write, out *protocols.Effects) {
	switch {
	case n.Leader == 0 || w.Sent && w.Command.Client == 0:
	case n.Role == Leader:
		w.Sent = n.accept(w.Command, out) || w.Sent
	default:
		w.Sent = true
		out.Send(n.Leader, Forward{Command: w.Command})
	}
}

func (n *Node) onForward(from protocols.NodeID, c Command, out *protocols.Effects) {
	if p := n.peer(from); n.Role == Leader && p != nil {
		n.accept(c, out)
		p.Awaits = n.Log.last().Index
	}
}

// accept puts a command into the leader's log, unless it is there already. It reports false
// if that is not possible now.
func (n *Node) accept(c Command, out *protocols.Effects) bool {
	l := &n.Leadership
	_, answered, over := n.Sessions.CachedResult(c.Client, c.Request)
	if request, pending := l.Proposed[c.Client]; answered || over || pending && request >= c.Request {
		return true
	}
	if l.Successor != 0 || n.Log.last().Index-n.Commit >= backlogMost {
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

// execute applies a committed command, and answers its client if that waits here.
func (n *Node) execute(c Command, out *protocols.Effects) {
	result, fresh := n.Sessions.Apply(c.Client, c.Request, c.Command)
	n.Compaction.Add(c.Command)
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
		n.settle(&n.Clients.Writes[i], out)
	}
	n.Clients.Writes = slices.Delete(n.Clients.Writes, i, i+1)
}

// resubmit passes everything that waits to a new leader.
func (n *Node) resubmit(now time.Duration, out *protocols.Effects) {
	for i := range n.Clients.Writes {
		n.submit(&n.Clients.Writes[i], out)
	}
	n.askReadIndex(now, out)
}

// onRetryTimeout repeats what may have been lost, at growing intervals, and gives up on
// requests that have waited too long.
func (n *Node) onRetryTimeout(now time.Duration, out *protocols.Effects) {
	c, patience := &n.Clients, 2*n.Options.Election
	c.Retrying = false
	waiting := c.Writes[:0]
	for _, w := range c.Writes {
		switch w.Age++; {
		case n.settle(&w, out): // it came in a snapshot
		case !w.Sent && w.Age > patience:
			out.Refuse(w.Command.Client, w.Command.Request, protocols.NoQuorum)
		case w.Age <= 4*patience:
			if powerOfTwo := w.Age&(w.Age-1) == 0; !w.Sent || powerOfTwo && w.Age > 1 {
				n.submit(&w, out)
			}
			waiting = append(waiting, w)
		}
	}
	c.Writes = waiting
	n.watchForwardedWrites()
	n.retryReads(now, patience, out)
}

// serveClients answers the reads that are ready, and keeps the retry timer set while anybody waits.
func (n *Node) serveClients(out *protocols.Effects) {
	n.answerReads(out)
	c := &n.Clients
	switch waiting := len(c.Writes)+len(c.Reads) > 0; {
	case waiting && !c.Retrying:
		c.Retrying = true
		out.SetTimer(retryTimer, n.Options.Tick, n.Options.Tick)
	case !waiting && c.Retrying:
		c.Retrying = false
		out.CancelTimer(retryTimer)
	}
}
