package runner

import (
	"context"
	"errors"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"quorumlab/protocols"
)

// AsContractError returns the protocols.ContractError in recovered, a result of recover, or nil if
// there is none. Such an error means that a protocol implementation broke the rules of its
// interface.
func AsContractError(recovered any) error {
	err, _ := recovered.(error)
	if violation, is := errors.AsType[protocols.ContractError](err); is {
		return violation
	}
	return nil
}

// GoexitError returns the error for a node that has called runtime.Goexit, which cannot be recovered like
// a panic. A deferred function of that goroutine must call it, so that the stack shows the place.
func GoexitError() error {
	return protocols.ContractError("a node has called runtime.Goexit, as t.Fatal and t.Skip do; it should panic instead\n" + string(debug.Stack()))
}

// Parallel calls work for each i from 0 to n-1, on up to jobs goroutines (at least one). The first
// error cancels the context of the running calls and skips the remaining ones. Parallel returns
// that error, or the context's cause if ctx ended first. A panic with a protocols.ContractError,
// which reports a misuse of the node API, counts as an error, and so does runtime.Goexit.
func Parallel(ctx context.Context, jobs int, n uint64, work func(ctx context.Context, i uint64) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Uint64
	var workers sync.WaitGroup
	for range max(1, jobs) {
		workers.Go(func() {
			hasReturned := false
			defer func() {
				switch r := recover(); {
				case AsContractError(r) != nil:
					cancel(AsContractError(r))
				case r != nil:
					panic(r)
				case !hasReturned:
					cancel(GoexitError())
				}
			}()
			for i := next.Add(1) - 1; i < n && ctx.Err() == nil; i = next.Add(1) - 1 {
				if err := work(ctx, i); err != nil {
					cancel(err)
				}
			}
			hasReturned = true
		})
	}
	workers.Wait()
	return context.Cause(ctx)
}
