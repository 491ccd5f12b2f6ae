package labcmd

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/expect"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/network/server/simulated/realserver"
	"quorumlab/network/wasi"
	"quorumlab/protocols/external"
	"quorumlab/protocols/external/maelstrom"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/tui/command/internal/cli"
)

// programInScenarioHelp is the part of the help of `run` about nodes that are the user's own program.
const programInScenarioHelp = "With --bin the nodes are your own program, which speaks the protocol of Maelstrom; see\n" +
	"`quorumlab help test`. Its workloads are echo, unique-ids, broadcast, g-set, g-counter,\n" +
	"pn-counter, lin-kv, txn-list-append, txn-rw-register and kafka.\n\n" +
	"In a scenario, write `protocol: {program: node.wasm, workload: broadcast}`. The script may\n" +
	"then have any request, such as `{at: 1s, client: c1, request: {type: broadcast, message: 7}}`.\n" +
	"--set protocol.log=true shows the program's standard error in step and in traces.\n\n"

// wasiBuildHelp says how to compile a node to WASI.
const wasiBuildHelp = "A program that is compiled to WASI runs in virtual time, and a seed repeats its run exactly:\n" +
	"  Go:    GOOS=wasip1 GOARCH=wasm go build -o node.wasm .\n" +
	"  Rust:  rustup target add wasm32-wasip1 && cargo build --release --target wasm32-wasip1\n" +
	"         (writes target/wasm32-wasip1/release/NAME.wasm; there are no threads)\n" +
	"  C:     clang --target=wasm32-wasip1 -O2 -o node.wasm node.c   (with the wasi-sdk)"

// programFlags holds the flag --bin, which names an external program to run as the nodes, and the
// flags for that test's workload, cluster and faults. They have the names, units and defaults of
// Maelstrom's options, and take the place of a scenario file.
type programFlags struct {
	bin, workload, concurrency, topology, latencyDist, availability string
	nodeCount, latency, keyCount, maxTxnLength, maxWritesPerKey     int
	rate                                                            float64
	timeLimit, nemesisInterval                                      seconds
	nodes, nemesis, consistencyModels                               []string
	disk, streams                                                   bool
}

