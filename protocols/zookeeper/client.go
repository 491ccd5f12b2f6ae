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
	// SkipSync has it read without a sync first.
	SkipSync bool
	// Pending are its unanswered requests, in order.
	Pending []PendingCommand
}

// PendingCommand is one command on its way.
type PendingCommand struct {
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
		case Response:
			c.onResponse(now, &t, out)
		case ConnectionLoss:
			c.onConnectionLoss(&t)
		}
	}
	if e, ok := event.(protocols.Requested); ok {
		c.Pending = append(c.Pending, PendingCommand{Client: e.Client, Request: e.Request, Command: e.Command})
	}
	for i := range c.Pending {
		if e := &c.Pending[i]; e.Xid == 0 {
			if !c.SkipSync {
				c.Session.Submit(now, tree.Operation{Op: tree.Sync, Path: "/"}, false, out)
			}
			e.Xid, _ = c.Session.Submit(now, ReadOperation(e.Command), false, out)
		}
	}
}

// onResponse goes on with the errand that waited for an answer.
func (c *Client) onResponse(now time.Duration, a *Response, out *protocols.Effects) {
	at := slices.IndexFunc(c.Pending, func(e PendingCommand) bool { return e.Xid == a.Xid })
	if at < 0 {
		return
	}
	e := &c.Pending[at]
	if e.Writing {
		if e.Writing = false; slices.ContainsFunc(a.Result.Parts, func(part tree.Result) bool { return IsConflict(part.Code) }) {
			e.Xid = 0
			return
		}
		if a.Result.Failed() { // and would again: no node can have such a name
			out.Refuse(e.Client, e.Request, protocols.Unsupported)
			c.Pending = slices.Delete(c.Pending, at, at+1)
			return
		}
	} else {
		var write tree.Operation
		var changes bool
		if write, e.Result, changes = WriteOperation(e.Command, a.Result.Parts); changes {
			e.Xid, e.Writing = c.Session.Submit(now, write, false, out)
			return
		}
	}
	out.Reply(e.Client, e.Request, e.Result)
	c.Pending = slices.Delete(c.Pending, at, at+1)
}

// onConnectionLoss restarts what was only a read. The outcome of a write is unknown.
func (c *Client) onConnectionLoss(l *ConnectionLoss) {
	for _, call := range l.Requests {
		at := slices.IndexFunc(c.Pending, func(e PendingCommand) bool { return e.Xid == call.Xid })
		switch {
		case at < 0:
		case c.Pending[at].Writing:
			c.Pending = slices.Delete(c.Pending, at, at+1)
		default:
			c.Pending[at].Xid = 0
		}
	}
}
