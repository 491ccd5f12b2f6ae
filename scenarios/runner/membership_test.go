package runner

import (
	"bytes"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// trivialNode is a node of the simplest protocol with membership changes. Node 1 decides alone,
// informs the others and replies. All other nodes refuse requests.
type trivialNode struct {
	Self     protocols.NodeID
	Nodes    []protocols.NodeID
	Members  []protocols.NodeID
	Slot     uint64
	Store    kv.KV
	Stubborn bool // refuses all changes
}

// membersUpdate is the message in which node 1 announces a new membership.
type membersUpdate struct {
	Slot    uint64
	Members []protocols.NodeID
}

func (c *trivialNode) StateMachine() protocols.StateMachine { return &c.Store }

func (c *trivialNode) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		if c.Self == 1 {
			out.Note(protocols.Note{Kind: protocols.Leading, Term: 1})
		}
	case protocols.Received:
		if d := e.Message.(membersUpdate); d.Slot > c.Slot {
			c.adopt(d, out)
		}
	case protocols.Requested:
		change, is := e.Command.(protocols.Reconfigure)
		switch {
		case c.Self != 1:
			out.Refuse(e.Client, e.Request, protocols.NotLeader)
		case is && c.Stubborn:
			out.Refuse(e.Client, e.Request, protocols.Conflict)
		case is:
			c.adopt(membersUpdate{c.Slot + 1, change.Members}, out)
			for _, id := range c.Nodes[1:] {
				out.Send(id, membersUpdate{c.Slot, c.Members})
			}
			out.Reply(e.Client, e.Request, nil)
		default:
			out.Reply(e.Client, e.Request, c.Store.Apply(e.Command))
		}
	}
}

func (c *trivialNode) adopt(d membersUpdate, out *protocols.Effects) {
	c.Slot, c.Members = d.Slot, d.Members
	out.Note(protocols.Note{Kind: protocols.MembershipChanged, Slot: d.Slot, Value: protocols.Reconfigure{Members: d.Members}})
}

// newTrivialRunner returns a runner that also knows the protocol of trivialNode, under the name
// "council".
func newTrivialRunner(t testing.TB) *Runner {
	t.Helper()
	lab, err := New(BuiltinKits()...)
	if err != nil {
		t.Fatal(err)
	}
	protocol := protocols.Protocol{
		Name:                "council",
		Links:               protocols.Datagram,
		SupportsLearners:    true,
		SupportsReconfigure: true,
		Parameters:          []protocols.Parameter{{Name: "stubborn", Default: "no"}},
		Types:               kv.Types().With(codec.ByGoName((*trivialNode)(nil), membersUpdate{})),
		New: func(c protocols.Config) (protocols.Node, error) {
			return &trivialNode{
				Self: c.Self, Nodes: c.Nodes, Members: c.Members, Store: *kv.NewKV(),
				Stubborn: c.Parameters["stubborn"] == "yes",
			}, nil
		},
		Lab: protocols.Lab{
			OtherNotes: []protocols.NoteKind{protocols.Leading, protocols.MembershipChanged},
		},
	}
	lab.vocabulary.Protocols = append(slices.Clone(lab.vocabulary.Protocols), protocol)
	types := catalog.All().Types().With(protocol.Types, sim.Types())
	lab.codec = func() (*codec.Codec, error) { return codec.NewCodec(types) }
	return lab
}

