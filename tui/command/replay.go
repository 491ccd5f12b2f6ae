package command

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"quorumlab/checker/explore"
	"quorumlab/scenarios"
	"quorumlab/sim/trace"
)

// newReplay makes `replay`: a trace is executed again, compared byte by byte,
// and its story told.
func newReplay(l *lab) *cobra.Command {
	var asJSON bool
	var lang string
	cmd := &cobra.Command{
		Use:   "replay TRACE…|DIR",
		Short: "Replay a trace, compare every step, and tell its story",
		Long: "Replay executes a trace again and compares every step. A file that was truncated or\n" +
			"changed is bad input (exit code 2), reported with line and column; an intact one that\n" +
			"this program does not reproduce is exit code 4. A run kept by `check --trace` is\n" +
			"replayed in its model, and one of real nodes in the simulator. For a file from `serve\n" +
			"--trace`, it replays every period between two restarts of the node, and compares each\n" +
			"effect; the traces of all nodes together, or their cluster's folder, are judged as one\n" +
			"run. TRACE - is the standard input. `quorumlab step TRACE` shows every step.\n\n" + exitCodes,
		Example: "  quorumlab run zab-partition --trace zab.trace.jsonl\n" +
			"  quorumlab replay zab.trace.jsonl\n" +
			"  quorumlab replay /tmp/cluster",
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if traces := clusterTraces(args[0]); len(args) == 1 && traces != nil {
				args = traces
			}
			if len(args) > 1 {
				return l.replayLives(cmd.Context(), args, asJSON)
			}
			return l.replay(cmd.Context(), args[0], asJSON, lang)
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object, the same as that of run")
	languageFlag(cmd, &lang)
	return cmd
}

func (l *lab) replay(ctx context.Context, name string, asJSON bool, lang string) error {
	file, err := l.openTrace(name)
	if err != nil {
		return err
	}
	defer file.Close()
	switch kind, err := kindOf(file); {
	case err != nil:
		return fileError(name, err)
	case kind == ofCheck:
		return l.replayCheck(name, file, asJSON)
	case kind == ofNode:
		return l.replayLives(ctx, []string{name}, asJSON)
	}
	report, err := l.Replay(ctx, file)
	if err != nil {
		return inFile(name, err)
	}
	if asJSON {
		l.show(true, report, nil)
		return finished(reportCode(report))
	}
	l.phrases = scenarios.Phrases(lang)
	if err := translate(report, lang); err != nil {
		return err
	}
	fmt.Fprintf(l.out, "%s\n", l.paint.strong(report.Scenario))
	for i := range report.Runs {
		l.printRun(&report.Runs[i], withClients(&report.Runs[i]))
	}
	l.printSummary(report)
	fmt.Fprintf(l.out, "replayed %d steps to the same hash\n", report.Steps)
	code := reportCode(report)
	if code != exitHeld && name != "-" {
		fmt.Fprintln(l.out, commandLine("replay", name))
	}
	return finished(code)
}

// traceKind is what a trace tells of.
type traceKind int

const (
	ofScenario traceKind = iota
	ofCheck              // the run of a model
	ofNode               // a real one
)

// kindOf determines a file's kind of trace from its beginning. Anything unrecognized is
// treated as a scenario's trace, whose reader says what is wrong.
func kindOf(file io.ReadSeeker) (traceKind, error) {
	var beginning [32]byte
	n, err := io.ReadFull(file, beginning[:])
	if err != nil && err != io.ErrUnexpectedEOF && err != io.EOF {
		return ofScenario, err
	}
	if _, err = file.Seek(0, io.SeekStart); err != nil || explore.IsTrace(string(beginning[:n])) {
		return ofCheck, err
	}
	kind := ofScenario
	if header, err := trace.NewReader(file).Next(); err == nil && header.Live() != nil {
		kind = ofNode
	}
	_, err = file.Seek(0, io.SeekStart)
	return kind, err
}

// openTrace opens a trace; "-" is the standard input.
func (l *lab) openTrace(name string) (io.ReadSeekCloser, error) {
	if name != "-" {
		return openFile(name)
	}
	l.hint("reading the standard input")
	data, err := io.ReadAll(io.LimitReader(l.in, pipedBytesMax+1))
	if err != nil {
		return nil, fileError(os.Stdin.Name(), err)
	}
	if len(data) > pipedBytesMax {
		return nil, usage("write it to a file", "the trace on the standard input is longer than %d MiB", pipedBytesMax>>20)
	}
	return memoryFile{bytes.NewReader(data)}, nil
}

// pipedBytesMax bounds a trace that is not in a file and so must be kept.
const pipedBytesMax = 256 << 20

type memoryFile struct{ *bytes.Reader }

func (memoryFile) Close() error { return nil }

// inFile prefixes an error about a file's contents with its name.
func inFile(name string, err error) error {
	if problem, ok := errors.AsType[*trace.Problem](err); ok {
		err = problem // without what it went through on its way
	}
	return fmt.Errorf("%s: %w", name, err)
}
