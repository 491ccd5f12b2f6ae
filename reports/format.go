package reports

import (
	"fmt"
	"strings"

	"quorumlab/checker/expect"
	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/network"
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

// kindName returns the plural name of a kind of operation, such as "reads".
func kindName(kind history.Kind) i18n.Message { return expect.DescribeOperations("", kind) }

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

// formatWholePercent formats a ratio as a percentage without decimals. It never rounds to 0% or 100%, so that those
// always mean none and all.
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

// describe returns the highest of the measured values without a unit, or a dash if f is nil.
func (f *Figure) describe() i18n.Message {
	if f == nil {
		return noValue
	}
	return i18n.Plain(formatNumber(f.Max))
}

// describeTime is like describe for times in milliseconds, and gives the unit. The highest is a lower bound if a run has none.
func (f *Figure) describeTime() i18n.Message {
	switch {
	case f == nil:
		return noValue
	case f.Missing > 0:
		return i18n.New("report.bound", "Sign", "≥", "Value", describeMillis(f.Max))
	}
	return describeMillis(f.Max)
}

// percentCell returns part/total as a table cell, or a dash if total is 0.
func percentCell(part, total int) i18n.Message {
	if total == 0 {
		return noValue
	}
	return i18n.Plain(formatWholePercent(float64(part) / float64(total)))
}

// formatMillionths formats a probability as a percentage with four decimals, without the sign.
func formatMillionths(p network.Probability) string {
	return fmt.Sprintf("%d.%04d", p/10_000, p%10_000)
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
