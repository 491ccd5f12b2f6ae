//go:build !nomutants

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
		Scenario: "bootstrap-first-start", Seeds: 20,
		Check: protocols.MutantCheck{DefaultModel: "lost-disks"},
		Rule:  mutant.Before(ignoreCompletedBootstrap),
	},
	{
		Name: "bootstrap-ignores-lost-writes", Property: "rollback-detected",
		Bug:      "a node compares only its incarnations with its peers' observations, and so misses a copy of its disk from the last incarnation",
		Source:   "Microsoft: USN rollback in Active Directory after the restore of a virtual machine (KB 875495)",
		Scenario: "bootstrap-rollback", Seeds: 20,
		Check: protocols.MutantCheck{DefaultModel: "lost-disks"},
		Rule: mutant.AlterReceived(func(m *Hello) {
			m.Observations = slices.Clone(m.Observations)
			for i := range m.Observations {
				m.Observations[i].Writes = 0
			}
		}),
	},
	{
		Name: "bootstrap-ignores-silent-observers", Property: "bootstrap-once",
		Bug:      "new members form a cluster although they cannot reach their observers, which are the members of the old one",
		Source:   "Elasticsearch: cluster.initial_master_nodes on nodes that are added to an existing cluster",
		Scenario: "bootstrap-second-cluster", Seeds: 20,
		Check: protocols.MutantCheck{DefaultModel: "new-servers"},
		Rule:  mutant.AlterState(presumeObserversEmpty),
	},
	{
		Name: "bootstrap-joins-first-answer", Property: "joins-majority",
		Bug:      "a node without data joins the cluster of the first peer that answers",
		Source:   "etcd, issue 16002: an outdated address leads to a member of another cluster",
		Scenario: "bootstrap-second-cluster", Seeds: 20,
		Check: protocols.MutantCheck{DefaultModel: "second-cluster"},
		Rule:  mutant.Before(believeFirstAnswer),
	},
}

// presumeObserversEmpty injects a bug: an observer that has not answered counts as one without data.
func presumeObserversEmpty(n *Node) {
	for i := range n.configuredPeers() {
		if p := &n.Peers[i]; !n.Label.Complete && p.Hello.Round == 0 && !slices.Contains(n.Members, p.ID) {
			p.Hello.Round = 1
		}
	}
}

// believeFirstAnswer injects a bug: a node without a cluster takes the cluster of one peer for that of all.
func believeFirstAnswer(n *Node, event protocols.Event) protocols.Event {
	if m, ok := mutant.ReceivedMessage[Hello](event); ok && m.Complete && !n.Label.Complete {
		for i := range n.Peers {
			n.Peers[i].Hello = Hello{Round: 1, Complete: true, InitialDisks: m.InitialDisks}
		}
	}
	return event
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
			hello.InitialDisks = n.Label.InitialDisks
			hello.Echo = n.Round
		}
	}
	return mutant.ForgeReceived(event, func(m *Hello) {
		if m.Running {
			m.Complete = false
			m.InitialDisks = n.Label.InitialDisks
			m.Echo = n.Round
		}
	})
}
