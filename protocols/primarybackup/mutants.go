package primarybackup

import (
	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// zoo has the known bugs of this package (see package mutant).
type zoo struct{}

func (zoo) Mutants() []protocols.Mutant { return mutants }

// mutants are errors of primary-backup.
var mutants = []protocols.Mutant{
	{
		Name: "primarybackup-end-believed", Property: "linearizable",
		Bug:      "a restarted node assumes that the end of its log is committed, although perhaps no other node has it",
		Source:   "MySQL and MariaDB with semi-synchronous replication, MDEV-21117",
		Scenario: "primarybackup-restarts", Seeds: 100, Seed: 1,
		Check: protocols.MutantCheck{Violates: "linearizable", Steps: 10, Bounds: protocols.ParseSettings("crashes=2")},
		Rule:  mutant.After(believeEnd),
	},
	{
		Name: "primarybackup-empty-disk-leads", Property: "linearizable",
		Bug:      "a primary whose lost disk was replaced by an empty one leads again, with no data",
		Source:   "Redis documentation, replication: Safety of replication when master has persistence turned off",
		Scenario: "primarybackup-lost-disk", Seeds: 100, Seed: 1,
		Check: protocols.MutantCheck{Violates: "epoch-established-once", Steps: 2},
		Rule:  mutant.IgnoreDiskLoss,
	},
	{
		Name: "primarybackup-old-answer-counts", Property: "linearizable",
		Bug:      "a primary counts an acknowledgement of an earlier term, which the backup has since given up",
		Source:   "Liskov and Cowling: Viewstamped Replication Revisited, 2012, section 4.1, where only messages of the present view are processed",
		Scenario: "primarybackup-late-answers", Seeds: 10, Seed: 1,
		Check: protocols.MutantCheck{SkipReason: "two take-overs and a link that is slower than both are too many steps together"},
		Rule: mutant.Before(func(n *Node, event protocols.Event) protocols.Event {
			return mutant.ForgeReceived(event, func(ack *Ack) { ack.Term = max(ack.Term, n.Term) })
		}),
	},
}

// believeEnd makes a restarting node treat its whole log as committed, though the backups
// may lack the end of it.
func believeEnd(n *Node, event protocols.Event, _ *protocols.Effects) {
	if _, recovered := event.(protocols.Recovered); recovered && len(n.Log) > 0 {
		n.Commit = n.Log[len(n.Log)-1].Index
	}
}
