package builtin

import (
	"slices"

	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/invariant"
	"quorumlab/checker/nodetrace"
	"quorumlab/checker/property"
	"quorumlab/checker/refine"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
)

// Invariants returns the definitions of all properties that can be checked. These are the
// invariants of the protocols, the invariants of services built on them (such as locks),
// conformance to Zab's TLA+ specification, and the properties of whole runs, such as
// linearizability.
func Invariants(r *runner.Runner) []invariant.Description {
	return slices.Concat(invariant.All(allOwners(r)...), []invariant.Description{refine.Description()}, property.All())
}

// Reasons says why the simulator, the model checker or a real cluster cannot check a certain
// invariant. A field is the zero Message if the invariant can be checked there.
type Reasons struct {
	// Simulator is the reason for simulated runs.
	Simulator i18n.Message
	// ModelChecker is the reason for model checking.
	ModelChecker i18n.Message
	// RealCluster is the reason for runs on real processes.
	RealCluster i18n.Message
}

// WhyUnchecked says whether the simulator, the model checker and a real cluster can check the named
// invariant, and if not, why.
func WhyUnchecked(r *runner.Runner, name string) Reasons {
	for _, m := range r.Monitors {
		// On a real cluster, liveness reads the clients' requests, and not only traces.
		if m.Property == name && name != property.Liveness && !m.Suffices(nodetrace.MissingEvidence()) {
			return Reasons{ModelChecker: r.WhyNeverSearched(name), RealCluster: i18n.New("invariant.simulator-only")}
		}
	}
	owners := slices.DeleteFunc(allOwners(r), func(p protocols.Protocol) bool { return !p.HasInvariant(name) })
	definition := protocols.Invariant{Name: name}
	for _, p := range owners {
		definition = p.Lab.Invariants[protocols.IndexOfInvariant(p.Lab.Invariants, name)]
	}
	if _, err := invariant.WhyUnknown(definition, invariant.MissingEvidence{}); err != nil {
		return Reasons{ModelChecker: r.WhyNeverSearched(name)} // The property is about whole runs.
	}
	reason := func(missing invariant.MissingEvidence) i18n.Message {
		if len(owners) == 0 {
			return i18n.New("invariant.no-protocol")
		}
		why, _ := invariant.WhyUnknown(definition, missing)
		return why
	}
	reasons := Reasons{reason(invariant.MissingEvidence{}), reason(nodes.MissingEvidence()), reason(nodetrace.MissingEvidence())}
	if invariant.IsCheckedAtEnd(definition) {
		reasons.ModelChecker = i18n.Message{} // The model checker simulates the rest of the scenario for it.
	}
	if len(owners) > 0 && !slices.ContainsFunc(owners, func(p protocols.Protocol) bool { return isCheckedOnCluster(r, p.Name) }) && !slices.Contains(lockClientInvariants, name) {
		reasons.RealCluster = i18n.New("recorded.no-protocol")
	}
	return reasons
}

// lockClientInvariants names the invariants that torture checks on what real ZooKeeper lock clients
// report, and not on the traces of the nodes.
var lockClientInvariants = []string{"lock", "fencing", "ephemeral"}

// allOwners returns every protocol in the given catalog, plus one pseudo-protocol that holds the
// invariants of the simulated client applications, such as locks and job schedulers. Together they
// define all invariants.
func allOwners(r *runner.Runner) []protocols.Protocol {
	return append(slices.Clone(r.Catalog.Protocols), protocols.Protocol{Name: "applications", Lab: protocols.Lab{Invariants: r.Applications.Invariants}})
}

// isCheckedOnCluster reports whether the named protocol's invariants are checked when a scenario
// runs on real processes. The result is false for a protocol that runs only in simulation. It is
// also false for the ZooKeeper service, whose invariants need events that clients report; see
// lockClientInvariants.
func isCheckedOnCluster(r *runner.Runner, protocol string) bool {
	p, err := r.Catalog.Lookup(protocol)
	return err == nil && p.NewMachine == nil && p.LabOnly == ""
}
