package labcmd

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
	"quorumlab/scenarios/runner"
	"quorumlab/sim/render"
	"quorumlab/tui/command/internal/cli"
)

// This file has the two searches for all mutants: `sweep --mutants` and `check --mutant all`.

// sweepMutants does `sweep --mutants`.
func (l *lab) sweepMutants(ctx context.Context, flags sweepFlags) error {
	wanted := l.Catalog.Mutants()
	if flags.mutants != allMutants {
		wanted = nil
		for name := range strings.SplitSeq(flags.mutants, ",") {
			m, err := l.Catalog.Mutant(strings.TrimSpace(name))
			if err != nil {
				return cli.UsageError("quorumlab list mutants", "%v", err)
			}
			wanted = append(wanted, m)
		}
	}
	l.Progress.Show("looking for %s", cli.Plural(len(wanted), "mutant"))
	report, err := l.TestMutants(ctx, scenarios.MutationOptions{Mutants: wanted, Jobs: flags.jobs, Progress: func(text string) { l.Progress.Update("%s", text) }})
	if err != nil {
		return err
	}
	l.PrintResult(report, func() { l.printHunt(report) })
	return cli.ViolatedUnless(report.Passed())
}

// printHunt shows a table, and any unexpected results.
func (l *lab) printHunt(report *scenarios.MutationReport) {
	w := tabwriter.NewWriter(l.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "mutant\tbreaks\tin\tfound by seed\tshrunk to\ttwin")
	good := 0
	for _, c := range report.Mutants {
		seed, size, twin := "none of "+strconv.Itoa(c.Budget), "", "sound"
		if c.Found {
			seed = fmt.Sprintf("%d of %d, %s", c.Seed, c.Budget, c.Mode)
			size = cli.Plural(c.Steps(), "step")
			if c.Steps() > scenarios.MaxShrunkSteps {
				size += fmt.Sprintf(" (more than %d)", scenarios.MaxShrunkSteps)
			}
		}
		if !c.ControlFailure.IsZero() {
			twin = "fails"
		}
		if c.Passed() {
			good++
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", c.Mutant, c.Property, c.Scenario, seed, size, twin)
	}
	w.Flush()
	for _, c := range report.Mutants {
		if c.Found && c.ViolatedProperty != c.Property {
			cli.PrintParagraph(l.Out, "  ", "    ", fmt.Sprintf("%s: no seed violates %s; instead %s is violated: %s", c.Mutant, c.Property, c.ViolatedProperty, render.English(c.Counterexample)))
		}
		if !c.ControlFailure.IsZero() {
			cli.PrintParagraph(l.Out, "  ", "    ", fmt.Sprintf("%s: without it, too: %s", c.Mutant, render.English(c.ControlFailure)))
		}
	}
	l.printFound(good, len(report.Mutants), cli.ExitCode(cli.ViolatedUnless(report.Passed())))
}

// allMutants is the value of --mutant that stands for all.
const allMutants = "all"

// zooReport is the JSON form of `check --mutant all`.
type zooReport struct {
	Schema  int                   `json:"schema"`
	Mutants []*runner.MutantCheck `json:"mutants"`
	// Found counts those that were found, and whose twins are sound.
	Found int `json:"found"`
}

// checkMutants does `check --mutant all`.
func (l *lab) checkMutants(ctx context.Context, names []string, flags checkFlags) error {
	for _, name := range names {
		if _, err := l.findModel(name, ""); err != nil {
			return err
		}
		if !slices.ContainsFunc(l.Catalog.Mutants(), func(m protocols.Mutant) bool { return m.CheckedProtocol() == name }) {
			return cli.UsageError("see `quorumlab list mutants`", "%s has no mutants", name)
		}
	}
	wanted := slices.DeleteFunc(l.Catalog.Mutants(), func(m protocols.Mutant) bool {
		return m.Check.SkipReason != "" || len(names) > 0 && !slices.Contains(names, m.CheckedProtocol())
	})
	if err := flags.limitMemory(); err != nil {
		return err
	}
	twins := map[string]*runner.ControlCheck{}
	report := zooReport{Schema: 1, Mutants: []*runner.MutantCheck{}}
	var judged []verdict.Status
	for i := range wanted {
		l.Progress.Show("%s, %d of %d", wanted[i].Name, i+1, len(wanted))
		entry, err := l.CheckMutant(ctx, &wanted[i], flags.Options, twins)
		if err != nil && ctx.Err() != nil && len(report.Mutants) > 0 {
			break // what is known is printed
		}
		if err != nil {
			return cmp.Or(ctx.Err(), cli.InternalError(err))
		}
		if entry.Verdict() == verdict.Holds {
			report.Found++
		}
		report.Mutants, judged = append(report.Mutants, entry), append(judged, entry.Verdict())
	}
	l.PrintResult(report, func() { l.printZoo(&report, cli.WorstExitCode(judged)) })
	if len(report.Mutants) < len(wanted) {
		l.Hint("interrupted: %d of %d were tried", len(report.Mutants), len(wanted))
		return ctx.Err()
	}
	return cli.ExitWith(cli.WorstExitCode(judged))
}

// printZoo shows a table, and any unexpected results.
func (l *lab) printZoo(report *zooReport, code int) {
	w := tabwriter.NewWriter(l.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "mutant\tbreaks\tsteps\tstates\ttime\ttwin")
	for _, m := range report.Mutants {
		breaks, length := m.Violates, strconv.Itoa(m.Length)
		if breaks == "" {
			breaks, length = "nothing", ""
		}
		if m.Bound != "" {
			breaks += " yet (bound: " + m.Bound + ")"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", m.Mutant, breaks, length, cli.GroupDigits(m.Distinct), brief(m.Seconds), twinInWords(m.Control))
	}
	w.Flush()
	l.printFound(report.Found, len(report.Mutants), code)
}

// printFound ends a table of mutants with how many were found; code is the one to exit with.
func (l *lab) printFound(found, of, code int) {
	text := fmt.Sprintf("all %d are found, their twins are sound", found)
	if code != cli.ExitOK {
		text = fmt.Sprintf("%d of %d are found with a sound twin", found, of)
	}
	judged := map[int]verdict.Status{cli.ExitOK: verdict.Holds, cli.ExitViolated: verdict.Violated, cli.ExitInconclusive: verdict.Unknown}
	fmt.Fprintln(l.Out, l.Paint.ForStatus(judged[code], text))
}

func brief(s float64) string {
	return time.Duration(s * float64(time.Second)).Round(10 * time.Millisecond).String()
}

// twinInWords describes a twin's outcome.
func twinInWords(t *runner.ControlCheck) string {
	how := "sound in all " + cli.GroupDigits(t.Distinct) + " states"
	if !t.Complete {
		how = fmt.Sprintf("sound in the first %s states (depth %d)", cli.GroupDigits(t.Distinct), t.Depth)
	}
	if len(t.Violated) > 0 {
		how = "broken: " + strings.Join(t.Violated, ", ")
	}
	return how + ", " + brief(t.Seconds)
}
