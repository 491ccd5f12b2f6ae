package paxos

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// A client's command must take effect once, however often and wherever it is submitted, and
// must be answered only from applied state. A non-leader forwards it to the leader
// repeatedly until it comes back through the log: the leader proposes it once, and the
// sessions execute it once. A node refuses only commands that it never forwarded; if it
// forwarded one and then lost track of it, it does not answer.

// Wait is a client's command that waits to be applied here. A client has one.
type Wait struct {
	Client  protocols.ClientID
	Request uint64
	Command protocols.Command
	// Handed: it was proposed, or given to a leader. Age counts half ticks.
	Handed bool
	Age    uint64
	// To is the node it was sent to, if it is large.
	To protocols.NodeID
	// Force is the slot that must be applied before the answer: a change of
	// members is answered when the new ones have chosen something.
	Force uint64
}

// queueMost bounds the commands that a leader has not yet proposed: it drops any further
// ones, and they are forwarded again.
const queueMost = 4096

// patience is how many half ticks a node keeps a command it cannot forward.
func (n *Node) patience() uint64 { return n.Options.Election }

func (n *Node) onRequested(now time.Duration, e protocols.Requested, out *protocols.Effects) {
	if n.Apart != 0 {
		return // it could only tell what is not true any more
	}
	if transfer, ok := e.Command.(protocols.TransferLeadership); ok {
		n.transfer(e, transfer.To, out)
		return
	}
	if n.Options.Reads != ReadLog {
		if _, ok := n.Sessions.Query(e.Command); ok {
			n.onRead(now, e, out)
			return
		}
	}
	_, change := e.Command.(protocols.Reconfigure)
	result, answered, over := n.Sessions.CachedResult(e.Client, e.Request)
	switch {
	case over:
		if !n.waits(e) && n.Sessions.SessionEnded(e.Client, e.Request) {
			out.Refuse(e.Client, e.Request, protocols.SessionExpired)
		}
		return
	case answered && !change:
		out.Reply(e.Client, e.Request, result)
		return
	case change && !n.fits(e.Command.(protocols.Reconfigure).Members):
		out.Refuse(e.Client, e.Request, protocols.Aborted)
		return
	case n.outOfSlots():
		out.Refuse(e.Client, e.Request, protocols.Conflict)
		return
	}
	w := n.wait(e)
	if answered {
		w.Handed, w.Force = true, n.latest().From
		n.answerForced(out)
		return
	}
	n.hand(now, w, out)
	n.proposeQueue(out)
}

// outOfSlots reports whether the final slot has been chosen.
func (n *Node) outOfSlots() bool { return n.Options.Slots > 0 && n.Chosen >= n.Options.Slots }

// waits reports whether a request waits here already.
func (n *Node) waits(e protocols.Requested) bool {
	return slices.ContainsFunc(n.Waits, func(w Wait) bool { return w.Client == e.Client && w.Request == e.Request })
}

// wait records that a client is waiting. It has abandoned any earlier request.
func (n *Node) wait(e protocols.Requested) *Wait {
	at := slices.IndexFunc(n.Waits, func(w Wait) bool { return w.Client == e.Client && e.Client != 0 })
	if at < 0 {
		n.Waits = append(n.Waits, Wait{})
		at = len(n.Waits) - 1
	}
	w := &n.Waits[at]
	if w.Client == e.Client && w.Request == e.Request {
		w.Age = 0
		return w
	}
	*w = Wait{Client: e.Client, Request: e.Request, Command: e.Command}
	return w
}

// hand gives a command to whoever can propose it.
func (n *Node) hand(now time.Duration, w *Wait, out *protocols.Effects) {
	switch {
	case w.Force > 0:
	case n.leads():
		w.Handed = true
		n.enqueue(Command{Client: w.Client, Request: w.Request, Command: w.Command})
	case n.Options.AllPropose:
		// If the timer runs although nothing has failed, it is only waiting for a leader.
		if n.Leading.Stage == 0 && (!n.Armed || n.Failures == 0) && n.votes(n.Chosen+1) && !n.DiskHealth.Stalled {
			n.disarm(out)
			n.prepare(now, out)
		}
	case n.Leader != 0 && n.Leader != n.Self:
		w.Handed = true
		if kv.SizeOf(w.Command) >= batchBytes {
			w.To = n.Leader
		}
		out.Send(n.Leader, Forward{Client: w.Client, Request: w.Request, Command: w.Command})
	}
}

