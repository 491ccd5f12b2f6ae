package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// What TestTimeline looks at, in words.

// disk describes the state of a disk as text, for TestTimeline to compare.
func (s *testRun) disk() string {
	d := &s.sim.World.Nodes[1].Disk
	return fmt.Sprintf("full %t failing %t rotten %d", d.Full, d.Failing, len(d.Durable.Damaged))
}

func (s *testRun) up() string {
	var words string
	for i := range s.sim.World.Nodes {
		cell := &s.sim.World.Nodes[i]
		words += map[bool]string{true: "u", false: "-"}[cell.Up] + map[bool]string{true: "p", false: ""}[cell.Paused]
	}
	return words
}

func (s *testRun) clock() string {
	c := s.sim.World.Nodes[1].Clock
	return fmt.Sprintf("%v %d", c.Read(6*time.Second), c.Drift)
}

func (s *testRun) links() string {
	c, back := s.sim.Conditions(1, 2), s.sim.Conditions(2, 1)
	return fmt.Sprintf("%v %v %d", c.Delay.Min, back.Delay.Min, c.Bandwidth)
}

// TestTimeline checks that each kind of timeline entry has its effect on the world at the stated
// time, and ends at the stated time.
func TestTimeline(t *testing.T) {
	const all = "12 13 14 15 21 23 24 25 31 32 34 35 41 42 43 45 51 52 53 54"
	tests := []struct {
		timeline string
		look     func(*testRun) string
		want     []string // at 5s less a nanosecond, at 5s, then …
		at       []time.Duration
	}{
		{
			"{at: 5s, partition: [[n1, n2], [rest]], for: 2s}", (*testRun).unreachable,
			[]string{"", "13 14 15 23 24 25 31 32 41 42 51 52", "13 14 15 23 24 25 31 32 41 42 51 52", ""},
			[]time.Duration{7*time.Second - 1, 7 * time.Second},
		},
		{
			"{at: 5s, partition: {minority: n4}}", (*testRun).unreachable,
			[]string{"", "14 15 24 25 34 35 41 42 43 51 52 53"},
			nil,
		},
		{
			"{at: 5s, partition: {majority: n4}}", (*testRun).unreachable,
			[]string{"", "12 13 21 24 25 31 34 35 42 43 52 53"},
			nil,
		},
		{"{at: 5s, partition: {bridge: n3}}", (*testRun).unreachable, []string{"", "14 15 24 25 41 42 51 52"}, nil},
		{"{at: 5s, partition: ring}", (*testRun).unreachable, []string{"", "13 14 24 25 31 35 41 42 52 53"}, nil},
		{"{at: 5s, partition: {one-way: {from: n1, to: [n2, n3]}}}", (*testRun).unreachable, []string{"", "12 13"}, nil},
		{"{at: 5s, partition: {cut: [n1 <-> n2, n3 -> n4]}}", (*testRun).unreachable, []string{"", "12 21 34"}, nil},
		{
			"{at: 5s, partition: {isolate: n2}}, {at: 6s, heal: [n1, n2]}, {at: 7s, heal: [n3 -> n2]}, {at: 8s, heal: all}",
			(*testRun).unreachable,
			[]string{"", "12 21 23 24 25 32 42 52", "23 24 25 32 42 52", "23 24 25 42 52", ""},
			[]time.Duration{6 * time.Second, 7 * time.Second, 8 * time.Second},
		},
		{
			"{at: 5s, flap: {isolate: n1}, every: 100ms, for: 450ms}", (*testRun).unreachable,
			[]string{"", all[:11] + " 21 31 41 51", "", all[:11] + " 21 31 41 51", "", all[:11] + " 21 31 41 51", "", ""},
			[]time.Duration{
				5100 * time.Millisecond, 5201 * time.Millisecond, 5300 * time.Millisecond, 5401 * time.Millisecond,
				5450 * time.Millisecond, 5600 * time.Millisecond,
			},
		},
		{
			"{at: 5s, flap: {cut: [n1 -> n2, n3 -> n4]}, every: 100ms, for: 1s}, {at: 5150ms, heal: [n1 -> n2]}, {at: 5350ms, heal: all}",
			(*testRun).unreachable,
			[]string{"", "12 34", "", "34", ""},
			[]time.Duration{5150 * time.Millisecond, 5250 * time.Millisecond, 5450 * time.Millisecond},
		},
		{
			"{at: 5s, crash: [n1, n2]}, {at: 6s, restart: n2}, {at: 7s, restart: all}", (*testRun).up,
			[]string{"uuuuu", "--uuu", "-uuuu", "uuuuu"},
			[]time.Duration{6 * time.Second, 7 * time.Second},
		},
		{
			"{at: 5s, pause: n2, for: 1s}, {at: 5500ms, pause: n2, for: 2s}", (*testRun).up,
			[]string{"uuuuu", "uupuuu", "uupuuu", "uuuuu"},
			[]time.Duration{6500 * time.Millisecond, 7500 * time.Millisecond},
		},
		{
			"{at: 5s, pause: n2, for: 2s}, {at: 5500ms, pause: n2, for: 500ms}", (*testRun).up,
			[]string{"uuuuu", "uupuuu", "uupuuu", "uuuuu"},
			[]time.Duration{6500 * time.Millisecond, 7 * time.Second},
		},
		{
			"{at: 5s, pause: n2, for: 1s}, {at: 6s, pause: n2, for: 1s}", (*testRun).up,
			[]string{"uuuuu", "uupuuu", "uupuuu", "uuuuu"},
			[]time.Duration{6500 * time.Millisecond, 7 * time.Second},
		},
		{"{at: 5s, clock: n2, jump: -2s}", (*testRun).clock, []string{"6s 0", "4s 0"}, nil},
		{"{at: 5s, clock: n2, drift: 1%}", (*testRun).clock, []string{"6s 0", "6.01s 10000"}, nil},
		{
			"{at: 5s, disk: n2, full: true, for: 2s}", (*testRun).disk,
			[]string{"full false failing false rotten 0", "full true failing false rotten 0", "full false failing false rotten 0"},
			[]time.Duration{7 * time.Second},
		},
		{
			"{at: 5s, disk: n2, fail-fsync: true}", (*testRun).disk,
			[]string{"full false failing false rotten 0", "full false failing true rotten 0"},
			nil,
		},
		{
			"{at: 5s, disk: n2, rot: 1}", (*testRun).disk,
			[]string{"full false failing false rotten 0", "full false failing false rotten 1"},
			nil,
		},
		{
			"{at: 5s, links: {delay: 70ms}, for: 2s}", (*testRun).links,
			[]string{"1ms 1ms 0", "70ms 70ms 0", "1ms 1ms 0"},
			[]time.Duration{7 * time.Second},
		},
		// The second change ends first; the third never does.
		{
			"{at: 5s, links: {delay: 70ms}, for: 2s}, {at: 5500ms, links: {delay: 90ms}, between: [n1 -> n2], for: 500ms}, " +
				"{at: 6500ms, links: {bandwidth: 9kB/s}, between: [n1 -> n2]}", (*testRun).links,
			[]string{"1ms 1ms 0", "70ms 70ms 0", "90ms 70ms 0", "70ms 70ms 0", "70ms 70ms 9000", "1ms 1ms 9000"},
			[]time.Duration{5500 * time.Millisecond, 6 * time.Second, 6500 * time.Millisecond, 7 * time.Second},
		},
	}
	for _, test := range tests {
		t.Run(test.timeline, func(t *testing.T) {
			s := newTestRun(t, scenarioHead("zab", 5)+"workload: {random: {from: 1s, until: 4s, rate: 10/s}}, timeline: ["+test.timeline+"]}", Options{Seed: 1})
			var got []string
			for _, at := range append([]time.Duration{5*time.Second - 1, 5 * time.Second}, test.at...) {
				s.at(at, func() { got = append(got, test.look(s)) })
			}
			s.play()
			if !slices.Equal(got, test.want) {
				t.Errorf("seen %q,\nwant %q", got, test.want)
			}
		})
	}
}

