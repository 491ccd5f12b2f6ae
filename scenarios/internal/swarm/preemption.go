package swarm

import (
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// takePreemption removes preemption from the kinds of fault of a run, and reports whether it was among them. It is
// drawn apart from the others, so that allowing it changes none of them.
func takePreemption(run *spec.Run) bool {
	all := run.Swarm.Faults
	run.Swarm.Faults = slices.DeleteFunc(slices.Clone(all), func(kind sim.FaultClass) bool { return kind == sim.FaultPreempt })
	return len(run.Swarm.Faults) < len(all)
}

// drawPreemption makes goroutines pause during the whole period of faults. Pausing everywhere only slows a program down,
// whereas a race needs one goroutine to wait while the others go on. So the more lines a run has pauses at, the
// rarer and the shorter they are.
func (s *swarm) drawPreemption() {
	settings := s.run.Swarm
	s.Random = StreamOf(s.run, s.seed, "preemption")
	if len(settings.Faults) > 0 && s.OneIn(5) {
		return
	}
	profile := []struct {
		share, chance network.Probability
		longest       time.Duration
	}{
		{100 * percent, 2 * percent, 128 * time.Millisecond},
		{100 * percent, 15 * percent, 8 * time.Millisecond},
		{30 * percent, 20 * percent, 64 * time.Millisecond},
		{15 * percent, 50 * percent, 256 * time.Millisecond},
	}[s.Below(4)]
	for id := range protocols.NodeID(s.nodes) {
		s.add(settings.From, spec.Preempt{
			Node: spec.Target{Node: id + 1}, Share: profile.share, Chance: profile.chance, By: profile.longest, For: settings.Until - settings.From,
		})
	}
}
