package labcli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/history/workloads"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/reports"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
	"quorumlab/sim/trace"
	"quorumlab/tui/command/internal/cli"
)

// OutputFlags holds the flags with which `run` and `test` choose what they save.
type OutputFlags struct {
	Trace, History string
	Save           bool
}

// AddOutputFlags adds those flags, and the ones that choose what is printed.
func (e *Env) AddOutputFlags(cmd *cobra.Command, flags *OutputFlags) {
	e.AddRunOutputFlags(cmd)
	f := cmd.Flags()
	f.StringVar(&flags.Trace, "trace", "", "write the trace to a `file`")
	f.StringVar(&flags.History, "history", "", "write the client history to a `file`, for linearize")
	f.BoolVar(&flags.Save, "save", false, "save trace, histories and report in runs/SCENARIO/TIME-seedN, and link runs/SCENARIO/latest to it")
}

// A Simulation is what `run` or `test` has to simulate with one seed.
type Simulation struct {
	Scenario *spec.Scenario
	Options  runner.Options
	OutputFlags
	// SaveFolder is where --save puts the files.
	SaveFolder string
	// RepeatCommand repeats the simulation, and StepArguments open it in the stepper.
	RepeatCommand string
	StepArguments []string
	// AcceptsUnknown is true if an undecided check is no failure.
	AcceptsUnknown bool
}

// SaveFolderOf returns a new name for the folder of --save.
func SaveFolderOf(scenario *spec.Scenario, seed uint64) string {
	return filepath.Join("runs", scenario.Name, fmt.Sprintf("%s-seed%d", time.Now().UTC().Format("20060102T150405.000Z"), seed))
}

// Simulate executes s, and writes the files that its flags ask for. After an interrupt it returns the partial report.
func (e *Env) Simulate(ctx context.Context, s *Simulation) (*runner.Report, error) {
	traces, histories := s.outputFiles(s.Scenario, s.SaveFolder)
	if s.Save {
		if err := os.MkdirAll(s.SaveFolder, 0o777); err != nil {
			return nil, cli.FileError(s.SaveFolder, err)
		}
	}
	report, err := e.runWithTrace(ctx, s.Scenario, s.Options, traces...)
	if err != nil && (report == nil || ctx.Err() == nil) {
		return nil, err
	}
	if s.AcceptsUnknown {
		report.AcceptUnknown()
	}
	if len(histories) > 0 && ctx.Err() == nil {
		if err := e.writeHistories(histories, report); err != nil {
			return nil, err
		}
	}
	if s.Save {
		if err := saveReport(s.SaveFolder, report); err != nil {
			return nil, err
		}
		e.Hint("saved in %s", s.SaveFolder)
	}
	return report, nil
}

// Conclude follows the printed report on s with the commands that open and repeat it, and returns the command's result.
func (e *Env) Conclude(ctx context.Context, s *Simulation, report *runner.Report) error {
	repeat, stepArguments := s.RepeatCommand, s.StepArguments
	if traces, _ := s.outputFiles(s.Scenario, s.SaveFolder); len(traces) > 0 && ctx.Err() == nil && !e.IsUnrepeatable {
		repeat, stepArguments = cli.CommandLine("replay", traces[0]), traces[:1]
	}
	e.PrintFirstStepCommand(report, stepArguments...)
	if !e.JSON || !report.Passed() {
		e.PrintRepeatCommand(repeat)
	}
	return cmp.Or(ctx.Err(), cli.ExitWith(ExitCodeOf(report)))
}

// HistoryFileName is the name of the file that holds the history of client operations, in the
// folder where the results of a simulation or of a test on real processes are saved.
const HistoryFileName = "history.jsonl"

// outputFiles returns the files that get the trace and the history: those that --trace and --history
// name, and with --save those in saveFolder.
func (flags *OutputFlags) outputFiles(scenario *spec.Scenario, saveFolder string) (traces, histories []string) {
	if flags.Trace != "" {
		traces = append(traces, flags.Trace)
	}
	if flags.History != "" {
		histories = append(histories, flags.History)
	}
	if !flags.Save {
		return traces, histories
	}
	name := HistoryFileName
	if run := &scenario.Runs[0]; run.Capabilities().HasOwnWorkload && run.Program.Workload != workloads.Registers {
		name = "history.edn" // This is Maelstrom's name. The history of lin-kv is always JSON.
	}
	return append(traces, filepath.Join(saveFolder, "run"+trace.Extension)), append(histories, filepath.Join(saveFolder, name))
}