func (m Forward) arrive(n *Node, _ time.Duration, _ int, out *protocols.Effects) {
	if !n.leads() || len(n.Leading.Queue) >= queueMost {
		return
	}
	if _, answered, over := n.Sessions.CachedResult(m.Client, m.Request); !answered && !over {
		n.enqueue(Command(m))
		n.proposeQueue(out)
	}
}

// enqueue queues a command unless it is already queued or in flight. It replaces an earlier
// command of the same client, which has abandoned that one: otherwise, after a period of
// trouble, a leader would be busy with commands that nobody waits for, while the waiting
// clients give up in turn (Bronson, Aghayev, Charapko, Zhu, "Metastable failures in
// distributed systems", HotOS 2021).
func (n *Node) enqueue(c Command) {
	g := &n.Leading
	c.Nonce = g.Nonce
	if c.Client == 0 {
		g.Queue = append(g.Queue, c)
		return
	}
	before := g.Pending[c.Client]
	if before >= c.Request {
		return
	}
	g.Pending[c.Client] = c.Request
	g.Activity.Touch(&n.Sessions, c.Client)
	at := -1
	if before > 0 {
		at = slices.IndexFunc(g.Queue, func(waiting protocols.Record) bool {
			w, ok := waiting.(Command)
			return ok && w.Client == c.Client
		})
	}
	if at >= 0 {
		g.Queue[at] = c
	} else {
		g.Queue = append(g.Queue, c)
	}
}

func (n *Node) proposeQueue(out *protocols.Effects) {
	if n.leads() {
		n.propose(out)
	}
}

// takeUp lets an established leader serve the clients waiting for a leader.
func (n *Node) takeUp(now time.Duration, out *protocols.Effects) {
	for i := range n.Waits {
		if w := &n.Waits[i]; !w.Handed || w.Client != 0 {
			n.hand(now, w, out)
		}
	}
	n.propose(out)
	n.askIndex(now, out)
}

// answerWait answers the client of a command that was applied, if it waits here.
func (n *Node) answerWait(c *Command, result protocols.Result, fresh bool, out *protocols.Effects) {
	at := slices.IndexFunc(n.Waits, func(w Wait) bool { return w.Client == c.Client && w.Request == c.Request })
	if at < 0 {
		return
	}
	w := &n.Waits[at]
	n.Starvation.OnApplied(kv.SizeOf(c.Command))
	if _, change := c.Command.(protocols.Reconfigure); change {
		w.Handed, w.Force = true, n.latest().From
		return
	}
	n.Waits = slices.Delete(n.Waits, at, at+1)
	if _, answered, _ := n.Sessions.CachedResult(c.Client, c.Request); fresh || answered { // else a later request was executed before
		out.Reply(c.Client, c.Request, result)
	}
}

// answerForced answers membership changes that are in force, and refuses commands for which
// no slot is left.
func (n *Node) answerForced(out *protocols.Effects) {
	n.Waits = slices.DeleteFunc(n.Waits, func(w Wait) bool {
		switch {
		case w.Force > 0 && n.Chosen >= w.Force:
			out.Reply(w.Client, w.Request, nil)
		case w.Force == 0 && n.outOfSlots():
			out.Refuse(w.Client, w.Request, protocols.Conflict)
		default:
			return false
		}
		return true
	})
}

// clientsOnTick forwards waiting commands and drops those that waited too long.
func (n *Node) clientsOnTick(now time.Duration, out *protocols.Effects) {
	for i := 0; i < len(n.Waits); i++ {
		w := &n.Waits[i]
		w.Age++
		switch {
		case !w.Handed && w.Age > n.patience():
			out.Refuse(w.Client, w.Request, protocols.NoQuorum)
		case w.Age > 8*n.patience():
			// The client has given up long ago.
		default:
			if n.dueAgain(w) {
				n.hand(now, w, out)
			}
			continue
		}
		n.Waits = slices.Delete(n.Waits, i, i+1)
		i--
	}
	n.readsOnTick(now, out)
	if n.leads() && n.Options.Session > 0 {
		if expire, some := n.Leading.Activity.Tick(&n.Sessions, n.Options.Session); some {
			// Through the log: a deposed leader must decide nothing (etcd #12528, #15247).
			n.enqueue(Command{Command: expire})
		}
	}
	n.proposeQueue(out)
}
