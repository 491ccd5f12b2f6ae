package labcmd

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/explain"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/explore/randomwalk"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/render"
	"quorumlab/tui"
	"quorumlab/tui/command/internal/cli"
)

// checkReport is the JSON form of `check --json`.
type CheckReport struct {
	Schema     int               `json:"schema"`
	Model      string            `json:"model"`
	Parameters map[string]string `json:"parameters"`
	// Bounds says in words which of a world's runs are explored.
	Bounds []string `json:"bounds,omitempty"`
	*explore.Result
	Seconds       float64 `json:"seconds"`
	PerSecond     float64 `json:"generated_per_second"`
	BytesPerState float64 `json:"bytes_per_state"`
	Workers       int     `json:"workers"`
	Mutant        string  `json:"mutant,omitempty"`
	Symmetry      bool    `json:"symmetry"`
	// POR: partial-order reduction.
	POR    bool   `json:"por"`
	PORWay string `json:"por_way,omitempty"` // both, persistent or sleep
	// PORNothing says why the reduction prunes nothing in this model, if so.
	PORNothing string              `json:"por_nothing,omitempty"`
	Search     string              `json:"search"` // breadth, depth or walk
	Walk       string              `json:"walk,omitempty"`
	Complete   bool                `json:"complete"`
	Seed       uint64              `json:"seed"`
	Verdicts   []checkVerdict      `json:"verdicts"`
	Coverage   []explain.KindCount `json:"coverage"`
	Branches   []explain.Branch    `json:"branches,omitempty"` // of a protocol
	// Ended are the properties that were judged on endings.
	Ended []string `json:"ended,omitempty"`
	// Unplayed are faults of the scenario that are not explored.
	Unplayed []string `json:"unplayed,omitempty"`
	// Unchecked lists the scenario's expectations that are not demanded, with reasons.
	Unchecked []spec.Unchecked `json:"not_checked,omitempty"`
	// Unexplored lists the kinds of event and the message types that never occurred in the search.
	Unexplored []checkGap `json:"unexplored,omitempty"`
	// NeverTaken names the kinds of step and the branches that were never taken.
	NeverTaken []string `json:"never_taken"`
}

type checkVerdict struct {
	Property string `json:"property"`
	Sentence string `json:"sentence"`
	Expected string `json:"expected"` // always, sometimes or again and again
	Verdict  string `json:"verdict"`
	// Length is the number of steps in the run that shows it.
	Length int `json:"length,omitempty"`
	// Loop is the step after which the remaining steps repeat forever; it is absent if the
	// run ends.
	Loop *int `json:"loop,omitempty"`
	// Reason says what the nodes' steps violate at the end of the run, or why the property was never tested.
	Reason string         `json:"reason,omitempty"`
	Run    []explain.Step `json:"run,omitempty"`
	// Outline has the events of the run that matter to the property.
	Outline []string `json:"outline,omitempty"`
	// Stack holds the calls that led to the panic of a node, innermost first.
	Stack []sim.StackFrame `json:"stack,omitempty"`
}

var expectations = [...]string{explore.Always: "always", explore.Sometimes: "sometimes", explore.Eventually: "again and again"}

