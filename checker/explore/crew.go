package explore

import (
	"runtime"
	"sync/atomic"

	"quorumlab/checker/explore/intern"
)

// crew holds the goroutines that work for a search, besides the caller. Between two pieces
// of work, a matter of microseconds, they wait without sleeping, since waking up takes
// longer. The zero value has no workers.
type crew struct {
	helpers []*helper

	number func(worker, job int) // the work of a turn: job by job
	jobs   int
	shares []share // of each worker
	turn   atomic.Uint64
	busy   atomic.Int64 // helpers that have not finished the turn
	owner  sleeper
}

// share counts how many of a worker's own jobs have been started. Its own jobs are
// adjacent, and the same in every round with that many jobs, so that their data stays in
// its core's cache.
type share struct {
	begun atomic.Int64
	_     intern.CacheLinePad
}

// helper is one of the goroutines.
type helper struct{ sleeper }

// sleeper waits for something: awake for a while, then asleep.
type sleeper struct {
	asleep atomic.Bool
	wake   chan struct{}
	_      [64]byte // no two in one cache line
}

// patience is how often a sleeper yields before it goes to sleep; attention is how often it
// polls in between.
const (
	patience  = 200
	attention = 100
)

// await blocks until come is true. Whoever makes it true then calls rouse.
func (s *sleeper) await(come func() bool) {
	for range patience {
		for range attention {
			if come() {
				return
			}
		}
		runtime.Gosched()
	}
	for !come() {
		s.asleep.Store(true)
		if come() && s.asleep.CompareAndSwap(true, false) {
			return
		}
		<-s.wake
	}
}

func (s *sleeper) rouse() {
	if s.asleep.CompareAndSwap(true, false) {
		s.wake <- struct{}{}
	}
}

// hire starts the helpers.
func (c *crew) hire(helpers int) {
	c.owner.wake = make(chan struct{}, 1)
	c.shares = make([]share, 1+helpers)
	for i := range helpers {
		h := &helper{sleeper{wake: make(chan struct{}, 1)}}
		c.helpers = append(c.helpers, h)
		go func() {
			for turn := uint64(1); ; turn++ {
				h.await(func() bool { return c.turn.Load() >= turn })
				if c.number == nil {
					return
				}
				c.work(1 + i)
				if c.busy.Add(-1) == 0 {
					c.owner.rouse()
				}
			}
		}()
	}
}

// work does jobs until none is left: the worker's own first, then those of slower workers.
func (c *crew) work(worker int) {
	for i := range c.shares {
		whose := (worker + i) % len(c.shares)
		from, to := whose*c.jobs/len(c.shares), (whose+1)*c.jobs/len(c.shares)
		for {
			job := from + int(c.shares[whose].begun.Add(1)) - 1
			if job >= to {
				break
			}
			c.number(worker, job)
		}
	}
}

// do spreads the jobs over all workers, in any order, and returns when they are done.
func (c *crew) do(jobs int, number func(worker, job int)) {
	c.number, c.jobs = number, jobs
	for i := range c.shares {
		c.shares[i].begun.Store(0)
	}
	c.busy.Store(int64(len(c.helpers)))
	c.start()
	c.work(0)
	c.owner.await(func() bool { return c.busy.Load() == 0 })
}

func (c *crew) start() {
	c.turn.Add(1)
	for _, h := range c.helpers {
		h.rouse()
	}
}

// dismiss ends the helpers.
func (c *crew) dismiss() {
	c.number = nil
	c.start()
	c.helpers = nil
}
