package programcmd

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/expect"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/external"
	"quorumlab/protocols/i18n"
	wire "quorumlab/protocols/support/maelstrom"
	"quorumlab/scenarios/assignment"
	"quorumlab/scenarios/programs/maelstrom"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// programInScenarioHelp is the part of the help of `run` about nodes that are the user's own program.
const programInScenarioHelp = "The nodes may be your own program, which speaks the protocol of Maelstrom. `quorumlab test --bin`\n" +
	"writes such a scenario, or write `protocol: {program: node.wasm, workload: broadcast}`. The script may\n" +
	"then have any request, such as `{at: 1s, client: c1, request: {type: broadcast, message: 7}}`.\n" +
	"--set protocol.log=true shows the program's standard error in step and in traces.\n\n"

// wasiBuildHelp says how to compile a node to WASI.
const wasiBuildHelp = "A program that is compiled to WASI runs in virtual time, and a seed repeats its run exactly:\n" +
	"  Go:    quorumlab build -o node.wasm .   (which also lets the lab preempt goroutines)\n" +
	"  Rust:  rustup target add wasm32-wasip1 && cargo build --release --target wasm32-wasip1\n" +
	"         (writes target/wasm32-wasip1/release/NAME.wasm; there are no threads)\n" +
	"  C:     clang-22 --target=wasm32-wasi -O2 -o node.wasm node.c\n" +
	"`quorumlab new node` writes a template in Rust or C."

// programFlags holds the flag --bin, which names an external program to run as the nodes, and the
// flags for that test's workload, cluster and faults. They have the names, units and defaults of
// Maelstrom's options, and take the place of a scenario file.
type programFlags struct {
	bin string
	maelstrom.Options
}

// programFlagNames lists the flags that describe a test whose nodes are an external program.
var programFlagNames = []string{
	"bin", "workload", "node-count", "nodes", "concurrency", "rate", "time-limit", "latency", "latency-dist", "topology",
	"nemesis", "nemesis-interval", "availability", "consistency-models", "allow", "forbid", "key-count", "max-txn-length", "max-writes-per-key",
	"disk", "streams", "no-services",
}

// unsupportedFlags lists Maelstrom's other flags, each with the advice that its refusal gives.
var unsupportedFlags = [][2]string{
	{"node", "--bin names the program, and --nodes or --node-count the nodes"},
	{"nodes-file", "use --nodes or --node-count"},
	{"logging-json", "--json prints the result as JSON"},
	{"leave-db-running", "the nodes exist only in the simulation"},
	{"no-ssh", "the nodes run without SSH anyway"},
	{"username", "the nodes run without SSH"},
	{"password", "the nodes run without SSH"},
	{"ssh-private-key", "the nodes run without SSH"},
	{"strict-host-key-checking", "the nodes run without SSH"},
}

// maxProgramNodes is the largest number of nodes that the flags can ask for.
const maxProgramNodes = 99

// seconds is the value of a flag that takes a number of seconds, as in Maelstrom, or a duration.
type seconds time.Duration

// Set implements pflag.Value.
func (s *seconds) Set(text string) error {
	d, err := time.ParseDuration(text)
	if err != nil {
		if d, err = time.ParseDuration(text + "s"); err != nil {
			return fmt.Errorf("expected a number of seconds, such as 20")
		}
	}
	*s = seconds(d)
	return nil
}

// String implements pflag.Value.
func (s *seconds) String() string { return maelstrom.FormatSeconds(time.Duration(*s)) }

// Type implements pflag.Value.
func (*seconds) Type() string { return "seconds" }

