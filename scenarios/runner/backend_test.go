package runner

import (
	"context"
	"testing"
	"time"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// scriptedBackend reports its one client's requests after the run, as a real cluster does. The client's first node
// answers none in the given outage.
type scriptedBackend struct {
	Backend
	config                  BackendConfig
	outageFrom, outageUntil time.Duration
}

func (b *scriptedBackend) InjectFault(f sim.Fault) error {
	b.config.Table.Record(f)
	return nil
}

func (b *scriptedBackend) RunUntil(until time.Duration, _ func() bool) (bool, error) {
	b.config.Table.World.Now = until
	return false, nil
}

func (b *scriptedBackend) Conditions(from, to protocols.NodeID) network.Conditions {
	return b.config.Table.Conditions(from, to)
}

func (b *scriptedBackend) Finish(context.Context) (BackendReport, error) {
	client := b.config.Clients[0]
	for _, operation := range client.Script {
		step := sim.ClientStep{Client: client.ID, Operation: operation.Number, Node: client.Contacts[0], Command: operation.Command, Invoked: true}
		publish := func(after time.Duration) {
			b.config.Table.Publish(&sim.Step{Time: operation.At + after, Client: step, Done: true})
		}
		publish(0)
		step.Invoked = false
		isRefused := b.outageFrom <= operation.At && operation.At < b.outageUntil
		if isRefused && len(client.Contacts) > 1 {
			step.Node, step.Reason = client.Contacts[1], protocols.NoQuorum
			publish(time.Microsecond)
			isRefused = false
		}
		if isRefused {
			step.Outcome, step.Reason = sim.Fail, protocols.NoQuorum
		} else {
			step.Outcome, step.Result = sim.OK, kv.Result{}
		}
		step.Returned = true
		publish(2 * time.Microsecond)
	}
	return BackendReport{}, nil
}

func TestLivenessOfARealClusterCoversEveryPeriod(t *testing.T) {
	for _, test := range []struct {
		client, fault string
		outage        time.Duration
		want          verdict.Status
	}{
		{"at: n1", "partition: [[n3], [rest]]", 20 * time.Second, verdict.Violated},
		{"at: n1", "crash: n3", 20 * time.Second, verdict.Violated},
		{"at: n1, retry: [n2]", "crash: n3", 20 * time.Second, verdict.Violated},
		{"at: n1", "crash: n3", 2 * time.Second, verdict.Holds},
		{"at: n1", "partition: [[n1], [rest]]", 20 * time.Second, verdict.Holds},
		{"at: n1", "crash: [n2, n3]", 20 * time.Second, verdict.Holds},
	} {
		options := Options{NewBackend: func(config BackendConfig) (Backend, error) {
			return &scriptedBackend{config: config, outageFrom: 5 * time.Second, outageUntil: 5*time.Second + test.outage}, nil
		}}
		s := newTestRun(t, "{name: real, title: real, protocol: raft, until: 40s, liveness: {within: 5s}, clients: [{"+test.client+"}], "+
			"workload: {random: {until: 39s, rate: 2/s, mix: {read: 1}}}, timeline: [{at: 5s, for: 20s, "+test.fault+"}]}", Options{})
		report, err := s.lab.Run(t.Context(), s.scenario, options)
		if err != nil {
			t.Fatal(err)
		}
		if got := findVerdict(t, &report.Runs[0], property.Liveness, ""); got.Status != test.want {
			t.Errorf("%+v: %+v", test, got)
		}
	}
}

// aimlessBackend never finds a leader, and refuses faults of clocks.
type aimlessBackend struct{ scriptedBackend }

func (*aimlessBackend) Leader() protocols.NodeID { return 0 }

func (b *aimlessBackend) InjectFault(f sim.Fault) error {
	if f.Kind == sim.JumpClock {
		b.config.OnRefusal()
		return nil
	}
	return b.scriptedBackend.InjectFault(f)
}

func TestRealRunWithoutItsFaultsIsUndecided(t *testing.T) {
	const pause, notAimed, missed = "{at: 1s, pause: n3, for: 1s}, ", "check.work.not-aimed", "check.work.missed-faults"
	for _, test := range []struct { // No write succeeds from 10s to 15s.
		timeline string
		isDrawn  bool
		want     string
	}{
		{pause + pause + "{at: 5s, crash: leader}", true, notAimed},
		{pause + pause + "{at: 5s, crash: leader, within: 4s}", false, notAimed},
		{pause + "{at: 10s, crash: leader, within: 4s}", true, ""},
		{pause + "{at: 10s, crash: leader, within: 4s}", false, missed},
		{pause + "{at: 5s, clock: n1, jump: 1s}", true, ""},
		{pause + "{at: 5s, clock: n1, jump: 1s}", false, missed},
		{pause, false, ""},
		{"{at: 10s, crash: leader, within: 4s}", true, missed},
		{"{at: 5s, clock: n1, jump: 1s}", true, missed},
		{"{on: {invoke: c1}, crash: leader}", false, missed},
	} {
		options := Options{NewBackend: func(config BackendConfig) (Backend, error) {
			return &aimlessBackend{scriptedBackend{config: config, outageFrom: 10 * time.Second, outageUntil: 15 * time.Second}}, nil
		}}
		s := newTestRun(t, "{name: real, title: real, protocol: raft, until: 20s, clients: [{name: c1, at: n1}], "+
			"workload: {random: {until: 19s, rate: 5/s, mix: {write: 1}}}, timeline: ["+test.timeline+"]}", Options{})
		s.scenario.Runs[0].Episodic = test.isDrawn
		report, err := s.lab.Run(t.Context(), s.scenario, options)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, v := range report.Verdicts {
			if v.Property == property.EnoughWork && v.Status == verdict.Unknown && report.Inconclusive() {
				got = v.Detail.ID
			}
		}
		if got != test.want {
			t.Errorf("%+v: the run is undecided for the reason %q", test, got)
		}
	}
}
