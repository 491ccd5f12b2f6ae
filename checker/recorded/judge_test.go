package recorded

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
	"quorumlab/checker/invariant"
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

// town is a simulated cluster whose nodes are recorded as real ones are, each with the
// wall clock of its machine, and judged by the simulator's judge as well.
type town struct {
	t        *testing.T
	live     trace.Live
	mutant   string
	skew     []time.Duration // of the wall clocks
	sim      *sim.Simulator
	set      *invariant.Set
	refined  *refine.Checker
	files    []bytes.Buffer
	lives    []*trace.Recorder
	began    []time.Duration
	restored int
}

const townNodes = 3

// newTown returns a cluster that is about to start, with two clients that write.
func newTown(t *testing.T, protocol, mutant string, seed uint64, parameters map[string]string) *town {
	t.Helper()
	w := &town{
		t: t, mutant: mutant, files: make([]bytes.Buffer, townNodes), lives: make([]*trace.Recorder, townNodes),
		began: make([]time.Duration, townNodes), skew: make([]time.Duration, townNodes),
		live: trace.Live{
			Cluster: "town", Protocol: protocol, Nodes: []protocols.NodeID{1, 2, 3}, Machine: "journal", Tick: 20 * time.Millisecond,
			Parameters: parameters, Host: "here",
		},
	}
	s, err := setup(catalog.All(), &w.live, mutant)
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
	w.refined = refine.NewChecker()
	w.sim.Watch(w)
	w.sim.Watch(w.set)
	if refine.HasSpec(protocol) {
		w.sim.Watch(w.refined)
	}
	return w
}

// Observe implements sim.Observer: it records as a Recording does.
func (w *town) Observe(_ *sim.World, step *sim.Step) {
	if step.Node == 0 {
		return
	}
	i := step.Node - 1
	if _, boots := step.Event.(protocols.Recovered); boots {
		life := w.live
		w.began[i] = step.Time
		life.Self, life.Started = step.Node, time.Unix(1, 0).Add(step.Time+w.skew[i])
		header, err := life.Header(w.mutant, "")
		if err != nil {
			w.t.Fatal(err)
		}
		if w.lives[i], err = trace.NewRecorder(&w.files[i], w.sim.World.Setup().Codec, header); err != nil {
			w.t.Fatal(err)
		}
	}
	for _, effect := range step.Effects {
		if note, ok := effect.(protocols.Note); ok && note.Kind == protocols.Restored && note.Slot > 0 {
			w.restored++
		}
	}
	err := w.lives[i].Record(&sim.Step{
		Time: step.Time - w.began[i], Node: step.Node, Clock: step.Clock, Event: step.Event, Effects: step.Effects, Done: true,
	})
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *town) strike(f sim.Fault) {
	w.t.Helper()
	if err := w.sim.InjectFault(f); err != nil {
		w.t.Fatal(err)
	}
}

func (w *town) wait(d time.Duration) {
	w.t.Helper()
	if _, err := w.sim.RunUntil(w.sim.World.Now+d, nil); err != nil {
		w.t.Fatal(err)
	}
}

// play lets a seed draw what strikes: nodes crash and come back, and are cut off.
func (w *town) play(seed uint64) {
	random := rand.New(rand.NewPCG(seed, 1))
	for node := range protocols.NodeID(townNodes) {
		w.strike(sim.Fault{Kind: sim.RestartNode, Node: node + 1})
	}
	w.wait(time.Second)
	for range 5 {
		node := protocols.NodeID(1 + random.IntN(townNodes))
		if random.IntN(3) == 0 {
			w.strike(sim.Fault{Kind: sim.CutLinks, Cut: "off", Pairs: network.Isolate(townNodes, node)})
			w.wait(time.Duration(100+random.IntN(400)) * time.Millisecond)
			w.strike(sim.Fault{Kind: sim.HealLinks, Cut: "off"})
		} else {
			w.strike(sim.Fault{Kind: sim.CrashNode, Node: node, Keep: random.IntN(3)})
			w.wait(time.Duration(20+random.IntN(400)) * time.Millisecond)
			w.strike(sim.Fault{Kind: sim.RestartNode, Node: node})
		}
		w.wait(time.Duration(50+random.IntN(300)) * time.Millisecond)
	}
}

