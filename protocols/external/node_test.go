package external

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/support/guest"
	"quorumlab/protocols/support/maelstrom"
)

// fakeProgram is a program that answers init, and any other input by a function of all inputs so far.
type fakeProgram struct {
	does           func(given []string) Output
	started, steps int
}

type fakeProcess struct {
	*fakeProgram
	given []string
}

func (s *fakeProgram) Start(Machine) Process {
	s.started++
	return &fakeProcess{fakeProgram: s}
}

func (p *fakeProcess) Stop() {}

func (p *fakeProcess) Step(in Input) Output {
	if p.steps++; strings.Contains(in.Stdin, `"init"`) {
		return outputTo("c0", `{"type":"init_ok","in_reply_to":1}`)
	}
	p.given = append(p.given, in.Stdin)
	return p.does(p.given)
}

func outputTo(to, body string) Output {
	return Output{Stdout: maelstrom.Message{Src: "n1", Dest: to, Body: body}.Line(0)}
}

func step(n protocols.Node, event protocols.Event) (out protocols.Effects) {
	n.Step(time.Second, event, &out)
	return out
}

// bootNode returns the first of two nodes; client 1 asks it, client 2 the other, and client 3 any.
func bootNode(s *fakeProgram) protocols.Node {
	c := &Cluster{Program: s, Names: []string{"n1", "n2"}, Homes: []protocols.NodeID{1, 2, 0}}
	n, _ := c.Protocol().New(protocols.Config{Self: 1})
	step(n, protocols.Recovered{})
	step(n, protocols.TimerFired{Timer: startTimer})
	return n
}

func messageFromPeer(body string) protocols.Event {
	return protocols.Received{From: 2, Message: maelstrom.Message{Src: "n2", Dest: "n1", Body: body}}
}

func TestCopiesRunAgainOnlyWhereTheyDiverge(t *testing.T) {
	s := &fakeProgram{does: func(given []string) Output {
		return outputTo("n2", fmt.Sprintf(`{"a":%d}`, strings.Count(strings.Join(given, ""), `"a"`)))
	}}
	c, err := codec.NewCodec(Description().Types)
	if err != nil {
		t.Fatal(err)
	}
	original := bootNode(s)
	step(original, messageFromPeer(`{"a":1}`))
	same, other := c.Clone(original).(protocols.Node), c.Clone(original).(protocols.Node)
	want := step(original, messageFromPeer(`{"a":2}`))
	if got := step(same, messageFromPeer(`{"a":2}`)); !reflect.DeepEqual(got, want) || s.steps != 3 || len(codec.Diff(original, same)) > 0 {
		t.Errorf("a copy with the same input does %v, want %v; the program took %d steps", got, want, s.steps)
	}
	if got := fmt.Sprint(step(other, messageFromPeer(`{"b":2}`))); !strings.Contains(got, `{"a":1}`) || s.started != 2 {
		t.Errorf("a copy with other input does %v, after %d starts", got, s.started)
	}
	if string(c.Canonical(original)) == string(c.Canonical(other)) {
		t.Error("nodes with different inputs have equal states")
	}
	if got := fmt.Sprint(step(original, messageFromPeer(`{"a":3}`))); !strings.Contains(got, `{"a":3}`) {
		t.Errorf("the original then does %v", got)
	}
}

