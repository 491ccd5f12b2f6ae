package labcli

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
)

// eventIndent indents the continuation lines of an event's description, so that they begin after
// the columns for the event's time and kind.
const eventIndent = "                    "

// MaxListedOperations is the largest number of client operations that `run` lists among the events
// of a run. `replay` and `shrink` list all of them.
const MaxListedOperations = 24

// minListedWait is how long a client operation must take for the printed timeline of a run to show
// its request as well as its response. Every attempt of a repeated request is shown.
const minListedWait = 100 * time.Millisecond

// AddRunOutputFlags adds --lang and --verbose to a command that prints the events and verdicts of a
// scenario's runs.
func (e *Env) AddRunOutputFlags(cmd *cobra.Command) {
	e.AddLanguageFlag(cmd)
	e.AddVerboseFlag(cmd, "every check, the protocol's routine events, the choices and answers of a lesson's questions, and the measurements")
}

// PrintReport prints the title of a scenario, followed by the events and verdicts of each of its
// runs. A lesson that went as it is written ends with its conclusion, and any other scenario with the counts of its checks.
func (e *Env) PrintReport(scenario *spec.Scenario, report *runner.Report) {
	fmt.Fprintln(e.Out, e.Title(scenario.Name, scenario.Title))
	if scenario.Source != "" && e.Verbose {
		fmt.Fprintln(e.Out, e.Paint.Faint(scenario.Source))
	}
	e.printLessonIntroduction(scenario, report)
	e.PrintRuns(report, MaxListedOperations)
	last := &report.Runs[len(report.Runs)-1]
	if scenario.Conclusion == "" || !report.Passed() || !followsNarration(last) || len(report.Runs) != len(scenario.Runs) {
		e.PrintCounts(report)
		return
	}
	if e.Verbose || report.Inconclusive() {
		e.PrintCounts(report)
		fmt.Fprintln(e.Out)
	}
	PrintParagraph(e.Out, "", "", scenario.Conclusion)
	fmt.Fprint(e.Out, tui.FormatCode(scenario.Code, e.Lang))
}

