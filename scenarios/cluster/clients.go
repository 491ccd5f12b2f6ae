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
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// clients are the run's clients, one goroutine each.
type clients struct {
	all    sync.WaitGroup
	ctx    context.Context
	cancel context.CancelFunc
	// skipped counts the operations that were left out because they were overdue.
	skipped atomic.Int64

	mu     sync.Mutex
	steps  []sim.Step
	failed error // why an application has ended by itself
}

func (c *clients) take(step sim.Step) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.steps = append(c.steps, step)
}

func (c *clients) fail(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failed = err
}

func (c *clients) start(s *stage) error {
	ctx, cancel := context.WithCancel(s.ctx)
	c.ctx, c.cancel = ctx, cancel
	for i := range s.play.Clients {
		who := &s.play.Clients[i]
		client := s.connect(ctx, s.reached(who), adminapi.RetryOptions{AttemptTimeout: who.Timeout, SingleRound: true})
		c.all.Go(func() { s.live(ctx, who, client) })
	}
	return s.judgeApplications()
}

// stop ends all clients, and returns what they did and saw, in order. Pending operations
// stay open.
func (c *clients) stop() ([]sim.Step, error) {
	if c.cancel != nil {
		c.cancel()
	}
	c.all.Wait()
	return ordered(c.steps), c.failed
}

// saw records a client step that happens now.
func (s *stage) saw(step sim.ClientStep) {
	s.clients.take(sim.Step{Time: s.now(), Client: step, Done: true})
}

// live issues a client's scripted requests in order, trying each node once, as a simulated
// client does.
func (s *stage) live(ctx context.Context, c *sim.Client, client Client) {
	for i := range c.Script {
		operation := &c.Script[i]
		if !tcp.Rest(ctx, operation.At-s.now()) {
			return
		}
		if s.isOverdue(operation) && !s.isScripted(c.ID, operation) {
			s.clients.skipped.Add(1)
			continue
		}
		step := sim.ClientStep{
			Client: c.ID, Operation: operation.Number, Node: c.Contacts[0], Command: operation.Command, Invoked: true,
		}
		s.saw(step)
		result, err := client.Do(ctx, operation.Command)
		if ctx.Err() != nil {
			return
		}
		step.Invoked, step.Returned, step.Outcome, step.Result = false, true, sim.OK, result
		if err != nil {
			step.Result = nil
			step.Outcome, step.Reason = fate(operation.Command, err)
		}
		s.saw(step)
	}
}

// isOverdue reports whether it is too late to start an operation. A client that worked off its
// backlog after a fault would miss the deadline with every later request, however well it was served.
// Half of the deadline is left for the answer.
func (s *stage) isOverdue(operation *sim.Operation) bool {
	return s.now()-operation.At > s.play.Run.Deadline/2
}

// isScripted reports whether the scenario's author wrote an operation, and so relies on it.
func (s *stage) isScripted(client protocols.ClientID, operation *sim.Operation) bool {
	return slices.ContainsFunc(s.options.Written, func(run spec.Run) bool {
		return run.Name == s.play.Run.Name && slices.ContainsFunc(run.Script, func(o spec.Operation) bool { return o.Client == client && o.At == operation.At })
	})
}

// fate maps an error to an operation's outcome, either definitely not executed or unknown,
// and a one-word reason.
func fate(command protocols.Command, err error) (sim.Outcome, string) {
	fault, told := errors.AsType[*adminapi.Error](err)
	unknown := errors.Is(err, tcp.ErrUnknown)
	if c, single := command.(kv.Command); single && c.Op == kv.Get && !told {
		unknown = true
	}
	outcome, reason := sim.Fail, sim.TimedOut
	if unknown {
		outcome = sim.Info
	}
	if told {
		reason = fault.Kind
	}
	return outcome, reason
}
