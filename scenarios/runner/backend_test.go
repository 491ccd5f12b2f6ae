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
