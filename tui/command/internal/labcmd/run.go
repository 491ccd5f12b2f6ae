package labcmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// RunFlags holds the flags of `run`, the command that simulates a scenario with one seed.
type runFlags struct {
	scenarioFlags
	labcli.OutputFlags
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
			"violated it, such as a check of snapshots in a run that takes none.\n\n" + cli.ExitCodesHelp,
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
	l.AddOutputFlags(cmd, &flags.OutputFlags)
	cmd.Flags().BoolVar(&flags.refine, "refine", true, refineHelp)
	flags.registerMode(cmd)
	return l.WithJSONFlag(cmd)
}

// run simulates the scenario nameOrPath with one seed, writes any requested trace and history
// files, and prints the result. It is the body of the command `run`.
func (l *lab) run(ctx context.Context, nameOrPath string, flags runFlags) error {
	scenario, err := l.loadScenario(nameOrPath, &flags.scenarioFlags)
	if err != nil {
		return err
	}
	repeat := l.RepeatCommand("run", nameOrPath, "--seed", fmt.Sprint(flags.seed))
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
	s := &labcli.Simulation{
		Scenario: scenario, Options: runner.Options{Seed: flags.seed, Mutant: flags.mutant, Cost: true, Refine: flags.refine},
		OutputFlags: flags.OutputFlags, SaveFolder: labcli.SaveFolderOf(scenario, flags.seed), RepeatCommand: repeat, StepArguments: stepArgs,
		AcceptsUnknown: isGenerated && !slices.ContainsFunc(flags.sets, spec.OverridesExpectation),
	}
	if err := l.Hosting.Echo(s); err != nil {
		return err
	}
	report, err := l.Simulate(ctx, s)
	if err != nil {
		return err
	}
	l.PrintResult(report, func() { l.PrintReport(scenario, report) })
	return l.Conclude(ctx, s, report)
}

// refuseUnplayedExpectations returns a usage error if an expected result that the user gave with
// --set applies only to runs that will not be executed. all holds every run of the scenario, and
// played holds the runs that will be executed.
func refuseUnplayedExpectations(all, played []spec.Run) error {
	for _, run := range all {
		for _, expectation := range run.Required {
			if !slices.ContainsFunc(played, func(r spec.Run) bool { return slices.Contains(r.Required, expectation) }) {
				return cli.UsageError("set it for a run that is played, or for all", "--set expects %q of the run %s, which is not played", expectation, run.Name)
			}
		}
	}
	return nil
}
