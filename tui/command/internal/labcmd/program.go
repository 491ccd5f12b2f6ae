package labcmd

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/history/workloads"
	"quorumlab/checker/property"
	"quorumlab/network/wasi"
	"quorumlab/scenarios/spec"
	"quorumlab/tui/command/internal/cli"
)

// programHelp is the help text for the flag --node, with which the simulated nodes are the user's
// own program.
const programHelp = "With --node the nodes are your own program, in any language. It speaks the protocol of\n" +
	"Maelstrom (github.com/jepsen-io/maelstrom): JSON messages on standard input and output. The\n" +
	"workloads are echo, unique-ids, broadcast, g-set, g-counter, pn-counter, lin-kv,\n" +
	"txn-list-append, txn-rw-register and kafka; the services lin-kv, seq-kv, lww-kv and lin-tso\n" +
	"are always there. Compiled to WASI (GOOS=wasip1 GOARCH=wasm go build; cargo build --target\n" +
	"wasm32-wasip1, which has no threads) it runs in virtual time and is deterministic, so sweep,\n" +
	"step, replay and shrink work as for any protocol. Any other executable runs in real time,\n" +
	"and its runs cannot be repeated.\n\n" +
	"A crash loses all of a program's state, unless --disk gives it the folder /data. A power\n" +
	"failure then loses, tears or reorders what it has not synced. --streams gives it connections\n" +
	"like TCP's; in Go, use the package quorumlab/network/wasi/wasinet. Both need WASI.\n\n" +
	"In a scenario, write `protocol: {program: node.wasm, workload: broadcast}`. The script may\n" +
	"then have any request, such as `{at: 1s, client: c1, request: {type: broadcast, message: 7}}`.\n" +
	"--set protocol.log=true shows the program's standard error in step and in traces.\n\n"

// programFlags holds the flag --node, which names an external program to run as the nodes, and the
// flags for that test's workload, cluster size and faults. They resemble Maelstrom's options, and
// take the place of a scenario file.
type programFlags struct {
	node, workload, consistency string
	nodes, rate                 int
	limit                       time.Duration
	faults                      []string
	disk, streams               bool
}

// programFlagNames lists the flags that describe a test whose nodes are an external program.
var programFlagNames = []string{"node", "workload", "nodes", "rate", "time-limit", "faults", "consistency", "disk", "streams"}

// noFaults is the value of --faults that injects no faults.
const noFaults = "none"

// faultNames returns the values that --faults accepts.
func faultNames() []string {
	return []string{noFaults, "partition", "links", "pause", "slow", "clock", "crash", "disk"}
}

// register adds to cmd the flags for testing a user's own implementation of a node. --node names
// the program to run, and the other flags set the workload, the cluster's size and the faults.
// defaultFaults is the default value of --faults.
func (f *programFlags) register(cmd *cobra.Command, defaultFaults string) {
	set := cmd.Flags()
	set.StringVar(&f.node, "node", "", "run a `program` that speaks Maelstrom's protocol, in place of a scenario; see \"help run\"")
	set.StringVar(&f.workload, "workload", workloads.Registers, "with --node: the `name` of the workload")
	cli.CountFlag(cmd, &f.nodes, "nodes", 3, 1, 99, "with --node: how many nodes there are, named n0, n1, …")
	cli.CountFlag(cmd, &f.rate, "rate", 50, 1, math.MaxInt, "with --node: requests per second, of all clients together; about half are reads")
	set.DurationVar(&f.limit, "time-limit", 10*time.Second, "with --node: how long requests and faults go on")
	set.StringSliceVar(&f.faults, "faults", []string{defaultFaults}, "with --node: the `kinds` of random fault: "+strings.Join(faultNames(), ", "))
	set.StringVar(&f.consistency, "consistency", property.StrictestIsolation(), "with --node: the isolation `level` that transactions must satisfy")
	set.BoolVar(&f.disk, "disk", false, "with --node: give each node the folder /data on a simulated disk")
	set.BoolVar(&f.streams, "streams", false, "with --node: let the nodes open connections to each other")
	cli.RestrictFlag(cmd, "workload", "workload", workloads.Names)
	cli.RestrictFlag(cmd, "faults", "kind", faultNames)
	cli.RestrictFlag(cmd, "consistency", "isolation level", levelNames)
}