// runTrivialProtocol runs a scenario on five trivialNodes, of which the first three are members.
func runTrivialProtocol(t *testing.T, text string) *Result {
	t.Helper()
	lab := newTrivialRunner(t)
	scenario := parseScenario(t, lab, "{name: council, protocol: council, cluster: {nodes: 5, members: 3, tick: 100ms}, until: 10s, "+text+"}")
	result, err := lab.Execute(context.Background(), scenario, &scenario.Runs[0], Options{Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestReconfigureIsCarriedOut(t *testing.T) {
	result := runTrivialProtocol(t, `workload: {script: [{at: 5s, client: c1, read: x}]}, clients: [{at: n1}], timeline: [
		{at: 1s, reconfigure: {members: [n4, n1, n2]}},
		{at: 2s, reconfigure: {remove: leader, add: a-spare}},
		{at: 3s, reconfigure: {remove: [n2, n4], min-members: 2}},
		{at: 4s, reconfigure: {add: [n1, n2]}}],
		expect: {all: {happens: [
			{note: configured, node: n5, count: 3}, {fault: membership, count: 3}, {operation: any, count: 1}]}}`)
	got := operatorEvents(result)
	for _, want := range []string{ // The change that would leave fewer than two members is never requested.
		"1s nemesis.members.requested(Members=list.comma(n1, n2, n4))", "1s nemesis.members.confirmed(Members=list.comma(n1, n2, n4))",
		"2s nemesis.members.requested(Members=list.comma(n2", "4s nemesis.members.requested(Members=list.comma(n1, n2",
	} {
		if strings.Count(got, want) != 1 {
			t.Errorf("the event log does not have %q exactly once:\n%s", want, got)
		}
	}
	if strings.Count(got, "nemesis.members.requested") != 3 || strings.Count(got, "nemesis.members.confirmed") != 3 {
		t.Errorf("the event log is\n%s", got)
	}
	for _, v := range result.Verdicts {
		if !v.AsExpected {
			t.Errorf("%+v", v)
		}
	}
	if len(result.History) != 1 || result.History[0].Client != "c1" {
		t.Errorf("the operator is in the history: %+v", result.History)
	}
}

// TestOperatorRetries checks that the operator retries a membership change until it succeeds or a
// newer one replaces it.
func TestOperatorRetries(t *testing.T) {
	result := runTrivialProtocol(t, `timeline: [
		{at: 1s, crash: n1}, {at: 1500ms, reconfigure: {members: [n1, n2]}}, {at: 3s, restart: n1}]`)
	got := operatorEvents(result)
	for _, want := range []string{"1.5s nemesis.members.requested(Members=list.comma(n1, n2))", "nemesis.members.retried", "nemesis.members.confirmed(Members=list.comma(n1, n2))"} {
		if strings.Count(got, want) != 1 {
			t.Errorf("the event log does not have %q exactly once:\n%s", want, got)
		}
	}
	result = runTrivialProtocol(t, `parameters: {stubborn: "yes"}, timeline: [
		{at: 1s, reconfigure: {members: [n1, n2]}}, {at: 2s, reconfigure: {members: [n3]}}]`)
	if got := operatorEvents(result); strings.Count(got, "nemesis.members.retried") != 2 || strings.Contains(got, "nemesis.members.confirmed") {
		t.Errorf("the event log is\n%s", got)
	}
}

// TestCoreFollowsTheMembers checks that the core is chosen when its entry is due, among the intact
// nodes that are or may become members. A crashed node is restarted if the core needs it.
func TestCoreFollowsTheMembers(t *testing.T) {
	lab := newTrivialRunner(t)
	for _, c := range []struct{ before, core, want string }{
		{"", "core: [n4, n5, n1, n2, n3], size: 1", "1245 | 3"},
		{"{at: 2s, reconfigure: {members: [n4, n5, n1]}},", "core: [n4, n5, n1, n2, n3], size: 1", "45 | 123"},
		{"{at: 2s, reconfigure: {members: [n4, n5, n1]}},", "core: [n4, n5, n1, n2, n3], size: 3", "145 | 23"},
		{"{at: 1s, crash: n1}, {at: 2s, reconfigure: {members: [n4]}},", "core: [n5, n1, n2, n3, n4]", "1(down)2345 | "},
		{"{at: 1s, crash: n1}, {at: 1s, crash: n2},", "core: [n3, n2, n1, n4, n5], size: 1", "23 | 1(down)45"}, // n2 is needed
	} {
		scenario := parseScenario(t, lab, "{name: council, protocol: council, "+
			"cluster: {nodes: 5, members: 3, tick: 100ms}, until: 10s, timeline: ["+c.before+" {at: 5s, "+c.core+"}]}")
		x, err := lab.prepare(scenario, &scenario.Runs[0], Options{Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		if err := x.nemesis.RunUntil(context.Background(), 10*time.Second); err != nil {
			t.Fatal(err)
		}
		in, out := "", ""
		first := scenario.Runs[0].Timeline[len(scenario.Runs[0].Timeline)-1].Action.(spec.Core).Order[0].Node
		for id := protocols.NodeID(1); id <= 5; id++ {
			name := fmt.Sprint(id)
			if !x.sim.World.Nodes[id-1].Up {
				name += "(down)"
			}
			if id == first || x.sim.World.Network.Reachable(first, id) {
				in += name
			} else {
				out += name
			}
		}
		if got := in + " | " + out; got != c.want {
			t.Errorf("%s %s: %s, want %s", c.before, c.core, got, c.want)
		}
	}
}

// TestSwarmsChangeMembers checks that swarms replace, add and remove members but keep at least
// three, and that the drawn runs survive being written as YAML and parsed again.
func TestSwarmsChangeMembers(t *testing.T) {
	lab := newTrivialRunner(t)
	scenario := parseScenario(t, lab, "{name: council, title: t, protocol: council, "+
		"cluster: {nodes: 5, members: 3, tick: 100ms}, until: 10s, swarm: {faults: [membership, crash, partition], from: 1s, until: 7s}}")
	seen := map[string]int{}
	for seed := range uint64(200) {
		run := lab.Swarm(scenario.Runs[0], seed)
		document := SingleRun(scenario, run)
		again, err := lab.Parse("drawn.yaml", strings.NewReader(document.Canonical))
		if err != nil {
			t.Fatalf("%v\n%s", err, document.Canonical)
		}
		if !reflect.DeepEqual(normalizeRun(again.Runs[0]), normalizeRun(run)) {
			t.Fatalf("read again it is\n%+v\nnot\n%+v", again.Runs[0], run)
		}
		for _, entry := range run.Timeline {
			if r, is := entry.Action.(spec.Reconfigure); is {
				seen[fmt.Sprintf("remove %d add %d least %d", len(r.Remove), len(r.Add), r.MinMembers)]++
			}
		}
		if seed >= 20 {
			continue
		}
		result, err := lab.Execute(context.Background(), scenario, &run, Options{Seed: seed, SkipHash: true})
		if err != nil {
			t.Fatal(err)
		}
		seen["answers"] += strings.Count(operatorEvents(result), "nemesis.members.confirmed")
	}
	for _, want := range []string{"remove 0 add 1 least 3", "remove 1 add 0 least 3", "remove 1 add 1 least 3", "answers"} {
		if seen[want] == 0 {
			t.Errorf("never %s: %v", want, seen)
		}
	}
}

// TestATraceWithAnOperatorReplays checks that the operator's requests depend only on the scenario
// and the seed.
func TestATraceWithAnOperatorReplays(t *testing.T) {
	lab := newTrivialRunner(t)
	scenario := parseScenario(t, lab, "{name: council, title: t, protocol: council, "+
		"cluster: {nodes: 5, members: 3, tick: 100ms}, until: 10s, workload: {random: {rate: 5/s}}, timeline: ["+
		"{at: 2s, crash: n1}, {at: 3s, reconfigure: {remove: a-follower, add: a-spare}}, {at: 4s, restart: n1}]}")
	var b bytes.Buffer
	report, err := lab.Run(context.Background(), scenario, Options{Seed: 7, Trace: &b})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(b.String(), `"final-n5","operator"]`) {
		t.Errorf("the trace does not name the operator: %.300s", b.String())
	}
	again, err := lab.Replay(context.Background(), &b)
	if err != nil || again.Hash != report.Hash {
		t.Errorf("replayed: %v, %+v", err, again)
	}
}

// TestAJoinersLostDiskCounts checks a membership change in which the joining node and one other of
// four lose their disks before the commit. No majority is left, so the cluster must wait.
func TestAJoinersLostDiskCounts(t *testing.T) {
	result := runScenario(t, `
name: joiner
title: joiner
protocol: zab
cluster: {nodes: 4, members: [n1, n2, n3]}
timeline:
  - {at: 2s, crash: n1}
  - {at: 2s, disk: n4, slow: 1s, for: 500ms}
  - {at: 2100ms, reconfigure: {add: [n4]}}
  - {at: 2200ms, crash: [n2, n3, n4]}
  - {at: 3s, disk: n2, lost: true}
  - {at: 3s, disk: n4, lost: true}
  - {at: 4s, restart: all}
until: 15s
liveness: {within: 8s}
`, Options{Seed: 1})
	if v := findVerdict(t, result, property.Liveness, ""); v.Status != verdict.Unknown {
		t.Errorf("%+v", v)
	}
}

// TestLeadershipTransfer checks that the named node becomes leader, even during a membership
// change, and that the cluster continues after a transfer to a crashed node.
func TestLeadershipTransfer(t *testing.T) {
	lab := newTestLab(t)
	for _, protocol := range []string{"zab", "paxos", "raft"} {
		scenario := parseScenario(t, lab, scenarioHead(protocol, 4)+`
			clients: [{at: n1, retry: all}], workload: {random: {from: 1s, until: 11s, rate: 5/s}}, liveness: {within: 3s},
			timeline: [
				{at: 3s, lead: n1}, {at: 4s, reconfigure: {members: [n1, n2, n3]}}, {at: 4s, lead: n2},
				{at: 5s, lead: n2}, {at: 6s, lead: n3}, {at: 7s, crash: n2}, {at: 7200ms, lead: n2}],
			expect: {all: {linearizable: holds, happens: [
				{note: leading, node: n2, count: ">= 1"}, {note: leading, node: n3, count: ">= 1"}, {fault: handover, count: ">= 3"}]}}}`)
		result, err := lab.Execute(t.Context(), scenario, &scenario.Runs[0], Options{Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		if want := "6s nemesis.transfer.requested(Leader=n2, Node=n3)"; !strings.Contains(operatorEvents(result), want) {
			t.Errorf("%s: the event log lacks %q:\n%s", protocol, want, operatorEvents(result))
		}
		for _, v := range result.Verdicts {
			if !v.AsExpected {
				t.Errorf("%s: %+v", protocol, v)
			}
		}
		if omitted := UnexploredFaults(&scenario.Runs[0], "7s"); len(omitted) != 1 {
			t.Errorf("exploration from 7s on says that it omits %q", omitted)
		}
	}
	_, err := lab.Parse("handover.yaml", strings.NewReader(scenarioHead("twopc", 3)+"timeline: [{at: 1s, lead: n2}]}"))
	if err == nil || !strings.Contains(err.Error(), "does not support leadership transfers") {
		t.Errorf("a handover in a protocol without one: %v", err)
	}
}

// operatorEvents returns the time and the message, in its ID form, of each event about the operator.
func operatorEvents(result *Result) string {
	var lines []string
	for _, event := range result.Events {
		if strings.HasPrefix(event.Text.ID, "nemesis.") {
			lines = append(lines, fmt.Sprintf("%v %s", event.At.Truncate(100*time.Millisecond), event.Text))
		}
	}
	return strings.Join(lines, "\n")
}