// judged returns what Judge finds in the files.
func judged(t *testing.T, files [][]byte, watchers ...func(*Run, *sim.Step)) *Report {
	t.Helper()
	var sources []Source
	for i, file := range files {
		sources = append(sources, Source{fmt.Sprintf("n%d", i+1), bytes.NewReader(file)})
	}
	report, err := Check(context.Background(), catalog.All(), sources, watchers...)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func (w *town) recorded() [][]byte {
	var files [][]byte
	for i := range w.files {
		files = append(files, w.files[i].Bytes())
	}
	return files
}

// agree holds what was found in the records against what the simulator's judges found.
func (w *town) agree(report *Report) (violated []string) {
	want := w.set.Verdicts()
	if refine.HasSpec(w.live.Protocol) {
		want = append(want, w.refined.Verdict())
	}
	for _, f := range report.Verdicts {
		i := slices.IndexFunc(want, func(other verdict.Verdict) bool { return other.Property == f.Property })
		if f.Status == verdict.Violated {
			violated = append(violated, f.Property)
		}
		want[i].Expect(string(verdict.Holds))
		// An answer counts here when it leaves, and there when it has come.
		if f.Status != want[i].Status && f.Property != "durability" {
			w.t.Errorf("%s is %s (%s), and the simulator's judge says %s (%s)", f.Property, f.Status, render.English(f.Detail), want[i].Status, render.English(want[i].Detail))
		}
	}
	return violated
}

// seeds returns how many runs are made.
func seeds() uint64 { return uint64(effort.Of(6, 6, 100)) }

// TestRecordsAreJudgedAsTheRunIs: whether the steps come from the simulator or from what
// the nodes recorded makes no difference, even if the clocks of their machines differ.
func TestRecordsAreJudgedAsTheRunIs(t *testing.T) {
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
			for seed := range seeds() {
				w := newTown(t, c.protocol, c.mutant, seed, c.parameters)
				w.skew[seed%townNodes] = time.Duration(seed%5) * 7 * time.Millisecond
				w.play(seed)
				report := judged(t, w.recorded())
				if report.MissingRecords != "" {
					t.Errorf("seed %d: %s", seed, report.MissingRecords)
				}
				if v := report.FsyncVerdict(map[protocols.NodeID]int{}); v.Status == verdict.Violated {
					t.Errorf("seed %d: %s", seed, render.English(v.Detail))
				}
				for _, property := range w.agree(report) {
					found[property]++
				}
				restored += w.restored
			}
			if c.breaks == "" && len(found) > 0 || c.breaks != "" && found[c.breaks] == 0 {
				t.Errorf("violated: %v", found)
			}
			if restored == 0 {
				t.Error("no node ever took over a state")
			}
		})
	}
}

// TestDriftingClocksAreKnown: what the nodes recorded tells whether two of them held a lease
// at one time, however their clocks run.
func TestDriftingClocksAreKnown(t *testing.T) {
	const drift = 300_000
	for mutant, want := range map[string]verdict.Status{"": verdict.Holds, "paxos-lease-without-drift": verdict.Violated} {
		w := newTown(t, "paxos", mutant, 1, map[string]string{"reads": "lease", "lease": "15", "electionTimeout": "15", "drift": "30%"})
		for node := range protocols.NodeID(townNodes) {
			w.strike(sim.Fault{Kind: sim.RestartNode, Node: node + 1})
			w.strike(sim.Fault{Kind: sim.JumpClock, Node: node + 1, By: time.Duration(node) * time.Hour})
		}
		// One of them leads. It is the slow one then, and the others are fast.
		for slow := range protocols.NodeID(townNodes) {
			for node := range protocols.NodeID(townNodes) {
				w.strike(sim.Fault{Kind: sim.DriftClock, Node: node + 1, Drift: drift})
			}
			w.strike(sim.Fault{Kind: sim.DriftClock, Node: slow + 1, Drift: -drift})
			w.wait(time.Second)
			w.strike(sim.Fault{Kind: sim.CutLinks, Cut: "off", Pairs: network.Isolate(townNodes, slow+1)})
			w.wait(700 * time.Millisecond)
			w.strike(sim.Fault{Kind: sim.HealLinks, Cut: "off"})
		}
		report := judged(t, w.recorded())
		w.agree(report)
		i := slices.IndexFunc(report.Verdicts, func(f verdict.Verdict) bool { return f.Property == "lease" })
		if lease := report.Verdicts[i]; lease.Status != want || lease.Exercised == 0 {
			t.Errorf("%q: %+v", mutant, lease)
		}
	}
}

