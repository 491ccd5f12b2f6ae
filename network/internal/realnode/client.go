package realnode

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
)

// Client submits the requests of a process to its own node, and follows that node's role. It outlives restarts of the node.
type Client struct {
	options ClientOptions
	driver  atomic.Pointer[tcp.Driver]
	// idle holds the sessions for clients that have no request in flight, and idleForOperator those for tcp.AsOperator.
	idle, idleForOperator chan Session
	// lastRequest numbers the requests without a session. It starts at a random value, so that no two processes use the same numbers.
	lastRequest atomic.Uint64
	// offset is random, and is part of every number in a session.
	offset   uint64
	isClosed atomic.Bool
	// lacksQuorum is true if that is why the latest attempt was refused.
	lacksQuorum atomic.Bool

	mu   sync.Mutex
	role Role
	// endEpoch cancels role.epochCtx.
	endEpoch context.CancelFunc
}

// ClientOptions says how hard a Client tries. With the zero value it returns the first refusal, so that a remote caller can ask another node.
type ClientOptions struct {
	// KnowsLeader, if not nil, makes the Client wait for a free session and for a leader, and repeat requests that the node
	// refuses for the moment. A request that is never passed on is then known to have no effect.
	KnowsLeader func() bool
	// AttemptTimeout, if not 0, is the time after which an unanswered request is submitted again.
	AttemptTimeout time.Duration
}

// Session identifies a request. Replicas execute it only if its number is higher than that of its client's last one.
type Session struct {
	// Client has one request in flight at a time.
	Client protocols.ClientID
	// Request is the number of the request.
	Request uint64
}

// Each node reserves client IDs. One carries one write at a time, so their number also limits the writes in flight.
const (
	// SessionsPerNode is the number of those for clients, which count down from the highest ID.
	SessionsPerNode = bootstrap.SessionsPerNode
	// operatorSessions is the number of those for operators, which count up from above the IDs that callers may choose.
	operatorSessions = 8
)

// The numbers in a session begin at firstNumber + generation*numbersPerGeneration + Client.offset, with the generation of
// tcp.Driver. They therefore exceed those of the node's earlier starts. If a generation is repeated after all, as after
// a rollback that nobody has noticed, the offset keeps a request from being taken for a copy of an earlier one.
const (
	// firstNumber is above the numbers of earlier versions, which began at the microseconds since 1970.
	firstNumber = 1 << 56
	// numbersPerGeneration leaves each session 2^37 requests after the offset, and a cluster 2^26 generations.
	numbersPerGeneration = 1 << 38
)

// NewClient returns the Client of a node. No other node uses its client IDs.
func NewClient(id protocols.NodeID, options ClientOptions) *Client {
	c := &Client{
		options: options, offset: rand.Uint64N(numbersPerGeneration / 2),
		idle: make(chan Session, SessionsPerNode), idleForOperator: make(chan Session, operatorSessions),
	}
	for i := range protocols.ClientID(SessionsPerNode) {
		c.idle <- Session{Client: math.MaxUint32 - protocols.ClientID(id)*SessionsPerNode - i}
	}
	for i := range protocols.ClientID(operatorSessions) {
		c.idleForOperator <- Session{Client: math.MaxInt32 + 1 + protocols.ClientID(id)*operatorSessions + i}
	}
	c.role.epochCtx, c.endEpoch = context.WithCancel(context.Background())
	c.lastRequest.Store(rand.Uint64() | 1<<63) // Package zookeeper numbers its own requests without the top bit.
	return c
}

// lowestNumber returns the lowest number for a request in a session. SetDriver must have been called.
func (c *Client) lowestNumber() uint64 {
	return firstNumber + c.Driver().Generation()*numbersPerGeneration + c.offset
}

// Driver returns the event loop that runs the node, or nil before the first call of SetDriver.
func (c *Client) Driver() *tcp.Driver { return c.driver.Load() }

// SetDriver directs all further requests to the given event loop. It must be called at each start of the node.
func (c *Client) SetDriver(driver *tcp.Driver) { c.driver.Store(driver) }

// Close says that the node has stopped for good, so that no request is repeated any more.
func (c *Client) Close() { c.isClosed.Store(true) }

// NextNumber returns a number for a request without a session.
func (c *Client) NextNumber() uint64 { return c.lastRequest.Add(1) }

