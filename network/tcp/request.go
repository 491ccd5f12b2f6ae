package tcp

import (
	"context"
	"slices"
	"sync/atomic"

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

// Teller is told what became of a request, once, mostly by the driver's loop: it
// must not wait for anything.
type Teller interface{ Tell(Answer) }

// Asking is one request for the node, and the party waiting for its answer. The fields are
// set before it is asked, and not changed afterwards.
type Asking struct {
	Client  protocols.ClientID
	Request uint64
	Command protocols.Command
	Teller  Teller

	driver *Driver
	bytes  int // of the command
	over   atomic.Bool
}

// Ask asks the node to execute a client's command, and returns at once. If the error is nil
// the Teller will get the outcome, perhaps before Ask returns; otherwise it never does, and
// the error is ErrBusy or ErrStopped. The same request may be asked several times, even
// concurrently; each gets the answer.
func (d *Driver) Ask(a *Asking) error {
	if d.requests.Add(1) > int64(d.config.Limits.Requests) {
		d.requests.Add(-1)
		return ErrBusy
	}
	if a.bytes = sizeOf(a.Command); !d.burden.take(a.bytes) {
		d.requests.Add(-1)
		return ErrBusy
	}
	a.driver = d
	event := protocols.Requested{Client: a.Client, Request: a.Request, Command: a.Command}
	if !d.mailbox.post(letter{event: event, asking: a}) && a.end() {
		d.burden.give(a.bytes)
		return ErrStopped
	}
	return nil
}

// Forget stops waiting for an answer; the request's outcome is unknown. It reports false if
// the answer has been, or is being, delivered.
func (a *Asking) Forget() bool {
	if !a.end() {
		return false
	}
	a.driver.burden.forget(a.bytes)
	a.driver.mailbox.post(letter{do: func() { a.driver.forget(a) }})
	return true
}

// end ensures that only one answer is delivered. It reports whether there was none yet.
func (a *Asking) end() bool {
	if !a.over.CompareAndSwap(false, true) {
		return false
	}
	a.driver.requests.Add(-1)
	return true
}

// tell gives the answer; only the first counts.
func (a *Asking) tell(answer Answer) {
	if a.end() {
		a.driver.burden.give(a.bytes)
		a.Teller.Tell(answer)
	}
}

// inbox is a Teller with room for the answer.
type inbox chan Answer

// Tell implements Teller.
func (i inbox) Tell(answer Answer) { i <- answer }

// Request asks the node to execute a client's command, and waits for the answer
// until the context ends: then it is ErrUnknown.
func (d *Driver) Request(
	ctx context.Context, client protocols.ClientID, request uint64, command protocols.Command,
) Answer {
	answer := make(inbox, 1)
	a := &Asking{Client: client, Request: request, Command: command, Teller: answer}
	if err := d.Ask(a); err != nil {
		return Answer{Err: err}
	}
	select {
	case told := <-answer:
		return told
	case <-ctx.Done():
		if a.Forget() {
			return Answer{Err: ErrUnknown}
		}
		return <-answer
	}
}

func (a *Asking) call() call { return call{a.Client, a.Request} }

// forget drops one who waits no more.
func (d *Driver) forget(a *Asking) {
	left := slices.DeleteFunc(d.waiting[a.call()], func(other *Asking) bool { return other == a })
	if d.waiting[a.call()] = left; len(left) == 0 {
		delete(d.waiting, a.call())
	}
}

// reply answers everyone waiting for a request. A refusal applies to only one asking and
// does not say which: if several are waiting, none may trust it.
func (d *Driver) reply(e protocols.Reply) {
	name := call{e.Client, e.Request}
	waiting := d.waiting[name]
	if waiting == nil {
		return
	}
	answer := Answer{Result: e.Result, Refusal: e.Refusal}
	if e.Refusal != "" && len(waiting) > 1 {
		answer = Answer{Err: ErrUnknown}
	}
	delete(d.waiting, name)
	d.tell(waiting, answer)
}

// tell gives one answer to all its waiters.
func (d *Driver) tell(waiting []*Asking, answer Answer) {
	for _, a := range waiting {
		a.tell(answer)
	}
}