// register adds to cmd the flags for testing a user's own implementation of a node.
func (f *programFlags) register(cmd *cobra.Command) {
	set := cmd.Flags()
	f.TimeLimit, f.NemesisInterval = time.Minute, 10*time.Second
	set.StringVar(&f.bin, "bin", "", "run a `program` that speaks Maelstrom's protocol as the nodes")
	set.StringVarP(&f.Workload, "workload", "w", workloads.Registers, "with --bin: the `name` of the workload")
	cli.CountFlag(cmd, &f.NodeCount, "node-count", 5, 1, maxProgramNodes, "with --bin: how many nodes there are, named n0, n1, …")
	set.StringSliceVar(&f.Nodes, "nodes", nil, "with --bin: the `names` of the nodes, in place of --node-count")
	set.StringVar(&f.Concurrency, "concurrency", "1n", "with --bin: the `number` of clients; 2n means two for each node")
	set.Float64Var(&f.Rate, "rate", 5, "with --bin: requests per second, of all clients together")
	set.Var((*seconds)(&f.TimeLimit), "time-limit", "with --bin: how long requests and faults go on")
	cli.CountFlag(cmd, &f.Latency, "latency", 0, 0, 60_000, "with --bin: the mean delay between nodes in `milliseconds`; 0 stands for 0.5")
	set.StringVar(&f.LatencyDist, "latency-dist", "constant", "with --bin: the `distribution` of that delay: constant, uniform or exponential")
	set.StringVar(&f.Topology, "topology", "grid", "with --bin: the `name` of the topology of broadcast: "+strings.Join(wire.Topologies(), ", "))
	set.StringSliceVar(&f.Nemesis, "nemesis", []string{maelstrom.NoFaults}, "with --bin: the `kinds` of random fault: "+strings.Join(maelstrom.FaultNames(), ", "))
	set.Var((*seconds)(&f.NemesisInterval), "nemesis-interval", "with --nemesis partition: the mean time until a partition begins or heals")
	set.StringVar(&f.Availability, "availability", "", "with --bin: the `fraction` of requests that must succeed, from 0 to 1, or total")
	set.StringSliceVar(&f.ConsistencyModels, "consistency-models", []string{property.StrictestIsolation()}, "with --bin: the isolation `levels` that transactions must satisfy")
	set.StringSliceVar(&f.Allow, "allow", nil, "with --bin: `anomalies` that do not violate those levels, as for linearize")
	set.StringSliceVar(&f.Forbid, "forbid", nil, "with --bin: further `anomalies` that violate them")
	cli.CountFlag(cmd, &f.KeyCount, "key-count", 3, 1, 10_000, "with --bin: how many keys are in use at a time")
	cli.CountFlag(cmd, &f.MaxTxnLength, "max-txn-length", workloads.DefaultMaxTxnLength, 1, 1000, "with --bin: the most reads and writes in a transaction")
	cli.CountFlag(cmd, &f.MaxWritesPerKey, "max-writes-per-key", workloads.DefaultMaxWritesPerKey, 1, 1_000_000, "with --bin: how often transactions write a key")
	set.BoolVar(&f.Disk, "disk", false, "with --bin: give each node the folder /data on a simulated disk")
	set.BoolVar(&f.Streams, "streams", false, "with --bin: let the nodes open connections to each other")
	set.BoolVar(&f.NoServices, "no-services", false, "with --bin: fail a node that uses lin-kv or another of the lab's services")
	cli.RestrictFlag(cmd, "workload", "workload", workloads.Names)
	cli.RestrictFlag(cmd, "nemesis", "kind", maelstrom.FaultNames)
	cli.RestrictFlag(cmd, "topology", "topology", wire.Topologies)
	cli.RestrictFlag(cmd, "latency-dist", "distribution", func() []string { return []string{"constant", "uniform", "exponential"} })
	cli.RestrictFlag(cmd, "consistency-models", "isolation level", labcli.LevelNames)
	for _, flag := range unsupportedFlags {
		set.BoolFunc(flag[0], "", func(string) error { return cli.UsageError(flag[1], "Maelstrom's flag --%s is not supported", flag[0]) })
		set.Lookup(flag[0]).Hidden = true
	}
}

