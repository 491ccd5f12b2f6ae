package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/tcp/cluster"
	"quorumlab/network/tcp/load"
	"quorumlab/network/tcp/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// benchKVFlags are the flags of `bench kv`.
type benchKVFlags struct {
	dir              string
	servers          []string
	clients, ahead   int
	keys             int
	bytes, reads     int
	rate             float64
	requests         uint64
	duration, warmup time.Duration
	json             bool
}

// kvReport is the JSON form of `bench kv --json`.
type kvReport struct {
	benchedOn
	Servers int `json:"servers"`
	Clients int `json:"clients"`
	// Ahead is how many requests of each client are under way at once.
	Ahead int     `json:"ahead"`
	Keys  int     `json:"keys"`
	Bytes int     `json:"value_bytes"`
	Reads int     `json:"reads_percent"`
	Runs  []kvRun `json:"runs"`
}

// kvRun is the result of one way of applying the load. Times are in milliseconds.
type kvRun struct {
	Loop string `json:"loop"` // closed or open
	// Rate is how many requests a second were due in an open loop.
	Rate    float64 `json:"rate,omitempty"`
	Seconds float64 `json:"seconds"`
	Done    uint64  `json:"done"`
	Failed  uint64  `json:"failed"`
	// Late is how many were due and not sent when the time was up.
	Late      uint64  `json:"late"`
	PerSecond float64 `json:"per_second"`
	// WritesPerSecond is the part of it that is writes.
	WritesPerSecond float64 `json:"writes_per_second"`
	P50             float64 `json:"p50_ms"`
	P90             float64 `json:"p90_ms"`
	P99             float64 `json:"p99_ms"`
	P999            float64 `json:"p999_ms"`
	Max             float64 `json:"max_ms"`
	// ProcessorNodes and ProcessorLoad are the processor time per request, in microseconds,
	// used by all nodes on this machine and by this program; 0 if unknown.
	ProcessorNodes float64 `json:"nodes_processor_us"`
	ProcessorLoad  float64 `json:"load_processor_us"`
	// Resident is the largest resident memory of a node afterwards, in bytes; 0 if
	// it is not known.
	Resident int64 `json:"resident_bytes_most"`
}

// newBenchKV makes `bench kv`: the speed of a real cluster.
func newBenchKV(l *lab) *cobra.Command {
	var flags benchKVFlags
	cmd := &cobra.Command{
		Use:   "kv",
		Short: "Measure a real cluster: durable writes per second, and latency",
		Long: "Bench kv puts load on a running cluster, or on any servers that speak ZooKeeper's protocol. Each\n" +
			"client has its own session. Without --rate it is a closed loop: each client asks, waits and asks\n" +
			"again, which finds the maximum throughput. With --rate it is an open loop: requests are due at that\n" +
			"rate whether or not earlier ones have been answered, and latency counts from the time a request was\n" +
			"due. So if the cluster stalls for a second, the percentiles show it. A request whose connection\n" +
			"breaks is repeated at the next server, so the longest latency shows a fail-over. A write is answered\n" +
			"once it is on the disks of a majority. The keys are written below /bench, and stay there.",
		Example: "  quorumlab cluster up --dir /tmp/q\n  quorumlab bench kv --clients 64\n  quorumlab bench kv --rate 1000 --json\n" +
			"  quorumlab bench kv --servers 10.0.0.1:2181,10.0.0.2:2181",
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := flags.check(); err != nil {
				return err
			}
			return l.benchKV(cmd.Context(), &flags)
		},
	}
	f := cmd.Flags()
	dirFlag(cmd, &flags.dir)
	f.StringSliceVar(&flags.servers, "servers", nil, "`addresses` of servers, host:port,…")
	countFlag(cmd, &flags.clients, "clients", 64, 1, 10_000, "number of sessions")
	countFlag(cmd, &flags.ahead, "ahead", 1, 1, 1000, "requests that each session may have in progress at once")
	f.Float64Var(&flags.rate, "rate", 0, "open loop: requests due per second")
	countFlag(cmd, &flags.keys, "keys", 640, 1, math.MaxInt, "how many `keys` are used")
	countFlag(cmd, &flags.bytes, "bytes", 100, 0, valueMost-4096, "size of a value in `bytes`")
	countFlag(cmd, &flags.reads, "reads", 0, 0, 100, "`percent` of requests that are reads")
	f.Uint64Var(&flags.requests, "requests", 0, "end after so many requests; 0: when the time is up")
	f.DurationVar(&flags.warmup, "warmup", 3*time.Second, "how long to run before measuring")
	f.DurationVar(&flags.duration, "duration", 10*time.Second, "how long to measure")
	f.BoolVar(&flags.json, "json", false, "print one JSON object")
	return cmd
}

func (f *benchKVFlags) check() error {
	switch {
	case f.rate < 0:
		return usage("", "--rate %v: expected a number that is not negative", f.rate)
	case f.duration <= 0 || f.warmup < 0:
		return usage("", "--duration %v, --warmup %v: expected times that are not negative", f.duration, f.warmup)
	}
	return nil
}

func (l *lab) benchKV(ctx context.Context, flags *benchKVFlags) error {
	servers, err := serversOf(ctx, flags.servers, flags.dir)
	if err != nil {
		return err
	}
	var processes []int
	if len(flags.servers) == 0 {
		if c, err := locate(flags.dir); err == nil {
			processes = nodeProcesses(ctx, c.dir)
		}
	}
	run, err := measureKV(ctx, servers, processes, flags)
	if err != nil {
		return err
	}
	report := kvReport{
		benchedOn: thisMachine(), Servers: len(servers), Clients: flags.clients, Ahead: flags.ahead, Keys: flags.keys, Bytes: flags.bytes, Reads: flags.reads,
		Runs: []kvRun{*run},
	}
	l.show(flags.json, report, func() { l.printKV(&report) })
	return ctx.Err()
}

