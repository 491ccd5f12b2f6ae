package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
)

// Version is the version of the JSON form of a Report.
const Version = 1

// Figure is a number with its spread over the runs that gave one.
type Figure struct {
	measure.Spread
	Unit string `json:"unit"`
	// Missing counts the runs that gave none because the event never happened.
	Missing int `json:"missing,omitempty"`
}

// over summarizes a number, or nil, from each of some runs; it returns nil if none has one. If
// some runs should have given a number, of counts them.
func over[Run any](runs []Run, unit string, of int, number func(*Run) *float64) *Figure {
	var values []float64
	for i := range runs {
		if value := number(&runs[i]); value != nil {
			values = append(values, *value)
		}
	}
	spread, ok := measure.SpreadOf(values)
	if !ok {
		return nil
	}
	return &Figure{Spread: spread, Unit: unit, Missing: max(0, of-spread.N)}
}

// median is 0 if there is no figure.
func (f *Figure) median() float64 { return cmp.Or(f, &Figure{}).Median }

// known returns a number, or nil if it is not known.
func known(number float64, is bool) *float64 {
	if !is {
		return nil
	}
	return &number
}

// knownMillis is known for a time in nanoseconds, and returns milliseconds.
func knownMillis(ns int64, is bool) *float64 { return known(millis(ns), is) }

// quotient returns sum/n, or nil if n is 0.
func quotient[N int | int64](sum, n N) *float64 { return known(float64(sum)/float64(n), n != 0) }

func total[T any, N int | int64](all []T, of func(T) N) (sum N) {
	for _, one := range all {
		sum += of(one)
	}
	return sum
}

// Available is the share answered over all runs, and its spread.
type Available struct {
	measure.Share
	// Percent is that of the runs.
	Percent *Figure `json:"percent"`
}

// availableOf sums up a share of each run.
func availableOf(samples []sample, share func(*sample) measure.Share) (a Available) {
	for i := range samples {
		a.Add(share(&samples[i]))
	}
	a.Percent = over(samples, "%", 0, func(s *sample) *float64 {
		ratio, ok := share(s).Ratio()
		return known(100*ratio, ok)
	})
	return a
}

// Timing is a distribution of latencies in milliseconds. The percentiles are
// those of all runs together, the spread is that of the runs' own medians.
type Timing struct {
	N      int      `json:"n"` // of operations
	P50    *float64 `json:"p50_ms"`
	P99    *float64 `json:"p99_ms"`
	P999   *float64 `json:"p999_ms"` // only of 1000 operations and more
	Median *Figure  `json:"median"`
}

// timingOf summarizes the latencies of some runs, each sorted ascending.
func timingOf(runs [][]int64) Timing {
	all := slices.Sorted(slices.Values(slices.Concat(runs...)))
	return Timing{
		N: len(all), P50: percentile(all, 500), P99: percentile(all, 990), P999: percentile(all, 999),
		Median: over(runs, "ms", 0, func(sorted *[]int64) *float64 { return percentile(*sorted, 500) }),
	}
}

func millis(ns int64) float64 { return float64(ns) / 1e6 }

// percentile returns a percentile of sorted times in milliseconds, or nil if there are too few.
func percentile(sorted []int64, thousandths int) *float64 {
	return knownMillis(measure.Percentile(sorted, thousandths))
}

// none is shown where there is no figure.
const none = "–"

// digits rounds to three digits, or larger values to whole numbers.
func digits(v float64) string {
	switch {
	case v != 0 && v < 0.01 && v > -0.01:
		return fmt.Sprintf("%.4f", v)
	case v < 10:
		return strings.TrimSuffix(strings.TrimSuffix(fmt.Sprintf("%.2f", v), "0"), ".0")
	case v < 100:
		return strings.TrimSuffix(fmt.Sprintf("%.1f", v), ".0")
	}
	return fmt.Sprintf("%.0f", v)
}

// quartiles shows the spread of a figure, if it has any.
func (f *Figure) quartiles() string {
	if f == nil || f.Low == f.High {
		return ""
	}
	return fmt.Sprintf(" [%s–%s]", digits(f.Low), digits(f.High))
}

// short shows a figure with its quartiles only; the unit is in the column header.
func (f *Figure) short() string {
	if f == nil {
		return none
	}
	text := digits(f.Median) + f.quartiles()
	if f.Missing > 0 {
		text += fmt.Sprintf(" (never in %d of %d)", f.Missing, f.Missing+f.N)
	}
	return text
}

// words shows a share with the quartiles of its runs, and the total count.
func (a Available) words() string {
	if a.Total == 0 {
		return none
	}
	return fmt.Sprintf("%s%s of %d", percentOf(a), a.Percent.quartiles(), a.Total)
}

func millisWords(ms *float64) string {
	if ms == nil {
		return none
	}
	return digits(*ms)
}

// words shows a timing: the percentiles, the quartiles of the runs' medians, and n.
func (t Timing) words() string {
	if t.N == 0 {
		return none
	}
	return fmt.Sprintf("%s / %s / %s%s, n=%d", millisWords(t.P50), millisWords(t.P99), millisWords(t.P999), t.Median.quartiles(), t.N)
}

// short shows the verdict of all runs, where there is little room.
func (v *VerdictReport) short() string {
	if v.Runs == 0 {
		return verdict.SymbolUnknown + " not judged"
	}
	switch v.Verdict {
	case verdict.Violated:
		return verdict.SymbolViolated + " violated" + v.where()
	case verdict.Unknown:
		return fmt.Sprintf("%s not known in %d of %d runs", verdict.SymbolUnknown, v.Unknown, v.Runs)
	}
	return fmt.Sprintf("%s in all %d runs", verdict.SymbolHolds, v.Runs)
}

// where says in which runs it is violated; "" for a single history.
func (v *VerdictReport) where() string {
	if v.Runs == 1 {
		return ""
	}
	var list []string
	for _, c := range v.Where {
		list = append(list, fmt.Sprintf("%d of %d %s runs", c.Shown, c.Runs, c.Phase))
		if c.Phase == withoutFault {
			list[len(list)-1] += " (at several network delays)"
		}
	}
	return " in " + strings.Join(list, ", ")
}

// orNever shows a figure of something that may not happen while a fault lasts.
func (f *Figure) orNever(struck int) string {
	if f == nil && struck > 0 {
		return fmt.Sprintf("never in %d", struck)
	}
	return f.short()
}

// words shows the verdict of all runs.
func (v *VerdictReport) words() string {
	if v.Runs == 0 {
		return "not judged: " + v.Why
	}
	switch v.Verdict {
	case verdict.Violated:
		return "violated" + v.where()
	case verdict.Unknown:
		return fmt.Sprintf("unknown in %d of %d runs, violated in none", v.Unknown, v.Runs)
	}
	return fmt.Sprintf("no violation in %d runs, %d chances", v.Runs, v.Tested)
}
