package runner

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/protocols/codec"
	"quorumlab/sim"
)

// startWorlds returns the world that `run` has at the given time, and the model that `check` builds
// from there. The settings keep the model from completing any fsync or reply before the search.
func startWorlds(t interface{ Fatal(...any) }, lab *Runner, document string, from time.Duration) (*sim.World, *nodes.Model, error) {
	scenario, err := lab.Parse("test.yaml", strings.NewReader("name: test\n"+document))
	if err != nil {
		t.Fatal(err)
	}
	x, err := lab.Prepare(scenario, &scenario.Runs[0], Options{Seed: 1, SkipHash: true})
	if err == nil {
		err = x.nemesis.RunUntil(context.Background(), from)
	}
	if err != nil {
		t.Fatal(err)
	}
	entry, err := lab.ScenarioModel(scenario, &scenario.Runs[0], "")
	if err != nil {
		t.Fatal(err)
	}
	model, _, err := entry.Build(map[string]string{
		"from": from.String(), "disks": "any", "calls": "any", "crashes": "1", "losses": "1", "timers": "1", "expirations": "1", "ticks": "1",
	})
	if err != nil {
		return x.World(), nil, err
	}
	return x.World(), model.(*nodes.Model), nil
}

// drawTimeline draws up to five timeline entries within the first three seconds, as YAML.
func drawTimeline(t *rapid.T, hasLeader bool) string {
	targets := []string{"n1", "n2", "n3", "any", "a-follower"}
	if hasLeader {
		targets = append(targets, "leader")
	}
	actions := []string{
		"crash: %s", "crash: %s, power: true", "crash: %s, on-fsync: 1", "partition: {isolate: %s}", "partition: {isolate: %s}, for: 400ms",
		"partition: {bridge: %s}, for: 300ms", "pause: %s", "pause: %s, for: 300ms", "slow: %s, by: 20ms", "clock: %s, jump: -2s",
		"clock: %s, jump: 300ms", "clock: %s, drift: 2%%", "disk: %s, slow: 200ms", "disk: %s, hung: true, for: 300ms",
		"disk: %s, lost: true", "disk: %s, older: 500ms", "disk: %s, rot: 1", "edit: %s, newer: true",
		"restart: all%.0s", "heal: all%.0s", "links: {delay: 150ms}%.0s",
	}
	times := rapid.SliceOfN(rapid.IntRange(0, 3000), 0, 5).Draw(t, "times")
	slices.Sort(times)
	var entries []string
	for _, at := range times {
		action := fmt.Sprintf(rapid.SampledFrom(actions).Draw(t, "action"), rapid.SampledFrom(targets).Draw(t, "target"))
		entries = append(entries, fmt.Sprintf("{at: %dms, %s}", at, action))
	}
	return "timeline: [" + strings.Join(entries, ", ") + "]\n"
}

// TestCheckStartsWhereRunIs checks on random timelines that the search starts with the nodes, disks,
// clocks and packets that a run has at that time, unless the check is refused with a reason. It then
// walks on from there, and checks that the simulator takes the same steps.
func TestCheckStartsWhereRunIs(t *testing.T) {
	lab := newTestLab(t)
	accepted := 0
	rapid.Check(t, func(t *rapid.T) {
		protocol := rapid.SampledFrom([]string{"raft", "zab", "paxos", "quorumstore", "twopc"}).Draw(t, "protocol")
		document := "protocol: " + protocol + "\nuntil: 5s\ncluster: {nodes: 3, tick: 100ms}\n" +
			"clients: [{at: n1, retry: all, timeout: 300ms}, {at: n2, retry: all}, {at: n3}]\n" +
			"workload: {random: {from: 0s, rate: 3/s, keys: [x]}}\n" + drawTimeline(t, protocol != "quorumstore" && protocol != "twopc")
		from := time.Duration(rapid.IntRange(0, 3500).Draw(t, "from")) * time.Millisecond
		want, model, err := startWorlds(t, lab, document, from)
		if _, refused := errors.AsType[*nodes.StartError](err); refused {
			return
		} else if err != nil {
			t.Fatal(err)
		}
		accepted++
		got, err := model.StartWorld()
		if err != nil {
			t.Fatal(err)
		}
		for i := range want.Nodes {
			want.Nodes[i].Paused = false // In the search, a paused node may continue at any time.
		}
		got.Clients, want.Clients = nil, nil // No partition affects the clients of the search.
		if !bytes.Equal(must(lab.codec()).Canonical(got.State), must(lab.codec()).Canonical(want.State)) {
			t.Fatalf("check and run differ at %v: %v", from, codec.Diff(want.State, got.State))
		}
		stepper := explore.NewStepper(model)
		path := &explore.Path{States: stepper.Initial()}
		for i := range 20 {
			next, labels := stepper.Successors(path.States[i])
			if len(next) == 0 {
				break
			}
			at := rapid.IntRange(0, len(next)-1).Draw(t, "step")
			path.States, path.Steps = append(path.States, next[at]), append(path.Steps, labels[at])
		}
		if err := model.Replay(path); err != nil { // Replay also compares the first state with StartWorld.
			t.Fatal(err)
		}
		model.History(path)
	})
	if accepted == 0 {
		t.Error("every timeline was refused")
	}
}

