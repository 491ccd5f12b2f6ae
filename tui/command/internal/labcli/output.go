package labcli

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
	"quorumlab/tui/command/internal/cli"
)

// This file holds the parts of the output that several commands share.

// The indentation of the first line of a paragraph, and of its other lines.
const (
	ItemIndent         = "  "
	ContinuationIndent = "      "
)

// PrintLine prints a message on a line of its own.
func (e *Env) PrintLine(m i18n.Message) { fmt.Fprintln(e.Out, e.Text(m)) }

// ShowProgress replaces the progress line on the standard error with a message.
func (e *Env) ShowProgress(m i18n.Message) { e.Progress.Show(e.Text(m)) }

// UpdateProgress replaces the progress line on the standard error with a message, unless the line
// was written too recently.
func (e *Env) UpdateProgress(m i18n.Message) { e.Progress.Update(e.Text(m)) }

// PrintWrapped is the function PrintParagraph for a message. It prints nothing if m is empty.
func (e *Env) PrintWrapped(firstPrefix, indent string, m i18n.Message) {
	if !m.IsZero() {
		PrintParagraph(e.Out, firstPrefix, indent, e.Text(m))
	}
}

// PrintParagraph prints m as an indented, word-wrapped paragraph. It prints nothing if m is empty.
func (e *Env) PrintParagraph(m i18n.Message) { e.PrintWrapped(ItemIndent, ContinuationIndent, m) }

// PrintDetail prints m as a word-wrapped paragraph that is indented further than the preceding
// line, which it explains. It prints nothing if m is empty.
func (e *Env) PrintDetail(m i18n.Message) { e.PrintWrapped(ContinuationIndent, ContinuationIndent, m) }

// PrintConclusion prints the last line of a command's result, with the symbol and the colour for
// the given status, such as ✓ for a pass.
func (e *Env) PrintConclusion(status verdict.Status, m i18n.Message) {
	fmt.Fprintln(e.Out, e.Paint.ForStatus(status, e.Text(m)))
}

// PrintWithSymbol prints an indented line such as "✓ agreement: text", made of a status symbol, a
// label and a text. The label may be empty. The symbol and the label are in the colour of that
// status.
func (e *Env) PrintWithSymbol(symbol string, label, text i18n.Message) {
	lead, separator := symbol, " "
	if !label.IsZero() {
		labelled := e.Text(i18n.New("command.label", "Label", label))
		lead += " " + strings.TrimSuffix(labelled, " ")
		separator = labelled[len(strings.TrimSuffix(labelled, " ")):] // Chinese has no space after a colon.
	}
	PrintParagraph(e.Out, ItemIndent+e.Paint.ForSymbol(symbol, lead)+separator, ContinuationIndent, e.Text(text))
}

// PrintVerdict prints the result of checking one property, with its explanation. It puts the
// property's name first, unless the result is a measured value, whose description already includes
// the name.
func (e *Env) PrintVerdict(v verdict.Verdict) {
	var label i18n.Message
	if v.Measured.IsZero() {
		label = verdict.PropertyName(v.Property)
	}
	e.PrintWithSymbol(v.Symbol(), label, v.Describe())
}

// PrintVerdicts prints the results of the property checks. Without --verbose it prints only the
// unexpected ones, and those for the properties that the scenario is meant to demonstrate.
func (e *Env) PrintVerdicts(verdicts []verdict.Verdict) {
	var withinBounds []i18n.Message
	otherNames := map[verdict.Status][]string{}
	for _, v := range verdicts {
		isUnremarkable := v.AsExpected && v.Expected == string(verdict.Holds) && v.Detail.IsZero()
		switch {
		case !v.IsFeatured() && (!e.Verbose || v.Property == property.Timeline):
		case isUnremarkable && !v.IsFeatured() && v.Measured.IsZero():
			otherNames[v.Status] = append(otherNames[v.Status], v.Property)
		case isUnremarkable && v.Status == verdict.Holds && !v.Measured.IsZero() && !e.Verbose:
			withinBounds = append(withinBounds, v.Measured)
		default:
			e.PrintVerdict(v)
		}
	}
	if len(withinBounds) > 0 {
		e.PrintWithSymbol(verdict.SymbolHolds, i18n.New("command.verdicts.as-expected"), i18n.Clauses(withinBounds...))
	}
	if names := otherNames[verdict.Holds]; len(names) > 0 {
		e.PrintWithSymbol(verdict.SymbolHolds, i18n.New("command.verdicts.hold"), i18n.List(names...))
	}
	if names := otherNames[verdict.Vacuous]; len(names) > 0 {
		e.PrintWithSymbol(verdict.SymbolVacuous, verdict.Vacuous.Describe(), i18n.List(names...))
	}
}

