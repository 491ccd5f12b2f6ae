package runner

import (
	"errors"
	"fmt"

	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/external"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// This file handles runs whose nodes are an external program: see package
// protocols/external. Their world has one extra node, for the services; the scenario does
// not include it, so no timeline fault strikes it.

// WithPrograms returns a lab that can run programs; open opens them by path.
func (l *Runner) WithPrograms(open func(path string) (external.Program, error)) *Runner {
	with := *l
	with.open = open
	return &with
}

// errProgram is why a run with a program is neither explored nor played on real processes.
var errProgram = errors.New("the nodes are a program, which only the simulator can run\n  hint: use run, sweep or step")

// program opens the program of a run; nil if it has none.
func (l *Runner) program(run *spec.Run) (external.Program, error) {
	switch {
	case run.Program == nil:
		return nil, nil
	case l.open == nil:
		return nil, fmt.Errorf("the program %s cannot be run here\n  hint: `quorumlab run` can", run.Program.Path)
	}
	return l.open(run.Program.Path)
}

// host makes the nodes of a setup execute the run's program, and adds the services. It
// returns nil if the run has no program.
func (l *Runner) host(run *spec.Run, setup *sim.Setup, options Options) (*external.Cluster, error) {
	program, err := l.program(run)
	if program == nil {
		return nil, err
	}
	if options.Stage != nil {
		return nil, errProgram
	}
	c := &external.Cluster{Program: program, Names: setup.Names, Logs: run.Program.Log, Seed: options.Seed}
	if run.Program.Workload == workloads.Broadcast {
		c.Topology = run.Program.Topology
	}
	for _, client := range run.Clients {
		c.Homes = append(c.Homes, client.Nodes[0])
	}
	setup.Protocol, setup.Names = c.Protocol(), NodeNames(run)
	return c, nil
}

// NodeNames returns the names of the nodes in the world of a run.
func NodeNames(run *spec.Run) []string {
	if run.Program != nil {
		return append(run.Cluster.Names(), external.ServicesName)
	}
	return run.Cluster.Names()
}

// conditions returns the initial conditions of a run's links. Links to the services only add delay.
func conditions(run *spec.Run) func(from, to protocols.NodeID) network.Conditions {
	return func(from, to protocols.NodeID) network.Conditions {
		if int(max(from, to)) > len(run.Cluster.Nodes) {
			return network.Conditions{Delay: run.Links.Default.Delay}
		}
		return run.Links.ConditionsOf(from, to)
	}
}

// request returns what a client asks of a program.
func request(o *spec.Operation) protocols.Command {
	if o.Kind == spec.Request {
		return external.Request(o.Body)
	}
	return workloads.RegisterRequest(history.Kind(o.Kind), o.Key, o.Expect, o.Value)
}

// Drawn returns a scenario of one run with the faults that a seed draws for it: what a sweep
// runs as a swarm.
func (l *Runner) Drawn(scenario *spec.Scenario, seed uint64) *spec.Scenario {
	return SingleRun(scenario, l.Swarm(scenario.Runs[0], seed))
}
