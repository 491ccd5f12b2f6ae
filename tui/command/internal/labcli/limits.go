package labcli

import (
	"context"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// Limits bounds the time and memory of a piece of work. A field that is 0 sets no limit.
type Limits struct {
	// Timeout is the longest time that the work may take.
	Timeout time.Duration
	// MemoryMax is the most memory that the process may use meanwhile, in bytes.
	MemoryMax uint64
}

// LimitError is the cause with which [RunWithLimits] cancels a context. It is the name of the flag
// that sets the limit.
type LimitError string

// The limits that can be reached.
const (
	// TimeLimit means that Limits.Timeout has passed.
	TimeLimit LimitError = "timeout"
	// MemoryLimit means that the work needs more than Limits.MemoryMax.
	MemoryLimit LimitError = "memory"
)

// Error returns the flag that sets the limit.
func (e LimitError) Error() string { return "--" + string(e) }

const (
	// limitedGCPercent is the GOGC setting for work with limits. The program's own setting suits
	// simulations, which keep little; it would let a large history take many times its size.
	limitedGCPercent = 50
	// watchInterval is the time between two measurements of the memory in use.
	watchInterval = 20 * time.Millisecond
	// stopTimeout is how long cancelled work may take to return what it has found.
	stopTimeout = 3 * time.Second
)

// RunWithLimits calls work in another goroutine, with a context that is cancelled when a limit is
// reached, and calls tick regularly meanwhile. It returns the result of work, and the cause of the
// cancellation or nil. If work does not return soon after that, the result is the zero value.
func RunWithLimits[T any](ctx context.Context, limits Limits, tick func(), work func(context.Context) T) (T, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if limits.Timeout > 0 {
		var stop context.CancelFunc
		ctx, stop = context.WithTimeoutCause(ctx, limits.Timeout, TimeLimit)
		defer stop()
	}
	if limits.MemoryMax > 0 && os.Getenv("GOMEMLIMIT") == "" {
		// With this soft limit, garbage alone does not reach the hard one.
		defer debug.SetMemoryLimit(debug.SetMemoryLimit(int64(min(limits.MemoryMax/10*9, math.MaxInt64))))
	}
	if os.Getenv("GOGC") == "" {
		defer debug.SetGCPercent(debug.SetGCPercent(limitedGCPercent))
	}
	if exceedsMemory(limits.MemoryMax) {
		if debug.FreeOSMemory(); exceedsMemory(limits.MemoryMax) { // Earlier work may have left garbage.
			cancel(MemoryLimit)
		}
	}
	results := make(chan T, 1)
	go func() { results <- work(ctx) }()
	ticker := time.NewTicker(watchInterval)
	defer ticker.Stop()
	var abandon <-chan time.Time
	for cancelled := ctx.Done(); ; {
		select {
		case result := <-results:
			return result, context.Cause(ctx)
		case <-cancelled:
			cancelled, abandon = nil, time.After(stopTimeout)
		case <-abandon:
			var none T
			return none, context.Cause(ctx)
		case <-ticker.C:
			if tick(); exceedsMemory(limits.MemoryMax) {
				cancel(MemoryLimit)
			}
		}
	}
}

// exceedsMemory reports whether the process uses more than limit bytes, or has so much live data
// that it could stay below that only by collecting garbage all the time. A limit of 0 means none.
func exceedsMemory(limit uint64) bool {
	samples := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
		{Name: "/gc/heap/live:bytes"},
	}
	metrics.Read(samples)
	used := samples[0].Value.Uint64() - samples[1].Value.Uint64() - samples[2].Value.Uint64()
	return limit > 0 && (used > limit || samples[3].Value.Uint64() > limit/10*8)
}
