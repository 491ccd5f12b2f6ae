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
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/history"
	"quorumlab/checker/history/historyfile"
	"quorumlab/checker/nodetrace"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
	"quorumlab/sim/trace"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// newReplay returns the command `replay`, which executes a recorded run (a trace) again, and checks
// that every event matches the recording.
func newReplay(l *lab) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "replay TRACE…|DIR",
		Short: "Execute a trace again, compare every step, and show the result",
		Long: "Replay executes a trace again and compares every step with the recorded one. A file that was\n" +
			"truncated or changed is invalid input (exit code 2), reported with line and column. An intact\n" +
			"file that this program does not reproduce gives exit code 4.\n\n" +
			"A counterexample from `check --trace` is replayed in its model and, for a protocol, also in\n" +
			"the simulator. A trace from `serve --trace` is replayed from each start of the node, and every\n" +
			"effect is compared. The traces of all nodes, or their cluster's folder, are checked as one\n" +
			"run. TRACE - is the standard input. `quorumlab step TRACE` shows every step.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab run zab-partition --trace zab.trace.jsonl\n" +
			"  quorumlab replay zab.trace.jsonl\n" +
			"  quorumlab replay /tmp/cluster",
		Args: cli.MinArgs(1, "a trace"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if traces := supervisor.TraceFiles(args[0]); len(args) == 1 && traces != nil {
				args = traces
			}
			if len(args) > 1 {
				return l.replayNodes(cmd.Context(), args)
			}
			return l.replay(cmd.Context(), args[0])
		},
	}
	l.AddRunOutputFlags(cmd)
	return l.WithJSONFlag(cmd)
}

// replay executes the run recorded in one trace file again, compares it with the recording, and
// prints the result. The trace may come from the simulator, the model checker or a real node.
func (l *lab) replay(ctx context.Context, name string) error {
	file, err := l.openTrace(name)
	if err != nil {
		return err
	}
	defer file.Close()
	switch file.kind {
	case counterexampleTrace:
		return l.replayCounterexample(file)
	case nodeTrace:
		return l.replayNodes(ctx, []string{name})
	}
	report, err := l.Replay(ctx, file)
	if err != nil {
		return cli.WithFileName(name, err)
	}
	l.PrintResult(report, func() {
		fmt.Fprintln(l.Out, l.Paint.Strong(report.Scenario))
		l.PrintRuns(report, math.MaxInt)
		l.PrintCounts(report)
		l.PrintLine(i18n.New("command.replay.same", "Steps", labcli.Count("command.count.steps", report.Steps)))
		if name != "-" {
			l.PrintFirstStepCommand(report, name)
		}
	})
	return cli.ExitWith(labcli.ExitCodeOf(report))
}

// traceKind says which command wrote a trace file.
type traceKind int

// These are the kinds of trace file.
const (
	// unknownTrace is the kind of a file that does not begin like any trace. `replay` reads it as a
	// simulator's trace, because that reader gives the best error message.
	unknownTrace traceKind = iota
	// scenarioTrace holds the simulated runs of a scenario, from `run`, `sweep` or `shrink`.
	scenarioTrace
	// counterexampleTrace holds a path through a model, from `check`.
	counterexampleTrace
	// nodeTrace holds the steps of one real node, from `serve`.
	nodeTrace
)

// traceFile is a trace that is open for reading from its beginning.
type traceFile struct {
	io.Reader
	io.Closer
	name string
	kind traceKind
}

// openTrace opens the named trace file, or the standard input if name is "-", and detects its kind
// from the first bytes.
func (l *lab) openTrace(name string) (*traceFile, error) {
	file, err := io.NopCloser(l.In), error(nil)
	if name == "-" {
		l.Hint("reading the standard input")
	} else if file, err = cli.OpenFile(name); err != nil {
		return nil, err
	}
	l.Hosting.LookIn(filepath.Dir(name))
	buffered, kind := bufio.NewReaderSize(file, 64<<10), unknownTrace // A node's header is much shorter than the buffer.
	beginning, _ := buffered.Peek(buffered.Size())
	switch header, err := trace.NewReader(bytes.NewReader(beginning)).Next(); {
	case explore.HasTraceHeader(string(beginning)):
		kind = counterexampleTrace
	case err == nil && header.Live() != nil:
		kind = nodeTrace
	case bytes.HasPrefix(beginning, []byte(`{"trace"`)):
		kind = scenarioTrace
	}
	return &traceFile{buffered, file, name, kind}, nil
}

