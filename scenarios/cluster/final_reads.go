package cluster

import (
	"cmp"
	"context"
	"errors"
	"time"

	"quorumlab/checker"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/foreign"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// planFinalReads makes a run of a foreign server end with reads of all keys, if its workload has keys. Nothing else shows what
// such a server has kept. Our own nodes show it in their traces, and by a comparison of their replicas.
func planFinalReads(run *spec.Run, seed uint64) {
	*run = workload.Generate(*run, seed)
	settle := checker.FinalSettleTime(new(runner.Expectations(run)), run.Deadline)
	faultsEnd := min(runner.LastFaultEnd(run), run.Until)
	at := max(run.Until+time.Millisecond, faultsEnd+settle)
	if workload.AddFinalReads(run, faultsEnd, at) {
		run.Foreign.FinalReadsAt = at
	}
}

// isFinalReader reports whether planFinalReads has added a client.
func (b *backend) isFinalReader(c *sim.Client) bool {
	f := b.config.Run.Foreign
	return f != nil && f.FinalReadsAt > 0 && int(c.ID) > len(b.config.Run.Clients)-b.serverCount() && len(c.Script) > 0
}

// defaultRecoveryLimit is for how long a final read is repeated, if the scenario does not limit the time for recovery.
const defaultRecoveryLimit = 20 * time.Second

// playFinalReads stops the other clients, and starts the final readers at the nodes that run. It returns when they have finished.
func (b *backend) playFinalReads(ctx context.Context) error {
	run, world := b.config.Run, b.config.Table.World
	if run.Foreign == nil || run.Foreign.FinalReadsAt == 0 || world.Now < run.Until {
		return nil
	}
	b.clients.cancel()
	if b.cutsPending {
		if err := b.applyCuts(); err != nil {
			return err
		}
	}
	for i := range b.config.Clients {
		c := &b.config.Clients[i]
		if !b.isFinalReader(c) {
			continue
		}
		if node := &world.Nodes[c.Contacts[0]-1]; node.Up && !node.Paused && b.foreign.isMember(node.ID) {
			b.clients.goroutines.Go(func() { b.runFinalReader(ctx, c) })
		}
	}
	b.clients.goroutines.Wait()
	return nil
}

func (b *backend) runFinalReader(ctx context.Context, c *sim.Client) {
	if !tcp.Sleep(ctx, c.Script[0].At-b.now()) {
		return
	}
	reader := &retryingReader{
		Client:    b.connect(ctx, c, adminapi.RetryOptions{AttemptTimeout: c.Timeout}),
		limit:     cmp.Or(b.config.Run.Liveness, defaultRecoveryLimit),
		checkPort: func() error { return b.checkForeignPort(ctx, c.Contacts[0]) },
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