func (c *modelCheck) report(r *explore.Result) *CheckReport {
	report := &CheckReport{
		Schema: 1, Model: c.name, Parameters: c.values, Result: r, Seconds: r.Elapsed.Seconds(),
		PerSecond: float64(r.Generated) / max(r.Elapsed.Seconds(), 1e-9),
		Workers:   c.flags.Workers, Mutant: c.flags.mutant, Symmetry: c.flags.Symmetry, POR: c.flags.por != "", PORWay: c.flags.por,
		Search: "breadth", Walk: c.flags.scheduler, Complete: r.IsComplete(), Seed: c.flags.Seed, Verdicts: []checkVerdict{},
	}
	if r.Distinct > 0 { // walks keep none
		report.BytesPerState = float64(r.Bytes) / float64(r.Distinct)
	}
	switch {
	case c.flags.scheduler != "":
		report.Search = "walk"
	case c.flags.dfs:
		report.Search = "depth"
	}
	if model, ok := c.model.(*nodes.Model); ok {
		report.Bounds = inEnglish(model.Bounds())
		for _, gap := range model.Unexplored(r) {
			report.Unexplored = append(report.Unexplored, checkGap{gap.Kind, render.English(gap.Text), runner.SettingToInclude(gap, c.values)})
		}
	}
	if model, ok := c.model.(explore.Irreducible); ok && report.POR {
		report.PORNothing = render.English(model.WhyIrreducible())
	}
	if c.run != nil {
		report.Unplayed = inEnglish(runner.UnexploredFaults(c.run, c.values["from"]))
		report.Unchecked = runner.UncheckedByExploration(*c.run)
	}
	judged := c.judge(r)
	for i, f := range r.Findings {
		v := c.verdict(f)
		if f.Property.CheckedOnSuffixes {
			report.Ended = append(report.Ended, v.Property)
		}
		if f.Verdict == verdict.Holds && judged[i].Status == verdict.Unknown {
			v.Verdict = string(verdict.Unknown) // for a violation is expected, which may lie beyond the bounds
		}
		report.Verdicts = append(report.Verdicts, v)
	}
	for _, v := range judged[len(r.Findings):] {
		report.Verdicts = append(report.Verdicts, checkVerdict{Property: v.Property, Expected: expectations[explore.Always], Verdict: string(verdict.Vacuous), Reason: render.English(v.Detail)})
	}
	report.Coverage, report.Branches, report.NeverTaken = explain.Coverage(r, c.model)
	return report
}

// judge compares the findings with what the scenario expects, if there is one.
func (c *modelCheck) judge(r *explore.Result) []verdict.Verdict {
	if c.run == nil {
		return make([]verdict.Verdict, len(r.Findings))
	}
	return c.lab.CheckFindings(c.run, r.Findings)
}

func (c *modelCheck) verdict(f explore.Finding) checkVerdict {
	v := checkVerdict{
		Property: f.Property.Name, Sentence: render.English(f.Property.Statement),
		Expected: expectations[f.Property.Expectation], Verdict: string(f.Verdict),
	}
	w, ok := c.model.(*nodes.Model)
	if ok && f.Verdict == verdict.Vacuous {
		v.Reason = render.English(w.WhyVacuous(f.Property.Name))
	}
	if f.Path == nil {
		return v
	}
	v.Run = explain.Path(c.model, f.Path)
	v.Length = len(v.Run)
	if ok && f.Verdict == verdict.Violated {
		v.Reason = render.English(w.DescribeViolation(f.Path, f.Property.Name))
		for _, line := range w.Outline(f.Path, f.Property.Name) {
			v.Outline = append(v.Outline, fmt.Sprintf("%3d  %s", line.Step, render.English(line.Text)))
		}
		if failure := w.Failure(f.Path); failure != nil && f.Property.Name == property.NoFailure {
			v.Stack = failure.Stack
		}
	}
	if f.Path.Loop > 0 {
		v.Loop = new(f.Path.Loop - 1)
	}
	return v
}

// print tells the result to people.
func (c *modelCheck) print(l *lab, r *explore.Result, report *CheckReport) {
	switch {
	case c.run == nil:
		fmt.Fprintln(l.Out, strings.TrimSuffix(l.Paint.Strong(c.name)+": "+formatSettings(c.values), ": "))
	case c.brief():
		cli.PrintParagraph(l.Out, l.Paint.Strong(c.name)+", ", "      ", strings.TrimSuffix("run "+c.run.Name+": "+c.run.Title, ": ")+" (--details shows the settings)")
	default:
		cli.PrintParagraph(l.Out, l.Paint.Strong(c.name)+": ", "      ", formatSettings(c.values))
	}
	if report.Bounds != nil {
		cli.PrintParagraph(l.Out, "  bounds: ", "      ", strings.Join(report.Bounds, "; "))
	}
	l.printUnchecked(report.Unchecked, false)
	if c.flags.scheduler != "" {
		c.printWalks(l, r)
	} else {
		c.printSearch(l, r, report)
	}
	if c.brief() {
		fmt.Fprintln(l.Out)
	}
	judged, minor := c.judge(r), []verdict.Verdict(nil)
	for i, f := range r.Findings {
		if c.brief() && f.Verdict != verdict.Violated && !f.Property.CheckedOnSuffixes && c.run.Expect.Properties[f.Property.Name] == "" {
			minor = append(minor, judged[i])
		} else {
			c.printFinding(l, r, i, &report.Verdicts[i])
		}
	}
	if minor != nil {
		l.printVerdicts(l.ofApplications(c.run, minor))
	}
	for _, v := range report.Verdicts[len(r.Findings):] {
		judged := verdict.Status(v.Verdict)
		cli.PrintParagraph(l.Out, "  "+l.Paint.ForSymbol(judged.Symbol(), judged.Symbol()+" "+v.Property+": "+render.English(judged.Describe()))+" — ", "      ", v.Reason)
	}
	report.printUnexplored(l)
	if c.flags.coverage {
		report.printCoverage(l)
	}
	if c.run != nil {
		l.printOutcome(judged)
	}
	if report.Unplayed != nil { // last, since it may be why the exit code is not 0
		cli.PrintParagraph(l.Out, "? not explored: ", "    ", strings.Join(report.Unplayed, "; ")+"; `quorumlab run` plays it")
	}
}

