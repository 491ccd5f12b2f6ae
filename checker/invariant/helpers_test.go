package invariant_test

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"pgregory.net/rapid"

	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/commit/twopc"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// testStep is one step of a handwritten run: either a node's event and effects, or a client's step.
type testStep struct {
	node    protocols.NodeID
	event   protocols.Event
	effects protocols.Effects
	client  sim.ClientStep
	// prepare, if not nil, changes the world before the observers see the step.
	prepare func(*sim.World)
	// stopped is the node that goes down in this step, or 0.
	stopped protocols.NodeID
	// lost is the number of messages that are lost in this step.
	lost   int
	fault  *sim.Fault
	choice sim.Choice
}

// command is the write that clients send in handwritten runs.
type command struct{ Put string }

// countingMachine is a state machine that counts the commands applied to it. It treats every string
// as a query.
type countingMachine struct{ Done int }

func (m *countingMachine) Apply(protocols.Command) protocols.Result { m.Done++; return m.Done }
func (m *countingMachine) Snapshot() protocols.Record               { return *m }
func (*countingMachine) Restore(protocols.Record)                   {}
func (*countingMachine) Query(c protocols.Command) (protocols.Result, bool) {
	_, query := c.(string)
	return nil, query
}

// idleNode is a node that ignores all events.
type idleNode struct{}

func (*idleNode) Step(time.Duration, protocols.Event, *protocols.Effects) {}

// durableClaim is a message that may be sent only if the sender's durable log has at least Logged
// records.
type durableClaim struct{ Logged int }

func (v durableClaim) CheckDurable(durable protocols.Disk) i18n.Message {
	if len(durable.Log) < v.Logged {
		return i18n.Plain(fmt.Sprintf("record %d is not on disk", v.Logged))
	}
	return i18n.Message{}
}

func does(node protocols.NodeID, effects ...protocols.Effect) testStep {
	return testStep{node: node, event: protocols.TimerFired{}, effects: effects}
}

func leading(epoch uint64) protocols.Effect {
	return protocols.Note{Kind: protocols.Leading, Term: epoch}
}

func leads(node protocols.NodeID, epoch uint64) testStep { return does(node, leading(epoch)) }

func boots(node protocols.NodeID) testStep {
	return testStep{node: node, event: protocols.Recovered{}}
}

func restores(node protocols.NodeID, slot uint64) testStep {
	return does(node, protocols.Note{Kind: protocols.Restored, Slot: slot})
}

// tx is a transaction in a handwritten run.
type tx struct {
	term, slot uint64
	value      any
}

func (x tx) note(kind protocols.NoteKind) protocols.Effect {
	return protocols.Note{Kind: kind, Term: x.term, Slot: x.slot, Value: x.value}
}

func broadcasts(node protocols.NodeID, all ...tx) testStep {
	a := does(node)
	for _, x := range all {
		a.effects = append(a.effects, x.note(protocols.Broadcast))
	}
	return a
}

func delivers(node protocols.NodeID, all ...tx) testStep {
	a := does(node)
	for _, x := range all {
		a.effects = append(a.effects, x.note(protocols.Delivered))
	}
	return a
}

func sends(node, to protocols.NodeID, message protocols.Message) testStep {
	return does(node, protocols.Send{To: to, Message: message})
}

// syncsRecord returns a step before which one more record becomes durable on the node's disk.
func syncsRecord(node protocols.NodeID) testStep {
	a := does(node)
	a.prepare = func(w *sim.World) {
		d := &w.Nodes[node-1].Disk.Durable
		d.First, d.Log = 1, append(d.Log, "record")
	}
	return a
}

// acknowledges returns a step in which a client learns that its request with the given number has
// succeeded.
func acknowledges(client protocols.ClientID, number int, c protocols.Command) testStep {
	return testStep{
		client:  sim.ClientStep{Client: client, Command: c, Returned: true, Outcome: sim.OK},
		prepare: func(w *sim.World) { w.Clients[client-1].Next = number },
	}
}

// newWorld returns a world with the idle nodes n1, n2 and n3 and the clients c1 and c2.
func newWorld(t rapid.TB) *sim.World {
	t.Helper()
	w, err := sim.NewWorld(&sim.Setup{
		Protocol: protocols.Protocol{
			Name: "idle", Links: protocols.Stream,
			New: func(protocols.Config) (protocols.Node, error) { return &idleNode{}, nil },
		},
		Tick:            time.Millisecond,
		Names:           []string{"n1", "n2", "n3"},
		NewStateMachine: func() protocols.StateMachine { return &countingMachine{} },
		Clients:         []sim.Client{{ID: 1, Name: "c1"}, {ID: 2, Name: "c2"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// standardInvariants returns the invariants of the catalog, apart from those of TestRulesOfALog. They need every node to
// report all its votes, which the handwritten runs of the other tests leave out.
func standardInvariants() []protocols.Invariant {
	logRules := []string{"total-order", "one-vote-a-term", "elected-by-quorum", "committed-by-quorum", "leader-keeps-committed"}
	var names []string
	for _, d := range invariant.All() {
		if !slices.Contains(logRules, d.Name) {
			names = append(names, d.Name)
		}
	}
	return protocols.StandardInvariants(names...)
}

// allInvariants returns the standard invariants and the custom invariants of two-phase commit.
func allInvariants() []protocols.Invariant {
	return append(standardInvariants(), slices.DeleteFunc(twopc.Protocol().Lab.Invariants, func(i protocols.Invariant) bool { return i.NewWatcher == nil })...)
}

func names() []string {
	var names []string
	for _, i := range allInvariants() {
		names = append(names, i.Name)
	}
	return names
}

// play numbers the steps of a handwritten run, one millisecond apart, and passes them to the
// observers.
func play(t rapid.TB, acts []testStep, observers ...sim.Observer) {
	t.Helper()
	w := newWorld(t)
	for i, a := range acts {
		if a.prepare != nil {
			a.prepare(w)
		}
		step := sim.Step{
			Number: uint64(i + 1), Time: time.Duration(i+1) * time.Millisecond, Done: true,
			Node: a.node, Event: a.event, Effects: a.effects, Client: a.client,
			Stopped: a.stopped, Lost: a.lost, Fault: a.fault, Choice: a.choice,
		}
		if _, isBoot := a.event.(protocols.Recovered); isBoot {
			step.Choice = sim.Choice{Kind: sim.Restart, Node: a.node}
		}
		for _, o := range observers {
			o.Observe(w, &step)
		}
	}
}

// checkRun checks a run against all invariants, and returns the verdicts by name. It fails the test
// if checking an invariant alone gives a different verdict.
func checkRun(t rapid.TB, acts []testStep) map[string]verdict.Verdict {
	t.Helper()
	set, err := invariant.NewSet(allInvariants()...)
	if err != nil {
		t.Fatal(err)
	}
	observers := []sim.Observer{set}
	var alone []*invariant.Set
	for _, i := range allInvariants() {
		one, err := invariant.NewSet(i)
		if err != nil {
			t.Fatal(err)
		}
		alone = append(alone, one)
		observers = append(observers, one)
	}
	play(t, acts, observers...)
	verdicts := map[string]verdict.Verdict{}
	for i, f := range set.Verdicts() {
		verdicts[f.Property] = f
		if one := alone[i].Verdicts()[0]; !reflect.DeepEqual(one, f) {
			t.Fatalf("%s alone: %+v, in the set: %+v", f.Property, one, f)
		}
	}
	return verdicts
}
