package record

import (
	"maps"
	"slices"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// GroundTruth holds facts about a run that no client can observe, because they come from the
// state of the nodes. Reports compare them with the client history.
type GroundTruth struct {
	// Replicas holds the values of the nodes that expose their data (protocols.Replica).
	measure.Replicas
	// Requests lists the client requests that reached a node, in order.
	Requests []measure.Request
	// Decisions lists the nodes' decisions to commit or abort transactions, in order.
	Decisions []measure.Decision
	// Transactions lists the transactions with several participants, in the order in which they began.
	Transactions []measure.Transaction
	// Lost lists the IDs of the acknowledged writes that no node has at the end, although no other
	// write can have overwritten them, and of those that measure.Replicas.DiscardedWrites finds.
	Lost []int
	// UndoneAt adds to Lost, by their IDs, the acknowledged operations of any kind whose log entries were undone by all
	// nodes that had applied them. It says when the last did so.
	UndoneAt map[int]time.Duration
	// LostKnown is true if Lost could be computed, which requires that the nodes can be inspected.
	LostKnown bool
	// HasUntracedWrites is true if Lost may lack writes because their values do not identify them, as with deletes and transfers.
	HasUntracedWrites bool
	// HasHalted is true if the cluster, or one of its shards, has not gone on after a crash, or does not show its data. What its
	// disks hold is then unknown, so Lost has only the writes that were lost before.
	HasHalted bool
	// BeyondSurvivors lists, acknowledged changes that no running node has, and that Lost lacks. They are lost if the
	// other nodes never return.
	BeyondSurvivors []int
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
	// electedAt is when a node last announced that it led.
	electedAt time.Duration
	// entries follows the log entry of each request. The node of its keys is 0.
	entries map[requestAtNode]*appliedEntry
	// undone lists those of them that some node has discarded.
	undone []*appliedEntry
	// restoredAt is when a node last took a snapshot for its state, which may hold entries that it has not applied itself.
	restoredAt   time.Duration
	transactions transactionMeter
}

// appliedEntry is a client's log entry that some node has applied.
type appliedEntry struct {
	session protocols.ClientID
	holders []protocols.NodeID
	// ackedAt is the time of its first successful reply, and undoneAt that at which a holder last discarded it.
	ackedAt, undoneAt time.Duration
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
	return &truthRecorder{
		clients: clients, values: make([]map[string]string, nodes),
		unanswered: map[requestAtNode]int{}, entries: map[requestAtNode]*appliedEntry{},
	}
}

// Observe records the client requests, replies, commit or abort decisions and changes of replica
// data in a simulator step.
func (t *truthRecorder) observe(w *sim.World, step *sim.Step) {
	t.transactions.observe(w, step)
	if step.Stopped != 0 {
		maps.DeleteFunc(t.unanswered, func(key requestAtNode, _ int) bool { return key.node == step.Stopped })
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
			t.truth.Requests = append(t.truth.Requests, measure.Request{At: int64(step.Time), Node: step.Node, Client: e.Client})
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
			if entry := t.entries[requestAtNode{0, e.Client, e.Request}]; entry != nil && entry.ackedAt == 0 && e.Refusal == "" {
				entry.ackedAt = step.Time
			}
		case protocols.Note:
			t.recordEntry(w, step, &e)
			mayHaveChanged = true
			if e.Kind == protocols.Leading {
				t.electedAt = step.Time
			}
			if e.Kind == protocols.Restored {
				t.restoredAt = step.Time
			}
			if e.Kind == protocols.Decided || e.Kind == protocols.Heuristic {
				t.truth.Decisions = append(t.truth.Decisions, measure.Decision{Transaction: e.Slot, Commit: e.Text == protocols.Commit})
			}
		}
	}
	if mayHaveChanged {
		t.recordValues(w, step)
	}
}

