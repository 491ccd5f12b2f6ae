package bufferpool

import "testing"

// A buffer comes back empty, and only once. The race detector makes a pool drop some, so the test repeats.
func TestBuffersAreReused(t *testing.T) {
	var pool Pool
	reused := 0
	for range 100 {
		pool.Put(nil)
		pool.Put(make([]byte, 5, 10))
		if buffer := pool.Get(); len(buffer) == 0 && cap(buffer) == 10 {
			reused++
		}
	}
	for pool.Get() != nil {
		if reused++; reused > 100 {
			t.Fatal("the pool returns more buffers than it was given")
		}
	}
	if reused < 25 {
		t.Errorf("%d of 100 buffers were reused", reused)
	}
}

func TestHugeBuffersAreNotKept(t *testing.T) {
	var pool Pool
	huge := make([]byte, maxBytes+1)
	for range 10 {
		if pool.Put(huge); pool.Get() != nil {
			t.Fatal("the pool has kept a buffer above its limit")
		}
	}
}
