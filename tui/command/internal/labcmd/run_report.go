package labcmd

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/expect"
	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/stats"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/tui"
	"quorumlab/tui/command/internal/labcli"
)

// eventIndent indents the continuation lines of an event's description, so that they begin after
// the columns for the event's time and kind.
const eventIndent = "                    "

// maxListedOperations is the largest number of client operations that `run` lists among the events
// of a run. `replay` and `shrink` list all of them.
const maxListedOperations = 24

// minListedWait is how long a client operation must take for the printed timeline of a run to show
// its request as well as its response. Every attempt of a repeated request is shown.
const minListedWait = 100 * time.Millisecond

// addRunOutputFlags adds --lang and --verbose to a command that prints the events and verdicts of a
// scenario's runs.
func (l *lab) addRunOutputFlags(cmd *cobra.Command) {
	l.AddLanguageFlag(cmd)
	l.AddVerboseFlag(cmd, "every check, the protocol's routine events, the choices and answers of a lesson's questions, and the measurements")
}

// printReport prints the title of a scenario, followed by the events and verdicts of each of its
// runs. A lesson that went as it is written ends with its conclusion, and any other scenario with the counts of its checks.
func (l *lab) printReport(scenario *spec.Scenario, report *runner.Report) {
	fmt.Fprintln(l.Out, l.title(scenario.Name, scenario.Title))
	if scenario.Source != "" && l.Verbose {
		fmt.Fprintln(l.Out, l.Paint.Faint(scenario.Source))
	}
	l.printLessonIntroduction(scenario, report)
	l.printRuns(report, maxListedOperations)
	last := &report.Runs[len(report.Runs)-1]
	if scenario.Conclusion == "" || !report.Passed() || !followsNarration(last) || len(report.Runs) != len(scenario.Runs) {
		l.printCounts(report)
		return
	}
	if l.Verbose || report.Inconclusive() {
		l.printCounts(report)
		fmt.Fprintln(l.Out)
	}
	labcli.PrintParagraph(l.Out, "", "", scenario.Conclusion)
	fmt.Fprint(l.Out, tui.FormatCode(scenario.Code, l.Lang))
}

// printLessonIntroduction prints the preface to a lesson, which is a scenario with commentary for
// students. The preface is the scenario's description, a warning if the user has changed the run so
// that the commentary may be wrong, and a warning if the output gives away the answers to the
// lesson's questions. It prints nothing for other scenarios.
func (l *lab) printLessonIntroduction(scenario *spec.Scenario, report *runner.Report) {
	var isLesson, isChanged, hasQuestion bool
	for i := range report.Runs {
		if result := &report.Runs[i]; result.Run.IsAnchored() {
			isLesson = isLesson || slices.ContainsFunc(result.Events, func(e runner.Event) bool { return e.IsNarration() })
			isChanged = isChanged || result.Run.IsTimelineWaived
			hasQuestion = hasQuestion || slices.ContainsFunc(result.Events, func(e runner.Event) bool { return len(e.Choices) > 1 })
		}
	}
	if isLesson && scenario.About != "" {
		labcli.PrintParagraph(l.Out, "", "", strings.Join(strings.Fields(scenario.About), " "))
	}
	if isLesson && isChanged {
		labcli.PrintParagraph(l.Out, "", "", l.Text(i18n.New("command.run.lesson-changed")))
	}
	if hasQuestion {
		labcli.PrintParagraph(l.Out, "", "", l.Text(i18n.New("command.run.lesson-answers")))
	}
}

// followsNarration reports whether the run's scenario has commentary, and the run did all that the
// commentary says. If so, the commentary already explains the run to the user.
func followsNarration(result *runner.Result) bool {
	return slices.ContainsFunc(result.Events, func(e runner.Event) bool { return e.IsNarration() }) &&
		slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool { return v.Property == property.Timeline && v.Status == verdict.Holds })
}

// isOmittedFromLesson reports whether the verdict v, which would normally be printed, is hidden to
// keep the output of a lesson (a run with commentary for students) short. It is hidden if the run,
// as expected, never exercised the checked property, or if it only counts events for a test. Verbose output hides nothing.
func (l *lab) isOmittedFromLesson(result *runner.Result, v verdict.Verdict) bool {
	isUninformative := v.Status == verdict.Vacuous || v.Property == property.Happens
	return !l.Verbose && v.IsFeatured() && isUninformative && v.AsExpected && followsNarration(result)
}

