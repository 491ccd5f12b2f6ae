package labcmd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/tui"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// This file holds the parts of the output that several commands share.

// The indentation of the first line of a paragraph, and of its other lines.
const (
	itemIndent         = "  "
	continuationIndent = "      "
)

// printLine prints a message on a line of its own.
func (l *lab) printLine(m i18n.Message) { fmt.Fprintln(l.Out, l.Text(m)) }

// showProgress replaces the progress line on the standard error with a message.
func (l *lab) showProgress(m i18n.Message) { l.Progress.Show(l.Text(m)) }

// updateProgress replaces the progress line on the standard error with a message, unless the line
// was written too recently.
func (l *lab) updateProgress(m i18n.Message) { l.Progress.Update(l.Text(m)) }

// printParagraph prints m as an indented, word-wrapped paragraph. It prints nothing if m is empty.
func (l *lab) printParagraph(m i18n.Message) {
	if !m.IsZero() {
		labcli.PrintParagraph(l.Out, itemIndent, continuationIndent, l.Text(m))
	}
}

// printDetail prints m as a word-wrapped paragraph that is indented further than the preceding
// line, which it explains. It prints nothing if m is empty.
func (l *lab) printDetail(m i18n.Message) {
	if !m.IsZero() {
		labcli.PrintParagraph(l.Out, continuationIndent, continuationIndent, l.Text(m))
	}
}

// printConclusion prints the last line of a command's result, with the symbol and the colour for
// the given status, such as ✓ for a pass.
func (l *lab) printConclusion(status verdict.Status, m i18n.Message) {
	fmt.Fprintln(l.Out, l.Paint.ForStatus(status, l.Text(m)))
}

// printWithSymbol prints an indented line such as "✓ agreement: text", made of a status symbol, a
// label and a text. The label may be empty. The symbol and the label are in the colour of that
// status.
func (l *lab) printWithSymbol(symbol string, label, text i18n.Message) {
	lead, separator := symbol, " "
	if !label.IsZero() {
		labelled := l.Text(i18n.New("command.label", "Label", label))
		lead += " " + strings.TrimSuffix(labelled, " ")
		separator = labelled[len(strings.TrimSuffix(labelled, " ")):] // Chinese has no space after a colon.
	}
	labcli.PrintParagraph(l.Out, itemIndent+l.Paint.ForSymbol(symbol, lead)+separator, continuationIndent, l.Text(text))
}

// printVerdict prints the result of checking one property, with its explanation. It puts the
// property's name first, unless the result is a measured value, whose description already includes
// the name.
func (l *lab) printVerdict(v verdict.Verdict) {
	var label i18n.Message
	if v.Measured.IsZero() {
		label = verdict.PropertyName(v.Property)
	}
	l.printWithSymbol(v.Symbol(), label, v.Describe())
}

// printVerdicts prints the results of the property checks. Without --verbose it prints only the
// unexpected ones, and those for the properties that the scenario is meant to demonstrate.
func (l *lab) printVerdicts(verdicts []verdict.Verdict) {
	var withinBounds []i18n.Message
	otherNames := map[verdict.Status][]string{}
	for _, v := range verdicts {
		isUnremarkable := v.AsExpected && v.Expected == string(verdict.Holds) && v.Detail.IsZero()
		switch {
		case !v.IsFeatured() && (!l.Verbose || v.Property == property.Timeline):
		case isUnremarkable && !v.IsFeatured() && v.Measured.IsZero():
			otherNames[v.Status] = append(otherNames[v.Status], v.Property)
		case isUnremarkable && v.Status == verdict.Holds && !v.Measured.IsZero() && !l.Verbose:
			withinBounds = append(withinBounds, v.Measured)
		default:
			l.printVerdict(v)
		}
	}
	if len(withinBounds) > 0 {
		l.printWithSymbol(verdict.SymbolHolds, i18n.New("command.verdicts.as-expected"), i18n.Clauses(withinBounds...))
	}
	if names := otherNames[verdict.Holds]; len(names) > 0 {
		l.printWithSymbol(verdict.SymbolHolds, i18n.New("command.verdicts.hold"), i18n.List(names...))
	}
	if names := otherNames[verdict.Vacuous]; len(names) > 0 {
		l.printWithSymbol(verdict.SymbolVacuous, verdict.Vacuous.Describe(), i18n.List(names...))
	}
}

