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
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
	"quorumlab/tui/command/internal/cli"
)

// shrunkReport is the JSON form of `shrink --json`.
type shrunkReport struct {
	Schema   int    `json:"schema"`
	Scenario string `json:"scenario"`
	Run      string `json:"run"`
	Seed     uint64 `json:"seed"`
	Mutant   string `json:"mutant,omitempty"`
	Property string `json:"property"`
	Witness  string `json:"witness"`
	*scenarios.ShrinkResult
	Steps uint64 `json:"steps"`
	Trace string `json:"trace"`
}

// newShrink makes `shrink`: the smallest plan of faults and operations that still violates
// the same property.
func newShrink(l *lab) *cobra.Command {
	var out string
	cmd := &cobra.Command{
		Use:   "shrink TRACE",
		Short: "Find a smallest set of faults and operations that still fails",
		Long: "Shrink takes the trace of a failed run and leaves out faults and operations as long as\n" +
			"the same property fails. It writes the trace of what is left. The exit code is 0 if it\n" +
			"succeeds, although that trace fails.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab shrink failures/zab-leader-crash-three-nodes-7-durability.trace.jsonl\n" +
			"  quorumlab shrink bad.trace.jsonl --out small.trace.jsonl",
		Args: cli.OneArg("a trace"),
		RunE: func(cmd *cobra.Command, args []string) error { return l.shrink(cmd.Context(), args[0], out) },
	}
	cmd.Flags().StringVar(&out, "out", "", "the `file` to write (default: TRACE with .shrunk before its extension)")
	return l.WithJSONFlag(cmd)
}

func (l *lab) shrink(ctx context.Context, name, out string) error {
	file, err := l.openTrace(name)
	if err != nil {
		return err
	}
	defer file.Close()
	switch file.kind {
	case counterexampleTrace:
		return cli.UsageError(cli.CommandLine("step", name)+" opens it", "%s is a run found by check: it has no plan to shrink; `check` without --dfs, --por and --walk finds a shortest run", name)
	case nodeTrace:
		return cli.UsageError(cli.CommandLine("step", name)+" opens it", "%s is the trace of a real node: it has no plan to shrink", name)
	}
	failure, err := l.FailureInTrace(ctx, file)
	if err != nil {
		return cli.WithFileName(name, err)
	}
	out = cmp.Or(out, cli.InsertBeforeExtension(name, ".shrunk"))
	l.Progress.Show("shrinking seed %d of %s/%s, which fails in %s", failure.Seed, failure.Scenario, failure.Run, failure.Property)
	shrunk, err := l.Shrink(ctx, failure, func(text string) { l.Progress.Update("%s", text) })
	if err != nil {
		return err
	}
	report, err := l.saveFailure(ctx, &failure, shrunk.Failure.Document, out)
	if err != nil {
		return err
	}
	f := &shrunk.Failure
	l.PrintResult(shrunkReport{1, f.Scenario, f.Run, f.Seed, f.Mutant, f.Property, render.English(f.Detail), shrunk, report.Steps, out}, func() {
		fmt.Fprintln(l.Out, shrunkInWords(shrunk))
		l.printRuns(report, math.MaxInt)
		fmt.Fprintln(l.Out, cli.CommandLine("replay", out))
	})
	return nil
}

// keptMax is how many failures of a sweep are shrunk and kept. The others are listed: their
// seeds reproduce them.
const keptMax = 10

// shrinkAndSave shrinks failures, saves their traces in a folder, and records the file names in the
// failures. Canceling the context stops the shrinking but not the saving, so no finding is
// lost.
func (l *lab) shrinkAndSave(ctx context.Context, failed []scenarios.Failure, folder string) (map[int]*scenarios.ShrinkResult, error) {
	kept := map[int]*scenarios.ShrinkResult{}
	for _, i := range selectFailures(failed, keptMax) {
		f := &failed[i]
		document := f.Document
		shrunk, err := l.Shrink(ctx, *f, func(text string) {
			l.Progress.Update("seed %d of %s/%s: %s", f.Seed, f.Scenario, f.Run, text)
		})
		switch {
		case err == nil:
			kept[i], document = shrunk, shrunk.Failure.Document
		case ctx.Err() == nil:
			l.Hint("seed %d of %s/%s is kept unshrunk: %v", f.Seed, f.Scenario, f.Run, err)
		}
		name := filepath.Join(folder, traceName(f))
		if _, err := l.saveFailure(context.WithoutCancel(ctx), f, document, name); err != nil {
			return kept, err
		}
		f.Trace = name
	}
	return kept, nil
}

// selectFailures returns the positions of failures to keep: first one of each kind,
// then others, by seed.
func selectFailures(failed []scenarios.Failure, most int) []int {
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
	return all[:min(len(all), most)]
}

// saveFailure reruns a failure's document, writes the trace to a file, and checks that it
// still shows the same failure.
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

// traceName is the name of a failure's file.
func traceName(f *scenarios.Failure) string {
	words := []string{f.Scenario, f.Run, fmt.Sprint(f.Seed)}
	if f.Mode == scenarios.Swarm {
		words = append(words, string(f.Mode))
	}
	return strings.Join(append(words, f.Property), "-") + cli.TraceExtension
}
