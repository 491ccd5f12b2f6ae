package labcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
	"quorumlab/tui"
	"quorumlab/tui/command/internal/cli"
)

// storyIndent is as wide as the time and kind columns of a story line.
const storyIndent = "                    "

// printStory prints what happened, a line each, by virtual time. Lines of the steps that
// verdicts cite show their numbers.
func (l *lab) printStory(story []runner.Event, cited []uint64) {
	tell := func(at time.Duration, kind, text string) {
		word := l.Say(kind)
		word += strings.Repeat(" ", max(0, 7-tui.Columns(word)))
		switch kind {
		case "fault":
			word = l.Paint.Violated(word)
		case "ask", "answer":
			word = l.Paint.Holds(word)
		}
		cli.PrintParagraph(l.Out, l.Paint.Faint(fmt.Sprintf("%10s", stepper.FormatTime(at)))+"  "+word+" ", storyIndent, text)
	}
	for _, line := range story {
		kind := string(line.Kind)
		if line.Kind == runner.NarrationEvent {
			kind = ""
		}
		text := render.English(line.Text)
		if slices.Contains(cited, line.Step) {
			text += fmt.Sprintf(" (step %d)", line.Step)
		}
		if line.Kind != runner.NarrationEvent && line.Kind != runner.QuestionEvent { // narration is translated with its scenario
			text = l.Say(text)
		}
		tell(line.At, kind, text)
		if line.Answer != "" {
			tell(line.At, "answer", line.Answer)
		}
	}
}

// clientsToldMax is the most operations for which a story shows what each client did;
// beyond that only a replay does.
const clientsToldMax = 24

// waitTold is how long an operation must take for its start and end to be shown separately.
const waitTold = 100 * time.Millisecond

// withClients returns a run's story together with what its clients did.
func withClients(result *runner.Result) []runner.Event {
	story := slices.Clone(result.Events)
	tell := func(at int64, step uint64, format string, args ...any) {
		story = append(story, runner.Event{
			At: time.Duration(at), Step: step, Kind: runner.ClientEvent, Text: i18n.Plain(fmt.Sprintf(format, args...)),
		})
	}
	for i := range result.History {
		op, moment := &result.History[i], result.OperationSteps[i]
		client := fmt.Sprintf("client %d", op.Session)
		if at := int(op.Session) - 1; at >= 0 && at < len(result.Run.Clients) {
			client = result.Run.Clients[at].Name
		}
		if op.Return == history.Never || time.Duration(op.Return-op.Invoke) >= waitTold {
			tell(op.Invoke, moment.Invoke, "%s asks %s: %s", client, op.Node, render.English(op.DescribeRequest()))
		}
		if op.Return != history.Never {
			tell(op.Return, moment.Return, "%s at %s: %s → %s", client, op.Node, render.English(op.DescribeRequest()), render.English(op.DescribeResponse()))
		}
	}
	slices.SortStableFunc(story, func(a, b runner.Event) int { return cmp.Compare(a.At, b.At) })
	return story
}

// printReport shows a report to people: for each run the story, the verdicts, what was
// answered and what was given up; then the overall figures.
func (l *lab) printReport(scenario *spec.Scenario, report *runner.Report) {
	fmt.Fprintf(l.Out, "%s: %s\n", l.Paint.Strong(scenario.Name), scenario.Title)
	if scenario.Source != "" {
		fmt.Fprintln(l.Out, l.Paint.Faint(scenario.Source))
	}
	l.printRuns(report, clientsToldMax)
}

// printRuns prints all runs and their summary. The story of a run with at most the given number
// of operations includes what its clients did.
func (l *lab) printRuns(report *runner.Report, operations int) {
	for i := range report.Runs {
		l.printRun(&report.Runs[i], operations)
		if failure := report.Runs[i].Failure; failure != nil {
			l.printStack(failure.Stack)
		}
	}
	l.printSummary(report)
}

