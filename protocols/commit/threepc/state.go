package threepc

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// Node is a node of three-phase commit. It participates in the transactions that touch its keys,
// and coordinates the requests of its own clients. It implements protocols.Node, and is plain data.
type Node struct {
	// Settings holds the parameters of the protocol.
	Settings Settings
	// Site holds the node's keys, locks and log.
	txnmanager.Site
	// Processes holds the node's state for each transaction in which it participates, until the
	// decision is durable here.
	Processes txnmanager.Table[Process]
	// Leaders holds the node's state for each transaction of which it is the coordinator or a
	// backup coordinator.
	Leaders txnmanager.Table[Leader]
}

// Settings holds the parameters of three-phase commit.
type Settings struct {
	// Termination selects how participants decide a transaction whose coordinator is silent: by
	// Skeen's original rule ("simple"), by commit and abort quorums ("quorum"), or by enhanced
	// three-phase commit ("e3pc").
	Termination string
	// CommitQuorum is the number of participants that must precommit before a commit, or 0 for a
	// majority.
	CommitQuorum int
	// Timing holds the retry interval and the timeout.
	txnmanager.Timing
}

// State is the state of one participant in a transaction.
type State = txnmanager.State

// These are the states of a participant in a transaction. The letters are their names in Skeen's
// papers.
const (
	// Working (q) means that the participant has not voted, and may abort unilaterally.
	Working = txnmanager.Working
	// Waiting (w) means that the participant has voted YES, and does not know the other votes.
	Waiting State = "waiting"
	// Precommitted (p) means that the participant knows that all have voted YES, and is prepared to
	// commit.
	Precommitted State = "precommitted"
	// Preaborted means that the participant is prepared to abort. Only the quorum protocols use
	// this state.
	Preaborted State = "preaborted"
	// Committed (c) means that the participant knows that the transaction commits.
	Committed = txnmanager.Committed
	// Aborted (a) means that the participant knows that the transaction aborts.
	Aborted = txnmanager.Aborted
)

// Ballot numbers the attempts to decide a transaction. The coordinator leads the first ballot.
// Ballot 0 marks a poll that only asks for states and binds no participant.
type Ballot = protocols.Ballot

// firstBallot returns the ballot in which a transaction's original coordinator runs.
func firstBallot(id resource.ID) Ballot { return protocols.NewBallot(1, id.Coordinator()) }

// Process is a node's state as a participant in one transaction.
type Process struct {
	// ParticipantState holds the participant's progress, timeouts and waiting messages. Paxos
	// Commit uses the same type.
	txnmanager.ParticipantState
	// Cohort lists the nodes that must agree on the decision, in increasing order: the coordinator
	// and the participants that write.
	Cohort []protocols.NodeID
	// LastElected is the highest ballot (attempt to decide the transaction) that the participant
	// has agreed to take part in. Keidar and Dolev call it Last_Elected.
	LastElected Ballot
	// LastAttempt is the ballot in which the participant last precommitted or preaborted, or 0
	// (Keidar and Dolev's Last_Attempt).
	LastAttempt Ballot
	// Up lists the nodes, including the coordinator, that this participant did not know to have
	// failed when it last precommitted (Skeen's UP set).
	Up []protocols.NodeID
	// NoWrites is true if the participant is a coordinator that writes none of the transaction's
	// keys.
	NoWrites bool
	// Recovered is true if the node has restarted since it voted.
	Recovered bool
}

// These are the phases of a transaction's coordinator or backup coordinator. Only the original
// coordinator goes through Performing, Executing and Voting.
const (
	// Performing means that the only participant has been asked to execute and commit in one phase.
	Performing = txnmanager.Performing
	// Executing means that the participants have been asked to execute, but not yet to vote.
	Executing = txnmanager.Executing
	// Voting means that the coordinator has sent CanCommit.
	Voting txnmanager.Phase = "voting"
	// Polling means that the node is collecting the states of the participants, in order to decide
	// a stalled transaction.
	Polling txnmanager.Phase = "polling"
	// Predeciding means that the node has sent PreCommit or PreAbort.
	Predeciding txnmanager.Phase = "predeciding"
	// Announcing means that the transaction is decided, but not all nodes have acknowledged that.
	Announcing = txnmanager.Announcing
	// Idle means that the node is not trying to decide the transaction. It waits for its own
	// decision to become durable, or for another coordinator to decide.
	Idle txnmanager.Phase = "idle"
)

// Leader is a node's state as the coordinator or a backup coordinator of one transaction.
type Leader struct {
	// LeaderState holds the phase, the ballot and the nodes whose answers are awaited. Paxos Commit
	// uses the same type.
	txnmanager.LeaderState
	// Cohort lists the nodes that must agree on the decision, in increasing order.
	Cohort []protocols.NodeID
	// Reports holds the states that the participants have reported to this leader in its current
	// ballot.
	Reports []ReceivedReport
	// Target is the state to which the leader moves the participants: Precommitted or Preaborted.
	Target State
	// Group lists the participants that this coordinator has asked to move to Target (Precommitted
	// or Preaborted) in the current ballot.
	Group []protocols.NodeID
	// InTarget lists the participants that are known to be in the state Target (Precommitted or
	// Preaborted).
	InTarget []protocols.NodeID
}

