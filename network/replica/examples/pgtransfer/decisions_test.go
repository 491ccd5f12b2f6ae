package main

import (
	"fmt"
	"maps"
	"quorumlab/tui/replicatest"
	"testing"

	"pgregory.net/rapid"
)

// audited adds the history that an invariant needs to see a decision change.
type audited struct {
	Decisions Decisions
	// Told holds the first decision that a coordinator was told for each attempt. Forget turns it into an abort.
	Told map[uint64]bool
}

func newAudited() *audited { return &audited{*NewDecisions(), map[uint64]bool{}} }

func (a *audited) Apply(c Command) Result {
	result := a.Decisions.Apply(c)
	_, wasTold := a.Told[c.Attempt]
	switch {
	case c.Action == Begin, c.Attempt > a.Decisions.Last:
	case c.Action == Forget && wasTold:
		a.Told[c.Attempt] = false
	case c.Action != Forget && !wasTold:
		a.Told[c.Attempt] = result.IsCommitted
	}
	return result
}

func (a *audited) Snapshot() audited { return audited{a.Decisions.Snapshot(), maps.Clone(a.Told)} }

func (a *audited) Restore(snapshot audited) {
	a.Decisions.Restore(snapshot.Decisions)
	clear(a.Told)
	maps.Copy(a.Told, snapshot.Told)
}

func keepsExactlyTheCommits(a *audited) error {
	for attempt, told := range a.Told {
		if isCommitted, isOpen := a.Decisions.Open[attempt]; isCommitted != told || isOpen != told {
			return fmt.Errorf("attempt %d should have committed=%t, but the open ones are %v", attempt, told, a.Decisions.Open)
		}
	}
	return nil
}

func TestDecisionsAreFinal(t *testing.T) {
	commands := rapid.Custom(func(t *rapid.T) Command {
		return Command{
			Action:  rapid.SampledFrom([]Action{Begin, Commit, Abort, Forget}).Draw(t, "action"),
			Attempt: rapid.Uint64Range(1, 3).Draw(t, "attempt"),
		}
	})
	replicatest.Check(t, newAudited, commands, keepsExactlyTheCommits)
}
