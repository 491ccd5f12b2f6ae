package main

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"quorumlab/network/replica"
	"slices"
	"time"
)

const (
	// timeout limits a request, and each step of the recovery.
	timeout = 5 * time.Second
	// recoveryInterval is the time between two rounds of the recovery, and so the least that an attempt has for its commit.
	recoveryInterval = time.Second
)

// Transfer moves an amount from an account in the first database to one in the second.
type Transfer struct {
	// First is the account in the first database.
	First int32
	// Second is the account in the second database.
	Second int32
	// Amount is negative for a transfer in the other direction.
	Amount int32
}

// coordinator runs two-phase commit. It acts only on decisions that the state machine has returned, and those are final.
// So it does no harm if it acts late, or at the same time as another one.
type coordinator struct {
	replica   *replica.Replica[*Decisions, Command, Result]
	databases [2]*database
}

// transfer makes one attempt. It returns nil if this or an earlier attempt with the same ID has committed.
func (c *coordinator) transfer(ctx context.Context, id string, t Transfer) error {
	begun, err := c.replica.Submit(ctx, Command{Action: Begin})
	if err != nil {
		return err
	}
	// All attempts lock the first database before the second. Neither server could detect a deadlock that spans both.
	refusal := c.databases[0].prepare(ctx, begun.Attempt, id, t.First, -int64(t.Amount))
	if refusal == nil {
		refusal = c.databases[1].prepare(ctx, begun.Attempt, id, t.Second, int64(t.Amount))
	}
	proposal := Command{Action: Commit, Attempt: begun.Attempt}
	if refusal != nil {
		proposal.Action = Abort
	}
	decision, err := c.replica.Submit(ctx, proposal)
	if err != nil {
		return err // The commit may yet be applied, so a rollback would be wrong. The recovery finds out.
	}
	if err := c.finish(ctx, decision); err != nil {
		slog.Warn("an attempt is left to the recovery", "attempt", decision.Attempt, "error", err)
	}
	switch {
	case decision.IsCommitted, codeOf(refusal) == uniqueViolation:
		return nil
	case refusal == nil:
		return errors.New("the attempt took too long, and the recovery has aborted it")
	}
	return refusal
}

// finish carries out a decision in both databases, and only then forgets it.
func (c *coordinator) finish(ctx context.Context, decision Result) error {
	first := make(chan error) // A database that does not answer must not keep the other one's locks.
	go func() { first <- c.databases[0].finish(ctx, decision) }()
	second := c.databases[1].finish(ctx, decision)
	if err := errors.Join(<-first, second); err != nil || !decision.IsCommitted {
		return err
	}
	_, err := c.replica.Submit(ctx, Command{Action: Forget, Attempt: decision.Attempt})
	return err
}

// recoverWhileLeading runs the recovery whenever this replica leads, until it stops. Leadership only saves duplicate work.
func (c *coordinator) recoverWhileLeading(ctx context.Context) {
	for {
		leading, err := c.replica.AwaitLeadership(ctx)
		if err != nil {
			return
		}
		var horizon uint64
		for leading.Err() == nil {
			horizon = c.recoverUpTo(leading, horizon)
			select {
			case <-leading.Done():
			case <-time.After(recoveryInterval):
			}
		}
	}
}

// recoverUpTo ends the unfinished attempts with numbers up to horizon. It returns the horizon for the next round.
func (c *coordinator) recoverUpTo(ctx context.Context, horizon uint64) uint64 {
	state, err := c.readState(ctx)
	if err != nil {
		slog.Warn("the recovery cannot read the decisions", "error", err)
		return horizon
	}
	attempts := slices.Collect(maps.Keys(state.Open))
	// A PREPARE can land after its attempt was aborted. Only the database then knows of it.
	for side, db := range c.databases {
		limited, cancel := context.WithTimeout(ctx, timeout)
		prepared, err := db.listPrepared(limited)
		cancel()
		if err != nil {
			slog.Warn("the recovery cannot list the prepared transactions", "database", side, "error", err)
		}
		attempts = append(attempts, prepared...)
	}
	slices.Sort(attempts)
	for _, attempt := range slices.Compact(attempts) {
		if attempt > horizon {
			break
		}
		if err := c.recoverAttempt(ctx, attempt); err != nil {
			slog.Warn("the recovery cannot finish an attempt yet", "attempt", attempt, "error", err)
		}
	}
	return state.Last
}

// recoverAttempt gets its decision from a command, because what it has read may be out of date: a commit can be on its way.
func (c *coordinator) recoverAttempt(ctx context.Context, attempt uint64) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	decision, err := c.replica.Submit(ctx, Command{Action: Abort, Attempt: attempt})
	if err != nil {
		return err
	}
	if err := c.finish(ctx, decision); err != nil {
		return err
	}
	slog.Info("the recovery has finished an attempt", "attempt", attempt, "committed", decision.IsCommitted)
	return nil
}

func (c *coordinator) readState(ctx context.Context) (state Decisions, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err = c.replica.Read(ctx, func(d *Decisions) { state = d.Snapshot() })
	return state, err
}
