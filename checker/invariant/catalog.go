package invariant

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/hint"
)

// Description tells people what an invariant demands.
type Description struct {
	Name      string
	Statement string
	Source    string
}

// entry is an invariant in the catalogue.
type entry struct {
	name string
	// about selects the events it receives; needs is the evidence without which it is unknown.
	about            about
	needs            needs
	make             func() invariant
	sentence, source string
}

type (
	about []topic
	needs []Evidence
)

// topic is a kind of event in a run that some invariants receive.
type topic int

// The topics.
const (
	// deliveries: what is broadcast, and what nodes deliver.
	deliveries topic = iota
	// places: the nodes' positions in the sequences they deliver. If a node has lost its
	// position, such an invariant is unknown.
	places
	// replays: the results of executing the sequences.
	replays
	leaders
	ballots
	// transactions over several participants.
	transactions
	// coordination: locks and jobs.
	coordination
	// owned: the notes that the protocol's own invariants receive.
	owned
	// messages that are sent.
	messages
	// steps: the end of a node's step that had notes or replies.
	steps
	topics
)

// The sources of several invariants.
const (
	zabPaper  = "Junqueira, Reed, Serafini: Zab: High-performance broadcast for primary-backup systems, DSN 2011"
	bernstein = "Bernstein, Hadzilacos, Goodman: Concurrency Control and Recovery in Database Systems, 1987, section 7.3"
	partTime  = "Lamport: The Part-Time Parliament, TOCS 1998"
	simple    = "Lamport: Paxos Made Simple, 2001"
	sessions  = "Ongaro: Consensus: Bridging Theory and Practice, 2014, section 6.3"
)

