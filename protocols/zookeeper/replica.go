package zookeeper

import (
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// Replica is the state machine that the consensus protocol replicates: the tree of znodes. It also
// buffers the outcomes of applied operations until the server has turned them into responses and
// watch events. Its snapshots contain only the tree.
type Replica struct {
	// Tree is the replicated data tree.
	tree.Tree
	// Outcomes are the outcomes of the operations applied since the server's last step, in order.
	Outcomes tree.Outcomes
	// Restores counts how often a snapshot or a backup has replaced the tree. The operations that
	// were skipped in this way have no outcomes.
	Restores uint64
}

// Apply executes a committed command on the tree. For a batch of operations it returns nil, and
// appends their outcomes to r.Outcomes for the server to deliver.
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

// Restore replaces the tree of znodes with a snapshot. It discards the results of operations that
// were applied before, if the ZooKeeper server has not yet passed them on to its clients.
func (r *Replica) Restore(snapshot protocols.Record) {
	r.Tree.Restore(snapshot)
	r.onStateReplaced()
}

// onStateReplaced records that a snapshot or a backup has replaced the tree of znodes. It discards
// the results of earlier operations that the server has not yet turned into responses and watch
// events.
func (r *Replica) onStateReplaced() {
	r.Restores++
	r.Outcomes = nil
}

// minReusedOutcomes is the smallest capacity at which a buffer of operation results is kept for the
// next batch instead of being left to the garbage collector.
const minReusedOutcomes = 16

// recycle hands a slice of operation results back to the replica, which reuses its memory for later
// operations. The caller must have delivered the results in the slice, and must not use the slice
// afterwards.
func (r *Replica) recycle(outcomes tree.Outcomes) {
	if clear(outcomes); r.Outcomes == nil && cap(outcomes) >= minReusedOutcomes {
		r.Outcomes = outcomes[:0]
	}
}
