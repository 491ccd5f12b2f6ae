package scenarios_test

import (
	"slices"
	"testing"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/zab"
	"quorumlab/protocols/zookeeper"
	"quorumlab/scenarios"
)

// These tests sweep and explore the rule by which ZooKeeper's servers resize their ensemble. A scenario
// gives all nodes the same parameters, so a wrapper plays the operator who edits each server's file.

// editPeriod is the time between two edits of a file.
const editPeriod = 6 * time.Second

// editedServer is a server that reads its file again at each start.
type editedServer struct {
	Inner protocols.Node
	// Versions holds the participants in the successive versions of the file.
	Versions [][]protocols.NodeID
	// ResizesFrom is the time before which the server does not act on its file.
	ResizesFrom time.Duration
}

func (e *editedServer) Unwrap() protocols.Node { return e.Inner }

func (e *editedServer) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	s := e.Inner.(*zookeeper.Server)
	if _, starts := event.(protocols.Recovered); starts {
		// The operator reaches one server after another, so for a while the files differ.
		version := int((now + editPeriod - time.Duration(s.Self)*400*time.Millisecond) / editPeriod)
		participants := e.Versions[min(max(0, version), len(e.Versions)-1)]
		s.Options.Specs = nil
		for _, id := range s.Servers {
			s.Options.Specs = append(s.Options.Specs, zookeeper.ServerSpec{ID: id, Address: "h:1:2", Observer: !slices.Contains(participants, id)})
		}
		out.Note(protocols.Note{Kind: zookeeper.FileRead, Value: zookeeper.Resize{Participants: participants}})
	}
	s.Options.Resizes, s.Options.ResizeTicks = now >= e.ResizesFrom, 1
	s.Step(now, event, out)
}

// loadEdited returns a lab and a scenario in which the servers' files go through the given versions.
func loadEdited(t *testing.T, scenario string, resizesFrom time.Duration, versions ...[]protocols.NodeID) (*scenarios.Lab, *scenarios.Scenario) {
	p := zookeeper.Protocol("edited", zab.Protocol())
	newServer := p.New
	p.New = func(config protocols.Config) (protocols.Node, error) {
		server, err := newServer(config)
		return &editedServer{Inner: server, Versions: versions, ResizesFrom: resizesFrom}, err
	}
	p.Types = p.Types.With(protocols.Types{"test.EditedServer": (*editedServer)(nil)})
	lab := newLab(t, p)
	parsed := parseScenario(t, lab, "name: resize\nprotocol: edited\n"+scenario)
	return lab, parsed
}

func TestSweepOfResizing(t *testing.T) {
	lab, scenario := loadEdited(t, `
applications: {web: [u1, u2]}
cluster: {nodes: [s1, s2, s3, s4, s5], members: [s1, s2, s3], tick: 100ms}
clients: [{name: a, at: u1, timeout: 2s}, {name: b, at: u2, timeout: 2s}]
workload: {random: {from: 1s, until: 28s, rate: 3/s, keys: [x]}}
until: 30s
swarm: {faults: [crash], from: 1s, until: 24s, every: [100ms, 400ms], last: [10ms, 300ms]}
expect: {all: {linearizable: holds}}
`, 0, []protocols.NodeID{1, 2, 3}, []protocols.NodeID{1, 2, 3, 4, 5}, []protocols.NodeID{3, 4, 5}, []protocols.NodeID{4}, []protocols.NodeID{1, 2, 4})
	report, err := lab.Sweep(t.Context(), scenarios.SweepOptions{Scenarios: []*scenarios.Scenario{scenario}, Mode: scenarios.Swarm, From: 1, To: uint64(effort.Of(10, 10, 100))})
	if err != nil || len(report.Failed) > 0 {
		t.Fatal(err, report.Failed)
	}
	if report.Tested["edited: files-agree"] == 0 {
		t.Error("the voters have never changed")
	}
}

// The search begins when all three files agree that server 3 takes the place of server 1. A server that
// crashes then reads the next version, which takes the edit back.
func TestCheckOfResizing(t *testing.T) {
	before, after := []protocols.NodeID{1, 2}, []protocols.NodeID{2, 3}
	lab, scenario := loadEdited(t, `
cluster: {nodes: [s1, s2, s3], members: [s1, s2], tick: 100ms}
timeline: [{at: 2s, crash: s1, for: 10ms}, {at: 3s, crash: s2, for: 10ms}, {at: 4s, crash: s3, for: 10ms}]
until: 12s
check: {from: 9s, clients: 0, timers: 3, fires: sessions, crashes: 1, idle: 0, power: off, endings: 0}
`, 9*time.Second, before, after, before)
	result, err := lab.Check(t.Context(), scenario, scenarios.CheckOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if result.Search.HasFailure() || !result.Search.IsComplete() {
		t.Errorf("the search is incomplete, or has found a violation: %+v", result.Verdicts)
	}
	if !slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool { return v.Property == "files-agree" && v.Exercised > 0 }) {
		t.Error("the voters change on no path")
	}
}

// Fuzzers change the members by reconfig, and a model of ZooKeeper checks every response. The ensemble
// begins with the first server alone, and each of the others is configured only with that one and itself.
func TestSweepOfServersThatNoFileNames(t *testing.T) {
	lab := newLab(t)
	scenario := parseScenario(t, lab, `
name: joining
protocol: zookeeper
applications: {fuzzer: [ann, bob, kim]}
parameters:
  reconfigure: "yes"
  addServers: "yes"
  servers: "server.1=s1:2888:3888;s1:2181"
  fuzzFeatures: reconfigure,reconnect,sync
cluster: {nodes: [s1, s2, s3, s4], members: [s1], tick: 100ms}
until: 15s
swarm: {faults: [crash, pause, partition], from: 1s, until: 10s}
expect: {all: {zookeeper-model: holds, linearizable: any, happens: [{note: configured, count: ">= 2"}]}}
`)
	report, err := lab.Sweep(t.Context(), scenarios.SweepOptions{Scenarios: []*scenarios.Scenario{scenario}, Mode: scenarios.Swarm, From: 1, To: uint64(effort.Of(10, 10, 100))})
	if err != nil || len(report.Failed) > 0 {
		t.Fatal(err, report.Failed)
	}
}
