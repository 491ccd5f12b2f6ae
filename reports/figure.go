package reports

import (
	"math"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
)

// Figure summarizes one quantity, such as the failover time, that was measured once in each of
// several runs. It holds the median and the quartiles.
type Figure struct {
	// Spread holds the median and the quartiles over the runs that have a value.
	measure.Spread
	// Unit is the unit of the values, such as "ms".
	Unit string `json:"unit"`
	// Missing counts the runs that have no value because the awaited event never happened.
	Missing int `json:"missing,omitempty"`
}

// newFigure summarizes one measurement over several runs by its median and quartiles. valueOf
// extracts the measurement from a run, or returns nil if the run has none. If no run has one,
// newFigure returns nil. expectedCount is the number of runs that should have a value; any
// shortfall is recorded in Figure.Missing.
func newFigure[Run any](runs []Run, unit string, expectedCount int, valueOf func(*Run) *float64) *Figure {
	var values []float64
	for i := range runs {
		if value := valueOf(&runs[i]); value != nil {
			values = append(values, *value)
		}
	}
	spread, ok := measure.SpreadOf(values)
	if !ok {
		return nil
	}
	return &Figure{Spread: spread, Unit: unit, Missing: max(0, expectedCount-spread.N)}
}

// Availability is the share of operations that succeeded in several runs.
type Availability struct {
	// Share counts the operations of all runs together.
	measure.Share
	// Percent summarizes how the percentage of successful operations varies between the individual
	// runs.
	Percent *Figure `json:"percent"`
}

// newAvailability returns the share of the requests of the given kinds, or of all, that a place has had answered in several runs.
func newAvailability(runs []*place, kinds ...history.Kind) (a Availability) {
	shares := make([]measure.Share, len(runs))
	for i, p := range runs {
		for _, s := range p.shares {
			if kinds == nil || slices.Contains(kinds, s.Kind) {
				shares[i].Add(s.Share)
			}
		}
		a.Add(shares[i])
	}
	a.Percent = newFigure(shares, "%", 0, func(s *measure.Share) *float64 { return mean(100*s.Answered, s.Total) })
	return a
}

// Latency is a distribution of latencies in milliseconds. The percentiles cover the operations of
// all runs together, and are nil if there are too few operations.
type Latency struct {
	// N is the number of operations.
	N int `json:"n"`
	// P50 is the median.
	P50 *float64 `json:"p50_ms"`
	// P99 is the 99th percentile.
	P99 *float64 `json:"p99_ms"`
	// P999 is the 99.9th percentile, which needs at least 1000 operations.
	P999 *float64 `json:"p999_ms"`
	// Median summarizes the medians of the single runs.
	Median *Figure `json:"median"`
}

// newLatency summarizes the latencies of those selected requests that a place has had served in several runs.
func newLatency(places []*place, key waitKey) Latency {
	var runs [][]int64
	for _, p := range places {
		runs = append(runs, slices.DeleteFunc(slices.Sorted(slices.Values(p.waits[key])), func(wait int64) bool { return wait == history.Never }))
	}
	all := slices.Sorted(slices.Values(slices.Concat(runs...)))
	return Latency{
		N: len(all), P50: percentileMillis(all, 500), P99: percentileMillis(all, 990), P999: percentileMillis(all, 999),
		Median: newFigure(runs, "ms", 0, func(sorted *[]int64) *float64 { return percentileMillis(*sorted, 500) }),
	}
}

// percentileMillis returns a percentile of the given durations, which are in nanoseconds and in
// ascending order. The argument `thousandths` selects it: 500 is the median. The result is in
// milliseconds, and is nil if there are too few durations.
func percentileMillis(sorted []int64, thousandths int) *float64 {
	return optionalMillis(measure.Percentile(sorted, thousandths))
}

// toMillis converts nanoseconds to milliseconds.
func toMillis(nanos int64) float64 { return float64(nanos) / 1e6 }

// optional returns a pointer to the value if ok is true, and nil otherwise.
func optional(value float64, ok bool) *float64 {
	if !ok {
		return nil
	}
	return &value
}

// optionalMillis converts nanoseconds to milliseconds if ok is true, and returns nil otherwise.
func optionalMillis(nanos int64, ok bool) *float64 { return optional(toMillis(nanos), ok) }

// mean returns sum/n, or nil if n is 0.
func mean[N int | int64](sum, n N) *float64 { return optional(float64(sum)/float64(n), n != 0) }

// sumOf returns the sum of the values that valueOf returns for the elements of a list.
func sumOf[T any, N int | int64](list []T, valueOf func(T) N) (sum N) {
	for _, element := range list {
		sum += valueOf(element)
	}
	return sum
}

// mapOf returns convert(element) for each element of a list, or nil if it has none.
func mapOf[T, U any](list []T, convert func(T) U) (converted []U) {
	converted = slices.Grow(converted, len(list))
	for _, element := range list {
		converted = append(converted, convert(element))
	}
	return converted
}

// confidenceInterval returns the 95% Wilson score interval of a probability.
func confidenceInterval(successes, trials int) (low, high float64) {
	const z = 1.96
	n, hits := float64(trials), float64(successes)
	center, radius := (hits+z*z/2)/(n+z*z), z/(n+z*z)*math.Sqrt(hits*(n-hits)/n+z*z/4)
	return max(0, center-radius), min(1, center+radius)
}
