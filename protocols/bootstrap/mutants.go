package bootstrap

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// mutantList is an empty type whose method lists this package's mutants, the bugs that can be
// injected on purpose to test the checkers.
type mutantList struct{}

// Mutants returns the bugs that can be injected into this package on purpose. Random simulation and
// the model checker must find each.
func (mutantList) Mutants() []protocols.Mutant { return mutants }

// mutants lists the bugs that can be injected into this package on purpose, to test the checkers.
var mutants = []protocols.Mutant{
	{
		Name: "bootstrap-empty-disk-starts-new-cluster", Property: "bootstrap-once",
		Bug:      "a node with an empty disk takes its cluster for a new one, although a peer says that it was bootstrapped",
		Source:   "ZOOKEEPER-261; etcd with --initial-cluster-state=new after the loss of a data directory",
		Scenario: "bootstrap-first-start", Seeds: 20, Seed: 1,
		Check: protocols.MutantCheck{Violates: "bootstrap-once", Steps: 18, Bounds: protocols.ParseSettings("clients=0 timers=0")},
		Rule:  mutant.Before(ignoreCompletedBootstrap),
	},
	{
		Name: "bootstrap-ignores-lost-writes", Property: "rollback-detected",
		Bug:      "a node compares only its incarnations with its peers' observations, and so misses a copy of its disk from the last incarnation",
		Source:   "Microsoft: USN rollback in Active Directory after the restore of a virtual machine (KB 875495)",
		Scenario: "bootstrap-rollback", Seeds: 20, Seed: 1,
		Check: protocols.MutantCheck{Violates: "rollback-detected", Steps: 5, Bounds: protocols.ParseSettings("start=leader timers=0")},
		Rule: mutant.AlterReceived(func(m *Hello) {
			m.Observations = slices.Clone(m.Observations)
			for i := range m.Observations {
				m.Observations[i].Writes = 0
			}
		}),
	},
}

// ignoreCompletedBootstrap injects a bug, to test the checkers: when a node with an empty disk
// proposes to start a new cluster, it counts peers that already belong to a running cluster as
// agreeing.
func ignoreCompletedBootstrap(n *Node, event protocols.Event) protocols.Event {
	if n.Label.Complete {
		return event
	}
	for i := range n.Peers {
		if hello := &n.Peers[i].Hello; hello.Running {
			hello.InitialDisks, hello.Echo = n.Label.InitialDisks, n.Round
		}
	}
	return mutant.ForgeReceived(event, func(m *Hello) {
		if m.Running {
			m.Complete, m.InitialDisks, m.Echo = false, n.Label.InitialDisks, n.Round
		}
	})
}
