package adapter_test

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/external/adapter"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
)

// adapt returns a protocol whose Servers are the example's, wrapped by wrap.
func adapt(wrap func(*replicatedLog) adapter.Server) protocols.Protocol {
	return adapter.Protocol(protocols.Protocol{Name: "mine"}, adapter.Library{
		NewServer:    func(env *adapter.Env) adapter.Server { return wrap(newReplicatedLog(env)) },
		MessageTypes: []string{"Append", "Ack"},
	})
}

func unchanged(l *replicatedLog) adapter.Server { return l }

// withTick is a Server whose Tick a test supplies.
type withTick struct {
	*replicatedLog
	tick func(*replicatedLog)
}

func (s withTick) Tick() { s.tick(s.replicatedLog) }

func onTick(tick func(*replicatedLog)) func(*replicatedLog) adapter.Server {
	return func(l *replicatedLog) adapter.Server { return withTick{l, tick} }
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

var tick = protocols.TimerFired{Timer: protocols.Timer{Name: "tick"}}

// newLeader returns node 1 of 2.
func newLeader(p protocols.Protocol) (protocols.Node, error) {
	return p.New(protocols.Config{Self: 1, Nodes: []protocols.NodeID{1, 2}, Tick: time.Second, Machine: kv.Factory(p, nil)()})
}

// startLeader returns that node after its first start.
func startLeader(p protocols.Protocol) protocols.Node {
	node := must(newLeader(p))
	step(node, protocols.Recovered{})
	return node
}

func step(node protocols.Node, event protocols.Event) (out protocols.Effects) {
	node.Step(0, event, &out)
	return out
}

func write(value string) protocols.Requested {
	return protocols.Requested{Client: 1, Request: 1, Command: kv.Command{Op: kv.Put, Key: "x", Value: value}}
}

// sent returns the descriptions of the messages among some effects.
func sent(effects protocols.Effects) (descriptions []string) {
	for _, effect := range effects {
		if send, ok := effect.(protocols.Send); ok {
			descriptions = append(descriptions, send.Message.(protocols.OpaqueMessage).Describe())
		}
	}
	return descriptions
}

func TestAppendHoldsBackLaterOutput(t *testing.T) {
	node := startLeader(adapt(unchanged))
	if early := slices.Concat(sent(step(node, write("a"))), sent(step(node, tick))); early != nil {
		t.Errorf("sent before the fsync: %v", early)
	}
	if late := sent(step(node, protocols.Persisted{Mark: 1})); len(late) != 2 {
		t.Errorf("sent after the fsync: %v, want both messages", late)
	}
}

func TestCopiesAreIndependent(t *testing.T) {
	p := adapt(unchanged)
	original := startLeader(p)
	clone := must(codec.NewCodec(p.Types)).Clone(original).(protocols.Node)
	step(original, write("a"))
	if got, want := sent(step(clone, tick)), sent(step(startLeader(p), tick)); !slices.Equal(got, want) {
		t.Errorf("the copy sends %v, want %v", got, want)
	}
}

func TestFingerprintDependsOnMemoryAndNotOnInputs(t *testing.T) {
	p := adapt(onTick(func(l *replicatedLog) { l.lengths[2] = 7 }))
	afterTicks := func(count int) string {
		node := startLeader(p)
		for range count {
			step(node, tick)
		}
		node.(protocols.OpaqueNode).UpdateFingerprint()
		return string(must(codec.NewCodec(p.Types)).Canonical(node))
	}
	if afterTicks(0) == afterTicks(1) || afterTicks(1) != afterTicks(2) {
		t.Error("the first tick must change the state, and the second must not")
	}
}

func TestMisuseIsExplained(t *testing.T) {
	for want, misuse := range map[string]func(*adapter.Env){
		"MessageTypes":        func(e *adapter.Env) { e.Send(2, "Vote", nil) },
		"SyncHandler":         func(e *adapter.Env) { e.AppendAsync(nil) },
		"TimerHandler":        func(e *adapter.Env) { e.SetTimer("t", 0, 0) },
		"must be above 0":     func(e *adapter.Env) { e.Apply(0, 1, nil) },
		"never proposed":      func(e *adapter.Env) { e.Apply(1, 1, []byte("noop")) },
		"has never returned":  func(e *adapter.Env) { e.Restore(nil) },
		`"size" is not found`: func(e *adapter.Env) { adapter.Field[int](newReplicatedLog(e), "size") },
		"Library.NewServer":   func(e *adapter.Env) { e.Config.Number("size", 1) },
		"not int":             func(e *adapter.Env) { adapter.Field[int](newReplicatedLog(e), "entries") },
	} {
		t.Run(want, func(t *testing.T) {
			defer func() {
				if got, _ := recover().(protocols.ContractError); !strings.Contains(string(got), want) {
					t.Errorf("the error is %q", got)
				}
			}()
			step(startLeader(adapt(onTick(func(l *replicatedLog) { misuse(l.env) }))), tick)
		})
	}
}

const oneWrite = `
name: one-write
protocol: mine
clients: [{name: a, at: n1}]
workload: {script: [{at: 1s, client: a, write: x, value: new}]}
`

// load returns a lab with the protocol, and the scenario oneWrite with further lines.
func load(p protocols.Protocol, lines string) (*scenarios.Lab, *scenarios.Scenario) {
	lab := must(builtin.NewLab(p))
	return lab, must(lab.Parse("test", strings.NewReader(oneWrite+lines)))
}

// failedProperties runs oneWrite with further lines, and returns the properties that are not as expected.
func failedProperties(t *testing.T, p protocols.Protocol, lines string) (failed []string) {
	lab, scenario := load(p, lines)
	for _, v := range must(lab.Run(t.Context(), scenario, scenarios.RunOptions{Seed: 1})).Verdicts {
		if !v.AsExpected {
			failed = append(failed, v.Property)
		}
	}
	return failed
}

func TestFaultsAimAtOpaqueMessages(t *testing.T) {
	failed := failedProperties(t, adapt(unchanged), `
timeline:
  - {on: {receive: Append, to: n2, with: {Description: '"Commit":1'}}, crash: n2, for: 1s}
until: 5s
expect: {all: {happens: [{note: log, node: n2, text: recovered 1 entries}]}}`)
	if failed != nil {
		t.Errorf("failed: %v", failed)
	}
}

// forgetful is a Server that ignores its disk after a restart, and leads a new term.
type forgetful struct{ *replicatedLog }

func (f forgetful) Start(records [][]byte) {
	if f.replicatedLog.Start(nil); len(records) > 0 {
		f.env.SetRole(adapter.Leader, 2)
		f.env.Apply(1, 2, nil)
	}
}

func TestLostWriteViolatesDurabilityAndAgreement(t *testing.T) {
	p := adapt(func(l *replicatedLog) adapter.Server { return forgetful{l} })
	failed := failedProperties(t, p, "timeline: [{at: 2s, crash: n1, for: 1s}]\nuntil: 3001ms")
	if !slices.Contains(failed, "durability") || !slices.Contains(failed, "prefix") {
		t.Errorf("failed: %v", failed)
	}
}

func TestNondeterminismIsLocated(t *testing.T) {
	servers := 0
	p := adapt(func(l *replicatedLog) adapter.Server {
		servers++
		l.lengths[9] = servers
		return withTick{l, func(l *replicatedLog) { l.env.Logger().Info("timeout ", l.lengths[9]) }}
	})
	lab, scenario := load(p, "until: 10s")
	err := must(lab.Run(t.Context(), scenario, scenarios.RunOptions{Seed: 1})).Runs[0].Failure
	for _, want := range []string{"is not deterministic", "input 1 after Start (tick", "logged `timeout", "Server.replicatedLog.lengths first differs after Start"} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("the error lacks %q: %v", want, err)
		}
	}
}

