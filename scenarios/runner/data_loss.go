package runner

import (
	"slices"

	"quorumlab/checker/expect"
	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
)

// FitDataLoss keeps a run with random faults from expecting more than the protocol guarantees when
// disks lose data. It changes run.Timeline in place. An expectation from the command line stays.
//
// A swarm has at most one node that loses data regardless of the others. If a write has several copies,
// that loss is made conditional too, so that one copy remains. If it has only one, the faults stay,
// because the nodes must still recover and converge, and linearizability is waived.
func (r *Runner) FitDataLoss(run *spec.Run, protocol protocols.Protocol, guarantees protocols.Guarantees) {
	var waived []string
	for i, entry := range run.Timeline {
		fault, _ := entry.Action.(spec.DiskFault)
		if !fault.ReplacesDisk() && !fault.CorruptsData() {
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
			waived = append(waived, r.NoteRulesOf(protocol)...)
		} else if guarantees.CopiesMin > 1 {
			fault.IfRecoverable = true
			run.Timeline[i].Action = fault
		}
	}
	if waived == nil {
		return
	}
	waive(run, func(item expectationItem) i18n.Message {
		if slices.Contains(waived, item.key) && !item.required {
			return i18n.New("run.unchecked.data-loss")
		}
		return i18n.Message{}
	})
	if run.Expect.Properties == nil {
		run.Expect.Properties = map[string]string{}
	}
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

// NoteRulesOf returns the names of the rules that a protocol may have got for its notes. A run that waives linearizability waives them too.
func (r *Runner) NoteRulesOf(protocol protocols.Protocol) []string {
	if r.ReliesOnStepRules(protocol) {
		return nil
	}
	return slices.DeleteFunc(invariant.NoteRuleNames(), func(name string) bool { return !protocol.HasInvariant(name) })
}
