package record

import (
	"slices"

	"quorumlab/checker/history"
	"quorumlab/sim/narrate"
)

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
