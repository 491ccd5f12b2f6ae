package labcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/reports/site"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
	"quorumlab/sim/trace"
	"quorumlab/tui"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// stepFlags holds the flags of `step`, the command that opens a run in the interactive debugger.
type stepFlags struct {
	scenarioFlags
	// at is the number of the step to show first, or "violation". branch lists manual changes to
	// repeat in the run, such as crashing a node.
	at, branch string
}

// newStep returns the command `step`, an interactive debugger. In it the user walks through a
// simulated run event by event, and can change its course, for example by crashing a node. Without
// a terminal, the command prints the run's events.
func newStep(l *lab) *cobra.Command {
	var flags stepFlags
	cmd := &cobra.Command{
		Use:   "step [SCENARIO|FILE.yaml|LINK|TRACE|DIR|MODEL|COURSE]",
		Short: "Walk through a run step by step, intervene, and see the consequences",
		Long: "Step opens a run in the terminal. The argument may be a scenario, a trace from run, sweep or\n" +
			"check, the trace of a real node, or the folder of a real cluster. The name of a model opens\n" +
			"its initial state, and you choose the steps. Without an argument, step opens the course, and\n" +
			"remembers which lessons you have completed. The folder of a lecturer's course opens that course.\n\n" +
			"The argument playground opens two designs side by side, in which you make all requests and faults.\n" +
			"The key d, or --set, chooses the designs (protocol and versus), the nodes and the parameters.\n" +
			"A saved experiment opens there again, and so does a link from the site.\n\n" +
			"Every intervention creates a branch, which continues with the same seed. The key e saves a\n" +
			"branch as a trace for replay. If standard input or output is not a terminal, step prints the\n" +
			"run with one line for each step, beginning at the step that --at selects.\n\n",
		Example: "  quorumlab step\n" +
			"  quorumlab step playground\n" +
			"  quorumlab step cap-partition\n" +
			"  quorumlab step cap-partition --run stale-answer --at violation\n" +
			"  quorumlab step cap-partition --run stale-answer | grep asks",
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return l.step(cmd.Context(), strings.Join(args, ""), &flags)
		},
	}
	flags.registerWithSeed(l, cmd)
	flags.registerMode(cmd)
	l.AddLanguageFlag(cmd)
	l.AddVerboseFlag(cmd, "a lesson's ticks, heartbeats and fsyncs, and a program's idle timers, when the steps are printed")
	f := cmd.Flags()
	f.BoolVar(&flags.refine, "refine", true, refineHelp+"; in a built-in scenario, only if the flag is given")
	f.StringVar(&flags.at, "at", "", "start after this `step`, or at the first \"violation\"")
	f.StringVar(&flags.branch, "branch", "", "repeat these `interventions`, as step prints them when you leave a branch")
	cli.AppendToHelp(cmd, func() string { return "Keys:\n" + tui.KeyTable("    ") + "\n" + cli.ExitCodesHelp })
	return l.WithJSONFlag(cmd)
}

// parseStartStep parses the flag --at, which says where in a run the interactive debugger opens. It
// returns a step number, or stepper.AtViolation for the word "violation".
func parseStartStep(at string) (int, error) {
	if at == "violation" {
		return stepper.AtViolation, nil
	}
	step, err := strconv.ParseUint(cmp.Or(at, "0"), 10, 31)
	if err != nil {
		return 0, cli.UsageError("", "--at %q: expected a step number, or violation", at)
	}
	return int(step), nil
}

