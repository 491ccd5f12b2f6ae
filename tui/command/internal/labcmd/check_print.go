package labcmd

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/expect"
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// checkPrinter prints the model checker's result as text, for the command `check`.
type checkPrinter struct {
	lab    *lab
	result *scenarios.CheckResult
	flags  checkFlags
}

// isBrief reports whether the model checker's output is shortened, which it is when a scenario is
// checked without --verbose. The output then summarizes counterexamples, and shows only the
// violated properties and those that the scenario is meant to demonstrate.
func (c *checkPrinter) isBrief() bool { return c.result.Run != nil && !c.lab.Verbose }

// print writes the model checker's report as text: first the verdicts, then what the search did
// and did not cover, and last a summary.
func (c *checkPrinter) print(report *checkReport) {
	l := c.lab
	var description string
	switch {
	case c.isBrief():
		description = l.Title(c.result.Run.Name, c.result.Run.Title)
	case l.Verbose || report.Bounds == nil: // The bounds, if there are any, put the settings into words.
		description = c.result.FormatSettings()
	}
	labcli.PrintParagraph(l.Out, "", labcli.ContinuationIndent, l.Title(c.result.Name, description))
	if c.flags.mutant != "" {
		l.PrintLine(i18n.New("command.mutant-planted", "Mutant", c.flags.mutant))
	}
	var hidden []verdict.Verdict
	for i, v := range report.Properties {
		switch {
		case i >= len(report.Findings): // The scenario expects a property that the model lacks.
			l.PrintWithSymbol(v.Status.Symbol(), c.describeProperty(v.Property),
				i18n.New("verdict.with-detail", "Text", v.Status.Describe(), "Detail", v.Detail))
		case v.IsOptional:
			c.printGoal(report, i)
		case c.isBrief() && v.Status != verdict.Violated && !report.Findings[i].Property.CheckedOnSuffixes && !c.result.Verdicts[i].Named:
			hidden = append(hidden, c.result.Verdicts[i])
		default:
			c.printFinding(report, i)
		}
	}
	if unknown := slices.DeleteFunc(slices.Clone(hidden), func(v verdict.Verdict) bool { return v.AsExpected }); len(unknown) > 0 {
		l.PrintWithSymbol(verdict.SymbolUnknown, verdict.Unknown.Describe(), i18n.List(cli.Map(unknown, func(v verdict.Verdict) i18n.Message { return c.describeProperty(v.Property) })...))
	}
	fmt.Fprintln(l.Out)
	if c.result.Scheduler != "" {
		c.printWalks(report.Result)
	} else {
		c.printSearch(report)
	}
	l.printUnexplored(report.Unexplored)
	if report.Bounds != nil {
		l.PrintParagraph(i18n.New("command.check.bounds", "Bounds", i18n.Clauses(report.Bounds...)))
	}
	if report.Growth != nil {
		l.PrintParagraph(report.Growth.Describe())
	}
	l.PrintUnchecked(report.Unchecked, false)
	if c.flags.coverage {
		l.printCoverage(report)
	}
	if c.result.Run != nil {
		l.PrintHiddenCount(hidden, len(c.result.Verdicts))
		l.PrintOutcome(c.result.Verdicts)
	} else if len(report.MissedSituations) > 0 {
		l.PrintConclusion(verdict.Unknown, i18n.New("command.check.missed-situations", "Names", i18n.List(cli.Map(report.MissedSituations, strconv.Quote)...)))
	} else {
		status := c.result.Status()
		l.PrintConclusion(status, i18n.New("command.check.outcome."+string(status)))
	}
	if len(report.OmittedFaults) > 0 { // This comes last, because it may be the reason for the exit code.
		text := i18n.New("command.check.omitted-faults", "Faults", i18n.Clauses(report.OmittedFaults...))
		if report.Growth != nil {
			text = i18n.New("command.check.unexplored", "Gaps", i18n.Clauses(report.OmittedFaults...))
		}
		labcli.PrintParagraph(l.Out, verdict.SymbolUnknown+" ", labcli.ContinuationIndent, l.Text(text))
	}
}

