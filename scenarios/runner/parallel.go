package runner

import (
	"context"
	"errors"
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

// Parallel calls work for each i from 0 to n-1, on up to jobs goroutines (at least one). The first
// error cancels the context of the running calls and skips the remaining ones. Parallel returns
// that error, or the context's cause if ctx ended first. A panic with a protocols.ContractError,
// which reports a misuse of the node API, counts as an error.
func Parallel(ctx context.Context, jobs int, n uint64, work func(ctx context.Context, i uint64) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Uint64
	var workers sync.WaitGroup
	for range max(1, jobs) {
		workers.Go(func() {
			defer func() {
				switch r := recover(); {
				case AsContractError(r) != nil:
					cancel(AsContractError(r))
				case r != nil:
					panic(r)
				}
			}()
			for i := next.Add(1) - 1; i < n && ctx.Err() == nil; i = next.Add(1) - 1 {
				if err := work(ctx, i); err != nil {
					cancel(err)
				}
			}
		})
	}
	workers.Wait()
	return context.Cause(ctx)
}
