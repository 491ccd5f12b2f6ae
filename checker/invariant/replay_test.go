package invariant_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// fakeReplica is a protocols.Replica whose state the test sets directly.
type fakeReplica struct {
	idleNode
	Machine countingMachine
	Last    map[protocols.ClientID]protocols.Reply
}

func (k *fakeReplica) StateMachine() protocols.StateMachine { return &k.Machine }

func (k *fakeReplica) CachedResult(client protocols.ClientID, request uint64) (protocols.Result, bool, bool) {
	last := k.Last[client]
	return last.Result, last.Request == request, last.Request > request
}

// replicaAfter returns a fakeReplica that has executed each request of a sequence once.
func replicaAfter(sequence []tx) *fakeReplica {
	k := &fakeReplica{Last: map[protocols.ClientID]protocols.Reply{}}
	for _, x := range sequence {
		definitions, ok := x.value.(protocols.ClientRequest)
		if !ok {
			continue
		}
		client, number := definitions.Origin()
		if last, known := k.Last[client]; known && last.Request >= number {
			continue
		}
		k.Machine.Done++
		k.Last[client] = protocols.Reply{Client: client, Request: number, Result: k.Machine.Done}
	}
	return k
}

// withReplica returns a step before which the step's node is replaced by k.
func withReplica(a testStep, k *fakeReplica) testStep {
	earlier := a.prepare
	a.prepare = func(w *sim.World) {
		if earlier != nil {
			earlier(w)
		}
		w.Nodes[a.node-1].Node = k
	}
	return a
}

// withCorrectReplicas takes a run in which all nodes deliver the same sequence. It gives each node
// the matching state at each step, and adds a reply for each delivered request.
func withCorrectReplicas(acts []testStep) []testStep {
	var longest []tx
	at := map[protocols.NodeID][]tx{}
	acts = slices.Clone(acts)
	for i, a := range acts {
		if a.node == 0 {
			continue
		}
		if _, isBoot := a.event.(protocols.Recovered); isBoot {
			at[a.node] = nil
		}
		a.effects = slices.Clone(a.effects)
		for _, effect := range acts[i].effects {
			note, ok := effect.(protocols.Note)
			switch {
			case ok && note.Kind == protocols.Restored:
				to := slices.IndexFunc(longest, func(x tx) bool { return x.slot == note.Slot }) + 1
				at[a.node] = slices.Clone(longest[:to])
			case ok && note.Kind == protocols.Delivered:
				at[a.node] = append(at[a.node], tx{note.Term, note.Slot, note.Value})
				if len(at[a.node]) > len(longest) {
					longest = slices.Clone(at[a.node])
				}
				if definitions, is := note.Value.(protocols.ClientRequest); is {
					client, _ := definitions.Origin()
					a.effects = append(a.effects, replicaAfter(at[a.node]).Last[client])
				}
			}
		}
		acts[i] = withReplica(a, replicaAfter(at[a.node]))
	}
	return acts
}

// again is a retry of the request in r.
var again = tx{1, 2, clientRequest(1, 1)}

func brokenReplays() []brokenRun {
	forgetful, wrong := replicaAfter([]tx{r}), replicaAfter([]tx{r})
	forgetful.Last = nil
	wrong.Last[1] = protocols.Reply{Client: 1, Request: 1, Result: 7}
	twice := &fakeReplica{Machine: countingMachine{Done: 2}}
	other := tx{1, 2, clientRequest(2, 1)}
	unjust := replicaAfter([]tx{r, other})
	unjust.Last[2] = protocols.Reply{Client: 2, Request: 2} // so that request 1 is over
	reply := func(result int) testStep { return does(1, protocols.Reply{Client: 1, Request: 1, Result: result}) }
	return []brokenRun{
		{
			"a snapshot that has too much",
			[]testStep{broadcasts(1, r), delivers(1, r), withReplica(restores(2, 1), twice)},
			[]string{"snapshot"},
			3,
			"snapshot.wrong-state(Node=n2, Count=1, Difference=difference.field(Field=Done, Got=2, Want=1))",
		},
		{
			"a snapshot that has nothing",
			[]testStep{broadcasts(1, r), delivers(1, r), withReplica(restores(2, 1), replicaAfter(nil))},
			[]string{"snapshot"},
			3,
			"snapshot.wrong-state(Node=n2, Count=1, Difference=difference.field(Field=Done, Got=0, Want=1))",
		},
		{
			"a snapshot without the sessions",
			[]testStep{broadcasts(1, r), delivers(1, r), withReplica(restores(2, 1), forgetful)},
			[]string{"snapshot"},
			3,
			"snapshot.wrong-state(Node=n2, Count=1, Difference=difference.missing-reply(Client=c1, Request=1))",
		},
		{
			"a snapshot with another answer",
			[]testStep{broadcasts(1, r), delivers(1, r), withReplica(restores(2, 1), wrong)},
			[]string{"snapshot"},
			3,
			"snapshot.wrong-state(Node=n2, Count=1, Difference=difference.wrong-reply(Client=c1, Request=1, Got=7, Want=1))",
		},
		{
			"a snapshot without the client that was served last",
			[]testStep{broadcasts(1, r, other), delivers(1, r), delivers(1, other), withReplica(restores(2, 2), unjust)},
			[]string{"snapshot"},
			4,
			"snapshot.wrong-state(Node=n2, Count=2, Difference=difference.wrong-eviction(Expired=c2, Kept=c1))",
		},
		{
			"a request executed twice",
			[]testStep{broadcasts(1, r, again), withReplica(delivers(1, r), replicaAfter([]tx{r})), withReplica(delivers(1, again), twice)},
			[]string{"exactly-once"},
			3,
			"exactly-once.wrong-state(Node=n1, Count=2, Difference=difference.field(Field=Done, Got=2, Want=1))",
		},
		{
			"a retry gets another result",
			[]testStep{broadcasts(1, r, again), delivers(1, r), reply(1), delivers(1, again), reply(2)},
			[]string{"exactly-once"},
			5,
			"exactly-once.wrong-reply(Node=n1, Client=c1, Request=1, Got=2, Want=1)",
		},
	}
}

