package effort

import (
	"runtime/debug"
	"runtime/metrics"
	"testing"
	"time"
)

// HistorySizes returns the numbers of operations for benchmarks that show how a check scales. With
// -short, it returns only the smallest.
func HistorySizes() []int {
	if testing.Short() {
		return []int{10_000}
	}
	return []int{10_000, 100_000, 1_000_000}
}

// sampleInterval is the time between two measurements of the memory in use.
const sampleInterval = 5 * time.Millisecond

// MeasurePeakMemory starts to sample the memory that the Go runtime holds, after it has released what
// earlier benchmarks used. The result stops that, and reports the maximum as the metric peak-MB.
func MeasurePeakMemory(b *testing.B) (report func()) {
	debug.FreeOSMemory()
	stop, result := make(chan struct{}), make(chan uint64)
	go func() {
		ticker := time.NewTicker(sampleInterval)
		defer ticker.Stop()
		for peak := uint64(0); ; {
			select {
			case <-ticker.C:
				peak = max(peak, heldBytes())
			case <-stop:
				result <- max(peak, heldBytes())
				return
			}
		}
	}()
	return func() {
		close(stop)
		b.ReportMetric(float64(<-result)/1e6, "peak-MB")
	}
}

// heldBytes returns the memory that the Go runtime has mapped and not released.
func heldBytes() uint64 {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64() - samples[1].Value.Uint64()
}
