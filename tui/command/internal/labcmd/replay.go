package labcmd

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker"
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/explain"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/explore/tracefile"
	"quorumlab/checker/history"
	"quorumlab/checker/history/historyfile"
	"quorumlab/checker/recorded"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/hint"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
	"quorumlab/sim/render"
	"quorumlab/sim/trace"
	"quorumlab/tui/command/internal/cli"
)

// newReplay makes `replay`: a trace is executed again, compared byte by byte,
// and its story told.
func newReplay(l *lab) *cobra.Command {
	return l.WithJSONFlag(&cobra.Command{
		Use:   "replay TRACE…|DIR",
		Short: "Replay a trace, compare every step, and tell its story",
		Long: "Replay executes a trace again and compares every step. A file that was truncated or\n" +
			"changed is bad input (exit code 2), reported with line and column; an intact one that\n" +
			"this program does not reproduce is exit code 4. A run kept by `check --trace` is\n" +
			"replayed in its model, and one of real nodes in the simulator. For a file from `serve\n" +
			"--trace`, it replays every period between two restarts of the node, and compares each\n" +
			"effect; the traces of all nodes together, or their cluster's folder, are judged as one\n" +
			"run. TRACE - is the standard input. `quorumlab step TRACE` shows every step.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab run zab-partition --trace zab.trace.jsonl\n" +
			"  quorumlab replay zab.trace.jsonl\n" +
			"  quorumlab replay /tmp/cluster",
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if traces := clusterTraces(args[0]); len(args) == 1 && traces != nil {
				args = traces
			}
			if len(args) > 1 {
				return l.replayLives(cmd.Context(), args)
			}
			return l.replay(cmd.Context(), args[0])
		},
	})
}

func (l *lab) replay(ctx context.Context, name string) error {
	file, err := l.openTrace(name)
	if err != nil {
		return err
	}
	defer file.Close()
	switch file.kind {
	case counterexampleTrace:
		return l.replayCheck(file)
	case nodeTrace:
		return l.replayLives(ctx, []string{name})
	}
	report, err := l.Replay(ctx, file)
	if err != nil {
		return cli.WithFileName(name, err)
	}
	code := exitCodeOf(report)
	l.PrintResult(report, func() {
		fmt.Fprintln(l.Out, l.Paint.Strong(report.Scenario))
		l.printRuns(report, math.MaxInt)
		fmt.Fprintf(l.Out, "replayed %d steps to the same hash\n", report.Steps)
		if code != cli.ExitOK && name != "-" {
			fmt.Fprintln(l.Out, cli.CommandLine("replay", name))
		}
	})
	return cli.ExitWith(code)
}

// traceKind is what a trace tells of.
type traceKind int

const (
	unknownTrace traceKind = iota // it does not begin like a trace; the reader of scenarios' traces says what is wrong
	scenarioTrace
	counterexampleTrace // the run of a model
	nodeTrace           // a real one
)

// traceFile is an open trace.
type traceFile struct {
	io.Reader
	io.Closer
	name string
	kind traceKind
}

// openTrace opens a trace, and tells its kind from its beginning; "-" is the standard input.
func (l *lab) openTrace(name string) (*traceFile, error) {
	file, err := io.NopCloser(l.In), error(nil)
	if name == "-" {
		l.Hint("reading the standard input")
	} else if file, err = cli.OpenFile(name); err != nil {
		return nil, err
	}
	buffered, kind := bufio.NewReaderSize(file, 64<<10), unknownTrace // a node's header is much shorter
	beginning, _ := buffered.Peek(buffered.Size())
	switch header, err := trace.NewReader(bytes.NewReader(beginning)).Next(); {
	case tracefile.HasHeader(string(beginning)):
		kind = counterexampleTrace
	case err == nil && header.Live() != nil:
		kind = nodeTrace
	case bytes.HasPrefix(beginning, []byte(`{"trace"`)):
		kind = scenarioTrace
	}
	return &traceFile{buffered, file, name, kind}, nil
}

