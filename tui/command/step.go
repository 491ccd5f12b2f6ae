package command

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/hint"
	"quorumlab/scenarios"
	"quorumlab/scenarios/language"
	"quorumlab/scenarios/timeline"
	"quorumlab/sim/trace"
	"quorumlab/tui"
)

// stepFlags are the flags of `step`.
type stepFlags struct {
	played
	run    string
	at     string
	branch string
	json   bool
	svg    bool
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
			"Keys:\n" + tui.KeyTable("    ") + "\n" + exitCodes,
		Example: "  quorumlab step\n" +
			"  quorumlab step cap-partition\n" +
			"  quorumlab step cap-partition --run figure-3-answer --at violation\n" +
			"  quorumlab step cap-partition --run figure-3-answer | grep asks\n" +
			"  quorumlab step --node node.wasm --workload broadcast --faults partition --at violation",
		Args: flags.foreign.or(func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			return exactlyOne("a scenario or a trace")(cmd, args)
		}),
		ValidArgsFunction: complete(l.Names),
		RunE: func(cmd *cobra.Command, args []string) error {
			return l.step(cmd.Context(), strings.Join(args, ""), flags, cmd.Flags().Changed("seed"))
		},
	}
	flags.add(l, cmd)
	flags.foreign.add(cmd, noFaults)
	f := cmd.Flags()
	f.StringVar(&flags.run, "run", "", "open this `run` of the scenario")
	f.StringVar(&flags.at, "at", "", "start after this `step`, or at the first \"violation\"")
	f.StringVar(&flags.branch, "branch", "", "repeat these `interventions`, as step prints them when you leave a branch")
	f.BoolVar(&flags.json, "json", false, "print one JSON object, on a terminal too")
	f.BoolVar(&flags.svg, "svg", false, "print a picture of the screen as SVG, for slides and documents")
	return cmd
}

func (l *lab) step(ctx context.Context, argument string, flags stepFlags, seeded bool) error {
	if _, err := strconv.ParseUint(flags.at, 10, 31); err != nil && flags.at != "" && flags.at != tui.AtViolation {
		return usage("", "--at %q: expected a step number, or %s", flags.at, tui.AtViolation)
	}
	if argument == "" && flags.foreign.node == "" {
		return l.stepCourse(ctx, flags)
	}
	opened, err := l.stepOpen(argument, flags, seeded)
	if err != nil {
		return err
	}
	if opened.subject.Scenario, err = scenarios.Translate(opened.subject.Scenario, flags.lang); err != nil {
		return err
	}
	first, all, err := chosenRuns(opened, flags)
	if err != nil {
		return err
	}
	if flags.branch != "" {
		if err := branched(opened.subject, first, flags.branch); err != nil {
			return err
		}
		all = []int{first}
	}
	if flags.svg {
		picture, err := tui.Picture(ctx, tui.Options{Subject: opened.subject, Run: first, At: flags.at, Lang: flags.lang})
		fmt.Fprint(l.out, picture)
		return err
	}
	if l.onScreen() && !flags.json {
		return l.showScreen(ctx, argument, flags, tui.Options{Subject: opened.subject, Run: first, Verify: opened.verify})
	}
	return l.stepPrint(ctx, opened.subject, all, flags)
}

// onScreen reports whether there is a terminal to draw on and to type at.
func (l *lab) onScreen() bool { return l.screen && os.Getenv("TERM") != "dumb" }

// stepped is what an argument of `step` means.
type stepped struct {
	subject *timeline.Subject
	// runs are a trace's runs; nil means all the scenario's runs.
	runs []string
	// verify re-executes a trace and compares; nil if this is not a trace.
	verify func(context.Context) error
}

func (l *lab) stepOpen(argument string, flags stepFlags, seeded bool) (*stepped, error) {
	data, isTrace, err := traceBytes(argument)
	if err != nil {
		return nil, err
	}
	traces := clusterTraces(argument)
	if !isTrace && traces == nil {
		return l.stepByName(argument, flags)
	}
	if seeded || len(flags.sets) > 0 || flags.mutant != "" {
		return nil, usage("it opens without --seed, --set and --mutant", "%s is a trace: it has its own parameters, seed and mutant", argument)
	}
	if traces != nil {
		var files []timeline.File
		for _, name := range traces {
			data, _, err := traceBytes(name)
			if err != nil {
				return nil, err
			}
			files = append(files, timeline.File{Name: name, Data: data})
		}
		return l.openLives(files...)
	}
	return l.stepTrace(argument, data)
}