// printHiddenCount prints one line that counts, by status, the verdicts that only --verbose would
// show. total is the number of all checks, whether shown or not. The argument `omitted` holds
// further verdicts to count: ones that are normally shown, but that the caller has left out. With
// --verbose it prints nothing.
func (l *lab) printHiddenCount(verdicts []verdict.Verdict, total int, omitted ...verdict.Verdict) {
	counts, hidden := map[verdict.Status]int{}, len(omitted)
	for _, v := range omitted {
		counts[v.Status]++
	}
	for _, v := range verdicts {
		if !v.IsFeatured() {
			counts[v.Status]++
			hidden++
		}
	}
	if hidden == 0 || l.Verbose {
		return
	}
	var parts []i18n.Message
	for _, status := range []verdict.Status{verdict.Holds, verdict.Violated, verdict.Unknown, verdict.Vacuous} {
		if counts[status] > 0 {
			parts = append(parts, i18n.New("command.hidden."+string(status), "Count", counts[status]))
		}
	}
	fmt.Fprintln(l.Out, l.Paint.Faint(l.Text(i18n.New("command.verdicts.hidden", "Count", hidden, "Total", total, "Statuses", i18n.List(parts...)))))
}

// printOutcome prints one line that says whether every property check had the result that the
// scenario expects.
func (l *lab) printOutcome(verdicts []verdict.Verdict) {
	passed, vacuous, unknown, unexpected := 0, 0, 0, 0
	for _, v := range verdicts {
		switch {
		case v.AsExpected && v.Status == verdict.Vacuous:
			vacuous++
		case v.AsExpected:
			passed++
		case v.Status == verdict.Unknown:
			unknown++
		default:
			unexpected++
		}
	}
	switch {
	case len(verdicts) == 0: // An interrupted run has no verdicts, and must not look like a success.
	case unexpected > 0:
		l.printConclusion(verdict.Violated, i18n.New("command.outcome.unexpected", "Count", unexpected, "Total", len(verdicts)))
	case unknown > 0:
		l.printConclusion(verdict.Unknown, i18n.New("command.outcome.unknown", "Count", unknown, "Total", len(verdicts)))
	case vacuous > 0:
		l.printConclusion(verdict.Holds, i18n.New("command.outcome.partly-exercised", "Passed", passed, "Total", len(verdicts), "Count", vacuous))
	default:
		l.printConclusion(verdict.Holds, i18n.New("command.outcome.passed", "Checks", labcli.Count("command.count.checks", passed)))
	}
}

// printStepCommand prints the command line that opens the stepper at the violation v. args holds
// the arguments of `step` that select the run. It prints nothing if v is no violation.
func (l *lab) printStepCommand(v verdict.Verdict, args ...string) {
	if v.Status != verdict.Violated || l.hasNativeProgram {
		return
	}
	l.PrintRepeatCommand(l.Text(i18n.New("command.open-violation", "Command", l.stepCommand(v, args...))))
}

// stepCommand returns the command line that opens the stepper at the violation v.
func (l *lab) stepCommand(v verdict.Verdict, args ...string) string {
	at := "violation"
	if v.Step > 0 {
		at = fmt.Sprint(v.Step)
	}
	return cli.CommandLine(slices.Concat([]string{"step"}, args, l.ChangedFlags("lang"), []string{"--at", at})...)
}

// printFirstStepCommand calls printStepCommand for the first failure in report, if there is one.
// args holds the arguments of `step` that select the scenario or the trace.
func (l *lab) printFirstStepCommand(report *runner.Report, args ...string) {
	at := slices.IndexFunc(report.Verdicts, func(v verdict.Verdict) bool { return v.Fails() && v.Status == verdict.Violated })
	if at < 0 {
		return
	}
	if len(report.Runs) > 1 {
		args = slices.Concat(args, []string{"--run", report.Verdicts[at].Run})
	}
	l.printStepCommand(report.Verdicts[at], args...)
}

// printEditCommand prints the command line that runs the scenario of the failure f, which is saved
// in the named file.
func (l *lab) printEditCommand(f *scenarios.Failure, file string) {
	args := []string{"run", file, "--seed", fmt.Sprint(f.Seed)}
	if f.Mutant != "" {
		args = append(args, "--mutant", f.Mutant)
	}
	l.PrintRepeatCommand(l.Text(i18n.New("command.run-saved-scenario", "Command", cli.CommandLine(args...))))
}

// printTable prints rows of messages in aligned columns. The first row is the header.
func (l *lab) printTable(rows [][]i18n.Message) {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], tui.Columns(l.Text(cell)))
		}
	}
	for _, row := range rows {
		var line strings.Builder
		for i, text := range cli.Map(row, l.Text) {
			line.WriteString(text + strings.Repeat(" ", widths[i]+2-tui.Columns(text)))
		}
		fmt.Fprintln(l.Out, strings.TrimRight(line.String(), " "))
	}
}

// fromSeconds converts a number of seconds to a duration.
func fromSeconds(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }
