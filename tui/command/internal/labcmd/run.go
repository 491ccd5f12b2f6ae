package labcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/history/workloads"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
	"quorumlab/sim/trace"
	"quorumlab/tui/command/internal/cli"
)

// runFlags holds the flags of `run`, the command that simulates a scenario with one seed.
type runFlags struct {
	scenarioFlags
	trace   string
	history string
	save    bool
	// logStderr makes the standard error of external programs appear on the command's own.
	logStderr bool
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
			"  quorumlab run my.yaml --set cluster.nodes=5 --json\n" +
			"  quorumlab run --bin node.wasm --workload broadcast --nemesis partition",
		Args: flags.program.validateArgs(cli.OneArg("a scenario")),
		RunE: func(cmd *cobra.Command, args []string) error {
			return l.run(cmd.Context(), strings.Join(args, ""), flags)
		},
	}
	flags.registerAll(l, cmd)
	return l.WithJSONFlag(cmd)
}

// registerAll adds the flags that `run` and `test` have in common.
func (flags *runFlags) registerAll(l *lab, cmd *cobra.Command) {
	flags.registerWithSeed(l, cmd)
	l.addRunOutputFlags(cmd)
	flags.program.register(cmd, noFaults)
	f := cmd.Flags()
	f.BoolVar(&flags.refine, "refine", true, refineHelp)
	f.StringVar(&flags.trace, "trace", "", "write the trace to a `file`")
	f.StringVar(&flags.history, "history", "", "write the client history to a `file`, for linearize")
	f.BoolVar(&flags.save, "save", false, "save trace, histories and report in runs/SCENARIO/TIME-seedN, and link runs/SCENARIO/latest to it")
	f.BoolVar(&flags.logStderr, "log-stderr", false, "also print what the nodes of a program write on standard error")
}

// run simulates the scenario nameOrPath with one seed, writes any requested trace and history
// files, and prints the result. It is the body of the command `run`.
func (l *lab) run(ctx context.Context, nameOrPath string, flags runFlags) error {
	scenario, err := l.loadScenario(nameOrPath, &flags.scenarioFlags)
	if err != nil {
		return err
	}
	last := l.repeatCommand(l.Command.Name(), nameOrPath, "--seed", fmt.Sprint(flags.seed))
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
		scenario, last, stepArgs = &one, last+" --run "+flags.run, append(stepArgs, "--run", flags.run)
	}
	if err := l.checkRefineFlag(flags.refine, scenario); err != nil {
		return err
	}
	folder := filepath.Join("runs", scenario.Name, fmt.Sprintf("%s-seed%d", time.Now().UTC().Format("20060102T150405.000Z"), flags.seed))
	if flags.save {
		if err := os.MkdirAll(folder, 0o777); err != nil {
			return cli.FileError(folder, err)
		}
		flags.trace = cmp.Or(flags.trace, filepath.Join(folder, "run"+trace.Extension))
		flags.history = cmp.Or(flags.history, filepath.Join(folder, historyFileName))
	}
	logs, err := l.openNodeLogs(scenario, &flags, folder)
	if err != nil {
		return err
	}
	options := runner.Options{Seed: flags.seed, Mutant: flags.mutant, Cost: true, Refine: flags.refine, Stderr: logs.write}
	report, err := l.runWithTrace(ctx, scenario, options, flags.trace)
	err = cmp.Or(err, logs.close())
	if err != nil && (report == nil || ctx.Err() == nil) {
		return err
	}
	if _, isGenerated := l.generatedProtocol(nameOrPath); isGenerated && !slices.ContainsFunc(flags.sets, runner.OverridesExpectation) {
		report.AcceptUnknown()
	}
	if flags.history != "" && ctx.Err() == nil {
		if err := l.writeHistories(flags.history, report); err != nil {
			return err
		}
	}
	if flags.save {
		if err := saveReport(folder, report); err != nil {
			return err
		}
		l.Hint("saved in %s", folder)
	}
	if flags.trace != "" && ctx.Err() == nil && !l.hasNativeProgram {
		last, stepArgs = cli.CommandLine("replay", flags.trace), []string{flags.trace}
	}
	l.PrintResult(report, func() { l.printRunOrTest(scenario, report, logs) })
	l.remarkOnMissingFaults(&flags.program, report)
	l.printFirstStepCommand(report, stepArgs...)
	if !l.JSON || !report.Passed() {
		l.PrintRepeatCommand(last)
	}
	return cmp.Or(ctx.Err(), cli.ExitWith(exitCodeOf(report)))
}

// runWithTrace executes a scenario and writes its trace to the named file. It writes no trace if
// file is "".
func (l *lab) runWithTrace(ctx context.Context, scenario *spec.Scenario, options runner.Options, file string) (report *runner.Report, err error) {
	if file == "" {
		return l.Run(ctx, scenario, options)
	}
	err = cli.CreateFile(file, func(w io.Writer) (err error) {
		options.Trace = w
		report, err = l.Run(ctx, scenario, options)
		return err
	})
	return report, err
}

// exitCodeOf returns the process exit code for the results of executing a scenario. In order of
// precedence, it is ExitInternal if a node was nondeterministic, ExitViolated if a verdict was
// unexpected, ExitInconclusive if one was unknown, and else ExitOK.
func exitCodeOf(report *runner.Report) int {
	for _, result := range report.Runs {
		if result.Failure != nil && !result.Failure.Deterministic {
			return cli.ExitInternal
		}
	}
	switch {
	case !report.Passed():
		return cli.ExitViolated
	case report.Inconclusive():
		return cli.ExitInconclusive
	}
	return cli.ExitOK
}

// writeHistories saves the history of client operations from each run of a scenario. If there is
// only one run, its history goes to the named file. Otherwise each run's name is inserted into the
// file name, before the extension.
func (l *lab) writeHistories(file string, report *runner.Report) error {
	if p := report.Runs[0].Run.Program; p != nil {
		switch w := workloads.ByName(p.Workload); {
		case w.IsCounter():
			l.Hint("note: the history has only the adds and the final reads, because %s lets earlier reads be stale", w.Name)
		case w.Model == nil && !w.IsSet() && w.Name != workloads.Registers:
			l.Hint("note: the history has the requests and replies of %s, but linearize has no model for them", w.Name)
		}
	}
	for i := range report.Runs {
		name := file
		if len(report.Runs) > 1 {
			name = cli.InsertBeforeExtension(file, "."+report.Runs[i].Run.Name)
		}
		if err := writeHistory(name, &report.Runs[i]); err != nil {
			return err
		}
	}
	return nil
}

// writeHistory writes the client history of one run to the named file. List-append transactions go
// to a second file, with ".transactions" before the extension.
func writeHistory(name string, result *runner.Result) error {
	return result.WriteHistory(cli.CreateFile, name, cli.InsertBeforeExtension(name, ".transactions"))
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
