package zookeeper

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// Client is a node that uses the service from outside. It takes requests for keys and
// values and keeps them in znodes, as an application would; see Reading and Writing.
type Client struct {
	Session Session
	// Stale has it read without a sync first.
	Stale bool
	// Errands are its unanswered requests, in order.
	Errands []Errand
}

// Errand is one command on its way.
type Errand struct {
	Client  protocols.ClientID
	Request uint64
	Command protocols.Command
	// Xid is that of the call which it waits for, 0 if it waits for a connection.
	Xid int32
	// Writing says that the call may have an effect, with this as the result.
	Writing bool
	Result  protocols.Result
}

// Step implements protocols.Node.
func (c *Client) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	told, _ := c.Session.Step(now, event, out)
	for _, what := range told {
		switch t := what.(type) {
		case Answer:
			c.answered(now, &t, out)
		case Lost:
			c.lost(&t)
		}
	}
	if e, ok := event.(protocols.Requested); ok {
		c.Errands = append(c.Errands, Errand{Client: e.Client, Request: e.Request, Command: e.Command})
	}
	for i := range c.Errands {
		if e := &c.Errands[i]; e.Xid == 0 {
			if !c.Stale {
				c.Session.Call(now, tree.Operation{Op: tree.Sync, Path: "/"}, false, out)
			}
			e.Xid, _ = c.Session.Call(now, Reading(e.Command), false, out)
		}
	}
}

// answered goes on with the errand that waited for an answer.
func (c *Client) answered(now time.Duration, a *Answer, out *protocols.Effects) {
	at := slices.IndexFunc(c.Errands, func(e Errand) bool { return e.Xid == a.Xid })
	if at < 0 {
		return
	}
	e := &c.Errands[at]
	if e.Writing {
		if e.Writing = false; slices.ContainsFunc(a.Result.Parts, func(part tree.Result) bool { return Overtaken(part.Code) }) {
			e.Xid = 0
			return
		}
		if a.Result.Failed() { // and would again: no node can have such a name
			out.Refuse(e.Client, e.Request, protocols.Unsupported)
			c.Errands = slices.Delete(c.Errands, at, at+1)
			return
		}
	} else {
		var write tree.Operation
		var changes bool
		if write, e.Result, changes = Writing(e.Command, a.Result.Parts); changes {
			e.Xid, e.Writing = c.Session.Call(now, write, false, out)
			return
		}
	}
	out.Reply(e.Client, e.Request, e.Result)
	c.Errands = slices.Delete(c.Errands, at, at+1)
}

// lost restarts what was only a read. The outcome of a write is unknown.
func (c *Client) lost(l *Lost) {
	for _, call := range l.Calls {
		at := slices.IndexFunc(c.Errands, func(e Errand) bool { return e.Xid == call.Xid })
		switch {
		case at < 0:
		case c.Errands[at].Writing:
			c.Errands = slices.Delete(c.Errands, at, at+1)
		default:
			c.Errands[at].Xid = 0
		}
	}
}