// validate checks the flags and the arguments of `test --bin`.
func (f *programFlags) validate(cmd *cobra.Command, args []string) error {
	switch {
	case f.bin == "":
		return cmp.Or(cli.RequireFlag(cmd, "bin", programFlagNames...), cli.UsageError(cli.HelpHint(cmd), "%s needs one folder, or --bin", cmd.CommandPath()))
	case len(args) > 0 && strings.ContainsAny(args[0], "–—"):
		return cli.UsageError("type two hyphens in its place", "%q has a typographic dash", args[0])
	case len(args) > 0:
		return cli.UsageError("to test a scenario, use `quorumlab run`", "the program of --bin gets no arguments, but found %q", args[0])
	}
	if err := cli.RejectEmptyFlags(cmd); err != nil {
		return err
	}
	if err := f.Validate(cmd.Flags().Changed); err != nil {
		return cli.UsageError("", "%w", err)
	}
	return cli.RejectTogether(cmd, "bin", ": that flag is for a folder", submissionFlagNames...)
}

// testProgram tests the program of --bin with one seed, and leaves the scenario in a file for the other commands.
func (l *lab) testProgram(ctx context.Context, flags testFlags) error {
	scenario, err := l.programScenario(&flags)
	if err != nil {
		return err
	}
	folder, seed := labcli.SaveFolderOf(scenario, flags.seed), fmt.Sprint(flags.seed)
	file := filepath.Join(flags.testFolder(folder), scenarioFileName)
	if err := maelstrom.SaveScenario(scenario, file); err != nil {
		return cli.FileError(file, err)
	}
	mode := labcli.DefaultMode(scenario)
	if scenario, err = l.Variant(scenario, mode, flags.seed); err != nil {
		return cli.UsageError("", "%w", err)
	}
	stepArguments := []string{file, "--seed", seed, "--mode", string(mode), "--set", "protocol.log=true"}
	for _, override := range flags.sets {
		if spec.OverridesExpectation(override) { // Random faults waive some expectations, unless the command line has them.
			stepArguments = append(stepArguments, "--set", override)
		}
	}
	logs, err := l.openNodeLogs(scenario, flags.testFolder(folder))
	if err != nil {
		return err
	}
	s := &labcli.Simulation{
		Scenario: scenario, Options: runner.Options{Seed: flags.seed, Cost: true, Stderr: logs.write, OnMessage: logs.writeMessage},
		OutputFlags: flags.OutputFlags, SaveFolder: folder, StepArguments: stepArguments,
		RepeatCommand: l.RepeatCommand("test", "", slices.Concat([]string{"--seed", seed}, l.ChangedFlags(programFlagNames...))...),
	}
	report, err := l.Simulate(ctx, s)
	if err = cmp.Or(err, logs.close()); err != nil {
		return err
	}
	l.PrintResult(report, func() { l.printTest(scenario, report, logs) })
	l.remarkOnMissingFaults(&flags.program, report)
	return l.Conclude(ctx, s, report)
}

// programScenario loads the program of --bin, and returns the scenario that the flags describe.
func (l *lab) programScenario(flags *testFlags) (*spec.Scenario, error) {
	f, isGiven := &flags.program, l.Command.Flags().Changed
	if _, err := l.programs.Admit(f.bin); err != nil {
		return nil, err
	}
	program, _ := l.programs.Open(f.bin) // It has just been loaded.
	hasNoFaults := isGiven("nemesis") && slices.Equal(f.Nemesis, []string{maelstrom.NoFaults})
	f.IsPreempted = external.HasPausePoints(program) && !hasNoFaults
	scenario, err := f.Scenario(l.Runner, f.bin, flags.sets...)
	if err == nil {
		err = l.Admit(scenario)
	}
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(scenario.Runs, func(run spec.Run) bool { return run.Program == nil }) {
		return nil, cli.UsageError("to simulate a built-in protocol, use `quorumlab run`", "--set has replaced the program of --bin by a protocol")
	}
	if slices.ContainsFunc(scenario.Runs, func(run spec.Run) bool { return run.HasSwarm() && len(run.Timeline) > 0 }) {
		return nil, cli.UsageError("give --nemesis none, which also turns off the preemption of goroutines, and set no swarm",
			"random faults would replace the timeline of --set")
	}
	for _, remark := range f.Remarks(isGiven) {
		l.Hint("note: %s", remark)
	}
	l.MarkRequiredExpectations(scenario, flags.sets)
	return scenario, nil
}