// PrintHiddenCount prints one line that counts, by status, the verdicts that only --verbose would
// show. total is the number of all checks, whether shown or not. The argument `omitted` holds
// further verdicts to count: ones that are normally shown, but that the caller has left out. With
// --verbose it prints nothing.
func (e *Env) PrintHiddenCount(verdicts []verdict.Verdict, total int, omitted ...verdict.Verdict) {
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
	if hidden == 0 || e.Verbose {
		return
	}
	var parts []i18n.Message
	for _, status := range []verdict.Status{verdict.Holds, verdict.Violated, verdict.Unknown, verdict.Vacuous} {
		if counts[status] > 0 {
			parts = append(parts, i18n.New("command.hidden."+string(status), "Count", counts[status]))
		}
	}
	fmt.Fprintln(e.Out, e.Paint.Faint(e.Text(i18n.New("command.verdicts.hidden", "Count", hidden, "Total", total, "Statuses", i18n.List(parts...)))))
}

// PrintOutcome prints one line that says whether every property check had the result that the
// scenario expects.
func (e *Env) PrintOutcome(verdicts []verdict.Verdict) {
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
		e.PrintConclusion(verdict.Violated, i18n.New("command.outcome.unexpected", "Count", unexpected, "Total", len(verdicts)))
	case unknown > 0:
		e.PrintConclusion(verdict.Unknown, i18n.New("command.outcome.unknown", "Count", unknown, "Total", len(verdicts)))
	case vacuous > 0:
		e.PrintConclusion(verdict.Holds, i18n.New("command.outcome.partly-exercised", "Passed", passed, "Total", len(verdicts), "Count", vacuous))
	default:
		e.PrintConclusion(verdict.Holds, i18n.New("command.outcome.passed", "Checks", Count("command.count.checks", passed)))
	}
}

// PrintStepCommand prints the command line that opens the stepper at the violation v. args holds
// the arguments of `step` that select the run. It prints nothing if v is no violation.
func (e *Env) PrintStepCommand(v verdict.Verdict, args ...string) {
	if v.Status != verdict.Violated || e.IsUnrepeatable {
		return
	}
	e.PrintRepeatCommand(e.Text(i18n.New("command.open-violation", "Command", e.StepCommand(v, args...))))
}

// StepCommand returns the command line that opens the stepper at the violation v.
func (e *Env) StepCommand(v verdict.Verdict, args ...string) string {
	at := "violation"
	if v.Step > 0 {
		at = fmt.Sprint(v.Step)
	}
	return cli.CommandLine(slices.Concat([]string{"step"}, args, e.ChangedFlags("lang"), []string{"--at", at})...)
}

// PrintFirstStepCommand calls printStepCommand for the first failure in report, if there is one.
// args holds the arguments of `step` that select the scenario or the trace.
func (e *Env) PrintFirstStepCommand(report *runner.Report, args ...string) {
	at := slices.IndexFunc(report.Verdicts, func(v verdict.Verdict) bool { return v.Fails() && v.Status == verdict.Violated })
	if at < 0 {
		return
	}
	if len(report.Runs) > 1 {
		args = slices.Concat(args, []string{"--run", report.Verdicts[at].Run})
	}
	e.PrintStepCommand(report.Verdicts[at], args...)
}

// PrintEditCommand prints the command line that runs the scenario of the failure f, which is saved
// in the named file.
func (e *Env) PrintEditCommand(f *scenarios.Failure, file string) {
	args := []string{"run", file, "--seed", fmt.Sprint(f.Seed)}
	if f.Mutant != "" {
		args = append(args, "--mutant", f.Mutant)
	}
	e.PrintRepeatCommand(e.Text(i18n.New("command.run-saved-scenario", "Command", cli.CommandLine(args...))))
}

// PrintTable prints rows of messages in aligned columns. The first row is the header.
func (e *Env) PrintTable(rows [][]i18n.Message) {
	PrintColumns(e.Out, cli.Map(rows, func(row []i18n.Message) []string { return cli.Map(row, e.Text) }))
}

// FromSeconds converts a number of seconds to a duration.
func FromSeconds(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }
