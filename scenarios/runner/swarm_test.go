package runner

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// swarmRuns returns all built-in runs, and some more with extreme cluster sizes and limits.
func swarmRuns(t testing.TB, lab *Runner) []spec.Run {
	t.Helper()
	var runs []spec.Run
	entries, err := lab.Library()
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		scenario := loadBuiltin(t, entry.Name)
		runs = append(runs, scenario.Runs...)
	}
	for _, nodes := range []int{1, 2, 3, 4, 5, 7} {
		for down := range nodes + 1 {
			text := fmt.Sprintf("liveness: {within: 3s}, swarm: {faults: [partition, crash, pause, slow, clock, disk, links], from: 1s, until: 8s, down: %d}}", down)
			scenario := parseScenario(t, lab, scenarioHead("zab", nodes)+text)
			runs = append(runs, scenario.Runs...)
		}
	}
	for _, kind := range sim.FaultClasses() {
		if kind == sim.FaultMembership {
			continue // not with Zab: see TestSwarmsChangeMembers
		}
		scenario := parseScenario(t, lab, scenarioHead("zab", 5)+"swarm: {faults: ["+string(kind)+"]}}")
		runs = append(runs, scenario.Runs...)
	}
	return runs
}

// TestSwarmsRender checks that a drawn run is unchanged after being written as YAML and parsed
// again, and that it respects the swarm's limits.
func TestSwarmsRender(t *testing.T) {
	lab := newTestLab(t)
	runs := swarmRuns(t, lab)
	rapid.Check(t, func(t *rapid.T) {
		limits := rapid.SampledFrom(runs).Draw(t, "run")
		run := lab.Swarm(limits, rapid.Uint64().Draw(t, "seed"))
		if len(run.Random) > 0 {
			t.Fatal("random operations are left")
		}
		document := SingleRun(&spec.Scenario{Name: "drawn", Title: "drawn"}, run)
		again, err := lab.Parse("drawn.yaml", strings.NewReader(document.Canonical))
		if err != nil {
			t.Fatalf("%v\n%s", err, document.Canonical)
		}
		if got, want := normalizeRun(again.Runs[0]), normalizeRun(run); !reflect.DeepEqual(got, want) {
			t.Fatalf("read again it is\n%+v\nnot\n%+v", got, want)
		}
		checkSwarmLimits(t, limits, run)
	})
}

// normalizeRun removes the differences between empty and absent fields of a run, so that runs can
// be compared.
func normalizeRun(run spec.Run) spec.Run {
	run.Scenario, run.Sometimes, run.Unchecked, run.IsTimelineWaived = "", nil, nil, false // These fields are not written to YAML.
	run.Beside = ""                                                                        // A single run has no other run to stand beside.
	if len(run.Script) == 0 {
		run.Script = nil
	}
	if len(run.Timeline) == 0 {
		run.Timeline = nil
	}
	if len(run.Links.Between) == 0 {
		run.Links.Between = nil
	}
	if len(run.Expect.Properties) == 0 {
		run.Expect.Properties = nil
	}
	return run
}

// checkSwarmLimits fails the test if a drawn timeline has too many nodes down at once or a kind of
// fault that is not allowed, or if it ends without a healthy majority of nodes with intact disks.
func checkSwarmLimits(t *rapid.T, limits, run spec.Run) {
	s := limits.Swarm
	nodes := len(run.Cluster.Nodes)
	if nodes > len(limits.Cluster.Nodes) && run.Cluster.Members == nil {
		s.MaxDown = max(s.MaxDown, (nodes-1)/2)
	}
	down := make([]time.Duration, nodes+1) // the time until which each node is down, or 0 if it is up
	rotten := map[protocols.NodeID]bool{}
	disks := make([]protocols.NodeID, nodes+1) // the owner of the disk that each node has
	for id := range disks {
		disks[id] = protocols.NodeID(id)
	}
	var parts [][]spec.Target // the groups of the final partition
	// Rot and edits show when a node boots.
	restarts := slices.Contains(s.Faults, sim.FaultDisk) || slices.Contains(s.Faults, sim.FaultEdit)
	for _, entry := range run.Timeline {
		if gray, lasts, is := asGrayFailure(entry.Action); is { // It stops no node, and may last to the end.
			if !slices.Contains(s.Gray, gray) || entry.At > s.Until || lasts > 0 && entry.At+lasts >= s.Until {
				t.Fatalf("%+v is not allowed, or is too late", entry)
			}
			continue
		}
		if kind := entry.Action.Kind(); kind != "" && !slices.Contains(s.Faults, kind) &&
			!(kind == sim.FaultHold && (slices.Contains(s.Faults, sim.FaultPartition) || slices.Contains(s.Faults, sim.FaultLinks))) &&
			!(kind == sim.FaultCrash && restarts) && !((kind == sim.FaultEdit || kind == sim.FaultHandover) && slices.Contains(s.Faults, sim.FaultCrash)) {
			t.Fatalf("%+v is not allowed", entry)
		}
		if entry.Action.Kind() == sim.FaultHandover && entry.At <= s.Until+5*run.Cluster.Tick {
			continue
		}
		if entry.At > s.Until {
			t.Fatalf("%+v: faults are to end at %v", entry, s.Until)
		}
		forGood := entry.At == s.Until
		lasts := time.Duration(0)
		stopFor := func(node spec.Target, length time.Duration) {
			if lasts = length; node.Node == 0 { // It may hit any node.
				down = append(down, entry.At+entry.Within+length)
			} else {
				down[node.Node] = entry.At + length
			}
		}
		switch a := entry.Action.(type) {
		case spec.Hold:
			if entry.At+entry.Within+a.For >= s.Until {
				t.Fatalf("%+v lasts too long", entry)
			}
		case spec.Crash:
			if a.For > 0 {
				stopFor(a.Node, a.For)
			} else {
				down[a.Node.Node] = 1 << 62
			}
		case spec.DiskFault:
			node, other := a.Node.Node, a.Exchanged.Node
			if lasts = a.For; a.Slow == nil && !a.CorruptsData() {
				down[node] = 1 << 62
			}
			if a.LosesData() && !a.IfRecoverable {
				rotten[node] = true
			}
			if other != 0 {
				down[other] = 1 << 62
				disks[node], disks[other] = disks[other], disks[node]
			}
		case spec.Pause:
			stopFor(a.Node, a.For)
		case spec.Restart:
			if disks[a.Node.Node] == a.Node.Node {
				down[a.Node.Node] = 0
			}
		case spec.Slow:
			lasts = a.For
		case spec.LinksChange:
			lasts = a.For
		case spec.Partition:
			lasts = a.For
		case spec.Core:
			if !forGood {
				t.Fatalf("%+v before the end", entry)
			}
			parts = [][]spec.Target{a.Order[:a.Size], a.Order[a.Size:]}
			for _, out := range parts[1] {
				if a.Crash {
					down[out.Node] = 1 << 62
				}
			}
		}
		if until := entry.At + entry.Within + lasts; lasts > 0 && (lasts < time.Millisecond-time.Microsecond || lasts > 2*s.Length.Max || until >= s.Until) {
			t.Fatalf("%+v lasts too long or too short", entry)
		}
		if n := countDown(down, entry.At); n > s.MaxDown {
			t.Fatalf("at %v %d nodes are down, want at most %d:\n%+v", entry.At, n, s.MaxDown, run.Timeline)
		}
	}
	if len(rotten) > 1 || nodes < 3 && len(rotten) > 0 && run.Liveness > 0 {
		t.Fatalf("of %d nodes %v rot", nodes, rotten)
	}
	if parts == nil {
		parts = [][]spec.Target{{}}
		for id := range run.Cluster.Nodes {
			parts[0] = append(parts[0], spec.Target{Node: protocols.NodeID(id + 1)})
		}
	}
	whole := 0
	for _, node := range parts[0] {
		if down[node.Node] == 0 || down[node.Node] <= run.Until && down[node.Node] < 1<<62 {
			whole++
		}
	}
	for node := range rotten {
		if nodes > 2 && slices.Contains(parts[0], spec.Target{Node: node}) && down[node] == 0 {
			whole--
		}
	}
	if whole <= nodes/2 {
		t.Fatalf("at the end only %d of %d nodes are whole:\n%+v", whole, nodes, run.Timeline)
	}
}

// asGrayFailure returns the kind and the duration of an action, if it is a gray failure.
func asGrayFailure(action spec.Action) (kind spec.GrayFailure, lasts time.Duration, is bool) {
	switch a := action.(type) {
	case spec.DiskFault:
		return spec.GrayHungDisk, a.For, a.Hung
	case spec.LinksChange:
		return spec.GrayMTU, a.For, a.Change.MTU != nil
	}
	return "", 0, false
}

func countDown(down []time.Duration, at time.Duration) int {
	n := 0
	for _, until := range down {
		if until > at {
			n++
		}
	}
	return n
}

// TestSwarmsDrawEverything checks that a few hundred seeds produce every kind of fault in each of
// its variants.
func TestSwarmsDrawEverything(t *testing.T) {
	lab := newTestLab(t)
	scenario := parseScenario(t, lab, scenarioHead("zab", 5)+
		"swarm: {faults: [partition, crash, pause, slow, clock, disk, links], from: 1s, until: 11s, nodes: 7}}")
	seen := map[string]int{}
	for seed := range uint64(300) {
		run := lab.Swarm(scenario.Runs[0], seed)
		if run.Links.Default == scenario.Runs[0].Links.Default {
			seen["usual links"]++
		} else {
			seen["other links "+string(run.Links.Default.Delay.Kind)]++
		}
		if run.Links.ClientLoss > 0 {
			seen["clients lose"]++
		}
		if len(run.Cluster.Nodes) > len(scenario.Runs[0].Cluster.Nodes) {
			seen["learners"]++
		}
		if len(run.Parameters) > 0 {
			seen["other parameters"]++
		}
		returned := 0
		for i, entry := range run.Timeline {
			seen[describeVariant(entry.Action)]++
			if entry.On != nil {
				event, _ := entry.On.Subject()
				seen[fmt.Sprint(entry.Action.Kind(), " on ", event)]++
			} else if entry.Within > 0 {
				seen[fmt.Sprint(entry.Action.Kind(), " of leader")]++
			}
			if i > 0 && entry.At > run.Timeline[i-1].At && entry.At < run.Timeline[i-1].At+time.Millisecond {
				seen["right after another"]++
			}
			if entry.At == 0 {
				seen["at the first instant"]++
			}
			if a, is := entry.Action.(spec.LinksChange); is {
				seen[fmt.Sprintf("%d links change", len(a.Pairs))]++
				if delay := a.Change.Delay; delay != nil && delay.Max > 0 {
					seen[fmt.Sprintf("delay of %d digits", len(fmt.Sprint(delay.Max.Microseconds())))]++
				}
			}
			if entry.At == 11*time.Second {
				seen["in the end "+describeVariant(entry.Action)]++
				returned += map[bool]int{true: 1}[describeVariant(entry.Action) == "restart"]
			}
		}
		seen[fmt.Sprintf("%d nodes return", returned)]++
	}
	want := []string{
		"bandwidth", "clock back", "clock forward", "corrupt", "crash keeps 0", "crash keeps 1", "crash keeps 2",
		"crash keeps 3", "crash keeps all", "crash torn", "crash torn by a power loss", "disk rot meta", "disk rot snapshot", "disk lost", "disk older", "disks exchanged", "clients lose",
		"crash after fsync", "crash before fsync", "cut both ways", "cut one way",
		"delay uniform", "delay log-normal", "disk fsync fails", "disk full", "disk rot", "disk slow", "drift back", "drift forward",
		"hold", "hold one type", "hold until leading", "hold until any", "crash of leader", "crash on note", "crash on send",
		"partition on receive", "pause on fsync", "crash on snapshot", "flap", "groups 1", "groups 2", "groups 3", "groups 4", "bridge", "ring", "heal", "pause", "restart", "slow",
		"usual links", "other parameters", "learners", "at the first instant", "right after another", "4 nodes return", "0 links change", "1 links change", "4 links change",
		"delay of 3 digits", "delay of 4 digits", "delay of 7 digits", "other links uniform", "other links log-normal", "in the end heal", "in the end restart",
		"in the end core of 3, cut", "in the end core of 4, cut", "in the end core of 3, crash",
	}
	for _, shape := range want {
		if seen[shape] == 0 {
			t.Errorf("%s is never drawn", shape)
		}
	}
	if t.Failed() {
		t.Log(seen)
	}
}

