package programs

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols/external"
	"quorumlab/protocols/support/maelstrom"
	"quorumlab/scenarios/runner"
)

// slowSetProgram is a single node of g-set that answers a read after a delay. It wakes up every 100 ms.
type slowSetProgram struct {
	delay, replyAt, uptime time.Duration
	elements               []int
	reply                  string
	suspensions            int
}

func (p *slowSetProgram) Start(external.Machine) external.Process { return p }

func (*slowSetProgram) Stop() {}

func (p *slowSetProgram) Suspend() { p.suspensions++ }

func (p *slowSetProgram) Step(in external.Input) (out external.Output) {
	if m, ok := maelstrom.Parse(in.Stdin); ok {
		var request struct {
			Type    string
			Element int
			ID      int `json:"msg_id"`
		}
		_ = json.Unmarshal([]byte(m.Body), &request)
		if p.replyAt = in.Uptime; request.Type == "read" {
			p.replyAt += p.delay
		} else if request.Type == "add" {
			p.elements = append(p.elements, request.Element)
		}
		body := fmt.Sprintf(`{"type":"%s_ok","in_reply_to":%d,"value":%s}`, request.Type, request.ID, maelstrom.MustMarshal(p.elements))
		p.reply = maelstrom.Message{Src: m.Dest, Dest: m.Src, Body: body}.Line(0)
	}
	if p.uptime = in.Uptime; in.Uptime >= p.replyAt {
		out.Stdout, p.reply = p.reply, ""
	}
	out.Wake = in.Uptime + 100*time.Millisecond
	return out
}

// run tests the program with a time limit, and expects it to pass. The final read is due at 15 s.
func (p *slowSetProgram) run(t *testing.T, timeline string) {
	t.Helper()
	text := `{name: set, protocol: {program: node, workload: g-set, time-limit: 1s}, cluster: {nodes: 1}, until: 20s, timeline: [` + timeline + `],
  clients: [{count: 1, timeout: 5s}], workload: {random: {rate: 5/s, until: 1s, mix: {write: 1}}}}`
	r := newTestLab(t, p)
	scenario, err := r.Parse("set.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	report, err := r.Run(context.Background(), scenario, runner.Options{SkipHash: true})
	if err != nil || !report.Passed() || report.Inconclusive() {
		t.Fatalf("%v: %+v", err, report.Runs)
	}
}

func TestATestEndsWhenTheFinalReadsAreAnswered(t *testing.T) {
	for _, delay := range []time.Duration{0, 4 * time.Second} {
		p := &slowSetProgram{delay: delay}
		p.run(t, "")
		if late := p.uptime - 15*time.Second - delay; late < 0 || late > 200*time.Millisecond {
			t.Errorf("with reads that take %v, the program runs for %v", delay, p.uptime)
		}
	}
}

func TestAPauseSuspendsTheProcess(t *testing.T) {
	for timeline, want := range map[string]int{"": 0, "{at: 2s, pause: n1, for: 1s}": 1} {
		p := &slowSetProgram{}
		if p.run(t, timeline); p.suspensions != want {
			t.Errorf("the timeline [%s] suspends the process %d times, want %d", timeline, p.suspensions, want)
		}
	}
}
