package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/external"
	"quorumlab/protocols/external/maelstrom"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// This file handles runs whose nodes are an external program (package protocols/external). Such a
// cluster has one extra node for Maelstrom's services. Scenarios cannot name that node, so no fault
// affects it.

// WithPrograms returns a copy of the runner that can run scenarios whose nodes are an external
// program, as in Maelstrom. The copy calls open to load such a program from its path.
func (r *Runner) WithPrograms(open func(path string) (external.Program, error)) *Runner {
	with := *r
	with.open = open
	return &with
}

// errProgram is the error for an attempt to model-check an external program, or to run it on a
// cluster of real processes.
var errProgram = errors.New("the nodes are a program, which only the simulator can run\n  hint: use run, sweep or step")

// openProgram loads the external, Maelstrom-style program that a run uses as its nodes. It returns
// nil if the run uses none.
func (r *Runner) openProgram(run *spec.Run) (external.Program, error) {
	switch {
	case run.Program == nil:
		return nil, nil
	case r.open == nil:
		return nil, fmt.Errorf("the program %s cannot be run here\n  hint: `quorumlab run` can", run.Program.Path)
	}
	return r.open(run.Program.Path)
}

// hostProgram changes a cluster's setup so that its nodes execute the run's external program. It
// adds one more node, which hosts Maelstrom's built-in services. It returns nil if the run has no
// program.
func (r *Runner) hostProgram(run *spec.Run, setup *sim.Setup, options Options) (*external.Cluster, error) {
	program, err := r.openProgram(run)
	if program == nil {
		return nil, err
	}
	if options.NewBackend != nil {
		return nil, errProgram
	}
	c := &external.Cluster{Program: program, Names: setup.Names, Logs: run.Program.Log, Settings: run.Program.Settings, Seed: options.Seed}
	c.Disk, c.Streams = run.Program.Disk, run.Program.Streams
	c.StartTogether, c.Stderr, c.BootClocks = run.Program.IsMaelstromNode(), options.Stderr, map[protocols.NodeID]time.Duration{}
	for i, name := range run.Cluster.Names() {
		c.BootClocks[protocols.NodeID(i+1)] = run.Cluster.Clocks[name].Skew
	}
	if run.Program.Workload == workloads.Broadcast {
		c.Topology = run.Program.Topology
	}
	for i, client := range run.Clients {
		setup.Clients[i].TimeLimit = run.Program.TimeLimit
		c.Homes = append(c.Homes, client.Nodes[0])
	}
	if run.Program.Reconfigure {
		c.Members = run.Cluster.Voters()
		operatorSessions := len(setup.Clients) - len(run.Clients)
		c.Homes = append(c.Homes, make([]protocols.NodeID, operatorSessions)...)
	}
	setup.Protocol.New, setup.Names = c.Protocol().New, NodeNames(run)
	return c, nil
}

// finalReplyInterval is the time between two checks whether the final requests have been answered.
const finalReplyInterval = 10 * time.Millisecond

// runToEnd executes the run until its last moment. A program's test with a time limit ends earlier,
// when its clients have finished their final requests, as in Maelstrom. Later gossip would only add
// to the messages per operation.
func (x *Execution) runToEnd(ctx context.Context) error {
	at := x.run.Until
	if p := x.run.Program; p != nil && p.TimeLimit > 0 && workloads.ByName(p.Workload).FinalRequests != nil {
		final := max(0, at-p.FinalRequestLead())
		if !slices.ContainsFunc(x.run.Timeline, func(e spec.Entry) bool { return e.At >= final }) {
			at = final
		}
	}
	isBusy := func(c sim.Client) bool { return c.Open || c.Next < len(c.Script) }
	for {
		if err := x.nemesis.RunUntil(ctx, at); err != nil || at == x.run.Until || !slices.ContainsFunc(x.World().Clients, isBusy) {
			return err
		}
		at = min(at+finalReplyInterval, x.run.Until)
	}
}

// processSuspender suspends the process of a node that is paused or has crashed.
type processSuspender struct{ programs *external.Cluster }

// Observe implements sim.Observer.
func (s processSuspender) Observe(_ *sim.World, step *sim.Step) {
	node := step.Stopped
	if step.Choice.Kind == sim.Pause && step.Done {
		node = step.Choice.Node
	}
	if node != 0 && int(node) <= len(s.programs.Names) { // The services have no process.
		s.programs.Suspend(node)
	}
}

// NodeNames returns the names of all nodes of a run. If the nodes are an external program, that
// includes the extra node which hosts Maelstrom's built-in services.
func NodeNames(run *spec.Run) []string {
	if run.Program != nil {
		return append(run.Cluster.Names(), maelstrom.ServicesName)
	}
	return run.Cluster.Names()
}

// initialLinks returns a function that gives the delay, loss and other conditions of each link
// before any fault. Links to the node that hosts Maelstrom's built-in services have only a delay.
func initialLinks(run *spec.Run) func(from, to protocols.NodeID) network.Conditions {
	return func(from, to protocols.NodeID) network.Conditions {
		if int(max(from, to)) > len(run.Cluster.Nodes) {
			return network.Conditions{Delay: run.Links.Default.Delay}
		}
		return run.Links.ConditionsOf(from, to)
	}
}

// programRequest returns the Maelstrom request that a client sends to an external program for an
// operation.
func programRequest(o *spec.Operation) protocols.Command {
	if o.Kind == spec.Request {
		return external.Request(o.Body)
	}
	return workloads.RegisterRequest(history.Kind(o.Kind), o.Key, o.Expect, o.Value)
}