// brief reports whether the result is for a student: what the scenario is about, and violations in short.
func (c *modelCheck) brief() bool { return c.run != nil && !c.lab.Verbose }

// printWalks prints how far a model was walked.
func (c *modelCheck) printWalks(l *lab, r *explore.Result) {
	how, ended := c.flags.scheduler, ""
	if how != string(randomwalk.Uniform) {
		how += fmt.Sprintf(", depth %d", c.flags.walk.Depth)
	}
	if r.Walks < c.flags.walk.Walks {
		ended = fmt.Sprintf(" (%s)", r.Bound)
	}
	fmt.Fprintf(l.Out, "  inconclusive: random walks (%s, seed %d), %s of up to %s%s; they prove nothing\n",
		how, c.flags.Seed, cli.Plural(r.Walks, "walk"), cli.Plural(c.flags.walk.MaxSteps, "step"), ended)
	if how := &c.flags.walk; r.Actors > 0 {
		cli.PrintParagraph(l.Out, "  ", "      ", fmt.Sprintf("a bug of depth %d (that many steps in one order) is found by at least 1 in %s walks, if each of the %d participants has only one possible step at a time",
			how.Depth, cli.GroupDigits(uint64(min(1e18, float64(r.Actors)*math.Pow(float64(how.MaxSteps), float64(how.Depth-1))))), r.Actors))
	}
	fmt.Fprintf(l.Out, "  %s states visited, including repeats, in %.3f s; %s ended where nothing more could happen\n",
		cli.GroupDigits(r.Generated), r.Elapsed.Seconds(), cli.Plural(r.Terminal, "walk"))
}

// printSearch prints how much of a model was explored.
func (c *modelCheck) printSearch(l *lab, r *explore.Result, report *CheckReport) {
	what := "every reachable state was explored"
	if !r.IsComplete() {
		what = fmt.Sprintf("inconclusive: bound reached after %s (%s); %s still to be expanded",
			cli.Plural(r.Distinct, "state"), r.Bound, cli.GroupDigits(r.Frontier))
	}
	fmt.Fprintf(l.Out, "  %s\n", what)
	fmt.Fprintf(l.Out, "  %s generated, %s distinct, depth %d, %s without a successor\n",
		cli.Plural(r.Generated, "state"), cli.GroupDigits(r.Distinct), r.Depth, cli.GroupDigits(r.Terminal))
	fmt.Fprintf(l.Out, "  %.3f s, %s states/s with %s, %.1f MB, %.1f bytes per state\n", report.Seconds,
		cli.GroupDigits(uint64(report.PerSecond)), cli.Plural(report.Workers, "worker"), float64(r.Bytes)/1e6, report.BytesPerState)
	fmt.Fprintf(l.Out, "  %s first; reductions: %s; fingerprint collisions: %s (seed %d)\n",
		report.Search, c.reductions(), c.collisions(r.CollisionBound), report.Seed)
	if r.Suffixes > 0 {
		left := map[bool]string{true: " (the nearest ones: a bound leaves out others)"}[r.SuffixesTruncated]
		cli.PrintParagraph(l.Out, "  ", "      ", fmt.Sprintf("states have no time, so from %s%s the rest of the scenario was simulated (one seed; the explored crashes and cuts replace its own) to judge: %s",
			cli.Plural(r.Suffixes, "quiet state"), left, strings.Join(report.Ended, "; ")))
	}
	if report.PORNothing != "" {
		cli.PrintParagraph(l.Out, "  --por skips nothing in this model: ", "      ", report.PORNothing)
	}
}