// measureKV puts the load on.
func measureKV(ctx context.Context, servers []string, processes []int, flags *benchKVFlags) (*kvRun, error) {
	if err := notZooKeeper(ctx, servers); err != nil {
		return nil, err
	}
	calling, end := context.WithCancel(ctx)
	defer end()
	callers, errs := make([]*zookeeper.Caller, flags.clients), make([]error, flags.clients)
	var all sync.WaitGroup
	for i := range callers {
		callers[i] = zookeeper.NewCaller(calling, servers, i)
		all.Go(func() {
			_, errs[i] = callers[i].Do(tree.Operation{Op: tree.Create, Path: benchBelow, ACL: tree.Open()})
		})
	}
	all.Wait()
	if err := cmp.Or(errs...); err != nil {
		return nil, unanswered(servers, err)
	}
	defer time.AfterFunc(flags.warmup+flags.duration, end).Stop()
	b := &keyBench{value: strings.Repeat("x", flags.bytes), made: make([]atomic.Bool, flags.keys)}
	result := load.Run(ctx, load.Options{
		Clients: flags.clients * flags.ahead, Rate: flags.rate, Warmup: flags.warmup, Duration: flags.duration, Requests: flags.requests, Processes: processes,
		Do: func(_ context.Context, client int, n uint64) error {
			return b.ask(callers[client%flags.clients], int(n%uint64(flags.keys)), n*61%100 < uint64(flags.reads))
		},
	})
	if result.Done == 0 {
		if why := errors.Join(result.FirstError, ctx.Err()); why != nil {
			return nil, failure(fmt.Errorf("nothing was answered: %w", why))
		}
		return nil, failure(fmt.Errorf("nothing was answered in %v\n  hint: measure for longer; quorumlab cluster status shows whether there is a leader", flags.duration))
	}
	return newKVRun(result, flags), nil
}

// benchBelow is the parent key of all the keys.
const benchBelow = "/bench"

// keyBench is what clients ask.
type keyBench struct {
	value string
	made  []atomic.Bool // the keys that are there
}

// ask reads or writes a key. The first write creates it.
func (b *keyBench) ask(caller *zookeeper.Caller, number int, reads bool) error {
	o := tree.Operation{Op: tree.SetData, Path: benchBelow + "/" + strconv.Itoa(number), Data: b.value, Version: -1}
	if !b.made[number].Load() {
		o.Op, o.ACL = tree.Create, tree.Open()
	} else if reads {
		o.Op = tree.GetData
	}
	result, err := caller.Do(o)
	switch {
	case err != nil:
		return err
	case result.Code == tree.NodeExists:
		b.made[number].Store(true)
		return b.ask(caller, number, reads)
	case result.Code != tree.OK:
		return fmt.Errorf("%s: ZooKeeper's error %d", o.Path, result.Code)
	case o.Op == tree.Create:
		b.made[number].Store(true)
	}
	return nil
}

func newKVRun(r *load.Result, flags *benchKVFlags) *kvRun {
	milliseconds := func(percent float64) float64 { return float64(r.Percentile(percent)) / float64(time.Millisecond) }
	microseconds := func(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }
	run := &kvRun{
		Loop: "closed", Rate: flags.rate, Seconds: r.Elapsed.Seconds(), Done: r.Done, Failed: r.Failed, Late: r.Late,
		PerSecond: r.PerSecond(), P50: milliseconds(50), P90: milliseconds(90), P99: milliseconds(99), P999: milliseconds(99.9), Max: milliseconds(100),
		ProcessorNodes: microseconds(r.Each(r.Service)), ProcessorLoad: microseconds(r.Each(r.Own)), Resident: r.Resident,
	}
	if flags.rate > 0 {
		run.Loop = "open"
	}
	run.WritesPerSecond = run.PerSecond * float64(100-flags.reads) / 100
	return run
}

// nodeProcesses returns the processes of the nodes that this machine's supervisor
// runs.
func nodeProcesses(ctx context.Context, dir string) []int {
	report, err := cluster.Send(ctx, dir, cluster.Order{})
	if err != nil {
		return nil
	}
	var pids []int
	for _, node := range report.Nodes {
		pids = append(pids, node.PID)
	}
	return pids
}

func (l *lab) printKV(report *kvReport) {
	fmt.Fprintf(l.out, "%d servers, %d clients with %d requests in progress each, %d keys, values of %d bytes, %d%% reads\n", report.Servers, report.Clients,
		report.Ahead, report.Keys, report.Bytes, report.Reads)
	run := &report.Runs[0]
	loop := "closed loop"
	if run.Rate > 0 {
		loop = fmt.Sprintf("open loop at %.0f/s", run.Rate)
	}
	fmt.Fprintf(l.out, "%s: %.0f requests/s, %.0f durable writes/s, for %.1f s; %d failed, %d late\n", loop, run.PerSecond,
		run.WritesPerSecond, run.Seconds, run.Failed, run.Late)
	fmt.Fprintf(l.out, "latency in ms: p50 %.2f, p90 %.2f, p99 %.2f, p99.9 %.2f, max %.2f\n", run.P50, run.P90, run.P99, run.P999, run.Max)
	if run.ProcessorNodes > 0 {
		fmt.Fprintf(l.out, "processor time per request in µs: %.0f in all nodes, %.0f here\n", run.ProcessorNodes, run.ProcessorLoad)
	}
	if run.Resident > 0 {
		fmt.Fprintf(l.out, "resident memory of the largest node: %.1f MB\n", float64(run.Resident)/1e6)
	}
}
