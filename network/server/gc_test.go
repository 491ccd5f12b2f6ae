package server

import (
	"runtime"
	"runtime/debug"
	"testing"
)

// The GC percentage is small while the live heap is large, and grows again when the heap shrinks.
func TestGCPercentFollowsLiveHeap(t *testing.T) {
	t.Setenv("GOGC", "")
	before := debug.SetGCPercent(100)
	defer debug.SetGCPercent(before)
	ballast := make([]byte, 256<<20)
	runtime.GC()
	if percent := targetGCPercent(); percent != minGCPercent {
		t.Errorf("with %d MiB alive the percentage is %d", len(ballast)>>20, percent)
	}
	runtime.KeepAlive(ballast)
	ballast = nil
	runtime.GC()
	if percent := targetGCPercent(); percent <= minGCPercent || percent > maxGCPercent {
		t.Errorf("with little alive the percentage is %d", percent)
	}
	called := make(chan bool, 1)
	afterEachGC(func() {
		select {
		case called <- true:
		default:
		}
	})
	<-called // The first call is immediate.
	for range 3 {
		runtime.GC()
		<-called
	}
}
