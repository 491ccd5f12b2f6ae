package invariant

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/hint"
)

// Description explains an invariant to people.
type Description struct {
	// Name is the name by which scenarios refer to the invariant, such as "prefix".
	Name string
	// Statement says in one English sentence what the invariant requires.
	Statement string
	// Source cites the paper or book that defines the invariant.
	Source string
	// Forbids lists the anomalies that define an isolation level, with commas. It is "" for any other property.
	Forbids string
}

// Describe returns d.Statement as a message that can be shown in other languages. The translation
// is looked up by d.Name; an invariant without one is shown in English.
func (d Description) Describe() i18n.Message {
	if d.Forbids != "" {
		return i18n.New("check.isolation-level", "Anomalies", d.Forbids)
	}
	return i18n.Lookup("statement."+d.Name, d.Statement)
}

// definition describes an invariant, and says how to check it.
type definition struct {
	// name is the name by which scenarios refer to the invariant.
	name string
	// topics selects the groups of events, such as deliveries or Paxos votes, that are passed to
	// the code that checks the invariant.
	topics []topic
	// evidence lists the kinds of information that the check needs, such as disk contents or real
	// time. If a run cannot provide one of them, the verdict is Unknown.
	evidence []Evidence
	// newMonitor creates the object that checks the invariant during one run.
	newMonitor func() monitor
	// statement says in one sentence what the invariant requires, and source cites the publication
	// that defines it.
	statement, source string
}

// topic is a group of related events in a run, such as deliveries or Paxos votes. The check of an
// invariant subscribes to the topics that it needs, and is called only for those events.
type topic int

// The groups of events that the check of an invariant can subscribe to.
const (
	// topicDeliveries covers the transactions that nodes broadcast and deliver.
	topicDeliveries topic = iota
	// topicPositions is for invariants that depend on the exact sequence of transactions that each
	// node has delivered. Their verdict is Unknown if a node restores a snapshot whose transactions
	// cannot be identified.
	topicPositions
	// topicReplay is subscribed to by invariants that need the expected results of the delivered
	// commands. The checker then executes those commands on a reference state machine.
	topicReplay
	// topicLeaders covers the events in which a node reports that it leads an epoch.
	topicLeaders
	// topicBallots covers Paxos proposals, promises and votes, membership changes and leases.
	topicBallots
	// topicTransactions covers the votes and decisions of atomic commitment.
	topicTransactions
	// topicCoordination covers locks, fencing tokens and scheduled jobs.
	topicCoordination
	// topicCustom subscribes an invariant to all events that nodes report. It is for the invariants
	// that a protocol defines itself, and those in log_rules.go.
	topicCustom
	// topicRequests subscribes an invariant to the commands that clients send.
	topicRequests
	// topicMessages subscribes an invariant to the messages that nodes send.
	topicMessages
	// topicSteps subscribes an invariant to a callback after a node has handled an event. The
	// callback is skipped unless the node replied to a client or reported something, such as a
	// delivery.
	topicSteps
	// topicStepRules is for the rules of package steprule, which see every step of a node.
	topicStepRules
	// topicStates is for predicates, which see the state of all nodes after every step.
	topicStates
	// topicCount is the number of groups of events that invariants can subscribe to.
	topicCount
)

// The publications that several invariants cite as their source.
const (
	zabPaper           = "Junqueira, Reed, Serafini: Zab: High-performance broadcast for primary-backup systems, DSN 2011"
	bernsteinBook      = "Bernstein, Hadzilacos, Goodman: Concurrency Control and Recovery in Database Systems, 1987, section 7.3"
	partTimeParliament = "Lamport: The Part-Time Parliament, TOCS 1998"
	paxosMadeSimple    = "Lamport: Paxos Made Simple, 2001"
	raftThesis         = "Ongaro: Consensus: Bridging Theory and Practice, 2014"
	ongaroSessions     = raftThesis + ", section 6.3"
)

