package clustercmd

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// This file bounds the memory of a serving node: most of its heap is stored data, which
// percentage-based collection would double. So the collector gets fixed headroom above the
// live heap instead: a small heap is collected less often than by default, and a large one
// does not grow by half before it is collected.

const (
	// collectRoomBytes is how much is allocated between two collections, as long as that
	// lies between the two percentages of the live heap.
	collectRoomBytes    = 8 << 20
	collectPercentLeast = 12
	collectPercentMost  = 400
)

// paceCollector makes the collector keep to that headroom from now on. An explicit GOGC
// takes precedence.
func paceCollector() {
	if os.Getenv("GOGC") != "" {
		return
	}
	percent := 0
	afterCollections(func() {
		if wanted := collectPercent(); wanted != percent {
			percent = wanted
			debug.SetGCPercent(percent)
		}
	})
}

// collectPercent returns the percentage equal to the headroom now.
func collectPercent() int {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/globals:bytes"}, {Name: "/gc/scan/stack:bytes"},
	}
	metrics.Read(samples)
	alive := uint64(1)
	for _, sample := range samples {
		if sample.Value.Kind() == metrics.KindUint64 {
			alive += sample.Value.Uint64()
		}
	}
	return int(min(max(collectRoomBytes*100/alive, collectPercentLeast), collectPercentMost))
}

// afterCollections calls a function now and soon after each collection.
func afterCollections(then func()) {
	type canary struct{ once *byte }
	var sing func(*canary)
	sing = func(c *canary) {
		then()
		runtime.SetFinalizer(c, sing)
	}
	sing(&canary{new(byte)})
}
