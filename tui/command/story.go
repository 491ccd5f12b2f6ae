package command

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
	"quorumlab/tui"
)

// textWidth is the width at which text for people is wrapped, in characters.
const textWidth = 92

// storyIndent is as wide as the time and kind columns of a story line.
const storyIndent = "                    "

// printStory prints what happened, a line each, by virtual time. Lines of the steps that
// verdicts cite show their numbers.
func (l *lab) printStory(story []runner.Line, cited []uint64) {
	tell := func(at time.Duration, kind, text string) {
		word := l.say(kind)
		word += strings.Repeat(" ", max(0, 7-tui.Columns(word)))
		switch kind {
		case "fault":
			word = l.paint.violated(word)
		case "ask", "answer":
			word = l.paint.holds(word)
		}
		paragraph(l.out, l.paint.faint(fmt.Sprintf("%10s", stepper.Seconds(at)))+"  "+word+" ", storyIndent, text)
	}
	for _, line := range story {
		kind := string(line.Kind)
		if line.Kind == runner.Says {
			kind = ""
		}
		if slices.Contains(cited, line.Step) {
			line.Text += fmt.Sprintf(" (step %d)", line.Step)
		}
		if line.Kind != runner.Says && line.Kind != runner.Asks { // narration is translated with its scenario
			line.Text = l.say(line.Text)
		}
		tell(line.At, kind, line.Text)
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
func withClients(result *runner.Result) []runner.Line {
	story := slices.Clone(result.Story)
	tell := func(at int64, step uint64, format string, args ...any) {
		story = append(story, runner.Line{
			At: time.Duration(at), Step: step, Kind: runner.Client, Text: fmt.Sprintf(format, args...),
		})
	}
	for i := range result.History {
		op, moment := &result.History[i], result.Moments[i]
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
	slices.SortStableFunc(story, func(a, b runner.Line) int { return cmp.Compare(a.At, b.At) })
	return story
}

// paragraph prints a text wrapped, with a first line that begins with a lead,
// and the others indented.
func paragraph(w io.Writer, lead, indent, text string) {
	margin := utf8.RuneCountInString(indent)
	for i, line := range tui.Wrap(text, textWidth-margin, tui.Columns(lead)-margin) {
		if i > 0 {
			lead = indent
		}
		fmt.Fprintln(w, lead+line)
	}
}

// printReport shows a report to people: for each run the story, the verdicts, what was
// answered and what was given up; then the overall figures.
func (l *lab) printReport(scenario *spec.Scenario, report *runner.Report) {
	fmt.Fprintf(l.out, "%s: %s\n", l.paint.strong(scenario.Name), scenario.Title)
	if scenario.Source != "" {
		fmt.Fprintln(l.out, l.paint.faint(scenario.Source))
	}
	l.printRuns(report, clientsToldMax)
}

// printRuns prints all runs and their summary. The story of a run with at most the given number
// of operations includes what its clients did.
func (l *lab) printRuns(report *runner.Report, operations int) {
	for i := range report.Runs {
		l.printRun(&report.Runs[i], operations)
	}
	l.printSummary(report)
}

func (l *lab) printRun(result *runner.Result, operations int) {
	story := result.Story
	if len(result.History) <= operations {
		story = withClients(result)
	}
	fmt.Fprintf(l.out, "\n%s", l.paint.strong(result.Run.Name))
	if result.Run.Title != "" {
		fmt.Fprintf(l.out, ": %s", result.Run.Title)
	}
	fmt.Fprintln(l.out)
	l.printStory(story, result.Cited())
	l.printVerdicts(l.ofApplications(&result.Run, result.Verdicts))
	l.printAvailability(result)
	if d := result.InDoubt; d != nil {
		text := fmt.Sprintf("in doubt: %s, the longest %.3f s, %.3f lock-seconds in all; %s of others met such a lock",
			plural(d.Branches, "time"), d.LongestSeconds, d.LockSeconds, plural(d.Bystanders, "request"))
		if d.Open > 0 {
			text += fmt.Sprintf("; %d are in doubt at the end", d.Open)
		}
		paragraph(l.out, "  ", "    ", l.say(text))
	}
	if result.Work != nil {
		paragraph(l.out, "  skipped: ", "    ", plural(result.Work.Skipped, "overdue request")+", which count as unanswered")
	}
	l.printUnchecked(result.Unchecked, false)
	if result.Maintenance != "" {
		paragraph(l.out, "  maintenance: ", "    ", result.Maintenance)
	}
	if len(result.Unplayed) > 0 {
		paragraph(l.out, "  ", "    ", l.say("not played: "+strings.Join(result.Unplayed, "; ")))
	}
	paragraph(l.out, "  ", "    ", l.say("given up: "+strings.Join(result.GivenUp(0), "; ")))
}

// judged shows a judgement as a glyph with a text, in colour.
func (p paint) judged(judgement verdict.Status, text string) string {
	return p.glyph(judgement.Symbol(), judgement.Symbol()+" "+text)
}

// glyph colours a text in the style of a verdict's glyph.
func (p paint) glyph(glyph, text string) string {
	switch glyph {
	case verdict.SymbolHolds:
		return p.holds(text)
	case verdict.SymbolViolated, verdict.SymbolUnexpected:
		return p.violated(text)
	}
	return p.unknown(text)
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
		plain := service.HasInvariant(v.Property) && !named && v.AsExpected || v.Property == runner.Linearizable && v.Status == verdict.Vacuous && v.AsExpected
		if plain {
			count[v.Status]++
		}
		return plain
	})
	if len(count) > 0 {
		line := fmt.Sprintf("the service itself (%s): properties that hold: %d; not put to the test: %d", service.Name, count[verdict.Holds], count[verdict.Vacuous])
		paragraph(l.out, "  ", "      ", l.say(line))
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
		case same && v.Symbol() == verdict.SymbolHolds && v.Property != runner.Linearizable:
			plain = append(plain, v.Property)
		default:
			l.printVerdict(v)
		}
	}
	if len(plain) > 0 {
		paragraph(l.out, "  "+l.paint.glyph(verdict.SymbolHolds, l.say("✓ hold, as expected:"))+" ", "      ", strings.Join(plain, ", "))
	}
	if len(untested) > 0 {
		paragraph(l.out, "  "+l.paint.glyph(verdict.SymbolVacuous, l.say("– not put to the test:"))+" ", "      ", strings.Join(untested, ", "))
	}
	if len(unknown) > 0 {
		paragraph(l.out, "  "+l.paint.judged(verdict.Unknown, "unknown:")+" ", "      ", strings.Join(unknown, ", "))
	}
}