// runWithTrace executes a scenario and writes its trace to each of the named files.
func (e *Env) runWithTrace(ctx context.Context, scenario *spec.Scenario, options runner.Options, files ...string) (report *runner.Report, err error) {
	if len(files) == 0 {
		return e.Run(ctx, scenario, options)
	}
	err = cli.CreateFile(files[0], func(w io.Writer) (err error) {
		if options.Trace != nil {
			w = io.MultiWriter(options.Trace, w)
		}
		options.Trace = w
		report, err = e.runWithTrace(ctx, scenario, options, files[1:]...)
		return err
	})
	return report, err
}

// writeHistories saves the history of client operations from each run of a scenario. If there is
// only one run, its history goes to each of the named files. Otherwise each run's name is inserted
// into the file names, before the extension.
func (e *Env) writeHistories(files []string, report *runner.Report) error {
	if run := report.Runs[0].Run; run.Capabilities().HasOwnWorkload {
		switch w := workloads.ByName(run.Program.Workload); {
		case w.IsCounter():
			e.Hint("note: the history has only the adds and the final reads, because %s lets earlier reads be stale", w.Name)
		case w.IsSet() && slices.ContainsFunc(report.Verdicts, violatesWorkload):
			e.Hint("note: linearize may count fewer lost elements in the history, because it asks only the last read, not each node's")
		case w.Model == nil && !w.IsSet() && w.Name != workloads.Registers:
			e.Hint("note: the history has the requests and replies of %s, but linearize has no model for them", w.Name)
		}
	}
	for i := range report.Runs {
		for _, name := range files {
			if len(report.Runs) > 1 {
				name = InsertBeforeExtension(name, "."+report.Runs[i].Run.Name)
			}
			if err := WriteHistory(name, &report.Runs[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// violatesWorkload reports whether v says that a program has broken the rules of its workload.
func violatesWorkload(v verdict.Verdict) bool {
	return v.Property == property.Workload && v.Status == verdict.Violated
}

// WriteHistory writes the client history of one run to the named file. List-append transactions go
// to a second file, with ".transactions" before the extension.
func WriteHistory(name string, result *runner.Result) error {
	return reports.WriteHistory(result, cli.CreateFile, name, InsertBeforeExtension(name, ".transactions"))
}

// saveReport writes report to folder/report.json, and points the symbolic link `latest` in the
// parent folder at folder.
func saveReport(folder string, report *runner.Report) error {
	if err := cli.CreateFile(filepath.Join(folder, "report.json"), func(w io.Writer) error { return render.WriteJSON(w, report) }); err != nil {
		return err
	}
	link := filepath.Join(filepath.Dir(folder), "latest")
	os.Remove(link) // If this fails, Symlink reports the error.
	return cli.FileError(link, os.Symlink(filepath.Base(folder), link))
}

// DefaultMode returns the faults of a single run: the scripted ones, except for a program that has only random ones. The
// faults of `test --nemesis` are random, and the scenario that it writes must not pass without them.
func DefaultMode(scenario *spec.Scenario) scenarios.Mode {
	for _, run := range scenario.Runs {
		if !run.Capabilities().IsOpaque || !run.HasSwarm() || len(run.Timeline) > 0 {
			return scenarios.Scripted
		}
	}
	return scenarios.Swarm
}

// RepeatCommand returns a shell command line with which the user can reproduce a result. The line
// consists of the given subcommand, scenario name and flags, followed by those flags of the current
// invocation that affect a run, such as --set. The scenario name is "" for `test`.
func (e *Env) RepeatCommand(subcommand, scenario string, flags ...string) string {
	if scenario != "" {
		flags = append([]string{scenario}, flags...)
	}
	return cli.CommandLine(slices.Concat([]string{subcommand}, flags, e.ChangedFlags("mode"), e.RunFlags(), e.ChangedFlags(OutputFlagNames...))...)
}

// OutputFlagNames lists the flags that change only how a result is printed.
var OutputFlagNames = []string{"lang", "verbose"}

// RunFlags returns the flags of the current invocation that affect a run, with their values.
func (e *Env) RunFlags() []string {
	return e.ChangedFlags("set", "mutant", "refine")
}

// AddSetFlag adds the flag --set.
func AddSetFlag(cmd *cobra.Command, sets *[]string) {
	cmd.Flags().StringArrayVar(sets, "set", nil, "override a value of the scenario, as `path=value`; may be repeated")
}

// AddSeedFlag adds the flag --seed.
func AddSeedFlag(cmd *cobra.Command, seed *uint64) {
	cmd.Flags().Uint64Var(seed, "seed", 1, "the `seed` of all random choices")
}