// catalog lists the standard invariants, which any protocol can select by name.
var catalog = []definition{
	{
		"zab-integrity",
		[]topic{topicDeliveries},
		nil, func() monitor { return &integrityMonitor{} },
		"A node delivers a transaction only if some primary has broadcast it.",
		zabPaper + ", section III-A (integrity)",
	},
	{
		"zab-total-order",
		[]topic{topicDeliveries, topicPositions},
		nil, func() monitor { return &totalOrderMonitor{} },
		"If one node delivers a before b, every node that delivers b has delivered a first; no node delivers a transaction twice.",
		zabPaper + ", section III-A (total order)",
	},
	{
		"zab-agreement",
		[]topic{topicDeliveries, topicPositions},
		nil, func() monitor { return &zabAgreementMonitor{} },
		"If one node delivers a and another b, then the first also delivers b, or the second a.",
		zabPaper + ", section III-A (agreement)",
	},
	{
		"prefix",
		[]topic{topicDeliveries, topicPositions},
		nil, func() monitor { return &prefixMonitor{} },
		"Of the sequences delivered by any two nodes, one is a prefix of the other.",
		"follows from total order and agreement; Huang, Ouyang: TLA+ specification of Zab, PrefixConsistency",
	},
	{
		"local-primary-order",
		[]topic{topicDeliveries, topicPositions},
		nil, func() monitor { return &localOrderMonitor{} },
		"If a primary broadcasts a before b, every node that delivers b has delivered a first.",
		zabPaper + ", section III-A (local primary order)",
	},
	{
		"global-primary-order",
		[]topic{topicDeliveries, topicPositions},
		nil, func() monitor { return &globalOrderMonitor{} },
		"A node that delivers transactions of two epochs delivers that of the earlier epoch first.",
		zabPaper + ", section III-A (global primary order)",
	},
	{
		"primary-integrity",
		[]topic{topicDeliveries, topicPositions},
		nil, func() monitor { return &primaryIntegrityMonitor{} },
		"Before a primary broadcasts in its epoch, it has delivered everything that any node ever delivers from earlier epochs.",
		zabPaper + ", section III-A (primary integrity)",
	},
	{
		"one-leader-an-epoch",
		[]topic{topicLeaders},
		nil, func() monitor { return &epochLeaderMonitor{leaders: map[uint64]leaderRecord{}} },
		"No two nodes lead the same epoch.",
		zabPaper + ", section IV (epochs)",
	},
	{
		"epoch-established-once",
		[]topic{topicLeaders},
		nil, func() monitor { return &epochLeaderMonitor{leaders: map[uint64]leaderRecord{}, establishOnce: true} },
		"No epoch is established twice, even by the same node.",
		zabPaper + ", section IV (a prospective leader takes an epoch above all that a quorum has seen)",
	},
	{
		"total-order",
		[]topic{topicCustom},
		nil, newSameRequestMonitor,
		"All nodes apply the same request in each slot of the log.",
		"Schneider: Implementing fault-tolerant services using the state machine approach, 1990",
	},
	{
		"one-vote-a-term",
		[]topic{topicCustom},
		nil, newOneVoteMonitor,
		"A node votes for at most one candidate in a term, even across restarts.",
		raftThesis + ", section 3.4",
	},
	{
		"elected-by-quorum",
		[]topic{topicCustom, topicRequests},
		nil, newElectedMonitor,
		"Until a change of members is requested, the nodes that have not promised a new leader its term are no quorum.",
		paxosMadeSimple + ", section 2.2",
	},
	{
		"committed-by-quorum",
		[]topic{topicCustom, topicRequests},
		nil, newCommittedMonitor,
		"Until a change of members is requested, the nodes that have not accepted an applied request are no quorum.",
		paxosMadeSimple + ", section 2.3",
	},
	{
		"leader-keeps-committed",
		[]topic{topicCustom},
		nil, newKeptEntryMonitor,
		"The leader of a later term proposes nothing else for a slot that some node has applied.",
		raftThesis + ", figure 3.2 (leader completeness)",
	},
	{
		"durability",
		[]topic{topicDeliveries, topicPositions, topicLeaders, topicBallots, topicSteps},
		[]Evidence{Clients},
		func() monitor { return newDurabilityMonitor() },
		"Every acknowledged write has been delivered by every leader that is established later.",
		"Hunt, Konar, Junqueira, Reed: ZooKeeper: Wait-free coordination for Internet-scale systems, USENIX ATC 2010, section 2.3",
	},
	{
		"force-order",
		[]topic{topicMessages},
		[]Evidence{Disks},
		func() monitor { return &forceOrderMonitor{} },
		"A node sends a message that depends on a disk write only after the fsync of that write has completed.",
		"Gray, Reuter: Transaction Processing, 1992 (write-ahead logging); Lamport: Paxos Made Simple, 2001, section 3",
	},
	{
		"ac1",
		[]topic{topicTransactions},
		nil, func() monitor { return &ac1Monitor{} },
		"No two nodes decide differently on a transaction, including nodes that have crashed since.",
		bernsteinBook + " (AC1)",
	},
	{
		"ac2",
		[]topic{topicTransactions},
		nil, func() monitor { return &ac2Monitor{} },
		"No node changes its decision on a transaction.",
		bernsteinBook + " (AC2)",
	},
	{
		"ac3",
		[]topic{topicTransactions},
		nil, func() monitor { return &ac3Monitor{} },
		"A transaction is committed only if every participant has voted YES or read-only.",
		bernsteinBook + " (AC3)",
	},
	{
		"ac4",
		[]topic{topicTransactions},
		[]Evidence{Faults},
		func() monitor { return &ac4Monitor{} },
		"If every participant has voted YES, and there was no fault and no timeout, the transaction is not aborted.",
		bernsteinBook + " (AC4)",
	},
	{
		"ac5",
		[]topic{topicTransactions},
		[]Evidence{Faults, Time},
		func() monitor { return &ac5Monitor{} },
		"Once all faults have been over for long enough, every participant that voted YES has decided, and every participant that has not voted has released its locks.",
		bernsteinBook + " (AC5); unconditionally it is impossible: Skeen: Nonblocking commit protocols, SIGMOD 1981",
	},
	{
		"in-doubt-locks",
		[]topic{topicTransactions},
		nil, func() monitor { return &inDoubtLocksMonitor{} },
		"From its YES vote until it decides, a participant holds the transaction's locks whenever it is up.",
		"Gray, Reuter: Transaction Processing, 1992, section 11.4 (two-phase commit and locks at restart); X/Open XA, 1991",
	},
	{
		"conservation",
		[]topic{topicTransactions, topicRequests},
		[]Evidence{Clients},
		func() monitor { return &conservationMonitor{} },
		"As long as clients only read and transfer money, the sum of all balances stays the same, including transfers that are committed but not yet applied.",
		"Gray: Notes on Data Base Operating Systems, 1978 (debit and credit)",
	},
	{
		"agreement",
		[]topic{topicBallots},
		nil, func() monitor { return &agreementMonitor{} },
		"At most one value is chosen in each slot, that is, accepted by a quorum in the same ballot.",
		paxosMadeSimple + ", section 2.1 (only a single value is chosen)",
	},
	{
		"validity",
		[]topic{topicBallots},
		[]Evidence{Clients},
		func() monitor { return &validityMonitor{} },
		"A chosen value was proposed for its slot, and if the value is a request, a client sent it.",
		paxosMadeSimple + ", section 2.1 (only a value that has been proposed may be chosen)",
	},
	{
		"one-value-a-ballot",
		[]topic{topicBallots},
		nil, func() monitor { return &oneValueMonitor{} },
		"No two values are proposed or accepted in the same slot and ballot.",
		partTimeParliament + ", section 2.2 (B1: each ballot has a unique number)",
	},
	{
		"p2c",
		[]topic{topicBallots},
		nil, func() monitor { return &p2cMonitor{} },
		"A value is proposed in a ballot only if a quorum has promised that ballot, and either that quorum has accepted nothing in lower ballots, or the value is the one it accepted in the highest of them.",
		paxosMadeSimple + ", section 2.2 (P2c)",
	},
	{
		"promise",
		[]topic{topicBallots},
		nil, func() monitor { return &promiseMonitor{} },
		"The ballot that an acceptor has promised never decreases, even across restarts, and the acceptor accepts nothing in a lower ballot.",
		paxosMadeSimple + ", sections 2.2 (P1a) and 2.5 (stable storage)",
	},
	{
		"configuration",
		[]topic{topicBallots},
		nil, func() monitor { return &configurationMonitor{} },
		"A slot is decided by a quorum of the configuration that was chosen at least alpha slots earlier.",
		"Lamport, Malkhi, Zhou: Reconfiguring a State Machine, SIGACT News 2010",
	},
	{
		"lease",
		[]topic{topicBallots},
		[]Evidence{Time},
		func() monitor { return &leaseMonitor{} },
		"No two nodes hold a lease at the same real time.",
		"Gray, Cheriton: Leases: An Efficient Fault-Tolerant Mechanism for Distributed File Cache Consistency, SOSP 1989",
	},
	{
		"snapshot",
		[]topic{topicDeliveries, topicPositions, topicReplay, topicSteps},
		nil, func() monitor { return &snapshotMonitor{} },
		"A node that restores a snapshot has the same state and cached replies as if it had applied every transaction up to that point.",
		ongaroSessions + " and chapter 5 (log compaction)",
	},
	{
		"exactly-once",
		[]topic{topicDeliveries, topicPositions, topicReplay, topicSteps},
		nil, func() monitor { return &exactlyOnceMonitor{} },
		"A client's request changes the state only once, however often it is delivered, and every retry gets the first result.",
		ongaroSessions + " (linearizable semantics)",
	},
	{
		"lock",
		[]topic{topicCoordination},
		nil, func() monitor { return &lockMonitor{holders: map[string]lockHolder{}} },
		"No two clients hold the same lock at the same real time.",
		"Burrows: The Chubby lock service for loosely-coupled distributed systems, OSDI 2006",
	},
	{
		"fencing",
		[]topic{topicCoordination},
		nil, func() monitor {
			return &fencingMonitor{highest: map[string]acceptedToken{}, holders: map[lockToken]lockHolder{}}
		},
		"No two holders of a lock have the same fencing token, and a resource never accepts a token lower than one it has accepted.",
		"Burrows: Chubby, OSDI 2006, section 2.4 (sequencers); Kleppmann: How to do distributed locking, 2016",
	},
	{
		"job",
		[]topic{topicCoordination, topicTransactions},
		[]Evidence{Faults},
		func() monitor { return &jobMonitor{runIndex: map[jobRunID]int{}} },
		"Once all faults have been over for long enough, each scheduled run of a job has taken effect exactly once.",
		"Birrell, Nelson: Implementing remote procedure calls, TOCS 1984 (at most once, and what it takes for exactly once)",
	},
}

