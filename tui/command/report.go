package command

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/verdict"
	"quorumlab/scenarios"
	"quorumlab/scenarios/language"
)

// printReport shows a report to people: for each run the story, the verdicts, what was
// answered and what was given up; then the overall figures.
func (l *lab) printReport(scenario *language.Scenario, report *scenarios.Report) {
	fmt.Fprintf(l.out, "%s: %s\n", l.paint.strong(scenario.Name), scenario.Title)
	if scenario.Source != "" {
		fmt.Fprintln(l.out, l.paint.faint(scenario.Source))
	}
	for i := range report.Runs {
		result := &report.Runs[i]
		story := result.Story
		if len(result.History) <= clientsToldMax {
			story = withClients(result)
		}
		l.printRun(result, story)
	}
	l.printSummary(report)
}

func (l *lab) printRun(result *scenarios.Result, story []scenarios.Line) {
	fmt.Fprintf(l.out, "\n%s", l.paint.strong(result.Run.Name))
	if result.Run.Title != "" {
		fmt.Fprintf(l.out, ": %s", result.Run.Title)
	}
	fmt.Fprintln(l.out)
	l.printStory(story)
	l.printVerdicts(l.ofApplications(result))
	l.printAvailability(result)
	l.printInDoubt(result.InDoubt)
	if result.Maintenance != "" {
		paragraph(l.out, "  maintenance: ", "    ", result.Maintenance)
	}
	if len(result.Unplayed) > 0 {
		paragraph(l.out, "  not played: ", "    ", strings.Join(result.Unplayed, "; "))
	}
	paragraph(l.out, "  ", "    ", l.phrases.Say("given up: "+strings.Join(result.GivenUp(0), "; ")))
}

// judged shows a judgement as a glyph with a text, in colour.
func (p paint) judged(judgement verdict.Judgement, text string) string {
	return p.glyph(judgement.Glyph(), judgement.Glyph()+" "+text)
}

// glyph colours a text in the style of a verdict's glyph.
func (p paint) glyph(glyph, text string) string {
	switch glyph {
	case verdict.GlyphHolds:
		return p.holds(text)
	case verdict.GlyphViolated, verdict.GlyphUnexpected:
		return p.violated(text)
	}
	return p.unknown(text)
}

// ofApplications returns the verdicts to print. If a run has applications it is about them: the
// unremarkable verdicts on the service that they use are only counted, on a line of their own.
func (l *lab) ofApplications(result *scenarios.Result) []verdict.Verdict {
	service, err := l.Catalog.Lookup(result.Run.Protocol)
	if err != nil || len(result.Run.Applications) == 0 {
		return result.Verdicts
	}
	count := map[verdict.Judgement]int{}
	rest := slices.DeleteFunc(slices.Clone(result.Verdicts), func(v verdict.Verdict) bool {
		_, named := result.Run.Expect.Properties[v.Property]
		plain := service.Promises(v.Property) && !named && v.AsExpected || v.Property == scenarios.Linearizable && v.Verdict == verdict.Untested && v.AsExpected
		if plain {
			count[v.Verdict]++
		}
		return plain
	})
	if len(count) > 0 {
		line := fmt.Sprintf("the service itself (%s): properties that hold: %d; not put to the test: %d", service.Name, count[verdict.Holds], count[verdict.Untested])
		paragraph(l.out, "  ", "      ", l.phrases.Say(line))
	}
	return rest
}

