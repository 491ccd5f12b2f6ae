package plan

import (
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/expect"
	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/internal/swarm"
	"quorumlab/scenarios/spec"
)

// withExpectations returns a run that expects no more than the protocol guarantees with its drawn parameters and faults.
// An expectation from the command line stays.
func (s *stages) withExpectations(run spec.Run) spec.Run {
	waiveUnderDrawnParameters(&run, s.protocol, s.Run.Parameters)
	s.waiveUnderDataLoss(&run)
	return run
}

// waiveUnderDrawnFaults removes the expectations that depend on a run's scripted faults, before
// random faults replace them. It keeps liveness, the properties that must hold, Maelstrom's
// measurements, and expectations from the command line.
func waiveUnderDrawnFaults(run *spec.Run) {
	hadFaults := run.HasFaults()
	run.Waive(func(item spec.ExpectationItem) i18n.Message {
		isGeneral := item.Key == property.Liveness && item.Verdict == "" || item.Key == property.Stats || item.Verdict == expect.Holds
		isMinimumWork := run.Episodic && !hadFaults && item.Condition != nil && item.Condition.RequiresProgress()
		if item.IsRequired || isGeneral || isMinimumWork {
			return i18n.Message{}
		}
		return i18n.New("run.unchecked.random-faults")
	})
}

// waiveUnderDrawnParameters stops expecting progress of a run whose randomly drawn parameters give it
// up, as Paxos does without backoff. written holds the parameters that the scenario itself sets.
func waiveUnderDrawnParameters(run *spec.Run, protocol protocols.Protocol, written map[string]string) {
	if maps.Equal(run.Parameters, written) {
		return
	}
	isLive := func(given map[string]string) bool {
		return !slices.Contains(swarm.GuaranteesOf(run, protocol, given).Waived, property.Liveness)
	}
	if isLive(run.Parameters) || !isLive(written) {
		return
	}
	var culprits []string
	for _, name := range slices.Sorted(maps.Keys(run.Parameters)) {
		changed := spec.Overlay(written)
		if changed[name] = run.Parameters[name]; !isLive(changed) {
			culprits = append(culprits, name+"="+changed[name])
		}
	}
	run.Waive(func(item spec.ExpectationItem) i18n.Message {
		if (item.Key == property.Liveness || item.Key == property.BoundedCost) && !item.IsRequired {
			return i18n.New("run.unchecked.random-parameters", "Parameters", strings.Join(culprits, ", "))
		}
		return i18n.Message{}
	})
}

// waiveUnderDataLoss stops expecting what the run's disks may have destroyed. If a write has only one copy, the nodes must
// still recover and converge.
func (s *stages) waiveUnderDataLoss(run *spec.Run) {
	protocol, guarantees := s.protocol, swarm.GuaranteesOf(run, s.protocol, run.Parameters)
	var waived []string
	for _, entry := range run.Timeline {
		fault, _ := entry.Action.(spec.DiskFault)
		if !fault.LosesData() {
			continue
		}
		if fault.Unnoticed {
			waived = append(waived, brokenByUnnoticedRollback(protocol, guarantees)...)
		}
		if fault.Older > 0 && len(guarantees.KeptAfterRollback) > 0 {
			isKept := func(name string) bool { return slices.Contains(guarantees.KeptAfterRollback, name) }
			waived = append(waived, slices.DeleteFunc(safetyProperties(protocol, guarantees), isKept)...)
			waived = append(waived, property.Convergence)
		}
		if guarantees.CopiesMin == 1 {
			waived = append(waived, property.Linearizable)
			waived = append(waived, noteRulesOf(s.lab, protocol)...)
		}
		if s.HaltsAtDataLoss {
			run.Liveness = 0
		}
	}
	if waived == nil {
		return
	}
	run.Waive(func(item spec.ExpectationItem) i18n.Message {
		if slices.Contains(waived, item.Key) && !item.IsRequired {
			return i18n.New("run.unchecked.data-loss")
		}
		return i18n.Message{}
	})
	run.Expect.Properties = spec.Overlay(run.Expect.Properties)
	for _, name := range waived { // These may be expected to hold although the scenario does not name them.
		if run.Expect.Properties[name] == "" {
			run.Expect.Properties[name] = expect.Any
		}
	}
}

// brokenByUnnoticedRollback returns the properties that need not hold once a quorum has forgotten what it has decided.
func brokenByUnnoticedRollback(protocol protocols.Protocol, guarantees protocols.Guarantees) []string {
	names := safetyProperties(protocol, guarantees)
	if !guarantees.DetectsDivergence {
		names = append(names, property.Liveness, property.Convergence, property.BoundedCost)
	}
	return names
}

// safetyProperties returns the consistency models of a protocol, its invariants and those of its applications.
func safetyProperties(protocol protocols.Protocol, guarantees protocols.Guarantees) []string {
	names := append([]string{property.Linearizable, property.StrictestIsolation()}, guarantees.Extra...)
	names = slices.DeleteFunc(names, func(name string) bool { return name == property.BoundedCost })
	for _, i := range protocol.Lab.Invariants {
		names = append(names, i.Name)
	}
	return names
}

// noteRulesOf returns the names of the rules that a protocol may have got for its notes. A run that waives linearizability waives them too.
func noteRulesOf(lab Lab, protocol protocols.Protocol) []string {
	if lab.ReliesOnStepRules(protocol) {
		return nil
	}
	return slices.DeleteFunc(invariant.NoteRuleNames(), func(name string) bool { return !protocol.HasInvariant(name) })
}