// TestSlowNode checks that the steps of a slow node are at least the added delay apart.
func TestSlowNode(t *testing.T) {
	const text = "workload: {random: {from: 1s, rate: 100/s}}, timeline: [{at: 5s, slow: n2, by: 30ms, for: 2s}, {at: 6s, slow: n2, by: 9ms, for: 500ms}]}"
	s := newTestRun(t, scenarioHead("zab", 3)+text, Options{Seed: 1})
	nearest := map[int]time.Duration{} // by half seconds
	last := time.Duration(0)
	s.sim.Watch(sim.ObserverFunc(func(_ *sim.World, step *sim.Step) {
		if step.Node == 2 {
			half := int(last / (500 * time.Millisecond))
			if near, seen := nearest[half]; !seen || step.Time-last < near {
				nearest[half] = step.Time - last
			}
			last = step.Time
		}
	}))
	s.play()
	for half, atLeast := range map[int]time.Duration{10: 30, 11: 30, 12: 9, 13: 30} {
		if near := nearest[half]; near < atLeast*time.Millisecond || near > 2*atLeast*time.Millisecond {
			t.Errorf("from %dms: two steps %v apart, want about %dms", half*500, near, atLeast)
		}
	}
	if nearest[9] > time.Millisecond || nearest[14] > time.Millisecond {
		t.Errorf("before and after it is slow too: %v %v", nearest[9], nearest[14])
	}
}