func TestCheckIsTheSameForAnyNumberOfWorkers(t *testing.T) {
	lab, scenario := load(adapt(unchanged), "timeline: [{at: 900ms, crash: n2, for: 1s}]\nuntil: 3s")
	var counts []uint64
	for _, workers := range []int{1, 4} {
		result := must(lab.Check(t.Context(), scenario, scenarios.CheckOptions{Search: explore.Options{Workers: workers}}))
		if counts = append(counts, result.Search.Distinct); result.Status() != verdict.Holds {
			t.Errorf("the result with %d workers is %v", workers, result.Status())
		}
	}
	if counts[0] != counts[1] || counts[0] < 50 {
		t.Errorf("the numbers of states are %v", counts)
	}
	save := func(write func(io.Writer) error) error { return write(io.Discard) }
	if _, err := lab.Check(t.Context(), scenario, scenarios.CheckOptions{SaveCheckpoint: save}); err == nil {
		t.Error("a checkpoint is accepted, although it cannot be resumed")
	}
}

func TestCheckExplainsFailuresBeforeTheSearch(t *testing.T) {
	var ticks atomic.Int64
	for want, tick := range map[string]func(*replicatedLog){
		"panics before a leader is elected: broken":  func(*replicatedLog) { panic("broken") },
		"Server.replicatedLog.lengths first differs": func(l *replicatedLog) { l.lengths[9] = int(ticks.Add(1)) },
	} {
		lab := must(builtin.NewLab(adapt(onTick(tick))))
		models := must(lab.ProtocolModels(""))
		if _, err := lab.CheckModel(t.Context(), &models[len(models)-1], scenarios.CheckOptions{}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("the error lacks %q: %v", want, err)
		} else if _, ok := errors.AsType[protocols.NondeterminismError](err); ok != strings.Contains(want, "differs") {
			t.Errorf("the error has the wrong type: %v", err)
		}
	}
}

// wrongReadIndex is a Server whose ReadIndex has the wrong signature.
type wrongReadIndex struct{ *replicatedLog }

func (wrongReadIndex) ReadIndex(string) {}

