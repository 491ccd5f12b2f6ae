package labcmd

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/spf13/cobra"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/sim/trace"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// shrinkReport is the JSON output of `shrink`, the command that reduces a failing run to the fewest
// faults and operations that still fail.
type shrinkReport struct {
	Schema   int    `json:"schema"`
	Scenario string `json:"scenario"`
	Run      string `json:"run"`
	Seed     uint64 `json:"seed"`
	Mutant   string `json:"mutant,omitempty"`
	Property string `json:"property"`
	// Detail explains the violation in the shrunk run.
	Detail i18n.Message `json:"detail"`
	*scenarios.ShrinkResult
	// Steps is the number of simulator steps in the shrunk run.
	Steps uint64 `json:"steps"`
	// Trace is the name of the file that holds the shrunk run.
	Trace string `json:"trace"`
	// ScenarioFile is the name of the file that holds the shrunk scenario, or "" if Trace is a device.
	ScenarioFile string `json:"scenario_file,omitempty"`
}

// newShrink returns the command `shrink`, which removes faults and operations from a failing run as
// long as it violates the same property.
func newShrink(l *lab) *cobra.Command {
	var out string
	var flags scenarioFlags
	cmd := &cobra.Command{
		Use:   "shrink TRACE|generated:PROTOCOL",
		Short: "Find a smallest set of faults and operations that still fails",
		Long: "Shrink takes the trace of a failed run and removes faults and operations as long as\n" +
			"the same property fails, with the same seed or another. It also shortens and simplifies\n" +
			"what is left, and writes the trace of that run. Beside NAME.trace.jsonl it writes\n" +
			"NAME.scenario.yaml, which you can edit and give to `run`. The exit code is 0 if shrinking\n" +
			"succeeds, although the new trace still shows the failure.\n\n" +
			"In place of a trace it takes a run that `sweep PROTOCOL` has generated, with its --seed.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab shrink failures/zab-leader-crash-three-nodes-7-durability.trace.jsonl\n" +
			"  quorumlab shrink bad.trace.jsonl --out small.trace.jsonl",
		Args: cli.OneArg("a trace"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if protocol, ok := l.generatedProtocol(args[0]); ok || slices.Contains(l.Catalog.Names(), protocol) {
				return l.shrinkGenerated(cmd.Context(), protocol, &flags, out)
			}
			if slices.ContainsFunc([]string{"seed", "set", "mutant", "refine"}, cmd.Flags().Changed) {
				return cli.UsageError("leave out --seed, --set, --mutant and --refine", "%s is a trace: it has its own parameters, seed and mutant", args[0])
			}
			return l.shrinkTrace(cmd.Context(), args[0], out)
		},
	}
	flags.register(l, cmd)
	cmd.ValidArgsFunction = nil // The shell completes the names of files.
	cmd.Flags().Uint64Var(&flags.seed, "seed", 1, "the `seed` of the generated run")
	cmd.Flags().BoolVar(&flags.refine, "refine", true, refineHelp)
	cmd.Flags().StringVar(&out, "out", "", "the `file` to write (default: TRACE with .shrunk before its extension)")
	l.AddRunOutputFlags(cmd)
	return l.WithJSONFlag(cmd)
}

// shrinkGenerated minimizes the run that a sweep of protocol generates from flags.seed. out is the
// path of the new trace, or "" for a name made of the protocol and the seed.
func (l *lab) shrinkGenerated(ctx context.Context, protocol string, flags *scenarioFlags, out string) error {
	scenario, err := l.Generate(protocol, flags.seed, flags.sets...)
	if err != nil {
		return err
	}
	if err := l.checkRefineFlag(flags.refine, scenario); err != nil {
		return err
	}
	report, err := l.Sweep(ctx, scenarios.SweepOptions{Protocols: []string{protocol}, Overrides: flags.sets, From: flags.seed, To: flags.seed, Mutant: flags.mutant, Refine: flags.refine})
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return err
	}
	if len(report.Failed) == 0 {
		return cli.UsageError("give the --seed, --set and --mutant that the sweep printed", "seed %d of %s does not fail", flags.seed, generatedPrefix+protocol)
	}
	return l.shrink(ctx, report.Failed[0], cmp.Or(out, fmt.Sprintf("%s-%d.shrunk%s", protocol, flags.seed, trace.Extension)))
}

// shrinkTrace minimizes the failing run in the named trace file: it removes faults and operations as
// long as the same property still fails. It prints the reduced run and saves its trace. The
// argument `out` is the path of the new trace, or "" to put it next to the original.
func (l *lab) shrinkTrace(ctx context.Context, name, out string) error {
	file, err := l.openTrace(name)
	if err != nil {
		return err
	}
	defer file.Close()
	switch file.kind {
	case counterexampleTrace:
		return cli.UsageError(cli.CommandLine("step", name)+" opens it", "%s is a counterexample from check, which cannot be shrunk; `check` without --walk finds a shortest one", name)
	case nodeTrace:
		return cli.UsageError(cli.CommandLine("step", name)+" opens it", "%s is the trace of a real node, which cannot be shrunk", name)
	}
	failure, err := l.FailureInTrace(ctx, file)
	if err != nil {
		return cli.WithFileName(name, err)
	}
	return l.shrink(ctx, failure, cmp.Or(out, labcli.InsertBeforeExtension(name, ".shrunk")))
}

// shrink minimizes a failure, prints the reduced run, and saves its trace in the file out and its
// scenario beside that file. If ctx ends, it does so with the smallest run so far.
func (l *lab) shrink(ctx context.Context, failure scenarios.Failure, out string) error {
	l.ShowProgress(i18n.New("command.progress.shrink", "Seed", failure.Seed, "Scenario", failure.Scenario, "Run", failure.Run,
		"Property", verdict.PropertyName(failure.Property)))
	shrunk, err := l.Shrink(ctx, failure, l.UpdateProgress)
	if shrunk == nil {
		return err
	}
	report, err := shrunk.Failure.Save(context.WithoutCancel(ctx), l.Runner, out, cli.CreateFile)
	if err != nil {
		return labcli.ExplainSaveError(err)
	}
	f, scenarioFile := &shrunk.Failure, ""
	if cli.IsRegularFile(out) {
		if scenarioFile, err = f.SaveScenario(out, cli.CreateFile); err != nil {
			return err
		}
	}
	l.PrintResult(shrinkReport{1, f.Scenario, f.Run, f.Seed, f.Mutant, f.Property, f.Detail, shrunk, report.Steps, out, scenarioFile}, func() {
		labcli.PrintParagraph(l.Out, "", "", l.Text(describeShrinking(shrunk)))
		l.PrintRuns(report, math.MaxInt)
		l.PrintCounts(report)
		if scenarioFile != "" {
			l.PrintStepCommand(f.Verdict, out)
			l.PrintEditCommand(f, scenarioFile)
		}
		fmt.Fprintln(l.Out, cli.CommandLine("replay", out))
	})
	return ctx.Err()
}