// remarkOnMissingFaults names the kinds of fault that --nemesis asks for, but that never happened in a
// run that passed.
func (l *lab) remarkOnMissingFaults(f *programFlags, report *runner.Report) {
	if len(report.Runs) != 1 || !report.Passed() {
		return
	}
	if missing := f.MissingFaults(&report.Runs[0]); len(missing) > 0 {
		l.Hint("note: this run had no fault of the kind %s, although --nemesis asks for it; each seed draws\n"+
			"its own faults, so try more seeds or a longer --time-limit", strings.Join(missing, " or "))
	}
}

// parseTypographicFlags parses the arguments that are flags with a typographic dash, and returns the
// other arguments. The published command line of Gossip Glomers' challenge 6c has such a flag.
func (l *lab) parseTypographicFlags(cmd *cobra.Command, args []string) ([]string, error) {
	corrected := slices.Clone(args)
	for i, arg := range args {
		if name := strings.TrimLeft(arg, "-–—"); name != arg && name != "" {
			corrected[i] = "--" + name
			l.Hint("note: %s has a typographic dash, and is read as %s", arg, corrected[i])
		}
	}
	if slices.Equal(corrected, args) {
		return args, nil
	}
	if err := cmd.Flags().Parse(corrected); err != nil {
		return nil, cmd.FlagErrorFunc()(cmd, err)
	}
	return cmd.Flags().Args(), nil
}

// testHelp is the help text of the command `test`.
const testHelp = "With --bin it takes the command line of `maelstrom test` (github.com/jepsen-io/maelstrom), and\n" +
	"runs your program as the nodes. That speaks JSON on standard input and output. The workloads are\n" +
	"echo, unique-ids, broadcast, g-set, g-counter, pn-counter, lin-kv, txn-list-append,\n" +
	"txn-rw-register and kafka; the services lin-kv, seq-kv, lww-kv and lin-tso are there by default.\n" +
	"The test is kept as runs/WORKLOAD/scenario.yaml, which the commands run, step and sweep take.\n" +
	"With the same --seed, run and step repeat it. Give them any --set expect… again, or they may list\n" +
	"that expectation as not checked.\n\n" +
	"Any program or script runs as it is, in real time. A seed does not repeat such a run.\n" + wasiBuildHelp + "\n\n" +
	"The verdict comes first, and then the messages per operation and the stable latencies. To require\n" +
	"them, set msgs-per-op, median-latency, p95-latency, p99-latency or max-latency as in the second\n" +
	"example. Each node's standard error is kept in runs/WORKLOAD/node-logs, and step shows it.\n" +
	"runs/WORKLOAD/messages.log says when each message was sent, received or dropped.\n" +
	"--history writes the operations in Jepsen's form, and in EDN if the file's name ends in .edn;\n" +
	"those of lin-kv are always JSON.\n\n" +
	"--nemesis has more kinds of fault than Maelstrom's partition. A crash loses all of a program's\n" +
	"state, unless --disk gives it the folder /data. A power failure then loses, tears or reorders\n" +
	"what it has not synced. --streams gives it connections like TCP's; in Go, use the package\n" +
	"quorumlab/network/wasi/wasinet. Both need WASI: with --disk a native program only gets a\n" +
	"real folder `data` in its working directory, which outlasts its crashes.\n\n"

// testFlags holds the flags of `test` with --bin.
type testFlags struct {
	seed    uint64
	sets    []string
	program programFlags
	labcli.OutputFlags
}