func TestOutputBecomesEffects(t *testing.T) {
	const cas = `{"type":"cas","key":1}`
	reply := func(fields string) Output { return outputTo("c1", `{"in_reply_to":7,`+fields+`}`) }
	for _, c := range []struct {
		does Output
		want string // in the effects
	}{
		{reply(`"type":"cas_ok"`), `Body:{"in_reply_to":7,"type":"cas_ok"}} Refusal:}`},
		{reply(`"type":"error","code":22`), `"code":22}} Refusal:}`},
		{reply(`"type":"error","code":11,"text":"no leader"`), "Refusal:temporarily-unavailable (no leader)"},
		{reply(`"type":"error","code":13`), "Refusal:" + protocols.Indefinite},
		{reply(`"type":"error"`), "Refusal:" + protocols.Indefinite},
		{outputTo("c1", `{"type":"cas_ok","in_reply_to":6}`), "Kind:ignored-reply"},
		{outputTo("c2", `{}`), "To:2"},
		{outputTo("seq-kv", `{}`), "To:3"},
		{outputTo("n1", `{}`), loopbackTimer.Name},
		{Output{Wake: time.Microsecond}, "Min:1ms"},
		{Output{Stdout: `{"src":`}, "[]"},
		{reply(`"type":"read_ok"`), "the type must be cas_ok or error"},
		{outputTo("n0", `{}`), `to "n0", but the nodes are n1, n2`},
		{outputTo("n2", `7`), "not a JSON message"},
		{Output{Stdout: strings.Repeat(outputTo("n2", `{}`).Stdout, maxLinesPerSecond)}, "floods the network"},
		{Output{Work: maxWorkPerSecond + 1}, "more than a processor can compute"},
		{Output{Failure: "traps", Stderr: "thread 'main' panicked at a.rs:1:\nno\nnote: …\n"}, "traps; its log says: thread 'main' panicked at a.rs:1: no}"},
	} {
		n := bootNode(&fakeProgram{does: func([]string) Output { return c.does }})
		if got := fmt.Sprintf("%+v", step(n, protocols.Requested{Client: 1, Request: 7, Command: guest.Request(cas)})); !strings.Contains(got, c.want) {
			t.Errorf("%.100v gives %.300s, want %s", c.does, got, c.want)
		}
	}
}

func TestACrashQuotesWhatEarlierStepsLogged(t *testing.T) {
	for log, want := range map[string]string{
		"Traceback (most recent call last):\n  File \"a.py\", line 2\nKeyError: 'mesage'\n": "KeyError: 'mesage', at a.py, line 2",
		"TypeError: no\n    at f (a.js:1:2)\n\nNode.js v20.1.0\n":                           "TypeError: no, at f (a.js:1:2)",
	} {
		outputs := []Output{{Stderr: log}, {}, {Failure: "exits with code 1"}}
		n := bootNode(&fakeProgram{does: func(given []string) Output { return outputs[len(given)-1] }})
		var last protocols.Effects
		for range outputs {
			last = step(n, protocols.TimerFired{Timer: sleepTimer})
		}
		if got := fmt.Sprint(last); !strings.Contains(got, "exits with code 1; its log says: "+want+"}") {
			t.Errorf("%q gives %s, want %s", log, got, want)
		}
	}
}

func TestACopyDoesNotReportMessagesAgain(t *testing.T) {
	c, err := codec.NewCodec(Description().Types)
	if err != nil {
		t.Fatal(err)
	}
	original, events := bootNode(&fakeProgram{does: func([]string) Output { return outputTo("n2", `{}`) }}), 0
	original.(*programNode).cluster().OnMessage = func(maelstrom.EventKind, maelstrom.Message) { events++ }
	for _, n := range []protocols.Node{c.Clone(original).(protocols.Node), original} {
		step(n, messageFromPeer(`{}`))
	}
	if events != 2 {
		t.Errorf("one input and one output are reported as %d events", events)
	}
}

func TestPollsContinueAtTheLastOffset(t *testing.T) {
	var last string
	n := bootNode(&fakeProgram{does: func(given []string) Output {
		last = given[len(given)-1]
		return outputTo("c1", `{"type":"poll_ok","in_reply_to":1,"msgs":{"a":[[10,1],[20,2]]}}`)
	}})
	for i, want := range []string{`"poll","offsets":{"a":0,"b":0}`, `"poll","offsets":{"a":21,"b":0}`, `"commit_offsets","offsets":{"a":20}`} {
		kind, _, _ := strings.Cut(want, ",")
		step(n, protocols.Requested{Client: 1, Request: uint64(i + 1), Command: guest.Request(`{"type":` + kind + `,"keys":["a","b"]}`)})
		if !strings.Contains(last, want) {
			t.Errorf("the program gets %s, want %s", last, want)
		}
	}
}

