package quorumstore

import (
	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// mutantList lists the deliberately buggy variants of the quorum store (see package mutant).
type mutantList struct{}

// Mutants returns the known bugs that can be planted in the quorum store to test that the checkers
// find them.
func (mutantList) Mutants() []protocols.Mutant { return mutants }

// mutants are the known bugs of Dynamo-style stores that the checkers must detect.
var mutants = []protocols.Mutant{
	{
		Name: "quorumstore-no-write-back", Property: "linearizable",
		Bug:      "a read is answered before W replicas have the value returned",
		Source:   "Dynamo-style stores with R+W > N, taken for linearizable; Attiya, Bar-Noy, Dolev (1995) say why they are not",
		Scenario: "quorum-rw", Seeds: 100,
		Check: protocols.MutantCheck{DefaultModel: "concurrent-reads"},
		Rule:  mutant.AlterState(func(n *Node) { n.Settings.WriteBack = false }),
	},
	{
		Name: "quorumstore-wall-clock", Property: "linearizable",
		Bug:      "versions are stamped by the coordinator's clock instead of a counter",
		Source:   "Cassandra's timestamps; Kingsbury: The trouble with timestamps, 2013",
		Scenario: "lww-clock-skew", Seeds: 100,
		Check: protocols.MutantCheck{Violates: "linearizable", Steps: 11, Bounds: protocols.ParseSettings("asks=turns expirations=1")},
		Rule:  mutant.AlterState(stampByClock),
	},
	{
		Name: "quorumstore-hint-counts", Property: "linearizable",
		Bug:      "a hint on a fallback node counts for W although the quorum is strict",
		Source:   "Cassandra's consistency level ANY, where QUORUM is meant; DeCandia et al.: Dynamo, 2007, section 4.6",
		Scenario: "quorum-sloppy", Seeds: 100,
		Check: protocols.MutantCheck{Violates: "linearizable", Steps: 6, Scenario: `
parameters: {n: 2, r: 1, w: 2, read_repair: "off"}
workload: {script: [{at: 9s, client: c1, write: x, value: a}, {at: 9s, client: c2, read: x}]}
timeline: [{at: 1s, crash: n1}]
check: {from: 2s, clients: 2, timers: 1}
`},
		Rule: mutant.AlterReceived(func(stored *StoreReply) { stored.HintFor = 0 }),
	},
	{
		Name: "quorumstore-numbers-reused", Property: "linearizable",
		Bug:      "a restarted node reuses the numbers of its operations, and mistakes late answers to old ones for answers to new ones",
		Source:   "request ids that are unique in a process only; Birrell and Nelson: Implementing Remote Procedure Calls, 1984",
		Scenario: "quorum-restarts", Seeds: 100,
		Check: protocols.MutantCheck{DefaultModel: "crashes"},
		Rule:  mutant.After(reuseNumbers),
	},
	{
		Name: "quorumstore-replaced-disk-answers", Property: "linearizable",
		Bug:      "a replica whose lost disk was replaced by an empty one tells readers that there is no value",
		Source:   "Cassandra nodes replaced with auto_bootstrap off; Gifford: Weighted voting for replicated data, 1979",
		Scenario: "quorum-lost-disk", Seeds: 100,
		Check: protocols.MutantCheck{Violates: "linearizable", Steps: 11, Bounds: protocols.ParseSettings("crashes=1 losses=1")},
		Rule:  mutant.IgnoreDiskLoss,
	},
}

// stampByClock is a planted bug that stamps versions with the wall clock, although logical
// timestamps are configured.
func stampByClock(n *Node) {
	if n.Settings.Conflicts == "logical" {
		n.Settings.Conflicts = "lww"
	}
}

// reuseNumbers is a planted bug. A node numbers the client operations that it coordinates, in order
// to match replicas' replies to them. With the bug the numbers start from the same value at each
// boot, so a reply from before a crash can match a new operation.
func reuseNumbers(n *Node, _ protocols.Event, _ *protocols.Effects) { n.Incarnation = 1 }
