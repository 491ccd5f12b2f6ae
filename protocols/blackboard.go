package protocols

import "strconv"

// Blackboard says how a student asks questions about a protocol (`quorumlab ask`): in which notation the state of
// a node is written, how a node gets into such a state, and which rules can be changed.
type Blackboard struct {
	// Notation says what the description of a node consists of.
	Notation Notation
	// TermName is the protocol's word for Sketch.Term: "term", "epoch" or "ballot". It is "" if no node leads.
	TermName string
	// Parameters holds the protocol's parameters that make it behave as in a textbook, such as "prevote=off".
	Parameters string
	// Settings names the parameters that a question may set.
	Settings []string
	// ClusterSize returns the number of nodes that the given settings suggest. If it is nil, that is 3.
	ClusterSize func(settings map[string]string) int
	// Configure adds to a question's settings the defaults that depend on the others, and returns the quorums of a
	// cluster of the given size. The settings have not been validated. It is nil if clients cannot read and write.
	Configure func(settings map[string]string, nodes int) Quorums
	// OneEntryParameters holds those with which a message carries only one entry of the log.
	OneEntryParameters string
	// Timeouts names the timers whose expiry is an event of a run. If it is nil, all timers are.
	Timeouts []string
	// Heartbeat names the timer at which a leader sends its entries again, or is "".
	Heartbeat string
	// PromptTimers names the timers that fire as soon as no message is in flight.
	PromptTimers []string
	// Replies lists the types of message whose loss counts as an event. Others are lost without limit.
	Replies []string
	// Withheld lists the types of message that are always lost, because they decide nothing.
	Withheld []string
	// RestartedRoles lists the roles that a node may have to give up by a restart before it can campaign again.
	RestartedRoles []string
	// NodesMin is the size of the smallest cluster, if that is more than 2.
	NodesMin int
	// MayDisagree is true if one node can commit and another abort although no rule is changed.
	MayDisagree bool
	// Rules lists the changes to the protocol that a question may make.
	Rules []RuleChange
	// Disk returns the disk of a node in the given state. It is nil for the notations whose states are reached
	// by running the nodes: TransactionStates and StoredValues.
	Disk func(Sketch) Disk
	// Resume gives a node that has just started from that disk the rest of the state, such as its leadership. It is
	// nil if a sketch cannot have any. all holds the sketches of the nodes, in the order of their IDs.
	Resume func(node Node, all []Sketch, out *Effects)
}

// Quorums says how many nodes must take part in each operation. A plain "no" to a question rests on these numbers.
type Quorums struct {
	// Replicas is the number of nodes that replicate a key. In a question they are the first nodes.
	Replicas int
	// Read is the least number of replicas that answer a read.
	Read int
	// Write is the least number of replicas that store a write before it is acknowledged.
	Write int
	// Election is the least number of nodes that make a new leader. It is 0 if none is ever made.
	Election int
	// IsSloppy is true if the other nodes count too.
	IsSloppy bool
	// ReadsAskLeader is true if a read needs the leader.
	ReadsAskLeader bool
	// JoinsBeforeReading is true if a node that has started answers no read until it leads or follows a leader.
	JoinsBeforeReading bool
	// RefusesNewerClients is true if a server refuses a client that has seen a later write than it has applied.
	RefusesNewerClients bool
	// OrdersByClock is true if the nodes' clocks decide which of two writes stays.
	OrdersByClock bool
	// KeepsSiblings is true if both of two conflicting writes stay.
	KeepsSiblings bool
	// AsksAboutConflicts is true if the question says how conflicts are resolved, so that its runs need two writes.
	AsksAboutConflicts bool
}

// MajorityQuorums returns the quorums of a consensus protocol, whose nodes may answer reads from their own copy.
func MajorityQuorums(nodes int, readsLocally bool) Quorums {
	majority := nodes/2 + 1
	q := Quorums{Replicas: nodes, Read: majority, Write: majority, Election: majority, ReadsAskLeader: !readsLocally}
	if readsLocally {
		q.Read = 1
	}
	return q
}

// Notation says how the state of a node is written on a blackboard.
type Notation string