// programFlagNames lists the flags that describe a test whose nodes are an external program.
var programFlagNames = []string{
	"bin", "workload", "node-count", "nodes", "concurrency", "rate", "time-limit", "latency", "latency-dist", "topology",
	"nemesis", "nemesis-interval", "availability", "consistency-models", "key-count", "max-txn-length", "max-writes-per-key",
	"disk", "streams",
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

const (
	// noFaults is the value of --nemesis that injects no faults.
	noFaults = "none"
	// maxProgramNodes is the largest number of nodes that the flags can ask for.
	maxProgramNodes = 99
	// minLatency replaces a latency of 0. Computation takes no virtual time, so a node that polls a
	// service would otherwise keep time from advancing.
	minLatency = 500 * time.Microsecond
)

// faultNames returns the values that --nemesis accepts.
func faultNames() []string {
	return []string{noFaults, "partition", "links", "pause", "slow", "clock", "crash", "disk"}
}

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
func (s *seconds) String() string {
	return strconv.FormatFloat(time.Duration(*s).Seconds(), 'f', -1, 64)
}

// Type implements pflag.Value.
func (*seconds) Type() string { return "seconds" }

// register adds to cmd the flags for testing a user's own implementation of a node. defaultFaults is
// the default value of --nemesis.
func (f *programFlags) register(cmd *cobra.Command, defaultFaults string) {
	set := cmd.Flags()
	f.timeLimit, f.nemesisInterval = seconds(time.Minute), seconds(10*time.Second)
	set.StringVar(&f.bin, "bin", "", "run a `program` that speaks Maelstrom's protocol as the nodes; see \"help test\"")
	set.StringVarP(&f.workload, "workload", "w", workloads.Registers, "with --bin: the `name` of the workload")
	cli.CountFlag(cmd, &f.nodeCount, "node-count", 5, 1, maxProgramNodes, "with --bin: how many nodes there are, named n0, n1, …")
	set.StringSliceVar(&f.nodes, "nodes", nil, "with --bin: the `names` of the nodes, in place of --node-count")
	set.StringVar(&f.concurrency, "concurrency", "1n", "with --bin: the `number` of clients; 2n means two for each node")
	set.Float64Var(&f.rate, "rate", 5, "with --bin: requests per second, of all clients together")
	set.Var(&f.timeLimit, "time-limit", "with --bin: how long requests and faults go on")
	cli.CountFlag(cmd, &f.latency, "latency", 0, 0, 60_000, "with --bin: the mean delay between nodes in `milliseconds`; 0 stands for 0.5")
	set.StringVar(&f.latencyDist, "latency-dist", "constant", "with --bin: the `distribution` of that delay: constant, uniform or exponential")
	set.StringVar(&f.topology, "topology", "grid", "with --bin: the `name` of the topology of broadcast: "+strings.Join(maelstrom.Topologies(), ", "))
	set.StringSliceVar(&f.nemesis, "nemesis", []string{defaultFaults}, "with --bin: the `kinds` of random fault: "+strings.Join(faultNames(), ", "))
	set.Var(&f.nemesisInterval, "nemesis-interval", "with --nemesis partition: the mean time until a partition begins or heals")
	set.StringVar(&f.availability, "availability", "", "with --bin: the `fraction` of requests that must succeed, from 0 to 1, or total")
	set.StringSliceVar(&f.consistencyModels, "consistency-models", []string{property.StrictestIsolation()}, "with --bin: the isolation `levels` that transactions must satisfy")
	cli.CountFlag(cmd, &f.keyCount, "key-count", 3, 1, 10_000, "with --bin: how many keys are in use at a time")
	cli.CountFlag(cmd, &f.maxTxnLength, "max-txn-length", workloads.DefaultMaxTxnLength, 1, 1000, "with --bin: the most reads and writes in a transaction")
	cli.CountFlag(cmd, &f.maxWritesPerKey, "max-writes-per-key", workloads.DefaultMaxWritesPerKey, 1, 1_000_000, "with --bin: how often transactions write a key")
	set.BoolVar(&f.disk, "disk", false, "with --bin: give each node the folder /data on a simulated disk")
	set.BoolVar(&f.streams, "streams", false, "with --bin: let the nodes open connections to each other")
	cli.RestrictFlag(cmd, "workload", "workload", workloads.Names)
	cli.RestrictFlag(cmd, "nemesis", "kind", faultNames)
	cli.RestrictFlag(cmd, "topology", "topology", maelstrom.Topologies)
	cli.RestrictFlag(cmd, "latency-dist", "distribution", func() []string { return []string{"constant", "uniform", "exponential"} })
	cli.RestrictFlag(cmd, "consistency-models", "isolation level", levelNames)
	for _, flag := range unsupportedFlags {
		set.BoolFunc(flag[0], "", func(string) error { return cli.UsageError(flag[1], "Maelstrom's flag --%s is not supported", flag[0]) })
		set.Lookup(flag[0]).Hidden = true
	}
}

// validateArgs returns a validator for a command's arguments. If --bin names an external program
// to run as the nodes, the validator allows no arguments, and checks the flags. Otherwise it rejects
// the flags that need --bin, and calls withoutBin.
func (f *programFlags) validateArgs(withoutBin cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case f.bin == "":
			return cmp.Or(cli.RequireFlag(cmd, "bin", programFlagNames...), withoutBin(cmd, args))
		case len(args) > 0 && strings.ContainsAny(args[0], "–—"):
			return cli.UsageError("type two hyphens in its place", "%q has a typographic dash", args[0])
		case len(args) > 0:
			return cli.UsageError("a scenario names its program as `protocol: {program: node.wasm}`, and --set protocol.program=FILE replaces it",
				"--bin takes the place of a scenario, and its program gets no arguments, but found %q", args[0])
		}
		return cmp.Or(f.validateValues(), f.validateCombination(cmd))
	}
}