// step opens the scenario, trace or model called target in the interactive debugger or, without a
// terminal, prints its events. If target is "", it shows the built-in course of lessons instead. It
// is the body of the command `step`.
func (l *lab) step(ctx context.Context, target string, flags *stepFlags) error {
	start, err := parseStartStep(flags.at)
	if err != nil {
		return err
	}
	onScreen := l.Interactive && !l.JSON
	if l.Course.Take(target) {
		target = ""
	}
	if target == "" {
		if flags.mode != "" {
			return cli.UsageError("name a scenario", "the course has no --mode")
		}
		if flags.sets != nil || flags.mutant != "" && !onScreen {
			return cli.UsageError("name a lesson", "--set, and --mutant without a terminal, do not apply to a whole course")
		}
		if !onScreen {
			return l.Course.PrintContents()
		}
		return l.showScreen(ctx, "", flags, tui.Options{Source: &stepper.Source{Lab: l.Lab, Seed: flags.seed, Mutant: flags.mutant}, Step: start})
	}
	if isLink(target) {
		return l.followLink(ctx, target, flags, onScreen)
	}
	opened, err := l.openSource(target, &flags.scenarioFlags)
	if err != nil {
		return err
	}
	if onScreen && opened.IsSimulated() && !opened.IsPlayground() && opened.Verify == nil && l.ChangedFlags("mutant", "mode", "refine", "run", "at", "branch") == nil {
		opened = cmp.Or(stepper.OpenExperiment(l.Lab, opened.Scenario, opened.Seed), opened)
	}
	first, all, err := opened.SelectRuns(flags.run, start)
	if flags.at != "" { // A step belongs to one run.
		all = []int{first}
	}
	if err == nil && flags.branch != "" {
		all, err = []int{first}, applyBranchFlag(opened, first, flags.branch)
	}
	switch {
	case err != nil:
		return err
	case onScreen:
		return l.showScreen(ctx, target, flags, tui.Options{Source: opened, Run: first, Step: start, Verify: opened.Verify})
	}
	return l.printRunSteps(ctx, opened, all, start)
}

// showScreen runs the full-screen interactive debugger on the terminal. target is the scenario,
// trace or model that the user asked to open, or "" for the built-in course of lessons.
func (l *lab) showScreen(ctx context.Context, target string, flags *stepFlags, options tui.Options) error {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(100) // The stepper makes little garbage and runs for a long time.
	}
	options.In, options.Out, options.Lang = l.In, os.Stdout, l.Lang
	if options.Source.Scenario == nil || slices.Contains(l.BuiltinNames(), target) || l.ChangedFlags("course") != nil {
		if err := l.Course.Furnish(&options); err != nil {
			return err
		}
	}
	options.ReopenCommand = func(t *stepper.Tree) string {
		if t.IsPlayground() {
			return cli.CommandLine(append([]string{"step", site.PlaygroundAddress(t)}, l.ChangedFlags("lang")...)...)
		}
		if t.Scenario == options.Source.Scenario && isLink(target) {
			return ""
		}
		name, branch, step := target, t.Branch(), t.Step()
		if t.Scenario != options.Source.Scenario { // The user chose another scenario in the stepper.
			name, flags.sets = t.Scenario.Name, l.Course.Overrides(t.Scenario.Name)
		}
		args := append([]string{"--run", branch.Run.Name}, l.ChangedFlags("course")...)
		if t.IsSimulated() && options.Verify == nil { // A trace contains its seed.
			args = append([]string{"--seed", fmt.Sprint(t.Seed)}, args...)
		}
		if !t.IsSimulated() {
			step = t.Origin().Step
		} else if branch.Parent != nil || flags.branch != "" {
			interventions, _ := json.Marshal(branch.Interventions) // Interventions are plain data, so this cannot fail.
			args = append(args, "--branch", string(interventions))
		}
		return l.RepeatCommand("step", name, append(args, "--at", strconv.Itoa(step))...)
	}
	return tui.Show(ctx, options)
}

// applyBranchFlag makes the simulation of s.Scenario.Runs[run] repeat what the user did by hand in
// an earlier debugging session, such as crashing a node. branch is the value of --branch, which
// encodes those actions as JSON.
func applyBranchFlag(s *stepper.Source, run int, branch string) error {
	var interventions []trace.Intervention
	r, err := &s.Scenario.Runs[run], json.Unmarshal([]byte(branch), &interventions)
	for i := range interventions { // Each earlier intervention may have added a client. The runner checks exactly.
		err = cmp.Or(err, interventions[i].Check(len(runner.NodeNames(r)), len(r.Clients)+i, len(r.Timeline)))
	}
	if err != nil {
		return cli.UsageError("use the value that step printed when you left the branch", "--branch: %w", err)
	}
	s.Interventions = map[string][]trace.Intervention{r.Name: interventions}
	return nil
}

