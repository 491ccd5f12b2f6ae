package runner

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"runtime"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// This file measures the speed of the simulator alone, without observers or checks.

// benchmarkScenario is the cluster that Benchmark simulates: three nodes and twelve clients.
const benchmarkScenario = `name: bench
cluster: {disk: {latency: {uniform: [1ms, 3ms]}}}
links: {stream-timeout: 3s, dial-timeout: 100ms, client-delay: {uniform: [50us, 250us]}}
clients: [{count: 12}]`

const (
	// benchmarkKeys is the number of keys that the clients read and write in the benchmark of the
	// simulator.
	benchmarkKeys = 16
	// warmUpDivisor sets the length of the benchmark's warm-up, which is the number of measured
	// simulator steps divided by this value.
	warmUpDivisor = 10
	// verificationSteps is how many simulator steps follow the timed part of the benchmark, to
	// verify that client requests succeed.
	verificationSteps = 20_000
)

// Benchmark simulates three nodes of a protocol under full load for the given number of steps, on
// one core. It returns the steps per second and the allocations per step. If traceOut is not nil,
// the trace is written to it. Benchmark returns an error if the protocol does not serve the load.
func (r *Runner) Benchmark(ctx context.Context, protocol string, steps uint64, traceOut io.Writer) (perSecond, allocations float64, err error) {
	s, err := r.newLoadedSimulator(protocol, steps, traceOut)
	if err != nil {
		return 0, 0, err
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	if err := runSteps(s, steps/warmUpDivisor); err != nil {
		return 0, 0, err
	}
	runtime.GC()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	first, started := s.Steps, time.Now()
	if err := runSteps(s, s.Steps+steps); err != nil {
		return 0, 0, err
	}
	took := time.Since(started).Seconds()
	runtime.ReadMemStats(&after)
	measured := float64(s.Steps - first)
	return measured / took, float64(after.Mallocs-before.Mallocs) / measured, cmp.Or(ctx.Err(), verifyServing(s))
}

// verifyServing runs the simulator further, and returns an error unless at least 90% of the
// operations succeed. A protocol that refuses all requests would otherwise look fast.
func verifyServing(s *sim.Simulator) error {
	var count outcomeCounter
	s.Watch(&count)
	err := runSteps(s, s.Steps+verificationSteps)
	if err == nil && (count.ok < count.all*9/10 || count.ok == 0) {
		return fmt.Errorf("only %d of %d operations succeeded with %s", count.ok, count.all, s.World.Setup().Protocol.Name)
	}
	return err
}

// outcomeCounter is an observer that counts all operations that ended, and those that succeeded.
type outcomeCounter struct{ all, ok int }

// Observe counts the client operation that ends in the given simulator step, if there is one, and
// whether it succeeded.
func (c *outcomeCounter) Observe(_ *sim.World, step *sim.Step) {
	if step.Client.Returned {
		c.all++
	}
	if step.Client.Outcome == sim.OK {
		c.ok++
	}
}

// runSteps advances a simulator until it has executed at least the given total number of steps. It
// returns an error if no step happens for 50 s of virtual time.
func runSteps(s *sim.Simulator, steps uint64) error {
	const slice, maxIdleSlices = 50 * time.Millisecond, 1000
	for idle := 0; s.Steps < steps; {
		before := s.Steps
		if _, err := s.RunUntil(s.World.Now+slice, nil); err != nil {
			return err
		}
		if idle++; s.Steps > before {
			idle = 0
		}
		if idle == maxIdleSlices {
			return fmt.Errorf("the cluster is idle after %d steps", s.Steps)
		}
	}
	return nil
}

// newLoadedSimulator returns a simulator for benchmarking the named protocol, whose clients
// alternate reads and writes without pausing. The clients get enough operations to stay busy for
// the given number of simulator steps.
func (r *Runner) newLoadedSimulator(name string, steps uint64, traceOut io.Writer) (*sim.Simulator, error) {
	sets := []string{"protocol=" + name}
	if p, _ := r.Catalog.Lookup(name); p.NewMachine != nil { // Such a service is used through applications.
		sets = append(sets, "applications.web=3")
	}
	scenario, err := r.Parse("bench", strings.NewReader(benchmarkScenario), sets...)
	if err != nil {
		return nil, err
	}
	run := &scenario.Runs[0]
	clients := len(run.Clients)
	for i := range clients {
		run.Clients[i].Nodes[0] += protocols.NodeID(len(run.Applications["web"]))
	}
	s, err := r.NewSimulator(run, func(c *sim.Client) {
		i := int(c.ID) - 1
		for n := range int(steps+verificationSteps) / clients {
			command := kv.Command{Op: kv.Get, Key: fmt.Sprintf("k%d", (i+n)%benchmarkKeys)}
			if n%2 == 0 {
				command.Op, command.Value = kv.Put, fmt.Sprintf("%d.%d", i, n)
			}
			c.Script = append(c.Script, sim.Operation{Number: n*clients + i + 1, At: 2 * time.Second, Command: command})
		}
	})
	if err != nil || traceOut == nil {
		return s, err
	}
	recorder, err := trace.NewRecorder(traceOut, r.codec(), trace.Header{Scenario: "bench", Run: "world", Seed: 1})
	s.Watch(recorder)
	return s, err
}

// NewSimulator returns a simulator for one run of a scenario, with seed 1, booted nodes, no
// observers and no faults. It calls editClient for each client, which may change that client's list
// of operations.
func (r *Runner) NewSimulator(run *spec.Run, editClient func(*sim.Client)) (*sim.Simulator, error) {
	setup, err := r.newSetup(run, nil)
	if err != nil {
		return nil, err
	}
	for i := range setup.Clients {
		editClient(&setup.Clients[i])
	}
	world, err := sim.NewWorld(setup)
	if err != nil {
		return nil, err
	}
	config := simulatorConfig(run, 1)
	config.AuditEvery = 0
	s := sim.NewSimulator(world, config)
	for _, node := range run.Cluster.Nodes {
		err = cmp.Or(err, s.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: node.ID}))
	}
	return s, err
}