// validateValues returns a usage error for a flag whose value is out of range.
func (f *programFlags) validateValues() error {
	limit := time.Duration(f.timeLimit)
	_, isFraction := f.okFraction()
	switch {
	case limit < time.Second || limit > time.Hour:
		return cli.UsageError("", "--time-limit %v: expected 1 to 3600 seconds", &f.timeLimit)
	case f.nemesisInterval < seconds(10*time.Millisecond) || f.nemesisInterval > seconds(time.Hour):
		return cli.UsageError("", "--nemesis-interval %v: expected 0.01 to 3600 seconds", &f.nemesisInterval)
	case !(f.rate == 0 || f.rate >= 0.1 && f.rate*limit.Seconds() <= 200_000):
		return cli.UsageError("", "--rate %v: expected 0, or from 0.1 up to 200000 requests within --time-limit", f.rate)
	case slices.ContainsFunc(f.nodes, func(name string) bool { return strings.Trim(name, "0123456789") == "" }):
		return cli.UsageError("--node-count takes a number", "--nodes %s: expected names, such as n1,n2", strings.Join(f.nodes, ","))
	case f.clientCount() < 1 || f.clientCount() > 2000:
		return cli.UsageError("", "--concurrency %s: expected 1 to 2000 clients, as a number such as 10 or a multiple of the nodes such as 2n", f.concurrency)
	case f.availability != "" && !isFraction:
		return cli.UsageError("", "--availability %s: expected total, or a number from 0 to 1", f.availability)
	case len(f.consistencyModels) == 0:
		return cli.UsageError("", "--consistency-models is empty")
	}
	return nil
}

// validateCombination returns a usage error for a flag that would have no effect.
func (f *programFlags) validateCombination(cmd *cobra.Command) error {
	w, given := workloads.ByName(f.workload), cmd.Flags().Changed
	for _, name := range []string{"consistency-models", "max-txn-length", "max-writes-per-key"} {
		if given(name) && w.Model == nil {
			return cli.UsageError("leave it out", "--%s applies to txn-list-append and txn-rw-register, not to %s", name, w.Name)
		}
	}
	switch {
	case given("key-count") && w.Model == nil && w.Name != workloads.Registers && w.Name != "kafka":
		return cli.UsageError("leave it out", "--key-count: the workload %s has no keys", w.Name)
	case given("refine"):
		return cli.UsageError("leave it out", "--refine compares Zab with its specification, and does not apply to --bin")
	case given("nodes") && given("node-count"):
		return cli.UsageError("leave one out", "--nodes cannot be combined with --node-count")
	case given("topology") && w.Name != workloads.Broadcast:
		return cli.UsageError("leave it out", "--topology applies to broadcast, not to %s", w.Name)
	case given("latency-dist") && f.latencyDist != "constant" && f.latency == 0:
		return cli.UsageError("add --latency", "--latency-dist %s needs a mean latency", f.latencyDist)
	case given("nemesis-interval") && !f.hasOnlyPartitions():
		return cli.UsageError("for other faults, use --set swarm.every=10s", "--nemesis-interval needs --nemesis partition")
	case slices.Contains(f.nemesis, "disk") && !f.disk:
		return cli.UsageError("add --disk", "--nemesis disk: the program has no disk")
	}
	return nil
}

// remarks returns a sentence for each flag that has little or no effect on a single node. Maelstrom
// accepts these flags, so they are not refused.
func (f *programFlags) remarks(cmd *cobra.Command) (remarks []string) {
	if f.bin == "" || len(f.nodeNames()) > 1 {
		return nil
	}
	for _, kind := range f.faultKinds() {
		if cmd.Flags().Changed("nemesis") && (kind == "partition" || kind == "links") {
			remarks = append(remarks, "--nemesis "+kind+" has no effect on a single node, because it never affects clients or services")
		}
	}
	if f.latency > 0 {
		remarks = append(remarks, "with a single node, --latency delays only messages to and from services such as lin-kv")
	}
	if cmd.Flags().Changed("topology") {
		remarks = append(remarks, "--topology has no effect on a single node, which has no neighbours")
	}
	return remarks
}