func (c *modelCheck) reductions() string {
	var all []string
	if c.flags.Symmetry {
		all = append(all, "symmetry")
	}
	switch c.flags.por {
	case porBoth:
		all = append(all, "partial order")
	case porPersistent, porSleep:
		all = append(all, "partial order ("+c.flags.por+" sets)")
	}
	return cmp.Or(strings.Join(all, ", "), "none")
}

func (c *modelCheck) collisions(bound float64) string {
	switch {
	case bound == 0 && c.model.Width() > 2:
		return "impossible (there is only one state)"
	case bound == 0:
		return "impossible (fingerprints and states correspond one to one)"
	case c.flags.Audit:
		return "none (the states themselves were compared)"
	}
	return fmt.Sprintf("none, except with a probability below %.1g", bound)
}

// sameRun names the property for which a violation's run was already shown, "" if there is
// none.
func sameRun(shown []explore.Finding, f *explore.Finding) string {
	for _, other := range shown {
		if f.Path != nil && other.Path != nil && other.Verdict == verdict.Violated && slices.Equal(other.Path.Steps, f.Path.Steps) &&
			slices.Equal(other.Path.States[0], f.Path.States[0]) && other.Path.Loop == f.Path.Loop {
			return other.Property.Name
		}
	}
	return ""
}

// printFinding prints the verdict with the given number, and the run that violates the
// property, unless it was already shown for another.
func (c *modelCheck) printFinding(l *lab, r *explore.Result, number int, v *checkVerdict) {
	f := &r.Findings[number]
	told, glyph := render.English(verdict.Status(v.Verdict).Describe()), verdict.Status(v.Verdict).Symbol()
	if f.Path != nil {
		told += " in " + cli.Plural(v.Length, "step")
	}
	if v.Verdict == string(verdict.Unknown) && f.Property.CheckedOnSuffixes {
		told += fmt.Sprintf(" (not in the %s played on)", cli.Plural(r.Suffixes, "run"))
	} else if v.Verdict == string(verdict.Unknown) {
		told += fmt.Sprintf(" (not in the %s reached)", cli.Plural(cmp.Or(r.Distinct, r.Generated), "state"))
	}
	switch judged := c.judge(r)[number]; {
	case judged.Expected == string(verdict.Violated) && judged.AsExpected:
		told += ", as expected"
	case judged.Expected == string(verdict.Violated):
		told += ", but a violation is expected: it may lie beyond these bounds"
	case judged.Expected == string(spec.Any) && f.Verdict == verdict.Violated:
		told += "; the scenario does not require it"
	}
	cli.PrintParagraph(l.Out, "  "+l.Paint.ForSymbol(glyph, glyph+" "+v.Property+": "+told)+" — ", "      ", v.Sentence)
	if f.Verdict == verdict.Vacuous && v.Reason != "" {
		cli.PrintParagraph(l.Out, "      ", "      ", v.Reason)
	}
	if f.Verdict != verdict.Violated {
		return
	}
	shown := sameRun(r.Findings[:number], f)
	if shown != "" && v.Length > 0 {
		fmt.Fprintf(l.Out, "      by the run shown for %s\n", shown)
	} else if len(v.Outline) > 0 {
		fmt.Fprintln(l.Out, "      in short"+map[bool]string{true: " (--details shows every step)"}[c.brief()]+":")
		for _, line := range v.Outline {
			cli.PrintParagraph(l.Out, "      "+line[:5], "           ", line[5:])
		}
	}
	if v.Reason != "" {
		cli.PrintParagraph(l.Out, "      what is wrong: ", "      ", v.Reason)
	}
	l.printStack(v.Stack)
	if shown == "" && (!c.brief() || f.Path.Loop > 0) {
		l.printSteps(v.Run, f.Path.Loop)
	}
}

