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

// This file measures the simulator alone: nobody watches, and nothing is judged.

// speedScenario is the world that is measured: three nodes, and clients that ask as fast as they
// are answered.
const speedScenario = `name: bench
cluster: {disk: {latency: {uniform: [1ms, 3ms]}}}
links: {stream-timeout: 3s, dial-timeout: 100ms, client-delay: {uniform: [50us, 250us]}}
clients: [{count: 12}]`

const (
	speedKeys = 16
	// speedWarm is the share of the steps that are run before measuring.
	speedWarm = 10
	// speedAnswered is the number of steps after measuring in which clients must get answers.
	speedAnswered = 20_000
)

// Benchmark runs three nodes of a protocol under load for the given number of steps, on one
// core, and returns the steps per second and the allocations per step. If traced is not
// nil, it receives the trace.
func (l *Runner) Benchmark(ctx context.Context, protocol string, steps uint64, traced io.Writer) (perSecond, allocations float64, err error) {
	s, err := l.loaded(protocol, steps, traced)
	if err != nil {
		return 0, 0, err
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	if err := runSteps(s, steps/speedWarm); err != nil {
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
	made := float64(s.Steps - first)
	return made / took, float64(after.Mallocs-before.Mallocs) / made, cmp.Or(ctx.Err(), checkAnswers(s))
}

// checkAnswers makes sure that a protocol under this load answers its clients: one that
// refuses them is fast at doing nothing.
func checkAnswers(s *sim.Simulator) error {
	var count answers
	s.Watch(&count)
	err := runSteps(s, s.Steps+speedAnswered)
	if err == nil && (count.ok < count.all*9/10 || count.ok == 0) {
		return fmt.Errorf("scenarios: of %d operations %s answers only %d", count.all, s.World.Setup().Protocol.Name, count.ok)
	}
	return err
}

// answers counts the operations that ended, and those that succeeded.
type answers struct{ all, ok int }

// Observe implements sim.Observer.
func (a *answers) Observe(_ *sim.World, step *sim.Step) {
	if step.Client.Returned {
		a.all++
	}
	if step.Client.Outcome == sim.OK {
		a.ok++
	}
}

// runSteps runs a simulator up to the given number of steps.
func runSteps(s *sim.Simulator, steps uint64) error {
	const slice, patience = 50 * time.Millisecond, 1000
	for idle := 0; s.Steps < steps; {
		before := s.Steps
		if _, err := s.RunUntil(s.World.Now+slice, nil); err != nil {
			return err
		}
		if idle++; s.Steps > before {
			idle = 0
		}
		if idle == patience {
			return fmt.Errorf("scenarios: the world stands still after %d steps", s.Steps)
		}
	}
	return nil
}

// loaded makes a simulator whose clients alternate reads and writes, each sent once the last is
// answered. An operation takes several steps, so the load suffices for the given number.
func (l *Runner) loaded(name string, steps uint64, traced io.Writer) (*sim.Simulator, error) {
	sets := []string{"protocol=" + name}
	if p, _ := l.Catalog.Lookup(name); p.NewMachine != nil { // clients ask applications, which use the service
		sets = append(sets, "applications.web=3")
	}
	scenario, err := l.Parse("bench", strings.NewReader(speedScenario), sets...)
	if err != nil {
		return nil, err
	}
	run := &scenario.Runs[0]
	clients := len(run.Clients)
	for i := range clients {
		run.Clients[i].Nodes[0] += protocols.NodeID(len(run.Applications["web"]))
	}
	s, err := l.NewSimulator(run, func(c *sim.Client) {
		i := int(c.ID) - 1
		for n := range int(steps+speedAnswered) / clients {
			command := kv.Command{Op: kv.Get, Key: fmt.Sprintf("k%d", (i+n)%speedKeys)}
			if n%2 == 0 {
				command.Op, command.Value = kv.Put, fmt.Sprintf("%d.%d", i, n)
			}
			c.Script = append(c.Script, sim.Operation{Number: n*clients + i + 1, At: 2 * time.Second, Command: command})
		}
	})
	if err != nil || traced == nil {
		return s, err
	}
	recorder, err := trace.NewRecorder(traced, l.codec, trace.Header{Scenario: "bench", Run: "world", Seed: 1})
	s.Watch(recorder)
	return s, err
}

// NewSimulator returns the simulator of a run with seed 1, its nodes booted and nobody watching. The
// timeline is left out, and script may change what each client asks.
func (l *Runner) NewSimulator(run *spec.Run, script func(*sim.Client)) (*sim.Simulator, error) {
	setup, err := l.setup(run, nil)
	if err != nil {
		return nil, err
	}
	for i := range setup.Clients {
		script(&setup.Clients[i])
	}
	world, err := sim.NewWorld(setup)
	if err != nil {
		return nil, err
	}
	config := config(run, 1)
	config.AuditEvery = 0
	s := sim.NewSimulator(world, config)
	for _, node := range run.Cluster.Nodes {
		err = cmp.Or(err, s.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: node.ID}))
	}
	return s, err
}
