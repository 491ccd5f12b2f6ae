package scenarios_test

import (
	"slices"
	"testing"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/raft"
	"quorumlab/scenarios/runner"
)

// earlyAcknowledger is a Raft server that acknowledges an entry as it starts, when it has neither entries nor links.
type earlyAcknowledger struct{ Inner protocols.Node }

func (e *earlyAcknowledger) Unwrap() protocols.Node { return e.Inner }

func (e *earlyAcknowledger) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	e.Inner.Step(now, event, out)
	if _, isStart := event.(protocols.Recovered); isStart && e.Inner.(*raft.Node).Self.Node == 1 {
		out.Send(2, raft.AppendReply{Term: 1, Match: raft.Position{Term: 1, Index: 1}})
	}
}

func TestMessageThatBootstrapHoldsBackIsChecked(t *testing.T) {
	inner := raft.Protocol()
	inner.Types = inner.Types.With(protocols.Types{"test.EarlyAcknowledger": (*earlyAcknowledger)(nil)})
	inner.New = func(config protocols.Config) (protocols.Node, error) {
		server, err := raft.Protocol().New(config)
		return &earlyAcknowledger{server}, err
	}
	p := bootstrap.Protocol(inner)
	p.Name = "early"
	p.Lab.Mutants = nil
	lab := newLab(t, p)
	scenario := parseScenario(t, lab, "{name: early, protocol: early, until: 1s}")
	isFound := func(v verdict.Verdict) bool { return v.Status == verdict.Violated && v.Property == "force-order" }
	if verdicts := verdictsOf(t, lab, scenario, runner.Options{Seed: 1}); !slices.ContainsFunc(verdicts, isFound) {
		t.Errorf("the verdicts are %+v", verdicts)
	}
}
