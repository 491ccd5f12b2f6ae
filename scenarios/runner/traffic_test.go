package runner

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"quorumlab/protocols/catalog"
	"quorumlab/protocols/external"
	"quorumlab/protocols/external/maelstrom"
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
	base, err := New(catalog.All())
	if err != nil {
		t.Fatal(err)
	}
	for _, copies := range []int{0, 3} {
		r := base.WithPrograms(func(string) (external.Program, error) { return &gossipProgram{copies: copies}, nil })
		scenario, err := r.Parse("gossip.yaml", strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		result, err := r.Execute(context.Background(), scenario, &scenario.Runs[0], Options{SkipHash: true})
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