func TestUnusableServerIsRefused(t *testing.T) {
	for want, wrap := range map[string]func(*replicatedLog) adapter.Server{
		"returns nil":         func(*replicatedLog) adapter.Server { return nil },
		"outside a method":    func(l *replicatedLog) adapter.Server { l.Start(nil); return l },
		"adapter.ReadIndexer": func(l *replicatedLog) adapter.Server { return wrongReadIndex{l} },
	} {
		if _, err := newLeader(adapt(wrap)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("the error lacks %q: %v", want, err)
		}
	}
}

func TestUnstableEncodingIsExplained(t *testing.T) {
	send := func(e *adapter.Env, data []byte) { e.Send(2, "Append", data) }
	for name, test := range map[string]struct {
		output    func(*adapter.Env, []byte)
		replayed  string
		wantsHint bool
	}{
		"message":       {send, "b=2 a=1", true},
		"record":        {(*adapter.Env).Append, "b=2 a=1", true},
		"other content": {send, "a=1 b=3", false},
	} {
		t.Run(name, func(t *testing.T) {
			encoding := "a=1 b=2"
			node := startLeader(adapt(onTick(func(l *replicatedLog) { test.output(l.env, []byte(encoding)) })))
			step(node, tick)
			node.(protocols.OpaqueNode).UpdateFingerprint() // The next step replays the tick.
			encoding = test.replayed
			defer func() {
				got, _ := recover().(protocols.NondeterminismError)
				if got == "" || strings.Contains(string(got), "Deterministic: true") != test.wantsHint {
					t.Errorf("the error is %q", got)
				}
			}()
			step(node, tick)
		})
	}
}

func TestMisuseCitesTheCaller(t *testing.T) {
	for name, misuse := range map[string]func(*replicatedLog){
		"method":           func(l *replicatedLog) { l.env.Send(2, "Vote", nil) },
		"generic function": func(l *replicatedLog) { adapter.Field[int](l, "size") },
		"messages to itself": func(l *replicatedLog) {
			for {
				l.env.Send(l.env.Config.Self, "Ack", nil)
			}
		},
	} {
		lab, scenario := load(adapt(onTick(misuse)), "until: 10s")
		err := must(lab.Run(t.Context(), scenario, scenarios.RunOptions{Seed: 1})).Runs[0].Failure
		if !strings.Contains(fmt.Sprint(err), "(adapter/adapter_test.go:") {
			t.Errorf("%s: the error is %v", name, err)
		}
	}
}

func TestReportSaysThatFiguresIncludeTheAdapter(t *testing.T) {
	for summary, want := range map[string]string{"": "The figures", "my log": "my log. The figures", "My log.": "My log. The figures"} {
		p := adapter.Protocol(protocols.Protocol{Name: "mine", Summary: summary}, adapter.Library{})
		if got := p.Lab.Variants[0].Description; !strings.HasPrefix(got, want) {
			t.Errorf("the description is %q, want %q at its start", got, want)
		}
	}
}

func TestTwoLeadersOfATermViolateElectionSafety(t *testing.T) {
	for term, want := range map[uint64][]string{0: nil, 7: {"election-safety"}} {
		p := adapt(onTick(func(l *replicatedLog) {
			l.env.SetRole(adapter.Leader, term)
			l.Tick()
		}))
		if failed := failedProperties(t, p, "until: 2s"); !slices.Equal(failed, want) {
			t.Errorf("in term %d, %v have failed, want %v", term, failed, want)
		}
	}
}

func TestPanicInAReplayIsNondeterminism(t *testing.T) {
	ticks := 0
	node := startLeader(adapt(onTick(func(*replicatedLog) {
		if ticks++; ticks > 1 {
			panic("registered twice")
		}
	})))
	step(node, tick)
	node.(protocols.OpaqueNode).UpdateFingerprint() // The next step replays the tick.
	defer func() {
		if got, _ := recover().(protocols.NondeterminismError); !strings.Contains(string(got), "in a replay it panicked with `registered twice`") {
			t.Errorf("the error is %q", got)
		}
	}()
	step(node, tick)
}

func TestGoexitEndsASweepWithAnError(t *testing.T) {
	lab := must(builtin.NewLab(adapt(onTick(func(*replicatedLog) { runtime.Goexit() }))))
	_, err := lab.Sweep(t.Context(), scenarios.SweepOptions{Protocols: []string{"mine"}, From: 1, To: 2})
	if !strings.Contains(fmt.Sprint(err), "runtime.Goexit") || !strings.Contains(fmt.Sprint(err), "adapter_test.go") {
		t.Errorf("the error is %v", err)
	}
}

// neverReads is a Server that confirms no read.
type neverReads struct{ *replicatedLog }

func (neverReads) ReadIndex([]byte) {}

func TestSweepWithoutASuccessfulReadIsInconclusive(t *testing.T) {
	lab := must(builtin.NewLab(adapt(func(l *replicatedLog) adapter.Server { return neverReads{l} })))
	report := must(lab.Sweep(t.Context(), scenarios.SweepOptions{Protocols: []string{"mine"}, From: 1, To: 3}))
	if why := report.Inconclusive(); !why.Has("run.sweep.no-read") {
		t.Errorf("the sweep is inconclusive for the reason %v", why)
	}
}