// WithSession calls submit with the next request of a session that has none in flight. SetDriver must have been called.
func (c *Client) WithSession(ctx context.Context, submit func(Session) tcp.Response) tcp.Response {
	idle := c.idle
	if tcp.IsOperator(ctx) {
		idle = c.idleForOperator
	}
	var session Session
	select {
	case session = <-idle:
	default:
		if c.options.KnowsLeader == nil {
			return c.refuseWithoutSession()
		}
		select {
		case session = <-idle:
		case <-ctx.Done():
			return c.refuseWithoutSession()
		}
	}
	session.Request = max(session.Request+1, c.lowestNumber())
	defer func() { idle <- session }()
	return submit(session)
}

// refuseWithoutSession names what the requests in all sessions wait for, so that the caller knows whether to turn elsewhere.
func (c *Client) refuseWithoutSession() tcp.Response {
	if c.lacksQuorum.Load() {
		return tcp.Response{Refusal: protocols.NoQuorum}
	}
	return tcp.Response{Err: tcp.ErrBusy}
}

// SubmitWrite has a replicated log execute a command at most once, and waits for the answer.
func (c *Client) SubmitWrite(ctx context.Context, command protocols.Command) tcp.Response {
	return c.WithSession(ctx, func(session Session) tcp.Response { return c.Submit(ctx, session, command) })
}

// SubmitIdempotent is like SubmitWrite for a command that is harmless to execute twice, and so needs no session.
func (c *Client) SubmitIdempotent(ctx context.Context, command protocols.Command) tcp.Response {
	return c.Submit(ctx, Session{Request: c.NextNumber()}, command)
}

// The bounds of the exponential backoff while a request waits for a new leader.
const (
	MinBackoff = 5 * time.Millisecond
	MaxBackoff = 200 * time.Millisecond
)

// Submit submits a request, and submits it again each time that the node sees a new epoch or restarts, because a
// former leader may never answer. The error is tcp.ErrUnknown if any attempt may have been executed.
func (c *Client) Submit(ctx context.Context, session Session, command protocols.Command) tcp.Response {
	mayBeExecuted := false
	for backoff := MinBackoff; ; {
		answer := c.attempt(ctx, session, command)
		if lacksQuorum := answer.Refusal == protocols.NoQuorum; answer.Err == nil && c.lacksQuorum.Load() != lacksQuorum {
			c.lacksQuorum.Store(lacksQuorum)
		}
		isUnanswered := errors.Is(answer.Err, tcp.ErrUnknown)
		mayBeExecuted = mayBeExecuted || isUnanswered
		mayRepeat := (mayBeExecuted || c.options.KnowsLeader != nil) && !c.isClosed.Load()
		switch {
		case answer.Err == nil && answer.Refusal == "":
			return answer
		case mayRepeat && isUnanswered && ctx.Err() == nil:
		case mayRepeat && isTransient(answer) && tcp.Sleep(ctx, backoff):
			backoff = min(2*backoff, MaxBackoff)
		case mayBeExecuted:
			return tcp.Response{Err: tcp.ErrUnknown}
		default:
			return answer
		}
	}
}

// attempt submits a request once, and waits no longer than the current epoch lasts.
func (c *Client) attempt(ctx context.Context, session Session, command protocols.Command) tcp.Response {
	driver := c.Driver()
	if driver == nil || c.options.KnowsLeader != nil && !c.options.KnowsLeader() {
		return tcp.Response{Refusal: protocols.NoQuorum}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.Role().epochCtx, cancel)()
	if c.options.AttemptTimeout > 0 {
		defer time.AfterFunc(c.options.AttemptTimeout, cancel).Stop()
	}
	return driver.Request(ctx, session.Client, session.Request, command)
}

// isTransient reports whether a request has had no effect, but may succeed later.
func isTransient(answer tcp.Response) bool {
	switch answer.Refusal {
	case protocols.NoQuorum, protocols.NotLeader, protocols.Busy, protocols.NotCaughtUp:
		return true
	}
	return errors.Is(answer.Err, tcp.ErrBusy) || errors.Is(answer.Err, tcp.ErrStopped)
}

// TransferLeadership makes any other member the leader, if this node leads. It returns when the node has seen the
// successor's epoch, or after a second. A transfer interrupts clients for less time than an election timeout would.
func (c *Client) TransferLeadership() {
	role, driver := c.Role(), c.Driver()
	if driver == nil || !role.IsLeader {
		return
	}
	ctx, cancel := context.WithTimeout(tcp.AsOperator(context.Background()), time.Second)
	defer cancel()
	if answer := driver.Request(ctx, 0, c.NextNumber(), protocols.TransferLeadership{}); answer.Err == nil && answer.Refusal == "" {
		select {
		case <-role.epochCtx.Done():
		case <-ctx.Done():
		}
	}
}
