package scenarios

import (
	"context"
	"fmt"
	"io"
	"runtime"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/machine"
	"quorumlab/scenarios/language"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// This file measures the simulator alone: nobody watches, and nothing is judged.

// The world that is measured: three nodes, and clients that ask as fast as they are
// answered.
const (
	speedNodes   = 3
	speedClients = 12
	speedKeys    = 16
	// speedWarm is the share of the steps that are run before measuring.
	speedWarm = 10
	// speedAnswered is the number of steps within which clients must get answers.
	speedAnswered = 20_000
)

// Speed runs three nodes of a protocol under load for the given number of steps, on one
// core, and returns the steps per second and the allocations per step. If traced is not
// nil, it receives the trace.
func (l *Lab) Speed(ctx context.Context, protocol string, steps uint64, traced io.Writer) (perSecond, allocations float64, err error) {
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
	for _, client := range s.World.Clients {
		if client.Next == 0 || client.Next == len(client.Script) {
			return 0, 0, fmt.Errorf("scenarios: client %s is idle, so this is no load", client.Name)
		}
	}
	made := float64(s.Steps - first)
	return made / took, float64(after.Mallocs-before.Mallocs) / made, ctx.Err()
}

// Answers makes sure that a protocol under this load answers its clients: one that
// refuses them is fast at doing nothing.
func (l *Lab) Answers(protocol string) error {
	s, err := l.loaded(protocol, speedAnswered, nil)
	if err != nil {
		return err
	}
	ok, all := 0, 0
	s.Watch(observerFunc(func(step *sim.Step) {
		if step.Client.Returned {
			all++
			if step.Client.Outcome == sim.OK {
				ok++
			}
		}
	}))
	if err := runSteps(s, speedAnswered); err != nil {
		return err
	}
	if ok < all*9/10 || ok == 0 {
		return fmt.Errorf("scenarios: of %d operations %s answers only %d", all, protocol, ok)
	}
	return nil
}

type observerFunc func(*sim.Step)

func (f observerFunc) Observe(_ *sim.World, step *sim.Step) { f(step) }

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

// loaded makes a simulator with work for more than the given steps.
func (l *Lab) loaded(name string, steps uint64, traced io.Writer) (*sim.Simulator, error) {
	run := &language.Run{Protocol: name, Cluster: language.Cluster{Tick: 200 * time.Millisecond}}
	setup, err := l.setup(run, nil)
	if err == nil && setup.Protocol.Machine != nil { // clients ask applications, which use the service
		run.Applications = language.Applications{"web": {"n4", "n5", "n6"}}
		setup, err = l.setup(run, nil)
	}
	if err != nil {
		return nil, err
	}
	setup.Names, setup.Clients = append([]string{"n1", "n2", "n3"}, run.Applications["web"]...), load(int(steps))
	if setup.Protocol.Users > 0 {
		for i := range setup.Clients {
			client := &setup.Clients[i]
			client.Place += speedNodes
			client.Contacts = []protocols.NodeID{client.Place}
		}
	}
	world, err := sim.NewWorld(setup)
	if err != nil {
		return nil, err
	}
	s := sim.NewSimulator(world, sim.Config{
		Seed: 1,
		Conditions: func(_, _ protocols.NodeID) network.Conditions {
			return network.Conditions{Delay: network.UniformDelay(time.Millisecond, 5*time.Millisecond)}
		},
		DiskLatency: func(protocols.NodeID) network.Distribution {
			return network.UniformDelay(time.Millisecond, 3*time.Millisecond)
		},
		ClientDelay:   network.UniformDelay(50*time.Microsecond, 250*time.Microsecond),
		StreamTimeout: 3 * time.Second, DialTimeout: 100 * time.Millisecond,
	})
	if traced != nil {
		recorder, err := trace.NewRecorder(traced, l.codec, trace.Header{Scenario: "bench", Run: "world", Seed: 1})
		if err != nil {
			return nil, err
		}
		s.Watch(recorder)
	}
	for id := range protocols.NodeID(len(setup.Names)) {
		if err := s.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: id + 1}); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// load makes clients that alternate reads and writes, each sent once the last is answered.
// An operation takes several steps, so the load suffices.
func load(steps int) []sim.Client {
	clients := make([]sim.Client, speedClients)
	for i := range clients {
		home := protocols.NodeID(i%speedNodes + 1)
		clients[i] = sim.Client{
			ID: protocols.ClientID(i + 1), Name: fmt.Sprintf("c%d", i+1), Side: "all", Place: home,
			Contacts: []protocols.NodeID{home}, Timeout: 2 * time.Second,
		}
		for n := range steps/speedClients + 1 {
			command := machine.Command{Op: machine.Get, Key: fmt.Sprintf("k%d", (i+n)%speedKeys)}
			if n%2 == 0 {
				command.Op, command.Value = machine.Put, fmt.Sprintf("%d.%d", i, n)
			}
			clients[i].Script = append(clients[i].Script, sim.Operation{
				Number: n*speedClients + i + 1, At: 2 * time.Second, Command: command,
			})
		}
	}
	return clients
}
