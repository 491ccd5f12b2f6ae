package programs

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/external"
	"quorumlab/protocols/support/maelstrom"
	"quorumlab/scenarios/runner"
)

// gossipProgram is a program for the nodes n1 and n2. It answers a request, and then tells its peer.
// It answers each message of its peer with the given number of messages.
type gossipProgram struct{ copies, sent int }

func (p *gossipProgram) Start(external.Machine) external.Process { return p }

func (*gossipProgram) Stop() {}

func (p *gossipProgram) Step(in external.Input) (out external.Output) {
	m, _ := maelstrom.Parse(in.Stdin)
	copies := p.copies
	if maelstrom.ClientNumber(m.Src) >= 0 {
		kind := maelstrom.ParseHeader(m.Body).Type
		out.Stdout = maelstrom.Message{Src: m.Dest, Dest: m.Src, Body: `{"type":"` + kind + `_ok","in_reply_to":1,"echo":1}`}.Line(0)
		if copies = 1; kind == "init" {
			return out
		}
	}
	for range copies {
		p.sent++
		out.Stdout += maelstrom.Message{Src: m.Dest, Dest: map[string]string{"n1": "n2", "n2": "n1"}[m.Dest], Body: fmt.Sprintf(`{"type":"gossip","n":%d}`, p.sent)}.Line(0)
	}
	return out
}

func TestMessagesAreCountedAndAStormEndsTheRun(t *testing.T) {
	const text = `{name: gossip, protocol: {program: node, workload: echo}, cluster: {nodes: 2}, until: 3s,
  workload: {script: [{at: 1s, client: c1, request: {type: echo, echo: 1}}]}}`
	for _, copies := range []int{0, 3} {
		r := newTestLab(t, &gossipProgram{copies: copies})
		scenario, err := r.Parse("gossip.yaml", strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		result, err := r.Execute(context.Background(), scenario, &scenario.Runs[0], runner.Options{SkipHash: true})
		switch {
		case err != nil:
			t.Fatal(err)
		case copies == 0 && (result.Failure != nil || result.Stats.Servers.Count != 1 || result.Stats.All.Count != 7):
			t.Errorf("one request and one message give %+v and the failure %v", result.Stats, result.Failure)
		case copies > 0 && (result.Failure == nil || !result.Failure.IsStorm || !strings.Contains(result.Failure.What, `"gossip"`)):
			t.Errorf("a storm gives the failure %v", result.Failure)
		}
	}
}

// relayProgram is a broadcast node among n1, n2 and n3. It forwards a message to both peers the first
// few times that it receives it, or to the next node only.
type relayProgram struct {
	forwardsMax, received int
	isRing                bool
}

func (p relayProgram) Start(external.Machine) external.Process { return &p }

func (*relayProgram) Stop() {}

func (p *relayProgram) Step(in external.Input) (out external.Output) {
	m, _ := maelstrom.Parse(in.Stdin)
	var request struct {
		Type string
		ID   int `json:"msg_id"`
	}
	_ = json.Unmarshal([]byte(m.Body), &request)
	if maelstrom.ClientNumber(m.Src) >= 0 {
		reply := fmt.Sprintf(`{"type":"%s_ok","in_reply_to":%d,"messages":%v}`, request.Type, request.ID, []int{1}[:min(p.received, 1)])
		out.Stdout = maelstrom.Message{Src: m.Dest, Dest: m.Src, Body: reply}.Line(0)
	}
	if request.Type != "broadcast" {
		return out
	}
	peers := map[string][]string{"n1": {"n2", "n3"}, "n2": {"n3", "n1"}, "n3": {"n1", "n2"}}[m.Dest]
	if p.isRing {
		peers = peers[:1]
	}
	if p.received++; p.received <= p.forwardsMax {
		for _, peer := range peers {
			out.Stdout += maelstrom.Message{Src: m.Dest, Dest: peer, Body: fmt.Sprintf(`{"type":"broadcast","msg_id":%d,"message":1}`, p.received)}.Line(0)
		}
	}
	return out
}

// runRelay lets a single client broadcast one message to three nodes that run the program.
func runRelay(t *testing.T, program relayProgram) *runner.Result {
	t.Helper()
	const text = `{name: relay, protocol: {program: node, workload: broadcast}, cluster: {nodes: 3}, until: 15s, clients: [{name: c2}],
  workload: {random: {rate: 1/s, mix: {read: 1}}, script: [{at: 1s, client: c2, request: {type: broadcast, message: 1}}]}}`
	r := newTestLab(t, program)
	scenario, err := r.Parse("relay.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	result, err := r.Execute(context.Background(), scenario, &scenario.Runs[0], runner.Options{SkipHash: true})
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestAMultiplyingMessageIsAStormAtOnce(t *testing.T) {
	if r := runRelay(t, relayProgram{forwardsMax: 1 << 30}); r.Failure == nil || !r.Failure.IsStorm || r.Stats.Servers.Count > 200 {
		t.Errorf("endless forwarding gives the failure %v after %d messages", r.Failure, r.Stats.Servers.Count)
	}
	for _, program := range []relayProgram{{forwardsMax: 10}, {forwardsMax: 100, isRing: true}} {
		if r := runRelay(t, program); r.Failure != nil {
			t.Errorf("%+v gives the failure %v", program, r.Failure)
		}
	}
}

func TestNodesWithoutAClientGetAFinalRead(t *testing.T) {
	for forwards, want := range []verdict.Status{verdict.Violated, verdict.Holds} {
		if got := workloadVerdict(t, runRelay(t, relayProgram{forwardsMax: forwards})); got.Status != want {
			t.Errorf("a node that forwards %d times gets %+v, want %s", forwards, got, want)
		}
	}
}
