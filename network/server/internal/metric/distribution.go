package metric

import (
	"math"
	"math/bits"
	"time"
)

const (
	// window is the period after which a Distribution begins a new histogram. Quantiles cover the
	// current histogram and the previous one. In ZooKeeper they cover ten minutes, too.
	window = 5 * time.Minute
	// precisionBits is how many bits below a value's highest one select its bucket. With 3, the
	// middle of a bucket is within 1/16 of all its values.
	precisionBits = 3
	// bucketCount is enough for every uint64.
	bucketCount = (64 - precisionBits + 1) << precisionBits
)

// A Distribution summarizes observations in constant memory. Adding one takes a few instructions, so
// it may be done for each request. The zero value is empty. The caller provides the locking.
type Distribution struct {
	count, sum, min, max uint64
	// current and previous count the observations of the last two windows, by bucket.
	current, previous [bucketCount]uint64
	// windowEnd is when current becomes previous.
	windowEnd time.Time
}

// Statistics describes the observations of a Distribution. The percentiles cover the last five to ten
// minutes, and are NaN if nothing was observed in that time.
type Statistics struct {
	// Count is the number of all observations.
	Count uint64
	// Sum is the sum of all observations.
	Sum float64
	// Min is the least of all observations, or 0 if there is none.
	Min float64
	// Max is the greatest of all observations, or 0 if there is none.
	Max float64
	// P50 is the median.
	P50 float64
	// P90 is the 90th percentile.
	P90 float64
	// P95 is the 95th percentile.
	P95 float64
	// P99 is the 99th percentile.
	P99 float64
	// P999 is the 99.9th percentile.
	P999 float64
}

// Add records a value that was observed at time now.
func (d *Distribution) Add(value uint64, now time.Time) {
	d.advance(now)
	if d.count == 0 || value < d.min {
		d.min = value
	}
	d.count, d.sum, d.max = d.count+1, d.sum+value, max(d.max, value)
	shift := max(0, bits.Len64(value)-precisionBits-1)
	d.current[shift<<precisionBits+int(value>>shift)]++
}

// AddDuration records a duration in microseconds.
func (d *Distribution) AddDuration(duration time.Duration, now time.Time) {
	d.Add(uint64(max(0, duration.Microseconds())), now)
}

// advance drops the observations that are too old for quantiles.
func (d *Distribution) advance(now time.Time) {
	if now.Before(d.windowEnd) {
		return
	}
	d.previous, d.windowEnd = d.current, d.windowEnd.Add(window)
	clear(d.current[:])
	if !now.Before(d.windowEnd) {
		clear(d.previous[:])
		d.windowEnd = now.Add(window)
	}
}

// quantile returns the value that the given fraction of the recent observations do not exceed.
func (d *Distribution) quantile(fraction float64) float64 {
	var total, seen uint64
	for i := range bucketCount {
		total += d.current[i] + d.previous[i]
	}
	for i := range bucketCount {
		if seen += d.current[i] + d.previous[i]; seen > 0 && float64(seen) >= fraction*float64(total) {
			shift := max(0, i>>precisionBits-1)
			middle := uint64(i-shift<<precisionBits)<<shift + 1<<shift/2
			return float64(min(max(middle, d.min), d.max))
		}
	}
	return math.NaN()
}

// Summary returns the distribution as a metric.
func (d *Distribution) Summary(name string, now time.Time) Metric { return d.summary(name, 1, now) }

// Milliseconds returns a distribution of durations as a metric in milliseconds, ZooKeeper's unit.
func (d *Distribution) Milliseconds(name string, now time.Time) Metric {
	return d.summary(name, 1000, now)
}

// summary returns the distribution as a metric, with all values divided by unit.
func (d *Distribution) summary(name string, unit float64, now time.Time) Metric {
	d.advance(now)
	return Metric{Name: name, Kind: Summary, Statistics: Statistics{
		Count: d.count, Sum: float64(d.sum) / unit, Min: float64(d.min) / unit, Max: float64(d.max) / unit,
		P50: d.quantile(0.5) / unit, P90: d.quantile(0.9) / unit, P95: d.quantile(0.95) / unit,
		P99: d.quantile(0.99) / unit, P999: d.quantile(0.999) / unit,
	}}
}