// remarkOnMissingFaults names the kinds of fault that --nemesis asks for, but that never happened in a
// run that passed. It leaves out those that have a remark because there is only one node.
func (l *lab) remarkOnMissingFaults(f *programFlags, report *runner.Report) {
	if f.bin == "" || len(report.Runs) != 1 || !report.Passed() {
		return
	}
	result := &report.Runs[0]
	missing := slices.DeleteFunc(f.faultKinds(), func(kind string) bool {
		for i, entry := range result.Run.Timeline {
			if string(entry.Action.Kind()) == kind && result.Playback.Firings[i].HasFired {
				return true
			}
		}
		return len(f.nodeNames()) == 1 && (kind == "partition" || kind == "links")
	})
	if len(missing) > 0 {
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

// nodeNames returns the names of the nodes.
func (f *programFlags) nodeNames() []string {
	if len(f.nodes) > 0 {
		return f.nodes
	}
	names := make([]string, f.nodeCount)
	for i := range names {
		names[i] = "n" + strconv.Itoa(i)
	}
	return names
}

// clientCount returns the number of clients that --concurrency asks for, or 0 if it is malformed.
func (f *programFlags) clientCount() int {
	digits, isPerNode := strings.CutSuffix(f.concurrency, "n")
	count, _ := strconv.ParseUint(digits, 10, 16)
	if isPerNode {
		return int(count) * len(f.nodeNames())
	}
	return int(count)
}

// okFraction returns the fraction that --availability asks for, and whether it is valid.
func (f *programFlags) okFraction() (float64, bool) {
	if f.availability == "total" {
		return 1, true
	}
	fraction, err := strconv.ParseFloat(f.availability, 64)
	return fraction, err == nil && fraction >= 0 && fraction <= 1
}

// faultKinds returns the kinds of fault that --nemesis asks for, sorted and without repetitions.
func (f *programFlags) faultKinds() []string {
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(f.nemesis))), func(kind string) bool { return kind == noFaults })
}

// hasOnlyPartitions reports whether --nemesis asks for Maelstrom's own nemesis.
func (f *programFlags) hasOnlyPartitions() bool {
	return slices.Equal(f.faultKinds(), []string{string(sim.FaultPartition)})
}

// scenarioYAML generates a scenario file from the flags of cmd, for testing the program that --bin
// names.
func (f *programFlags) scenarioYAML(cmd *cobra.Command) string {
	w, names, limit := workloads.ByName(f.workload), f.nodeNames(), time.Duration(f.timeLimit)
	timeout, mix := 5*time.Second, "read: 1, write: 1"
	if w.Name == workloads.Registers {
		timeout, mix = max(time.Second, 10*time.Duration(f.latency)*time.Millisecond), "read: 2, write: 1, cas: 1"
	}
	until := limit + timeout + time.Second // The last request may take its whole timeout.
	if w.FinalRequests != nil {
		program := spec.Program{TimeLimit: limit}
		until = limit + 11*time.Second + program.FinalRequestLead() // The nodes get 10 s to converge, as in Maelstrom.
	}
	var b strings.Builder
	fmt.Fprintf(&b, "name: %s\ntitle: %q\n", w.Name, filepath.Base(f.bin)+" on "+cli.Plural(len(names), "node"))
	fmt.Fprintf(&b, "protocol: {program: %q, workload: %s, topology: %s, time-limit: %v, max-txn-length: %d, max-writes-per-key: %d, disk: %t, streams: %t, log: %t}\n",
		f.bin, w.Name, f.topology, limit, f.maxTxnLength, f.maxWritesPerKey, f.disk, f.streams, cmd.Name() == "step")
	fmt.Fprintf(&b, "cluster: {nodes: %s}\nlinks: {delay: %s}\n", maelstrom.MustMarshal(names), f.delayYAML())
	fmt.Fprintf(&b, "clients: [{count: %d, timeout: %v}]\nuntil: %v\n", f.clientCount(), timeout, until)
	if f.rate == 0 {
		b.WriteString("workload: {script: []}\n")
	} else {
		interval := time.Duration(float64(f.clientCount()) * float64(time.Second) / f.rate)
		fmt.Fprintf(&b, "workload: {random: {rate: 1/%v, until: %v, keys: %d, mix: {%s}}}\n", interval, limit, f.keyCount, mix)
	}
	if kinds := f.faultKinds(); f.hasOnlyPartitions() {
		fmt.Fprintf(&b, "swarm: {faults: [partition], from: 0s, until: %v, interval: %v, fixed-timing: true}\n", limit, time.Duration(f.nemesisInterval))
	} else if len(kinds) > 0 {
		down := max(1, (len(names)-1)/2) // One or two nodes have no minority, but must have crashes and pauses too.
		fmt.Fprintf(&b, "swarm: {faults: [%s], from: %v, until: %v, down: %d, fixed-timing: %t}\n",
			strings.Join(kinds, ", "), min(time.Second, limit/2), limit, down, f.latency > 0)
	}
	if expected := f.expectations(); len(expected) > 0 {
		fmt.Fprintf(&b, "expect: {all: {%s}}\n", strings.Join(expected, ", "))
	}
	return b.String()
}