// All returns the descriptions of the standard invariants, followed by those of the invariants that
// the given protocols define themselves, without duplicates.
func All(extra ...protocols.Protocol) []Description {
	var all []Description
	for _, e := range catalog {
		all = append(all, Description{Name: e.name, Statement: e.statement, Source: e.source})
	}
	for _, p := range extra {
		for _, i := range p.Lab.Invariants {
			own := Description{Name: i.Name, Statement: i.Statement, Source: i.Source}
			if (i.Always != nil || i.NewWatcher != nil || i.IsStepRule) && !slices.Contains(all, own) {
				all = append(all, own)
			}
		}
	}
	return all
}

// lookup returns the definition of an invariant that a protocol declares. It uses the protocol's
// own checking code if there is any, and otherwise the standard invariant of that name. The error
// for an unknown name suggests a similar one.
func lookup(i protocols.Invariant) (definition, error) {
	if i.Always != nil {
		return predicateDefinition(i), nil
	}
	if i.NewWatcher != nil {
		return customDefinition(i), nil
	}
	if i.IsStepRule {
		return stepRuleDefinition(i)
	}
	if at := slices.IndexFunc(catalog, func(e definition) bool { return e.name == i.Name }); at >= 0 {
		return catalog[at], nil
	}
	var names []string
	for _, e := range catalog {
		names = append(names, e.name)
	}
	return definition{}, fmt.Errorf("no invariant %q; %s", i.Name, hint.For(i.Name, names))
}
