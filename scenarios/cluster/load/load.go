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

// Options describe the load to generate.
type Options struct {
	// Clients is how many requests can be in flight at once.
	Clients int
	// Rate is the total number of requests that are due per second, whether or not earlier ones
	// were answered (an open loop). If it is 0, each client sends its next request when the last is
	// answered (a closed loop).
	Rate float64
	// Warmup is how long the load runs before the measurement begins.
	Warmup time.Duration
	// Duration is how long the measurement lasts.
	Duration time.Duration
	// Requests, if not 0, ends the load test after that number of requests.
	Requests uint64
	// Processes holds the process IDs of the servers under test, if they run on this machine. Their
	// processor time and memory are measured.
	Processes []int
	// Do sends one request and waits for its answer. client is the index of the concurrent client
	// that sends it, and n is the request's number, counted from 0 across all clients.
	Do func(ctx context.Context, client int, n uint64) error
}

// Result holds the measurements of a load test.
type Result struct {
	// Done is the number of requests that succeeded during the measurement.
	Done uint64
	// Failed is the number of requests that returned an error, or that had been waiting too long
	// for an answer when the load test ended.
	Failed uint64
	// Elapsed is the time from the start of the measurement to the end of the last counted request.
	Elapsed time.Duration
	// FirstError is the error of the first failed request, nil if none.
	FirstError error
	// Latencies are the latencies of the answered requests, sorted.
	Latencies []time.Duration
	// Late is how many requests were due but not yet sent when the load test ended. It applies only
	// to a test with a fixed request rate.
	Late uint64
	// ServiceCPU is the processor time that the servers under test used during the measurement, or
	// 0 if that is unknown.
	ServiceCPU time.Duration
	// GeneratorCPU is the processor time that this process used during the measurement, or 0 if
	// that is unknown.
	GeneratorCPU time.Duration
	// Resident is the resident memory of the largest server process after the load test, in bytes.
	Resident int64
}

// PerRequest divides cpuTime by the number of requests that succeeded or failed during the
// measurement.
func (r *Result) PerRequest(cpuTime time.Duration) time.Duration {
	return cpuTime / time.Duration(max(r.Done+r.Failed, 1))
}

// PerSecond returns the throughput of a load test: the number of successful requests per second.
func (r *Result) PerSecond() float64 { return float64(r.Done) / r.Elapsed.Seconds() }

// Percentile returns the latency that the given percentage of requests did not exceed; 0 if
// there were none.
func (r *Result) Percentile(percent float64) time.Duration {
	n := len(r.Latencies)
	if n == 0 {
		return 0
	}
	// This is the nearest-rank method.
	at := int(float64(n)*percent/100 + 0.999999)
	return r.Latencies[min(max(at, 1), n)-1]
}

// run is the state of one load test while it is in progress.
type run struct {
	Options
	// begin is when the load starts, measured is when the warmup ends, and end is when the load
	// stops.
	begin, measured, end time.Time
	// next is the number of the next request, counted from 0 across all clients.
	next atomic.Uint64

	mu    sync.Mutex
	total Result
	// lastEnd is when the last counted request ended.
	lastEnd time.Time
}

// Run generates the load and returns its measurements. If ctx is canceled, it returns what was
// measured until then.
func Run(ctx context.Context, options Options) *Result {
	r := &run{Options: options, begin: time.Now()}
	r.measured = r.begin.Add(options.Warmup)
	r.lastEnd, r.end = r.measured, r.measured.Add(options.Duration)
	ctx, stop := context.WithDeadline(ctx, r.end)
	defer stop()
	var all sync.WaitGroup
	for client := range options.Clients {
		all.Go(func() { r.runClient(ctx, client) })
	}
	var service, own time.Duration
	if tcp.Sleep(ctx, options.Warmup) {
		service, own = CPUTime(r.Processes...), CPUTime(os.Getpid())
	}
	all.Wait()
	total := &r.total
	if own > 0 {
		total.ServiceCPU, total.GeneratorCPU = CPUTime(r.Processes...)-service, CPUTime(os.Getpid())-own
	}
	total.Resident = MaxResident(r.Processes...)
	slices.Sort(total.Latencies)
	total.Done, total.Elapsed, total.Late = uint64(len(total.Latencies)), max(r.lastEnd.Sub(r.measured), time.Nanosecond), r.countLate()
	return total
}

// overdueAfter is the age above which a request that is unanswered at the end counts as failed.
// Otherwise a stall that lasts until the end would not show in the result.
const overdueAfter = time.Second

// errOverdue is the error of a request that had been waiting too long for an answer when the load
// test ended.
var errOverdue = errors.New("no answer when the time was up")

// runClient sends the requests of one client, one after the other, until the run ends.
func (r *run) runClient(ctx context.Context, client int) {
	for {
		n := r.next.Add(1) - 1
		if r.Requests > 0 && n >= r.Requests {
			return
		}
		due, ok := r.awaitDue(ctx, n)
		if !ok {
			return
		}
		err := r.Do(ctx, client, n)
		now := time.Now()
		switch {
		case !now.Before(r.end) && now.Sub(due) > overdueAfter:
			r.record(due, r.end, errOverdue)
			return
		case now.After(r.end) || ctx.Err() != nil: // The request ended after the measurement.
			return
		case !now.Before(r.measured):
			r.record(due, now, err)
		}
	}
}

// record adds one request to the measurements of the load test. The request was to be sent at
// dueAt, and ended at endedAt with the error err.
func (r *run) record(dueAt, endedAt time.Time, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		r.total.Failed++
		r.total.FirstError = cmp.Or(r.total.FirstError, err)
	} else {
		r.total.Latencies = append(r.total.Latencies, endedAt.Sub(dueAt))
	}
	if endedAt.After(r.lastEnd) {
		r.lastEnd = endedAt
	}
}

// awaitDue waits until the request with the number n is due to be sent, and returns its scheduled
// time. Without a fixed request rate, every request is due at once. It reports false if the load
// test ends first.
func (r *run) awaitDue(ctx context.Context, n uint64) (time.Time, bool) {
	now := time.Now()
	if r.Rate == 0 {
		return now, now.Before(r.end) && ctx.Err() == nil
	}
	due := r.begin.Add(time.Duration(float64(n) / r.Rate * float64(time.Second)))
	return due, due.Before(r.end) && (!due.After(now) || tcp.Sleep(ctx, due.Sub(now))) && ctx.Err() == nil
}

// countLate returns how many requests of a fixed-rate load test were due, but not yet sent, when
// the test ended.
func (r *run) countLate() uint64 {
	ended := r.lastEnd
	if time.Now().After(r.end) {
		ended = r.end
	}
	wanted := min(uint64(ended.Sub(r.begin).Seconds()*r.Rate), cmp.Or(r.Requests, math.MaxUint64))
	return wanted - min(wanted, r.next.Load())
}