// recordEntry records that a node has applied or discarded a client's entry, if the note says so.
func (t *truthRecorder) recordEntry(w *sim.World, step *sim.Step, note *protocols.Note) {
	carrier, ok := note.Value.(protocols.CommandCarrier)
	if !ok {
		return
	}
	var key requestAtNode
	key.client, key.request = carrier.Origin()
	switch entry := t.entries[key]; {
	case note.Kind == protocols.Delivered && entry == nil:
		t.entries[key] = &appliedEntry{session: key.client, holders: []protocols.NodeID{step.Node}}
		if key.client > 0 && int(key.client) <= len(w.Clients) {
			t.entries[key].session = w.Clients[key.client-1].Session()
		}
	case note.Kind == protocols.Delivered:
		entry.holders = append(entry.holders, step.Node)
	case note.Kind == protocols.Discarded && entry != nil:
		entry.holders = slices.DeleteFunc(entry.holders, func(id protocols.NodeID) bool { return id == step.Node })
		entry.undoneAt = step.Time
		t.undone = append(t.undone, entry)
	}
}

// indexIn returns the index of the entry's operation, or -1 unless that has changed data and was acknowledged.
func (e *appliedEntry) indexIn(ops history.History) int {
	return slices.IndexFunc(ops, func(op history.Operation) bool {
		return op.Session == uint64(e.session) && op.Invoke < int64(e.ackedAt) && int64(e.ackedAt) <= op.Return && hasChangedData(&op)
	})
}

// hasChangedData reports whether an operation has certainly done so.
func hasChangedData(op *history.Operation) bool {
	return op.Outcome == history.OK && (op.MayWrite() || op.Swapped || slices.ContainsFunc(op.MicroOps, func(m history.MicroOp) bool { return !m.Read }))
}

// findUndoneWrites records the acknowledged operations whose entries no node has kept.
func (t *truthRecorder) findUndoneWrites(ops history.History) {
	t.truth.UndoneAt = map[int]time.Duration{}
	for _, entry := range t.undone {
		if i := entry.indexIn(ops); i >= 0 && len(entry.holders) == 0 {
			t.truth.UndoneAt[ops[i].ID] = entry.undoneAt
			t.truth.Lost = append(t.truth.Lost, ops[i].ID)
		}
	}
}

// findSplitTransactions records as lost the acknowledged transactions that some node has aborted.
func (t *truthRecorder) findSplitTransactions(ops history.History) {
	for _, txn := range t.truth.Transactions {
		if txn.SplitAt > 0 && slices.ContainsFunc(ops, func(op history.Operation) bool { return op.ID == txn.Operation && op.Outcome == history.OK }) {
			t.truth.Lost = append(t.truth.Lost, txn.Operation)
		}
	}
}

// recordValues inspects the node that acted in the given simulator step, and records the keys whose
// values have changed since its last inspection.
func (t *truthRecorder) recordValues(w *sim.World, step *sim.Step) {
	machine := &w.Nodes[step.Node-1]
	if !machine.Up {
		return
	}
	store, ok := narrate.StoreOf(machine.Node).(*kv.KV)
	known := t.values[step.Node-1]
	if !ok || known != nil && maps.Equal(known, store.Values) {
		return
	}
	if known == nil {
		known = map[string]string{}
		t.values[step.Node-1] = known
	}
	changed := map[string]history.Value{}
	for key, value := range store.Values {
		if old, had := known[key]; !had || old != value {
			changed[key], known[key] = history.Some(value), value
		}
	}
	for key := range known {
		if len(known) == len(store.Values) {
			break
		}
		if _, has := store.Values[key]; !has {
			changed[key] = history.Value{}
			delete(known, key)
		}
	}
	name := w.Setup().Name(step.Node)
	applied := appliedValues(step)
	for _, key := range slices.Sorted(maps.Keys(changed)) {
		update := measure.ReplicaValue{At: int64(step.Time), Node: name, Key: key, Value: changed[key], Applied: applied[key]}
		t.truth.ReplicaValues = append(t.truth.ReplicaValues, update)
	}
}

// appliedValues returns, by key, the values in the writes that a node has applied in a step.
func appliedValues(step *sim.Step) map[string][]history.Value {
	values := map[string][]history.Value{}
	for _, effect := range step.Effects {
		note, _ := effect.(protocols.Note)
		if carrier, ok := note.Value.(protocols.CommandCarrier); ok && note.Kind == protocols.Delivered {
			if command, ok := carrier.ClientCommand().(kv.Command); ok && command.Op != kv.Get {
				values[command.Key] = append(values[command.Key], history.Some(command.Value))
			}
		}
	}
	return values
}

