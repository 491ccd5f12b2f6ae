package main

import "maps"

// Decisions is the replicated state machine. It decides whether an attempt at a transfer commits.
//
// An attempt that is not open can never commit, because no number is given out twice. So an abort needs no record (presumed abort).
type Decisions struct {
	// Last is the number of the latest attempt.
	Last uint64
	// Open holds false for each undecided attempt, and true for each committed one that a database may still have to finish.
	Open map[uint64]bool
}

// Action is the kind of a command.
type Action string

const (
	// Begin opens an attempt with a new number.
	Begin Action = "begin"
	// Commit commits an undecided attempt. Only the request that began it may send this, after both databases have prepared.
	Commit Action = "commit"
	// Abort aborts an undecided attempt. Anybody may send this at any time.
	Abort Action = "abort"
	// Forget removes a committed attempt that both databases have finished. The attempt then looks aborted, but nothing
	// is left to roll back: both its PREPAREs came before the commit.
	Forget Action = "forget"
)

// Command is a command of Decisions.
type Command struct {
	// Action says what to do with the attempt.
	Action Action
	// Attempt is a number that Begin has returned. Begin ignores it.
	Attempt uint64
}

// Result is the state of an attempt after a command.
type Result struct {
	// Attempt is the number in the command, or the new one after Begin.
	Attempt uint64
	// IsCommitted is the decision after Commit or Abort. It may be the opposite of what the command has asked for.
	IsCommitted bool
}

// NewDecisions returns the state before the first attempt.
func NewDecisions() *Decisions { return &Decisions{Open: map[uint64]bool{}} }

// Apply implements replica.StateMachine.
func (d *Decisions) Apply(c Command) Result {
	isCommitted, isOpen := d.Open[c.Attempt]
	switch {
	case c.Action == Begin:
		d.Last++
		d.Open[d.Last] = false
		return Result{Attempt: d.Last}
	case c.Action == Commit && isOpen:
		d.Open[c.Attempt] = true
	case c.Action == Abort && !isCommitted, c.Action == Forget && isCommitted:
		delete(d.Open, c.Attempt)
	}
	return Result{Attempt: c.Attempt, IsCommitted: d.Open[c.Attempt]}
}

// Snapshot implements replica.StateMachine.
func (d *Decisions) Snapshot() Decisions { return Decisions{Last: d.Last, Open: maps.Clone(d.Open)} }

// Restore implements replica.StateMachine.
func (d *Decisions) Restore(snapshot Decisions) {
	d.Last = snapshot.Last
	clear(d.Open)
	maps.Copy(d.Open, snapshot.Open)
}