// isAboutTradeoffs reports whether it makes sense to say what a run gave up, consistency or
// availability. That is so if the run violated a property or was checked for availability. Other
// runs may refuse requests by design, which must not be reported as lost availability.
func isAboutTradeoffs(result *runner.Result) bool {
	return slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool {
		return v.Status == verdict.Violated || v.Property == property.Availability
	})
}

// title returns a name in bold, followed by its description if there is one.
func (l *lab) title(name, description string) string {
	if description == "" {
		return l.Paint.Strong(name)
	}
	return l.Text(i18n.New("command.labelled", "Label", l.Paint.Strong(name), "Text", description))
}

// printRuns prints the timeline and the verdicts of each run of a scenario, and then a summary. A
// timeline includes the client operations only if there are at most maxOperations of them.
func (l *lab) printRuns(report *runner.Report, maxOperations int) {
	for i := range report.Runs {
		result := &report.Runs[i]
		events := result.Events
		if len(result.History) <= maxOperations {
			events = eventsWithClients(result)
		}
		if !l.Verbose {
			events = mainEvents(events, report.Runs[:i])
		}
		fmt.Fprintf(l.Out, "\n%s\n", l.title(result.Run.Name, result.Run.Title))
		l.printEvents(events, result)
		l.printVerdicts(slices.DeleteFunc(slices.Clone(result.Verdicts), func(v verdict.Verdict) bool { return l.isOmittedFromLesson(result, v) }))
		if result.Failure != nil {
			labcli.PrintStack(l.Out, result.Failure.Stack)
		}
		l.printRunGoals(result.Goals)
		if l.Verbose {
			l.printMeasurements(result)
		}
		l.printRemarks(result)
	}
	l.printSummary(report)
}

// mainEvents filters the timeline of a simulated run down to what is shown without --verbose. It
// drops the protocol's routine events and questions that offer no choices. It also drops commentary
// that an earlier run of the same scenario has already shown at the same simulated time.
func mainEvents(events []runner.Event, earlier []runner.Result) []runner.Event {
	return slices.DeleteFunc(slices.Clone(events), func(event runner.Event) bool {
		isSame := func(other runner.Event) bool { return other.At == event.At && other.Text.Equal(event.Text) }
		if event.Kind == runner.NarrationEvent {
			return slices.ContainsFunc(earlier, func(r runner.Result) bool { return slices.ContainsFunc(r.Events, isSame) })
		}
		return event.IsDetail || len(event.Choices) == 1
	})
}

// eventsWithClients returns the events of a run together with its client operations, ordered by time.
func eventsWithClients(result *runner.Result) []runner.Event {
	events := slices.Clone(result.Events)
	add := func(at int64, step uint64, text i18n.Message) {
		events = append(events, runner.Event{At: time.Duration(at), Step: step, Kind: runner.ClientEvent, Text: text})
	}
	for i := range result.History {
		op, steps := &result.History[i], result.OperationSteps[i]
		client := i18n.New("command.event.client", "Number", op.Session)
		if at := int(op.Session) - 1; at >= 0 && at < len(result.Run.Clients) {
			client = i18n.Plain(result.Run.Clients[at].Name)
		}
		request, nodes := op.DescribeRequest(), append(slices.Clone(op.Tried), op.Node)
		if op.Return == history.Never || time.Duration(op.Return-op.Invoke) >= minListedWait || len(op.Tried) > 0 {
			add(op.Invoke, steps.Invoke, i18n.New("command.event.request", "Client", client, "Node", nodes[0], "Request", request))
		}
		for k, retry := range steps.Retries {
			add(int64(retry.At), retry.Step, i18n.New("command.event.retry", "Client", client, "Node", nodes[k+1], "Request", request))
		}
		if op.Return != history.Never {
			add(op.Return, steps.Return,
				i18n.New("command.event.response", "Client", client, "Node", op.Node, "Request", request, "Response", op.DescribeResponse()))
		}
	}
	runner.SortEvents(&result.Run, events)
	return events
}