func (l *lab) printRun(result *runner.Result, operations int) {
	story := result.Events
	if len(result.History) <= operations {
		story = withClients(result)
	}
	fmt.Fprintf(l.Out, "\n%s", l.Paint.Strong(result.Run.Name))
	if result.Run.Title != "" {
		fmt.Fprintf(l.Out, ": %s", result.Run.Title)
	}
	fmt.Fprintln(l.Out)
	l.printStory(story, result.CitedSteps())
	l.printVerdicts(l.ofApplications(&result.Run, result.Verdicts))
	l.printAvailability(result)
	if d := result.InDoubt; d != nil {
		text := fmt.Sprintf("in doubt: %s, the longest %.3f s, %.3f lock-seconds in all; %s of others met such a lock",
			cli.Plural(d.Branches, "time"), d.LongestSeconds, d.LockSeconds, cli.Plural(d.Bystanders, "request"))
		if d.Open > 0 {
			text += fmt.Sprintf("; %d are in doubt at the end", d.Open)
		}
		cli.PrintParagraph(l.Out, "  ", "    ", l.Say(text))
	}
	if result.Work != nil {
		cli.PrintParagraph(l.Out, "  skipped: ", "    ", cli.Plural(result.Work.Skipped, "overdue request")+", which count as unanswered")
	}
	l.printUnchecked(result.Unchecked, false)
	if !result.Maintenance.IsZero() {
		cli.PrintParagraph(l.Out, "  maintenance: ", "    ", render.English(result.Maintenance))
	}
	if len(result.Unplayed) > 0 {
		cli.PrintParagraph(l.Out, "  ", "    ", l.Say("not played: "+render.English(i18n.Clauses(result.Unplayed...))))
	}
	cli.PrintParagraph(l.Out, "  ", "    ", l.Say("given up: "+render.English(i18n.Clauses(result.Tradeoffs(0)...))))
}

// ofApplications returns the verdicts to print. If a run has applications it is about them: the
// unremarkable verdicts on the service that they use are only counted, on a line of their own.
func (l *lab) ofApplications(run *spec.Run, verdicts []verdict.Verdict) []verdict.Verdict {
	service, err := l.Catalog.Lookup(run.Protocol)
	if err != nil || len(run.Applications) == 0 {
		return verdicts
	}
	count := map[verdict.Status]int{}
	rest := slices.DeleteFunc(slices.Clone(verdicts), func(v verdict.Verdict) bool {
		_, named := run.Expect.Properties[v.Property]
		plain := service.HasInvariant(v.Property) && !named && v.AsExpected || v.Property == property.Linearizable && v.Status == verdict.Vacuous && v.AsExpected
		if plain {
			count[v.Status]++
		}
		return plain
	})
	if len(count) > 0 {
		line := fmt.Sprintf("the service itself (%s): properties that hold: %d; not put to the test: %d", service.Name, count[verdict.Holds], count[verdict.Vacuous])
		cli.PrintParagraph(l.Out, "  ", "      ", l.Say(line))
	}
	return rest
}

// printVerdicts prints one line per verdict. Invariants that hold as expected share one,
// and so do those that were never tested, and those that are unknown without a reason.
func (l *lab) printVerdicts(verdicts []verdict.Verdict) {
	var plain, untested, unknown []string
	for _, v := range verdicts {
		switch same := v.AsExpected && v.Expected == string(verdict.Holds) && v.Detail.IsZero() && v.Measured.IsZero(); {
		case same && v.Status == verdict.Vacuous:
			untested = append(untested, v.Property)
		case v.Status == verdict.Unknown && v.Detail.IsZero() && v.Measured.IsZero():
			unknown = append(unknown, v.Property)
		case same && v.Symbol() == verdict.SymbolHolds && v.Property != property.Linearizable:
			plain = append(plain, v.Property)
		default:
			l.printVerdict(v)
		}
	}
	if len(plain) > 0 {
		cli.PrintParagraph(l.Out, "  "+l.Paint.ForSymbol(verdict.SymbolHolds, l.Say("✓ hold, as expected:"))+" ", "      ", strings.Join(plain, ", "))
	}
	if len(untested) > 0 {
		cli.PrintParagraph(l.Out, "  "+l.Paint.ForSymbol(verdict.SymbolVacuous, l.Say("– not put to the test:"))+" ", "      ", strings.Join(untested, ", "))
	}
	if len(unknown) > 0 {
		cli.PrintParagraph(l.Out, "  "+l.Paint.ForStatus(verdict.Unknown, "unknown:")+" ", "      ", strings.Join(unknown, ", "))
	}
}

