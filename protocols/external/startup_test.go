package external

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/maelstrom"
)

// startupProgram is a program for two nodes. n1 answers at once, and greets n2 when it has its
// topology. n2 behaves as the field `second` says before it answers init.
type startupProgram struct {
	second string
	// received lists the messages that the nodes have got, as "n1 init".
	received []string
	// startTimes holds the reading of the wall clock at each init.
	startTimes []time.Duration
}

func (p *startupProgram) Start(Machine) Process { return p }

func (*startupProgram) Stop() {}

func (p *startupProgram) Step(in Input) Output {
	const initOK = `{"type":"init_ok","in_reply_to":1}`
	m, isMessage := maelstrom.Parse(in.Stdin)
	if !isMessage {
		return outputTo("c0", initOK)
	}
	kind := maelstrom.ParseHeader(m.Body).Type
	p.received = append(p.received, m.Dest+" "+kind)
	if kind == "init" {
		p.startTimes = append(p.startTimes, in.Clock)
	}
	switch {
	case kind == "topology" && m.Dest == "n1":
		return Output{Stdout: outputTo("c0", `{"type":"topology_ok","in_reply_to":2}`).Stdout + outputTo("n2", `{"type":"hello"}`).Stdout}
	case kind == "topology":
		return outputTo("c0", `{"type":"topology_ok","in_reply_to":2}`)
	case kind == "read":
		return outputTo("n2", `{"type":"read_ok"}`)
	case kind == "init" && m.Dest == "n2":
		return map[string]Output{
			"sleeps":         {Wake: 3 * time.Second},
			"asks a peer":    outputTo("n1", `{"type":"read","msg_id":1}`),
			"asks a service": {Stdout: maelstrom.Message{Src: "n2", Dest: "lin-tso", Body: `{"type":"ts","msg_id":1}`}.Line(0)},
		}[p.second]
	}
	return outputTo("c0", initOK)
}

func TestNodesStartTogether(t *testing.T) {
	for _, c := range []struct {
		second, received, phase string
		duration                time.Duration
	}{
		{"sleeps", "[n1 init n2 init n1 topology n2 topology]", ready, 3 * time.Second},
		{"asks a peer", "[n1 init n2 init n1 read n2 read_ok n1 topology n2 topology]", ready, 2 * startupDelay},
		{"asks a service", "[n1 init n2 init n2 ts_ok n1 topology n2 topology]", ready, startupDelay},
		{"never answers", "[n1 init n2 init n1 topology]", halted, initTimeout},
	} {
		program := &startupProgram{second: c.second}
		cluster := &Cluster{Program: program, Names: []string{"n1", "n2"}, Topology: "line", StartTogether: true}
		protocol := cluster.Protocol()
		boot := func(id protocols.NodeID, now time.Duration) (*programNode, protocols.Effects) {
			var out protocols.Effects
			n, _ := protocol.New(protocols.Config{Self: id})
			n.Step(now, protocols.Recovered{}, &out)
			n.Step(now, protocols.TimerFired{Timer: startTimer}, &out)
			return n.(*programNode), out
		}
		_, effects := boot(1, 0)
		second, _ := boot(2, 0)
		if got := fmt.Sprint(program.received); got != c.received || second.Phase != c.phase || second.Uptime != c.duration {
			t.Errorf("n2 %s: the nodes got %s, and n2 is %s after %v", c.second, got, second.Phase, second.Uptime)
		}
		if gap := program.startTimes[1] - program.startTimes[0]; gap < time.Millisecond {
			t.Errorf("n2 %s: the nodes start %v apart, and may seed their random numbers alike", c.second, gap)
		}
		if !strings.Contains(fmt.Sprint(effects), "hello") {
			t.Errorf("n2 %s: n1's greeting is not sent when the run begins: %v", c.second, effects)
		}
		restarted, _ := boot(2, time.Second)
		step(restarted, messageFromPeer(`{"type":"hello"}`))
		if isDelivered := slices.Contains(program.received, "n1 hello"); isDelivered != (c.second == "asks a peer") {
			t.Errorf("n2 %s: after a restart, the nodes got %v", c.second, program.received)
		}
	}
}
