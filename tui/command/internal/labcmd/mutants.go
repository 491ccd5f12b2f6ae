package labcmd

import (
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/sim/render"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// This file holds the two kinds of mutation testing: `sweep --mutants` and `check --mutant all`.

// allMutants is the value of --mutant and --mutants that selects every mutant, that is, every
// deliberate bug that can be switched on in a protocol.
const allMutants = "all"

// sweepMutants tests the checks themselves. It switches on each selected deliberate bug (mutant),
// simulates with many seeds, and prints whether the bug was detected. It is the body of `sweep
// --mutants`.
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
	l.ShowProgress(i18n.New("command.progress.mutants", "Count", len(wanted)))
	report, err := l.TestMutants(ctx, scenarios.MutationOptions{Mutants: wanted, Jobs: flags.jobs, Progress: l.UpdateProgress})
	if err != nil {
		return err
	}
	l.PrintResult(report, func() { l.printSweptMutants(report) })
	return cmp.Or(keepMutants(report, flags.keep), cli.ViolatedUnless(report.Passed()))
}

// keepMutants saves the shrunk run of each detected mutant as a scenario in folder, unless that is "".
func keepMutants(report *scenarios.MutationReport, folder string) error {
	if folder == "" {
		return nil
	}
	if err := os.MkdirAll(folder, 0o777); err != nil {
		return cli.FileError(folder, err)
	}
	for _, m := range report.Mutants {
		if !m.Found {
			continue
		}
		err := cli.CreateFile(filepath.Join(folder, m.Mutant+".yaml"), func(w io.Writer) error { return m.Shrunk.WriteScenario(w) })
		if err != nil {
			return err
		}
	}
	return nil
}

// tableHeader returns the translatable column titles for a table of mutation test results. Each
// element of columns, such as "mutant", selects a message whose ID begins with "command.column.".
func tableHeader(columns ...string) []i18n.Message {
	return cli.Map(columns, func(column string) i18n.Message { return i18n.New("command.column." + column) })
}

// printSweptMutants prints a table of which deliberate bugs (mutants) were detected by simulating
// many seeds. It then explains the surprises: a bug that violated a different property than
// expected, or a test that failed even without the bug.
func (l *lab) printSweptMutants(report *scenarios.MutationReport) {
	rows := [][]i18n.Message{tableHeader("mutant", "property", "scenario", "detected", "shrunk", "control")}
	var statuses []verdict.Status
	for _, m := range report.Mutants {
		detected, size, control := i18n.New("command.mutants.undetected", "Seeds", labcli.Count("command.count.seeds", m.Budget)), i18n.Message{}, i18n.New("command.mutants.passes")
		if m.Found {
			detected = i18n.New("command.mutants.detected", "Seed", m.Seed, "Faults", describeMode(m.Mode))
			size = i18n.List(labcli.Count("command.count.faults", m.Faults), labcli.Count("command.count.operations", m.Operations))
			if m.Steps() > scenarios.MaxShrunkSteps {
				size = i18n.New("command.mutants.too-long", "Size", size, "Max", scenarios.MaxShrunkSteps)
			}
		}
		if !m.ControlFailure.IsZero() {
			control = i18n.New("command.mutants.fails")
		}
		status := verdict.Violated
		if m.Passed() {
			status = verdict.Holds
		}
		statuses = append(statuses, status)
		rows = append(rows, []i18n.Message{i18n.Plain(m.Mutant), i18n.Plain(m.Property), i18n.Plain(m.Scenario), detected, size, control})
	}
	l.PrintTable(rows)
	for _, m := range report.Mutants {
		if m.Found && m.ViolatedProperty != m.Property {
			l.PrintParagraph(i18n.New("command.mutants.other-property", "Mutant", m.Mutant, "Expected", m.Property, "Violated", m.ViolatedProperty, "Detail", m.Counterexample))
		}
		if !m.ControlFailure.IsZero() {
			l.PrintParagraph(i18n.New("command.mutants.control-failure", "Mutant", m.Mutant, "Failure", m.ControlFailure))
		}
	}
	l.printMutationOutcome(statuses)
}

// mutantChecks is the JSON output of `check --mutant all`, which tests whether the model checker
// finds each deliberate bug (mutant).
type mutantChecks struct {
	Schema  int                   `json:"schema"`
	Mutants []*runner.MutantCheck `json:"mutants"`
	// Skipped names the bugs that are beyond the model checker.
	Skipped []string `json:"skipped,omitempty"`
	// Found counts the bugs that were detected, and for which the same search without the bug found
	// no violation.
	Found int `json:"found"`
}