// finish returns the facts that were collected by inspecting the nodes during the run. It first
// adds those that depend on the final state: which replicas store each key, and which acknowledged
// writes are missing.
func (t *truthRecorder) finish(r *Recording) *GroundTruth {
	replicas, writes, isSharded := r.Replicas(), IndexWrites(r.History), r.World.Setup().Protocol.Sharded
	t.truth.Transactions, t.truth.BeyondSurvivors = t.transactions.transactions(), changesWithoutCopy(r)
	t.truth.HasUntracedWrites, t.truth.HasHalted = true, t.truth.BeyondSurvivors != nil
	if t.truth.LostKnown = len(replicas) > 0 || isSharded || t.truth.HasHalted; !t.truth.LostKnown {
		return &t.truth
	}
	for _, replica := range replicas {
		t.truth.Running = append(t.truth.Running, replica.Name)
	}
	halt := t.haltTime(r)
	t.truth.HasHalted = t.truth.HasHalted || halt != history.Never || isSharded && len(replicas) < len(r.World.Nodes)
	if !isSharded && len(replicas) > 0 {
		t.truth.Owners = t.owners(replicas)
		t.findDiscardedWrites(r, halt)
		if t.truth.HasHalted {
			t.truth.BeyondSurvivors = writesBeyondSurvivors(r, replicas)
		} else {
			t.truth.BeyondSurvivors = t.transactionsLeftBehind(r)
		}
	}
	t.findSplitTransactions(r.History)
	t.findUndoneWrites(r.History)
	for i := range r.History {
		if op := &r.History[i]; !t.truth.HasHalted && op.Outcome == history.OK && op.MayWrite() && writes.IsLast(op) && !AnyReplicaHas(replicas, op.Key, op.In) {
			t.truth.Lost = append(t.truth.Lost, op.ID)
		}
	}
	slices.Sort(t.truth.Lost)
	t.truth.Lost = slices.Compact(t.truth.Lost)
	return &t.truth
}

// recoveryTicks is the time after the last fault within which restarted nodes are expected to have applied their logs.
const recoveryTicks = 50

// haltTime returns the time of the first crash after which the cluster has had no new leader, no successful write and no time
// to recover. It returns history.Never if there is none.
func (t *truthRecorder) haltTime(r *Recording) int64 {
	recovery := recoveryTicks * r.World.Setup().Tick
	if !slices.ContainsFunc(r.Faults, func(f faultlog.FaultSpan) bool { return f.To+recovery > r.World.Now }) {
		return history.Never
	}
	for _, f := range r.Faults {
		isLaterWrite := func(op history.Operation) bool {
			return hasChangedData(&op) && op.Invoke > int64(f.From)
		}
		if f.Kind == sim.FaultCrash && f.From >= t.electedAt && !slices.ContainsFunc(r.History, isLaterWrite) {
			return int64(f.From)
		}
	}
	return history.Never
}

// findDiscardedWrites records the writes that the replicas have thrown away before the given time.
func (t *truthRecorder) findDiscardedWrites(r *Recording, until int64) {
	replicas := t.truth.Replicas
	if t.truth.HasHalted {
		replicas.ReplicaValues = slices.DeleteFunc(slices.Clone(replicas.ReplicaValues), func(v measure.ReplicaValue) bool { return v.At > until })
		replicas.Running = nil
		for i := range r.World.Nodes {
			replicas.Running = append(replicas.Running, r.World.Setup().Name(r.World.Nodes[i].ID))
		}
	}
	discarded, isComplete := replicas.DiscardedWrites(r.History, r.HistoryFaults())
	t.truth.HasUntracedWrites = !isComplete
	for _, op := range r.History {
		if _, isDiscarded := slices.BinarySearch(discarded, op.ID); isDiscarded && op.Return <= until {
			t.truth.Lost = append(t.truth.Lost, op.ID)
		}
	}
}

// owners returns a map from each key that was stored during the run to the names of the replicas
// that are responsible for it. Only the given replicas are considered.
func (t *truthRecorder) owners(replicas []Replica) map[string][]string {
	owners := map[string][]string{}
	for _, v := range t.truth.ReplicaValues {
		if _, done := owners[v.Key]; done {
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
