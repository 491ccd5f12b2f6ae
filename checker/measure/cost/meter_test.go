package cost

import (
	"fmt"
	"reflect"
	"testing"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// scriptedNode is a node that executes the effects listed in the messages and commands it receives.
type scriptedNode struct {
	Marks  uint64
	Then   map[uint64]protocols.Effects // The effects to execute when the write with a mark completes.
	Timers map[string]protocols.Effects
}

// script is a message or command that lists the effects that its receiver must execute.
type script struct{ Do protocols.Effects }

// deferred is an effect in a script that starts a disk write or a timer. The node executes Then
// when the write completes or the timer fires.
type deferred struct {
	protocols.Note
	Timer string // The name of the timer, or "" for a disk write.
	Then  protocols.Effects
}

func send(to protocols.NodeID, then ...protocols.Effect) protocols.Effect {
	return protocols.Send{To: to, Message: script{then}}
}

func fsync(then ...protocols.Effect) protocols.Effect { return deferred{Then: then} }

func wait(timer string, then ...protocols.Effect) protocols.Effect {
	return deferred{Timer: timer, Then: then}
}

// answer returns the reply to client 1's request with the given number.
func answer(request uint64) protocols.Effect { return protocols.Reply{Client: 1, Request: request} }

func role(name string) protocols.Effect { return protocols.Note{Kind: protocols.Role, Text: name} }

func (p *scriptedNode) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Received:
		p.do(e.Message.(script).Do, out)
	case protocols.Requested:
		if o, ok := e.Command.(script); ok {
			p.do(o.Do, out)
		} else {
			out.Reply(e.Client, e.Request, nil)
		}
	case protocols.Persisted:
		for mark := uint64(1); mark <= e.Mark; mark++ {
			p.do(p.Then[mark], out)
			delete(p.Then, mark)
		}
	case protocols.TimerFired:
		p.do(p.Timers[e.Timer.Name], out)
	}
}

func (p *scriptedNode) do(effects protocols.Effects, out *protocols.Effects) {
	for _, effect := range effects {
		l, ok := effect.(deferred)
		switch {
		case !ok:
			*out = append(*out, effect)
		case l.Timer == "":
			p.Marks++
			p.Then[p.Marks] = l.Then
			out.Persist(p.Marks, protocols.Append{Record: p.Marks})
		default:
			p.Timers[l.Timer] = l.Then
			out.SetTimer(protocols.Timer{Name: l.Timer}, 50*time.Millisecond, 50*time.Millisecond)
		}
	}
}

// testRun is a simulation of three scriptedNodes. Client 1 sends one command a second to node 1,
// and retries at node 2 after 1.5 seconds.
type testRun struct {
	*sim.Simulator
	meter *Meter
}

func newTestRun(t *testing.T, links protocols.LinkKind, commands ...protocols.Command) *testRun {
	t.Helper()
	codec, err := codec.NewCodec(sim.Types(), kv.Types(), codec.ByGoName(script{}, deferred{}, (*scriptedNode)(nil)))
	if err != nil {
		t.Fatal(err)
	}
	setup := &sim.Setup{
		Protocol: protocols.Protocol{Name: "scripted", Links: links, New: func(protocols.Config) (protocols.Node, error) {
			return &scriptedNode{Then: map[uint64]protocols.Effects{}, Timers: map[string]protocols.Effects{}}, nil
		}},
		Names: []string{"n1", "n2", "n3"}, Codec: codec,
		NewStateMachine: func() protocols.StateMachine { return kv.NewKV() },
	}
	client := sim.Client{ID: 1, Place: 1, Contacts: []protocols.NodeID{1, 2}, Timeout: 1500 * time.Millisecond}
	for i, command := range commands {
		client.Script = append(client.Script, sim.Operation{Number: i + 1, At: time.Duration(i+1) * time.Second, Command: command})
	}
	setup.Clients = []sim.Client{client}
	world, err := sim.NewWorld(setup)
	if err != nil {
		t.Fatal(err)
	}
	constant := func() network.Distribution { return network.ConstantDelay(time.Millisecond) }
	s := &testRun{meter: NewMeter(codec), Simulator: sim.NewSimulator(world, sim.Config{
		Seed: 1, Conditions: func(_, _ protocols.NodeID) network.Conditions { return network.Conditions{Delay: constant()} },
		DiskLatency:   func(protocols.NodeID) network.Distribution { return constant() },
		StreamTimeout: 200 * time.Millisecond, DialTimeout: 5 * time.Millisecond,
	})}
	s.Watch(s.meter)
	for i := range setup.Names {
		s.injectFault(t, sim.Fault{Kind: sim.RestartNode, Node: protocols.NodeID(i + 1)})
	}
	return s
}

