//go:build !nomutants

package zab

import (
	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/support/grayfailure"
)

// grayFailureMutants are deliberately planted bugs that let a gray failure of one node stop a
// healthy majority.
var grayFailureMutants = []protocols.Mutant{
	{
		Name: "zab-stalled-node-stands", Property: "liveness",
		Bug:      "a node whose disk hangs keeps standing for election, wins, and cannot write its epoch",
		Source:   "an earlier version of this package",
		Scenario: "zab-gray-failures", Seeds: 20,
		Check: protocols.MutantCheck{SkipReason: "exploration has neither hung disks nor links that lose large messages"},
		Rule: mutant.AlterState(func(n *Node) {
			n.DiskHealth = grayfailure.DiskHealth{}
			if n.Storage.Writing { // Otherwise the node would back off after its failures.
				n.Candidacy = grayfailure.Candidacy{}
			}
		}),
	},
	{
		Name: "zab-leader-never-gives-way", Property: "liveness",
		Bug:      "a leader whose large messages are lost stays, or wins every election with its longer log",
		Source:   "Apache ZooKeeper 3.9 behind an MTU black hole",
		Scenario: "zab-gray-failures", Seeds: 20,
		Check: protocols.MutantCheck{SkipReason: "exploration has neither hung disks nor links that lose large messages"},
		Rule: mutant.AlterState(func(n *Node) {
			n.Candidacy = grayfailure.Candidacy{}
			n.Leading.Probe = Probe{}
			n.Leading.Progress = grayfailure.Watchdog{}
		}),
	},
}