// counterexampleReplay is the JSON output of replaying a counterexample that the model checker
// saved.
type counterexampleReplay struct {
	Schema     int               `json:"schema"`
	Model      string            `json:"model"`
	Parameters map[string]string `json:"parameters"`
	Mutant     string            `json:"mutant,omitempty"`
	Property   string            `json:"property"`
	// Violated is true if the replayed counterexample still violates Property.
	Violated bool                    `json:"violated"`
	Run      []explore.DescribedStep `json:"run"`
}

// replayCounterexample replays a counterexample that the model checker saved, and prints its steps.
// If the model consists of a protocol's real nodes, it also replays the steps in the simulator. It
// is an internal error if the violation does not recur.
func (l *lab) replayCounterexample(file *traceFile) error {
	t, err := explore.ReadTrace(file)
	if err != nil {
		return cli.WithFileName(file.name, err)
	}
	model, err := l.modelOf(file.name, t)
	if err != nil {
		return err
	}
	cluster, isCluster := model.(*nodes.Model)
	path, err := explore.ReplayTrace(model, t)
	if isCluster && err == nil {
		err = cluster.Replay(path)
	}
	if err != nil {
		return cli.InternalError(cli.WithFileName(file.name, err))
	}
	if l.Course.IsAnswer(t) { // The answer to a question need not violate anything.
		steps := explore.DescribePath(model, path)
		l.PrintResult(counterexampleReplay{1, t.Model, t.Parameters, t.Mutant, "", false, steps}, func() { l.printSteps(steps, path.Loop) })
		return nil
	}
	property := explore.PropertyIndex(model, t.Property)
	if property < 0 {
		names := cli.Map(model.Properties(), func(p explore.Property) string { return p.Name })
		return cli.UsageError("", "%s: %s has no property %q; %s", file.name, t.Model, t.Property, hint.For(t.Property, names))
	}
	violated, steps := explore.Demonstrates(model, path, property), explore.DescribePath(model, path)
	l.PrintResult(counterexampleReplay{1, t.Model, t.Parameters, t.Mutant, t.Property, violated, steps}, func() {
		fmt.Fprintln(l.Out, l.Title(t.Model, l.Text(i18n.New("command.replay.counterexample", "Steps", labcli.Count("command.count.steps", len(steps))))))
		l.printSteps(steps, path.Loop)
		if !violated {
			l.PrintWithSymbol(verdict.SymbolUnknown, verdict.PropertyName(t.Property), i18n.New("command.replay.not-violated"))
			return
		}
		l.PrintWithSymbol(verdict.SymbolViolated, verdict.PropertyName(t.Property), verdict.Violated.Describe())
		if isCluster {
			l.PrintDetail(cluster.DescribeViolation(path, t.Property))
			if failure := cluster.Failure(path); failure != nil {
				labcli.PrintStack(l.Out, failure.Stack)
			}
		}
	})
	if !violated {
		return cli.ExitWith(cli.ExitInternal)
	}
	return cli.ExitWith(cli.ExitViolated)
}

// nodesReplay is the output of `replay --json` for traces that were recorded on real servers.
// Schema is the version of the output format. An incarnation is one lifetime of a node's process,
// from its start to its stop or crash.
type nodesReplay struct {
	Schema       int               `json:"schema"`
	Incarnations []incarnation     `json:"incarnations"`
	Steps        uint64            `json:"steps"`
	Verdicts     []verdict.Verdict `json:"verdicts"`
}

// incarnation describes the part of a real node's trace from one start to the following stop.
type incarnation struct {
	Cluster  string    `json:"cluster"`
	Node     uint64    `json:"node"`
	Protocol string    `json:"protocol"`
	Mutant   string    `json:"mutant,omitempty"`
	Started  time.Time `json:"started"`
	Steps    uint64    `json:"steps"`
	Seconds  float64   `json:"seconds"`
	Hash     string    `json:"hash"`
	// Unfinished is true if the trace has no end record, because the node was killed or is still running.
	Unfinished bool `json:"unfinished"`
}

// checkNodeTraces replays the named trace files of real nodes, and checks the protocol's invariants
// on them. It calls each of watchers with every replayed step. It may return a partial report
// together with an error.
func (l *lab) checkNodeTraces(ctx context.Context, names []string, watchers ...func(*nodetrace.Run, *sim.Step)) (*nodetrace.Report, error) {
	var sources []nodetrace.Source
	for _, name := range names {
		file, err := cli.OpenFile(name)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		sources = append(sources, nodetrace.Source{Name: name, Reader: file})
	}
	return nodetrace.Check(ctx, l.Catalog, l.Monitors, sources, watchers...)
}