// stepTrace opens a trace of any kind.
func (l *lab) stepTrace(argument string, data []byte) (*stepped, error) {
	switch kind, err := kindOf(bytes.NewReader(data)); {
	case err != nil:
		return nil, fileError(argument, err)
	case kind == ofCheck:
		t, err := explore.ReadTrace(bytes.NewReader(data))
		if err != nil {
			return nil, usage("", "%s: %v", argument, err)
		}
		return l.stepModel(argument, t)
	case kind == ofNode:
		return l.openLives(timeline.File{Name: argument, Data: data})
	}
	subject, runs, err := timeline.FromTrace(l.Lab, bytes.NewReader(data))
	if err != nil {
		return nil, inFile(argument, err)
	}
	verify := func(ctx context.Context) error {
		_, err := l.Replay(ctx, bytes.NewReader(data))
		return err
	}
	return &stepped{subject: subject, runs: runs, verify: verify}, nil
}

// traceBytes reads a file, if it is one and begins like a trace.
func traceBytes(name string) (data []byte, is bool, err error) {
	file, err := os.Open(name)
	if err != nil {
		if filepath.Ext(name) == ".jsonl" {
			return nil, false, fileError(name, err)
		}
		return nil, false, nil
	}
	defer file.Close()
	first := make([]byte, 32)
	n, _ := io.ReadFull(file, first)
	if first = first[:n]; !bytes.HasPrefix(first, []byte(`{"trace"`)) && !explore.IsTrace(string(first)) {
		if filepath.Ext(name) == ".jsonl" {
			return nil, false, usage("run … --trace FILE writes one", "%s is not the trace of a scenario", name)
		}
		return nil, false, nil
	}
	rest, err := io.ReadAll(io.LimitReader(file, pipedBytesMax+1))
	if err != nil {
		return nil, false, fileError(name, err)
	}
	if len(rest) > pipedBytesMax {
		return nil, false, usage("", "%s is longer than %d MiB", name, pipedBytesMax>>20)
	}
	return append(first, rest...), true, nil
}

// chosenRuns finds the named run or, without a name, all runs, and picks the one to show
// first: the first or, if a violation is requested, one that has it.
func chosenRuns(s *stepped, flags stepFlags) (first int, all []int, err error) {
	var names []string
	for i, run := range s.subject.Scenario.Runs {
		if s.runs != nil && !slices.Contains(s.runs, run.Name) {
			continue
		}
		if flags.run == run.Name {
			return i, []int{i}, nil
		}
		names, all = append(names, run.Name), append(all, i)
	}
	if flags.run != "" {
		return 0, nil, usage("", "%s has no run %q; %s", s.subject.Scenario.Name, flags.run, hint.For(flags.run, names))
	}
	violated := slices.IndexFunc(all, func(i int) bool {
		return slices.Contains(slices.Collect(maps.Values(s.subject.Scenario.Runs[i].Expect.Properties)), language.Violated)
	})
	if flags.at != tui.AtViolation || violated < 0 {
		violated = 0
	}
	return all[violated], all, nil
}

// branched intervenes in a run, as --branch specifies.
func branched(s *timeline.Subject, run int, branch string) error {
	var acts []trace.Intervention
	if err := json.Unmarshal([]byte(branch), &acts); err != nil {
		return usage("step prints it when a branch is left", "--branch: %v", err)
	}
	r := &s.Scenario.Runs[run]
	for i := range acts {
		if err := acts[i].Check(len(scenarios.NodeNames(r)), len(r.Clients), len(r.Timeline)); err != nil {
			return usage("step prints it when a branch is left", "--branch: %w", err)
		}
	}
	s.Interventions = map[string][]trace.Intervention{r.Name: acts}
	return nil
}