// printSmallModel prints the result of one of a protocol's small models, in which nothing is
// violated. isFirst says whether it is the first of them, which a title precedes.
func (c *checkPrinter) printSmallModel(report *checkReport, isFirst bool) {
	l := c.lab
	if isFirst {
		l.PrintLine(i18n.New("command.check.small-models", "Protocol", report.Model))
	}
	size := labcli.Count("command.count.distinct-states", report.Distinct)
	if cluster, ok := c.result.Model.(*nodes.Model); ok && len(cluster.UncheckedStepRules()) > 0 {
		size = i18n.New("command.check.without-step-rules", "States", size)
	}
	l.PrintWithSymbol(verdict.SymbolHolds, i18n.Plain(report.Run), size)
	if l.Verbose {
		l.PrintDetail(i18n.Plain(c.result.FormatSettings()))
		l.PrintDetail(i18n.New("command.check.bounds", "Bounds", i18n.Clauses(report.Bounds...)))
	}
}

// printSmallModelsSummary prints the properties that hold in all small models of a protocol, and what
// none of the models covers.
func (l *lab) printSmallModelsSummary(report *smallModelsReport) {
	fmt.Fprintln(l.Out)
	for _, v := range report.Properties {
		symbol := v.Status.Symbol()
		if v.IsOptional {
			symbol = labcli.GoalSymbol(v.Status)
		}
		l.PrintWithSymbol(symbol, verdict.PropertyName(v.Property), i18n.New("verdict.with-detail", "Text", v.Status.Describe(), "Detail", v.Statement))
	}
	fmt.Fprintln(l.Out)
	l.printUnexplored(report.Unexplored)
	l.PrintParagraph(i18n.New("command.check.left-to-sweeps", "Names", i18n.List(l.uncheckedProperties(report)...), "Command", cli.CommandLine("sweep", report.Model)))
	l.PrintParagraph(i18n.New("command.check.see-bounds", "Command", cli.CommandLine("check", report.Model, "--run", report.Models[0].Run)))
	l.PrintConclusion(report.Status, i18n.New("command.check.outcome."+string(report.Status)))
}

// uncheckedProperties names the invariants of a protocol that none of its small models has checked, and the
// properties that no search can check because they need time.
func (l *lab) uncheckedProperties(report *smallModelsReport) (names []string) {
	protocol, _ := l.Catalog.Lookup(report.Model) // Only a protocol has small models.
	for _, invariant := range protocol.Lab.Invariants {
		if !slices.ContainsFunc(report.Properties, func(p scenarios.PropertyResult) bool { return p.Property == invariant.Name }) {
			names = append(names, invariant.Name)
		}
	}
	return append(names, property.Liveness, property.Convergence, property.BoundedCost)
}

// describeProperty returns the name of a property as it is shown to the user. The property may be
// one of the scenario's bounds on a measurement, such as the availability of some clients.
func (c *checkPrinter) describeProperty(name string) i18n.Message {
	if c.result.Run != nil {
		expected := runner.Expectations(c.result.Run)
		for _, bound := range expected.BoundProperties(c.result.Run.Deadline) {
			if bound.Name == name {
				return bound.Title
			}
		}
	}
	return verdict.PropertyName(name)
}

// describeLimit says in words why a model-checking search ended early. bound names the limit that
// was reached, such as "states" or "memory".
func describeLimit(bound string) i18n.Message { return i18n.Lookup("command.limit."+bound, bound) }

// printWalks prints how many random walks the model checker took through the state space, and what
// assurance they give.
func (c *checkPrinter) printWalks(r *explore.Result) {
	l, options := c.lab, &c.flags.walk
	scheduler := i18n.Plain(string(c.result.Scheduler))
	if c.result.Scheduler != explore.Uniform {
		scheduler = i18n.New("command.check.scheduler", "Name", scheduler, "Depth", options.Depth)
	}
	l.PrintParagraph(i18n.New("command.check.walks", "Walks", labcli.Count("command.count.walks", r.Walks),
		"Steps", labcli.Count("command.count.steps", options.MaxSteps), "Scheduler", scheduler, "Seed", c.flags.Seed))
	if r.HasFailure() {
		l.PrintParagraph(i18n.New("command.check.found-by-walk"))
	}
	if r.Walks < options.Walks && r.Bound != explore.StatesBound {
		l.PrintParagraph(i18n.New("command.check.walks-stopped", "Limit", describeLimit(string(r.Bound))))
	}
	if options.Scheduler == explore.PCT { // This is the guarantee of PCT (Burckhardt et al., 2010).
		walks := uint64(min(1e18, float64(r.Actors)*math.Pow(float64(options.MaxSteps), float64(options.Depth-1))))
		l.PrintParagraph(i18n.New("command.check.pct-guarantee", "Depth", options.Depth, "Walks", labcli.Count("command.count.walks", walks), "Actors", r.Actors))
	}
	l.PrintParagraph(i18n.New("command.check.walk-totals", "States", labcli.Count("command.count.states", r.Generated), "Duration", r.Elapsed,
		"Terminal", labcli.Count("command.count.walks", r.Terminal)))
}

