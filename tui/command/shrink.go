package command

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/scenarios"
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
	*scenarios.Shrunk
	Steps uint64 `json:"steps"`
	Trace string `json:"trace"`
}

// newShrink makes `shrink`: the smallest plan of faults and operations that still violates
// the same property.
func newShrink(l *lab) *cobra.Command {
	var out string
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "shrink TRACE",
		Short: "Find a smallest set of faults and operations that still fails",
		Long: "Shrink takes the trace of a failed run and leaves out faults and operations as long as\n" +
			"the same property fails. It writes the trace of what is left. The exit code is 0 if it\n" +
			"succeeds, although that trace fails.\n\n" + exitCodes,
		Example: "  quorumlab shrink failures/zab-leader-crash-three-nodes-7-durability.trace.jsonl\n" +
			"  quorumlab shrink bad.trace.jsonl --out small.trace.jsonl",
		Args: exactlyOne("a trace"),
		RunE: func(cmd *cobra.Command, args []string) error { return l.shrink(cmd.Context(), args[0], out, asJSON) },
	}
	cmd.Flags().StringVar(&out, "out", "", "the `file` to write (default: TRACE with .shrunk before its extension)")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	return cmd
}

func (l *lab) shrink(ctx context.Context, name, out string, asJSON bool) error {
	file, err := openFile(name)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := shrinkable(name, file); err != nil {
		return err
	}
	failure, err := l.FailureOf(ctx, file)
	if err != nil {
		return inFile(name, err)
	}
	if out == "" {
		out = beside(name, ".shrunk")
	}
	line := newProgress(l.streams)
	line.show("shrinking seed %d of %s/%s, which fails in %s", failure.Seed, failure.Scenario, failure.Run, failure.Property)
	shrunk, err := l.Shrink(ctx, failure, func(text string) { line.update(func() string { return text }) })
	line.clear()
	if err != nil {
		return err
	}
	report, err := l.saveFailure(ctx, &failure, shrunk.Failure.Document, out)
	if err != nil {
		return err
	}
	f := &shrunk.Failure
	l.show(asJSON, shrunkReport{1, f.Scenario, f.Run, f.Seed, f.Mutant, f.Property, f.Witness, shrunk, report.Steps, out}, func() {
		fmt.Fprintln(l.out, shrunkInWords(shrunk))
		for i := range report.Runs {
			l.printRun(&report.Runs[i], withClients(&report.Runs[i]))
		}
		l.printSummary(report)
		fmt.Fprintln(l.out, commandLine("replay", out))
	})
	return nil
}

// shrinkable refuses traces from which nothing can be removed.
func shrinkable(name string, file io.ReadSeeker) error {
	kind, err := kindOf(file)
	switch {
	case err != nil:
		return fileError(name, err)
	case kind == ofCheck:
		return usage(commandLine("step", name)+" opens it", "%s is a run found by check: it has no plan to shrink; `check` without --dfs, --por and --walk finds a shortest run", name)
	case kind == ofNode:
		return usage(commandLine("step", name)+" opens it", "%s is the trace of a real node: it has no plan to shrink", name)
	}
	return nil
}

// beside returns a file's name with a word put before its extension.
func beside(name, word string) string {
	extension := filepath.Ext(name)
	if strings.HasSuffix(name, traceExtension) {
		extension = traceExtension
	}
	return strings.TrimSuffix(name, extension) + word + extension
}
