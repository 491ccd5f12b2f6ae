package nodetrace

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/checker/faultlog"
	"quorumlab/checker/invariant"
	"quorumlab/checker/record"
	"quorumlab/checker/refine"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
	"quorumlab/sim/render"
	"quorumlab/sim/trace"
)

// testCluster is a simulated cluster whose nodes write traces like real nodes, each with its own
// wall clock. The simulated run is also checked directly, for comparison.
type testCluster struct {
	t           *testing.T
	live        trace.Live
	mutant      string
	skew        []time.Duration // The offset of each node's wall clock.
	sim         *sim.Simulator
	set         *invariant.Set
	specChecker *refine.Checker
	files       []bytes.Buffer
	recorders   []*trace.Recorder
	startTimes  []time.Duration
	restored    int
}

const clusterSize = 3

// newTestCluster returns a cluster whose nodes have not started yet, with two clients that write.
func newTestCluster(t *testing.T, protocol, mutant string, seed uint64, parameters map[string]string) *testCluster {
	t.Helper()
	w := &testCluster{
		t: t, mutant: mutant, files: make([]bytes.Buffer, clusterSize), recorders: make([]*trace.Recorder, clusterSize),
		startTimes: make([]time.Duration, clusterSize), skew: make([]time.Duration, clusterSize),
		live: trace.Live{
			Cluster: "test", Protocol: protocol, Nodes: []protocols.NodeID{1, 2, 3}, Machine: "journal", Tick: 20 * time.Millisecond,
			Parameters: parameters, Host: "here",
		},
	}
	s, err := newSetup(catalog.All(), &w.live, mutant)
	if err != nil {
		t.Fatal(err)
	}
	if s.Codec, err = NewCodec(catalog.All()); err != nil {
		t.Fatal(err)
	}
	for id := range protocols.ClientID(2) {
		client := sim.Client{
			ID: id + 1, Place: protocols.NodeID(id + 1), Contacts: []protocols.NodeID{1, 2, 3}, Timeout: 300 * time.Millisecond,
		}
		for i := range 60 {
			client.Script = append(client.Script, sim.Operation{
				Number: 100*int(id) + i + 1, At: time.Duration(200+50*i) * time.Millisecond,
				Command: kv.Command{Op: kv.Put, Key: fmt.Sprint("k", i%5), Value: fmt.Sprint(id+1, "-", i)},
			})
		}
		s.Clients = append(s.Clients, client)
	}
	world, err := sim.NewWorld(s)
	if err != nil {
		t.Fatal(err)
	}
	w.sim = sim.NewSimulator(world, sim.Config{
		Seed: seed, ClientDelay: network.ConstantDelay(time.Millisecond),
		Conditions: func(_, _ protocols.NodeID) network.Conditions {
			return network.Conditions{Delay: network.UniformDelay(time.Millisecond, 4*time.Millisecond), Duplicate: network.Certain / 10}
		},
		DiskLatency: func(protocols.NodeID) network.Distribution {
			return network.UniformDelay(time.Millisecond, 9*time.Millisecond)
		},
		StreamTimeout: 200 * time.Millisecond, DialTimeout: time.Millisecond,
	})
	if w.set, err = invariant.NewSet(s.Protocol.Lab.Invariants...); err != nil {
		t.Fatal(err)
	}
	w.specChecker = refine.NewChecker()
	w.sim.Watch(w)
	w.sim.Watch(w.set)
	if slices.Contains(refine.Protocols(), protocol) {
		w.sim.Watch(monitorObserver{w.specChecker})
	}
	return w
}