// printSearch prints how much of the model an exhaustive search explored and, with --verbose, at what cost.
func (c *checkPrinter) printSearch(report *checkReport) {
	l, r := c.lab, report.Result
	distinct, generated := labcli.Count("command.count.distinct-states", r.Distinct), cli.GroupDigits(r.Generated)
	if report.Complete {
		l.PrintParagraph(i18n.New("command.check.complete", "States", distinct, "Generated", generated, "Depth", r.Depth))
	} else {
		l.PrintParagraph(i18n.New("command.check.incomplete", "Limit", describeLimit(string(r.Bound)), "States", distinct,
			"Generated", generated, "Depth", r.Depth, "Frontier", cli.GroupDigits(r.Frontier)))
		c.printHigherLimit(r)
		c.printLaterWalks(r)
	}
	if l.Verbose {
		l.PrintParagraph(i18n.New("command.check.cost", "Duration", r.Elapsed, "Rate", cli.GroupDigits(uint64(report.PerSecond)),
			"Workers", labcli.Count("command.count.workers", report.Workers), "Megabytes", fmt.Sprintf("%.1f", float64(r.Bytes)/1e6),
			"BytesPerState", fmt.Sprintf("%.1f", report.BytesPerState)))
		l.PrintParagraph(i18n.New("command.check.method", "Reductions", c.describeReductions(),
			"Terminal", cli.GroupDigits(r.Terminal)))
		l.PrintParagraph(c.describeCollisions(r.CollisionBound))
	}
	if r.Suffixes > 0 {
		text := i18n.New("command.check.simulated", "States", labcli.Count("command.count.quiescent-states", r.Suffixes), "Properties", i18n.Clauses(cli.Map(report.Simulated, c.describeProperty)...))
		if r.SuffixesTruncated {
			text = i18n.Sentences(text, i18n.New("command.check.simulated-partly"))
		}
		l.PrintParagraph(text)
	}
}

// printLaterWalks prints how many random walks followed a search that reached its limit, if any did.
func (c *checkPrinter) printLaterWalks(r *explore.Result) {
	if r.Walks == 0 {
		return
	}
	text := i18n.New("command.check.later-walks", "Walks", labcli.Count("command.count.walks", r.Walks),
		"Steps", labcli.Count("command.count.steps", c.flags.walk.MaxSteps), "Seed", c.flags.Seed)
	if r.HasFailure() {
		text = i18n.Sentences(text, i18n.New("command.check.found-by-walk"))
	} else if r.Walks < c.flags.walk.Walks && r.WalkBound != explore.StatesBound {
		text = i18n.Sentences(text, i18n.New("command.check.walks-stopped", "Limit", describeLimit(string(r.WalkBound))))
	}
	c.lab.PrintParagraph(text)
}

// printHigherLimit tells the user which command-line flag to raise if the model checker stopped at
// its limit on states, depth or memory. r is the result of the search.
func (c *checkPrinter) printHigherLimit(r *explore.Result) {
	var flag string
	switch r.Bound {
	case explore.StatesBound:
		if limit := c.flags.MaxStates; limit > 0 && r.Distinct > limit {
			c.lab.PrintParagraph(i18n.New("command.check.limit-exceeded", "Limit", cli.GroupDigits(limit)))
		}
		flag = fmt.Sprint("--max-states ", uint64(math.Pow10(len(fmt.Sprint(r.Distinct))+1)))
	case explore.DepthBound:
		flag = fmt.Sprint("--max-depth ", 2*c.flags.MaxDepth)
	case explore.MemoryBound:
		flag = fmt.Sprintf("--memory %dMB", (baseMemory+3*r.Bytes)/1e6+1) // The tables get twice as much.
	default:
		return
	}
	c.lab.PrintParagraph(i18n.New("command.check.raise-limit", "Flag", flag))
}

