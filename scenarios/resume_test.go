package scenarios

import (
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
)

// TestMostDisksLost checks the rule of protocols/resume.go. In each case x is written at 3s, two
// of three members lose their disks at 6s, and a client reads x at 14s.
func TestMostDisksLost(t *testing.T) {
	const (
		three = "cluster: {nodes: 3, tick: 100ms}"
		lost  = "{at: 6s, disk: [n1, n2], lost: true}, {at: 7s, restart: [n1, n2]}, "
		back  = "{at: 8s, restart: n3}"
	)
	for _, c := range []struct {
		name, setting, timeline string
		resumes                 bool
		read                    string // "": no answer
		durability              verdict.Status
	}{
		{"the survivor has everything", three, "{at: 6s, crash: n3}, " + lost + back, true, "kept", verdict.Holds},
		{"it missed only an election", three, "{at: 4s, crash: all}, {at: 4100ms, restart: [n1, n2]}, " + lost + back, true, "kept", verdict.Holds},
		{"it lagged", three, "{at: 2s, crash: n3}, " + lost + back, true, "old", verdict.Violated},
		{
			"an older copy has more", three,
			"{at: 2s, crash: n3}, {at: 6s, disk: n1, older: 1s}, {at: 6s, disk: n2, lost: true}, {at: 7s, restart: all}", true, "kept", verdict.Holds,
		},
		{
			"a node without a vote has more", "cluster: {nodes: 4, members: [n1, n2, n3], tick: 100ms}",
			"{at: 2s, crash: n3}, " + lost + back, true, "kept", verdict.Holds,
		},
		{
			"a node without a vote is away", "cluster: {nodes: 4, members: [n1, n2, n3], tick: 100ms}",
			"{at: 5s, crash: n4}, " + lost + back, false, "", verdict.Vacuous,
		},
		{"the survivor is away", three, "{at: 6s, crash: n3}, " + lost, false, "", verdict.Vacuous},
		{"no disk survives", three, "{at: 6s, disk: n3, lost: true}, " + lost + back, false, "", verdict.Vacuous},
		{"the operator prefers to wait", three + ", parameters: {resume: off}", lost, false, "", verdict.Vacuous},
	} {
		for _, protocol := range []string{"zab", "paxos", "raft"} {
			t.Run(protocol+"/"+c.name, func(t *testing.T) {
				s := newScene(t, "{name: tiny, protocol: "+protocol+", "+c.setting+", until: 16s, initial: {x: old}, clients: [{at: n1, timeout: 1s, retry: all}], "+
					"workload: {script: [{at: 3s, write: x, value: kept}, {at: 14s, read: x}]}, timeline: ["+strings.TrimSuffix(c.timeline, ", ")+"]}", Options{})
				result := driven(t, s.lab, s.scenario, s.run, 1, func(*Running) {})
				tells := func(text string) bool {
					return slices.ContainsFunc(result.Story, func(l Line) bool { return strings.Contains(l.Text, text) })
				}
				if tells("may be lost") != c.resumes || result.History[1].Out.Text != c.read {
					t.Errorf("the read gives %+v after %+v", result.History[1], result.Story)
				}
				if got := judgedAs(t, result, "durability", ""); got.Status != c.durability {
					t.Errorf("durability: %+v", got)
				}
				if got := judgedAs(t, result, "one-leader-an-epoch", ""); got.Status != verdict.Holds {
					t.Errorf("an epoch is used again: %+v", got)
				}
			})
		}
	}
}

// TestResumingExplored: with two members, the survivor has every acknowledged write. So resuming
// without the other's disk must break nothing, in any order of events.
func TestResumingExplored(t *testing.T) {
	for protocol, world := range map[string]string{
		"zab":   "operations=1 breaks=0 idle=3 refine=off",
		"paxos": "clients=1 proposers=leader alpha=1 electionTimeout=1 idle=8 hints=prompt",
		"raft":  "prevote=on timers=2",
	} {
		distinct := map[string]uint64{}
		for _, resume := range []string{"on", "off"} {
			model := limitedWorld(t, protocol, protocols.ParseSettings(world+" nodes=2 start=leader crashes=1 losses=1 resume="+resume))
			r, err := explore.Run(t.Context(), model, explore.Options{Workers: 1, Stop: true})
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range r.Findings {
				if f.Verdict == verdict.Violated {
					t.Errorf("%s, resume=%s: %s is violated", protocol, resume, f.Property.Name)
				}
			}
			distinct[resume] = r.Distinct
		}
		if distinct["on"] <= distinct["off"] {
			t.Errorf("%s never resumes in this world: %v states", protocol, distinct)
		}
	}
}