// checkReplay is the JSON form of `replay --json` of a check's trace.
type checkReplay struct {
	Schema     int               `json:"schema"`
	Model      string            `json:"model"`
	Parameters map[string]string `json:"parameters"`
	Mutant     string            `json:"mutant,omitempty"`
	Property   string            `json:"property"`
	Hit        bool              `json:"hit"`
	Run        []explain.Step    `json:"run"`
}

// replayCheck replays the run of a check; a run of a world is also replayed in the
// simulator's world.
func (l *lab) replayCheck(file *traceFile) error {
	t, err := tracefile.Read(file)
	if err != nil {
		return cli.WithFileName(file.name, err)
	}
	model, err := l.modelOf(file.name, t)
	if err != nil {
		return err
	}
	path, err := tracefile.Replay(model, t)
	if w, ok := model.(*nodes.Model); ok && err == nil {
		err = w.Replay(path)
	}
	if err != nil {
		return cli.InternalError(cli.WithFileName(file.name, err))
	}
	property := explore.PropertyIndex(model, t.Property)
	if property < 0 {
		names := cli.Map(model.Properties(), func(p explore.Property) string { return p.Name })
		return cli.UsageError("", "%s: %s has no property %q; %s", file.name, t.Model, t.Property, hint.For(t.Property, names))
	}
	hit, run := explore.Demonstrates(model, path, property), explain.Path(model, path)
	l.PrintResult(checkReplay{1, t.Model, t.Parameters, t.Mutant, t.Property, hit, run}, func() {
		fmt.Fprintf(l.Out, "%s: a run of %s\n", l.Paint.Strong(t.Model), cli.Plural(len(run), "step"))
		l.printSteps(run, path.Loop)
		told := l.Paint.ForStatus(verdict.Violated, t.Property+": violated")
		if !hit {
			told = l.Paint.ForStatus(verdict.Unknown, t.Property+": the run does not violate it")
		}
		fmt.Fprintf(l.Out, "  %s\n", told)
		if w, ok := model.(*nodes.Model); ok && hit {
			cli.PrintParagraph(l.Out, "      ", "      ", render.English(w.DescribeViolation(path, t.Property)))
			if failure := w.Failure(path); failure != nil {
				l.printStack(failure.Stack)
			}
		}
	})
	if !hit {
		return cli.ExitWith(cli.ExitInternal)
	}
	return cli.ExitWith(cli.ExitViolated)
}

// liveReplay is the JSON form of `replay --json` of real nodes' traces.
type liveReplay struct {
	Schema   int               `json:"schema"`
	Lives    []liveLife        `json:"lives"`
	Steps    uint64            `json:"steps"`
	Verdicts []verdict.Verdict `json:"verdicts"`
}

// liveLife is one incarnation of a real node.
type liveLife struct {
	Cluster  string    `json:"cluster"`
	Node     uint64    `json:"node"`
	Protocol string    `json:"protocol"`
	Mutant   string    `json:"mutant,omitempty"`
	Started  time.Time `json:"started"`
	Steps    uint64    `json:"steps"`
	Seconds  float64   `json:"seconds"`
	Hash     string    `json:"hash"`
	// Killed: the incarnation has no end: the node was killed, or still runs.
	Killed bool `json:"killed"`
}

// clusterTraces returns the traces of a cluster's nodes from its folder; none if dir is not
// a folder.
func clusterTraces(dir string) []string {
	names, _ := filepath.Glob(filepath.Join(dir, "n*", supervisor.TraceFileName)) // sorted
	return names
}

// checkNodeTraces re-executes and judges what a cluster's nodes recorded in these files. If
// there is anything to report, a report is returned even with an error. Each watcher is
// shown every step.
func (l *lab) checkNodeTraces(ctx context.Context, names []string, watchers ...func(*recorded.Run, *sim.Step)) (*recorded.Report, error) {
	var sources []recorded.Source
	for _, name := range names {
		file, err := cli.OpenFile(name)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		sources = append(sources, recorded.Source{Name: name, Reader: file})
	}
	return recorded.Check(ctx, l.Catalog, sources, watchers...)
}

