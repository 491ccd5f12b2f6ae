package linearizability

import (
	"slices"
	"sync"

	"quorumlab/checker/history"
)

// Operation is one call with an input of type I and an output of type O.
type Operation[I, O any] struct {
	// Client identifies the caller in a counterexample. It does not affect the verdict.
	Client int
	// Input says which operation was called, and with which arguments.
	Input I
	// Output is the result. It is ignored unless Outcome is history.OK.
	Output O
	// Invoke is the time of the call, in any unit.
	Invoke int64
	// Return is the time of the response. It is ignored unless Outcome is history.OK. Operations
	// that share an instant are concurrent.
	Return int64
	// Outcome says whether the operation took effect.
	Outcome history.Outcome
}

// knownOutput returns the output, or nil if the operation is indeterminate.
func (o *Operation[I, O]) knownOutput() *O {
	if o.Outcome != history.OK {
		return nil
	}
	return &o.Output
}

// Recorder records a history. It is safe for concurrent use, and its zero value is ready. Its times
// count the events, so they do not depend on the resolution of a clock.
type Recorder[I, O any] struct {
	mutex sync.Mutex
	clock int64
	ops   []Operation[I, O]
}

// Call is an operation that a [Recorder] has seen invoked. It stays indeterminate unless Return or
// Fail is called, so after a timeout nothing needs to be done.
type Call[I, O any] struct {
	recorder *Recorder[I, O]
	index    int
}

// Invoke records that a client is about to call an operation.
func (r *Recorder[I, O]) Invoke(client int, input I) Call[I, O] {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.clock++
	r.ops = append(r.ops, Operation[I, O]{Client: client, Input: input, Invoke: r.clock, Return: history.Never, Outcome: history.Info})
	return Call[I, O]{r, len(r.ops) - 1}
}

// Return records that the operation has returned the given output.
func (c Call[I, O]) Return(output O) { c.complete(history.OK, output) }

// Fail records that the operation certainly had no effect.
func (c Call[I, O]) Fail() { c.complete(history.Fail, *new(O)) }

// complete records the end of the operation.
func (c Call[I, O]) complete(outcome history.Outcome, output O) {
	r := c.recorder
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.clock++
	op := &r.ops[c.index]
	op.Outcome, op.Output, op.Return = outcome, output, r.clock
}

// History returns a copy of the operations so far, in the order of their invocations.
func (r *Recorder[I, O]) History() []Operation[I, O] {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return slices.Clone(r.ops)
}
