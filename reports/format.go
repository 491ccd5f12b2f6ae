package reports

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker"
	"quorumlab/checker/expect"
	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// noValue fills a table cell for which nothing was measured.
var noValue = i18n.Plain("–")

// modelName returns the translatable name of a consistency model or an isolation level.
func modelName(model string) i18n.Message { return i18n.Lookup("report.model."+model, model) }

// phaseName returns the display name of a phase, a situation in which a report simulates the
// protocols, such as "partition". Only the built-in phases have translations.
func phaseName(phase string) i18n.Message { return i18n.Lookup("report.phase."+phase, phase) }

// sideName returns the display name of a group of clients, such as those on the majority side of a
// partition. A group that a scenario defines has no translation.
func sideName(side string) i18n.Message { return i18n.Lookup("report.side."+side, side) }

// placeName returns a phrase that says where a group of clients is, such as "on the majority side" or "in east".
func placeName(group string) i18n.Message {
	if slices.Contains(standardSides, group) {
		return i18n.New("report.place." + group)
	}
	return i18n.New("report.custom-place", "Side", group)
}

// describeName returns a noun phrase for the phase's failure.
func (p *PhaseReport) describeName() i18n.Message {
	if p.Name == phaseMain {
		return i18n.New("report.failure.main")
	}
	return i18n.New("report.failure.named", "Name", phaseName(p.Name))
}

// kindName returns the plural name of a kind of operation, such as "reads".
func kindName(kind history.Kind) i18n.Message { return expect.DescribeOperations("", kind) }

// joinLines joins messages with line breaks, for a table cell with several lines.
func joinLines(lines []i18n.Message) (joined i18n.Message) {
	for i, line := range lines {
		if i > 0 {
			line = i18n.New("report.lines", "First", joined, "Second", line)
		}
		joined = line
	}
	return joined
}

