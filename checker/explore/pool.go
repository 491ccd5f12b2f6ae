package explore

import (
	"runtime"
	"sync/atomic"

	"quorumlab/checker/explore/intern"
)

// workerPool runs sets of jobs on the calling goroutine and on helper goroutines. One set, called a
// phase, follows another within microseconds, so the helpers spin in between: waking a goroutine
// takes longer. The zero value has no helpers.
type workerPool struct {
	helpers []*waiter

	// runJob runs one job of the current phase. It is nil when the helpers must exit.
	runJob func(worker, job int)
	jobs   int
	// shares counts, for each goroutine of the pool, how many of the jobs assigned to it have been
	// started.
	shares []jobRange
	// phase counts the phases that have been started.
	phase atomic.Uint64
	// busy is the number of helpers that have not finished the current phase.
	busy   atomic.Int64
	caller waiter
}

// jobRange belongs to one goroutine of the model checker's worker pool. Each worker is assigned a
// range of consecutively numbered jobs, and jobRange counts how many of them have been started.
// Whenever the pool runs the same number of jobs, a worker is assigned the same ones, so that their
// data stays in its core's cache.
type jobRange struct {
	started atomic.Int64
	_       intern.CacheLinePad
}

// waiter lets one goroutine wait for a condition. It spins for a while, and then blocks.
type waiter struct {
	asleep atomic.Bool
	wake   chan struct{}
	_      [64]byte // The padding keeps two waiters out of one cache line.
}

// These constants say how long a waiting goroutine spins. It yields the processor spinYields times
// before it blocks, and polls its condition pollsPerYield times before each yield.
const (
	spinYields    = 200
	pollsPerYield = 100
)

// await blocks until isReady returns true. The goroutine that makes the condition true must then
// call notify.
func (s *waiter) await(isReady func() bool) {
	for range spinYields {
		for range pollsPerYield {
			if isReady() {
				return
			}
		}
		runtime.Gosched()
	}
	for !isReady() {
		s.asleep.Store(true)
		if isReady() && s.asleep.CompareAndSwap(true, false) {
			return
		}
		<-s.wake
	}
}

// notify wakes the waiting goroutine if it is blocked.
func (s *waiter) notify() {
	if s.asleep.CompareAndSwap(true, false) {
		s.wake <- struct{}{}
	}
}

// startHelpers starts the given number of goroutines that help the calling goroutine to run the
// pool's jobs.
func (c *workerPool) startHelpers(helpers int) {
	c.caller.wake = make(chan struct{}, 1)
	c.shares = make([]jobRange, 1+helpers)
	for i := range helpers {
		h := &waiter{wake: make(chan struct{}, 1)}
		c.helpers = append(c.helpers, h)
		go c.help(h, 1+i)
	}
}

// help is the goroutine of a helper, which is the worker with the given index.
func (c *workerPool) help(h *waiter, worker int) {
	isStopped := false
	defer func() {
		if !isStopped { // After runtime.Goexit, the caller would wait for this worker forever.
			panic("explore: the model has ended a worker's goroutine")
		}
	}()
	for phase := uint64(1); ; phase++ {
		h.await(func() bool { return c.phase.Load() >= phase })
		if isStopped = c.runJob == nil; isStopped {
			return
		}
		c.work(worker)
		if c.busy.Add(-1) == 0 {
			c.caller.notify()
		}
	}
}

// work is the loop of one of the model checker's parallel workers, whose index is `worker`. It runs
// the jobs assigned to that worker, and then steals jobs from slower workers until none is left.
func (c *workerPool) work(worker int) {
	for i := range c.shares {
		owner := (worker + i) % len(c.shares)
		from, to := owner*c.jobs/len(c.shares), (owner+1)*c.jobs/len(c.shares)
		for {
			job := from + int(c.shares[owner].started.Add(1)) - 1
			if job >= to {
				break
			}
			c.runJob(worker, job)
		}
	}
}

// run calls runJob for each job number from 0 to jobCount-1, spread over all workers in any order,
// and returns when all calls have returned.
func (c *workerPool) run(jobCount int, runJob func(worker, job int)) {
	c.runJob, c.jobs = runJob, jobCount
	for i := range c.shares {
		c.shares[i].started.Store(0)
	}
	c.busy.Store(int64(len(c.helpers)))
	c.startPhase()
	c.work(0)
	c.caller.await(func() bool { return c.busy.Load() == 0 })
}

// startPhase tells the helper goroutines that a new set of jobs is ready, and wakes those that are
// blocked.
func (c *workerPool) startPhase() {
	c.phase.Add(1)
	for _, h := range c.helpers {
		h.notify()
	}
}

// stop makes the pool's background goroutines exit.
func (c *workerPool) stop() {
	c.runJob = nil
	c.startPhase()
	c.helpers = nil
}
