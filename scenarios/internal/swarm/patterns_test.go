package swarm

import (
	"maps"
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

var withLeader = protocols.Protocol{Lab: protocols.Lab{OtherNotes: []protocols.NoteKind{protocols.Leading}}}

type opaqueSubject struct{ spec.GoProtocol }

func (opaqueSubject) Capabilities(*spec.Run) spec.Capabilities {
	return spec.Capabilities{IsOpaque: true, IsSlow: true, HasFiles: true, NeedsQuietStart: true, NeedsSingleDelivery: true, HasOwnWorkload: true}
}

// consensusRun returns a run of an external program with four nodes, in which the given faults are allowed.
func consensusRun(faults ...sim.FaultClass) spec.Run {
	run := spec.Run{Until: 10 * time.Second}
	run.Subject = opaqueSubject{}
	run.Cluster.Nodes = []spec.Node{{ID: 1, Name: "n1"}, {ID: 2, Name: "n2"}, {ID: 3, Name: "n3"}, {ID: 4, Name: "n4"}}
	run.Swarm = spec.Swarm{
		Faults: faults, From: time.Second, Until: 7 * time.Second, MaxDown: 2,
		Every:  spec.Span{Min: 50 * time.Millisecond, Max: 400 * time.Millisecond},
		Length: spec.Span{Min: 20 * time.Millisecond, Max: 800 * time.Millisecond},
	}
	run.Random = []spec.Generator{{
		Until: 10 * time.Second, Interval: 100 * time.Millisecond, Keys: []string{"1"},
		Mix: []spec.Weight{{Kind: spec.Write, Weight: 1}}, Clients: []protocols.ClientID{1},
	}}
	return run
}

func TestPatternsUseExactlyTheAllowedFaultsAndEndInTime(t *testing.T) {
	all := []sim.FaultClass{
		sim.FaultCrash, sim.FaultPartition, sim.FaultHold, sim.FaultPause, sim.FaultDisk, sim.FaultMembership, sim.FaultHandover,
	}
	for _, allowed := range [][]sim.FaultClass{{sim.FaultCrash}, {sim.FaultPartition, sim.FaultHandover}, all} {
		drawn := map[sim.FaultClass]bool{}
		for seed := range uint64(100) {
			run := consensusRun(allowed...)
			s := &swarm{run: &run, seed: seed, Random: StreamOf(&run, seed, "swarm"), nodes: 4, downUntil: make([]time.Duration, 4)}
			s.drawPatterns(ChoosePatterns(&run, withLeader, seed))
			for _, e := range s.entries {
				drawn[e.Action.Kind()] = true
				if e.At < run.Swarm.From || e.At+e.Within+spec.LengthOf(e.Action) >= run.Swarm.Until {
					t.Errorf("seed %d: %+v is outside the period of faults", seed, e)
				}
			}
			for _, burst := range s.bursts {
				if burst.Until > run.Swarm.Until {
					t.Errorf("seed %d: a burst lasts until %v, after the faults", seed, burst.Until)
				}
			}
		}
		if got, want := slices.Sorted(maps.Keys(drawn)), slices.Sorted(slices.Values(allowed)); !slices.Equal(got, want) {
			t.Errorf("the patterns have the faults %v, want %v", got, want)
		}
	}
}

func TestNewPatternChangesOnlyTheRunsThatGetIt(t *testing.T) {
	without, with := consensusRun(sim.FaultCrash, sim.FaultMembership), consensusRun(sim.FaultCrash, sim.FaultMembership, sim.FaultHold)
	changed := 0
	for seed := range uint64(200) {
		before, after := ChoosePatterns(&without, withLeader, seed), ChoosePatterns(&with, withLeader, seed)
		if slices.Contains(after, "late-messages") || slices.Contains(after, "late-request") {
			changed++
		} else if !slices.Equal(before, after) {
			t.Errorf("seed %d had %v, and has %v", seed, before, after)
		}
	}
	if changed == 0 {
		t.Error("no run gets the new pattern")
	}
}

func TestEachPatternHasFaultsAndObeysTheLimitOnNodesThatAreDown(t *testing.T) {
	for _, p := range patterns {
		if p.isSole { // These have a test of their own.
			continue
		}
		hasEffect := false
		for seed := range uint64(40) {
			run := consensusRun(sim.FaultClasses()...)
			run.Cluster.Tick = 50 * time.Millisecond
			run.Swarm.MaxDown = int(seed % 2 * 2)
			s := &swarm{run: &run, protocol: withLeader, seed: seed, Random: StreamOf(&run, seed, "swarm"), nodes: 4, downUntil: make([]time.Duration, 4)}
			s.drawPatterns([]string{p.name})
			hasEffect = hasEffect || len(s.entries)+len(s.bursts) > 0
			for _, e := range s.entries {
				if kind := e.Action.Kind(); run.Swarm.MaxDown == 0 && (kind == sim.FaultCrash || kind == sim.FaultPause) {
					t.Errorf("%s, seed %d: no node may be down, but there is %+v", p.name, seed, e)
				}
			}
		}
		if !hasEffect {
			t.Errorf("%s never has a fault", p.name)
		}
	}
}

func TestSolePatternsFitAShortPeriodAndItsFaults(t *testing.T) {
	for _, p := range patterns {
		for seed := uint64(0); p.isSole && seed < 50; seed++ {
			run := consensusRun(p.kinds...)
			run.Cluster.Tick = time.Second
			s := &swarm{run: &run, protocol: withLeader, seed: seed, Random: StreamOf(&run, seed, "swarm"), nodes: 4}
			s.drawPatterns([]string{p.name})
			if len(s.entries) == 0 {
				t.Errorf("%s, seed %d: there is no fault", p.name, seed)
			}
			for _, e := range s.entries {
				length := spec.LengthOf(e.Action)
				if e.At < run.Swarm.From || length < 0 || e.At+e.Within+length > run.Swarm.Until {
					t.Errorf("%s, seed %d: %+v is outside the period of faults", p.name, seed, e)
				}
				if _, isRestart := e.Action.(spec.Restart); !isRestart && !slices.Contains(p.kinds, e.Action.Kind()) {
					t.Errorf("%s, seed %d: %+v is not allowed", p.name, seed, e)
				}
			}
		}
	}
}
