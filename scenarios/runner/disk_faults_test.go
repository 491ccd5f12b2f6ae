package runner

import (
	"strings"
	"testing"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// Disk corruption in the timeline is injected, and a node that halts because of it no longer counts
// as healthy.
func TestDiskCorruption(t *testing.T) {
	s := newTestRun(t, scenarioHead("zab", 3)+"liveness: {within: 3s}, timeline: ["+
		"{at: 3s, crash: n1}, {at: 4s, disk: n1, rot: meta}, {at: 5s, restart: n1}, "+
		"{at: 6s, crash: n2, power: true}, {at: 7s, disk: n2, rot: snapshot}, {at: 7s, restart: n2}]}", Options{})
	var faults []string
	s.sim.Watch(sim.ObserverFunc(func(_ *sim.World, step *sim.Step) {
		if step.Fault != nil {
			faults = append(faults, string(step.Fault.Kind))
		}
		for _, effect := range step.Effects {
			if note, is := effect.(protocols.Note); is && note.Kind == protocols.Halted {
				faults = append(faults, note.Text)
			}
		}
	}))
	s.play()
	// There is no snapshot yet that could be corrupted.
	if got := strings.Join(faults, ", "); got != "disk-rot-meta, the metadata is damaged" {
		t.Errorf("injected faults: %s", got)
	}
	if s.recording().CountFaults(sim.FaultDisk) != 1 || !s.recorder.Faults.NeedsRepair(1, s.run.Until) || s.recorder.Faults.NeedsRepair(2, 0) {
		t.Errorf("%+v", s.recording().Health)
	}
	if r := s.recording(); !r.IsImpaired(1) || r.IsImpaired(2) || r.IsImpaired(3) {
		t.Errorf("only n1 should have halted: %+v", r.Faults)
	}
}

// The simulator loses client requests and replies with the probability that the scenario sets.
func TestClientsLoseCalls(t *testing.T) {
	result := runScenario(t, scenarioHead("zab", 3)+"links: {client-loss: 30%}, workload: {random: {from: 2s, rate: 20/s}}}", Options{Seed: 1})
	lost := 0
	for i := range result.History {
		if result.History[i].Error == sim.TimedOut {
			lost++
		}
	}
	if findVerdict(t, result, property.Linearizable, "").Status != verdict.Holds || lost == 0 || lost == len(result.History) {
		t.Errorf("%d of %d operations are lost; %+v", lost, len(result.History), result.Verdicts)
	}
}

// A node whose disk is lost stops, and restarts with an empty disk. It counts as repaired once it
// has recovered its log and its vote.
func TestALostDiskIsEmpty(t *testing.T) {
	s := newTestRun(t, scenarioHead("zab", 3)+"liveness: {within: 3s}, timeline: ["+
		"{at: 3s, disk: n1, lost: true}, {at: 4s, restart: n1}, {at: 5s, crash: n2}, {at: 6s, disk: n2, lost: true}]}", Options{})
	empty := 0
	s.sim.Watch(sim.ObserverFunc(func(w *sim.World, step *sim.Step) {
		if boot, is := step.Event.(protocols.Recovered); is && w.Now > 0 && boot.Disk.NextIndex() == 1 && boot.Disk.Meta == nil {
			empty++
		}
	}))
	s.play()
	if empty != 1 || s.sim.World.Nodes[1].Up || s.sim.World.Nodes[1].Disk.Durable.Meta != nil {
		t.Errorf("%d boots with an empty disk; n2: %+v", empty, s.sim.World.Nodes[1].Disk.Durable)
	}
	if s.recorder.Faults.NeedsRepair(1, s.run.Until) || !s.recorder.Faults.NeedsRepair(2, s.run.Until) || s.recorder.Faults.NeedsRepair(3, 0) {
		t.Errorf("%+v", s.recording().Health)
	}
}

// A node that has recovered its lost data counts as intact again, both when the nemesis decides
// whether another disk may be lost and when liveness is checked.
func TestRepairedNodesCount(t *testing.T) {
	for protocol, also := range map[string]string{
		"zab": "{at: 2s, disk: n2, lost: true, if-recoverable: true}, ", "paxos": "{at: 2s, disk: n2, lost: true, if-recoverable: true}, ",
		"quorumstore": "", // Repair needs all other nodes to be up.
	} {
		s := newTestRun(t, scenarioHead(protocol, 3)+"liveness: {within: 3s}, workload: {random: {from: 1s, rate: 20/s}}, timeline: ["+
			"{at: 2s, disk: n1, lost: true, if-recoverable: true}, "+also+"{at: 3s, restart: n1}, "+
			"{at: 6s, disk: n2, lost: true, if-recoverable: true}, {at: 6s, disk: n3, rot: 1, if-recoverable: true}]}", Options{})
		s.play()
		if s.recorder.Faults.NeedsRepair(1, 6*time.Second) || !s.recorder.Faults.NeedsRepair(2, s.run.Until) || s.recording().CountFaults(sim.FaultDisk) != 2 {
			t.Errorf("%s: %+v", protocol, s.recording().Health)
		}
		result := &Result{Assessment: checker.Check(t.Context(), s.recording(), s.expect)}
		if v := findVerdict(t, result, property.Liveness, ""); v.Status != verdict.Holds {
			t.Errorf("%s: %+v", protocol, v)
		}
	}
}

// Restoring an older copy of a disk discards later writes, and gives the disk a new serial number.
func TestAnOlderDisk(t *testing.T) {
	s := newTestRun(t, scenarioHead("zab", 3)+"workload: {random: {rate: 20/s, keys: 1}}, timeline: ["+
		"{at: 6s, disk: leader, older: 2s}, {at: 7s, restart: all}, {at: 8s, disk: n1, older: 1h}]}", Options{})
	held := map[time.Duration][]protocols.Disk{}
	var booted protocols.Disk
	node := protocols.NodeID(0)
	s.sim.Watch(sim.ObserverFunc(func(w *sim.World, step *sim.Step) {
		if at := w.Now.Truncate(time.Second); held[at] == nil {
			for i := range w.Nodes {
				held[at] = append(held[at], w.Nodes[i].Disk.Copy())
			}
		}
		if boot, is := step.Event.(protocols.Recovered); is && w.Now > 0 {
			booted, node = boot.Disk, step.Node
		}
	}))
	s.play()
	if node == 0 {
		t.Fatal("nobody lost its disk")
	}
	before, after := held[4*time.Second][node-1], held[6*time.Second][node-1]
	if booted.Serial != 1 || booted.NextIndex() != before.NextIndex() || booted.NextIndex() >= after.NextIndex() || booted.NextIndex() == 1 {
		t.Errorf("n%d has disk %d and goes on at record %d; at 4s that was %d, at 6s %d", node, booted.Serial, booted.NextIndex(), before.NextIndex(), after.NextIndex())
	}
	if disk := &s.sim.World.Nodes[0].Disk.Durable; !disk.IsEmpty() || disk.Serial == 0 {
		t.Errorf("a copy from before the run is no empty disk: %+v", disk)
	}
}