// formatNumber rounds a number to about three significant digits, but never rounds its integer part.
func formatNumber(v float64) string {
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

// formatBriefly rounds a number to one decimal if it is below 10, and otherwise to an integer.
func formatBriefly(v float64) string {
	if v < 9.95 {
		return strings.TrimSuffix(fmt.Sprintf("%.1f", v), ".0")
	}
	return fmt.Sprintf("%.0f", v)
}

// formatOptional formats a number like formatNumber, and returns a dash for nil.
func formatOptional(v *float64) string {
	if v == nil {
		return noValue.Text
	}
	return formatNumber(*v)
}

// formatSeconds converts milliseconds to seconds with one decimal, without a unit.
func formatSeconds(millis float64) string { return fmt.Sprintf("%.1f", millis/1000) }

// formatPercent formats a ratio as a percentage. It never rounds to 0% or 100%, so that those
// always mean none and all.
func formatPercent(ratio float64) string {
	switch {
	case ratio == 1:
		return "100%"
	case ratio > 0.999:
		return ">99.9%"
	case ratio > 0 && ratio < 0.001:
		return "<0.1%"
	}
	return strings.TrimSuffix(fmt.Sprintf("%.1f", 100*ratio), ".0") + "%"
}

// formatWholePercent formats a ratio as a percentage without decimals. Like formatPercent, it never
// rounds to 0% or 100%.
func formatWholePercent(ratio float64) string {
	switch {
	case ratio > 0.99 && ratio < 1:
		return ">99%"
	case ratio > 0 && ratio < 0.01:
		return "<1%"
	}
	return fmt.Sprintf("%.0f%%", 100*ratio)
}

// describeCount returns an integer as the content of a table cell.
func describeCount[N int | int64](n N) i18n.Message { return i18n.Plain(fmt.Sprint(n)) }

// describeFraction returns a phrase such as "3 of 40".
func describeFraction(part, total int) i18n.Message {
	return i18n.New("report.fraction", "Part", part, "Total", total)
}

// formatQuartiles returns the lower and upper quartiles of the measured values, in brackets after a
// space, such as " [1–2]". It returns "" if f is nil or the quartiles are equal.
func (f *Figure) formatQuartiles() string {
	if f == nil || f.Low == f.High {
		return ""
	}
	return fmt.Sprintf(" [%s–%s]", formatNumber(f.Low), formatNumber(f.High))
}

// describe formats the median and the quartiles of the measured values without a unit, or returns a
// dash if f is nil.
func (f *Figure) describe() i18n.Message {
	if f == nil {
		return noValue
	}
	text := i18n.Plain(formatNumber(f.Median) + f.formatQuartiles())
	if f.Groups != nil {
		text = f.describeBriefly(formatNumber, 0)
	}
	if f.Missing > 0 {
		return i18n.New("report.figure.sometimes-missing", "Figure", text, "Missing", f.Missing, "Runs", f.Missing+f.N)
	}
	return text
}

// describeBriefly returns the median if the runs were alike. Otherwise it returns their two groups, as in "0 or 10", or
// their range. It returns a dash if f is nil.
func (f *Figure) describeBriefly(format func(float64) string, tolerance float64) i18n.Message {
	switch {
	case f == nil:
		return noValue
	case !f.varies(tolerance) || format(f.Min) == format(f.Max):
		return i18n.Plain(format(f.Median))
	case f.Groups != nil && format(f.Groups[0].Median) != format(f.Groups[1].Median):
		return i18n.New("report.either", "First", format(f.Groups[0].Median), "Second", format(f.Groups[1].Median))
	}
	return i18n.Plain(strings.TrimSuffix(format(f.Min), "%") + "–" + format(f.Max))
}

func (f *Figure) describePercent() i18n.Message {
	if f != nil && f.Median == 100 && f.Min < 100 && !f.varies(0) { // "100%" would claim that no run had less.
		return i18n.Plain(fmt.Sprintf("%d–100%%", int(f.Min)))
	}
	return f.describeBriefly(func(percent float64) string { return formatWholePercent(percent / 100) }, 0)
}

func (f *Figure) describeCount() i18n.Message {
	return f.describeBriefly(func(count float64) string { return fmt.Sprintf("%.0f", count) }, 0)
}

// describeMillis and describeSeconds describe a time that was measured in milliseconds, without the unit.
func (f *Figure) describeMillis() i18n.Message  { return f.describeBriefly(formatBriefly, 1) }
func (f *Figure) describeSeconds() i18n.Message { return f.describeBriefly(formatSeconds, 0) }

// describeLongest is describeTime for use after "up to": a single number is the maximum, and not the median.
func (f *Figure) describeLongest() i18n.Message {
	longest := *f
	longest.Median = f.Max
	return longest.describeTime()
}

// describeTime describes a time that was measured in milliseconds, with the unit that suits it. f must not be nil.
func (f *Figure) describeTime() i18n.Message {
	if f.Max >= 300 {
		return i18n.New("report.seconds", "Value", f.describeSeconds())
	}
	if f.Max > 0 && f.Max < 1 {
		return i18n.New("report.millis", "Value", "<1")
	}
	return i18n.New("report.millis", "Value", f.describeMillis())
}

// describePercent returns the percentage of successful operations. There must have been some.
func (a Availability) describePercent() i18n.Message {
	ratio, _ := a.Ratio()
	if a.Percent.Groups != nil {
		return a.Percent.describePercent()
	}
	return i18n.Plain(formatPercent(ratio))
}

// describe formats the percentage of successful operations, the quartiles of that percentage across
// the individual runs, and the number of operations.
func (a Availability) describe() i18n.Message {
	if a.Total == 0 {
		return noValue
	}
	return i18n.New("report.availability", "Percent", a.describePercent(), "Quartiles", a.Percent.formatQuartiles(), "Total", a.Total)
}

// describe formats latency statistics from several runs: the 50th, 99th and 99.9th percentiles, the
// quartiles of the per-run medians, and the number of operations.
func (l Latency) describe() i18n.Message {
	if l.N == 0 {
		return noValue
	}
	return i18n.Plain(fmt.Sprintf("%s / %s / %s%s, n=%d", formatOptional(l.P50), formatOptional(l.P99), formatOptional(l.P999), l.Median.formatQuartiles(), l.N))
}

// describe says whether the consistency model held, was violated or could not be decided, and in
// how many runs.
func (v *VerdictReport) describe() i18n.Message {
	switch {
	case v.Runs == 0:
		return i18n.New("report.verdict.not-exercised-because", "Reason", v.UnknownReason)
	case v.Status == verdict.Violated:
		return i18n.New("report.verdict.violated", "Runs", v.describeViolatingRuns())
	case v.Status == verdict.Unknown:
		return i18n.New("report.verdict.unknown", "Unknown", v.Unknown, "Runs", v.Runs)
	}
	return i18n.New("report.verdict.holds-exercised", "Count", v.Runs, "Exercised", v.Exercised)
}

// describeViolatingRuns says how many runs violated v's consistency model, separately for each kind
// of fault that was simulated, as in "2 of 3 partition runs". The result is empty if the model was
// checked in only one run.
func (v *VerdictReport) describeViolatingRuns() i18n.Message {
	if v.Runs == 1 {
		return i18n.Message{}
	}
	var counts []i18n.Message
	for _, c := range v.ViolatedIn {
		counts = append(counts, i18n.New("report.runs.of-phase", "Part", c.Violated, "Total", c.Runs, "Phase", phaseName(c.Phase)))
	}
	return i18n.And(counts...)
}

// describeFaults lists the distinct faults of a run.
func describeFaults(faults []checker.FaultSpan) i18n.Message {
	var phrases []i18n.Message
	for _, f := range faults {
		phrase := i18n.Lookup("report.fault-kind."+string(f.Kind), string(f.Kind))
		switch {
		case f.Node != "":
			phrase = i18n.New("report.fault.of-node", "Fault", phrase, "Node", f.Node)
		case splitsCluster(f):
			phrase = i18n.New("report.fault.partition", "Groups", f.FormatGroups())
		}
		if !slices.ContainsFunc(phrases, phrase.Equal) {
			phrases = append(phrases, phrase)
		}
	}
	return i18n.First(i18n.List(phrases...), i18n.New("report.none"))
}