// validateArgs returns a validator for a command's arguments. If --node names an external program
// to run as the nodes, the validator allows no arguments, and checks --time-limit and --rate.
// Otherwise it rejects the flags that need --node, and calls withoutNode.
func (f *programFlags) validateArgs(withoutNode cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case f.node == "":
			return cmp.Or(cli.RequireFlag(cmd, "node", programFlagNames...), withoutNode(cmd, args))
		case len(args) > 0:
			return cli.UsageError("a scenario names its program as `protocol: {program: node.wasm}`, and --set protocol.program=FILE replaces it",
				"--node takes the place of a scenario, but found %q", args[0])
		case slices.Contains(f.faults, "disk") && !f.disk:
			return cli.UsageError("add --disk", "--faults disk: the program has no disk")
		case f.limit < 2*time.Second || f.limit > time.Hour:
			return cli.UsageError("", "--time-limit %v: expected a time from 2s to 1h", f.limit)
		case float64(f.rate)*f.limit.Seconds() > 200_000:
			return cli.UsageError("", "--rate %d: expected at most 200000 requests within --time-limit", f.rate)
		}
		return nil
	}
}

// scenarioYAML generates a scenario file from the flags, for testing the external program that
// --node names. The nodes are named as in Jepsen's Maelstrom, and each has two clients.
func (f *programFlags) scenarioYAML() string {
	names := make([]string, f.nodes)
	for i := range names {
		names[i] = "n" + strconv.Itoa(i)
	}
	w := workloads.ByName(f.workload)
	clients, timeout, mix, until := 2*f.nodes, "5s", "read: 1, write: 1", f.limit+2*time.Second
	if w.Name == workloads.Registers {
		timeout, mix = "1s", "read: 2, write: 1, cas: 1"
	}
	if w.FinalRequests != nil {
		until += 10 * time.Second
	}
	devices := ""
	if f.disk {
		devices += ", disk: true"
	}
	if f.streams {
		devices += ", streams: true"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "name: %s\ntitle: %q\n", w.Name, filepath.Base(f.node)+" on "+cli.Plural(f.nodes, "node"))
	fmt.Fprintf(&b, "protocol: {program: %q, workload: %s%s}\ncluster: {nodes: [%s]}\n", f.node, w.Name, devices, strings.Join(names, ", "))
	fmt.Fprintf(&b, "clients: [{count: %d, timeout: %s}]\nuntil: %v\n", clients, timeout, until)
	fmt.Fprintf(&b, "workload: {random: {rate: %d/%ds, until: %v, mix: {%s}}}\n", f.rate, clients, f.limit, mix)
	if kinds := slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(f.faults))), func(kind string) bool { return kind == noFaults }); len(kinds) > 0 {
		fmt.Fprintf(&b, "swarm: {faults: [%s], until: %v}\n", strings.Join(kinds, ", "), f.limit)
	}
	if w.Model != nil && f.consistency != property.StrictestIsolation() {
		fmt.Fprintf(&b, "expect: {all: {%s: holds, %s: any}}\n", f.consistency, property.StrictestIsolation())
	}
	return b.String()
}

// openPrograms loads the external programs that a scenario runs as its nodes, and warns if one is a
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
		if native && !l.hasNativeProgram {
			l.hasNativeProgram = true
			l.Hint("warning: %s is not WebAssembly. It runs as a process, in real time, and is not deterministic:\n"+
				"the same seed gives another run, and its traces cannot be replayed or shrunk", p.Path)
		}
	}
	return nil
}

// newHost returns the runtime that executes external programs as nodes. It caches compiled
// WebAssembly in the user's cache folder.
func newHost() *wasi.Host {
	folder, err := os.UserCacheDir()
	if err != nil {
		return &wasi.Host{}
	}
	return &wasi.Host{Cache: filepath.Join(folder, cli.ProgramName, "programs")}
}
