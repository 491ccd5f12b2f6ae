package zkclient

import (
	"cmp"
	"context"
	"errors"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// Options configure a Client.
type Options struct {
	// Servers returns the addresses of the servers, as host:port; there must be at least one. It is called
	// before each connection attempt, so the list may change.
	Servers func() []string
	// FirstServer is the index of the server that is tried first, modulo the number of servers.
	FirstServer int
	// SessionTimeout is the session timeout that the client requests. The client leaves a server that has
	// been silent for two thirds of it.
	SessionTimeout time.Duration
	// ReconnectDelay is the pause after all servers were tried in vain. The default is a twentieth of the
	// session timeout.
	ReconnectDelay time.Duration
	// LocalReads makes the client's key-value reads skip the ZooKeeper sync that normally precedes
	// them. They may then return stale values.
	LocalReads bool
	// ConfirmsReads makes the client confirm each key-value read by a write that checks the znode's version. That keeps reads
	// fresh on Apache ZooKeeper too, where a deposed leader may answer a sync.
	ConfirmsReads bool
	// Access holds the TLS configuration, the login and the ACL for new znodes.
	Access Access
}

// A Client is a ZooKeeper session with a blocking API. It fails over to another server when a
// connection breaks, and opens a new session when its session expires. It is safe for concurrent use.
type Client struct {
	options Options
	app     *Application
	// node may be used only inside app.Do.
	node *clientNode
	stop context.CancelCauseFunc
	// stopCause says why the client has stopped. It may be read once stopped is closed.
	stopCause error
	// stopped is closed when the session has been closed.
	stopped chan struct{}
}

// ErrClosed is the error of a call on a Client that has been closed.
var ErrClosed = errors.New("the ZooKeeper client is closed")

// Connect returns a Client that connects in the background. The Client is closed when ctx is canceled,
// and when a server rejects its login; its calls then return an Error with the code AuthFailed.
func Connect(ctx context.Context, options Options) *Client {
	node := &clientNode{
		session: NewSession(len(options.Servers()), options.SessionTimeout), reconnectDelay: options.ReconnectDelay,
		pending: map[int32]chan<- tree.Result{}, connected: make(chan struct{}), changed: make(chan struct{}),
	}
	attempts := options.FirstServer
	app := newApplication(node, func(protocols.NodeID) string {
		servers := options.Servers()
		attempts++
		return servers[(attempts-1)%len(servers)]
	})
	ctx, stop := context.WithCancelCause(ctx)
	app.Access, app.OnLoginRejected = options.Access, stop
	c := &Client{options: options, app: app, node: node, stop: stop, stopped: make(chan struct{})}
	go func() {
		defer close(c.stopped)
		app.Run(ctx)
		c.stopCause = context.Cause(ctx)
	}()
	return c
}

// Close closes the session, and waits briefly for the server to confirm that.
func (c *Client) Close() {
	c.stop(ErrClosed)
	<-c.stopped
}

// AwaitSession waits until the client is connected to a server that has accepted its session.
func (c *Client) AwaitSession(ctx context.Context) error {
	var connected <-chan struct{}
	c.app.Do(func(time.Duration, *protocols.Effects) { connected = c.node.connected })
	_, _, err := receive(ctx, c, connected)
	return err
}

// Call executes an operation and returns the server's result, whose Code may be an error code. If the
// connection breaks, Call sends the operation again, so the operation may be executed more than once.
// The error is that of ctx, ErrClosed, or the Error of a rejected login.
func (c *Client) Call(ctx context.Context, operation tree.Operation) (tree.Result, error) {
	result, _, err := c.call(ctx, operation, false)
	return result, err
}

// call executes a ZooKeeper operation, and sends it again if the connection breaks. If watch is
// true, the operation also sets a watch. lostAttempt is true if an attempt went unanswered, and so
// may have been executed too.
func (c *Client) call(ctx context.Context, operation tree.Operation, watch bool) (result tree.Result, lostAttempt bool, err error) {
	for ctx.Err() == nil {
		response, sent := make(chan tree.Result, 1), false
		c.app.Do(func(now time.Duration, out *protocols.Effects) {
			var xid int32
			if xid, sent = c.node.session.Submit(now, operation, watch, out); sent {
				c.node.pending[xid] = response
			}
		})
		if !sent {
			if err := c.AwaitSession(ctx); err != nil {
				return result, lostAttempt, err
			}
			continue
		}
		result, answered, err := receive(ctx, c, response)
		if answered && result.Code != tree.SessionExpired && result.Code != tree.SessionMoved {
			return result, lostAttempt, nil
		}
		if lostAttempt = true; err != nil {
			return result, true, err
		}
	}
	return result, lostAttempt, context.Cause(ctx)
}

// receive receives from a channel; ok is false if the channel is closed. It returns an error if ctx is
// canceled or the client is closed first.
func receive[T any](ctx context.Context, c *Client, channel <-chan T) (value T, ok bool, err error) {
	select {
	case value, ok = <-channel:
		return value, ok, nil
	case <-ctx.Done():
		return value, false, context.Cause(ctx)
	case <-c.stopped:
		if _, isRejected := errors.AsType[Error](c.stopCause); isRejected {
			return value, false, c.stopCause
		}
		return value, false, cmp.Or(context.Cause(ctx), ErrClosed)
	}
}

// clientNode connects the event-driven ZooKeeper session to the blocking methods of Client. It
// receives the session's events, and uses channels to wake the goroutines that wait in those
// methods.
type clientNode struct {
	session        zookeeper.Session
	reconnectDelay time.Duration
	// pending holds, by xid, the channel that gets the result of each unanswered call. The channel is closed
	// if the connection breaks first.
	pending map[int32]chan<- tree.Result
	// connected is a channel that is closed as soon as the session is attached to a server. It is
	// replaced by an open channel when the session loses that server.
	connected chan struct{}
	// changed is closed and replaced when a watch fires, or when the watches are lost with the session.
	changed chan struct{}
}

// Step passes an event to the ZooKeeper session, and wakes the goroutines that wait for a response,
// a watch or a connection.
func (n *clientNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	wasAttached, wasPausing := n.session.Connected, n.session.Server == 0
	notifications, _ := n.session.Step(now, event, out)
	for _, notification := range notifications {
		switch e := notification.(type) {
		case zookeeper.Response:
			if response, ok := n.pending[e.Xid]; ok {
				response <- e.Result
				delete(n.pending, e.Xid)
			}
		case zookeeper.ConnectionLoss:
			for _, response := range n.pending {
				close(response)
			}
			clear(n.pending)
		case zookeeper.WatchEvent, zookeeper.SessionExpiry:
			close(n.changed)
			n.changed = make(chan struct{})
		}
	}
	switch {
	case n.session.Connected && !wasAttached:
		close(n.connected)
	case !n.session.Connected && wasAttached:
		n.connected = make(chan struct{})
	}
	if n.session.Server == 0 && !wasPausing && n.reconnectDelay > 0 {
		out.SetTimer(sessionTimer, n.reconnectDelay, n.reconnectDelay)
	}
}