var replayCorruptions = []corruption{
	{"restore a snapshot with an extra command", "snapshot", func(_ *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		k := g.maxDelivered()
		if k == 0 {
			return nil, false
		}
		state := replicaAfter(g.log[:k])
		state.Machine.Done++
		return append(g.acts, withReplica(restores(2, g.log[k-1].slot), state)), true
	}},
	{"reply with a wrong result", "exactly-once", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		at := deliveries(g.acts)
		if len(at) == 0 {
			return nil, false
		}
		a := &g.acts[rapid.SampledFrom(at).Draw(t, "which")]
		reply, ok := a.effects[len(a.effects)-1].(protocols.Reply)
		reply.Result = -1
		a.effects = append(slices.Clone(a.effects), reply)
		return g.acts, ok
	}},
}

// A snapshot of a side branch is compared with the sequence of that branch.
func TestSnapshotOfABranch(t *testing.T) {
	others := []tx{{2, 1, clientRequest(2, 1)}, {2, 2, clientRequest(2, 2)}, {2, 3, clientRequest(2, 3)}}
	restored := does(3, protocols.Note{Kind: protocols.Restored, Term: 2, Slot: 2})
	for done, verdict := range map[int]verdict.Status{1: verdict.Violated, 2: verdict.Holds, 3: verdict.Violated} {
		k := replicaAfter(others[:2])
		k.Machine.Done = done
		f := checkRun(t, []testStep{
			broadcasts(1, r), broadcasts(2, others...), delivers(1, r), delivers(2, others...), withReplica(restored, k),
		})["snapshot"]
		if f.Status != verdict || f.Exercised == 0 {
			t.Errorf("%d executed: %+v", done, f)
		}
	}
}

// Replay is impossible if a delivered request does not expose its command.
func TestReplayWithoutCommands(t *testing.T) {
	hidden := tx{1, 1, struct{ protocols.ClientRequest }{clientRequest(1, 1)}}
	f := checkRun(t, []testStep{broadcasts(1, hidden), delivers(1, hidden), withReplica(restores(2, 1), replicaAfter(nil))})["snapshot"]
	if f.Status != verdict.Holds || f.Exercised != 0 {
		t.Errorf("%+v", f)
	}
}

// A repeated request may be delivered, as in Paxos, but must not change the members again.
func TestRepeatedChangeOfMembers(t *testing.T) {
	request := protocols.Requested{Client: 1, Request: 1, Command: protocols.Reconfigure{Members: []protocols.NodeID{1}}}
	first, second := tx{1, 1, request}, tx{1, 2, request}
	changes := func(change tx) testStep {
		step := delivers(1, change)
		step.effects = append(step.effects, protocols.Note{Kind: protocols.MembershipChanged, Value: request.Command})
		return step
	}
	for want, last := range map[verdict.Status]testStep{verdict.Holds: delivers(1, second), verdict.Violated: changes(second)} {
		if f := checkRun(t, []testStep{broadcasts(1, first, second), changes(first), last})["exactly-once"]; f.Status != want {
			t.Errorf("want %v: %+v", want, f)
		}
	}
}

// A Reconfigure command is not applied to the state machine.
func TestReplayOfAChangeOfMembers(t *testing.T) {
	change := tx{1, 2, protocols.Requested{Client: 1, Request: 2, Command: protocols.Reconfigure{Members: []protocols.NodeID{1}}}}
	k := replicaAfter([]tx{r})
	k.Last[1] = protocols.Reply{Client: 1, Request: 2}
	found := checkRun(t, []testStep{
		broadcasts(1, r, change), withReplica(delivers(1, r), replicaAfter([]tx{r})),
		withReplica(delivers(1, change), k), does(1, k.Last[1]), withReplica(restores(2, 2), k),
	})
	for _, name := range []string{"snapshot", "exactly-once"} {
		if f := found[name]; f.Status != verdict.Holds || f.Exercised == 0 {
			t.Errorf("%s: %+v", name, f)
		}
	}
	k.Machine.Done++
	if f := checkRun(t, []testStep{broadcasts(1, r, change), delivers(1, r, change), withReplica(restores(2, 2), k)})["snapshot"]; f.Status != verdict.Violated {
		t.Errorf("it was applied: %+v", f)
	}
}
