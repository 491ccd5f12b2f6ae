package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/cluster/load"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/servercmd"
)

// kvBench holds the settings and the results of one run of `bench kv`, the throughput and latency
// benchmark for a real cluster. The command-line flags are parsed directly into it.
type kvBench struct {
	cluster *servercmd.Client
	load    load.Options
	report  kvReport
}

// kvReport is the JSON that `bench kv --json` prints.
type kvReport struct {
	Schema int `json:"schema"`
	// Go is the version of Go that built this program.
	Go string `json:"go"`
	// System is the operating system and the architecture, as in "linux/amd64".
	System string `json:"system"`
	// Cores is the number of cores that the program may use.
	Cores   int `json:"cores"`
	Servers int `json:"servers"`
	Clients int `json:"clients"`
	// Ahead is how many requests of each client are in flight at once.
	Ahead int `json:"ahead"`
	Keys  int `json:"keys"`
	// Bytes is the size of each value.
	Bytes int `json:"value_bytes"`
	// Reads is the percentage of the requests that are reads.
	Reads int     `json:"reads_percent"`
	Runs  []kvRun `json:"runs"`
}

// kvRun holds the measurements of one run of `bench kv`. Latencies are in milliseconds.
type kvRun struct {
	// Loop is "open" if requests were due at a fixed rate, and "closed" otherwise.
	Loop string `json:"loop"`
	// Rate is how many requests a second were due in an open loop.
	Rate    float64 `json:"rate,omitempty"`
	Seconds float64 `json:"seconds"`
	// Done is the number of requests that succeeded.
	Done   uint64 `json:"done"`
	Failed uint64 `json:"failed"`
	// Late is how many requests were due, but not yet sent, when the time was up.
	Late      uint64  `json:"late"`
	PerSecond float64 `json:"per_second"`
	// WritesPerSecond is PerSecond times the share of requests that are writes.
	WritesPerSecond float64 `json:"writes_per_second"`
	P50             float64 `json:"p50_ms"`
	P90             float64 `json:"p90_ms"`
	P99             float64 `json:"p99_ms"`
	P999            float64 `json:"p999_ms"`
	Max             float64 `json:"max_ms"`
	// NodesCPU is the processor time per request of all nodes on this machine, in microseconds, or
	// 0 if that is unknown.
	NodesCPU float64 `json:"nodes_processor_us"`
	// GeneratorCPU is the processor time per request of this process, in microseconds, or 0 if that
	// is unknown.
	GeneratorCPU float64 `json:"load_processor_us"`
	// Resident is the largest resident memory of a node afterwards, in bytes; 0 if
	// it is not known.
	Resident int64 `json:"max_resident_bytes"`
}

