package primarybackup

import (
	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// mutantList lists the deliberately buggy variants of primary-backup (see package mutant).
type mutantList struct{}

// Mutants returns the known bugs that can be planted in primary-backup to test that the checkers
// find them.
func (mutantList) Mutants() []protocols.Mutant { return mutants }

// mutants are the known primary-backup bugs that the checkers must detect.
var mutants = []protocols.Mutant{
	{
		Name: "primarybackup-end-believed", Property: "linearizable",
		Bug:      "a restarted node assumes that the end of its log is committed, although perhaps no other node has it",
		Source:   "MySQL and MariaDB with semi-synchronous replication, MDEV-21117",
		Scenario: "primarybackup-restarts", Seeds: 100,
		Check: protocols.MutantCheck{Violates: "linearizable", Steps: 10, Bounds: protocols.ParseSettings("crashes=2")},
		Rule:  mutant.After(commitWholeLog),
	},
	{
		Name: "primarybackup-empty-disk-leads", Property: "linearizable",
		Bug:      "a primary whose lost disk was replaced by an empty one leads again, with no data",
		Source:   "Redis documentation, replication: Safety of replication when master has persistence turned off",
		Scenario: "primarybackup-lost-disk", Seeds: 100,
		Check: protocols.MutantCheck{DefaultModel: "lost-disks"},
		Rule:  mutant.IgnoreDiskLoss,
	},
	{
		Name: "primarybackup-old-answer-counts", Property: "linearizable",
		Bug:      "a primary counts an acknowledgement from an earlier term, for entries that the backup has since discarded",
		Source:   "Liskov and Cowling: Viewstamped Replication Revisited, 2012, section 4.1, where only messages of the present view are processed",
		Scenario: "primarybackup-late-answers", Seeds: 10,
		Check: protocols.MutantCheck{SkipReason: "two takeovers and a message that is delayed past both take too many steps"},
		Rule: mutant.Before(func(n *Node, event protocols.Event) protocols.Event {
			return mutant.ForgeReceived(event, func(ack *Ack) { ack.Term = max(ack.Term, n.Term) })
		}),
	},
}

// commitWholeLog is a planted bug in which a restarted node treats its whole log as committed,
// although the backups may lack the last entries.
func commitWholeLog(n *Node, event protocols.Event, _ *protocols.Effects) {
	if _, recovered := event.(protocols.Recovered); recovered && len(n.Log) > 0 {
		n.Commit = n.Log[len(n.Log)-1].Index
	}
}