// TestCrashKeeps checks which unsynced writes survive a crash or are torn, and at which fsync a
// delayed crash happens.
func TestCrashKeeps(t *testing.T) {
	tests := []struct {
		crash      string
		keep, torn string // the unsynced writes that survive, and whether one is torn
	}{
		{"keep: none", "none", "no"},
		{"keep: 1", "1", "no"},
		{"keep: all, torn: true", "all", "no"}, // nothing is left to be torn
		{"keep: none, torn: true", "none", "yes"},
		{"keep: 1, on-fsync: 1", "1", "no"},
		{"keep: none, on-fsync: 2, when: after", "forced", "no"},
	}
	for _, test := range tests {
		t.Run(test.crash, func(t *testing.T) {
			// The disk is so slow that there is always an unsynced write.
			s := newTestRun(t, scenarioHead("zab", 3)+"workload: {random: {from: 1s, rate: 50/s, mix: {write: 1}}}, timeline: "+
				"[{at: 4s, disk: leader, slow: 200ms}, {at: 6s, crash: leader, "+test.crash+"}]}", Options{Seed: 1})
			crashes, syncs, unforced, forced := 0, 0, 0, 0
			s.sim.Watch(sim.ObserverFunc(func(w *sim.World, step *sim.Step) {
				switch {
				case step.Stopped != 0:
					crashes++
					keep := map[string]int{"none": 0, "1": 1, "all": unforced, "forced": forced}[test.keep]
					if torn := step.Choice.ID == 1; int(step.Choice.Keep) != keep || torn != (test.torn == "yes") {
						t.Errorf("%+v of %d unforced and %d forced", step.Choice, unforced, forced)
					}
					if unforced < 2 {
						t.Errorf("only %d writes are unforced: this shows little", unforced)
					}
				case step.Choice.Kind == sim.Sync && step.Node == s.recorder.Leader() && step.Time >= 6*time.Second:
					syncs++
				}
				if leader := s.recorder.Leader(); leader != 0 && crashes == 0 {
					unforced, forced = w.Nodes[leader-1].Disk.Unsynced(), w.Nodes[leader-1].Disk.WritesInSync()
				}
			}))
			s.at(10*time.Second, func() {
				if crashes != 1 {
					t.Errorf("%d crashes", crashes)
				}
			})
			s.play()
		})
	}
}

// TestRandomKeepVaries checks that `keep: random` differs between seeds and is the same for equal
// seeds.
func TestRandomKeepVaries(t *testing.T) {
	for _, crash := range []string{"{at: 6s, crash: n1}", "{at: 6s, crash: n1, on-fsync: 1}"} {
		seen := map[uint32]bool{}
		for seed := range uint64(effort.Of(8, 8, 20)) {
			s := newTestRun(t, scenarioHead("zab", 3)+"workload: {random: {from: 1s, rate: 50/s, mix: {write: 1}}}, timeline: "+
				"[{at: 4s, disk: n1, slow: 200ms}, "+crash+"]}", Options{Seed: seed})
			s.sim.Watch(sim.ObserverFunc(func(_ *sim.World, step *sim.Step) {
				if step.Stopped != 0 {
					seen[step.Choice.Keep] = true
				}
			}))
			s.play()
		}
		if len(seen) < 3 {
			t.Errorf("%s: only %v were kept", crash, seen)
		}
	}
}