// delayYAML returns the distribution of the delay between nodes, as a scenario writes it.
func (f *programFlags) delayYAML() string {
	mean := max(minLatency, time.Duration(f.latency)*time.Millisecond)
	if f.latencyDist == "uniform" {
		return fmt.Sprintf("{uniform: [0s, %v]}", 2*mean)
	}
	return fmt.Sprintf("{%s: %v}", f.latencyDist, mean)
}

// expectations returns the entries of the scenario's section `expect.all`.
func (f *programFlags) expectations() (entries []string) {
	if strictest := property.StrictestIsolation(); !slices.Equal(f.consistencyModels, []string{strictest}) {
		for _, level := range levelNames() {
			if slices.Contains(f.consistencyModels, level) {
				entries = append(entries, level+": holds")
			} else if level == strictest {
				entries = append(entries, level+": any")
			}
		}
	}
	if fraction, isGiven := f.okFraction(); isGiven {
		entries = append(entries, fmt.Sprintf(`stats: {ok-fraction: ">= %.4f%%"}`, 100*fraction))
	}
	return entries
}

// openPrograms loads the external programs that a scenario runs as its nodes, and says so if one is a
// native executable, whose runs cannot be repeated. Because this permits the programs to run, call
// it only for a scenario that the user chose, never for one read from a trace.
func (l *lab) openPrograms(scenario *spec.Scenario) error {
	for i := range scenario.Runs {
		p := scenario.Runs[i].Program
		if p == nil {
			continue
		}
		native, err := l.programs.Admit(p.Path)
		if err != nil {
			return err
		}
		if native && (p.Disk || p.Streams) {
			return cli.UsageError("build it for WASI", "%s is not WebAssembly, so it cannot have a simulated disk or streams", p.Path)
		}
		if native && changesClocks(&scenario.Runs[i]) {
			return cli.UsageError("build it for WASI, or leave out the clock faults", "%s is not WebAssembly, so it reads the real clock, which cannot be changed", p.Path)
		}
		if native && !l.hasNativeProgram {
			l.hasNativeProgram = true
			l.Hint("note: %s runs in real time, so a seed does not repeat its run; see `quorumlab help test`", p.Path)
		}
	}
	return nil
}

// changesClocks reports whether a node's clock may be wrong in a run.
func changesClocks(run *spec.Run) bool {
	return len(run.Cluster.Clocks) > 0 || slices.Contains(run.Swarm.Faults, sim.FaultClock) ||
		slices.ContainsFunc(run.Timeline, func(e spec.Entry) bool { return e.Action.Kind() == sim.FaultClock })
}

// newHost returns the runtime that executes external programs as nodes. It caches compiled
// WebAssembly in the user's cache folder.
func newHost() *wasi.Host {
	builtins := []external.Builtin{realserver.Builtin()}
	folder, err := os.UserCacheDir()
	if err != nil {
		return &wasi.Host{Builtins: builtins}
	}
	return &wasi.Host{Builtins: builtins, Cache: filepath.Join(folder, cli.ProgramName, "programs")}
}

// testHelp is the help text of the command `test`.
const testHelp = "Test takes the command line of `maelstrom test` (github.com/jepsen-io/maelstrom), and runs your\n" +
	"program as the nodes. It speaks JSON messages on standard input and output. The workloads are\n" +
	"echo, unique-ids, broadcast, g-set, g-counter, pn-counter, lin-kv, txn-list-append,\n" +
	"txn-rw-register and kafka; the services lin-kv, seq-kv, lww-kv and lin-tso are always there.\n" +
	"The commands run, step and sweep take the same flags.\n\n" +
	"Any program or script runs as it is, in real time. Such a run cannot be replayed or shrunk.\n" + wasiBuildHelp + "\n\n" +
	"The verdict comes first, and then the messages per operation and the stable latencies. To require\n" +
	"them, set msgs-per-op, median-latency, p95-latency, p99-latency or max-latency as in the second\n" +
	"example. Each node's standard error is kept in runs/WORKLOAD/node-logs, and step shows it.\n" +
	"runs/WORKLOAD/messages.log says when each message was sent, received or dropped.\n" +
	"--history writes the operations in Jepsen's form, and in EDN if the file's name ends in .edn;\n" +
	"those of lin-kv are always JSON.\n\n" +
	"--nemesis has more kinds of fault than Maelstrom's partition. A crash loses all of a program's\n" +
	"state, unless --disk gives it the folder /data. A power failure then loses, tears or reorders\n" +
	"what it has not synced. --streams gives it connections like TCP's; in Go, use the package\n" +
	"quorumlab/network/wasi/wasinet. Both need WASI.\n\n"

