package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/cluster/foreign"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// clients holds the state that the goroutines of a scenario's clients share, including those that
// watch client processes.
type clients struct {
	// goroutines counts the goroutines that act as the scenario's clients or that watch its client
	// processes.
	goroutines sync.WaitGroup
	ctx        context.Context
	cancel     context.CancelFunc
	// skipped counts the client operations that were left out because their scheduled time was long
	// past.
	skipped atomic.Int64
	// ended counts the client programs of a foreign server that have ended by themselves.
	ended atomic.Int64

	mu sync.Mutex
	// steps holds what the scenario's clients and client processes did and observed, in no
	// particular order.
	steps []sim.Step
	// applicationErr is the error of a client process, such as a lock holder, that ended by itself.
	// It is nil if none did.
	applicationErr error
}

// record adds something that a client did or observed to the history of the run.
func (c *clients) record(step sim.Step) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.steps = append(c.steps, step)
}

// setApplicationErr records that one of the scenario's client processes, such as a lock holder,
// ended with an error.
func (c *clients) setApplicationErr(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.applicationErr = err
}

// start starts one goroutine for each of the scenario's clients, and prepares the checks of mutual
// exclusion and fencing for its lock clients.
func (c *clients) start(b *backend) error {
	ctx, cancel := context.WithCancel(b.ctx)
	c.ctx, c.cancel = ctx, cancel
	for i := range b.config.Clients {
		config, step := &b.config.Clients[i], &sim.ClientStep{}
		if config.IsFinalReader {
			continue
		}
		recordRetry := func(next int, err error) {
			step.Node = config.Contacts[next%len(config.Contacts)] // A client at an application has only that contact.
			retry := *step
			_, retry.Reason = outcomeOf(step.Command, err)
			b.recordClientStep(retry)
		}
		client := b.connect(ctx, config, adminapi.RetryOptions{AttemptTimeout: config.Timeout, SingleRound: true, OnRetry: recordRetry})
		c.goroutines.Go(func() { b.runClient(ctx, config, client, step) })
	}
	if b.attacker != nil {
		c.goroutines.Go(func() { b.attacker.Run(ctx) })
	}
	if b.foreign != nil && b.foreign.Add != "" {
		c.goroutines.Go(b.maintainForeignMembers)
	}
	if b.foreign != nil && b.foreign.Leader != "" {
		for _, node := range b.config.Run.Cluster.Nodes[:b.serverCount()] {
			c.goroutines.Go(func() { b.watchLeadership(ctx, node.ID) })
		}
	}
	return errors.Join(b.watchApplications(), b.startFuzzers(ctx))
}

// stop stops all clients, including client processes, and returns what they did and observed, in
// order. Operations that are in flight get no response.
func (c *clients) stop() ([]sim.Step, error) {
	if c.cancel != nil {
		c.cancel()
	}
	c.goroutines.Wait()
	return sortSteps(c.steps), c.applicationErr
}

// recordClientStep adds the invocation or response of an operation to the run's history, at the
// current time.
func (b *backend) recordClientStep(step sim.ClientStep) {
	b.clients.record(sim.Step{Time: b.now(), Client: step, Done: true})
}

// runClient plays one of a scenario's clients against a real cluster. c lists the operations, and
// client is the connection through which they are sent, in order and each at its scheduled time. As
// in the simulator, an operation is tried at most once at each node. step holds the operation in progress.
func (b *backend) runClient(ctx context.Context, c *sim.Client, client Client, step *sim.ClientStep) {
	defer client.Close()
	for i := range c.Script {
		operation := &c.Script[i]
		if !tcp.Sleep(ctx, operation.At-b.now()) {
			return
		}
		if b.isOverdue(operation) && !c.IsFinalReader && !b.isScripted(c.ID, operation) {
			b.clients.skipped.Add(1)
			continue
		}
		*step = sim.ClientStep{
			Client: c.ID, Operation: operation.Number, Node: c.Contacts[0], Command: operation.Command, Invoked: true,
		}
		b.recordClientStep(*step)
		step.Invoked = false
		result, err := client.Do(ctx, operation.Command)
		if ctx.Err() != nil {
			return
		}
		if errors.Is(err, foreign.ErrMisbehaves) {
			b.clients.setApplicationErr(err)
		} else if errors.Is(err, foreign.ErrEnded) {
			b.clients.ended.Add(1)
		}
		step.Returned = true
		step.Outcome, step.Result = sim.OK, result
		if err != nil {
			step.Result = nil
			step.Outcome, step.Reason = outcomeOf(operation.Command, err)
		}
		b.recordClientStep(*step)
		if err != nil && c.IsFinalReader {
			return
		}
	}
}

// isOverdue reports whether a client should skip an operation because it is too far behind
// schedule. That is the case once half of the time allowed for the response has passed. Without
// skipping, a client with a backlog from a fault would stay late even after the cluster has
// recovered.
func (b *backend) isOverdue(operation *sim.Operation) bool {
	return b.now()-operation.At > b.config.Run.Deadline/2
}

// isScripted reports whether a client operation was written by the scenario's author rather than
// generated at random. Such an operation is never skipped.
func (b *backend) isScripted(client protocols.ClientID, operation *sim.Operation) bool {
	return slices.ContainsFunc(b.plan.originalRuns, func(run spec.Run) bool {
		return run.Name == b.config.Run.Name && slices.ContainsFunc(run.Script, func(o spec.Operation) bool { return o.Client == client && o.At == operation.At })
	})
}

// outcomeOf classifies a client operation that ended with an error, and gives a one-word reason.
// The outcome is sim.Fail if the operation certainly had no effect, and sim.Info (unknown, as in
// Jepsen) otherwise.
func outcomeOf(command protocols.Command, err error) (sim.Outcome, string) {
	apiError, isAPIError := errors.AsType[*adminapi.Error](err)
	unknown := errors.Is(err, tcp.ErrUnknown)
	if c, single := command.(kv.Command); single && c.Op == kv.Get && !isAPIError && !errors.As(err, new(foreign.Refusal)) {
		unknown = true
	}
	outcome, reason := sim.Fail, sim.TimedOut
	if unknown {
		outcome = sim.Info
	}
	if isAPIError {
		reason = apiError.Kind
	} else if refusal, isRefusal := errors.AsType[foreign.Refusal](err); isRefusal {
		reason = string(refusal)
	}
	return outcome, reason
}