func (s *testRun) injectFault(t *testing.T, fault sim.Fault) {
	t.Helper()
	if err := s.InjectFault(fault); err != nil {
		t.Fatal(err)
	}
}

func (s *testRun) run(t *testing.T, until time.Duration) Cost {
	t.Helper()
	if _, err := s.RunUntil(until, nil); err != nil {
		t.Fatal(err)
	}
	return s.meter.Cost()
}

func do(effects ...protocols.Effect) script { return script{effects} }

// Each script has a known number of message delays, messages and fsyncs.
func TestDelays(t *testing.T) {
	for name, test := range map[string]struct {
		order    script
		delays   int
		messages int64
		forces   []Fsyncs
	}{
		"answered at once":  {do(answer(1)), 0, 0, nil},
		"fsync, then reply": {do(fsync(answer(1))), 0, 0, []Fsyncs{{"n1", "", 1}}},
		"there and back":    {do(send(2, send(1, answer(1)))), 2, 2, nil},
		"a ring":            {do(send(2, send(3, send(1, answer(1))))), 3, 3, nil},
		"fsyncs on the way": {
			do(send(2, fsync(send(1, fsync(answer(1)))))), 2, 2, []Fsyncs{{"n1", "", 1}, {"n2", "", 1}},
		},
		"messages after the reply count too": {
			do(send(2, send(1, answer(1), send(2, fsync(send(3)))))), 2, 4, []Fsyncs{{"n2", "", 1}},
		},
		"the chain that triggers the reply counts, not the longest": {
			do(send(3, send(2, send(3, send(2)))), send(2, send(1, answer(1)))), 2, 6, nil,
		},
		"the last of a quorum": {
			do(send(2, send(3, send(1, answer(1)))), send(3, send(1))), 3, 5, nil,
		},
		"in a role":         {do(role("king"), fsync(answer(1))), 0, 0, []Fsyncs{{"n1", "king", 1}}},
		"after a timer":     {do(send(2, wait("w", send(1, answer(1))))), 2, 2, nil},
		"resent by a timer": {do(send(2), wait("w", send(2, send(1, answer(1))))), 2, 3, nil},
		"two writes share an fsync": {
			do(fsync(), fsync(send(2, send(1, answer(1)))), fsync()), 2, 2, []Fsyncs{{"n1", "", 2}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestRun(t, protocols.Stream, test.order).run(t, 10*time.Second)
			o := c.Of(Write)
			if len(c.Operations) != 1 || o.Answered != 1 || len(o.Delays) != 1 || o.Delays[0].Delays != test.delays {
				t.Fatalf("delays %+v, want %d", c.Operations, test.delays)
			}
			if o.MessageCount() != test.messages {
				t.Errorf("%d messages, want %d", o.MessageCount(), test.messages)
			}
			for _, m := range o.Messages {
				if m.Type != "cost.script" || m.Bytes < 5*m.Count {
					t.Errorf("%+v", m)
				}
			}
			if fmt.Sprint(o.Fsyncs) != fmt.Sprint(test.forces) {
				t.Errorf("fsyncs %+v, want %+v", o.Fsyncs, test.forces)
			}
			if c.Background.MessageCount() != 0 || len(c.Background.Fsyncs) != 0 {
				t.Errorf("background %+v", c.Background)
			}
		})
	}
}

// A timer that fires after its request was answered is background work. Otherwise heartbeats, whose
// timer every message resets, would be charged to requests.
func TestHeartbeatsAreBackground(t *testing.T) {
	beat := wait("beat", send(2), wait("beat", send(2, fsync()), wait("beat")))
	c := newTestRun(t, protocols.Stream, do(beat, send(2, send(1, answer(1))))).run(t, 10*time.Second)
	if o := c.Of(Write); o.MessageCount() != 2 || c.Background.MessageCount() != 2 || len(o.Fsyncs) != 0 || c.Background.FsyncCount("") != 1 {
		t.Errorf("%+v, background %+v", o, c.Background)
	}
}