// newTest returns the command `test`, which takes the command line of `maelstrom test`.
func newTest(l *lab) *cobra.Command {
	var flags runFlags
	var testCount int
	cmd := &cobra.Command{
		Use:   "test -w WORKLOAD --bin PROGRAM",
		Short: "Test your own program, with Maelstrom's command line",
		Long:  testHelp + cli.ExitCodesHelp,
		Example: "  quorumlab test -w echo --bin node.wasm --node-count 1 --time-limit 10\n" +
			"  quorumlab test -w broadcast --bin node.wasm --node-count 25 --time-limit 20 --rate 100 --latency 100 \\\n" +
			"    --set 'expect.all.stats={msgs-per-op: \"< 30\", median-latency: \"< 400ms\", max-latency: \"< 600ms\"}'",
		Args: func(cmd *cobra.Command, args []string) error {
			args, err := l.parseTypographicFlags(cmd, args)
			if err != nil {
				return err
			}
			return flags.program.validateArgs(func(*cobra.Command, []string) error {
				return cli.UsageError(cli.HelpHint(cmd), "%s needs --bin", cmd.CommandPath())
			})(cmd, args)
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			for range testCount {
				if err := l.run(cmd.Context(), "", flags); err != nil {
					return err
				}
				flags.seed++
			}
			return nil
		},
	}
	flags.registerAll(l, cmd)
	cmd.Flags().Lookup("refine").Hidden = true // It is refused with --bin.
	cli.CountFlag(cmd, &testCount, "test-count", 1, 1, math.MaxInt, "how many seeds to test in a row, unless one fails")
	return l.WithJSONFlag(cmd)
}

// maxListedEvents is the number of faults and other events that the report on a test lists without
// --verbose.
const maxListedEvents = 6

// printRunOrTest prints the report on a scenario. If --bin has generated the scenario, the verdict
// comes first, and is followed by the measurements and a summary of the events.
func (l *lab) printRunOrTest(scenario *spec.Scenario, report *runner.Report, logs *nodeLogs) {
	if logs.folder == "" || len(report.Runs) != 1 {
		l.printReport(scenario, report)
		return
	}
	result := &report.Runs[0]
	verdicts := slices.DeleteFunc(slices.Clone(result.Verdicts), func(v verdict.Verdict) bool { return v.Expected == expect.Any && !l.Verbose })
	l.printOutcome(verdicts)
	for _, isExpected := range []bool{false, true} {
		for _, v := range verdicts {
			if v.AsExpected == isExpected {
				l.printVerdict(v)
			}
		}
	}
	l.printUnchecked(result.Unchecked, false)
	fmt.Fprintf(l.Out, "\n%s\n", l.title(scenario.Name, scenario.Title))
	for _, line := range result.Stats.Describe() {
		l.printParagraph(line)
	}
	l.printParagraph(i18n.New("stats.node-logs", "Folder", logs.folder, "Messages", logs.messageFile()))
	if l.Verbose {
		l.printEvents(result.Events, result)
		return
	}
	events := mainEvents(result.Events, nil)
	l.printEvents(events[:min(len(events), maxListedEvents)], &runner.Result{})
	if len(events) > maxListedEvents {
		l.printParagraph(i18n.New("stats.more-events", "Count", len(events)-maxListedEvents))
	}
}

// messageLogBytesMax limits the size of the file messages.log.
const messageLogBytesMax = 32 << 20