// TestRoles checks that a role is resolved when its entry is due, and that an entry for the leader
// waits for one.
func TestRoles(t *testing.T) {
	var led []protocols.NodeID
	struckAs := func(role string, want func(apart protocols.NodeID) bool) {
		for seed := range uint64(8) {
			first := []string{"", "{at: 0s, crash: n3}, {at: 4s, restart: n3}, "}[seed%2] // n3 would lead
			s := newTestRun(t, scenarioHead("zab", 3)+"timeline: ["+first+"{at: 5s, crash: "+role+"}]}", Options{Seed: seed})
			leader := protocols.NodeID(0)
			s.at(5*time.Second-1, func() { leader = s.recorder.Leader() })
			crashed := protocols.NodeID(0)
			s.sim.Watch(sim.ObserverFunc(func(_ *sim.World, step *sim.Step) {
				if step.Time == 5*time.Second {
					crashed = max(crashed, step.Stopped)
				}
			}))
			s.play()
			if led = append(led, leader); crashed == 0 || leader == 0 || !want(crashed-leader) {
				t.Errorf("seed %d: %s is %d while %d leads", seed, role, crashed, leader)
			}
		}
	}
	struckAs("leader", func(apart protocols.NodeID) bool { return apart == 0 })
	struckAs("a-follower", func(apart protocols.NodeID) bool { return apart != 0 })
	struckAs("any", func(protocols.NodeID) bool { return true })
	if slices.Max(led) == slices.Min(led) {
		t.Error("one node leads in all runs: this shows little")
	}

	s := newTestRun(t, scenarioHead("zab", 3)+"timeline: [{at: 0s, pause: leader, for: 1s}, {at: 1ms, clock: n1, jump: 1s}]}", Options{Seed: 1})
	var events []string
	s.sim.Watch(sim.ObserverFunc(func(w *sim.World, step *sim.Step) {
		switch {
		case step.Choice.Kind == sim.Pause:
			events = append(events, fmt.Sprintf("pause, leader %t", step.Time > 0 && step.Choice.Node == s.recorder.Leader()))
		case step.Choice.Kind == sim.Resume:
			events = append(events, "resume")
		case step.Fault != nil:
			events = append(events, string(step.Fault.Kind))
		}
	}))
	s.play()
	if want := []string{"clock-jump", "pause, leader true", "resume"}; !slices.Equal(events, want) {
		t.Errorf("%q, want %q: the pause waits for a leader, the rest does not", events, want)
	}
}

// TestUnfilledRoleHasNoEffect checks that a fault at a role which no node has leaves the world
// unchanged.
func TestUnfilledRoleHasNoEffect(t *testing.T) {
	const text = "timeline: [{at: 1s, crash: all}, {at: 2s, pause: any}, {at: 2s, disk: any, rot: 3}, {at: 2s, crash: a-follower}, " +
		"{at: 2s, links: {delay: 1ms}, between: [any -> a-follower], for: 1s}, {at: 2s, partition: {isolate: any}}]}"
	s := newTestRun(t, scenarioHead("zab", 3)+text, Options{Seed: 1})
	s.sim.Watch(sim.ObserverFunc(func(_ *sim.World, step *sim.Step) {
		if step.Fault != nil || step.Choice.Kind == sim.Pause {
			t.Errorf("%+v at %v", step.Fault, step.Time)
		}
	}))
	s.play()
}

func TestEndOfTheContextEndsARun(t *testing.T) {
	s := newTestRun(t, scenarioHead("zab", 3)+"workload: {random: {rate: 100/s}}}", Options{Seed: 1})
	ctx, cancel := context.WithCancel(context.Background())
	s.Watch(sim.ObserverFunc(func(w *sim.World, _ *sim.Step) {
		if w.Now >= 5*time.Second {
			cancel()
		}
	}))
	defer cancel()
	if err := s.nemesis.RunUntil(ctx, s.run.Until); !errors.Is(err, context.Canceled) {
		t.Errorf("the error is %v", err)
	}
	if now := s.sim.World.Now; now < 5*time.Second || now > 7*time.Second {
		t.Errorf("the run ended at %v", now)
	}
	if _, err := s.lab.Execute(ctx, s.scenario, &s.scenario.Runs[0], Options{Seed: 1}); !errors.Is(err, context.Canceled) {
		t.Errorf("Execute returns %v", err)
	}
}

