package metric_test

import (
	"math"
	"strings"
	"testing"
	"time"

	"quorumlab/network/server/internal/metric"
)

var start = time.Unix(1e9, 0)

func TestQuantilesAreWithinASixteenth(t *testing.T) {
	for _, scale := range []uint64{1, 37, 1 << 40} {
		var d metric.Distribution
		for i := range uint64(1000) {
			d.Add((1000-i)*scale, start)
		}
		s := d.Summary("x", start).Statistics
		for want, got := range map[float64]float64{1: s.Min, 500: s.P50, 900: s.P90, 950: s.P95, 990: s.P99, 999: s.P999, 1000: s.Max, 500_500: s.Sum} {
			if want *= float64(scale); !(math.Abs(got-want) <= want/16) {
				t.Errorf("scale %d: got %v, want %v", scale, got, want)
			}
		}
	}
}

func TestQuantilesForgetOldObservations(t *testing.T) {
	var d metric.Distribution
	d.Add(math.MaxUint64/2, start)
	d.Add(3, start.Add(6*time.Minute))
	if got := d.Summary("x", start.Add(9*time.Minute)).Statistics.P99; got < 1e18 {
		t.Errorf("after 9 minutes p99 is %v", got)
	}
	if got := d.Summary("x", start.Add(11*time.Minute)).Statistics.P99; got != 3 {
		t.Errorf("after 11 minutes p99 is %v", got)
	}
	if got := d.Summary("x", start.Add(time.Hour)).Statistics; !math.IsNaN(got.P50) || got.Count != 2 {
		t.Errorf("after an hour: %+v", got)
	}
}

func TestSummariesHaveTheNamesOfBothProviders(t *testing.T) {
	var d metric.Distribution
	d.AddDuration(1500*time.Microsecond, start)
	m := d.Milliseconds("t", start)
	var got strings.Builder
	metric.WritePrometheus(&got, []metric.Metric{m, metric.NewCounter("c", int64(1e9))}, "")
	m.HasPercentiles = true
	for _, sample := range m.DefaultSamples() {
		got.WriteString(sample.Name + "=" + metric.Format(sample.Value) + " ")
	}
	const want = `# HELP t As in ZooKeeper.
# TYPE t summary
t{quantile="0.5"} 1.5
t_count 1
t_sum 1.5
# HELP c As in ZooKeeper.
# TYPE c counter
c 1000000000
avg_t=1.5 min_t=1.5 max_t=1.5 cnt_t=1 sum_t=1.5 p50_t=1.5 p95_t=1.5 p99_t=1.5 p999_t=1.5 `
	if got.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &got, want)
	}
}