// These are the notations.
const (
	// LogOfTerms writes the term of each entry of the log, as in "1 1 4, term 5".
	LogOfTerms Notation = "terms"
	// BallotAndValue writes what an acceptor has promised and accepted, as in "promised 12, accepted 10 X".
	BallotAndValue Notation = "ballots"
	// TransactionStates writes the state of a node in one transaction, as in "voted yes".
	TransactionStates Notation = "transaction"
	// StoredValues shows the values that a node stores. A question can say only that a node leads or is down.
	StoredValues Notation = "values"
)

// Sketch is the state of one node as a blackboard shows it. In a goal, a field that is zero demands nothing.
type Sketch struct {
	// HasLog is true if the log is given, even if it is empty.
	HasLog bool
	// Log holds the entries of the log, or the value that an acceptor has accepted.
	Log []SketchEntry
	// OmitsEarlierTerms is true if the log was given only by its last zxid, so that Log lacks the earlier epochs.
	OmitsEarlierTerms bool
	// Values holds the values that the node stores, in its log or otherwise.
	Values []string
	// Term is the node's term or epoch, or the ballot that it has promised.
	Term uint64
	// Vote is the node for which this one has voted in Term, or 0.
	Vote NodeID
	// Committed is the last index that the node knows to be committed.
	Committed uint64
	// Leads is true if the node is the leader of Term.
	Leads bool
	// HasWonElection is true if the node leads, or has been elected and is not yet established.
	HasWonElection bool
	// AckedBy lists the nodes that have told this leader how much of its log they have.
	AckedBy []NodeID
	// IsDown is true if the node has crashed.
	IsDown bool
	// State is the node's state in a transaction, such as "voted yes".
	State string
}

// SketchEntry is an entry of the log in a Sketch.
type SketchEntry struct {
	// Index is the entry's place in the log, from 1.
	Index uint64
	// Term is the term or epoch in which the entry was created, or the ballot in which it was accepted.
	Term uint64
	// Value is the value of the entry. It matters only in the notation BallotAndValue.
	Value string
}

// DistinctValue returns a value for the entry to write that tells it from the others in a picture: a letter for its
// term, and its index.
func (e SketchEntry) DistinctValue() string {
	return string(rune('a'+(e.Term-1)%26)) + strconv.FormatUint(e.Index, 10)
}

// RuleChange is a rule of a protocol that a question switches off or changes.
type RuleChange struct {
	// Name says in plain English what the nodes do instead, such as "no election restriction".
	Name string
	// Mutant names the planted bug that makes the change, or is "".
	Mutant string
	// Parameters holds the parameters that make the change or let it show, such as "reads=local".
	Parameters string
	// Harm is the goal that the change makes reachable, such as "a committed entry is lost". It is "" if there is none.
	Harm string
	// Start holds the lines of a question that describe the nodes if its author gives none. It is needed if three
	// empty nodes do not show the harm.
	Start string
	// Needs lists the events that a run needs for the change to matter, beyond the usual ones.
	Needs []RunEvent
}

// RunEvent is a kind of event that the runs which answer a question may have.
type RunEvent string

// These are the kinds of event. Their values are the words that questions use.
const (
	// WriteEvents are the requests of clients to write a value.
	WriteEvents RunEvent = "writes"
	// HeartbeatEvents are the expiries of Blackboard.Heartbeat.
	HeartbeatEvents RunEvent = "heartbeats"
	// RestartEvents are the restarts of any node, after a crash if it is up.
	RestartEvents RunEvent = "restarts"
	// LateMessageEvents hold a message back, so that it arrives after later events.
	LateMessageEvents RunEvent = "late messages"
	// HealEvents end the partition of a question.
	HealEvents RunEvent = "healing"
)

// These are the goals that protocols name in RuleChange.Harm.
const (
	// HarmLostEntry is that a leader lacks a committed entry, or that nodes commit different entries at one index.
	HarmLostEntry = "a committed entry is lost"
	// HarmTwoLeaders is that two nodes lead in the same term.
	HarmTwoLeaders = "two nodes lead in one term"
	// HarmStaleRead is that a read misses a write which was acknowledged before it began.
	HarmStaleRead = "a read is stale"
	// HarmTwoValues is that Paxos chooses two values for one slot.
	HarmTwoValues = "two values are chosen"
	// HarmDisagreement is that one node commits a transaction and another aborts it.
	HarmDisagreement = "the nodes disagree"
)