// TestMissingRecords: what a file lacks at its end makes no sound cluster look wrong.
func TestMissingRecords(t *testing.T) {
	unknown := 0
	for seed := range seeds() {
		w := newTown(t, "paxos", "", seed, map[string]string{"snapshot": "20", "retain": "5"})
		w.play(seed)
		files := w.recorded()
		for i, file := range files {
			lives := strings.SplitAfter(string(file), "{\"trace\"")
			if len(lives) < 3 {
				continue // it never crashed
			}
			lines := strings.SplitAfter(lives[1], "\n")
			lives[1] = strings.Join(lines[:len(lines)*9/10], "") + lines[len(lines)-1]
			files[i] = []byte(strings.Join(lives, ""))
			break
		}
		report := judged(t, files)
		for _, f := range append(report.Verdicts, report.FsyncVerdict(map[protocols.NodeID]int{})) {
			if f.Status == verdict.Violated {
				t.Errorf("seed %d: %s: %s", seed, f.Property, render.English(f.Detail))
			}
		}
		if report.MissingRecords != "" {
			unknown++
		}
	}
	if unknown == 0 {
		t.Error("it never noticed that records are missing")
	}
}

// TestOlderCopies: a node starts with what its disk held at an earlier start, and no peer that
// knows more is there. What it does then, until it meets one, accuses nobody.
func TestOlderCopies(t *testing.T) {
	w := newTown(t, "paxos", "", 1, map[string]string{"snapshot": "20", "retain": "5"})
	for node := range protocols.NodeID(townNodes) {
		w.strike(sim.Fault{Kind: sim.RestartNode, Node: node + 1})
	}
	w.wait(time.Second)
	w.strike(sim.Fault{Kind: sim.CrashNode, Node: 3})
	disk := &w.sim.World.Nodes[2].Disk
	older := sim.Fault{Kind: sim.LoseDisk, Node: 3, By: time.Second, Disk: disk.Copy()}
	w.strike(sim.Fault{Kind: sim.RestartNode, Node: 3})
	w.wait(time.Second)
	w.strike(sim.Fault{Kind: sim.CrashNode, Node: 3})
	before := disk.Durable.Serial
	w.strike(older)
	disk.Durable.Serial = before // nobody has noticed yet
	w.strike(sim.Fault{Kind: sim.CutLinks, Cut: "off", Pairs: network.Isolate(townNodes, 3)})
	w.strike(sim.Fault{Kind: sim.RestartNode, Node: 3})
	w.wait(500 * time.Millisecond)
	w.strike(sim.Fault{Kind: sim.CrashNode, Node: 3})
	w.strike(older) // now it has another serial
	w.strike(sim.Fault{Kind: sim.HealLinks, Cut: "off"})
	w.strike(sim.Fault{Kind: sim.RestartNode, Node: 3})
	w.wait(time.Second)
	report := judged(t, w.recorded())
	if report.MissingRecords != "" || len(report.Incarnations) != 6 {
		t.Errorf("%d lives, %q", len(report.Incarnations), report.MissingRecords)
	}
	for _, f := range append(report.Verdicts, report.FsyncVerdict(map[protocols.NodeID]int{3: 1})) {
		if f.Status == verdict.Violated {
			t.Errorf("%s: %s", f.Property, render.English(f.Detail))
		}
	}
}
