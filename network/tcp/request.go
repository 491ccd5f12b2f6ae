package tcp

import (
	"context"
	"slices"
	"sync"
	"time"

	"quorumlab/protocols"
)

// Answer is what became of a request.
type Answer struct {
	Result  protocols.Result
	Refusal string
	// Err is ErrBusy, ErrStopped or ErrUnknown if there was no answer.
	Err error
}

// call names a request.
type call struct {
	client  protocols.ClientID
	request uint64
}

// Request asks the node to execute a client's command, and waits for the answer until the
// context ends: then it is ErrUnknown. The same request may be asked several times, even
// concurrently; each gets the answer.
func (d *Driver) Request(ctx context.Context, client protocols.ClientID, request uint64, command protocols.Command) Answer {
	bytes := 0
	if sized, ok := command.(protocols.Sized); ok {
		bytes = sized.Size()
	}
	if !d.burden.take(bytes, &d.config.Limits) {
		return Answer{Err: ErrBusy}
	}
	name, answer, asked := call{client, request}, make(chan Answer, 1), false
	d.mailbox.post(letter{do: func() {
		asked, d.waiting[name] = true, append(d.waiting[name], answer)
		d.step(protocols.Requested{Client: client, Request: request, Command: command})
	}})
	select {
	case told := <-answer:
		d.burden.give(1, bytes)
		return told
	case <-ctx.Done():
		d.mailbox.post(letter{do: func() { d.forget(name, answer) }})
	case <-d.done:
		if !asked {
			d.burden.give(1, bytes)
			return Answer{Err: ErrStopped}
		}
	}
	d.burden.abandon(bytes)
	if len(answer) > 0 { // it came at the same instant
		return <-answer
	}
	return Answer{Err: ErrUnknown}
}

// forget drops a client that no longer waits.
func (d *Driver) forget(name call, answer chan Answer) {
	left := slices.DeleteFunc(d.waiting[name], func(other chan Answer) bool { return other == answer })
	if d.waiting[name] = left; len(left) == 0 {
		delete(d.waiting, name)
	}
}

// reply answers everyone waiting for a request. A refusal applies to only one asking and
// does not say which: if several are waiting, none may trust it.
func (d *Driver) reply(e protocols.Reply) {
	name := call{e.Client, e.Request}
	answer := Answer{Result: e.Result, Refusal: e.Refusal}
	if e.Refusal != "" && len(d.waiting[name]) > 1 {
		answer = Answer{Err: ErrUnknown}
	}
	for _, waiting := range d.waiting[name] {
		waiting <- answer
	}
	delete(d.waiting, name)
}

// burden counts the requests in progress, and the bytes of their commands.
type burden struct {
	mu              sync.Mutex
	requests, bytes int
}

// take reports whether there is room for one more request, which counts from now on. A
// single command may be of any size.
func (b *burden) take(bytes int, limits *Limits) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.requests >= limits.Requests || b.bytes > 0 && b.bytes+bytes > limits.RequestBytes {
		return false
	}
	b.requests, b.bytes = b.requests+1, b.bytes+bytes
	return true
}

func (b *burden) give(requests, bytes int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.requests, b.bytes = b.requests-requests, b.bytes-bytes
}

// abandon ends a request whose client has stopped waiting. The node may keep the command for a
// while, so its bytes count for another ten seconds: otherwise many clients that wait only an
// instant could fill the memory.
func (b *burden) abandon(bytes int) {
	if b.give(1, 0); bytes > 0 {
		time.AfterFunc(10*time.Second, func() { b.give(0, bytes) })
	}
}