// catalog lists all invariants.
var catalog = []entry{
	{
		"zab-integrity",
		about{deliveries},
		nil, func() invariant { return &integrity{} },
		"Whatever a node delivers, some primary broadcast earlier.",
		zabPaper + ", section III-A (integrity)",
	},
	{
		"zab-total-order",
		about{deliveries, places},
		nil, func() invariant { return &totalOrder{} },
		"If one node delivers a before b, every node that delivers b has delivered a first; no node delivers a transaction twice.",
		zabPaper + ", section III-A (total order)",
	},
	{
		"zab-agreement",
		about{deliveries, places},
		nil, func() invariant { return &zabAgreement{} },
		"If one node delivers a and another b, then the first also delivers b, or the second a.",
		zabPaper + ", section III-A (agreement)",
	},
	{
		"prefix",
		about{deliveries, places},
		nil, func() invariant { return &prefix{} },
		"Of the sequences delivered by any two nodes, one is a prefix of the other.",
		"follows from total order and agreement; Huang, Ouyang: TLA+ specification of Zab, PrefixConsistency",
	},
	{
		"local-primary-order",
		about{deliveries, places},
		nil, func() invariant { return &localOrder{} },
		"If a primary broadcasts a before b, every node that delivers b has delivered a first.",
		zabPaper + ", section III-A (local primary order)",
	},
	{
		"global-primary-order",
		about{deliveries, places},
		nil, func() invariant { return &globalOrder{} },
		"A node that delivers transactions of two epochs delivers that of the earlier epoch first.",
		zabPaper + ", section III-A (global primary order)",
	},
	{
		"primary-integrity",
		about{deliveries, places},
		nil, func() invariant { return &primaryIntegrity{} },
		"Before a primary broadcasts in its epoch, it has delivered everything that any node ever delivers from earlier epochs.",
		zabPaper + ", section III-A (primary integrity)",
	},
	{
		"one-leader-an-epoch",
		about{leaders},
		nil, func() invariant { return &reignRule{leaders: map[uint64]reported{}} },
		"No two nodes lead the same epoch.",
		zabPaper + ", section IV (epochs)",
	},
	{
		"epoch-established-once",
		about{leaders},
		nil, func() invariant { return &reignRule{leaders: map[uint64]reported{}, once: true} },
		"No epoch is established twice, not even by the same node.",
		zabPaper + ", section IV (a prospective leader takes an epoch above all that a quorum has seen)",
	},
	{
		"durability",
		about{deliveries, places, leaders, ballots, steps},
		needs{Clients},
		func() invariant { return newDurability() },
		"Every acknowledged write has been delivered by every leader that is established later.",
		"Hunt, Konar, Junqueira, Reed: ZooKeeper: Wait-free coordination for Internet-scale systems, USENIX ATC 2010, section 2.3",
	},
	{
		"force-order",
		about{messages},
		needs{Disks},
		func() invariant { return &forceOrder{} },
		"A message that relies on something being on its sender's disk is sent only once it is there.",
		"Gray, Reuter: Transaction Processing, 1992 (write-ahead logging); Lamport: Paxos Made Simple, 2001, section 3",
	},
	{
		"ac1",
		about{transactions},
		nil, func() invariant { return &sameFate{} },
		"No two nodes decide differently on a transaction, including nodes that have crashed since.",
		bernstein + " (AC1)",
	},
	{
		"ac2",
		about{transactions},
		nil, func() invariant { return &oneFate{} },
		"No node changes its decision on a transaction.",
		bernstein + " (AC2)",
	},
	{
		"ac3",
		about{transactions},
		nil, func() invariant { return &unanimous{} },
		"A transaction is committed only if every participant has voted YES or read-only.",
		bernstein + " (AC3)",
	},
	{
		"ac4",
		about{transactions},
		needs{Faults},
		func() invariant { return &nontrivial{} },
		"If every participant has voted YES, and there was no fault and no timeout, the transaction is not aborted.",
		bernstein + " (AC4)",
	},
	{
		"ac5",
		about{transactions},
		needs{Faults, Time},
		func() invariant { return &resolved{} },
		"Once all faults have been repaired for long enough, every participant that voted YES has decided, and one that has not voted no longer holds locks.",
		bernstein + " (AC5); unconditionally it is impossible: Skeen: Nonblocking commit protocols, SIGMOD 1981",
	},
	{
		"in-doubt-locks",
		about{transactions},
		nil, func() invariant { return &doubtfulLocks{} },
		"From its YES vote until it decides, a participant holds the transaction's locks whenever it is up.",
		"Gray, Reuter: Transaction Processing, 1992, section 11.4 (two-phase commit and locks at restart); X/Open XA, 1991",
	},
	{
		"conservation",
		about{transactions},
		needs{Clients},
		func() invariant { return &conservation{} },
		"As long as clients only read and move amounts, the sum of all balances stays the same, counting what is committed but not yet applied.",
		"Gray: Notes on Data Base Operating Systems, 1978 (debit and credit)",
	},
	{
		"agreement",
		about{ballots},
		nil, func() invariant { return &singleChoice{} },
		"Over all ballots, at most one value per slot is ever accepted by a quorum in the same ballot.",
		simple + ", section 2.1 (only a single value is chosen)",
	},
	{
		"validity",
		about{ballots},
		needs{Clients},
		func() invariant { return &validity{} },
		"A value chosen in a slot was proposed there, and if it is a request, a client sent it.",
		simple + ", section 2.1 (only a value that has been proposed may be chosen)",
	},
	{
		"one-value-a-ballot",
		about{ballots},
		nil, func() invariant { return &oneValue{} },
		"No two values are proposed or accepted in the same slot and ballot.",
		partTime + ", section 2.2 (B1: each ballot has a unique number)",
	},
	{
		"p2c",
		about{ballots},
		nil, func() invariant { return &p2c{} },
		"For a value proposed in a ballot, some quorum that promised the ballot had accepted nothing in lower ballots, or it is the value that they had accepted in the highest.",
		simple + ", section 2.2 (P2c)",
	},
	{
		"promise",
		about{ballots},
		nil, func() invariant { return &keptPromise{} },
		"The ballot that an acceptor has promised on disk never decreases, and it accepts nothing in a lower one.",
		simple + ", sections 2.2 (P1a) and 2.5 (stable storage)",
	},
	{
		"configuration",
		about{ballots},
		nil, func() invariant { return &slotConfiguration{} },
		"A slot is decided by a quorum of the configuration that was chosen at least alpha slots earlier.",
		"Lamport, Malkhi, Zhou: Reconfiguring a State Machine, SIGACT News 2010",
	},
	{
		"lease",
		about{ballots},
		needs{Time},
		func() invariant { return &disjointLeases{} },
		"The intervals of real time in which nodes may serve under a lease are disjoint.",
		"Gray, Cheriton: Leases: An Efficient Fault-Tolerant Mechanism for Distributed File Cache Consistency, SOSP 1989",
	},
	{
		"snapshot",
		about{deliveries, places, replays, steps},
		nil, func() invariant { return &snapshotRule{} },
		"A node that takes over a state has what replaying the sequence up to that point would give, including the answers to clients.",
		sessions + " and chapter 5 (log compaction)",
	},
	{
		"exactly-once",
		about{deliveries, places, replays, steps},
		nil, func() invariant { return &exactlyOnce{} },
		"A client's request changes the state only once, however often it is delivered, and every repetition gets the first result.",
		sessions + " (linearizable semantics)",
	},
	{
		"lock",
		about{coordination},
		nil, func() invariant { return &exclusion{holders: map[string]lockHolder{}} },
		"The intervals of real time in which clients hold a lock are disjoint.",
		"Burrows: The Chubby lock service for loosely-coupled distributed systems, OSDI 2006",
	},
	{
		"fencing",
		about{coordination},
		nil, func() invariant { return &fencing{highest: map[string]admission{}, granted: map[grant]lockHolder{}} },
		"No two holders of a lock have the same fencing token, and a resource never accepts a token lower than one it has accepted.",
		"Burrows: Chubby, OSDI 2006, section 2.4 (sequencers); Kleppmann: How to do distributed locking, 2016",
	},
	{
		"job",
		about{coordination, transactions},
		needs{Faults},
		func() invariant { return &jobs{known: map[occasion]int{}} },
		"Once all faults have been repaired for long enough, each scheduled run of a job has taken effect exactly once.",
		"Birrell, Nelson: Implementing remote procedure calls, TOCS 1984 (at most once, and what it takes for exactly once)",
	},
}

// All describes all invariants, each once: those that several protocols may promise, and
// those specific to the given ones.
func All(some ...protocols.Protocol) []Description {
	var all []Description
	for _, e := range catalog {
		all = append(all, Description{e.name, e.sentence, e.source})
	}
	for _, p := range some {
		for _, i := range p.Lab.Invariants {
			own := Description{i.Name, i.Statement, i.Source}
			if i.NewWatcher != nil && !slices.Contains(all, own) {
				all = append(all, own)
			}
		}
	}
	return all
}

func lookup(i protocols.Invariant) (entry, error) {
	if i.NewWatcher != nil {
		return ownEntry(i), nil
	}
	var names []string
	for _, e := range catalog {
		if e.name == i.Name {
			return e, nil
		}
		names = append(names, e.name)
	}
	return entry{}, fmt.Errorf("no invariant %q; %s", i.Name, hint.For(i.Name, names))
}
