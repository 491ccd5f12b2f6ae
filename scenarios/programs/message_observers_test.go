package programs

import (
	"context"
	"slices"
	"strings"
	"testing"

	"quorumlab/protocols/external"
	"quorumlab/protocols/support/maelstrom"
	"quorumlab/scenarios/runner"
)

// replyProgram answers `init`. It answers each echo with the given body, and then sends an empty
// message to each of the other receivers.
type replyProgram struct {
	body   func(request string) string
	others []string
}

func (p replyProgram) Start(external.Machine) external.Process { return p }

func (replyProgram) Stop() {}

func (p replyProgram) Step(in external.Input) (out external.Output) {
	m, _ := maelstrom.Parse(in.Stdin)
	send := func(to, body string) { out.Stdout += maelstrom.Message{Src: m.Dest, Dest: to, Body: body}.Line(0) }
	switch maelstrom.ParseHeader(m.Body).Type {
	case "init":
		send(m.Src, `{"type":"init_ok","in_reply_to":1}`)
	case "echo":
		if body := p.body(m.Body); body != "" {
			send(m.Src, body)
		}
		for _, to := range p.others {
			send(to, `{"type":"ts"}`)
		}
	}
	return out
}

// runEchoes lets a client send two requests to n1, which is cut off from n2.
func runEchoes(t *testing.T, program replyProgram, options runner.Options) *runner.Result {
	t.Helper()
	const text = `{name: echoes, protocol: {program: node, workload: echo}, cluster: {nodes: 2}, until: 9s,
  clients: [{name: c1, at: n1, timeout: 1s}], timeline: [{at: 500ms, partition: [[n1], [n2]]}],
  workload: {script: [{at: 1s, client: c1, request: {type: echo, echo: 1}}, {at: 4s, client: c1, request: {type: echo, echo: 1}}]}}`
	r := newTestLab(t, program)
	scenario, err := r.Parse("echoes.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	result, err := r.Execute(context.Background(), scenario, &scenario.Runs[0], options)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestATimeoutIsExplainedByAnIgnoredReply(t *testing.T) {
	const toFirst = `{"type":"echo_ok","echo":1,"in_reply_to":1}`
	for _, c := range []struct {
		first, second string
		timeouts      int
		messageID     string
	}{
		{`{"type":"echo_ok"}`, `{"type":"echo_ok"}`, 2, "maelstrom.reply-without-id"},
		{`{"type":"echo_ok","in_reply_to":"1"}`, "", 1, "maelstrom.reply-without-id"},
		{toFirst, toFirst, 1, "maelstrom.reply-with-other-id"},
		{"", toFirst, 0, ""}, // This reply is only late.
	} {
		result := runEchoes(t, replyProgram{body: func(request string) string {
			if strings.Contains(request, `"msg_id":1`) {
				return c.first
			}
			return c.second
		}}, runner.Options{})
		detail := workloadVerdict(t, result).Detail
		if result.IgnoredReplies.Timeouts != c.timeouts || c.timeouts > 0 && !detail.Has(c.messageID) {
			t.Errorf("%+v gives %+v and the detail %v", c, result.IgnoredReplies, detail)
		}
	}
}

func TestEveryMessageIsReported(t *testing.T) {
	var got []string
	program := replyProgram{body: func(string) string { return `{}` }, others: []string{"n2", "lin-tso"}}
	runEchoes(t, program, runner.Options{OnMessage: func(e *maelstrom.Event) {
		if int(e.Time.Seconds()) == 1 {
			got = append(got, string(e.Kind)+" "+e.Message.Src+" "+e.Message.Dest)
		}
	}})
	want := []string{
		"drop n1 n2", "recv c1 n1", "recv lin-tso n1", "recv n1 c1", "recv n1 lin-tso",
		"send c1 n1", "send lin-tso n1", "send n1 c1", "send n1 lin-tso", "send n1 n2",
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("the events are %q, want %q", got, want)
	}
}
