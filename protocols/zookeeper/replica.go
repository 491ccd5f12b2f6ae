package zookeeper

import (
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// Replica is the tree plus the outcomes that the enclosing server has not seen yet. It is
// the Replicator's state machine; its snapshots are the tree's.
type Replica struct {
	tree.Tree
	// Done are the outcomes since the last step, in order. Restored counts how often the
	// state was replaced; the skipped operations have no outcomes.
	Done     tree.Outcomes
	Restored uint64
}

// Apply implements protocols.StateMachine. A Batch has no result: its outcomes wait in Done.
func (r *Replica) Apply(command protocols.Command) protocols.Result {
	if batch, ok := command.(tree.Batch); ok {
		r.Done = r.Execute(batch, r.Done)
		return nil
	}
	before := r.Loaded
	result := r.Tree.Apply(command)
	if r.Loaded != before {
		r.replaced()
	}
	return result
}

// Restore implements protocols.StateMachine.
func (r *Replica) Restore(snapshot protocols.Record) {
	r.Tree.Restore(snapshot)
	r.replaced()
}

func (r *Replica) replaced() {
	r.Restored++
	r.Done = nil
}

// reusedFrom is the minimum number of outcomes whose memory is worth keeping for reuse.
const reusedFrom = 16

// recycle takes back outcomes that were taken from Done, and are no longer needed.
func (r *Replica) recycle(done tree.Outcomes) {
	if clear(done); r.Done == nil && cap(done) >= reusedFrom {
		r.Done = done[:0]
	}
}