// printLessonIntroduction prints the preface to a lesson, which is a scenario with commentary for
// students. The preface is the scenario's description, a warning if the user has changed the run so
// that the commentary may be wrong, and a warning if the output gives away the answers to the
// lesson's questions. It prints nothing for other scenarios.
func (e *Env) printLessonIntroduction(scenario *spec.Scenario, report *runner.Report) {
	var isLesson, isChanged, hasQuestion bool
	for i := range report.Runs {
		if result := &report.Runs[i]; result.Run.IsAnchored() {
			isLesson = isLesson || slices.ContainsFunc(result.Events, func(e runner.Event) bool { return e.IsNarration() })
			isChanged = isChanged || result.Run.IsTimelineWaived
			hasQuestion = hasQuestion || slices.ContainsFunc(result.Events, func(e runner.Event) bool { return len(e.Choices) > 1 })
		}
	}
	if isLesson && scenario.About != "" {
		PrintParagraph(e.Out, "", "", strings.Join(strings.Fields(scenario.About), " "))
	}
	if isLesson && isChanged {
		PrintParagraph(e.Out, "", "", e.Text(i18n.New("command.run.lesson-changed")))
	}
	if hasQuestion {
		PrintParagraph(e.Out, "", "", e.Text(i18n.New("command.run.lesson-answers")))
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
func (e *Env) isOmittedFromLesson(result *runner.Result, v verdict.Verdict) bool {
	isUninformative := v.Status == verdict.Vacuous || v.Property == property.Happens
	return !e.Verbose && v.IsFeatured() && isUninformative && v.AsExpected && followsNarration(result)
}

// isAboutTradeoffs reports whether it makes sense to say what a run gave up, consistency or
// availability. That is so if the run violated a property or was checked for availability. Other
// runs may refuse requests by design, which must not be reported as lost availability.
func isAboutTradeoffs(result *runner.Result) bool {
	return slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool {
		return v.Status == verdict.Violated || v.Property == property.Availability
	})
}

// Title returns a name in bold, followed by its description if there is one.
func (e *Env) Title(name, description string) string {
	if description == "" {
		return e.Paint.Strong(name)
	}
	return e.Text(i18n.New("command.labelled", "Label", e.Paint.Strong(name), "Text", description))
}

// PrintRuns prints the timeline and the verdicts of each run of a scenario, and then a summary. A
// timeline includes the client operations only if there are at most maxOperations of them.
func (e *Env) PrintRuns(report *runner.Report, maxOperations int) {
	for i := range report.Runs {
		result := &report.Runs[i]
		events := result.Events
		if len(result.History) <= maxOperations {
			events = EventsWithClients(result)
		}
		if !e.Verbose {
			events = MainEvents(events, report.Runs[:i])
		}
		fmt.Fprintf(e.Out, "\n%s\n", e.Title(result.Run.Name, result.Run.Title))
		e.PrintEvents(events, result)
		e.PrintVerdicts(slices.DeleteFunc(slices.Clone(result.Verdicts), func(v verdict.Verdict) bool { return e.isOmittedFromLesson(result, v) }))
		if result.Failure != nil {
			PrintStack(e.Out, result.Failure.Stack)
		}
		e.printRunGoals(result.Goals)
		if e.Verbose {
			e.printMeasurements(result)
		}
		e.printRemarks(result)
	}
	e.printSummary(report)
}

// MainEvents filters the timeline of a simulated run down to what is shown without --verbose. It
// drops the protocol's routine events and questions that offer no choices. It also drops commentary
// that an earlier run of the same scenario has already shown at the same simulated time.
func MainEvents(events []runner.Event, earlier []runner.Result) []runner.Event {
	return slices.DeleteFunc(slices.Clone(events), func(event runner.Event) bool {
		isSame := func(other runner.Event) bool { return other.At == event.At && other.Text.Equal(event.Text) }
		if event.Kind == runner.NarrationEvent {
			return slices.ContainsFunc(earlier, func(r runner.Result) bool { return slices.ContainsFunc(r.Events, isSame) })
		}
		return event.IsDetail || len(event.Choices) == 1
	})
}

// EventsWithClients returns the events of a run together with its client operations, ordered by time.
func EventsWithClients(result *runner.Result) []runner.Event {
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

// PrintEvents prints the timeline of a run, with the time and kind of each event. An event at a
// simulator step that the verdicts in result refer to also shows the step's number, so that the
// reader can find it. If a property unexpectedly fails between two events, a line marks the place.
func (e *Env) PrintEvents(events []runner.Event, result *runner.Result) {
	cited := result.CitedSteps()
	unmarked := slices.DeleteFunc(slices.Clone(result.Verdicts), func(v verdict.Verdict) bool {
		return !v.Fails() || v.Step == 0 || slices.ContainsFunc(events, func(e runner.Event) bool { return e.Step == v.Step && !e.IsNarration() })
	})
	slices.SortStableFunc(unmarked, func(a, b verdict.Verdict) int { return cmp.Compare(a.Step, b.Step) })
	markFailuresBefore := func(step uint64) {
		for ; len(unmarked) > 0 && unmarked[0].Step < step; unmarked = unmarked[1:] {
			text := i18n.New("command.event.violation", "Property", verdict.PropertyName(unmarked[0].Property), "Step", i18n.Step(unmarked[0].Step))
			fmt.Fprintln(e.Out, eventIndent+e.Paint.Violated(verdict.SymbolViolated+" "+e.Text(text)))
		}
	}
	printRow := func(at time.Duration, kind string, text i18n.Message) {
		kind += strings.Repeat(" ", max(0, 8-tui.Columns(kind)))
		PrintParagraph(e.Out, e.Paint.Faint(fmt.Sprintf("%10s", stepper.FormatTime(at)))+"  "+kind, eventIndent, e.Text(text))
	}
	for _, event := range events {
		markFailuresBefore(event.Step)
		kind := ""
		if event.Kind != runner.NarrationEvent {
			kind = e.Text(i18n.New("command.kind." + string(event.Kind)))
		}
		if event.Kind == runner.FaultEvent {
			kind = e.Paint.Violated(kind)
		}
		if slices.Contains(cited, event.Step) && !event.IsNarration() {
			event.Text = i18n.New("verdict.at-step", "Text", event.Text, "Step", i18n.Step(event.Step))
		}
		printRow(event.At, kind, event.Text)
		for i, choice := range event.Choices {
			if choice.Text != "" && e.Verbose {
				PrintParagraph(e.Out, eventIndent, eventIndent+"   ", e.Text(i18n.New("timeline.choice", "Number", i+1, "Text", choice.Text)))
			}
		}
		if event.Choices != nil && e.Verbose {
			printRow(event.At, e.Text(i18n.New("command.kind.answer")), stepper.Stop{Choices: event.Choices}.Explain(0))
		}
	}
	markFailuresBefore(math.MaxUint64)
}

// printMeasurements prints the share of requests that were answered in a run, for each group of
// clients such as those on the majority side of a partition. It also prints how long prepared
// transactions waited for their outcome.
func (e *Env) printMeasurements(result *runner.Result) {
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
			e.PrintParagraph(i18n.New("command.availability.within", "Deadline", result.Run.Deadline, "Period", period))
		} else {
			e.PrintParagraph(i18n.New("command.availability.answered", "Period", period))
		}
		for _, side := range sides {
			var shares []i18n.Message
			for _, kind := range side.Kinds {
				shares = append(shares, i18n.New("command.availability.share", "Operations", expect.DescribeOperations("", kind.Kind), "Share", kind.Share))
			}
			e.PrintDetail(i18n.New("command.labelled", "Label", side.Name, "Text", i18n.List(shares...)))
		}
	}
	if d := result.InDoubt; d != nil {
		e.PrintParagraph(i18n.New("command.in-doubt", "Branches", d.Branches, "Open", d.Open, "Longest", FromSeconds(d.LongestSeconds),
			"LockTime", FromSeconds(d.LockSeconds), "Blocked", d.Bystanders))
	}
}

