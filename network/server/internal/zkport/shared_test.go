package zkport

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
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
