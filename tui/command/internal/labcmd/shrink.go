package labcmd

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/tui/command/internal/cli"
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
}

// newShrink returns the command `shrink`, which removes faults and operations from a failing run as
// long as it violates the same property.
func newShrink(l *lab) *cobra.Command {
	var out string
	cmd := &cobra.Command{
		Use:   "shrink TRACE",
		Short: "Find a smallest set of faults and operations that still fails",
		Long: "Shrink takes the trace of a failed run and removes faults and operations as long as\n" +
			"the same property fails. It writes the trace of the remaining run. The exit code is 0 if\n" +
			"shrinking succeeds, although the new trace still shows the failure.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab shrink failures/zab-leader-crash-three-nodes-7-durability.trace.jsonl\n" +
			"  quorumlab shrink bad.trace.jsonl --out small.trace.jsonl",
		Args: cli.OneArg("a trace"),
		RunE: func(cmd *cobra.Command, args []string) error { return l.shrink(cmd.Context(), args[0], out) },
	}
	cmd.Flags().StringVar(&out, "out", "", "the `file` to write (default: TRACE with .shrunk before its extension)")
	l.addRunOutputFlags(cmd)
	return l.WithJSONFlag(cmd)
}

// shrink minimizes the failing run in the trace file name: it removes faults and operations as long
// as the same property still fails. It prints the reduced run, and writes its trace to the file
// out, or next to the input if out is "".
func (l *lab) shrink(ctx context.Context, name, out string) error {
	file, err := l.openTrace(name)
	if err != nil {
		return err
	}
	defer file.Close()
	switch file.kind {
	case counterexampleTrace:
		return cli.UsageError(cli.CommandLine("step", name)+" opens it", "%s is a counterexample from check, which cannot be shrunk; `check` without --dfs, --por and --walk finds a shortest one", name)
	case nodeTrace:
		return cli.UsageError(cli.CommandLine("step", name)+" opens it", "%s is the trace of a real node, which cannot be shrunk", name)
	}
	failure, err := l.FailureInTrace(ctx, file)
	if err != nil {
		return cli.WithFileName(name, err)
	}
	out = cmp.Or(out, cli.InsertBeforeExtension(name, ".shrunk"))
	l.showProgress(i18n.New("command.progress.shrink", "Seed", failure.Seed, "Scenario", failure.Scenario, "Run", failure.Run,
		"Property", verdict.PropertyName(failure.Property)))
	shrunk, err := l.Shrink(ctx, failure, l.updateProgress)
	if err != nil {
		return err
	}
	report, err := l.saveFailure(ctx, &failure, shrunk.Failure.Document, out)
	if err != nil {
		return err
	}
	f := &shrunk.Failure
	l.PrintResult(shrinkReport{1, f.Scenario, f.Run, f.Seed, f.Mutant, f.Property, f.Detail, shrunk, report.Steps, out}, func() {
		cli.PrintParagraph(l.Out, "", "", l.Text(describeShrinking(shrunk)))
		l.printRuns(report, math.MaxInt)
		fmt.Fprintln(l.Out, cli.CommandLine("replay", out))
	})
	return nil
}

// maxSavedFailures is the largest number of failing runs that `sweep --keep`, a test with many
// seeds, minimizes and saves as traces. The others can be reproduced from their seeds.
const maxSavedFailures = 10

// shrinkAndSave minimizes up to maxSavedFailures of the failing runs in failed, and saves their
// traces in folder. It sets the field Trace of each saved failure to the file's name, and returns
// the minimized runs by their index in failed. If ctx ends, it saves the remaining selected runs
// without minimizing them.
func (l *lab) shrinkAndSave(ctx context.Context, failed []scenarios.Failure, folder string) (map[int]*scenarios.ShrinkResult, error) {
	results := map[int]*scenarios.ShrinkResult{}
	for _, i := range selectFailures(failed, maxSavedFailures) {
		f := &failed[i]
		document := f.Document
		shrunk, err := l.Shrink(ctx, *f, func(text i18n.Message) {
			l.updateProgress(i18n.New("command.progress.failure", "Seed", f.Seed, "Scenario", f.Scenario, "Run", f.Run, "Text", text))
		})
		switch {
		case err == nil:
			results[i], document = shrunk, shrunk.Failure.Document
		case ctx.Err() == nil:
			l.Hint("seed %d of %s/%s is saved unshrunk: %v", f.Seed, f.Scenario, f.Run, err)
		}
		name := filepath.Join(folder, traceName(f))
		if _, err := l.saveFailure(context.WithoutCancel(ctx), f, document, name); err != nil {
			return results, err
		}
		f.Trace = name
	}
	return results, nil
}

// selectFailures chooses up to limit failing runs to save, and returns their indices in failed. It
// prefers variety: a failure comes last if an earlier one has the same scenario, run name, violated
// property and source of faults (scripted or random).
func selectFailures(failed []scenarios.Failure, limit int) []int {
	var first, others []int
	type kind struct{ scenario, run, mode, property string }
	seen := map[kind]bool{}
	for i := range failed {
		k := kind{failed[i].Scenario, failed[i].Run, string(failed[i].Mode), failed[i].Property}
		if seen[k] {
			others = append(others, i)
		} else {
			first = append(first, i)
		}
		seen[k] = true
	}
	all := append(first, others...)
	return all[:min(len(all), limit)]
}

// saveFailure reproduces the failure f, and writes its trace to the named file. It executes the
// scenario in document with the seed and the planted bug (mutant) of f. It returns an internal
// error if the failure does not recur.
func (l *lab) saveFailure(ctx context.Context, f *scenarios.Failure, document *spec.Scenario, name string) (*runner.Report, error) {
	report, err := l.runWithTrace(ctx, document, runner.Options{Seed: f.Seed, Mutant: f.Mutant, Refine: f.NeedsRefine()}, name)
	if err != nil {
		return nil, err
	}
	for _, v := range report.Verdicts {
		if v.Property == f.Property && v.Status != verdict.Unknown && !v.AsExpected {
			return report, nil
		}
	}
	return nil, cli.InternalError(fmt.Errorf("%s: seed %d of %s/%s failed in %s, but does not fail again",
		name, f.Seed, f.Scenario, f.Run, f.Property))
}

// traceName returns the file name for a failure's trace, made of its scenario, run, seed and property.
func traceName(f *scenarios.Failure) string {
	words := []string{f.Scenario, f.Run, fmt.Sprint(f.Seed)}
	if f.Mode == scenarios.Swarm {
		words = append(words, string(f.Mode))
	}
	return strings.Join(append(words, f.Property), "-") + cli.TraceExtension
}
