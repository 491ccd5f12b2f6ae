package labcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/history/workloads"
	"quorumlab/reports"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/tui/command/internal/cli"
)

// runFlags are the flags of `run`.
type runFlags struct {
	played
	trace   string
	history string
	save    bool
}

// newRun makes `run`: one simulation, and its verdicts against what the
// scenario expects.
func newRun(l *lab) *cobra.Command {
	var flags runFlags
	cmd := &cobra.Command{
		Use:   "run SCENARIO|FILE.yaml",
		Short: "Run a scenario with one seed, and judge it against what it expects",
		Long: "Run executes all runs of a scenario with one seed, tells the story of each, and judges\n" +
			"it against the scenario's `expect`. The scenario is a shipped one (`quorumlab list\n" +
			"scenarios`) or a file.\n\n" + foreignHelp + cli.ExitCodesHelp,
		Example: "  quorumlab run cap-partition\n" +
			"  quorumlab run paused-owners --run curator\n" +
			"  quorumlab run zab-partition --seed 7 --trace zab.trace.jsonl\n" +
			"  quorumlab run my.yaml --set cluster.nodes=5 --json\n" +
			"  quorumlab run --node node.wasm --workload broadcast --faults partition",
		Args: flags.foreign.or(cli.OneArg("a scenario")),
		RunE: func(cmd *cobra.Command, args []string) error {
			return l.run(cmd.Context(), strings.Join(args, ""), flags)
		},
	}
	flags.addOnce(l, cmd)
	l.AddLanguageFlag(cmd)
	flags.foreign.add(cmd, noFaults)
	f := cmd.Flags()
	f.BoolVar(&flags.refine, "refine", false, refineHelp)
	f.StringVar(&flags.trace, "trace", "", "write the trace to a `file`")
	f.StringVar(&flags.history, "history", "", "write what the clients saw to a `file`, for linearize")
	f.BoolVar(&flags.save, "save", false, "keep trace, histories and report in runs/SCENARIO/TIME-seedN, and point the link latest to it")
	return l.WithJSONFlag(cmd)
}

func (l *lab) run(ctx context.Context, argument string, flags runFlags) error {
	scenario, err := l.scenario(argument, &flags.played)
	if err != nil {
		return err
	}
	last := l.again("run", argument, "--seed", fmt.Sprint(flags.seed))
	if flags.run != "" {
		at, err := runIndex(scenario, flags.run)
		if err != nil {
			return err
		}
		one := *scenario
		one.Runs = one.Runs[at : at+1]
		if err := refuseUnplayedExpectations(scenario.Runs, one.Runs); err != nil {
			return err
		}
		scenario, last = &one, last+" --run "+flags.run
	}
	if flags.refine {
		if err := runner.RequireSpec(scenario); err != nil {
			return err
		}
	}
	folder := filepath.Join("runs", scenario.Name, fmt.Sprintf("%s-seed%d", time.Now().UTC().Format("20060102T150405.000Z"), flags.seed))
	if flags.save {
		if err := os.MkdirAll(folder, 0o777); err != nil {
			return cli.FileError(folder, err)
		}
		flags.trace = cmp.Or(flags.trace, filepath.Join(folder, "run"+cli.TraceExtension))
		flags.history = cmp.Or(flags.history, filepath.Join(folder, historyName))
	}
	report, err := l.record(ctx, scenario, runner.Options{Seed: flags.seed, Mutant: flags.mutant, Cost: true, Refine: flags.refine}, flags.trace)
	if err != nil && (report == nil || ctx.Err() == nil) {
		return err
	}
	if flags.history != "" && ctx.Err() == nil {
		if err := writeHistories(flags.history, report); err != nil {
			return err
		}
		if p := scenario.Runs[0].Program; p != nil && p.Workload != workloads.Registers {
			l.Hint("a history holds only the operations of lin-kv; the requests of %s are in the trace", p.Workload)
		}
	}
	if flags.save {
		if err := saveReport(folder, report); err != nil {
			return err
		}
		l.Hint("saved in %s", folder)
	}
	if flags.trace != "" && ctx.Err() == nil && !l.native {
		last = cli.CommandLine("replay", flags.trace)
	}
	l.PrintResult(report, func() { l.printReport(scenario, report) })
	if !l.JSON || !report.Passed() {
		l.PrintRepeatCommand(last)
	}
	return cmp.Or(ctx.Err(), cli.ExitWith(reportCode(report)))
}

// record runs a scenario and writes its trace to a file, if one is named.
func (l *lab) record(ctx context.Context, scenario *spec.Scenario, options runner.Options, file string) (report *runner.Report, err error) {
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

// reportCode returns the code to exit with after a report.
func reportCode(report *runner.Report) int {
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

// writeHistories writes the history of each run: to the file itself if there is only one,
// else to one file per run, with its name before the extension.
func writeHistories(file string, report *runner.Report) error {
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

func writeHistory(name string, result *runner.Result) error {
	return result.WriteHistory(cli.CreateFile, name, cli.InsertBeforeExtension(name, ".transactions"))
}

// saveReport writes the report of --save next to the trace and the history, and points the link
// `latest` at their folder.
func saveReport(folder string, report *runner.Report) error {
	if err := cli.CreateFile(filepath.Join(folder, "report.json"), func(w io.Writer) error { return reports.WriteJSON(w, report) }); err != nil {
		return err
	}
	link := filepath.Join(filepath.Dir(folder), "latest")
	os.Remove(link) // if it stays, Symlink says so
	return cli.FileError(link, os.Symlink(filepath.Base(folder), link))
}