// printVerdicts prints one line per verdict. Invariants that hold as expected share one,
// and so do those that were never tested.
func (l *lab) printVerdicts(verdicts []verdict.Verdict) {
	var plain, untested []string
	for _, v := range verdicts {
		switch same := v.AsExpected && v.Expected == string(verdict.Holds) && v.Witness == "" && v.Fact == ""; {
		case same && v.Verdict == verdict.Untested:
			untested = append(untested, v.Property)
		case same && v.Glyph() == verdict.GlyphHolds && v.Property != scenarios.Linearizable:
			plain = append(plain, v.Property)
		default:
			l.printVerdict(v)
		}
	}
	if len(plain) > 0 {
		paragraph(l.out, "  "+l.paint.glyph(verdict.GlyphHolds, l.phrases.Say("✓ hold, as expected:"))+" ", "      ", strings.Join(plain, ", "))
	}
	if len(untested) > 0 {
		paragraph(l.out, "  "+l.paint.glyph(verdict.GlyphUntested, l.phrases.Say("– not put to the test:"))+" ", "      ", strings.Join(untested, ", "))
	}
}

func (l *lab) printVerdict(v verdict.Verdict) {
	lead := v.Glyph()
	if v.Fact == "" {
		lead += " " + v.Property + ":"
	}
	words := v.Words()
	if l.phrases != nil { // the name and the judgement are translated together
		lead, words, _ = strings.Cut(l.phrases.Say(v.Line()), " ")
	}
	paragraph(l.out, "  "+l.paint.glyph(v.Glyph(), lead)+" ", "      ", words)
}

// printAvailability prints what was answered, one line per side.
func (l *lab) printAvailability(result *scenarios.Result) {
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
	fmt.Fprintf(l.out, "  answered (%s):\n", when)
	for _, side := range sides {
		var parts []string
		for _, kind := range side.Kinds {
			parts = append(parts, fmt.Sprintf("%s %s", language.OperationKind(kind.Kind).Plural(), kind.Share))
		}
		fmt.Fprintf(l.out, "    side %s: %s\n", side.Name, strings.Join(parts, ", "))
	}
}

// printInDoubt prints the cost of being in doubt.
func (l *lab) printInDoubt(d *scenarios.InDoubt) {
	if d == nil {
		return
	}
	text := fmt.Sprintf("%s, the longest %.3f s, %.3f lock-seconds in all; %s of others met such a lock",
		plural(d.Branches, "time"), d.LongestSeconds, d.LockSeconds, plural(d.Bystanders, "request"))
	if d.Open > 0 {
		text += fmt.Sprintf("; %d are in doubt at the end", d.Open)
	}
	paragraph(l.out, "  in doubt: ", "    ", text)
}

// printSummary prints the overall figures and verdict.
func (l *lab) printSummary(report *scenarios.Report) {
	hash, virtual := ", hash "+report.Hash, " of virtual time"
	if report.Hash == "" { // real nodes
		hash, virtual = "", ""
	}
	fmt.Fprintf(l.out, "\nseed %d%s: %d steps, %.1f s%s, %s\n",
		report.Seed, hash, report.Steps, report.VirtualSeconds, virtual, plural(len(report.Runs), "run"))
	if report.Mutant != "" {
		fmt.Fprintf(l.out, "mutant %s in every node\n", report.Mutant)
	}
	unexpected, undecided, untested := 0, 0, 0
	for _, v := range report.Verdicts {
		switch {
		case v.AsExpected && v.Verdict == verdict.Untested:
			untested++
		case v.AsExpected:
		case v.Verdict == verdict.Unknown:
			undecided++
		default:
			unexpected++
		}
	}
	all := len(report.Verdicts)
	switch {
	case unexpected > 0:
		fmt.Fprintln(l.out, l.paint.judged(verdict.Violated,
			l.phrases.Say(fmt.Sprintf("%d of %d verdicts are not as expected", unexpected, all))))
	case undecided > 0:
		fmt.Fprintln(l.out, l.paint.judged(verdict.Unknown,
			l.phrases.Say(fmt.Sprintf("%d of %d verdicts are unknown", undecided, all))))
	default:
		told := fmt.Sprintf("all %d verdicts are as expected", all)
		if untested > 0 {
			told += fmt.Sprintf(", %d of them not put to the test", untested)
		}
		fmt.Fprintln(l.out, l.paint.judged(verdict.Holds, l.phrases.Say(told)))
	}
}
