package runner

import (
	"cmp"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/history/historyfile"
	"quorumlab/checker/measure"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/notes"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// GroundTruth is what an observer of all nodes knows about a run, and no client does. Reports
// keep it alongside what the clients saw.
type GroundTruth struct {
	// ReplicaValues lists what nodes came to hold, in order; it is empty for a protocol whose
	// nodes cannot be inspected (protocols.Replica).
	ReplicaValues []measure.ReplicaValue
	// Owners names, for each key, the nodes that keep a copy of it, if they run at
	// the end. It is nil where no key has more than one copy (protocols.Protocol.Sharded).
	Owners map[string][]string
	// Requests are the requests that reached a node, in order.
	Requests []measure.Request
	// Decisions are the nodes' decisions on transactions, in order.
	Decisions []measure.Decision
	// Lost and Superseded are the acknowledged writes that no node holds at the end, by ID.
	// Lost: nobody wrote the key after them. Superseded: a concurrent write won, as happens
	// under last-writer-wins.
	Lost, Superseded []int
	// LostKnown is false if no inspectable node is running at the end.
	LostKnown bool
}

// FaultSpan is a time during which a fault lasted.
type FaultSpan struct {
	Kind spec.FaultKind
	// Node is what it struck, "" if that was the links.
	Node string
	// Groups are the nodes that a cut leaves connected, the largest group first.
	Groups   [][]string
	From, To time.Duration
	// Open: it is still active at the end of the run, which is its To.
	Open bool
}

// FormatGroups formats the groups, as "n1 n2 | n3".
func (f *FaultSpan) FormatGroups() string {
	groups := make([]string, len(f.Groups))
	for i, group := range f.Groups {
		groups[i] = strings.Join(group, " ")
	}
	return strings.Join(groups, " | ")
}

// FaultsEnd returns when the last fault ended. A fault that never ends lasts to the end of the run.
func (r *Result) FaultsEnd() (since int64) {
	for i := range r.Faults {
		since = max(since, int64(r.Faults[i].To))
	}
	return since
}

// HistoryFaults returns the faults as a history records them.
func (r *Result) HistoryFaults() []history.Fault {
	var faults []history.Fault
	for _, f := range r.Faults {
		fault := history.Fault{From: int64(f.From), To: int64(f.To), Name: string(f.Kind), Details: cmp.Or(f.Node, f.FormatGroups())}
		faults = append(faults, fault)
	}
	return faults
}

// WriteHistory writes what clients saw, and the keys' initial values, which are needed to
// judge it. List transactions, if any, go to a separate file.
func (r *Result) WriteHistory(create func(file string, write func(io.Writer) error) error, file, transactionsFile string) error {
	single, transactions := r.History.SplitTransactions()
	err := create(file, func(w io.Writer) error {
		return historyfile.Encode(w, append(Initial(&r.Run), single...), r.HistoryFaults()...)
	})
	if err != nil || len(transactions) == 0 {
		return err
	}
	return create(transactionsFile, func(w io.Writer) error {
		return historyfile.Encode(w, transactions, r.HistoryFaults()...)
	})
}

// omniscientObserver is an observer that gathers a Truth.
type omniscientObserver struct {
	truth   GroundTruth
	clients int
	held    []map[string]string // by node
	waiting map[asked]int       // places in truth.Requests
}

type asked struct {
	node    protocols.NodeID
	client  protocols.ClientID
	request uint64
}

func newTruth(run *spec.Run) *omniscientObserver {
	return &omniscientObserver{
		clients: len(run.Clients),
		held:    make([]map[string]string, len(NodeNames(run))), waiting: map[asked]int{},
	}
}

// Observe implements sim.Observer.
func (t *omniscientObserver) Observe(w *sim.World, step *sim.Step) {
	if step.Stopped != 0 {
		t.stopped(w, step)
	}
	if step.Node == 0 {
		return
	}
	look := false
	switch e := step.Event.(type) {
	case protocols.Requested:
		at := asked{step.Node, e.Client, e.Request}
		if _, again := t.waiting[at]; !again && int(e.Client) <= t.clients {
			t.waiting[at] = len(t.truth.Requests)
			t.truth.Requests = append(t.truth.Requests, measure.Request{At: int64(step.Time)})
		}
	case protocols.Persisted, protocols.Recovered:
		look = true
	}
	for _, effect := range step.Effects {
		switch e := effect.(type) {
		case protocols.Reply:
			at := asked{step.Node, e.Client, e.Request}
			if i, open := t.waiting[at]; open {
				t.truth.Requests[i].Answered, t.truth.Requests[i].Refusal = e.Refusal == "", e.Refusal
				delete(t.waiting, at)
			}
		case protocols.Note:
			look = true
			if e.Kind == notes.Decided || e.Kind == notes.Heuristic {
				t.truth.Decisions = append(t.truth.Decisions, measure.Decision{Transaction: e.Slot, Commit: e.Text == notes.Commit})
			}
		}
	}
	if look {
		t.look(w, step)
	}
}

func (t *omniscientObserver) stopped(w *sim.World, step *sim.Step) {
	for at, i := range t.waiting {
		if at.node == step.Stopped {
			t.truth.Requests[i].Crashed = true
			delete(t.waiting, at)
		}
	}
	if t.held[step.Stopped-1] != nil {
		t.held[step.Stopped-1] = nil
		t.truth.ReplicaValues = append(t.truth.ReplicaValues, measure.ReplicaValue{At: int64(step.Time), Node: w.Setup().Name(step.Stopped), Down: true})
	}
}

// look compares what a node holds with what it held. That changes when something reaches
// its disk or when it reports something.
func (t *omniscientObserver) look(w *sim.World, step *sim.Step) {
	cell := &w.Nodes[step.Node-1]
	node, ok := protocols.As[protocols.Replica](cell.Node)
	if !ok || !cell.Up {
		return
	}
	kv, ok := node.StateMachine().(*kv.KV)
	if !ok {
		return
	}
	partial, _ := protocols.As[protocols.ShardReplica](node)
	before, name := t.held[step.Node-1], w.Setup().Name(step.Node)
	if before != nil && maps.Equal(before, kv.Values) {
		return
	}
	changed := map[string]history.Value{}
	for key, value := range kv.Values {
		if old, had := before[key]; (!had || old != value) && (partial == nil || partial.OwnsKey(key)) {
			changed[key] = history.Some(value)
		}
	}
	for key := range before {
		if _, has := kv.Values[key]; !has {
			changed[key] = history.Value{}
		}
	}
	for _, key := range sortedKeys(changed) {
		t.truth.ReplicaValues = append(t.truth.ReplicaValues, measure.ReplicaValue{At: int64(step.Time), Node: name, Key: key, Value: changed[key]})
	}
	t.held[step.Node-1] = maps.Clone(kv.Values)
}

// concluded returns the truth of a run that is over.
func (t *omniscientObserver) concluded(x *Execution) *GroundTruth {
	running := x.replicas()
	writes := writesOf(x.clients.history)
	t.truth.LostKnown = len(running) > 0
	if !x.sim.World.Setup().Protocol.Sharded {
		t.truth.Owners = t.keepers(running)
	}
	for i := range x.clients.history {
		op := &x.clients.history[i]
		if op.Outcome != history.OK || !op.MayWrite() || !t.truth.LostKnown || present(running, op.Key, op.In) {
			continue
		}
		switch {
		case writes.last(op):
			t.truth.Lost = append(t.truth.Lost, op.ID)
		case !slices.ContainsFunc(writes[op.Key], func(o *history.Operation) bool { return o.MayWrite() && o.Invoke > op.Return }):
			t.truth.Superseded = append(t.truth.Superseded, op.ID)
		}
	}
	return &t.truth
}

// keepers reports which nodes keep each key that any node ever held.
func (t *omniscientObserver) keepers(running []replica) map[string][]string {
	found := map[string][]string{}
	for _, h := range t.truth.ReplicaValues {
		if _, known := found[h.Key]; known || h.Down {
			continue
		}
		nodes := []string{}
		for i := range running {
			if running[i].mustHold(h.Key) {
				nodes = append(nodes, running[i].name)
			}
		}
		found[h.Key] = nodes
	}
	return found
}

// spansOf returns the faults of a run that is over.
func (x *Execution) spansOf() []FaultSpan {
	var spans []FaultSpan
	for _, s := range x.phases.spans {
		span := FaultSpan{Kind: s.kind, From: s.from, To: s.to}
		if span.Open = s.to == sim.Forever; span.Open {
			span.To = x.sim.World.Now
		}
		switch {
		case s.place.node != 0:
			span.Node = x.sim.World.Setup().Name(s.place.node)
		case s.place.cut != "":
			span.Groups = groups(x.sim.World.Setup(), x.phases.cuts[s.place.cut])
		}
		spans = append(spans, span)
	}
	return spans
}

// groups returns the nodes that reach each other both ways despite cut links, possibly via
// other nodes, largest group first.
func groups(setup *sim.Setup, cut []network.Pair) (found [][]string) {
	seen := map[protocols.NodeID]bool{}
	var reach func(from protocols.NodeID) []string
	reach = func(from protocols.NodeID) []string {
		names := []string{setup.Name(from)}
		seen[from] = true
		for to := protocols.NodeID(1); int(to) <= len(setup.Names); to++ {
			if !seen[to] && !slices.Contains(cut, network.Pair{From: from, To: to}) && !slices.Contains(cut, network.Pair{From: to, To: from}) {
				names = append(names, reach(to)...)
			}
		}
		return names
	}
	for id := protocols.NodeID(1); int(id) <= len(setup.Names); id++ {
		if !seen[id] {
			found = append(found, slices.Sorted(slices.Values(reach(id))))
		}
	}
	slices.SortStableFunc(found, func(a, b []string) int { return len(b) - len(a) })
	return found
}