// printRemarks prints the remarks that follow the verdicts on a run of a scenario. They name the
// work that a real cluster completed, the faults that were skipped, the expected results that were
// not checked, and the guarantees that the protocol gave up, such as availability.
func (e *Env) printRemarks(result *runner.Result) {
	e.printWork(result)
	e.printClientErrors(result)
	e.PrintUnchecked(result.Unchecked, false)
	if !result.Maintenance.IsZero() {
		e.PrintParagraph(i18n.New("command.run.maintenance", "Jobs", result.Maintenance))
	}
	const unplayedShownMax = 5
	if len(result.Unplayed) > unplayedShownMax && !e.Verbose {
		e.PrintParagraph(Count("command.run.unplayed-count", len(result.Unplayed)))
	} else if len(result.Unplayed) > 0 {
		e.PrintParagraph(i18n.New("command.run.unplayed", "Entries", i18n.Clauses(result.Unplayed...)))
	}
	hasFailed := slices.ContainsFunc(result.Verdicts, verdict.Verdict.Fails) // A bug is no trade-off.
	if !e.Verbose && (hasFailed || followsNarration(result) && !isAboutTradeoffs(result)) {
		return
	}
	if tradeoffs := i18n.Clauses(result.Tradeoffs(0)...); e.Verbose || !tradeoffs.Has("check.tradeoff.nothing") {
		e.PrintParagraph(i18n.New("command.run.gave-up", "Tradeoffs", tradeoffs))
	}
}

// printWork prints what a real cluster has completed, if its clients have sent requests.
func (e *Env) printWork(result *runner.Result) {
	if result.Work == nil || result.Work.Overall.Sent.Total == 0 {
		return
	}
	printPeriod := func(id string, t stats.Throughput) {
		period := i18n.New(id, "Duration", FromSeconds(t.Seconds).Round(100*time.Millisecond))
		e.PrintParagraph(i18n.New("command.run.work", "Period", period, "Completed", t.Acknowledged, "Rate", fmt.Sprint(t.PerSecond()),
			"Share", t.Sent, "Deadline", result.Run.Deadline))
	}
	if result.Work.Seconds > 0 {
		printPeriod("command.run.work.faults", result.Work.Throughput)
	}
	printPeriod("command.run.work.overall", result.Work.Overall)
}

// printClientErrors prints what the clients of a foreign server report, if its run has not passed.
func (e *Env) printClientErrors(result *runner.Result) {
	const shownMax = 3
	if !result.IsForeign || !slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool { return !v.AsExpected }) {
		return
	}
	var counts []i18n.Message
	for _, e := range result.FrequentErrors(shownMax) {
		counts = append(counts, i18n.New("command.run.error-count", "Number", e.Count, "Error", e.Text))
	}
	if counts != nil {
		e.PrintParagraph(i18n.New("command.run.errors", "Errors", i18n.Clauses(counts...)))
	}
}

// printSummary prints the closing lines after all runs of a scenario have been printed.
func (e *Env) printSummary(report *runner.Report) {
	fmt.Fprintln(e.Out)
	runs, steps, duration := Count("command.count.runs", len(report.Runs)), Count("command.count.steps", report.Steps), FromSeconds(report.VirtualSeconds)
	switch {
	case !e.Verbose:
	case report.Hash == "": // The nodes were real processes.
		e.PrintLine(i18n.New("command.run.totals-real", "Seed", report.Seed, "Runs", runs, "Steps", steps, "Duration", duration))
	default:
		e.PrintLine(i18n.New("command.run.totals", "Seed", report.Seed, "Hash", report.Hash, "Runs", runs, "Steps", steps, "Duration", duration))
	}
	if report.Mutant != "" {
		e.PrintLine(i18n.New("command.mutant-planted", "Mutant", report.Mutant))
	}
	wasExecuted := func(u spec.Unchecked) bool { // printRemarks has already listed the unchecked expectations of executed runs.
		return slices.ContainsFunc(report.Runs, func(r runner.Result) bool { return r.Run.Name == u.Run })
	}
	e.PrintUnchecked(slices.DeleteFunc(slices.Clone(report.Unchecked), wasExecuted), true)
}

// PrintCounts prints how many checks of a scenario's runs were not shown, and whether every result was as expected.
func (e *Env) PrintCounts(report *runner.Report) {
	var omitted []verdict.Verdict
	for i := range report.Runs {
		for _, v := range report.Runs[i].Verdicts {
			if e.isOmittedFromLesson(&report.Runs[i], v) {
				omitted = append(omitted, v)
			}
		}
	}
	e.PrintHiddenCount(report.Verdicts, len(report.Verdicts), omitted...)
	e.PrintOutcome(report.Verdicts)
}

// GoalSymbol returns the symbol for the status of a goal. Missing a goal is no failure.
func GoalSymbol(status verdict.Status) string {
	if status == verdict.Unreachable {
		return verdict.SymbolVacuous
	}
	return status.Symbol()
}

// printRunGoals prints whether and when a run has reached each goal.
func (e *Env) printRunGoals(goals []verdict.Verdict) {
	for _, v := range goals {
		e.PrintWithSymbol(GoalSymbol(v.Status), i18n.Plain(v.Property), v.Detail)
	}
}
