package checker

import (
	"maps"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// GroundTruth holds facts about a run that no client can observe, because they come from the
// state of the nodes. Reports compare them with the client history.
type GroundTruth struct {
	// ReplicaValues lists every change of a key's value at a node, in order. It is empty if the
	// nodes do not expose their data (protocols.Replica).
	ReplicaValues []measure.ReplicaValue
	// Owners maps each key to the names of the nodes that should store it and are running at the
	// end of the run. It is nil if the protocol stores each key on only one node.
	Owners map[string][]string
	// Requests lists the client requests that reached a node, in order.
	Requests []measure.Request
	// Decisions lists the nodes' decisions to commit or abort transactions, in order.
	Decisions []measure.Decision
	// Lost lists the IDs of the acknowledged writes that no node has at the end, although no other
	// write can have overwritten them.
	Lost []int
	// Superseded lists the IDs of the acknowledged writes that no node has at the end because a
	// concurrent write won, as happens under last-writer-wins.
	Superseded []int
	// LostKnown is true if Lost and Superseded could be computed, which requires that at least one
	// replica is running at the end of the run.
	LostKnown bool
}

// truthRecorder collects facts that clients cannot observe, such as the values that each replica
// held over time, by inspecting the nodes after every step.
type truthRecorder struct {
	truth GroundTruth
	// clients is the highest ID of a client whose requests are recorded. Higher IDs belong to
	// special clients, such as an operator who changes the membership.
	clients int
	// values[i] is a copy of the data that node i+1 had when it was last inspected.
	values []map[string]string
	// unanswered maps each request that awaits a reply to its index in truth.Requests.
	unanswered map[requestAtNode]int
}

// requestAtNode identifies a client's request at one of the nodes that received it.
type requestAtNode struct {
	node    protocols.NodeID
	client  protocols.ClientID
	request uint64
}

// newTruthRecorder returns a recorder of facts that clients cannot observe, such as each replica's
// values, for a run with the given numbers of nodes and clients.
func newTruthRecorder(nodes, clients int) *truthRecorder {
	return &truthRecorder{clients: clients, values: make([]map[string]string, nodes), unanswered: map[requestAtNode]int{}}
}

// observe records the client requests, replies, commit or abort decisions and changes of replica
// data in a simulator step.
func (t *truthRecorder) observe(w *sim.World, step *sim.Step) {
	if step.Stopped != 0 {
		t.recordCrash(w, step)
	}
	if step.Node == 0 {
		return
	}
	mayHaveChanged := false // A node's data changes only if it syncs, recovers or emits a note.
	switch e := step.Event.(type) {
	case protocols.Requested:
		key := requestAtNode{step.Node, e.Client, e.Request}
		if _, isRetry := t.unanswered[key]; !isRetry && int(e.Client) <= t.clients {
			t.unanswered[key] = len(t.truth.Requests)
			t.truth.Requests = append(t.truth.Requests, measure.Request{At: int64(step.Time)})
		}
	case protocols.Persisted, protocols.Recovered:
		mayHaveChanged = true
	}
	for _, effect := range step.Effects {
		switch e := effect.(type) {
		case protocols.Reply:
			key := requestAtNode{step.Node, e.Client, e.Request}
			if i, ok := t.unanswered[key]; ok {
				t.truth.Requests[i].Answered, t.truth.Requests[i].Refusal = e.Refusal == "", e.Refusal
				delete(t.unanswered, key)
			}
		case protocols.Note:
			mayHaveChanged = true
			if e.Kind == protocols.Decided || e.Kind == protocols.Heuristic {
				t.truth.Decisions = append(t.truth.Decisions, measure.Decision{Transaction: e.Slot, Commit: e.Text == protocols.Commit})
			}
		}
	}
	if mayHaveChanged {
		t.recordValues(w, step)
	}
}

// recordCrash records that a node has stopped, and that it will never answer its open requests.
func (t *truthRecorder) recordCrash(w *sim.World, step *sim.Step) {
	for key, i := range t.unanswered {
		if key.node == step.Stopped {
			t.truth.Requests[i].Crashed = true
			delete(t.unanswered, key)
		}
	}
	if t.values[step.Stopped-1] != nil {
		t.values[step.Stopped-1] = nil
		t.truth.ReplicaValues = append(t.truth.ReplicaValues, measure.ReplicaValue{At: int64(step.Time), Node: w.Setup().Name(step.Stopped), Down: true})
	}
}

// recordValues inspects the node that acted in the given simulator step, and records the keys whose
// values have changed since its last inspection.
func (t *truthRecorder) recordValues(w *sim.World, step *sim.Step) {
	machine := &w.Nodes[step.Node-1]
	node, ok := protocols.As[protocols.Replica](machine.Node)
	if !ok || !machine.Up {
		return
	}
	store, ok := node.StateMachine().(*kv.KV)
	before := t.values[step.Node-1]
	if !ok || before != nil && maps.Equal(before, store.Values) {
		return
	}
	shard, _ := protocols.As[protocols.ShardReplica](node)
	changed := map[string]history.Value{}
	for key, value := range store.Values {
		if old, had := before[key]; (!had || old != value) && (shard == nil || shard.OwnsKey(key)) {
			changed[key] = history.Some(value)
		}
	}
	for key := range before {
		if _, has := store.Values[key]; !has {
			changed[key] = history.Value{}
		}
	}
	name := w.Setup().Name(step.Node)
	for _, key := range slices.Sorted(maps.Keys(changed)) {
		t.truth.ReplicaValues = append(t.truth.ReplicaValues, measure.ReplicaValue{At: int64(step.Time), Node: name, Key: key, Value: changed[key]})
	}
	t.values[step.Node-1] = maps.Clone(store.Values)
}

// finish returns the facts that were collected by inspecting the nodes during the run. It first
// adds those that depend on the final state: which replicas store each key, and which acknowledged
// writes are missing.
func (t *truthRecorder) finish(r *Recording) *GroundTruth {
	replicas, writes := r.Replicas(), IndexWrites(r.History)
	t.truth.LostKnown = len(replicas) > 0
	if !r.World.Setup().Protocol.Sharded {
		t.truth.Owners = t.owners(replicas)
	}
	for i := range r.History {
		op := &r.History[i]
		if op.Outcome != history.OK || !op.MayWrite() || !t.truth.LostKnown || AnyReplicaHas(replicas, op.Key, op.In) {
			continue
		}
		switch {
		case writes.IsLast(op):
			t.truth.Lost = append(t.truth.Lost, op.ID)
		case !slices.ContainsFunc(writes[op.Key], func(o *history.Operation) bool { return o.MayWrite() && o.Invoke > op.Return }):
			t.truth.Superseded = append(t.truth.Superseded, op.ID)
		}
	}
	return &t.truth
}

// owners returns a map from each key that was stored during the run to the names of the replicas
// that are responsible for it. Only the given replicas are considered.
func (t *truthRecorder) owners(replicas []Replica) map[string][]string {
	owners := map[string][]string{}
	for _, v := range t.truth.ReplicaValues {
		if _, done := owners[v.Key]; done || v.Down {
			continue
		}
		names := []string{}
		for i := range replicas {
			if replicas[i].Owns(v.Key) {
				names = append(names, replicas[i].Name)
			}
		}
		owners[v.Key] = names
	}
	return owners
}