// checkMutants tests whether the model checker finds each deliberate bug (mutant) of the named
// protocols, or of all protocols if names is empty. After an interrupt it prints the results so
// far. It is the body of `check --mutant all`.
func (l *lab) checkMutants(ctx context.Context, names []string, flags checkFlags) error {
	for _, name := range names {
		if _, err := l.findModel(name, ""); err != nil {
			return err
		}
		if !slices.ContainsFunc(l.Catalog.Mutants(), func(m protocols.Mutant) bool { return m.CheckedProtocol() == name }) {
			return cli.UsageError("see `quorumlab list mutants`", "%s has no mutants", name)
		}
	}
	var wanted []protocols.Mutant
	var skipped []string
	for _, m := range l.MutantsOf(names...) {
		if m.Check.SkipReason == "" {
			wanted = append(wanted, m)
		} else {
			skipped = append(skipped, m.Name)
		}
	}
	if err := flags.limitMemory(); err != nil {
		return err
	}
	results, err := l.CheckMutants(ctx, wanted, flags.Options, func(i int) {
		l.ShowProgress(i18n.New("command.progress.mutant", "Mutant", wanted[i].Name, "Index", i+1, "Total", len(wanted)))
	})
	if err != nil && (ctx.Err() == nil || len(results) == 0) {
		return cmp.Or(ctx.Err(), cli.InternalError(err))
	}
	report := mutantChecks{Schema: 1, Mutants: results, Skipped: skipped}
	for _, result := range results {
		if result.Verdict() == verdict.Holds {
			report.Found++
		}
	}
	l.PrintResult(report, func() { l.printCheckedMutants(report) })
	if len(report.Mutants) < len(wanted) {
		l.Hint("interrupted after %d of %d mutants", len(report.Mutants), len(wanted))
		return ctx.Err()
	}
	return cli.ExitWith(cli.WorstExitCode(cli.Map(report.Mutants, (*runner.MutantCheck).Verdict)))
}

// printCheckedMutants prints a table of which deliberate bugs (mutants) the model checker found.
func (l *lab) printCheckedMutants(report mutantChecks) {
	rows := [][]i18n.Message{tableHeader("mutant", "property", "steps", "states", "time", "control", "default")}
	for _, m := range report.Mutants {
		property, length := i18n.Plain(m.Violates), strconv.Itoa(m.Length)
		if m.Bound != "" {
			property, length = i18n.New("command.mutants.nothing-yet", "Limit", describeLimit(m.Bound)), ""
		} else if m.Violates == "" {
			property, length = i18n.New("command.mutants.nothing"), ""
		}
		rows = append(rows, []i18n.Message{
			i18n.Plain(m.Mutant), property, i18n.Plain(length), i18n.Plain(cli.GroupDigits(m.Distinct)),
			i18n.Plain(render.Duration(labcli.FromSeconds(m.Seconds))), describeControl(m.Control),
			i18n.First(i18n.Plain(m.DefaultModel), i18n.New("command.mutants.beyond-default")),
		})
	}
	l.PrintTable(rows)
	if len(report.Skipped) > 0 {
		l.PrintParagraph(i18n.New("command.mutants.skipped", "Names", i18n.List(report.Skipped...)))
	}
	l.printMutationOutcome(cli.Map(report.Mutants, (*runner.MutantCheck).Verdict))
}

// describeControl describes the control experiment of a mutation test: the same model-checking
// search, with the deliberate bug switched off.
func describeControl(control *runner.ControlCheck) i18n.Message {
	states := labcli.Count("command.count.states", control.Distinct)
	switch {
	case len(control.Violated) > 0:
		return i18n.New("command.mutants.control-violates", "Properties", i18n.List(control.Violated...))
	case control.Complete:
		return i18n.New("command.mutants.control-complete", "States", states)
	}
	return i18n.New("command.mutants.control-partial", "States", states, "Depth", control.Depth)
}

// printMutationOutcome prints how many deliberate bugs (mutants) were detected. It takes one status
// for each bug. The status verdict.Holds means that the bug was detected, and that the same test
// passed without it.
func (l *lab) printMutationOutcome(statuses []verdict.Status) {
	failed := slices.DeleteFunc(slices.Clone(statuses), func(s verdict.Status) bool { return s == verdict.Holds })
	partly := i18n.New("command.mutants.some-detected", "Count", len(statuses)-len(failed), "Total", len(statuses))
	switch {
	case len(failed) == 0:
		l.PrintConclusion(verdict.Holds, i18n.New("command.mutants.all-detected", "Count", len(statuses)))
	case slices.Contains(failed, verdict.Violated):
		l.PrintConclusion(verdict.Violated, partly)
	default:
		l.PrintConclusion(verdict.Unknown, partly)
	}
}
