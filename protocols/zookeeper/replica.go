package zookeeper

import (
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// Replica is the tree plus the outcomes that the enclosing server has not seen yet. It is
// the Replicator's state machine; its snapshots are the tree's.
type Replica struct {
	tree.Tree
	// Outcomes are the outcomes since the last step, in order. Restored counts how often the
	// state was replaced; the skipped operations have no outcomes.
	Outcomes tree.Outcomes
	Restores uint64
}

// Apply implements protocols.StateMachine. A Batch has no result: its outcomes wait in Done.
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

func (r *Replica) onStateReplaced() {
	r.Restores++
	r.Outcomes = nil
}

// minReusedOutcomes is the minimum number of outcomes whose memory is worth keeping for reuse.
const minReusedOutcomes = 16

// recycle takes back outcomes that were taken from Done, and are no longer needed.
func (r *Replica) recycle(done tree.Outcomes) {
	if clear(done); r.Outcomes == nil && cap(done) >= minReusedOutcomes {
		r.Outcomes = done[:0]
	}
}