// printEvents prints the timeline of a run, with the time and kind of each event. An event at a
// simulator step that the verdicts in result refer to also shows the step's number, so that the
// reader can find it. If a property unexpectedly fails between two events, a line marks the place.
func (l *lab) printEvents(events []runner.Event, result *runner.Result) {
	cited := result.CitedSteps()
	unmarked := slices.DeleteFunc(slices.Clone(result.Verdicts), func(v verdict.Verdict) bool {
		return !v.Fails() || v.Step == 0 || slices.ContainsFunc(events, func(e runner.Event) bool { return e.Step == v.Step && !e.IsNarration() })
	})
	slices.SortStableFunc(unmarked, func(a, b verdict.Verdict) int { return cmp.Compare(a.Step, b.Step) })
	markFailuresBefore := func(step uint64) {
		for ; len(unmarked) > 0 && unmarked[0].Step < step; unmarked = unmarked[1:] {
			text := i18n.New("command.event.violation", "Property", verdict.PropertyName(unmarked[0].Property), "Step", i18n.Step(unmarked[0].Step))
			fmt.Fprintln(l.Out, eventIndent+l.Paint.Violated(verdict.SymbolViolated+" "+l.Text(text)))
		}
	}
	printRow := func(at time.Duration, kind string, text i18n.Message) {
		kind += strings.Repeat(" ", max(0, 8-tui.Columns(kind)))
		labcli.PrintParagraph(l.Out, l.Paint.Faint(fmt.Sprintf("%10s", stepper.FormatTime(at)))+"  "+kind, eventIndent, l.Text(text))
	}
	for _, event := range events {
		markFailuresBefore(event.Step)
		kind := ""
		if event.Kind != runner.NarrationEvent {
			kind = l.Text(i18n.New("command.kind." + string(event.Kind)))
		}
		if event.Kind == runner.FaultEvent {
			kind = l.Paint.Violated(kind)
		}
		if slices.Contains(cited, event.Step) && !event.IsNarration() {
			event.Text = i18n.New("verdict.at-step", "Text", event.Text, "Step", i18n.Step(event.Step))
		}
		printRow(event.At, kind, event.Text)
		for i, choice := range event.Choices {
			if choice.Text != "" && l.Verbose {
				labcli.PrintParagraph(l.Out, eventIndent, eventIndent+"   ", l.Text(i18n.New("timeline.choice", "Number", i+1, "Text", choice.Text)))
			}
		}
		if event.Choices != nil && l.Verbose {
			printRow(event.At, l.Text(i18n.New("command.kind.answer")), stepper.Stop{Choices: event.Choices}.Explain(0))
		}
	}
	markFailuresBefore(math.MaxUint64)
}

// printMeasurements prints the share of requests that were answered in a run, for each group of
// clients such as those on the majority side of a partition. It also prints how long prepared
// transactions waited for their outcome.
func (l *lab) printMeasurements(result *runner.Result) {
	if sides := result.Sides(); len(sides) > 0 {
		period := i18n.New("command.availability.during-faults")
		switch {
		case len(result.Faults) == 0:
			period = i18n.New("command.availability.no-faults")
		case !result.HasLastingFault():
			period = i18n.New("command.availability.after-first-fault")
		case result.Real:
			period = i18n.New("command.availability.sent-during-faults")
		}
		if result.Run.Deadline > 0 {
			l.printParagraph(i18n.New("command.availability.within", "Deadline", result.Run.Deadline, "Period", period))
		} else {
			l.printParagraph(i18n.New("command.availability.answered", "Period", period))
		}
		for _, side := range sides {
			var shares []i18n.Message
			for _, kind := range side.Kinds {
				shares = append(shares, i18n.New("command.availability.share", "Operations", expect.DescribeOperations("", kind.Kind), "Share", kind.Share))
			}
			l.printDetail(i18n.New("command.labelled", "Label", side.Name, "Text", i18n.List(shares...)))
		}
	}
	if d := result.InDoubt; d != nil {
		l.printParagraph(i18n.New("command.in-doubt", "Branches", d.Branches, "Open", d.Open, "Longest", fromSeconds(d.LongestSeconds),
			"LockTime", fromSeconds(d.LockSeconds), "Blocked", d.Bystanders))
	}
}

