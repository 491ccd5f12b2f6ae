package runner

import (
	"strings"
	"testing"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// These tests show why a driver checks a node's disk and configuration before it starts the node.

// executeWith prepares a run, lets change modify the execution, and then executes and checks it.
func executeWith(t *testing.T, lab *Runner, scenario *spec.Scenario, run *spec.Run, seed uint64, change func(*Execution)) *Result {
	t.Helper()
	running, err := lab.Prepare(scenario, run, Options{Seed: seed})
	if err != nil {
		t.Fatal(err)
	}
	change(running)
	if err := running.Execute(t.Context()); err != nil {
		t.Fatal(err)
	}
	result, err := running.Check(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// A node refuses to start with another node's disk, and nothing is lost once the disks are swapped
// back. Without that check, nodes would answer with another node's data.
func TestExchangedDisks(t *testing.T) {
	s := newTestRun(t, scenarioHead("twopc", 3)+"liveness: {within: 2s}, workload: {script: ["+
		"{at: 1s, client: c1, write: x, value: a}, {at: 5s, client: c1, read: x}, {at: 8s, client: c1, read: x}]}, timeline: ["+
		"{at: 3s, disk: [n1, n2], exchanged: n3}, {at: 4s, restart: all}, "+
		"{at: 6s, disk: [n2, n1], exchanged: n3}, {at: 7s, restart: all}]}", Options{})
	for compares, want := range map[bool]verdict.Status{true: verdict.Holds, false: verdict.Violated} {
		refused := 0
		result := executeWith(t, s.lab, s.scenario, s.run, 1, func(r *Execution) {
			r.Watch(sim.ObserverFunc(func(w *sim.World, step *sim.Step) {
				if step.Choice.Kind == sim.Restart && step.Stopped != 0 {
					refused++
				}
				for i := range w.Nodes {
					if !compares {
						w.Nodes[i].DiskOf = protocols.NodeID(i + 1)
					}
				}
			}))
		})
		if got := findVerdict(t, result, property.Linearizable, ""); got.Status != want || compares != (refused == 3) {
			t.Errorf("compares %t: %+v, %d nodes do not start", compares, got, refused)
		}
		if got := findVerdict(t, result, property.Liveness, ""); got.Status != verdict.Holds {
			t.Errorf("compares %t: %+v", compares, got)
		}
	}
}

// A node refuses to start with quorum sizes that differ from the cluster's. Without that check, it
// would confirm reads alone and return stale values.
func TestEditedQuorumsAreRefused(t *testing.T) {
	s := newTestRun(t, "{name: tiny, title: tiny, protocol: paxos, cluster: {nodes: 3, tick: 100ms}, until: 12s, "+
		"clients: [{at: n1}, {at: n3}], workload: {script: [{at: 8s, client: c1, write: x, value: a}, {at: 10s, client: c2, read: x}]}, "+
		"timeline: [{at: 1s, edit: n3, parameters: {q1: 3, q2: 1, electionTimeout: 1}}, {at: 1s, crash: all}, {at: 2s, restart: all}, "+
		"{at: 5s, partition: [[n3], [rest]]}]}", Options{})
	for _, compares := range []bool{true, false} {
		refusal := ""
		result := executeWith(t, s.lab, s.scenario, s.run, 1, func(r *Execution) {
			r.World().Setup().SkipConfigCheck = !compares
			r.Watch(sim.ObserverFunc(func(_ *sim.World, step *sim.Step) { refusal += step.Refusal }))
		})
		got := findVerdict(t, result, property.Linearizable, "")
		if (got.Status == verdict.Violated) == compares || strings.Contains(refusal, "q1=3 q2=1") != compares {
			t.Errorf("compares %t: %+v, %q", compares, got, refusal)
		}
	}
}

// An unknown field in every message, as a newer version might send, does not change a run.
func TestMessagesOfOtherVersions(t *testing.T) {
	lab := newTestLab(t)
	for _, name := range []string{"cap-partition", "zab-observer", "paxos-lost-disk", "primarybackup-failover", "2pc-readers", "zookeeper-lock"} {
		scenario := loadBuiltin(t, name)
		for i := range scenario.Runs {
			run := lab.Swarm(scenario.Runs[i], 1)
			renewed := 0
			usual := executeWith(t, lab, scenario, &run, 1, func(*Execution) {})
			mixed := executeWith(t, lab, scenario, &run, 1, func(r *Execution) {
				r.Watch(sim.ObserverFunc(func(w *sim.World, step *sim.Step) {
					for _, f := range step.Sent {
						link := w.Network.Link(f.From, f.To)
						if at, found := link.Index(f.ID); found && !f.Marker {
							link.Queue[at].Message = must(must(lab.codec()).FromNewer(link.Queue[at].Message))
							renewed++
						}
					}
				}))
			})
			if mixed.Hash != usual.Hash || renewed == 0 {
				t.Errorf("%s/%s: of %d messages some are understood otherwise", name, run.Name, renewed)
			}
		}
	}
}
