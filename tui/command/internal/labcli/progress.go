package labcli

import (
	"fmt"
	"strings"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
)

// ExploreProgress formats the progress of a model-checking search as one line of at most 80
// columns.
func ExploreProgress(p explore.Progress, elapsed time.Duration) i18n.Message {
	rate := uint64(float64(p.Generated) / max(elapsed.Seconds(), 1e-3))
	return i18n.New("command.progress.search", "States", abbreviateNumber(p.Generated), "Distinct", abbreviateNumber(p.Distinct), "Depth", p.Depth,
		"Frontier", abbreviateNumber(p.Frontier), "Rate", abbreviateNumber(rate), "Bytes", abbreviateNumber(p.Bytes), "Elapsed", elapsed.Round(time.Second).String())
}

// abbreviateNumber formats a number with two or three digits and a metric prefix, as in "1.2M".
func abbreviateNumber(n uint64) string {
	x := float64(n)
	for _, unit := range []string{"", "k", "M", "G"} {
		switch {
		case x < 9.95 && unit != "":
			return fmt.Sprintf("%.1f%s", x, unit)
		case x < 999.5:
			return fmt.Sprintf("%.0f%s", x, unit)
		}
		x /= 1000
	}
	return fmt.Sprintf("%.0fT", x)
}

// SweepProgress formats the progress of a sweep as one line: its runs, their rate, an estimate of
// the remaining time, and the events that have not occurred yet. budget is the value of --for, or 0.
func SweepProgress(p scenarios.SweepProgress, elapsed, budget time.Duration) i18n.Message {
	hours := elapsed.Hours() / float64(max(p.Done, 1)) * float64(p.Total-min(p.Done, p.Total))
	if budget > 0 {
		hours = min(hours, max(0, budget-elapsed).Hours())
	}
	left := fmt.Sprintf("%.0f h", hours)
	if hours < 10 {
		left = time.Duration(hours * float64(time.Hour)).Round(time.Second).String()
	}
	line := i18n.New("command.progress.runs", "Runs", Count("command.count.runs", p.Runs), "Failures", Count("command.count.failures", p.Failed),
		"Rate", fmt.Sprintf("%.1f", float64(p.Runs)/max(elapsed.Seconds(), 0.001)), "Left", left)
	if len(p.NeverReached) == 0 {
		return line
	}
	owner, event, _ := strings.Cut(p.NeverReached[int(elapsed.Seconds())%len(p.NeverReached)], ": ") // Successive lines name different ones.
	return i18n.New("command.progress.not-reached", "Progress", line, "Count", len(p.NeverReached), "Event", event, "Owner", owner)
}
