package tcp

import (
	"context"
	"slices"
	"sync"
	"time"

	"quorumlab/protocols"
)

// Response is the outcome of a client's request that the node execute a state machine command.
type Response struct {
	// Result is what the state machine returned for the client's command, if the command was
	// executed.
	Result protocols.Result
	// Refusal is the reason why the node declined to execute the client's command, such as the lack
	// of a quorum. It is "" if the node did not decline.
	Refusal string
	// Err is ErrBusy, ErrStopped or ErrUnknown if the node gave no usable reply, and otherwise nil.
	Err error
}

// requestID identifies a request by its client and its number.
type requestID struct {
	client  protocols.ClientID
	request uint64
}

// operatorKey is the key of the value that AsOperator adds to a context.
type operatorKey struct{}

// AsOperator returns a context for an operator's requests. They are needed when the clients have filled the node, so every
// limit on requests in flight counts them separately.
func AsOperator(ctx context.Context) context.Context {
	return context.WithValue(ctx, operatorKey{}, true)
}

// IsOperator reports whether ctx comes from AsOperator.
func IsOperator(ctx context.Context) bool { return ctx.Value(operatorKey{}) != nil }

// Request asks the node to execute a client's command, and waits for the reply. The arguments
// client and request, a sequence number, together identify the request. The same request may be
// submitted several times, even concurrently, and each call gets the reply. If ctx ends first, the
// response's error is ErrUnknown.
func (d *Driver) Request(ctx context.Context, client protocols.ClientID, request uint64, command protocols.Command) Response {
	bytes := 0
	if sized, ok := command.(protocols.Sized); ok {
		bytes = sized.Size()
	}
	limiter := &d.requestLimiter
	if IsOperator(ctx) {
		limiter = &d.operatorLimiter
	}
	if !limiter.acquire(bytes, &d.config.Limits) {
		return Response{Err: ErrBusy}
	}
	name, answer, submitted := requestID{client, request}, make(chan Response, 1), false
	d.mailbox.post(mailboxEntry{do: func() {
		submitted, d.waiters[name] = true, append(d.waiters[name], answer)
		d.step(protocols.Requested{Client: client, Request: request, Command: command})
	}})
	select {
	case response := <-answer:
		limiter.release(1, bytes)
		return response
	case <-ctx.Done():
		d.mailbox.post(mailboxEntry{do: func() { d.removeWaiter(name, answer) }})
	case <-d.done:
		if !submitted {
			limiter.release(1, bytes)
			return Response{Err: ErrStopped}
		}
	}
	limiter.abandon(bytes)
	if len(answer) > 0 { // The reply arrived at the same instant.
		return <-answer
	}
	return Response{Err: ErrUnknown}
}

// removeWaiter unregisters the channel of a caller that no longer waits for a request.
func (d *Driver) removeWaiter(id requestID, answer chan Response) {
	left := slices.DeleteFunc(d.waiters[id], func(other chan Response) bool { return other == answer })
	if d.waiters[id] = left; len(left) == 0 {
		delete(d.waiters, id)
	}
}

// reply passes the node's reply to all callers that wait for that client request. There is one
// exception: if the request was submitted several times and the reply is a refusal, another
// submission may still be executed. All callers then get ErrUnknown instead.
func (d *Driver) reply(e protocols.Reply) {
	name := requestID{e.Client, e.Request}
	answer := Response{Result: e.Result, Refusal: e.Refusal}
	if e.Refusal != "" && len(d.waiters[name]) > 1 {
		answer = Response{Err: ErrUnknown}
	}
	for _, waiting := range d.waiters[name] {
		waiting <- answer
	}
	delete(d.waiters, name)
}

// requestLimiter counts the client requests in flight and their total size in bytes, so that both
// can be limited.
type requestLimiter struct {
	mu              sync.Mutex
	requests, bytes int
}

// acquire counts one more client request of the given size as in flight and reports true, unless
// that would exceed the limits. A request of any size is admitted if no other bytes are counted.
func (l *requestLimiter) acquire(bytes int, limits *Limits) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.requests >= limits.MaxRequests || l.bytes > 0 && l.bytes+bytes > limits.MaxRequestBytes {
		return false
	}
	l.requests, l.bytes = l.requests+1, l.bytes+bytes
	return true
}

// release subtracts requests and bytes from the number and the size of the client requests in
// flight.
func (l *requestLimiter) release(requests, bytes int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.requests, l.bytes = l.requests-requests, l.bytes-bytes
}

// abandon stops counting a request as in flight, because its client has stopped waiting. The node
// may keep the command for a while, so the request's bytes count against the memory limit for
// another ten seconds. Otherwise many impatient clients could fill the memory.
func (l *requestLimiter) abandon(bytes int) {
	if l.release(1, 0); bytes > 0 {
		time.AfterFunc(10*time.Second, func() { l.release(0, bytes) })
	}
}
