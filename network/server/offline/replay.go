package offline

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zab"
	"quorumlab/protocols/zookeeper/tree"
)

// replay executes the log of one generation on its snapshot, with the server's own state machine.
type replay struct {
	// StateMachine is tree. The method Apply takes the place of its own.
	protocols.StateMachine
	tree *tree.Tree
	// sessions is the layer that skips an operator's repeated commands.
	sessions *kv.Sessions
	log      []protocols.Record
	// last is Zab's zxid of the last transaction that was executed. A transaction may hold many operations.
	last zab.Zxid
	// until is where the replay ends, and hasArrived is true once it has.
	until      Point
	hasArrived bool
	// isUndated is true between a restore or a migration, whose time the log lacks, and the next operation.
	isUndated bool
	onChange  func(Change)
	// deletedEphemerals says which of the paths that the current batch deletes were ephemeral before it.
	deletedEphemerals map[string]bool
}

func newReplay(generation wal.Generation) (*replay, error) {
	disk, err := generation.Read()
	if err != nil {
		return nil, err
	}
	snapshot, isSnapshot := disk.Snapshot.(zab.Snapshot)
	if disk.SnapshotDamaged || disk.Snapshot != nil && !isSnapshot {
		return nil, fmt.Errorf("%w: a snapshot cannot be read\n  hint: use the folder of another server", ErrDamaged)
	}
	r := &replay{tree: tree.New(), log: disk.Log, last: snapshot.Zxid}
	r.StateMachine = r.tree
	r.sessions = kv.NewSessions(r)
	r.sessions.Restore(snapshot.State)
	return r, nil
}

// start returns a replay that has only the position of r, so that the rest can be freed.
func (r *replay) start() *replay {
	return &replay{tree: &tree.Tree{Zxid: r.tree.Zxid, Time: r.tree.Time}, last: r.last}
}

func (r *replay) position() Position {
	if r.tree.Time == 0 {
		return Position{Zxid: r.tree.Zxid}
	}
	return Position{r.tree.Zxid, time.UnixMilli(r.tree.Time).UTC()}
}

// run executes the log until r.until, or up to the snapshot of next if that is not nil.
func (r *replay) run(next *replay) error {
	isAfterDamage := false
	for _, record := range r.log {
		if r.hasArrived = r.hasArrived || r.until.Zxid != 0 && r.until.Zxid <= r.tree.Zxid; r.hasArrived || next != nil && r.last >= next.last {
			return nil
		}
		transaction, isReadable := record.(zab.Transaction)
		switch {
		case !isReadable:
			isAfterDamage = true
		case transaction.Zxid <= r.last:
			isAfterDamage = false // The snapshot includes what was lost.
		case isAfterDamage && transaction.Zxid != r.last+1:
			return r.damageError()
		case next != nil && transaction.Zxid > next.last:
			return nil
		default:
			isAfterDamage, r.last = false, transaction.Zxid
			r.sessions.Apply(transaction.Client, transaction.Request, transaction.Command)
		}
	}
	if r.hasArrived = r.hasArrived || r.until.Zxid != 0 && r.until.Zxid <= r.tree.Zxid; isAfterDamage && !r.hasArrived {
		return r.damageError()
	}
	return nil
}

// hasLogged reports whether the given transaction is the last that was executed, or is in the log.
func (r *replay) hasLogged(zxid zab.Zxid) bool {
	return r.last == zxid || slices.ContainsFunc(r.log, func(record protocols.Record) bool {
		transaction, _ := record.(zab.Transaction)
		return transaction.Zxid == zxid
	})
}

func (r *replay) damageError() error {
	return fmt.Errorf("%w: the log cannot be read after %s", ErrDamaged, r.position())
}

// Apply executes a command, as far as it is not after r.until.
func (r *replay) Apply(command protocols.Command) protocols.Result {
	if batch, isBatch := tree.BatchOf(command); isBatch {
		r.executeBatch(batch)
		return nil
	}
	switch c := command.(type) {
	case tree.Graft:
		if r.hasArrived = r.until.precedes(0, c.Time); !r.hasArrived {
			outcome, _ := r.tree.Graft(c)
			r.report(&outcome, c.Time, "restore", nil)
		}
		return nil
	case tree.AdvanceGraft:
		if r.hasArrived = r.until.precedes(0, c.Time); !r.hasArrived {
			outcome, _ := r.tree.AdvanceGraft(c)
			r.report(&outcome, c.Time, "restore", nil)
		}
		return nil
	}
	before := r.tree.LoadStatus
	result := r.tree.Apply(command)
	r.isUndated = r.isUndated || r.tree.LoadStatus != before
	return result
}

// executeBatch executes the operations of a batch up to r.until.
func (r *replay) executeBatch(batch tree.BudgetedBatch) {
	if r.hasArrived = r.until.precedes(0, batch.Time); r.hasArrived {
		return
	}
	r.isUndated = false
	if left := r.until.Zxid - r.tree.Zxid; r.until.Zxid != 0 && left < int64(len(batch.Entries)) {
		// An entry takes one zxid or none. What it does depends on the cost of those before it, so each try begins anew.
		before, all := r.tree.Snapshot(), batch.Entries
		for count := left; r.tree.Zxid < r.until.Zxid && count <= int64(len(all)); count += r.until.Zxid - r.tree.Zxid {
			r.tree.Restore(before)
			batch.Entries = all[:count]
			r.tree.Execute(batch, nil)
		}
		if r.tree.Zxid < r.until.Zxid {
			r.tree.Restore(before)
			batch.Entries = all
			r.tree.Execute(batch, nil)
		}
		return
	}
	if r.onChange == nil {
		r.tree.Execute(batch, nil)
		return
	}
	r.executeAndReport(batch)
}