// describeVariant returns a name for the kind and the options of a timeline action.
func describeVariant(action spec.Action) string {
	sign := func(n int64) string { return map[bool]string{true: " back", false: " forward"}[n < 0] }
	switch a := action.(type) {
	case spec.Partition:
		switch {
		case a.Every > 0:
			return "flap"
		case a.Shape == spec.ShapeGroups:
			return fmt.Sprint("groups ", len(a.Groups[0]))
		case a.Shape == spec.ShapePairs && a.Pairs[0].From.Role == spec.Leader:
			return "muted leader"
		case a.Shape == spec.ShapePairs && (len(a.Pairs) > 2 || a.Pairs[0].From.Role != "" || a.Pairs[0].To.Role != ""):
			return "cut around a node"
		case a.Shape == spec.ShapePairs:
			return []string{"cut one way", "cut both ways"}[len(a.Pairs)-1]
		}
		return string(a.Shape)
	case spec.Hold:
		switch {
		case a.Copy:
			return "hold copies"
		case a.Until != nil:
			return "hold until " + a.Until.Note + a.Until.Restart
		case a.Only != "":
			return "hold one type"
		}
		return "hold"
	case spec.Edit:
		switch {
		case a.Peers != nil:
			return "edited peers"
		case a.Newer:
			return "newer version"
		}
		return "edit"
	case spec.Crash:
		switch {
		case a.OnFsync > 0 && !a.AfterFsync:
			return "crash before fsync"
		case a.OnFsync > 0:
			return "crash after fsync"
		case a.Power && a.Torn:
			return "crash torn by a power loss"
		case a.Torn:
			return "crash torn"
		case a.Keep == spec.KeepAll:
			return "crash keeps all"
		}
		return fmt.Sprint("crash keeps ", int(a.Keep))
	case spec.DiskFault:
		switch {
		case a.Slow != nil:
			return "disk slow"
		case a.Full:
			return "disk full"
		case a.FailFsync:
			return "disk fsync fails"
		case a.CorruptsData():
			return strings.TrimSpace("disk rot " + a.Rot.Part)
		case a.Older > 0:
			return "disk older"
		case a.Lost:
			return "disk lost"
		}
		return "disks exchanged"
	case spec.Core:
		return fmt.Sprintf("core of %d, %s", a.Size, map[bool]string{false: "cut", true: "crash"}[a.Crash])
	case spec.ClockFault:
		if a.Jump != nil {
			return "clock" + sign(int64(*a.Jump))
		}
		return "drift" + sign(*a.Drift)
	case spec.LinksChange:
		switch {
		case a.Change.Delay != nil:
			return "delay " + string(a.Change.Delay.Kind)
		case a.Change.Corrupt != nil:
			return "corrupt"
		}
		return "bandwidth"
	}
	names := map[string]string{
		"Heal": "heal", "Restart": "restart", "Pause": "pause", "Slow": "slow",
	}
	return names[reflect.TypeOf(action).Name()]
}

// TestSwarmsDependOnTheNames checks that one seed draws other faults for another scenario or run.
func TestSwarmsDependOnTheNames(t *testing.T) {
	s := newTestRun(t, scenarioHead("zab", 3)+"swarm: {faults: [crash, partition]}}", Options{})
	run := s.scenario.Runs[0]
	otherScenario, otherRun := run, run
	otherScenario.Scenario, otherRun.Name = "other", "other"
	drawn := s.lab.Swarm(run, 1).Timeline
	if run.Scenario != s.scenario.Name || !reflect.DeepEqual(drawn, s.lab.Swarm(run, 1).Timeline) {
		t.Errorf("the run of the scenario %q draws other faults the second time", run.Scenario)
	}
	for _, other := range []spec.Run{otherScenario, otherRun} {
		if reflect.DeepEqual(drawn, s.lab.Swarm(other, 1).Timeline) {
			t.Errorf("%s/%s draws the same faults", other.Scenario, other.Name)
		}
	}
}

// TestSwarmWaivesExpectedViolations checks that a swarm does not demand a violation that the
// scenario expects, but still demands the properties that should hold.
func TestSwarmWaivesExpectedViolations(t *testing.T) {
	s := newTestRun(t, scenarioHead("zab", 3)+"swarm: {faults: [crash]}, expect: {all: {linearizable: violated, durability: holds, prefix: any, "+
		"happens: [{note: leading}], availability: {n1: 100%}}}}", Options{})
	before := s.scenario.Runs[0].Expect.Properties[property.Linearizable]
	got := s.lab.Swarm(s.scenario.Runs[0], 1).Expect
	want := map[string]string{property.Linearizable: expect.Any, "durability": expect.Holds, "prefix": expect.Any}
	if !reflect.DeepEqual(got, spec.Expectation{Properties: want}) {
		t.Errorf("%+v", got)
	}
	if s.scenario.Runs[0].Expect.Properties[property.Linearizable] != before {
		t.Error("the scenario itself was changed")
	}
}