// checkClusterHistory checks the client history that `torture`, the fault-injection test on real
// processes, left in a cluster's folder. traceName is the path of any node's trace in that folder.
// It returns no verdicts if there is no history.
func checkClusterHistory(ctx context.Context, traceName string) ([]verdict.Verdict, error) {
	name := filepath.Join(filepath.Dir(filepath.Dir(traceName)), labcli.HistoryFileName)
	ops, _, err := labcli.ReadHistory(name, historyfile.DecodeOptions{Model: history.KV()})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	v, err := checker.CheckHistory(ctx, ops)
	return []verdict.Verdict{v}, err
}

// replayNodes replays the named trace files of real nodes as one run, checks the invariants and any
// recorded client history, and prints the result.
func (l *lab) replayNodes(ctx context.Context, names []string) error {
	checked, err := l.checkNodeTraces(ctx, names)
	if err != nil {
		return err
	}
	historyVerdicts, err := checkClusterHistory(ctx, names[0])
	if err != nil {
		return err
	}
	report := nodesReplay{Schema: 1, Incarnations: []incarnation{}, Verdicts: append(slices.Concat(historyVerdicts, checked.Verdicts), checked.FsyncVerdict(nil))}
	for _, in := range checked.Incarnations {
		report.Steps += in.Steps
		report.Incarnations = append(report.Incarnations, incarnation{
			Cluster: in.Cluster, Node: uint64(in.Self), Protocol: in.Protocol, Mutant: in.Mutant, Started: in.Started,
			Steps: in.Steps, Seconds: in.Time.Seconds(), Hash: in.Hash, Unfinished: in.Unfinished,
		})
	}
	l.PrintResult(report, func() { l.printNodesReplay(names, &report, checked) })
	if historyVerdicts != nil {
		l.Hint("replay does not check the scenario's other expectations, such as availability and `happens`; `quorumlab torture` checked them")
	}
	return cli.ExitWith(labcli.ExitCodeOf(&runner.Report{Verdicts: report.Verdicts}))
}

// printNodesReplay prints the result of replaying real nodes' traces: a line for each period from a
// node's start to its stop, the verdicts, and hints about what the traces cannot show.
func (l *lab) printNodesReplay(names []string, report *nodesReplay, checked *nodetrace.Report) {
	for _, in := range report.Incarnations {
		text := i18n.New("command.replay.incarnation", "Node", in.Node, "Cluster", in.Cluster, "Protocol", i18n.List(in.Protocol, in.Mutant),
			"Started", in.Started.Format(time.RFC3339), "Steps", labcli.Count("command.count.steps", in.Steps), "Duration", labcli.FromSeconds(in.Seconds), "Hash", in.Hash)
		if in.Unfinished {
			text = i18n.Sentences(text, i18n.New("command.replay.unfinished"))
		}
		l.PrintLine(text)
	}
	l.PrintVerdicts(report.Verdicts)
	l.printStepCommands(names, report.Verdicts, checked)
	l.PrintHiddenCount(report.Verdicts, len(report.Verdicts))
	l.PrintOutcome(report.Verdicts)
	l.PrintLine(i18n.New("command.replay.same-effects", "Steps", labcli.Count("command.count.steps", report.Steps), "Count", len(report.Incarnations)))
	if slices.ContainsFunc(report.Verdicts, func(v verdict.Verdict) bool { return v.Property == "single-system-image" }) {
		l.Hint("the servers' traces do not show what clients do with their locks and watches, so the invariants about that are not exercised")
	}
	if len(checked.AbsentNodes) > 0 {
		l.Hint("checking the invariants of %s needs the traces of all nodes: %s are missing", checked.Incarnations[0].Protocol, strings.Join(checked.AbsentNodes, ", "))
	}
}

// printStepCommands prints, for each violation in verdicts, a `quorumlab step` command line that
// opens the debugger at that violation. The argument names lists the trace files of real nodes that
// were checked. Nothing is printed unless that list has a single file, or all traces in one
// cluster's folder, because `step` accepts no other selection.
func (l *lab) printStepCommands(names []string, verdicts []verdict.Verdict, checked *nodetrace.Report) {
	argument := names[0]
	if len(names) > 1 {
		argument = filepath.Dir(filepath.Dir(names[0]))
		if !slices.Equal(names, supervisor.TraceFiles(argument)) {
			return
		}
	}
	var printed []uint64
	for _, v := range verdicts {
		if v.Step != 0 && !slices.Contains(printed, v.Step) {
			printed = append(printed, v.Step)
			command := cli.CommandLine("step", argument, "--at", fmt.Sprint(v.Step))
			l.PrintLine(i18n.New("command.replay.open-step", "Step", i18n.Step(v.Step), "Time", checked.TimeOf(v.Step), "Command", command))
		}
	}
}
