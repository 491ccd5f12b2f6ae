package server

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// Most of a node's heap is stored data, which Go's default GOGC=100 would double. So the garbage
// collector gets a fixed headroom above the live heap instead: a small heap is collected less often
// than by default, and a large heap grows only a little between collections.
const (
	// gcHeadroomBytes is how much the node allocates between two garbage collections.
	gcHeadroomBytes = 8 << 20
	// minGCPercent is the least that the heap may grow between two garbage collections, as a
	// percentage of the live heap.
	minGCPercent = 12
	// maxGCPercent is the most that the heap may grow between two garbage collections, as a
	// percentage of the live heap.
	maxGCPercent = 400
)

// tuneGC adjusts the GC percentage after every garbage collection, so that the heap grows by
// gcHeadroomBytes before the next one. It does nothing if the environment sets GOGC.
func tuneGC() {
	if os.Getenv("GOGC") != "" {
		return
	}
	percent := 0
	afterEachGC(func() {
		if target := targetGCPercent(); target != percent {
			percent = target
			debug.SetGCPercent(percent)
		}
	})
}

// targetGCPercent returns gcHeadroomBytes as a percentage of the current live heap, clamped to the
// range from minGCPercent to maxGCPercent.
func targetGCPercent() int {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/globals:bytes"}, {Name: "/gc/scan/stack:bytes"},
	}
	metrics.Read(samples)
	liveBytes := uint64(1)
	for _, sample := range samples {
		if sample.Value.Kind() == metrics.KindUint64 {
			liveBytes += sample.Value.Uint64()
		}
	}
	return int(min(max(gcHeadroomBytes*100/liveBytes, minGCPercent), maxGCPercent))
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
