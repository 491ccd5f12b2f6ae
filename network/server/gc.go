package server

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// Most of a node's heap is stored data, which Go's default GOGC=100 would double. So the garbage
// collector gets a bounded headroom above the live heap instead: a small heap is collected less often
// than by default, and a large heap grows only a little between collections.
const (
	// minGCHeadroomBytes is how much a node normally allocates between two garbage collections.
	minGCHeadroomBytes = 8 << 20
	// maxGCHeadroomBytes is how much a node allocates between two garbage collections while it gets
	// many large values, or has thousands of clients.
	maxGCHeadroomBytes = 64 << 20
	// gcInterval is the time between two garbage collections at which the headroom is aimed. Even the
	// collection of an empty tree takes milliseconds, and large values use up 8 MiB just as quickly.
	gcInterval = 500 * time.Millisecond
	// largeObjectBytes is the mean size of allocations from which the headroom may grow freely. With
	// small values it stays low, which keeps the resident memory close to the size of the data.
	largeObjectBytes = 512
	// goroutineHeadroomBytes is how much headroom there may be for each goroutine, whatever the size of the
	// values. Every collection scans all stacks, and each client's connection has two.
	goroutineHeadroomBytes = 24 << 10
	// minGCPercent is the least that the heap may grow between two garbage collections, as a
	// percentage of the live heap.
	minGCPercent = 12
	// minLiveBytes is the least live heap from which the percentage is computed, because Go also
	// scales its minimum size of the heap by the percentage.
	minLiveBytes = 2 << 20
)

// tuneGC adjusts the GC percentage after every garbage collection, so that the heap grows by the
// headroom before the next one. It does nothing if the environment sets GOGC.
func tuneGC() {
	if os.Getenv("GOGC") != "" {
		return
	}
	percent, headroom, last := 0, uint64(minGCHeadroomBytes), time.Time{}
	var bytesBefore, objectsBefore uint64
	afterEachGC(func() {
		bytes, objects := countAllocations()
		meanBytes := (bytes - bytesBefore) / max(1, objects-objectsBefore)
		headroom = nextGCHeadroom(headroom, time.Since(last), gcHeadroomLimit(meanBytes, runtime.NumGoroutine()))
		last, bytesBefore, objectsBefore = time.Now(), bytes, objects
		if target := targetGCPercent(headroom); target != percent {
			percent = target
			debug.SetGCPercent(percent)
		}
	})
}

// countAllocations returns the bytes and the objects that the process has allocated so far.
func countAllocations() (bytes, objects uint64) {
	samples := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/allocs:objects"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64(), samples[1].Value.Uint64()
}

// gcHeadroomLimit returns how large the headroom may become, given the mean size of the objects that
// filled the previous one, and the number of goroutines.
func gcHeadroomLimit(meanObjectBytes uint64, goroutines int) uint64 {
	if meanObjectBytes >= largeObjectBytes {
		return maxGCHeadroomBytes
	}
	return min(max(uint64(goroutines)*goroutineHeadroomBytes, minGCHeadroomBytes), maxGCHeadroomBytes)
}

// nextGCHeadroom returns the headroom that will last for gcInterval, given how long the previous
// one has lasted, but no more than limit. It at most doubles, so that a short burst does not grow the
// heap much.
func nextGCHeadroom(previous uint64, lasted time.Duration, limit uint64) uint64 {
	wanted := previous * uint64(gcInterval) / uint64(max(lasted, gcInterval/2))
	return min(max(wanted, minGCHeadroomBytes), limit)
}

// targetGCPercent returns headroom as a percentage of the current live heap, but at least
// minGCPercent.
func targetGCPercent(headroom uint64) int {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/globals:bytes"}, {Name: "/gc/scan/stack:bytes"},
	}
	metrics.Read(samples)
	liveBytes := uint64(0)
	for _, sample := range samples {
		if sample.Value.Kind() == metrics.KindUint64 {
			liveBytes += sample.Value.Uint64()
		}
	}
	return int(max(headroom*100/max(liveBytes, minLiveBytes), minGCPercent))
}

// afterEachGC calls f now, and again soon after each garbage collection. It uses an unreachable object
// whose finalizer sets itself again.
func afterEachGC(f func()) {
	type sentinel struct{ pointer *byte } // The pointer keeps the object out of the tiny allocator.
	var finalize func(*sentinel)
	finalize = func(s *sentinel) {
		f()
		runtime.SetFinalizer(s, finalize)
	}
	finalize(&sentinel{new(byte)})
}
