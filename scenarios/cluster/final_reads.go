package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/cluster/foreign"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// planFinalReads makes a run end with reads of all keys, if its workload has keys. Only they show what a foreign server has kept,
// so it gets further keys to lose. Our own nodes also show it in their traces, and by a comparison of their replicas.
// They get the reads only after drawn faults, because a lesson may end with a cluster that cannot serve.
func (p *Plan) planFinalReads(run *spec.Run) {
	if p.selection.Server == nil && (!run.Episodic || !new(runner.Expectations(run)).IsStrict() || len(run.Applications["fuzzer"]) > 0) {
		return
	}
	*run = workload.Generate(*run, p.selection.Seed)
	if p.selection.Server != nil {
		workload.AddUniqueKeys(run, min(runner.LastFaultEnd(run), run.Until))
	}
	p.runner.AddFinalReads(run, runner.FinalReadsTime(run))
}

// playFinalReads stops the other clients, and starts the final readers at the nodes that run. It returns when they have finished.
func (b *backend) playFinalReads(ctx context.Context) error {
	run, world := b.config.Run, b.config.Table.World
	if world.Now < run.Until || b.foreign == nil && !b.hasFinalReaders() {
		return nil
	}
	if b.cutsPending {
		if err := b.applyCuts(); err != nil {
			return err
		}
	}
	if !b.hasFinalReaders() {
		return nil
	}
	b.clients.cancel()
	for i := range b.config.Clients {
		c := &b.config.Clients[i]
		if !c.IsFinalReader || len(c.Script) == 0 {
			continue
		}
		if node := &world.Nodes[c.Contacts[0]-1]; node.Up && !node.Paused && (b.foreign == nil || b.foreign.isMember(node.ID)) {
			b.clients.goroutines.Go(func() { b.runFinalReader(ctx, c) })
		}
	}
	b.clients.goroutines.Wait()
	return nil
}

// findClosedPort returns a violation if a foreign server's member stays dead in a cluster without faults, and otherwise nil.
// It is for workloads that have no final readers. Their clients may all be served by other nodes.
func (b *backend) findClosedPort(ctx context.Context) *verdict.Verdict {
	run := b.config.Run
	if b.foreign == nil || b.config.Table.World.Now < run.Until || b.hasFinalReaders() || !b.isWhole() {
		return nil
	}
	limit := runner.FinalReadLimit(run)
	deadline := time.Now().Add(limit)
	for _, node := range run.Servers() {
		for b.foreign.isMember(node.ID) && b.checkForeignPort(ctx, node.ID) != nil && tcp.Sleep(ctx, retryInterval) {
			if b.checkExits() != nil || time.Now().After(deadline) { // That restarts a node which may exit.
				detail := i18n.New("cluster.foreign.port-closed", "Node", node.Name, "For", limit)
				return &verdict.Verdict{Property: property.FinalReads, Status: verdict.Violated, Exercised: 1, Detail: detail}
			}
		}
	}
	return nil
}

func (b *backend) hasFinalReaders() bool {
	return slices.ContainsFunc(b.config.Clients, func(c sim.Client) bool { return c.IsFinalReader })
}

// isWhole reports whether all members of a foreign server run and reach each other.
func (b *backend) isWhole() bool {
	world := b.config.Table.World
	for _, pair := range network.All(b.serverCount()) {
		from := &world.Nodes[pair.From-1]
		if b.foreign.isMember(pair.From) && (!from.Up || from.Paused || !world.Network.Reachable(pair.From, pair.To)) {
			return false
		}
	}
	return b.serverCount() > 1 || world.Nodes[0].Up && !world.Nodes[0].Paused
}

func (b *backend) runFinalReader(ctx context.Context, c *sim.Client) {
	if !tcp.Sleep(ctx, c.Script[0].At-b.now()) {
		return
	}
	reader := &retryingReader{
		Client:     b.connect(ctx, c, adminapi.RetryOptions{AttemptTimeout: c.Timeout, SingleRound: true}),
		limit:      runner.FinalReadLimit(b.config.Run),
		checkPort:  func() error { return b.checkForeignPort(ctx, c.Contacts[0]) },
		isPortOpen: b.foreign == nil,
	}
	b.runClient(ctx, c, reader, &sim.ClientStep{})
}

// retryingReader repeats a read until it succeeds, or a time is up. A read changes nothing, so all attempts count as one operation.
type retryingReader struct {
	Client
	limit time.Duration
	// checkPort must succeed once, because a client program may ask another node than its own.
	checkPort  func() error
	isPortOpen bool
}

// Do implements Client.
func (r *retryingReader) Do(ctx context.Context, command protocols.Command) (protocols.Result, error) {
	deadline := time.Now().Add(r.limit)
	for {
		result, err := r.attempt(ctx, command)
		if err == nil || errors.Is(err, foreign.ErrMisbehaves) || time.Now().After(deadline) || !tcp.Sleep(ctx, retryInterval) {
			return result, err
		}
	}
}

func (r *retryingReader) attempt(ctx context.Context, command protocols.Command) (protocols.Result, error) {
	if r.isPortOpen = r.isPortOpen || r.checkPort() == nil; !r.isPortOpen {
		return nil, foreign.Refusal("the node does not serve at its port")
	}
	return r.Client.Do(ctx, command)
}
