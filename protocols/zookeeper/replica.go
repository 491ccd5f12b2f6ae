package zookeeper

import (
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// Replica is the replicator's state machine: the data tree, plus the outcomes that the enclosing
// Server has not processed yet. Its snapshots contain only the tree.
type Replica struct {
	// Tree is the replicated data tree.
	tree.Tree
	// Outcomes are the outcomes of the operations applied since the server's last step, in order.
	Outcomes tree.Outcomes
	// Restores counts how often a snapshot or a backup has replaced the tree. The operations that
	// were skipped in this way have no outcomes.
	Restores uint64
}

// Apply implements protocols.StateMachine. For a tree.Batch it returns nil and appends the outcomes
// to r.Outcomes.
func (r *Replica) Apply(command protocols.Command) protocols.Result {
	if batch, ok := command.(tree.Batch); ok {
		r.Outcomes = r.Execute(batch, r.Outcomes)
		return nil
	}
	before := r.LoadStatus
	result := r.Tree.Apply(command)
	if r.LoadStatus != before {
		r.onStateReplaced()
	}
	return result
}

// Restore implements protocols.StateMachine.
func (r *Replica) Restore(snapshot protocols.Record) {
	r.Tree.Restore(snapshot)
	r.onStateReplaced()
}

// onStateReplaced records that a snapshot or a backup has replaced the tree, and discards the
// unprocessed outcomes.
func (r *Replica) onStateReplaced() {
	r.Restores++
	r.Outcomes = nil
}

// minReusedOutcomes is the smallest capacity at which a slice of outcomes is kept for reuse.
const minReusedOutcomes = 16

// recycle reuses the memory of processed outcomes for the next ones. The caller must not use the
// slice afterwards.
func (r *Replica) recycle(done tree.Outcomes) {
	if clear(done); r.Outcomes == nil && cap(done) >= minReusedOutcomes {
		r.Outcomes = done[:0]
	}
}
