package labcmd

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
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
	"quorumlab/sim/trace"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// runFlags holds the flags of `run`, the command that simulates a scenario with one seed.
type runFlags struct {
	scenarioFlags
	trace   string
	history string
	save    bool
	// program is set only by `test`.
	program programFlags
	echoFlags
}

// newRun returns the command `run`, which simulates a scenario with one seed and compares the
// verdicts with the scenario's expectations.
func newRun(l *lab) *cobra.Command {
	var flags runFlags
	cmd := &cobra.Command{
		Use:   "run SCENARIO|FILE.yaml",
		Short: "Simulate a scenario with one seed, and check the result",
		Long: "Run simulates every run of a scenario with one seed, and compares the results with the\n" +
			"scenario's `expect` section. The scenario is built in (`quorumlab list scenarios`) or a file.\n\n" +
			"It shows the events and the checks that the scenario is about, and counts the other checks;\n" +
			"--verbose shows everything. A check is \"not exercised\" if nothing in the run could have\n" +
			"violated it, such as a check of snapshots in a run that takes none.\n\n" + programInScenarioHelp + cli.ExitCodesHelp,
		Example: "  quorumlab run cap-partition\n" +
			"  quorumlab run paused-owners --run curator\n" +
			"  quorumlab run zab-partition --seed 7 --trace zab.trace.jsonl\n" +
			"  quorumlab run my.yaml --set cluster.nodes=5 --json",
		Args: cli.OneArg("a scenario"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return l.run(cmd.Context(), args[0], flags)
		},
	}
	flags.registerWithSeed(l, cmd)
	flags.registerOutputs(l, cmd)
	cmd.Flags().BoolVar(&flags.refine, "refine", true, refineHelp)
	flags.registerMode(cmd)
	return l.WithJSONFlag(cmd)
}

// registerOutputs adds the flags with which `run` and `test` choose what they print and save.
func (flags *runFlags) registerOutputs(l *lab, cmd *cobra.Command) {
	l.addRunOutputFlags(cmd)
	f := cmd.Flags()
	f.StringVar(&flags.trace, "trace", "", "write the trace to a `file`")
	f.StringVar(&flags.history, "history", "", "write the client history to a `file`, for linearize")
	f.BoolVar(&flags.save, "save", false, "save trace, histories and report in runs/SCENARIO/TIME-seedN, and link runs/SCENARIO/latest to it")
	f.BoolVar(&flags.logStderr, "log-stderr", false, "also print what the nodes of a program write on standard error")
	f.BoolVar(&flags.logNetSend, "log-net-send", false, "print each message of a program on standard error when it is sent")
	f.BoolVar(&flags.logNetRecv, "log-net-recv", false, "print each message of a program on standard error when it is received")
}

// run simulates the scenario nameOrPath with one seed, writes any requested trace and history
// files, and prints the result. It is the body of the command `run`.
func (l *lab) run(ctx context.Context, nameOrPath string, flags runFlags) error {
	scenario, err := l.loadScenario(nameOrPath, &flags.scenarioFlags)
	if err != nil {
		return err
	}
	repeat := l.repeatCommand("run", nameOrPath, "--seed", fmt.Sprint(flags.seed))
	stepArgs := l.stepArguments(nameOrPath, flags.seed)
	if flags.run != "" {
		at, err := runner.RunIndex(scenario, flags.run)
		if err != nil {
			return err
		}
		one := *scenario
		one.Runs = one.Runs[at : at+1]
		if err := refuseUnplayedExpectations(scenario.Runs, one.Runs); err != nil {
			return err
		}
		scenario, repeat, stepArgs = &one, repeat+" --run "+flags.run, append(stepArgs, "--run", flags.run)
	}
	if err := l.checkRefineFlag(flags.refine, scenario); err != nil {
		return err
	}
	_, isGenerated := l.generatedProtocol(nameOrPath)
	return l.simulate(ctx, simulation{
		scenario: scenario, saveFolder: saveFolderOf(scenario, flags.seed), repeatCommand: repeat, stepArguments: stepArgs,
		acceptsUnknown: isGenerated && !slices.ContainsFunc(flags.sets, runner.OverridesExpectation),
	}, flags)
}

// simulation is what `run` or `test` has to simulate with one seed.
type simulation struct {
	scenario *spec.Scenario
	// saveFolder is where --save puts the files.
	saveFolder string
	// repeatCommand repeats the simulation, and stepArguments open it in the stepper.
	repeatCommand string
	stepArguments []string
	// acceptsUnknown is true if an undecided check is no failure.
	acceptsUnknown bool
}

// saveFolderOf returns a new name for the folder of --save.
func saveFolderOf(scenario *spec.Scenario, seed uint64) string {
	return filepath.Join("runs", scenario.Name, fmt.Sprintf("%s-seed%d", time.Now().UTC().Format("20060102T150405.000Z"), seed))
}