// TestCheckResolvesRolesLikeRun checks that a fault at a-follower before the start spares the leader.
func TestCheckResolvesRolesLikeRun(t *testing.T) {
	for fault, bound := range map[string]string{"crash: a-follower": "model.start.down", "partition: {isolate: a-follower}": "model.start.isolated"} {
		_, model, err := startWorlds(t, newTestLab(t), "protocol: raft\ntimeline: [{at: 5s, "+fault+"}]", 5100*time.Millisecond)
		if err != nil {
			t.Fatal(err)
		}
		nodeOf := map[string]string{}
		for _, b := range model.Bounds() {
			if len(b.Args) > 0 {
				nodeOf[b.ID] = b.Args[len(b.Args)-1].Message.Text
			}
		}
		if leader, faulty := nodeOf["model.start.last-leader"], nodeOf[bound]; leader == "" || faulty == "" || leader == faulty {
			t.Errorf("%s: the leader is %q and the faulty node is %q", fault, leader, faulty)
		}
	}
}

func TestCheckStartsAfterClocksWereSetBack(t *testing.T) {
	_, model, err := startWorlds(t, newTestLab(t), "protocol: raft\ntimeline: [{at: 5s, clock: all, jump: -2s}]", 6*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	w, err := model.StartWorld()
	if err != nil {
		t.Fatal(err)
	}
	if got := w.Nodes[0].Clock.Read(w.Now); got != 4*time.Second {
		t.Errorf("the clock reads %v at the start, want 4s", got)
	}
	if err := model.Replay(&explore.Path{States: explore.NewStepper(model).Initial()}); err != nil {
		t.Error(err)
	}
}

func TestCheckRefusesStatesItCannotRepresent(t *testing.T) {
	lab := newTestLab(t)
	for _, timeline := range []string{
		"{at: 5s, partition: {cut: [n1 -> n2]}}",
		"{at: 5s, partition: {isolate: n1}}, {at: 6s, partition: {isolate: n2}}",
		"{at: 5s, disk: n1, hung: true}",
		"{at: 5s, disk: n1, exchanged: n2}",
		"{at: 5s, crash: n1, on-fsync: 9}",
		"{at: 5s, edit: n1, newer: true}",
		"{at: 5s, crash: all}, {at: 6s, pause: leader}",
		"{at: 7s, reconfigure: {remove: [n1]}}",
	} {
		_, _, err := startWorlds(t, lab, "protocol: zab\ntimeline: ["+timeline+"]", 7*time.Second)
		if _, refused := errors.AsType[*nodes.StartError](err); !refused {
			t.Errorf("%s: the error is %v, want a refusal", timeline, err)
		}
	}
	const waiting = "protocol: zab\ntimeline: [{at: 5s, partition: {isolate: n1}, on: {receive: LeaderInfo}, within: 9s}]"
	if _, _, err := startWorlds(t, lab, waiting, 7*time.Second); err == nil || !strings.Contains(err.Error(), "waits for an event") {
		t.Errorf("the error for a fault that is waiting for an event is %v, want a refusal", err)
	}
	_, err := parseModel(t, "protocol: zab", map[string]string{"from": "1h"})
	if err == nil {
		t.Error("a start after the end of the run is accepted")
	}
}