// printSteps prints a run step by step.
func (l *lab) printSteps(run []explain.Step, loop int) {
	for i, step := range run {
		fmt.Fprintf(l.Out, "    %3d  %s\n", i+1, tui.Clip(render.English(step.Description), lineMax))
		for _, change := range step.Changes {
			if render.English(change.After) == "" && render.English(change.Before) == render.English(step.Description) {
				continue // what arrives is no longer under way
			}
			for _, line := range changeLines(change) {
				fmt.Fprintf(l.Out, "           %s\n", tui.Clip(line, lineMax))
			}
		}
	}
	if loop > 0 {
		fmt.Fprintf(l.Out, "         and so on for ever, from step %d\n", loop)
	}
}

// lineMax is how much of a line of a story is printed; --json has all of it.
const lineMax = 200

// changeShort is the maximum length at which both values fit on one line.
const changeShort = 30

// changeLines shows a change: the new and the old value on one line, if both are short.
func changeLines(c explain.Change) []string {
	where, before, named := strings.Cut(render.English(c.Before), ": ")
	after, same := strings.CutPrefix(render.English(c.After), where+": ")
	switch {
	case render.English(c.Before) == "":
		return []string{"+ " + render.English(c.After)}
	case render.English(c.After) == "":
		return []string{"- " + render.English(c.Before)}
	case named && same && max(len(before), len(after)) <= changeShort && !strings.Contains(before+after, "→"):
		return []string{fmt.Sprintf("~ %s: %s → %s", where, before, after)}
	}
	return []string{"- " + render.English(c.Before), "+ " + render.English(c.After)}
}

func (r *CheckReport) printCoverage(l *lab) {
	if len(r.Coverage) == 0 {
		fmt.Fprintln(l.Out, "  no steps: every state is an initial one")
		return
	}
	fmt.Fprintln(l.Out, "  steps taken, by kind:")
	for _, kind := range r.Coverage {
		fmt.Fprintf(l.Out, "    %-40s %s\n", kind.Kind, timesTaken(kind.Steps))
	}
	of := ""
	for _, b := range r.Branches {
		if b.Category != of {
			of = b.Category
			fmt.Fprintf(l.Out, "  %ss, in how many distinct situations of a node:\n", strings.ReplaceAll(of, " or ", "s and "))
		}
		fmt.Fprintf(l.Out, "    %-40s %s\n", b.Name, timesTaken(b.Taken))
	}
	cli.PrintParagraph(l.Out, "  never taken: ", "      ", cmp.Or(strings.Join(r.NeverTaken, "; "), "none"))
}

func timesTaken(n uint64) string {
	if n == 0 {
		return "never"
	}
	return cli.GroupDigits(n)
}

// checkGap is the JSON form of a kind of event that never occurred in a search.
type checkGap struct {
	Kind string `json:"kind"`
	Text string `json:"text"`
	// Setting is the argument for --set that would include the event, if one is known.
	Setting string `json:"setting,omitempty"`
}

// printUnexplored lists what never occurred in the search, each with the setting that would include it.
func (r *CheckReport) printUnexplored(l *lab) {
	var gaps []string
	for _, gap := range r.Unexplored {
		if gap.Setting != "" {
			gap.Text += " (" + gap.Setting + ")"
		}
		gaps = append(gaps, gap.Text)
	}
	if gaps != nil {
		cli.PrintParagraph(l.Out, "  outside these bounds (to include it, use --set): ", "      ", strings.Join(gaps, "; "))
	}
}

// printStack prints the stack of a node's panic in the layout of the Go runtime.
func (l *lab) printStack(stack []sim.StackFrame) {
	for _, frame := range stack {
		fmt.Fprintf(l.Out, "      %s\n          %s:%d\n", frame.Function, frame.File, frame.Line)
	}
}

// inEnglish renders each message in English.
func inEnglish(messages []i18n.Message) (texts []string) {
	for _, m := range messages {
		texts = append(texts, render.English(m))
	}
	return texts
}