// Observe implements sim.Observer. It writes each node's steps in the same way as a Recording.
func (w *testCluster) Observe(_ *sim.World, step *sim.Step) {
	if step.Node == 0 {
		return
	}
	i := step.Node - 1
	if _, boots := step.Event.(protocols.Recovered); boots {
		config := w.live
		w.startTimes[i] = step.Time
		config.Self, config.Started = step.Node, time.Unix(1, 0).Add(step.Time+w.skew[i])
		header, err := config.Header(w.mutant, "")
		if err != nil {
			w.t.Fatal(err)
		}
		if w.recorders[i], err = trace.NewRecorder(&w.files[i], w.sim.World.Setup().Codec, header); err != nil {
			w.t.Fatal(err)
		}
	}
	for _, effect := range step.Effects {
		if note, ok := effect.(protocols.Note); ok && note.Kind == protocols.Restored && note.Slot > 0 {
			w.restored++
		}
	}
	err := w.recorders[i].Record(&sim.Step{
		Time: step.Time - w.startTimes[i], Node: step.Node, Clock: step.Clock, Event: step.Event, Effects: step.Effects, Done: true,
	})
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *testCluster) injectFault(f sim.Fault) {
	w.t.Helper()
	if err := w.sim.InjectFault(f); err != nil {
		w.t.Fatal(err)
	}
}

func (w *testCluster) wait(d time.Duration) {
	w.t.Helper()
	if _, err := w.sim.RunUntil(w.sim.World.Now+d, nil); err != nil {
		w.t.Fatal(err)
	}
}

// runWithRandomFaults starts the nodes, and then crashes or isolates a random node five times.
func (w *testCluster) runWithRandomFaults(seed uint64) {
	random := rand.New(rand.NewPCG(seed, 1))
	for node := range protocols.NodeID(clusterSize) {
		w.injectFault(sim.Fault{Kind: sim.RestartNode, Node: node + 1})
	}
	w.wait(time.Second)
	for range 5 {
		node := protocols.NodeID(1 + random.IntN(clusterSize))
		if random.IntN(3) == 0 {
			w.injectFault(sim.Fault{Kind: sim.CutLinks, Cut: "off", Pairs: network.Isolate(clusterSize, node)})
			w.wait(time.Duration(100+random.IntN(400)) * time.Millisecond)
			w.injectFault(sim.Fault{Kind: sim.HealLinks, Cut: "off"})
		} else {
			w.injectFault(sim.Fault{Kind: sim.CrashNode, Node: node, Keep: random.IntN(3)})
			w.wait(time.Duration(20+random.IntN(400)) * time.Millisecond)
			w.injectFault(sim.Fault{Kind: sim.RestartNode, Node: node})
		}
		w.wait(time.Duration(50+random.IntN(300)) * time.Millisecond)
	}
}