// printRunSteps executes runs of source and prints the simulator's steps as text or JSON. It
// replaces the interactive debugger when there is no terminal. runs holds indices into
// source.Scenario.Runs. start is the number of the first step to print, or stepper.AtViolation to
// begin at the first violation.
func (l *lab) printRunSteps(ctx context.Context, source *stepper.Source, runs []int, start int) error {
	printed := stepJSON{Schema: 1, Scenario: source.Scenario.Name, Seed: source.Seed, Mutant: source.Mutant}
	report := &runner.Report{}
	if s := source.Scenario; s.Conclusion != "" && !l.JSON && start == 0 {
		fmt.Fprintln(l.Out, l.Title(s.Name, s.Title))
		labcli.PrintParagraph(l.Out, "", "", s.About)
	}
	printRun := func(t *stepper.Tree) error {
		result := t.Branch().Result()
		report.Runs, report.Verdicts = append(report.Runs, *result), append(report.Verdicts, result.Verdicts...)
		from := l.firstPrintedStep(t.Branch(), start)
		if l.JSON {
			printed.Runs = append(printed.Runs, cli.JSONObject{"run": t.Branch().Run.Name, "steps": eventsOf(t, from), "verdicts": result.Verdicts})
		} else if err := tui.WriteText(l.Out, t, from, l.Lang, l.Verbose); err != nil {
			return cli.InternalError(err)
		} else if result.Failure != nil {
			labcli.PrintStack(l.Out, result.Failure.Stack)
		}
		return nil
	}
	for _, run := range runs {
		t, err := stepper.NewCheckedTree(ctx, source, run)
		if err == nil {
			err = printRun(t)
		}
		if err == nil && t.IsPlayground() && t.Beside() != nil {
			err = printRun(t.Beside())
		}
		if err != nil {
			return err
		}
	}
	l.PrintResult(printed, func() {})                                                              // The text has been printed already.
	if code := labcli.ExitCodeOf(report); code != cli.ExitInconclusive || !source.IsPlayground() { // A playground need not exercise anything.
		return cli.ExitWith(code)
	}
	return nil
}

// firstPrintedStep returns the number of the step with which the printed form of a run begins.
// start is a step number, which is limited to the run's last step, or stepper.AtViolation for the
// first violation. If there is no violation, the function prints a hint and returns 0.
func (l *lab) firstPrintedStep(run *stepper.Branch, start int) int {
	if start != stepper.AtViolation {
		return min(start, run.Len())
	}
	if violations := run.Violations(); len(violations) > 0 {
		return violations[0].ViolatedAt
	}
	l.Hint("--at violation: nothing is violated in the run %q, so all its steps are printed", run.Run.Name)
	return 0
}

// stepJSON is the output of `step --json`, which lists every simulator step of a scenario's runs.
type stepJSON struct {
	Schema   int              `json:"schema"`
	Scenario string           `json:"scenario"`
	Seed     uint64           `json:"seed"`
	Mutant   string           `json:"mutant,omitempty"`
	Runs     []cli.JSONObject `json:"runs"`
}

// eventJSON is one simulator event, such as a message delivery or a timer firing, in the output of
// `step --json`.
type eventJSON struct {
	Step  int    `json:"step"`
	Time  int64  `json:"time"` // Time is the virtual time in nanoseconds.
	Kind  string `json:"kind"`
	Node  string `json:"node,omitempty"`
	From  string `json:"from,omitempty"`
	Cause int    `json:"cause,omitempty"`
	Text  string `json:"text"`
}

// eventsOf returns the steps of the simulated run that is selected in t, the debugger's tree of
// alternative runs, in the form for JSON output. The argument `from` is the number of the first
// step to include.
func eventsOf(t *stepper.Tree, from int) (events []eventJSON) {
	branch, name := t.Branch(), t.World().Setup().Name
	for row := range branch.AllRows() {
		if row.Step < from {
			continue
		}
		events = append(events, eventJSON{row.Step, int64(branch.Time(row.Step)), string(row.Kind), name(row.Node), name(row.From), row.Cause, render.English(row.Text)})
	}
	return events
}
