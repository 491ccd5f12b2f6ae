package zkport

import (
	"hash/maphash"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
)

// Callers that arrive during a computation share the next one.
func TestCoalescer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c coalescer[int64]
		var computations atomic.Int64
		finish, results := make(chan struct{}), make(chan int64)
		call := func() {
			results <- c.get(func() int64 {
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

func TestSharedBodyLastsUntilItsLastRelease(t *testing.T) {
	s := sharedBodies{budget: &budget{limit: 100}, seed: maphash.MakeSeed(), byHash: map[uint64]*sharedBody{}}
	content := []byte("abc")
	first, second := s.acquire(content), s.acquire(content)
	clear(content)
	if s.release(first); first != second || string(second.bytes) != "abc" || s.budget.used.Load() != 3 || len(s.byHash) != 1 {
		t.Errorf("the second writer has %+v, and %d bytes are counted", second, s.budget.used.Load())
	}
	second.bytes = []byte("xyz") // Now the hashes of different contents collide.
	third := s.acquire([]byte("abc"))
	if s.release(second); string(third.bytes) != "abc" || s.byHash[third.hash] != third {
		t.Errorf("after a collision, the writer has %+v of %v", third, s.byHash)
	}
}

func TestCoalescerRunsOneFreshComputationAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c coalescer[time.Time]
		var running atomic.Int64
		var callers sync.WaitGroup
		for range 20 {
			callers.Go(func() {
				called := time.Now()
				began := c.get(func() time.Time {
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