// printRemarks prints the remarks that follow the verdicts on a run of a scenario. They name the
// work that a real cluster completed, the faults that were skipped, the expected results that were
// not checked, and the guarantees that the protocol gave up, such as availability.
func (l *lab) printRemarks(result *runner.Result) {
	l.printWork(result)
	l.printClientErrors(result)
	l.printUnchecked(result.Unchecked, false)
	if !result.Maintenance.IsZero() {
		l.printParagraph(i18n.New("command.run.maintenance", "Jobs", result.Maintenance))
	}
	const unplayedShownMax = 5
	if len(result.Unplayed) > unplayedShownMax && !l.Verbose {
		l.printParagraph(labcli.Count("command.run.unplayed-count", len(result.Unplayed)))
	} else if len(result.Unplayed) > 0 {
		l.printParagraph(i18n.New("command.run.unplayed", "Entries", i18n.Clauses(result.Unplayed...)))
	}
	hasFailed := slices.ContainsFunc(result.Verdicts, verdict.Verdict.Fails) // A bug is no trade-off.
	if !l.Verbose && (hasFailed || followsNarration(result) && !isAboutTradeoffs(result)) {
		return
	}
	if tradeoffs := i18n.Clauses(result.Tradeoffs(0)...); l.Verbose || !tradeoffs.Has("check.tradeoff.nothing") {
		l.printParagraph(i18n.New("command.run.gave-up", "Tradeoffs", tradeoffs))
	}
}

// printWork prints what a real cluster has completed, if its clients have sent requests.
func (l *lab) printWork(result *runner.Result) {
	if result.Work == nil || result.Work.Overall.Sent.Total == 0 {
		return
	}
	printPeriod := func(id string, t stats.Throughput) {
		period := i18n.New(id, "Duration", fromSeconds(t.Seconds).Round(100*time.Millisecond))
		l.printParagraph(i18n.New("command.run.work", "Period", period, "Completed", t.Acknowledged, "Rate", fmt.Sprint(t.PerSecond()),
			"Share", t.Sent, "Deadline", result.Run.Deadline))
	}
	if result.Work.Seconds > 0 {
		printPeriod("command.run.work.faults", result.Work.Throughput)
	}
	printPeriod("command.run.work.overall", result.Work.Overall)
}

// printClientErrors prints what the clients of a foreign server report, if its run has not passed.
func (l *lab) printClientErrors(result *runner.Result) {
	const shownMax = 3
	if !result.IsForeign || !slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool { return !v.AsExpected }) {
		return
	}
	var counts []i18n.Message
	for _, e := range result.FrequentErrors(shownMax) {
		counts = append(counts, i18n.New("command.run.error-count", "Number", e.Count, "Error", e.Text))
	}
	if counts != nil {
		l.printParagraph(i18n.New("command.run.errors", "Errors", i18n.Clauses(counts...)))
	}
}

// printSummary prints the closing lines after all runs of a scenario have been printed.
func (l *lab) printSummary(report *runner.Report) {
	fmt.Fprintln(l.Out)
	runs, steps, duration := labcli.Count("command.count.runs", len(report.Runs)), labcli.Count("command.count.steps", report.Steps), fromSeconds(report.VirtualSeconds)
	switch {
	case !l.Verbose:
	case report.Hash == "": // The nodes were real processes.
		l.printLine(i18n.New("command.run.totals-real", "Seed", report.Seed, "Runs", runs, "Steps", steps, "Duration", duration))
	default:
		l.printLine(i18n.New("command.run.totals", "Seed", report.Seed, "Hash", report.Hash, "Runs", runs, "Steps", steps, "Duration", duration))
	}
	if report.Mutant != "" {
		l.printLine(i18n.New("command.mutant-planted", "Mutant", report.Mutant))
	}
	wasExecuted := func(u spec.Unchecked) bool { // printRemarks has already listed the unchecked expectations of executed runs.
		return slices.ContainsFunc(report.Runs, func(r runner.Result) bool { return r.Run.Name == u.Run })
	}
	l.printUnchecked(slices.DeleteFunc(slices.Clone(report.Unchecked), wasExecuted), true)
}

// printCounts prints how many checks of a scenario's runs were not shown, and whether every result was as expected.
func (l *lab) printCounts(report *runner.Report) {
	var omitted []verdict.Verdict
	for i := range report.Runs {
		for _, v := range report.Runs[i].Verdicts {
			if l.isOmittedFromLesson(&report.Runs[i], v) {
				omitted = append(omitted, v)
			}
		}
	}
	l.printHiddenCount(report.Verdicts, len(report.Verdicts), omitted...)
	l.printOutcome(report.Verdicts)
}