// showScreen shows something on the terminal: what an argument of `step` means or, without
// one, the course.
func (l *lab) showScreen(ctx context.Context, argument string, flags stepFlags, options tui.Options) error {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(100) // a screen makes little garbage, and stays for long
	}
	isTrace := options.Verify != nil
	first := options.Subject.Scenario
	options.Again = func(t *timeline.Timeline) string {
		name, line := argument, t.Line()
		if t.Scenario != first { // it was chosen on the screen
			name = t.Scenario.Name
			if lesson, _ := scenarios.FindLesson(options.Course, name); lesson != nil {
				flags.sets = lesson.Sets
			} else {
				flags.sets = nil
			}
		}
		args := verbWith("step", name)
		if t.Simulated() && !isTrace {
			args = append(args, "--seed", strconv.FormatUint(t.Seed, 10))
		}
		args = slices.Concat(args, flags.arguments(), []string{"--run", line.Run.Name})
		step := t.Step()
		if !t.Simulated() {
			step = t.Origin().Step
		} else if line.Parent != nil || flags.branch != "" {
			acts, err := json.Marshal(line.Interventions)
			if err != nil {
				return "error: " + err.Error()
			}
			args = append(args, "--branch", string(acts))
		}
		return commandLine(append(args, "--at", strconv.Itoa(step))...)
	}
	options.In, options.Out, options.At, options.Lang = l.in, os.Stdout, flags.at, flags.lang
	if argument == "" && flags.foreign.node == "" || slices.Contains(l.Names(), argument) {
		course, err := l.Course(flags.lang)
		if err != nil {
			return err
		}
		options.Course, options.Done, options.Keep = course, lessonsDone(), keepProgress
	}
	return tui.Show(ctx, options)
}

// stepCourse opens the course.
func (l *lab) stepCourse(ctx context.Context, flags stepFlags) error {
	course, err := l.Course(flags.lang)
	if err != nil {
		return err
	}
	if l.onScreen() && !flags.json {
		return l.showScreen(ctx, "", flags, tui.Options{Subject: &timeline.Subject{Lab: l.Lab, Seed: flags.seed, Mutant: flags.mutant}})
	}
	l.show(flags.json, struct {
		Schema   int                 `json:"schema"`
		Chapters []scenarios.Chapter `json:"chapters"`
	}{1, course}, func() {
		for _, chapter := range course {
			fmt.Fprintln(l.out, chapter.Title)
			for _, lesson := range chapter.Lessons {
				fmt.Fprintf(l.out, "  %-30s %s\n", lesson.Name, lesson.Title)
			}
		}
		l.hint("on a terminal you can pick one; %s prints one", commandLine("step", course[0].Lessons[0].Name))
	})
	return nil
}

// stepPrint prints runs, one line per event.
func (l *lab) stepPrint(ctx context.Context, subject *timeline.Subject, runs []int, flags stepFlags) error {
	printed := stepJSON{Schema: 1, Scenario: subject.Scenario.Name, Seed: subject.Seed, Mutant: subject.Mutant}
	report := &scenarios.Report{}
	for _, run := range runs {
		t, err := timeline.New(ctx, subject, run)
		if err == nil {
			err = t.Line().Judge(ctx)
		}
		if err != nil {
			return err
		}
		result := t.Line().Result()
		report.Runs, report.Verdicts = append(report.Runs, *result), append(report.Verdicts, result.Verdicts...)
		if flags.json {
			printed.add(t)
		} else if err := tui.Text(l.out, t, t.Line()); err != nil {
			return internal(err)
		}
	}
	l.show(flags.json, printed, func() {}) // of the lines each was printed in its turn
	return finished(reportCode(report))
}

// stepJSON is the JSON form of `step`.
type stepJSON struct {
	Schema   int       `json:"schema"`
	Scenario string    `json:"scenario"`
	Seed     uint64    `json:"seed"`
	Mutant   string    `json:"mutant,omitempty"`
	Runs     []runJSON `json:"runs"`
}

type runJSON struct {
	Run      string            `json:"run"`
	Steps    []eventJSON       `json:"steps"`
	Verdicts []verdict.Verdict `json:"verdicts"`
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

// add adds the timeline's current line.
func (s *stepJSON) add(t *timeline.Timeline) {
	line := t.Line()
	run := runJSON{Run: line.Run.Name, Verdicts: line.Result().Verdicts}
	name := t.World().Setup().Name
	for row := range line.All() {
		run.Steps = append(run.Steps, eventJSON{
			row.Step, int64(line.Time(row.Step)), string(row.Mark), name(row.Node), name(row.From), row.Cause, row.Text,
		})
	}
	s.Runs = append(s.Runs, run)
}