func TestTopologies(t *testing.T) {
	for topology, want := range map[string]string{
		"grid":  "map[a:[b d] b:[a c e] c:[b] d:[a e] e:[b d]]",
		"line":  "map[a:[b] b:[a c] c:[b d] d:[c e] e:[d]]",
		"tree":  "map[a:[b c] b:[a d e] c:[a] d:[b] e:[b]]",
		"total": "map[a:[b c d e] b:[a c d e] c:[a b d e] d:[a b c e] e:[a b c d]]",
	} {
		if got := fmt.Sprint(maelstrom.Neighbours(topology, strings.Split("abcde", ""))); got != want {
			t.Errorf("%s is %s", topology, got)
		}
	}
}

// callService returns the reply of a service.
func callService(s *servicesNode, client, service, format string, args ...any) string {
	out := step(s, protocols.Received{From: 1, Message: maelstrom.Message{Src: client, Dest: service, Body: fmt.Sprintf(format, args...)}})
	return out[0].(protocols.Send).Message.(maelstrom.Message).Body
}

// read returns the value of the key 1, 0 if it has none.
func read(s *servicesNode, client, service string) (value int) {
	fmt.Sscanf(callService(s, client, service, `{"type":"read","key":1}`), `{"type":"read_ok","value":%d`, &value)
	return value
}

// While n1 counts, n1 and n2 read. Each store must show exactly the anomalies that it allows.
func TestStoresShowTheAnomaliesTheyAllow(t *testing.T) {
	for service, want := range map[string][]string{
		"lin-kv": nil,
		"seq-kv": {"stale"},
		"lww-kv": {"backwards", "lost", "own write unseen", "stale"},
	} {
		var seen []string
		note := func(anomaly string, happened bool) {
			if happened {
				seen = append(seen, anomaly)
			}
		}
		for seed := range uint64(20) {
			s, before, last := newServices(seed), 0, 0
			for value := 1; value <= 50; value++ {
				callService(s, "n1", service, `{"type":"write","key":1,"value":%d}`, value)
				note("own write unseen", read(s, "n1", service) != value)
				now := read(s, "n2", service)
				note("stale", now != value)
				note("backwards", now < before)
				before = now
			}
			for i := range 400 {
				now := read(s, "n2", service)
				note("no convergence", i > 300 && now != last)
				last = now
			}
			note("lost", last != 50)
		}
		if slices.Sort(seen); !slices.Equal(slices.Compact(seen), want) {
			t.Errorf("%s shows %v, want %v", service, slices.Compact(seen), want)
		}
	}
}

func TestRequestsToServices(t *testing.T) {
	s := newServices(1)
	for _, c := range [][3]string{
		{"lin-tso", `"ts","msg_id":4`, `{"type":"ts_ok","ts":0,"in_reply_to":4}`},
		{"lin-tso", `"ts"`, `"ts":1`},
		{"lin-tso", `"read"`, `"code":10`},
		{"lin-kv", `"cas","key":"k","from":1,"to":2`, `"code":20`},
		{"lin-kv", `"cas","key":"k","from":1,"to":{"a":1,"b":[2]},"create_if_not_exists":true`, "cas_ok"},
		{"lin-kv", `"cas","key":"k","from":1,"to":2,"create_if_not_exists":true`, `"code":22`},
		{"lin-kv", `"cas","key":"k","from":{"b": [2], "a": 1},"to":null`, "cas_ok"},
		{"lin-kv", `"read","key":"k"`, `"value":null`},
		{"seq-kv", `"read","key":"k"`, `"code":20`},
	} {
		if got := callService(s, "n1", c[0], `{"type":%s}`, c[1]); !strings.Contains(got, c[2]) {
			t.Errorf("%s answers %s with %s, want %s", c[0], c[1], got, c[2])
		}
	}
}
