package labcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/scenarios/course"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
	"quorumlab/sim/trace"
	"quorumlab/tui"
	"quorumlab/tui/command/internal/cli"
)

// stepFlags are the flags of `step`.
type stepFlags struct {
	played
	at, branch string
	svg        bool
}

// newStep makes `step`: the user walks through a run, intervenes, and sees the result;
// without a terminal the run's events are printed.
func newStep(l *lab) *cobra.Command {
	var flags stepFlags
	cmd := &cobra.Command{
		Use:   "step [SCENARIO|FILE.yaml|TRACE|DIR|MODEL]",
		Short: "Walk through a run step by step, intervene, and see the consequences",
		Long: "Step opens a run on the screen: that of a scenario, a trace, a failure kept by a sweep,\n" +
			"a run found by check, or one of real nodes (the trace of one, or their cluster's\n" +
			"folder). Without an argument it opens the course, and remembers which lessons\n" +
			"you have done. Every intervention creates a branch,\n" +
			"which continues with the same seed, and which e saves as a trace for replay.\n" +
			"The name of a model opens its initial states, and you choose its steps. If standard\n" +
			"input or output is not a terminal, it prints the run, one event per line.\n\n" +
			"Keys:\n" + tui.KeyTable("    ") + "\n" + cli.ExitCodesHelp,
		Example: "  quorumlab step\n" +
			"  quorumlab step cap-partition\n" +
			"  quorumlab step cap-partition --run figure-3-answer --at violation\n" +
			"  quorumlab step cap-partition --run figure-3-answer | grep asks\n" +
			"  quorumlab step --node node.wasm --workload broadcast --faults partition --at violation",
		Args: flags.foreign.or(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return l.step(cmd.Context(), strings.Join(args, ""), &flags)
		},
	}
	flags.addOnce(l, cmd)
	l.AddLanguageFlag(cmd)
	flags.foreign.add(cmd, noFaults)
	f := cmd.Flags()
	f.StringVar(&flags.at, "at", "", "start after this `step`, or at the first \"violation\"")
	f.StringVar(&flags.branch, "branch", "", "repeat these `interventions`, as step prints them when you leave a branch")
	f.BoolVar(&flags.svg, "svg", false, "print a picture of the screen as SVG, for slides and documents")
	return l.WithJSONFlag(cmd)
}

// parseStartStep converts the value of --at into a step number or stepper.AtViolation.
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

// step executes the step command. argument is "" if the user has named nothing to open.
func (l *lab) step(ctx context.Context, argument string, flags *stepFlags) error {
	start, err := parseStartStep(flags.at)
	if err != nil {
		return err
	}
	onScreen := l.Interactive && !l.JSON
	if argument == "" && flags.foreign.node == "" {
		if !onScreen {
			return l.printCourse()
		}
		return l.showScreen(ctx, "", flags, tui.Options{Source: &stepper.Source{Lab: l.Lab, Seed: flags.seed, Mutant: flags.mutant}, Step: start})
	}
	opened, err := l.stepOpen(argument, &flags.played)
	if err != nil {
		return err
	}
	first, all, err := opened.chosenRuns(flags.run, start)
	if err == nil && flags.branch != "" {
		all, err = []int{first}, branched(opened.Source, first, flags.branch)
	}
	switch {
	case err != nil:
		return err
	case flags.svg:
		return tui.WriteSVG(ctx, l.Out, tui.Options{Source: opened.Source, Run: first, Step: start, Lang: l.Lang})
	case onScreen:
		return l.showScreen(ctx, argument, flags, tui.Options{Source: opened.Source, Run: first, Step: start, Verify: opened.verify})
	}
	return l.stepPrint(ctx, opened.Source, all)
}

// showScreen shows something on the terminal: what an argument of `step` means or, without
// one, the course.
func (l *lab) showScreen(ctx context.Context, argument string, flags *stepFlags, options tui.Options) (err error) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(100) // a screen makes little garbage, and stays for long
	}
	options.In, options.Out, options.Lang = l.In, os.Stdout, l.Lang
	if options.Source.Scenario == nil || slices.Contains(l.BuiltinNames(), argument) {
		if options.Course, err = course.Chapters(l.Lab, l.Lang); err != nil {
			return err
		}
		options.CompletedLessons, options.SaveProgress = lessonsDone()
	}
	options.ReopenCommand = func(t *stepper.Tree) string {
		name, line, step := argument, t.Branch(), t.Step()
		if t.Scenario != options.Source.Scenario { // it was chosen on the screen
			name, flags.sets = t.Scenario.Name, nil
			if lesson, _ := course.FindLesson(options.Course, name); lesson != nil {
				flags.sets = lesson.Sets
			}
		}
		args := []string{"--run", line.Run.Name}
		if t.IsSimulated() && options.Verify == nil { // a trace has its own
			args = append([]string{"--seed", fmt.Sprint(t.Seed)}, args...)
		}
		if !t.IsSimulated() {
			step = t.Origin().Step
		} else if line.Parent != nil || flags.branch != "" {
			acts, _ := json.Marshal(line.Interventions) // plain data, as in a trace
			args = append(args, "--branch", string(acts))
		}
		return l.again("step", name, append(args, "--at", strconv.Itoa(step))...)
	}
	return tui.Show(ctx, options)
}

