package load

import (
	"cmp"
	"context"
	"errors"
	"math"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/network/tcp"
)

// Options is what to ask, and how.
type Options struct {
	// Clients is how many requests can be under way at once.
	Clients int
	// Rate is the total number of requests due per second; 0 is a closed loop.
	Rate float64
	// Warmup is not measured, Duration is.
	Warmup, Duration time.Duration
	// Requests ends the run after so many, if it is not 0.
	Requests uint64
	// Processes are those of the service, if they run on this machine.
	Processes []int
	// Do carries out request number n (from 0, across all clients) as the given client.
	Do func(ctx context.Context, client int, n uint64) error
}

// Result is what was measured.
type Result struct {
	// Done is how many were answered in time, Failed how many were not.
	Done, Failed uint64
	Elapsed      time.Duration
	// FirstError is the error of the first failed request, nil if none.
	FirstError error
	// Latencies are the latencies of the answered requests, sorted.
	Latencies []time.Duration
	// Late is how many requests, in an open loop, were due and not yet sent when
	// the time was up.
	Late uint64
	// Service and Own are the processor time of the service's processes and of this
	// one, while it was measured; 0 if it is not known. Resident is the memory of
	// the largest of the service's processes afterwards, in bytes.
	Service, Own time.Duration
	Resident     int64
}

// Each returns the given processor time per request.
func (r *Result) Each(processor time.Duration) time.Duration {
	return processor / time.Duration(max(r.Done+r.Failed, 1))
}

// PerSecond returns how many were done in a second.
func (r *Result) PerSecond() float64 { return float64(r.Done) / r.Elapsed.Seconds() }

// Percentile returns the latency that the given percentage of requests did not exceed; 0 if
// there were none.
func (r *Result) Percentile(percent float64) time.Duration {
	n := len(r.Latencies)
	if n == 0 {
		return 0
	}
	// The smallest that is not below the wanted share.
	at := int(float64(n)*percent/100 + 0.999999)
	return r.Latencies[min(max(at, 1), n)-1]
}

// run is one run under way.
type run struct {
	Options
	begin, measured, end time.Time
	next                 atomic.Uint64

	mu    sync.Mutex
	total Result
	last  time.Time // when the last request that counts ended
}

// Run puts the load on. The context's end ends it early; what was measured until
// then is returned.
func Run(ctx context.Context, options Options) *Result {
	r := &run{Options: options, begin: time.Now()}
	r.measured = r.begin.Add(options.Warmup)
	r.last, r.end = r.measured, r.measured.Add(options.Duration)
	ctx, stop := context.WithDeadline(ctx, r.end)
	defer stop()
	var all sync.WaitGroup
	for client := range options.Clients {
		all.Go(func() { r.work(ctx, client) })
	}
	var service, own time.Duration
	if tcp.Rest(ctx, options.Warmup) {
		service, own = Processor(r.Processes...), Processor(os.Getpid())
	}
	all.Wait()
	total := &r.total
	if own > 0 {
		total.Service, total.Own = Processor(r.Processes...)-service, Processor(os.Getpid())-own
	}
	total.Resident = Resident(r.Processes...)
	slices.Sort(total.Latencies)
	total.Done, total.Elapsed, total.Late = uint64(len(total.Latencies)), max(r.last.Sub(r.measured), time.Nanosecond), r.late()
	return total
}

// overdue is the age from which a request counts as failed if the time is up before it is answered.
// Otherwise a standstill that lasts until the end would not show.
const overdue = time.Second

var errOverdue = errors.New("no answer when the time was up")

// work is what one client does.
func (r *run) work(ctx context.Context, client int) {
	for {
		n := r.next.Add(1) - 1
		if r.Requests > 0 && n >= r.Requests {
			return
		}
		due, ok := r.due(ctx, n)
		if !ok {
			return
		}
		err := r.Do(ctx, client, n)
		now := time.Now()
		switch {
		case !now.Before(r.end) && now.Sub(due) > overdue:
			r.count(due, r.end, errOverdue)
			return
		case now.After(r.end) || ctx.Err() != nil: // nobody waits for it any more
			return
		case !now.Before(r.measured):
			r.count(due, now, err)
		}
	}
}

// count adds a request that has ended to the result.
func (r *run) count(due, ended time.Time, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		r.total.Failed++
		r.total.FirstError = cmp.Or(r.total.FirstError, err)
	} else {
		r.total.Latencies = append(r.total.Latencies, ended.Sub(due))
	}
	if ended.After(r.last) {
		r.last = ended
	}
}

// due waits until request n is due, and returns when that was. In a closed loop it
// is at once.
func (r *run) due(ctx context.Context, n uint64) (time.Time, bool) {
	now := time.Now()
	if r.Rate == 0 {
		return now, now.Before(r.end) && ctx.Err() == nil
	}
	due := r.begin.Add(time.Duration(float64(n) / r.Rate * float64(time.Second)))
	return due, due.Before(r.end) && (!due.After(now) || tcp.Rest(ctx, due.Sub(now))) && ctx.Err() == nil
}

// late returns how many requests were due, and not yet sent, when the run ended.
func (r *run) late() uint64 {
	ended := r.last
	if time.Now().After(r.end) {
		ended = r.end
	}
	wanted := min(uint64(ended.Sub(r.begin).Seconds()*r.Rate), cmp.Or(r.Requests, math.MaxUint64))
	return wanted - min(wanted, r.next.Load())
}