// TestLinkChangesEnd checks that links have their initial conditions again after overlapping
// changes have ended.
func TestLinkChangesEnd(t *testing.T) {
	s := newTestRun(t, scenarioHead("zab", 3)+"links: {between: [{from: n1, to: n2, delay: 3ms}]}, timeline: ["+
		"{at: 1s, links: {delay: 9ms}, for: 3s}, {at: 2s, links: {bandwidth: 9kB/s}, for: 5s}, "+
		"{at: 3s, links: {delay: 1ms, corrupt: 1%}, between: [n1 <-> n2, n2 -> n3], for: 2s}]}", Options{Seed: 1})
	s.play()
	for _, p := range network.All(len(s.run.Cluster.IDs())) {
		if got, want := s.sim.Conditions(p.From, p.To), s.run.Links.ConditionsOf(p.From, p.To); got != want {
			t.Errorf("%v: %+v, want %+v", p, got, want)
		}
	}
	if s.run.Links.ConditionsOf(1, 2).Delay != network.ConstantDelay(3*time.Millisecond) {
		t.Error("the links are all alike: this shows little")
	}
	if from, to := s.recording().FaultInterval(); from != time.Second || to != 7*time.Second || s.recording().CountFaults("links") != 1 {
		t.Errorf("faults from %v to %v, %d of links", from, to, s.recording().CountFaults("links"))
	}
	// A later change that is no worse than the initial conditions also ends the fault.
	for delay, want := range map[string]time.Duration{"2ms": 2 * time.Second, "{uniform: [1ms, 9ms]}": sim.Forever} {
		s := newTestRun(t, scenarioHead("zab", 3)+"timeline: [{at: 1s, links: {delay: 3s}}, {at: 2s, links: {delay: "+delay+"}}]}", Options{Seed: 1})
		s.play()
		if _, to := s.recording().FaultInterval(); to != want {
			t.Errorf("with a delay of %s the fault lasts until %v", delay, to)
		}
	}
}

// TestCutAfterAMessage checks that a partition with `on` and `within` starts in the step after its
// message, does not wait for the previous entry, and is skipped if the message comes too late.
func TestCutAfterAMessage(t *testing.T) {
	const text = "timeline: [{at: 0s, partition: {isolate: n2}, on: {receive: AckEpoch}, within: 1ms}, " +
		"{at: 0s, partition: {isolate: that-node}, on: {receive: LeaderInfo}, within: 2s, for: 2s}]}"
	var cutAt time.Duration
	s := newTestRun(t, scenarioHead("zab", 3)+text, Options{Seed: 1})
	var last protocols.Event
	var lastNode protocols.NodeID
	var faults []string
	s.sim.Watch(sim.ObserverFunc(func(_ *sim.World, step *sim.Step) {
		if received, _ := last.(protocols.Received); step.Fault != nil && step.Fault.Kind == sim.CutLinks {
			cutAt = step.Time
			faults = append(faults, fmt.Sprintf("cut after %T", received.Message))
			if !slices.Equal(step.Fault.Pairs, network.Isolate(3, lastNode)) {
				t.Errorf("node %d has received the message, but the cut links are %v", lastNode, step.Fault.Pairs)
			}
		} else if step.Fault != nil && step.Fault.Kind == sim.HealLinks {
			faults = append(faults, fmt.Sprint("healed after ", step.Time-cutAt))
		}
		last, lastNode = step.Event, step.Node
	}))
	s.play()
	if want := []string{"cut after zab.LeaderInfo", "healed after 2s"}; !slices.Equal(faults, want) {
		t.Errorf("%q, want %q", faults, want)
	}
	if got := s.nemesis.Skipped(); len(got) != 1 || !got[0].Has("nemesis.skipped.not-in-time") {
		t.Errorf("skipped: %v, want the partition that waits for AckEpoch", got)
	}
}