// newBenchKV returns the command `bench kv`, which measures the throughput and latency of a real
// cluster.
func newBenchKV(a *app) *cobra.Command {
	b := kvBench{
		cluster: a.server.NewClient(),
		report:  kvReport{Schema: 1, Go: runtime.Version(), System: runtime.GOOS + "/" + runtime.GOARCH, Cores: runtime.GOMAXPROCS(0)},
	}
	cmd := &cobra.Command{
		Use:   "kv",
		Short: "Measure a real cluster: durable writes per second, and latency",
		Long: "Bench kv puts load on a running cluster, or on any servers that speak ZooKeeper's protocol. Each\n" +
			"client has its own session. Without --rate it is a closed loop: each client sends a request when\n" +
			"its last one was answered, which finds the maximum throughput. With --rate it is an open loop: requests are due at that\n" +
			"rate whether or not earlier ones have been answered, and latency counts from the time a request was\n" +
			"due. So if the cluster stalls for a second, the percentiles show it. A request whose connection\n" +
			"breaks is repeated at the next server, so the longest latency shows a fail-over. A write is answered\n" +
			"once it is on the disks of a majority. The keys are written below /bench, and stay there. A\n" +
			"cluster with another --protocol is reached over HTTP, where a write whose connection breaks counts as failed.",
		Example: "  quorumlab cluster up --dir /tmp/q\n  quorumlab bench kv --clients 64\n  quorumlab bench kv --rate 1000 --json\n" +
			"  quorumlab bench kv --servers 10.0.0.1:2181,10.0.0.2:2181",
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case b.load.Rate < 0:
				return cli.UsageError("", "--rate %v: expected a number that is not negative", b.load.Rate)
			case b.load.Duration <= 0 || b.load.Warmup < 0:
				return cli.UsageError("", "--duration %v, --warmup %v: expected times that are not negative", b.load.Duration, b.load.Warmup)
			}
			if err := b.measure(cmd.Context()); err != nil {
				return err
			}
			a.PrintResult(b.report, func() { a.printBenchReport(&b.report) })
			return cmd.Context().Err()
		},
	}
	f := b.cluster.Register(cmd)
	cli.CountFlag(cmd, &b.report.Clients, "clients", 64, 1, 10_000, "number of sessions")
	cli.CountFlag(cmd, &b.report.Ahead, "ahead", 1, 1, 1000, "requests that each session may have in progress at once")
	f.Float64Var(&b.load.Rate, "rate", 0, "open loop: requests due per second")
	cli.CountFlag(cmd, &b.report.Keys, "keys", 640, 1, math.MaxInt, "how many `keys` are used")
	cli.CountFlag(cmd, &b.report.Bytes, "bytes", 100, 0, servercmd.MaxValueBytes-4096, "size of a value in `bytes`")
	cli.CountFlag(cmd, &b.report.Reads, "reads", 0, 0, 100, "`percent` of requests that are reads")
	f.Uint64Var(&b.load.Requests, "requests", 0, "stop after this number of requests (default: when the time is up)")
	f.DurationVar(&b.load.Warmup, "warmup", 3*time.Second, "how long to run before measuring")
	f.DurationVar(&b.load.Duration, "duration", 10*time.Second, "how long to measure")
	return a.WithJSONFlag(cmd)
}

// measure runs the benchmark against a real cluster. It connects the clients, sends the reads and
// writes, and stores the measurements in b.report.
func (b *kvBench) measure(ctx context.Context) error {
	if err := b.cluster.Read(); err != nil {
		return err
	}
	servers, err := b.cluster.CheckServes(ctx)
	isHTTP := errors.Is(err, servercmd.ErrNoZnodes)
	if err != nil && !isHTTP {
		return err
	}
	current := func() []string { return servers }
	if c := b.cluster.Local(); c != nil {
		current = func() []string { // Nodes may be added and removed during the measurement.
			if layout, err := supervisor.ReadLayout(c.Folder()); err == nil {
				return layout.ClientAddresses()
			}
			return servers
		}
		supervised, _ := supervisor.Send(ctx, c.Folder(), supervisor.Request{}) // Without a response, processor time is not measured.
		for _, node := range supervised.Nodes {
			b.load.Processes = append(b.load.Processes, node.PID)
		}
	}
	if isHTTP {
		return b.cluster.OverHTTP(ctx, b.measureOverHTTP)
	}
	result, err := load.RunZooKeeper(ctx, b.load, load.ZooKeeperWorkload{
		Servers: current, Sessions: b.report.Clients, SessionTimeout: servercmd.SessionTimeout, InFlight: b.report.Ahead,
		Keys: b.report.Keys, ValueBytes: b.report.Bytes, ReadPercent: b.report.Reads, Access: b.cluster.Access,
	})
	if err != nil {
		return b.cluster.Explain(ctx, servers, err)
	}
	return b.record(ctx, servers, result)
}