// historyFileName is the file in a cluster's folder that holds what its clients saw.
const historyFileName = "history.jsonl"

// clientsOf judges what a cluster's clients saw, if that history is next to the node
// folders, one of which holds the trace: `torture` writes it there.
func clientsOf(ctx context.Context, trace string) ([]verdict.Verdict, error) {
	name := filepath.Join(filepath.Dir(filepath.Dir(trace)), historyFileName)
	ops, _, err := cli.ReadHistory(name, historyfile.DecodeOptions{Model: history.KV()})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	judged, err := checker.CheckHistory(ctx, ops)
	return []verdict.Verdict{judged}, err
}

// replayLives is `replay` of real nodes' traces.
func (l *lab) replayLives(ctx context.Context, names []string) error {
	found, err := l.checkNodeTraces(ctx, names)
	if err != nil {
		return err
	}
	seen, err := clientsOf(ctx, names[0])
	if err != nil {
		return err
	}
	report := liveReplay{Schema: 1, Lives: []liveLife{}, Verdicts: append(slices.Concat(seen, found.Verdicts), found.FsyncVerdict(nil))}
	for _, life := range found.Incarnations {
		report.Steps += life.Steps
		report.Lives = append(report.Lives, liveLife{
			Cluster: life.Cluster, Node: uint64(life.Self), Protocol: life.Protocol, Mutant: life.Mutant, Started: life.Started,
			Steps: life.Steps, Seconds: life.Time.Seconds(), Hash: life.Hash, Killed: life.Unfinished,
		})
	}
	l.PrintResult(report, func() { l.printLives(&report, found) })
	if seen != nil {
		l.Hint("not judged here: the scenario's other expectations, such as availability and `happens`; `quorumlab torture` judged them at the end")
	}
	return cli.ExitWith(exitCodeOf(&runner.Report{Verdicts: report.Verdicts}))
}

func (l *lab) printLives(report *liveReplay, found *recorded.Report) {
	for i := range report.Lives {
		life := &report.Lives[i]
		mutant := ""
		if life.Mutant != "" {
			mutant = ", mutant " + life.Mutant
		}
		end := "it ended"
		if life.Killed {
			end = "it has no end: the node was killed, or is still running"
		}
		fmt.Fprintf(l.Out, "node %d of %s (%s%s), started %s: %d steps in %.3f s, hash %s; %s\n", life.Node, life.Cluster,
			life.Protocol, mutant, life.Started.Format(time.RFC3339), life.Steps, life.Seconds, life.Hash, end)
	}
	l.printVerdicts(report.Verdicts)
	l.printPlaces(report.Verdicts, found)
	lives := strings.Replace(cli.Plural(len(report.Lives), "life"), "lifes", "lives", 1)
	fmt.Fprintf(l.Out, "replayed %d steps of %s with the same effects\n", report.Steps, lives)
	if slices.ContainsFunc(report.Verdicts, func(v verdict.Verdict) bool { return v.Property == "single-system-image" }) {
		l.Hint("what clients do with their locks and watches is not in the servers' records, so the invariants about it are not tested")
	}
	if len(found.AbsentNodes) > 0 {
		l.Hint("judging the invariants of %s takes the traces of all nodes: %s are missing", found.Incarnations[0].Protocol, strings.Join(found.AbsentNodes, ", "))
	}
}

// printPlaces prints how to look at the steps that violate something.
func (l *lab) printPlaces(verdicts []verdict.Verdict, found *recorded.Report) {
	var told []recorded.Location
	for _, v := range verdicts {
		if v.Step == 0 {
			continue
		}
		if at := found.Locate(v.Step); at.Step != 0 && !slices.Contains(told, at) {
			told = append(told, at)
			fmt.Fprintf(l.Out, "step %d, after %.3f s: %s\n", v.Step, at.Time.Seconds(), cli.CommandLine("step", at.File, "--run", fmt.Sprint("life ", at.Incarnation), "--at", fmt.Sprint(at.Step)))
		}
	}
}