// The state machine decides which commands are reads.
func TestReadsAndWrites(t *testing.T) {
	get, put := kv.Command{Op: kv.Get, Key: "x"}, kv.Command{Op: kv.Put, Key: "x"}
	c := newTestRun(t, protocols.Stream, get, put, get).run(t, 10*time.Second)
	if c.Of(Read).Answered != 2 || c.Of(Write).Answered != 1 || len(c.Operations) != 2 {
		t.Errorf("%+v", c)
	}
}

// Lost messages are counted, and a retry at another node belongs to the same request.
func TestLostMessagesAndRetries(t *testing.T) {
	refused := protocols.Reply{Client: 1, Request: 1, Refusal: protocols.NotLeader}
	s := newTestRun(t, protocols.Datagram, do(send(3), refused, send(3, send(2, answer(1)))))
	s.injectFault(t, sim.Fault{Kind: sim.CrashNode, Node: 3})
	c := s.run(t, 10*time.Second)
	// Node 1 refuses, then node 2 refuses the retry, so the request is never answered.
	if o := c.Of(Write); o.Answered != 0 || o.MessageCount() != 4 || len(o.Delays) != 0 {
		t.Errorf("%+v", c)
	}
	if len(s.meter.packets) > 4 || len(s.meter.open) != 0 {
		t.Errorf("the meter keeps %v and %v", s.meter.packets, s.meter.open)
	}
}

// A duplicate made by the network is not counted as sent, but its consequences are charged to the
// original's request.
func TestDuplicates(t *testing.T) {
	s := newTestRun(t, protocols.Datagram, do(send(2, send(1, answer(1)))))
	s.injectFault(t, sim.Fault{Kind: sim.SetLinks, Pairs: []network.Pair{{From: 1, To: 2}}, Conditions: network.Conditions{
		Delay: network.ConstantDelay(time.Millisecond), Duplicate: network.Certain,
	}})
	o := s.run(t, 10*time.Second).Of(Write)
	if o.Answered != 1 || o.MessageCount() != 3 || o.Delays[0].Delays != 2 {
		t.Errorf("%+v", o)
	}
}

// A crash clears all attributions of the node.
func TestCrashBreaksTheChain(t *testing.T) {
	s := newTestRun(t, protocols.Datagram, do(send(2, wait("w", send(1, answer(1))))))
	s.run(t, 1020*time.Millisecond)
	s.injectFault(t, sim.Fault{Kind: sim.CrashNode, Node: 2})
	s.injectFault(t, sim.Fault{Kind: sim.RestartNode, Node: 2})
	if known := s.meter.nodes[1]; len(known.known)+len(known.timers)+len(known.writes) != 0 {
		t.Errorf("node 2 still has %+v", known)
	}
}

// The Meter forgets packets that never arrive.
func TestMeterIsBounded(t *testing.T) {
	var flood protocols.Effects
	for range minPruneSize / 2 {
		flood = append(flood, send(2))
	}
	flood = append(flood, protocols.Reply{Client: 1, Request: 1})
	s := newTestRun(t, protocols.Datagram, script{flood}, script{flood}, script{flood}, script{flood}, script{flood}, script{flood})
	s.injectFault(t, sim.Fault{Kind: sim.CrashNode, Node: 2})
	o := s.run(t, 20*time.Second).Of(Write)
	if sent := o.MessageCount(); sent < 6*minPruneSize/2 || len(s.meter.packets) > minPruneSize {
		t.Errorf("%d attributions are kept of %d messages", len(s.meter.packets), sent)
	}
}

// A Meter that has seen no step reports no cost.
func TestEmptyMeter(t *testing.T) {
	if c := NewMeter(nil).Cost(); !reflect.DeepEqual(c.Of(Read), Operations{Kind: Read}) || c.Background.MessageCount() != 0 {
		t.Errorf("%+v", c)
	}
}