func (l *lab) printVerdict(v verdict.Verdict) {
	lead := v.Symbol()
	if v.Measured.IsZero() {
		lead += " " + v.Property + ":"
	}
	words := render.English(v.Describe())
	if l.lang != course.English { // the name and the judgement are translated together
		lead, words, _ = strings.Cut(l.say(render.English(v.Line())), " ")
	}
	paragraph(l.out, "  "+l.paint.glyph(v.Symbol(), lead)+" ", "      ", words)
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
	case !result.FaultsLasted():
		when = "of those due from the first fault on"
	}
	if result.Run.Deadline > 0 {
		when = fmt.Sprintf("within %v, %s", result.Run.Deadline, when)
	}
	fmt.Fprintln(l.out, " ", l.say("answered ("+when+"):"))
	for _, side := range sides {
		var parts []string
		for _, kind := range side.Kinds {
			parts = append(parts, fmt.Sprintf("%s %s", l.say(spec.OperationKind(kind.Kind).Plural()), kind.Share))
		}
		fmt.Fprintln(l.out, "   ", l.say("side "+side.Name+": "+strings.Join(parts, ", ")))
	}
}

// printSummary prints the overall figures and verdict.
func (l *lab) printSummary(report *runner.Report) {
	hash, virtual := ", hash "+report.Hash, " of virtual time"
	if report.Hash == "" { // real nodes
		hash, virtual = "", ""
	}
	fmt.Fprintf(l.out, "\n%s\n", l.say(fmt.Sprintf("seed %d%s: %d steps, %.1f s%s, %s",
		report.Seed, hash, report.Steps, report.VirtualSeconds, virtual, plural(len(report.Runs), "run"))))
	if report.Mutant != "" {
		fmt.Fprintf(l.out, "mutant %s in every node\n", report.Mutant)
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
	fmt.Fprintln(l.out, l.paint.judged(judged, l.say(text)))
}
