package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/scenarios"
)

// zooAll is the value of --mutant that stands for all.
const zooAll = "all"

// zooReport is the JSON form of `check --mutant all`.
type zooReport struct {
	Schema  int                  `json:"schema"`
	Mutants []*scenarios.Exhibit `json:"mutants"`
	// Found counts those that were found, and whose twins are sound.
	Found int `json:"found"`
}

// zoo does `check --mutant all`.
func (l *lab) zoo(ctx context.Context, names []string, flags checkFlags) error {
	for _, name := range names {
		if _, err := l.checkedEntry(name, ""); err != nil {
			return err
		}
		if !slices.ContainsFunc(l.Catalog.Mutants(), func(m protocols.Mutant) bool { return m.Checked() == name }) {
			return usage("see `quorumlab list mutants`", "%s has no mutants", name)
		}
	}
	wanted := slices.DeleteFunc(l.Catalog.Mutants(), func(m protocols.Mutant) bool {
		return m.World.None != "" || len(names) > 0 && !slices.Contains(names, m.Checked())
	})
	line := newProgress(l.streams)
	defer line.clear()
	if err := flags.limitMemory(); err != nil {
		return err
	}
	twins := map[string]*scenarios.Twin{}
	report := zooReport{Schema: 1, Mutants: []*scenarios.Exhibit{}}
	var judged []verdict.Judgement
	for i := range wanted {
		line.show("%s, %d of %d", wanted[i].Name, i+1, len(wanted))
		entry, err := l.Exhibit(ctx, &wanted[i], flags.Options, twins)
		if err != nil && ctx.Err() != nil && len(report.Mutants) > 0 {
			break // what is known is printed
		}
		if err != nil {
			return cmp.Or(ctx.Err(), internal(err))
		}
		if entry.Verdict() == verdict.Holds {
			report.Found++
		}
		report.Mutants, judged = append(report.Mutants, entry), append(judged, entry.Verdict())
	}
	line.clear()
	l.show(flags.json, report, func() { l.printZoo(&report, worst(judged)) })
	if len(report.Mutants) < len(wanted) {
		l.hint("interrupted: %d of %d were tried", len(report.Mutants), len(wanted))
		return ctx.Err()
	}
	return finished(worst(judged))
}

// printZoo shows a table, and any unexpected results.
func (l *lab) printZoo(report *zooReport, code int) {
	w := tabwriter.NewWriter(l.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "mutant\tbreaks\tsteps\tstates\ttime\ttwin")
	for i := range report.Mutants {
		m := report.Mutants[i]
		breaks, length := m.Breaks, strconv.Itoa(m.Length)
		if breaks == "" {
			breaks, length = "nothing", ""
		}
		if m.Bound != "" {
			breaks += " yet (bound: " + m.Bound + ")"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", m.Mutant, breaks, length, grouped(m.Distinct), brief(m.Seconds), twinInWords(m.Twin))
	}
	w.Flush()
	told, text := verdict.Holds, fmt.Sprintf("all %d are found, their twins are sound", report.Found)
	if code != exitHeld {
		told, text = verdict.Violated, fmt.Sprintf("%d of %d are found with a sound twin", report.Found, len(report.Mutants))
		if code == exitInconclusive {
			told = verdict.Unknown
		}
	}
	fmt.Fprintln(l.out, l.paint.judged(told, text))
}

func brief(s float64) string {
	return time.Duration(s * float64(time.Second)).Round(10 * time.Millisecond).String()
}

// twinInWords describes a twin's outcome.
func twinInWords(t *scenarios.Twin) string {
	how := "sound in all " + grouped(t.Distinct) + " states"
	if !t.Complete {
		how = fmt.Sprintf("sound in the first %s states (depth %d)", grouped(t.Distinct), t.Depth)
	}
	if len(t.Broken) > 0 {
		how = "broken: " + strings.Join(t.Broken, ", ")
	}
	return how + ", " + brief(t.Seconds)
}