// checkTraces returns the report of Check on the given trace files.
func checkTraces(t *testing.T, files [][]byte, watchers ...func(*Run, *sim.Step)) *Report {
	t.Helper()
	var sources []Source
	for i, file := range files {
		sources = append(sources, Source{fmt.Sprintf("n%d", i+1), bytes.NewReader(file)})
	}
	report, err := Check(context.Background(), catalog.All(), []record.MonitorDefinition{refine.Specification()}, sources, watchers...)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func (w *testCluster) traces() [][]byte {
	var files [][]byte
	for i := range w.files {
		files = append(files, w.files[i].Bytes())
	}
	return files
}

// compareVerdicts fails the test if a verdict on the traces differs from the verdict on the
// simulated run. It returns the violated properties.
func (w *testCluster) compareVerdicts(report *Report) (violated []string) {
	want := w.set.Verdicts()
	if slices.Contains(refine.Protocols(), w.live.Protocol) {
		want = append(want, w.specChecker.Verdicts()...)
	}
	for _, f := range report.Verdicts {
		i := slices.IndexFunc(want, func(other verdict.Verdict) bool { return other.Property == f.Property })
		if f.Status == verdict.Violated {
			violated = append(violated, f.Property)
		}
		want[i].Expect(string(verdict.Holds))
		// Durability may differ: in a trace a reply counts when it is sent, and in the simulator
		// when it arrives.
		if f.Status != want[i].Status && f.Property != "durability" {
			w.t.Errorf("%s is %s (%s), but the simulated run gives %s (%s)", f.Property, f.Status, render.English(f.Detail), want[i].Status, render.English(want[i].Detail))
		}
	}
	return violated
}

// seeds returns the number of random runs for each case.
func seeds() uint64 { return uint64(effort.Of(6, 6, 100)) }

// The traces of a run get the same verdicts as the run itself, even if the machines' clocks differ.
func TestTracesGetSameVerdictsAsSimulation(t *testing.T) {
	for _, c := range []struct {
		protocol, mutant, breaks string
		parameters               map[string]string
	}{
		{"paxos", "", "", map[string]string{"snapshot": "20", "retain": "5"}},
		{"zab", "", "", map[string]string{"snapCount": "20", "commitLogCount": "5"}},
		{"paxos", "paxos-own-value-proposed", "agreement", map[string]string{"snapshot": "20", "retain": "5"}},
		{"zab", "zab-ack-before-durable", "force-order", map[string]string{"snapCount": "20", "commitLogCount": "5"}},
	} {
		t.Run(c.protocol+c.mutant, func(t *testing.T) {
			found, restored := map[string]int{}, 0
			const mutantSeedsMax = 100 // Few runs have the crash that a mutant needs.
			for seed := uint64(0); seed < seeds() || c.breaks != "" && found[c.breaks] == 0 && seed < mutantSeedsMax; seed++ {
				w := newTestCluster(t, c.protocol, c.mutant, seed, c.parameters)
				w.skew[seed%clusterSize] = time.Duration(seed%5) * 7 * time.Millisecond
				w.runWithRandomFaults(seed)
				report := checkTraces(t, w.traces())
				if !report.MissingRecords.IsZero() {
					t.Errorf("seed %d: %s", seed, report.MissingRecords)
				}
				if v := report.FsyncVerdict(map[protocols.NodeID]int{}); v.Status == verdict.Violated {
					t.Errorf("seed %d: %s", seed, render.English(v.Detail))
				}
				for _, property := range w.compareVerdicts(report) {
					found[property]++
				}
				restored += w.restored
			}
			if c.breaks == "" && len(found) > 0 || c.breaks != "" && found[c.breaks] == 0 {
				t.Errorf("violated: %v", found)
			}
			if restored == 0 {
				t.Error("no node ever restored a snapshot")
			}
		})
	}
}

// The traces show whether two nodes held a lease at the same time, however the nodes' clocks drift.
func TestLeaseWithDriftingClocks(t *testing.T) {
	const drift = 300_000
	for mutant, want := range map[string]verdict.Status{"": verdict.Holds, "paxos-lease-without-drift": verdict.Violated} {
		w := newTestCluster(t, "paxos", mutant, 1, map[string]string{"reads": "lease", "lease": "15", "electionTimeout": "15", "drift": "30%"})
		for node := range protocols.NodeID(clusterSize) {
			w.injectFault(sim.Fault{Kind: sim.RestartNode, Node: node + 1})
			w.injectFault(sim.Fault{Kind: sim.JumpClock, Node: node + 1, By: time.Duration(node) * time.Hour})
		}
		// Each node in turn gets a slow clock while the others run fast, so the leader is slow
		// once.
		for slow := range protocols.NodeID(clusterSize) {
			for node := range protocols.NodeID(clusterSize) {
				w.injectFault(sim.Fault{Kind: sim.DriftClock, Node: node + 1, Drift: drift})
			}
			w.injectFault(sim.Fault{Kind: sim.DriftClock, Node: slow + 1, Drift: -drift})
			w.wait(time.Second)
			w.injectFault(sim.Fault{Kind: sim.CutLinks, Cut: "off", Pairs: network.Isolate(clusterSize, slow+1)})
			w.wait(700 * time.Millisecond)
			w.injectFault(sim.Fault{Kind: sim.HealLinks, Cut: "off"})
		}
		report := checkTraces(t, w.traces())
		w.compareVerdicts(report)
		i := slices.IndexFunc(report.Verdicts, func(f verdict.Verdict) bool { return f.Property == "lease" })
		if lease := report.Verdicts[i]; lease.Status != want || lease.Exercised == 0 {
			t.Errorf("%q: %+v", mutant, lease)
		}
	}
}

// A truncated trace never makes a correct cluster look faulty.
func TestMissingRecords(t *testing.T) {
	unknown := 0
	for seed := range seeds() {
		w := newTestCluster(t, "paxos", "", seed, map[string]string{"snapshot": "20", "retain": "5"})
		w.runWithRandomFaults(seed)
		files := w.traces()
		for i, file := range files {
			sections := strings.SplitAfter(string(file), "{\"trace\"")
			if len(sections) < 3 {
				continue // it never crashed
			}
			lines := strings.SplitAfter(sections[1], "\n")
			sections[1] = strings.Join(lines[:len(lines)*9/10], "") + lines[len(lines)-1]
			files[i] = []byte(strings.Join(sections, ""))
			break
		}
		report := checkTraces(t, files)
		for _, f := range append(report.Verdicts, report.FsyncVerdict(map[protocols.NodeID]int{})) {
			if f.Status == verdict.Violated {
				t.Errorf("seed %d: %s: %s", seed, f.Property, render.English(f.Detail))
			}
		}
		if !report.MissingRecords.IsZero() {
			unknown++
		}
	}
	if unknown == 0 {
		t.Error("the missing records were never detected")
	}
}

// A node restarts from a rolled-back disk while it is isolated. Its steps before a peer detects the
// rollback cause no violation.
func TestRolledBackDisk(t *testing.T) {
	w := newTestCluster(t, "paxos", "", 1, map[string]string{"snapshot": "20", "retain": "5"})
	for node := range protocols.NodeID(clusterSize) {
		w.injectFault(sim.Fault{Kind: sim.RestartNode, Node: node + 1})
	}
	w.wait(time.Second)
	w.injectFault(sim.Fault{Kind: sim.CrashNode, Node: 3})
	disk := &w.sim.World.Nodes[2].Disk
	older := sim.Fault{Kind: sim.LoseDisk, Node: 3, By: time.Second, Disk: disk.Copy()}
	w.injectFault(sim.Fault{Kind: sim.RestartNode, Node: 3})
	w.wait(time.Second)
	w.injectFault(sim.Fault{Kind: sim.CrashNode, Node: 3})
	before := disk.Durable.Serial
	w.injectFault(older)
	disk.Durable.Serial = before // No peer has detected the rollback yet.
	w.injectFault(sim.Fault{Kind: sim.CutLinks, Cut: "off", Pairs: network.Isolate(clusterSize, 3)})
	w.injectFault(sim.Fault{Kind: sim.RestartNode, Node: 3})
	w.wait(500 * time.Millisecond)
	w.injectFault(sim.Fault{Kind: sim.CrashNode, Node: 3})
	w.injectFault(older) // This time the disk keeps its new serial.
	w.injectFault(sim.Fault{Kind: sim.HealLinks, Cut: "off"})
	w.injectFault(sim.Fault{Kind: sim.RestartNode, Node: 3})
	w.wait(time.Second)
	report := checkTraces(t, w.traces())
	if !report.MissingRecords.IsZero() || len(report.Incarnations) != 6 {
		t.Errorf("%d incarnations, %q", len(report.Incarnations), report.MissingRecords)
	}
	for _, f := range append(report.Verdicts, report.FsyncVerdict(map[protocols.NodeID]int{3: 1})) {
		if f.Status == verdict.Violated {
			t.Errorf("%s: %s", f.Property, render.English(f.Detail))
		}
	}
}

// monitorObserver shows a simulation's steps to a monitor.
type monitorObserver struct{ record.Monitor }

func (m monitorObserver) Observe(w *sim.World, step *sim.Step) {
	m.CheckStep(invariant.ViewOf(w, &faultlog.FaultTracker{}), step)
}