// nodeLogs receives the standard error and the messages of the nodes of an external program.
type nodeLogs struct {
	// folder holds the file NODE.log for each node. It is "" if no files are written.
	folder string
	files  []*os.File
	// buffers holds the writer of each of the files.
	buffers []*bufio.Writer
	// writers holds the writer of each node's file, by the name of the node.
	writers map[string]*bufio.Writer
	// messages is nil if no files are written.
	messages *maelstrom.Log
	// echo gets the lines that echoFlags asks for.
	echo io.Writer
	echoFlags
}

// echoFlags holds Maelstrom's flags that print a program's logs while it runs.
type echoFlags struct {
	// logStderr asks for the standard error of the nodes.
	logStderr bool
	// logNetSend and logNetRecv ask for each message when it is sent and when it is received.
	logNetSend, logNetRecv bool
}

// openNodeLogs creates the log files if --bin names a program, and removes those of an earlier test.
// saveFolder is where --save puts the run's files.
func (l *lab) openNodeLogs(scenario *spec.Scenario, flags *runFlags, saveFolder string) (*nodeLogs, error) {
	logs := &nodeLogs{writers: map[string]*bufio.Writer{}, echo: l.Err, echoFlags: flags.echoFlags}
	hasProgram := slices.ContainsFunc(scenario.Runs, func(r spec.Run) bool { return r.Program != nil })
	for _, name := range []string{"log-stderr", "log-net-send", "log-net-recv"} {
		if !hasProgram && l.Command.Flags().Changed(name) {
			return nil, cli.UsageError("", "--%s needs nodes that are a program", name)
		}
	}
	if flags.program.bin == "" {
		return logs, nil
	}
	if logs.folder = filepath.Join(filepath.Dir(saveFolder), "node-logs"); flags.save {
		logs.folder = filepath.Join(saveFolder, "node-logs")
	}
	if err := os.MkdirAll(logs.folder, 0o777); err != nil {
		return nil, cli.FileError(logs.folder, err)
	}
	earlier, _ := filepath.Glob(filepath.Join(logs.folder, "*.log")) // The pattern is valid.
	for _, name := range earlier {
		os.Remove(name) // If this fails for a node of this test, Create reports the error.
	}
	for _, node := range scenario.Runs[0].Cluster.Names() {
		w, err := logs.create(filepath.Join(logs.folder, node+".log"))
		if err != nil {
			return nil, err
		}
		logs.writers[node] = w
	}
	w, err := logs.create(logs.messageFile())
	if err != nil {
		return nil, err
	}
	logs.messages = &maelstrom.Log{Out: w, BytesMax: messageLogBytesMax}
	return logs, nil
}

// messageFile returns the name of the log of messages.
func (logs *nodeLogs) messageFile() string {
	return filepath.Join(filepath.Dir(logs.folder), "messages.log")
}

// create creates a log file. If that fails, it closes the others.
func (logs *nodeLogs) create(name string) (*bufio.Writer, error) {
	file, err := os.Create(name)
	if err != nil {
		return nil, cmp.Or(cli.FileError(name, err), logs.close())
	}
	w := bufio.NewWriterSize(file, 64<<10)
	logs.files, logs.buffers = append(logs.files, file), append(logs.buffers, w)
	return w, nil
}

// writeMessage records that a message was sent, received or dropped.
func (logs *nodeLogs) writeMessage(e *maelstrom.Event) {
	if logs.messages != nil {
		logs.messages.Add(e)
	}
	if logs.logNetSend && e.Kind == maelstrom.Sent || logs.logNetRecv && e.Kind == maelstrom.Received {
		fmt.Fprint(logs.echo, e.Line(math.MaxInt))
	}
}

// write records text that a node has written on standard error.
func (logs *nodeLogs) write(node, text string) {
	if w := logs.writers[node]; w != nil {
		w.WriteString(text) // The writer keeps an error for close.
	}
	if logs.logStderr {
		for line := range strings.Lines(text) {
			fmt.Fprintf(logs.echo, "%s: %s\n", node, strings.TrimSuffix(line, "\n"))
		}
	}
}

// close completes the files, and returns the first error in writing them.
func (logs *nodeLogs) close() (err error) {
	for _, w := range logs.buffers {
		err = cmp.Or(err, w.Flush())
	}
	for _, file := range logs.files {
		err = cmp.Or(err, file.Close())
	}
	return cli.FileError(logs.folder, err)
}
