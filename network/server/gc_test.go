package server

import (
	"runtime"
	"runtime/debug"
	"testing"
	"time"
)

// The GC percentage is small while the live heap is large, and grows again when the heap shrinks.
func TestGCPercentFollowsLiveHeap(t *testing.T) {
	t.Setenv("GOGC", "")
	before := debug.SetGCPercent(100)
	defer debug.SetGCPercent(before)
	ballast := make([]byte, 256<<20)
	runtime.GC()
	if percent := targetGCPercent(minGCHeadroomBytes); percent != minGCPercent {
		t.Errorf("with %d MiB alive the percentage is %d", len(ballast)>>20, percent)
	}
	runtime.KeepAlive(ballast)
	ballast = nil
	runtime.GC()
	if percent := targetGCPercent(minGCHeadroomBytes); percent <= minGCPercent || percent > 400 {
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

// The headroom grows while collections are frequent, and shrinks at once when they are rare.
func TestGCHeadroomFollowsAllocationRate(t *testing.T) {
	for _, c := range []struct {
		previousMiB, wantMiB uint64
		lasted               time.Duration
	}{
		{previousMiB: 8, lasted: 0, wantMiB: 16},
		{previousMiB: 16, lasted: 400 * time.Millisecond, wantMiB: 20},
		{previousMiB: 64, lasted: time.Millisecond, wantMiB: 64},
		{previousMiB: 64, lasted: 2 * time.Second, wantMiB: 16},
		{previousMiB: 64, lasted: time.Since(time.Time{}), wantMiB: 8},
	} {
		if got := nextGCHeadroom(c.previousMiB<<20, c.lasted, maxGCHeadroomBytes); got != c.wantMiB<<20 {
			t.Errorf("%d MiB lasted %v, and are followed by %d bytes, want %d MiB", c.previousMiB, c.lasted, got, c.wantMiB)
		}
	}
}

// However frequent the collections are, only large objects or many goroutines raise the headroom.
func TestGCHeadroomIsLimited(t *testing.T) {
	for _, c := range []struct {
		meanObjectBytes, wantMiB uint64
		goroutines               int
	}{
		{meanObjectBytes: 100, goroutines: 50, wantMiB: 8},
		{meanObjectBytes: 100, goroutines: 1024, wantMiB: 24},
		{meanObjectBytes: 100, goroutines: 100_000, wantMiB: 64},
		{meanObjectBytes: largeObjectBytes, goroutines: 50, wantMiB: 64},
	} {
		if got := nextGCHeadroom(maxGCHeadroomBytes, time.Millisecond, gcHeadroomLimit(c.meanObjectBytes, c.goroutines)); got>>20 != c.wantMiB {
			t.Errorf("%+v: the headroom is %d MiB", c, got>>20)
		}
	}
}
