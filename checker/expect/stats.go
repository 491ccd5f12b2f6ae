package expect

// StatName names one of Maelstrom's measurements of a whole run, as a scenario writes it.
type StatName string

// These are the measurements of an external program that a scenario can bound.
const (
	// OKFraction is the share of all invoked operations that succeeded.
	OKFraction StatName = "ok-fraction"
	// MessagesPerOperation is the number of messages between servers per invoked operation.
	MessagesPerOperation StatName = "msgs-per-op"
	// MedianStableLatency is the median of the times after which all reads return an element.
	MedianStableLatency StatName = "median-latency"
	// P95StableLatency is the quantile 0.95 of those times.
	P95StableLatency StatName = "p95-latency"
	// P99StableLatency is the quantile 0.99 of those times.
	P99StableLatency StatName = "p99-latency"
	// MaxStableLatency is the longest of those times.
	MaxStableLatency StatName = "max-latency"
)

// Stat is the expected range of one of Maelstrom's measurements.
type Stat struct {
	// Name selects the measurement.
	Name StatName
	// Bound is its expected range.
	Bound Bound
}
