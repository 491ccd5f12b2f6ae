package record

import (
	"slices"
	"strings"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// Replica is a node that is running at the end of a run, with its state machine.
type Replica struct {
	// ID identifies the node.
	ID protocols.NodeID
	// Name is the node's name in the scenario.
	Name string
	// Machine is the node's state machine.
	Machine protocols.StateMachine
	// Shard tells which keys the node is responsible for. It is nil if the node stores all keys.
	Shard protocols.ShardReplica
}

// Replicas returns the nodes that expose a state machine and have neither crashed nor halted.
func (r *Recording) Replicas() []Replica {
	var replicas []Replica
	for i := range r.World.Nodes {
		machine := &r.World.Nodes[i]
		name := r.World.Setup().Name(machine.ID)
		isDown := slices.ContainsFunc(r.Faults, func(f faultlog.FaultSpan) bool { return f.Open && f.Kind == sim.FaultCrash && f.Node == name })
		if node, ok := protocols.As[protocols.Replica](machine.Node); ok && node.StateMachine() != nil && !isDown {
			shard, _ := protocols.As[protocols.ShardReplica](node)
			replicas = append(replicas, Replica{ID: machine.ID, Name: name, Machine: node.StateMachine(), Shard: shard})
		}
	}
	return replicas
}

// Owns reports whether the replica is responsible for storing a key.
func (r *Replica) Owns(key string) bool { return r.Shard == nil || r.Shard.OwnsKey(key) }

// Value returns the replica's value for a key, or the zero Value if it does not have the key.
func (r *Replica) Value(key string) history.Value {
	answer, _ := r.Machine.Query(kv.Command{Op: kv.Get, Key: key})
	if result, ok := answer.(kv.Result); ok && result.Found {
		return history.Some(result.Value)
	}
	return history.Value{}
}

// AnyReplicaHas reports whether some replica stores the given value for a key, alone or as one of
// several concurrent versions. The zero Value stands for a deleted key, and matches only at a
// replica that is responsible for the key.
func AnyReplicaHas(replicas []Replica, key string, value history.Value) bool {
	return slices.ContainsFunc(replicas, func(r Replica) bool {
		stored := r.Value(key)
		if !stored.Present || !value.Present {
			return stored == value && r.Owns(key)
		}
		return slices.Contains(strings.Split(stored.Text, kv.SiblingSeparator), value.Text)
	})
}

// WritesByKey lists, for each key, the operations that may have changed it, in order of invocation.
type WritesByKey map[string][]*history.Operation

// IndexWrites returns, for each key, the writes and bank transfers in a history that may have
// changed it.
func IndexWrites(ops history.History) WritesByKey {
	writes := WritesByKey{}
	for i := range ops {
		switch op := &ops[i]; {
		case op.MayWrite():
			writes[op.Key] = append(writes[op.Key], op)
		case op.Kind == history.Transfer && (op.Swapped || op.Outcome == history.Info):
			writes[op.Key] = append(writes[op.Key], op)
			writes[op.To] = append(writes[op.To], op)
		}
	}
	return writes
}

// IsLast reports whether every other write to op.Key had finished before op began, so that none can
// have overwritten op. A write with an unknown outcome never counts as finished.
func (w WritesByKey) IsLast(op *history.Operation) bool {
	for _, other := range slices.Backward(w[op.Key]) { // The latest write nearly always decides.
		if other.ID != op.ID && (other.Outcome == history.Info || other.Return >= op.Invoke) {
			return false
		}
	}
	return true
}
