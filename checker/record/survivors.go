package record

import (
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// changesWithoutCopy returns the IDs of the acknowledged changes to keys that no running server stores. That is so for all keys
// if none runs, and for those of a shard that is down or has lost its disk.
func changesWithoutCopy(r *Recording) (ids []int) {
	setup := r.World.Setup()
	isLeft := func(machine sim.Machine) bool {
		_, isShard := protocols.As[commit.Participant](machine.Node)
		return machine.Up && (!isShard || invariant.ResourceOf(machine.Node) != nil)
	}
	isAnyLeft, owner := slices.ContainsFunc(r.World.Nodes[:setup.Servers()], isLeft) || setup.Servers() == 0, setup.Guarantees().Owner
	isGone := func(key string) bool { return !isAnyLeft || owner != nil && !isLeft(r.World.Nodes[owner(key)-1]) }
	for i := range r.History {
		op := &r.History[i]
		isAppendGone := func(m history.MicroOp) bool { return !m.Read && isGone(m.Key) }
		isChangeGone := op.MayWrite() && isGone(op.Key) || op.Kind == history.Transfer && op.Swapped && (isGone(op.Key) || isGone(op.To))
		if op.Outcome == history.OK && (isChangeGone || slices.ContainsFunc(op.MicroOps, isAppendGone)) {
			ids = append(ids, op.ID)
		}
	}
	return ids
}

// writesBeyondSurvivors returns the IDs of the acknowledged writes that began after the last one that any of the given
// replicas has applied or logged. It returns nil unless the replicas keep logs and each change is a write of a value,
// since only then does a replica's content tell how far it has come.
func writesBeyondSurvivors(r *Recording, survivors []Replica) (ids []int) {
	isLogged := map[string]bool{}
	for _, replica := range survivors {
		d := narrate.Of(r.World.Setup()).DescribeNode(r.World, replica.ID)
		if !d.HasLog {
			return nil
		}
		for _, cell := range d.Log {
			isLogged[cell.Value] = true
		}
	}
	if slices.ContainsFunc(r.History, func(op history.Operation) bool {
		return op.Kind != history.Read && (op.Kind != history.Write || !op.In.Present)
	}) {
		return nil
	}
	var reached int64
	for i := range r.History {
		op := &r.History[i]
		if !op.MayWrite() || !isLogged[op.In.Text] && !AnyReplicaHas(survivors, op.Key, op.In) {
			continue
		}
		if op.Outcome != history.OK { // It may follow any other write in the log.
			return nil
		}
		reached = max(reached, op.Return)
	}
	for i := range r.History {
		if op := &r.History[i]; op.MayWrite() && op.Outcome == history.OK && op.Invoke > reached {
			ids = append(ids, op.ID)
		}
	}
	return ids
}

// transactionsLeftBehind returns the IDs of the acknowledged transactions that only stopped nodes have, although another
// leader has gone on since. Their values do not identify them, as those of writes do.
func (t *truthRecorder) transactionsLeftBehind(r *Recording) (ids []int) {
	if g := r.World.Setup().Guarantees(); g.KeepsWrites || !slices.Contains(g.Waived, property.Linearizable) {
		return nil // A survivor may have them in its log, and not have applied them yet.
	}
	isUp := func(node protocols.NodeID) bool { return r.World.Nodes[node-1].Up }
	for _, entry := range t.entries {
		if entry.holders == nil || slices.ContainsFunc(entry.holders, isUp) || entry.ackedAt > t.electedAt || entry.undoneAt == 0 && entry.ackedAt < t.restoredAt {
			continue
		}
		if i := entry.indexIn(r.History); i >= 0 && !r.History[i].MayWrite() {
			ids = append(ids, r.History[i].ID)
		}
	}
	slices.Sort(ids)
	return ids
}
