package metric_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/internal/metric"
)

// Callers that arrive during a computation share the next one.
func TestCoalescer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c metric.Coalescer[int64]
		var computations atomic.Int64
		finish, results := make(chan struct{}), make(chan int64)
		call := func() {
			results <- c.Get(func() int64 {
				<-finish
				return computations.Add(1)
			})
		}
		go call()
		synctest.Wait()
		for range 100 {
			go call()
		}
		synctest.Wait()
		close(finish)
		counts := map[int64]int{}
		for range 101 {
			counts[<-results]++
		}
		if counts[1] != 1 || counts[2] != 100 {
			t.Errorf("the callers by computation are %v, want 1 and 100", counts)
		}
	})
}

func TestCoalescerRunsOneFreshComputationAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c metric.Coalescer[time.Time]
		var running atomic.Int64
		var callers sync.WaitGroup
		for range 20 {
			callers.Go(func() {
				called := time.Now()
				began := c.Get(func() time.Time {
					if running.Add(1) > 1 {
						t.Error("two computations overlap")
					}
					defer running.Add(-1)
					defer virtualtime.Sleep(time.Second)
					return time.Now()
				})
				if began.Before(called) {
					t.Errorf("a result is %v older than its call", called.Sub(began))
				}
			})
			virtualtime.Sleep(300 * time.Millisecond)
		}
		callers.Wait()
	})
}