// TestHoldUntilAnEvent checks that a hold applies to the type of the message that has triggered it,
// and is released right after its event. The event is the election that follows a crash, whose node
// restarts by itself.
func TestHoldUntilAnEvent(t *testing.T) {
	const text = "timeline: [{at: 3s, on: {send: any, distinct: true, count: 2}, within: 1s, hold: {isolate: that-node}, " +
		"only: that-type, first: 1, copy: true, for: 8s, until: {note: leading}}, {at: 4s, crash: leader, within: 1s, for: 1s}]}"
	s := newTestRun(t, scenarioHead("raft", 3)+text, Options{Seed: 1})
	var electedAt time.Duration
	var events []string
	s.sim.Watch(sim.ObserverFunc(func(_ *sim.World, step *sim.Step) {
		for _, effect := range step.Effects {
			if note, _ := effect.(protocols.Note); note.Kind == protocols.Leading {
				electedAt = step.Time
			}
		}
		switch {
		case step.Fault != nil && step.Fault.Kind == sim.HoldLinks:
			events = append(events, "hold "+step.Fault.Message)
		case step.Fault != nil && step.Fault.Kind == sim.ReleaseLinks:
			events = append(events, fmt.Sprint("release after ", step.Time-electedAt))
		case step.Choice.Kind == sim.Restart && step.Time > 0:
			events = append(events, fmt.Sprint("restart at ", step.Time))
		}
	}))
	s.play()
	slices.Sort(events)
	if want := []string{"hold AppendReply", "release after 0s", "restart at 5s"}; !slices.Equal(events, want) {
		t.Errorf("%q, want %q", events, want)
	}
}

// For the event of a client, `that-node` is the node that the client has contacted.
func TestThatNodeOfAClient(t *testing.T) {
	for _, event := range []string{"invoke", "return"} {
		text := "{name: t, protocol: raft, cluster: {nodes: 3}, until: 3s, clients: [{name: a, at: n2}], workload: {script: [{at: 1s, client: a, read: x}]}, " +
			"timeline: [{at: 0s, on: {" + event + ": a}, within: 3s, crash: that-node}]}"
		world := runScenario(t, text, Options{Seed: 1}).World
		if !world.Nodes[0].Up || world.Nodes[1].Up || !world.Nodes[2].Up {
			t.Errorf("%s: n2 is not the only node that is down", event)
		}
	}
}

// TestHealReleasesHeldMessages checks that a heal ends a hold on the links that it names, and that
// each release counts its messages. The second hold selects a type that no node sends any more.
func TestHealReleasesHeldMessages(t *testing.T) {
	const text = "timeline: [{at: 1s, lead: n1}, {at: 3s, hold: {cut: [n1 -> n2, n1 -> n3]}, first: 1}, " +
		"{at: 3s, hold: {cut: [n2 -> n1]}, only: RequestVote, for: 6s}, {at: 4s, heal: [n1 -> n2]}, {at: 5s, heal: all}]}"
	s := newTestRun(t, scenarioHead("raft", 3)+text, Options{Seed: 1})
	var releases []string
	s.sim.Watch(sim.ObserverFunc(func(_ *sim.World, step *sim.Step) {
		if step.Fault != nil && step.Fault.Kind == sim.ReleaseLinks {
			releases = append(releases, fmt.Sprintf("%v to %d: %d", step.Time, step.Fault.Pairs[0].To, step.Released))
		}
	}))
	s.play()
	if want := []string{"4s to 2: 1", "5s to 3: 1", "5s to 1: 0"}; !slices.Equal(releases, want) {
		t.Errorf("%q, want %q", releases, want)
	}
}

// A hold counts as a fault that has happened only if it has kept back a message, whether or not it ends.
func TestHoldWithoutMessagesDoesNotHappen(t *testing.T) {
	for hold, want := range map[string]int64{
		"only: AppendEntries, for: 1s": 1, "only: AppendEntries": 1, "first: 1, copy: true": 1, "only: RequestVote, for: 1s": 0, "only: RequestVote": 0,
	} {
		text := scenarioHead("raft", 3) + "timeline: [{at: 1s, lead: n1}, {at: 3s, hold: {cut: [n1 -> n2]}, " + hold + "}], expect: {all: {happens: [{fault: hold}]}}}"
		result := runScenario(t, text, Options{Seed: 1})
		v := findVerdict(t, result, "happens", "")
		if got := result.CountFaults("hold"); got != want || v.AsExpected != (want > 0) {
			t.Errorf("%s: %d holds have happened, want %d; %+v", hold, got, want, v)
		}
	}
}
