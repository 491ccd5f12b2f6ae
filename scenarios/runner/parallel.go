package runner

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"quorumlab/protocols"
)

// AsContractError takes the result of recover. It returns that value as an error if it is a
// protocols.ContractError, which means that a protocol implementation broke the rules of its
// interface. Otherwise it returns nil.
func AsContractError(recovered any) error {
	err, _ := recovered.(error)
	if violation, is := errors.AsType[protocols.ContractError](err); is {
		return violation
	}
	return nil
}

// Parallel calls do for each i from 0 to n-1, on the given number of goroutines (at least one). The
// first error cancels the context of the running calls and skips the remaining ones. Parallel
// returns that error, or the context's cause if ctx ended first. A panic with a
// protocols.ContractError counts as an error.
func Parallel(ctx context.Context, jobs int, n uint64, do func(ctx context.Context, i uint64) error) error {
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
				if err := do(ctx, i); err != nil {
					cancel(err)
				}
			}
		})
	}
	workers.Wait()
	return context.Cause(ctx)
}