// lessonsDone returns the lessons that the user has finished, and the function that saves them.
func lessonsDone() (done []string, keep func([]string) error) {
	dir, err := os.UserConfigDir()
	if err != nil {
		return nil, func([]string) error { return err }
	}
	const name = cli.ProgramName + "/progress"
	data, _ := os.ReadFile(filepath.Join(dir, name)) // there is none at first
	return strings.Fields(string(data)), func(done []string) error {
		return cli.WriteFiles(dir, map[string][]byte{name: []byte(strings.Join(done, "\n") + "\n")})
	}
}

// printCourse prints the contents of the course.
func (l *lab) printCourse() error {
	course, err := course.Chapters(l.Lab, l.Lang)
	if err != nil {
		return err
	}
	l.PrintResult(cli.JSONObject{"schema": 1, "chapters": course}, func() {
		for _, chapter := range course {
			fmt.Fprintln(l.Out, chapter.Title)
			for _, lesson := range chapter.Lessons {
				fmt.Fprintf(l.Out, "  %-30s %s\n", lesson.Name, lesson.Title)
			}
		}
		l.Hint("on a terminal you can pick one; %s prints one", cli.CommandLine("step", course[0].Lessons[0].Name))
	})
	return nil
}

// branched intervenes in a run, as --branch specifies.
func branched(s *stepper.Source, run int, branch string) error {
	var acts []trace.Intervention
	r, err := &s.Scenario.Runs[run], json.Unmarshal([]byte(branch), &acts)
	for i := range acts {
		err = cmp.Or(err, acts[i].Check(len(runner.NodeNames(r)), len(r.Clients), len(r.Timeline)))
	}
	if err != nil {
		return cli.UsageError("step prints it when a branch is left", "--branch: %w", err)
	}
	s.Interventions = map[string][]trace.Intervention{r.Name: acts}
	return nil
}

// stepPrint prints runs, one line per event.
func (l *lab) stepPrint(ctx context.Context, subject *stepper.Source, runs []int) error {
	printed := stepJSON{Schema: 1, Scenario: subject.Scenario.Name, Seed: subject.Seed, Mutant: subject.Mutant}
	report := &runner.Report{}
	for _, run := range runs {
		t, err := stepper.NewCheckedTree(ctx, subject, run)
		if err != nil {
			return err
		}
		result := t.Branch().Result()
		report.Runs, report.Verdicts = append(report.Runs, *result), append(report.Verdicts, result.Verdicts...)
		if l.JSON {
			printed.Runs = append(printed.Runs, cli.JSONObject{"run": t.Branch().Run.Name, "steps": eventsOf(t), "verdicts": result.Verdicts})
		} else if err := tui.WriteText(l.Out, t, l.Lang); err != nil {
			return cli.InternalError(err)
		}
	}
	l.PrintResult(printed, func() {}) // of the lines each was printed in its turn
	return cli.ExitWith(reportCode(report))
}

// stepJSON is the JSON form of `step`.
type stepJSON struct {
	Schema   int              `json:"schema"`
	Scenario string           `json:"scenario"`
	Seed     uint64           `json:"seed"`
	Mutant   string           `json:"mutant,omitempty"`
	Runs     []cli.JSONObject `json:"runs"`
}

type eventJSON struct {
	Step  int    `json:"step"`
	Time  int64  `json:"time"` // virtual nanoseconds
	Kind  string `json:"kind"`
	Node  string `json:"node,omitempty"`
	From  string `json:"from,omitempty"`
	Cause int    `json:"cause,omitempty"`
	Text  string `json:"text"`
}

// eventsOf returns the steps of the timeline's current line.
func eventsOf(t *stepper.Tree) (events []eventJSON) {
	line, name := t.Branch(), t.World().Setup().Name
	for row := range line.AllRows() {
		events = append(events, eventJSON{row.Step, int64(line.Time(row.Step)), string(row.Kind), name(row.Node), name(row.From), row.Cause, render.English(row.Text)})
	}
	return events
}