// describeReductions names the state-space reduction that the flags turned on.
func (c *checkPrinter) describeReductions() i18n.Message {
	if c.flags.Symmetry {
		return i18n.New("command.reduction.symmetry")
	}
	return i18n.New("command.none")
}

// describeCollisions says how likely it is that the model checker took two states for one because
// their fingerprints (hashes) were equal. probability is an upper bound on that chance.
func (c *checkPrinter) describeCollisions(probability float64) i18n.Message {
	switch {
	case probability == 0 && c.result.Model.Width() > 2:
		return i18n.New("command.collisions.one-state")
	case probability == 0:
		return i18n.New("command.collisions.exact")
	}
	return i18n.New("command.collisions.unlikely", "Probability", fmt.Sprintf("%.1g", probability), "Seed", c.flags.Seed)
}

// propertyWithSamePath finds out whether a counterexample has been shown before. f is the model
// checker's result for one property, and the slice earlier holds the results for the properties
// before it. The function returns the name of the first of those properties that is violated by the
// same counterexample as f, or "" if there is none.
func propertyWithSamePath(earlier []explore.Finding, f *explore.Finding) string {
	for _, other := range earlier {
		if f.Path != nil && other.Path != nil && other.Verdict == verdict.Violated && slices.Equal(other.Path.Steps, f.Path.Steps) &&
			slices.Equal(other.Path.States[0], f.Path.States[0]) && other.Path.Loop == f.Path.Loop {
			return other.Property.Name
		}
	}
	return ""
}

// describeStatus describes the model checker's result for the property report.Properties[index]. It
// includes the length of the counterexample or example and, if the model comes from a scenario, the
// result that the scenario expected.
func (c *checkPrinter) describeStatus(report *checkReport, index int) i18n.Message {
	f, v := &report.Findings[index], &report.Properties[index]
	text := v.Status.Describe()
	switch {
	case f.Path != nil:
		text = i18n.New("command.check.in-steps", "Status", f.Verdict.Describe(), "Steps", labcli.Count("command.count.steps", v.Length))
	case v.Status == verdict.Unknown && f.Verdict == verdict.Vacuous:
		text = i18n.New("command.check.unknown-vacuous")
	case v.Status == verdict.Unknown && f.Property.CheckedOnSuffixes:
		text = i18n.New("command.check.not-found", "Searched", labcli.Count("command.count.simulations", report.Suffixes))
	case v.Status == verdict.Unknown:
		text = i18n.New("command.check.not-found", "Searched", labcli.Count("command.count.states", cmp.Or(report.Distinct, report.Generated)))
	}
	if c.result.Verdicts == nil {
		return text
	}
	switch compared := c.result.Verdicts[index]; {
	case compared.Expected == string(verdict.Violated) && compared.AsExpected:
		return i18n.New("verdict.as-expected", "Text", text)
	case compared.Expected == string(verdict.Violated):
		return i18n.New("command.check.violation-expected", "Text", text)
	case compared.Expected == expect.Any && compared.Status == verdict.Violated:
		return i18n.New("verdict.not-required", "Text", text)
	}
	return text
}

// printFinding prints the model checker's result for the property report.Properties[index]. For a
// violation it also prints the counterexample, unless an earlier property has the same one.
func (c *checkPrinter) printFinding(report *checkReport, index int) {
	l, f, v := c.lab, &report.Findings[index], &report.Properties[index]
	statement := v.Statement
	if v.Status == verdict.Violated { // Without a label, the statement would read as what was found.
		statement = i18n.New("command.check.violated-statement", "Statement", statement)
	}
	l.PrintWithSymbol(v.Status.Symbol(), c.describeProperty(v.Property),
		i18n.New("verdict.with-detail", "Text", c.describeStatus(report, index), "Detail", statement))
	if f.Verdict != verdict.Violated {
		l.PrintDetail(v.Detail)
		return
	}
	sameAs := propertyWithSamePath(report.Findings[:index], f)
	if sameAs != "" && v.Length > 0 {
		l.PrintDetail(i18n.New("command.check.same-counterexample", "Property", c.describeProperty(sameAs)))
	} else if len(v.Outline) > 0 {
		if c.isBrief() {
			l.PrintDetail(i18n.New("command.check.outline-only"))
		} else {
			l.PrintDetail(i18n.New("command.check.outline"))
		}
		for _, entry := range v.Outline {
			labcli.PrintParagraph(l.Out, fmt.Sprintf("      %3d  ", entry.Step), "           ", l.Text(entry.Text))
		}
	}
	l.PrintDetail(v.Detail)
	labcli.PrintStack(l.Out, v.Stack)
	if sameAs == "" && (!c.isBrief() || f.Path.Loop > 0) {
		l.printSteps(v.Run, f.Path.Loop)
	}
}