// simulate executes s, writes the files that the flags ask for, and prints the result.
func (l *lab) simulate(ctx context.Context, s simulation, flags runFlags) error {
	scenario, folder := s.scenario, s.saveFolder
	traces, histories := flags.outputFiles(scenario, folder)
	if flags.save {
		if err := os.MkdirAll(folder, 0o777); err != nil {
			return cli.FileError(folder, err)
		}
	}
	logs, err := l.openNodeLogs(scenario, &flags, folder)
	if err != nil {
		return err
	}
	options := runner.Options{Seed: flags.seed, Mutant: flags.mutant, Cost: true, Refine: flags.refine, Stderr: logs.write, OnMessage: logs.writeMessage}
	report, err := l.runWithTrace(ctx, scenario, options, traces...)
	err = cmp.Or(err, logs.close())
	if err != nil && (report == nil || ctx.Err() == nil) {
		return err
	}
	if s.acceptsUnknown {
		report.AcceptUnknown()
	}
	if len(histories) > 0 && ctx.Err() == nil {
		if err := l.writeHistories(histories, report); err != nil {
			return err
		}
	}
	if flags.save {
		if err := saveReport(folder, report); err != nil {
			return err
		}
		l.Hint("saved in %s", folder)
	}
	if len(traces) > 0 && ctx.Err() == nil && !l.hasNativeProgram {
		s.repeatCommand, s.stepArguments = cli.CommandLine("replay", traces[0]), []string{traces[0]}
	}
	l.PrintResult(report, func() { l.printRunOrTest(scenario, report, logs) })
	l.remarkOnMissingFaults(&flags.program, report)
	l.printFirstStepCommand(report, s.stepArguments...)
	if !l.JSON || !report.Passed() {
		l.PrintRepeatCommand(s.repeatCommand)
	}
	return cmp.Or(ctx.Err(), cli.ExitWith(labcli.ExitCodeOf(report)))
}

// outputFiles returns the files that get the trace and the history: those that --trace and --history
// name, and with --save those in saveFolder.
func (flags *runFlags) outputFiles(scenario *spec.Scenario, saveFolder string) (traces, histories []string) {
	if flags.trace != "" {
		traces = append(traces, flags.trace)
	}
	if flags.history != "" {
		histories = append(histories, flags.history)
	}
	if !flags.save {
		return traces, histories
	}
	name := historyFileName
	if p := scenario.Runs[0].Program; p != nil && p.Workload != workloads.Registers {
		name = "history.edn" // This is Maelstrom's name. The history of lin-kv is always JSON.
	}
	return append(traces, filepath.Join(saveFolder, "run"+trace.Extension)), append(histories, filepath.Join(saveFolder, name))
}

// runWithTrace executes a scenario and writes its trace to each of the named files.
func (l *lab) runWithTrace(ctx context.Context, scenario *spec.Scenario, options runner.Options, files ...string) (report *runner.Report, err error) {
	if len(files) == 0 {
		return l.Run(ctx, scenario, options)
	}
	err = cli.CreateFile(files[0], func(w io.Writer) (err error) {
		if options.Trace != nil {
			w = io.MultiWriter(options.Trace, w)
		}
		options.Trace = w
		report, err = l.runWithTrace(ctx, scenario, options, files[1:]...)
		return err
	})
	return report, err
}

// writeHistories saves the history of client operations from each run of a scenario. If there is
// only one run, its history goes to each of the named files. Otherwise each run's name is inserted
// into the file names, before the extension.
func (l *lab) writeHistories(files []string, report *runner.Report) error {
	if p := report.Runs[0].Run.Program; p != nil {
		switch w := workloads.ByName(p.Workload); {
		case w.IsCounter():
			l.Hint("note: the history has only the adds and the final reads, because %s lets earlier reads be stale", w.Name)
		case w.IsSet() && slices.ContainsFunc(report.Verdicts, violatesWorkload):
			l.Hint("note: linearize may count fewer lost elements in the history, because it asks only the last read, not each node's")
		case w.Model == nil && !w.IsSet() && w.Name != workloads.Registers:
			l.Hint("note: the history has the requests and replies of %s, but linearize has no model for them", w.Name)
		}
	}
	for i := range report.Runs {
		for _, name := range files {
			if len(report.Runs) > 1 {
				name = labcli.InsertBeforeExtension(name, "."+report.Runs[i].Run.Name)
			}
			if err := writeHistory(name, &report.Runs[i]); err != nil {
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

// writeHistory writes the client history of one run to the named file. List-append transactions go
// to a second file, with ".transactions" before the extension.
func writeHistory(name string, result *runner.Result) error {
	return reports.WriteHistory(result, cli.CreateFile, name, labcli.InsertBeforeExtension(name, ".transactions"))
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
