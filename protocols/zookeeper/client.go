package zookeeper

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// Client is a node that acts as an application of ZooKeeper. It executes its users' key-value
// commands on znodes, with one znode per key. For each command it first reads the znodes. It then
// writes any changes in one multi, ZooKeeper's atomic transaction, which fails if the znodes have
// changed since the read.
//
// A user waits for one command at a time, so a new command shows that the user has abandoned the
// previous one. The client does no more work for an abandoned command, and has at most one command
// in flight for each user. Otherwise users that time out could add requests faster than the server
// commits them, and every later command would time out too.
type Client struct {
	// Session is the client's session with the service.
	Session Session
	// SkipSync is true if the client reads without a preceding sync, and so may read stale data.
	SkipSync bool
	// Pending holds the commands that have no reply yet, in order. A user has at most one.
	Pending []PendingCommand
}

// PendingCommand is a user's key-value command that a Client is executing, first as a read of
// znodes and then, if it changes anything, as a conditional write.
type PendingCommand struct {
	// Client is the user who sent the command.
	Client protocols.ClientID
	// Request is the user's number for the command.
	Request uint64
	// Command is the key-value operation or transaction that the user requested.
	Command protocols.Command
	// Xid identifies the ZooKeeper request that is in flight for the command. It is 0 if the
	// command waits for a connection.
	Xid int32
	// Writing is true if the request in flight is the command's write.
	Writing bool
	// AwaitsAbandoned is true if the request in flight belongs to an earlier command, which the user
	// has abandoned. This command starts when that request ends.
	AwaitsAbandoned bool
	// Result is the command's result if the write succeeds.
	Result protocols.Result
}

// Step handles one event. It keeps the session alive, accepts users' key-value commands, and
// continues each command when a server responds or the connection is lost.
func (c *Client) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	events, _ := c.Session.Step(now, event, out)
	for _, sessionEvent := range events {
		switch t := sessionEvent.(type) {
		case Response:
			c.onResponse(now, &t, out)
		case ConnectionLoss:
			c.onConnectionLoss(&t)
		}
	}
	if e, ok := event.(protocols.Requested); ok {
		c.accept(e)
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

// accept makes a user's command pending, in place of any earlier command of that user. It ignores a
// retry of the pending command, and a request that the pending command has overtaken.
func (c *Client) accept(request protocols.Requested) {
	command := PendingCommand{Client: request.Client, Request: request.Request, Command: request.Command}
	if at := slices.IndexFunc(c.Pending, func(e PendingCommand) bool { return e.Client == request.Client }); at >= 0 {
		previous := c.Pending[at]
		if request.Request <= previous.Request {
			return
		}
		command.Xid, command.AwaitsAbandoned = previous.Xid, previous.Xid != 0
		c.Pending = slices.Delete(c.Pending, at, at+1)
	}
	c.Pending = append(c.Pending, command)
}

// onResponse continues the key-value command to which a ZooKeeper server's response belongs. A
// command first reads its znodes, and then writes any changes. It starts over if another client has
// changed the znodes in between. When it is complete, the user gets the reply.
func (c *Client) onResponse(now time.Duration, response *Response, out *protocols.Effects) {
	at := slices.IndexFunc(c.Pending, func(e PendingCommand) bool { return e.Xid == response.Xid })
	if at < 0 {
		return
	}
	e := &c.Pending[at]
	if e.AwaitsAbandoned {
		e.Xid, e.AwaitsAbandoned = 0, false
		return
	}
	if e.Writing {
		e.Writing = false
		if slices.ContainsFunc(response.Result.Parts, func(part tree.Result) bool { return IsConflict(part.Code) }) {
			e.Xid = 0
			return
		}
		if response.Result.Failed() { // A retry would fail too: the key is not a valid path.
			out.Refuse(e.Client, e.Request, protocols.Unsupported)
			c.Pending = slices.Delete(c.Pending, at, at+1)
			return
		}
	} else {
		var write tree.Operation
		var changes bool
		write, e.Result, changes = WriteOperation(e.Command, response.Result.Parts)
		if changes {
			e.Xid, e.Writing = c.Session.Submit(now, write, false, out)
			return
		}
	}
	out.Reply(e.Client, e.Request, e.Result)
	c.Pending = slices.Delete(c.Pending, at, at+1)
}

// onConnectionLoss handles the key-value commands that were in progress when the connection to
// ZooKeeper broke. A command that was reading znodes starts over. One that was writing is dropped,
// and its user gets no reply, because its outcome is unknown.
func (c *Client) onConnectionLoss(l *ConnectionLoss) {
	for _, request := range l.Requests {
		at := slices.IndexFunc(c.Pending, func(e PendingCommand) bool { return e.Xid == request.Xid })
		switch {
		case at < 0:
		case c.Pending[at].Writing:
			c.Pending = slices.Delete(c.Pending, at, at+1)
		default:
			c.Pending[at].Xid, c.Pending[at].AwaitsAbandoned = 0, false
		}
	}
}