// ReceivedReport is a participant's report of its state to a backup coordinator, together with its
// sender.
type ReceivedReport struct {
	// From is the participant that sent the report.
	From protocols.NodeID
	// Report is the state that the participant reported.
	Report Report
}

// These tags accompany the log records that are written with an fsync. The node gets the tag back
// when the record is durable, and so knows how to continue the transaction.
const (
	// reasonVote tags the disk write of a participant's YES vote, so that its completion can be
	// recognized.
	reasonVote = "vote"
	// reasonPrecommit tags the disk write of a participant's move to Precommitted.
	reasonPrecommit = "precommit"
	// reasonPreabort tags the disk write of a participant's move to Preaborted.
	reasonPreabort = "preabort"
	// reasonElected tags the disk write with which a participant promises to follow a backup
	// coordinator that has a higher ballot.
	reasonElected = "elected"
)

// These are the kinds of note (an event that a node reports for traces and checkers) that are
// specific to three-phase commit. The Slot of such a note is the transaction's ID.
const (
	// Elected is the kind of trace note that a node emits when it takes over as a transaction's
	// backup coordinator. The note's Term is its ballot.
	Elected protocols.NoteKind = "elected"
	// Precommit is the kind of trace note that a participant emits when its precommit is on disk.
	Precommit protocols.NoteKind = "precommit"
	// Preabort is the kind of trace note that a participant emits when its preabort is on disk.
	Preabort protocols.NoteKind = "preabort"
	// Stuck is the kind of trace note that a backup coordinator emits when it cannot decide a
	// transaction. The note's Text gives the reason.
	Stuck protocols.NoteKind = "stuck"
	// Split is the kind of trace note that a node emits when it learns that another node has made
	// the opposite decision on a transaction. The note's Text says which.
	Split protocols.NoteKind = "split"
)

// These texts say in the trace why a backup coordinator cannot decide a transaction.
const (
	noQuorum         = "no quorum"
	lastToFailIsDown = "the last process to fail is still down"
)

// Step handles one event, such as a client's request, a message, a timer or a completed disk write,
// and appends the node's reactions to out. It delegates to the event handling that all commit
// protocols share, which calls this node's methods for the protocol-specific steps.
func (n *Node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	n.Site.Step(n, now, event, out)
}

// OnTimer passes a timer that has fired to its handler. It implements txnmanager.Protocol.
func (n *Node) OnTimer(timer protocols.Timer, now time.Duration, out *protocols.Effects) {
	switch timer.Name {
	case txnmanager.TimerRetry:
		n.onRetryTimer(resource.ID(timer.Key), now, out)
	case txnmanager.TimerTimeout:
		n.onLeaderTimeout(resource.ID(timer.Key), out)
	}
}

// OnForced continues transaction id after one of its log records has been fsynced. reason is a tag
// that says which kind of record it was. It implements txnmanager.Protocol.
func (n *Node) OnForced(id resource.ID, reason string, out *protocols.Effects) {
	if reason == txnmanager.ReasonResolved {
		n.onResolvedForced(id, out)
		return
	}
	p := n.Processes.Find(id)
	if p == nil {
		return
	}
	switch reason {
	case txnmanager.ReasonOnePhase:
		n.participant().FinishOnePhase(p.OnePhase, out)
		return
	case reasonVote:
		if !p.NoWrites {
			txnmanager.NoteVote(id, resource.Yes, out)
		}
	case reasonPrecommit:
		txnmanager.Note(Precommit, id, "", out)
	case reasonPreabort:
		txnmanager.Note(Preabort, id, "", out)
	}
	n.FlushOutbox(&p.Outbox, out)
}

// Receive passes a message to its handler. It implements txnmanager.Protocol.
func (n *Node) Receive(from protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	switch m := message.(type) {
	case txnmanager.Perform:
		n.participant().OnPerform(from, m, out)
	case txnmanager.Performed:
		txnmanager.OnPerformed(&n.Leaders, from, m, out)
	case txnmanager.Execute:
		n.participant().OnExecute(from, m, out)
	case txnmanager.Executed:
		n.onExecuted(from, m, out)
	case CanCommit:
		n.onCanCommit(from, m, out)
	case Vote:
		n.onVote(from, m, out)
	case PreCommit:
		n.onPreCommit(from, m, out)
	case PreAbort:
		n.onPreAbort(from, m, out)
	case Ack:
		n.onAck(from, m, out)
	case DoCommit:
		n.onDoCommit(from, m, out)
	case DoAbort:
		n.onDoAbort(from, m, out)
	case Done:
		n.onDone(from, m, out)
	case Poll:
		n.onPoll(from, m, out)
	case Report:
		n.onReport(from, m, out)
	}
}

// noteSplit reports in the trace that two nodes have decided the transaction with the given ID
// differently. peerDecision is the other node's decision, which contradicts this node's.
func noteSplit(id resource.ID, peerDecision resource.Decision, out *protocols.Effects) {
	text := "another process aborted"
	if peerDecision == resource.Commit {
		text = "another process committed"
	}
	txnmanager.Note(Split, id, text, out)
}