// printSteps prints each step of a counterexample with the changes that it makes to the state. If
// the counterexample ends in a cycle, loop is the number of the cycle's first step; otherwise loop
// is 0.
func (l *lab) printSteps(steps []explore.DescribedStep, loop int) {
	for i, step := range steps {
		fmt.Fprintf(l.Out, "    %3d  %s\n", i+1, display.Clip(l.Text(step.Description), maxStepColumns))
		for _, change := range step.Changes {
			if change.After.IsZero() && change.Before.Equal(step.Description) {
				continue // It goes without saying that a delivered message leaves the network.
			}
			for _, line := range changeLines(l.Text(change.Before), l.Text(change.After)) {
				fmt.Fprintf(l.Out, "           %s\n", display.Clip(line, maxStepColumns))
			}
		}
	}
	if loop > 0 {
		l.PrintDetail(i18n.New("command.check.loop", "Step", loop))
	}
}

// maxStepColumns is the width at which the lines of a printed counterexample are cut off. The JSON
// output has the full text.
const maxStepColumns = 200

// maxInlineValue is the greatest length in bytes that a field's old and new values may each have
// for a counterexample to show the change on one line.
const maxInlineValue = 30

// changeLines formats a change of state like a diff: "+" marks a new part, "-" a removed one, and
// "~" a field whose old and new values are short enough to share a line.
func changeLines(before, after string) []string {
	field, oldValue, hasField := strings.Cut(before, ": ")
	newValue, isSameField := strings.CutPrefix(after, field+": ")
	switch {
	case before == "":
		return []string{"+ " + after}
	case after == "":
		return []string{"- " + before}
	case hasField && isSameField && max(len(oldValue), len(newValue)) <= maxInlineValue && !strings.Contains(oldValue+newValue, "→"):
		return []string{fmt.Sprintf("~ %s: %s → %s", field, oldValue, newValue)}
	}
	return []string{"- " + before, "+ " + after}
}

// printCoverage prints how often the model checker took each kind of step, and how often the nodes
// did each kind of thing, such as handling a message of a certain type.
func (l *lab) printCoverage(report *checkReport) {
	if len(report.Coverage) == 0 {
		l.PrintParagraph(i18n.New("command.coverage.no-steps"))
		return
	}
	printRow := func(name string, times uint64) {
		text := cli.GroupDigits(times)
		if times == 0 {
			text = l.Text(i18n.New("command.coverage.never"))
		}
		fmt.Fprintf(l.Out, "    %-40s %s\n", name, text)
	}
	l.PrintParagraph(i18n.New("command.coverage.steps"))
	for _, kind := range report.Coverage {
		printRow(kind.Kind, kind.Steps)
	}
	for i, branch := range report.Branches {
		if i == 0 || branch.Category != report.Branches[i-1].Category {
			l.PrintParagraph(i18n.New("command.coverage.branches", "Category", branch.Category))
		}
		printRow(branch.Name, branch.Taken)
	}
	l.PrintParagraph(i18n.New("command.coverage.never-taken", "Names", i18n.First(i18n.Clauses(report.NeverTaken...), i18n.New("command.none"))))
}

// printUnexplored lists the kinds of event, such as a crash, that never occurred in a
// model-checking search. With each it names the --set argument that would include it, if one is
// known.
func (l *lab) printUnexplored(gaps []checkGap) {
	if len(gaps) == 0 {
		return
	}
	texts := cli.Map(gaps, func(gap checkGap) i18n.Message {
		if gap.Setting == "" {
			return gap.Text
		}
		return i18n.New("command.check.gap", "Text", gap.Text, "Setting", gap.Setting)
	})
	l.PrintParagraph(i18n.New("command.check.unexplored", "Gaps", i18n.Clauses(texts...)))
}
