// Package metric holds the values that ZooKeeper's monitoring tools read, and names them as ZooKeeper's
// two metrics providers do. The four-letter word mntr, /commands/monitor and /metrics all show one
// list of Metric values, so they cannot disagree.
package metric

import (
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
)

// Kind is the type of a metric in Prometheus' text format.
type Kind string

// The kinds of metrics.
const (
	Gauge   Kind = "gauge"   // A gauge may rise and fall.
	Counter Kind = "counter" // A counter only rises.
	Summary Kind = "summary" // A summary describes many observations.
)

// Metric is the value of one of ZooKeeper's metrics at one instant.
type Metric struct {
	// Name is ZooKeeper's name for the metric, without the prefix "zk_".
	Name string
	// Kind says which of the next two fields holds the value.
	Kind Kind
	// Value is the value of a gauge or a counter.
	Value float64
	// Statistics is the value of a summary.
	Statistics Statistics
	// HasPercentiles is true for a summary of which ZooKeeper reports high percentiles, too.
	HasPercentiles bool
}

// NewGauge returns a gauge with the given value.
func NewGauge[N int | int64 | uint64 | float64](name string, value N) Metric {
	return Metric{Name: name, Kind: Gauge, Value: float64(value)}
}

// NewCounter returns a counter with the given value.
func NewCounter[N int64 | uint64](name string, value N) Metric {
	return Metric{Name: name, Kind: Counter, Value: float64(value)}
}

// Sample is one number of a metric. A summary has several.
type Sample struct {
	// Name is the name of the sample, which contains that of its metric.
	Name string
	// Label is "", or a label for Prometheus such as quantile="0.5".
	Label string
	// Value is NaN for a quantile without recent observations.
	Value float64
}

// DefaultSamples returns the samples that ZooKeeper's DefaultMetricsProvider makes of m.
func (m Metric) DefaultSamples() []Sample {
	if m.Kind != Summary {
		return []Sample{{Name: m.Name, Value: m.Value}}
	}
	s := &m.Statistics
	var samples []Sample
	add := func(prefix string, value float64) {
		if math.IsNaN(value) {
			value = 0
		}
		samples = append(samples, Sample{Name: prefix + "_" + m.Name, Value: value})
	}
	add("avg", math.Round(s.Sum/float64(s.Count)*1e4)/1e4)
	add("min", s.Min)
	add("max", s.Max)
	add("cnt", float64(s.Count))
	add("sum", s.Sum)
	if m.HasPercentiles {
		add("p50", s.P50)
		add("p95", s.P95)
		add("p99", s.P99)
		add("p999", s.P999)
	}
	return samples
}

// PrometheusSamples returns the samples that ZooKeeper's PrometheusMetricsProvider makes of m.
func (m Metric) PrometheusSamples() []Sample {
	if m.Kind != Summary {
		return m.DefaultSamples()
	}
	s := &m.Statistics
	samples := []Sample{{m.Name, `quantile="0.5"`, s.P50}}
	if m.HasPercentiles {
		samples = append(samples, Sample{m.Name, `quantile="0.9"`, s.P90}, Sample{m.Name, `quantile="0.99"`, s.P99})
	}
	return append(samples, Sample{m.Name + "_count", "", float64(s.Count)}, Sample{m.Name + "_sum", "", s.Sum})
}

// Series returns the sample's name with its labels, as in fsynctime{quantile="0.5"}. extraLabel is a
// further label, or "".
func (s Sample) Series(extraLabel string) string {
	if labels := strings.Trim(extraLabel+","+s.Label, ","); labels != "" {
		return s.Name + "{" + labels + "}"
	}
	return s.Name
}

// Format returns value without an exponent, because scripts that read mntr do not expect one.
func Format(value float64) string { return strconv.FormatFloat(value, 'f', -1, 64) }

// WritePrometheus writes metrics in Prometheus' text format. extraLabel, if not "", is added to each
// sample.
func WritePrometheus(w io.Writer, metrics []Metric, extraLabel string) {
	for _, m := range metrics {
		fmt.Fprintf(w, "# HELP %[1]s As in ZooKeeper.\n# TYPE %[1]s %[2]s\n", m.Name, m.Kind)
		for _, sample := range m.PrometheusSamples() {
			fmt.Fprintln(w, sample.Series(extraLabel), Format(sample.Value))
		}
	}
}