// newTest returns the command `test`, which takes the command line of `maelstrom test`.
func newTest(l *lab) *cobra.Command {
	var flags testFlags
	var submission submissionFlags
	var testCount int
	cmd := &cobra.Command{
		Use:   "test FOLDER | -w WORKLOAD --bin PROGRAM",
		Short: "Test your Raft or your assignment, or any program as Maelstrom does",
		Long:  submissionHelp + testHelp + cli.ExitCodesHelp,
		Example: "  quorumlab test 6.5840/src/raft1\n" +
			"  quorumlab test -w echo --bin node.wasm --node-count 1 --time-limit 10\n" +
			"  quorumlab test -w broadcast --bin node.wasm --node-count 25 --time-limit 20 --rate 100 --latency 100 \\\n" +
			"    --set 'expect.all.stats={msgs-per-op: \"< 30\", median-latency: \"< 400ms\", max-latency: \"< 600ms\"}'",
		Args: func(cmd *cobra.Command, args []string) error {
			args, err := l.parseTypographicFlags(cmd, args)
			if err != nil {
				return err
			}
			if flags.program.bin == "" && len(args) == 1 {
				return validateSubmissionFlags(cmd)
			}
			return flags.program.validate(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if flags.program.bin == "" {
				options := assignment.Options{Seed: flags.seed, Overrides: flags.sets}
				if cmd.Flags().Changed("test-count") {
					options.Seeds = testCount
				}
				return l.testSubmission(cmd.Context(), args[0], submission, options)
			}
			for range testCount {
				if err := l.testProgram(cmd.Context(), flags); err != nil {
					return err
				}
				flags.seed++
			}
			return nil
		},
	}
	labcli.AddSetFlag(cmd, &flags.sets)
	labcli.AddSeedFlag(cmd, &flags.seed)
	l.AddOutputFlags(cmd, &flags.OutputFlags)
	l.echo.register(cmd)
	flags.program.register(cmd)
	submission.register(cmd)
	cli.CountFlag(cmd, &testCount, "test-count", 1, 1, math.MaxInt, "how many seeds to test in a row, unless one fails")
	return l.WithJSONFlag(cmd)
}

// maxListedEvents is the number of faults and other events that the report on a test lists without
// --verbose.
const maxListedEvents = 6

// printTest prints the report on the scenario of --bin. The verdict
// comes first, and is followed by the measurements and a summary of the events.
func (l *lab) printTest(scenario *spec.Scenario, report *runner.Report, logs *nodeLogs) {
	if len(report.Runs) != 1 {
		l.PrintReport(scenario, report)
		return
	}
	result := &report.Runs[0]
	verdicts := slices.DeleteFunc(slices.Clone(result.Verdicts), func(v verdict.Verdict) bool { return v.Expected == expect.Any && !l.Verbose })
	l.PrintOutcome(verdicts)
	for _, isExpected := range []bool{false, true} {
		for _, v := range verdicts {
			if v.AsExpected == isExpected {
				l.PrintVerdict(v)
			}
		}
	}
	l.PrintUnchecked(result.Unchecked, false)
	fmt.Fprintf(l.Out, "\n%s\n", l.Title(scenario.Name, scenario.Title))
	for _, line := range result.Stats.Describe() {
		l.PrintParagraph(line)
	}
	l.PrintParagraph(i18n.New("stats.node-logs", "Folder", logs.folder, "Messages", logs.messageFile()))
	file := filepath.Join(filepath.Dir(logs.folder), scenarioFileName)
	l.PrintParagraph(i18n.New("stats.scenario", "Command", cli.CommandLine("sweep", file)))
	if l.Verbose {
		l.PrintEvents(result.Events, result)
		return
	}
	events := labcli.MainEvents(result.Events, nil)
	l.PrintEvents(events[:min(len(events), maxListedEvents)], &runner.Result{})
	if len(events) > maxListedEvents {
		l.PrintParagraph(i18n.New("stats.more-events", "Count", len(events)-maxListedEvents))
	}
}