func (l *lab) printVerdict(v verdict.Verdict) {
	lead := v.Symbol()
	if v.Measured.IsZero() {
		lead += " " + v.Property + ":"
	}
	words := render.English(v.Describe())
	if l.Lang != course.English { // the name and the judgement are translated together
		lead, words, _ = strings.Cut(l.Say(render.English(v.Line())), " ")
	}
	cli.PrintParagraph(l.Out, "  "+l.Paint.ForSymbol(v.Symbol(), lead)+" ", "      ", words)
}

// printAvailability prints what was answered, one line per side.
func (l *lab) printAvailability(result *runner.Result) {
	sides := result.Sides()
	if len(sides) == 0 {
		return
	}
	when := "of those due while faults lasted"
	switch {
	case len(result.Faults) == 0:
		when = "there were no faults"
	case !result.HasLastingFault():
		when = "of those due from the first fault on"
	}
	if result.Run.Deadline > 0 {
		when = fmt.Sprintf("within %v, %s", result.Run.Deadline, when)
	}
	fmt.Fprintln(l.Out, " ", l.Say("answered ("+when+"):"))
	for _, side := range sides {
		var parts []string
		for _, kind := range side.Kinds {
			parts = append(parts, fmt.Sprintf("%s %s", l.Say(spec.OperationKind(kind.Kind).Plural()), kind.Share))
		}
		fmt.Fprintln(l.Out, "   ", l.Say("side "+side.Name+": "+strings.Join(parts, ", ")))
	}
}

// printSummary prints the overall figures and verdict.
func (l *lab) printSummary(report *runner.Report) {
	hash, virtual := ", hash "+report.Hash, " of virtual time"
	if report.Hash == "" { // real nodes
		hash, virtual = "", ""
	}
	fmt.Fprintf(l.Out, "\n%s\n", l.Say(fmt.Sprintf("seed %d%s: %d steps, %.1f s%s, %s",
		report.Seed, hash, report.Steps, report.VirtualSeconds, virtual, cli.Plural(len(report.Runs), "run"))))
	if report.Mutant != "" {
		fmt.Fprintf(l.Out, "mutant %s in every node\n", report.Mutant)
	}
	l.printUnchecked(slices.DeleteFunc(slices.Clone(report.Unchecked), func(u spec.Unchecked) bool { // The others stand with their runs.
		return slices.ContainsFunc(report.Runs, func(r runner.Result) bool { return r.Run.Name == u.Run })
	}), true)
	l.printOutcome(report.Verdicts)
}

// printOutcome says in one line whether the verdicts are as expected.
func (l *lab) printOutcome(verdicts []verdict.Verdict) {
	unexpected, undecided, untested := 0, 0, 0
	for _, v := range verdicts {
		switch {
		case v.AsExpected && v.Status == verdict.Vacuous:
			untested++
		case v.AsExpected:
		case v.Status == verdict.Unknown:
			undecided++
		default:
			unexpected++
		}
	}
	judged, text := verdict.Holds, fmt.Sprintf("all %d verdicts are as expected", len(verdicts))
	switch {
	case unexpected > 0:
		judged, text = verdict.Violated, fmt.Sprintf("%d of %d verdicts are not as expected", unexpected, len(verdicts))
	case undecided > 0:
		judged, text = verdict.Unknown, fmt.Sprintf("%d of %d verdicts are unknown", undecided, len(verdicts))
	case untested > 0:
		text += fmt.Sprintf(", %d of them not put to the test", untested)
	}
	fmt.Fprintln(l.Out, l.Paint.ForStatus(judged, l.Say(text)))
}

func (l *lab) addRunOutputFlags(*cobra.Command)   {}
func (l *lab) addSweepOutputFlags(*cobra.Command) {}
func (l *lab) printParagraph(i18n.Message)        {}