// measureOverHTTP is measure for a protocol without znodes.
func (b *kvBench) measureOverHTTP(ctx context.Context, servers []string) error {
	b.load.Clients = b.report.Clients * b.report.Ahead
	clients := make([]*adminapi.CommandClient, b.load.Clients)
	for i := range clients {
		first := i % len(servers)
		clients[i] = adminapi.NewCommandClient(slices.Concat(servers[first:], servers[:first]), adminapi.RetryOptions{SingleRound: true})
	}
	value := strings.Repeat("x", b.report.Bytes)
	b.load.Do = func(ctx context.Context, client int, n uint64) error {
		command := kv.Command{Op: kv.Put, Key: b.cluster.UnderChroot(fmt.Sprint("bench/", n%uint64(b.report.Keys))), Value: value}
		if n*61%100 < uint64(b.report.Reads) {
			command.Op = kv.Get
		}
		_, err := clients[client].Do(ctx, command)
		return err
	}
	if err := b.load.Do(ctx, 0, 0); err != nil { // A wrong login is reported at once.
		return err
	}
	return b.record(ctx, servers, load.Run(ctx, b.load))
}

// record stores the measurements in b.report. It returns an error if no request was answered.
func (b *kvBench) record(ctx context.Context, servers []string, result *load.Result) error {
	if result.Done == 0 {
		if cause := errors.Join(result.FirstError, ctx.Err()); cause != nil {
			return servercmd.Failure(fmt.Errorf("no request was answered: %w", cause))
		}
		return servercmd.Failure(fmt.Errorf("no request was answered in %v\n  hint: measure for longer; quorumlab cluster status shows whether there is a leader", b.load.Duration))
	}
	b.report.Servers, b.report.Runs = len(servers), []kvRun{b.summarize(result)}
	return nil
}

// summarize converts the benchmark's measurements into their JSON form.
func (b *kvBench) summarize(r *load.Result) kvRun {
	milliseconds := func(percent float64) float64 { return float64(r.Percentile(percent)) / float64(time.Millisecond) }
	microseconds := func(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }
	run := kvRun{
		Loop: "closed", Rate: b.load.Rate, Seconds: r.Elapsed.Seconds(), Done: r.Done, Failed: r.Failed, Late: r.Late,
		PerSecond: r.PerSecond(), P50: milliseconds(50), P90: milliseconds(90), P99: milliseconds(99), P999: milliseconds(99.9), Max: milliseconds(100),
		NodesCPU: microseconds(r.PerRequest(r.ServiceCPU)), GeneratorCPU: microseconds(r.PerRequest(r.GeneratorCPU)), Resident: r.Resident,
	}
	if b.load.Rate > 0 {
		run.Loop = "open"
	}
	run.WritesPerSecond = run.PerSecond * float64(100-b.report.Reads) / 100
	return run
}

// printBenchReport prints the result of `bench kv` as text.
func (a *app) printBenchReport(report *kvReport) {
	fmt.Fprintf(a.Out, "%d servers, %d clients with %d requests in progress each, %d keys, values of %d bytes, %d%% reads\n", report.Servers, report.Clients,
		report.Ahead, report.Keys, report.Bytes, report.Reads)
	run := &report.Runs[0]
	loop := "closed loop"
	if run.Rate > 0 {
		loop = fmt.Sprintf("open loop at %.0f/s", run.Rate)
	}
	fmt.Fprintf(a.Out, "%s: %.0f requests/s, %.0f durable writes/s, for %.1f s; %d failed, %d late\n", loop, run.PerSecond,
		run.WritesPerSecond, run.Seconds, run.Failed, run.Late)
	fmt.Fprintf(a.Out, "latency in ms: p50 %.2f, p90 %.2f, p99 %.2f, p99.9 %.2f, max %.2f\n", run.P50, run.P90, run.P99, run.P999, run.Max)
	if run.NodesCPU > 0 {
		fmt.Fprintf(a.Out, "processor time per request in µs: %.0f in all nodes, %.0f here\n", run.NodesCPU, run.GeneratorCPU)
	}
	if run.Resident > 0 {
		fmt.Fprintf(a.Out, "resident memory of the largest node: %.1f MB\n", float64(run.Resident)/1e6)
	}
}
