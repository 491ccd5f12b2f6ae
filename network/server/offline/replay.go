package offline

import (
	"crypto/sha256"
	"fmt"
	"iter"
	"math"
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
	log      iter.Seq2[protocols.Record, error]
	// last is Zab's zxid of the last transaction that was executed. A transaction may hold many operations.
	last zab.Zxid
	// until is the zxid after which no operation is executed.
	until int64
	observers
	// deleted describes the znodes that the current batch asks to delete.
	deleted map[string]tree.Znode
	// written describes those that it writes, as of the latest operation that has been reported.
	written map[string]tree.Znode
}

// observers holds the functions that a replay calls, each of which may be nil.
type observers struct {
	onChange func(Change)
	// onStep is called for a command that has taken the tree from one zxid to another, at a Unix time in milliseconds.
	onStep func(from, to, millis int64)
}

func newReplay(generation wal.Generation) (*replay, error) {
	record, err := generation.Snapshot()
	if err != nil {
		return nil, err
	}
	snapshot, isSnapshot := record.(zab.Snapshot)
	if record != nil && !isSnapshot {
		return nil, fmt.Errorf("%w: a snapshot is a %T", ErrDamaged, record)
	}
	r := &replay{tree: tree.New(), log: generation.Records(), last: snapshot.Zxid, until: math.MaxInt64}
	r.StateMachine = r.tree
	r.sessions = kv.NewSessions(r)
	r.sessions.Restore(snapshot.State)
	return r, nil
}

// A checkpoint is what is kept of a snapshot while the generation before it is replayed, in place of a second tree.
type checkpoint struct {
	Position
	last   zab.Zxid
	digest [sha256.Size]byte
}

func (r *replay) position() Position {
	if r.tree.Time == 0 {
		return Position{Zxid: r.tree.Zxid}
	}
	return Position{r.tree.Zxid, time.UnixMilli(r.tree.Time).UTC()}
}

// run executes the log until r.until, but not beyond next, which may be nil. It reports whether the log leads to next.
// If it does not, its last transactions may never have been committed.
func (r *replay) run(next *checkpoint) (isConnected bool, err error) {
	if next != nil && next.last == r.last {
		return true, nil
	}
	isAfterDamage := false
	for record, err := range r.log {
		transaction, isReadable := record.(zab.Transaction)
		hasArrived := r.tree.Zxid >= r.until
		switch zxid := transaction.Zxid; {
		case hasArrived && next == nil:
			return false, nil
		case err != nil:
			return false, err
		case !isReadable:
			isAfterDamage = true
		case zxid <= r.last:
			isAfterDamage = false // The snapshot includes what was lost.
		case hasArrived:
		case isAfterDamage && zxid != r.last+1:
			return false, r.damageError()
		case next != nil && zxid > next.last:
			return false, nil
		case !zxid.Follows(r.last): // The pointer to a snapshot from a peer is lost.
			return false, r.damageError()
		default:
			isAfterDamage, r.last = false, zxid
			r.sessions.Apply(transaction.Client, transaction.Request, transaction.Command)
		}
		if next != nil && isReadable && transaction.Zxid == next.last {
			return true, nil
		}
	}
	if isAfterDamage && r.tree.Zxid < r.until {
		return false, r.damageError()
	}
	return false, nil
}

func (r *replay) damageError() error {
	return fmt.Errorf("%w: the log cannot be read after %s", ErrDamaged, r.position())
}

// Apply executes a command, as far as it is not after r.until.
func (r *replay) Apply(command protocols.Command) protocols.Result {
	from, millis := r.tree.Zxid, int64(0)
	switch c := command.(type) {
	case tree.Batch, tree.BudgetedBatch:
		batch, _ := tree.BatchOf(c)
		r.executeBatch(batch)
		millis = batch.Time
	case tree.Graft:
		outcome, _ := r.tree.Graft(c)
		r.report(&outcome, c.Time, "restore", nil, nil)
		millis = c.Time
	case tree.AdvanceGraft:
		outcome, _ := r.tree.AdvanceGraft(c)
		r.report(&outcome, c.Time, "restore", nil, nil)
		millis = c.Time
	case tree.Mark: // It would keep an older version of the tree in memory.
	default:
		return r.tree.Apply(command)
	}
	if r.onStep != nil && r.tree.Zxid != from {
		r.onStep(from, r.tree.Zxid, millis)
	}
	return nil
}

// executeBatch executes the operations of a batch up to r.until.
func (r *replay) executeBatch(batch tree.BudgetedBatch) {
	if left := r.until - r.tree.Zxid; left < int64(len(batch.Entries)) {
		// An entry takes one zxid or none. What it does depends on the cost of those before it, so each try begins anew.
		before, all := r.tree.Snapshot(), batch.Entries
		for count := left; r.tree.Zxid < r.until && count <= int64(len(all)); count += r.until - r.tree.Zxid {
			r.tree.Restore(before)
			batch.Entries = all[:count]
			r.tree.Execute(batch, nil)
		}
		if r.tree.Zxid < r.until {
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
