package twopc

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/kv"
)

// Node is a node of two-phase commit. It participates in the transactions that touch its keys, and
// coordinates the requests of its own clients. It implements protocols.Node, and is plain data.
type Node struct {
	// Settings holds the parameters of the protocol.
	Settings Settings
	// Site holds the node's keys, locks and log.
	txnmanager.Site

	// Transactions holds the transactions that the node coordinates and has not yet forgotten.
	Transactions txnmanager.Table[Transaction]
	// ActiveRequests holds the request that each client is waiting for at this coordinator.
	ActiveRequests map[protocols.ClientID]ActiveRequest
	// Replies holds the result of each client's last request that this coordinator decided to commit.
	Replies kv.Sessions

	// InDoubt holds the transactions that are durably prepared at this participant and undecided.
	InDoubt map[resource.ID]Doubt
	// Rejected holds the transactions that this participant has voted NO on, or has given up before
	// voting, since it started.
	Rejected map[resource.ID]bool
	// LockWaiters holds the messages whose requests wait for locks. They are handled again when the
	// locks are released.
	LockWaiters map[resource.ID]protocols.Received
	// OnePhase holds the records of one-phase transactions while they are being written to disk.
	OnePhase map[resource.ID]resource.OnePhase
	// Inquirers holds, for each transaction, the other participants that have asked this node for
	// the decision. This node sends them its abort once that is durable.
	Inquirers map[resource.ID][]protocols.NodeID
}

// Settings holds the parameters of two-phase commit. The durations are minimums: the actual wait
// may be up to twice as long.
type Settings struct {
	// Presume is the answer that a coordinator gives about a transaction that it does not know,
	// which saves logging that outcome: "abort", "commit", or "nothing" for basic two-phase commit.
	Presume string
	// Cooperative is true if a participant in doubt asks the other participants too.
	Cooperative bool
	// Heuristic is the decision that a participant makes unilaterally once it has been in doubt for
	// too long (HeuristicAfter). The value Undecided disables such decisions.
	Heuristic resource.Decision
	// HeuristicAfter is how long a participant stays in doubt before it decides unilaterally.
	HeuristicAfter time.Duration
	// VoteTimeout is the time for which a coordinator waits for votes before it aborts.
	VoteTimeout time.Duration
	// Retry is the time after which an unanswered message is sent again.
	Retry time.Duration
	// DoubtAfter is how long a participant in doubt waits before it asks for the decision, and
	// between repeated inquiries.
	DoubtAfter time.Duration
}

// ActiveRequest identifies a client request that the coordinator has not answered yet.
type ActiveRequest struct {
	// Number is the number of the client's request.
	Number uint64
	// Transaction is the transaction that executes the request.
	Transaction resource.ID
}

// Stage says how far a coordinator has got with a transaction.
type Stage string

// The stages of a transaction at its coordinator, in order.
const (
	// StagePerforming means that the only participant has been asked to execute and commit.
	StagePerforming Stage = "performing"
	// StageCollecting means that the list of participants is being written to disk (presumed commit
	// only).
	StageCollecting Stage = "collecting"
	// StageExecuting means that the participants have been asked to execute, but not yet to vote.
	StageExecuting Stage = "executing"
	// StageVoting means that the participants have been asked to prepare.
	StageVoting Stage = "voting"
	// StageDeciding means that the decision is being written to disk, and has not been announced.
	StageDeciding Stage = "deciding"
	// StageAnnouncing means that the decision is sent until all participants have acknowledged it.
	StageAnnouncing Stage = "announcing"
)

// Transaction is a coordinator's state for a transaction that it has not yet forgotten.
type Transaction struct {
	// ID identifies the transaction.
	ID resource.ID
	// Stage says how far the coordinator has got.
	Stage Stage
	// ClientRequest is the request that the transaction executes. It is empty after a restart.
	ClientRequest txnmanager.ClientRequest
	// Participants holds the status of each participant, in increasing order of node.
	Participants []ParticipantStatus
	// Decision is the coordinator's decision. It is set as soon as the coordinator starts to write
	// it to disk.
	Decision resource.Decision
	// AckWait is how long, at least, the decision has waited for acknowledgements, up to Settings.VoteTimeout.
	AckWait time.Duration
}

// TransactionID returns the ID of the transaction. It implements txnmanager.Keyed.
func (t Transaction) TransactionID() resource.ID { return t.ID }

// ParticipantStatus records what a coordinator has heard from one participant of a transaction.
type ParticipantStatus struct {
	// Node is the participant.
	Node protocols.NodeID
	// Executed is true if the participant has reported that it executed its commands and holds
	// their locks.
	Executed bool
	// Vote is the participant's vote, or "" if none has arrived.
	Vote resource.Vote
	// NeedsDecision is true if the decision must be sent to the participant.
	NeedsDecision bool
	// Acked is true if the participant has acknowledged the decision.
	Acked bool
	// IsResendDue is true if the decision is to be repeated as soon as the participant acknowledges another.
	IsResendDue bool
}

// Doubt is a participant's volatile state for a transaction that it is in doubt about.
type Doubt struct {
	// YesSent is true if the participant has sent its YES since it started.
	YesSent bool
}

// The names of the timers. The key of each timer is a transaction.
const (
	// timerVote makes a coordinator abort because votes are missing.
	timerVote = "vote"
	// timerDoubt makes a participant in doubt ask for the decision.
	timerDoubt = "doubt"
	// timerHeuristic makes a participant in doubt decide unilaterally.
	timerHeuristic = "heuristic"
	// timerUnprepared makes a participant abort a transaction that it executed but was never asked
	// to prepare.
	timerUnprepared = "unprepared"
)

// Step handles one event, such as a client's request, a message, a timer or a completed disk write,
// and appends the node's reactions to out. It delegates to the event handling that all commit
// protocols share, which calls this node's methods for the protocol-specific steps.
func (n *Node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	n.Site.Step(n, now, event, out)
}

// Receive passes a message to its handler. It implements txnmanager.Protocol.
func (n *Node) Receive(from protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	switch m := message.(type) {
	case txnmanager.Perform:
		n.onPerform(from, m, out)
	case txnmanager.Performed:
		n.onPerformed(m, out)
	case txnmanager.Execute:
		n.onExecute(from, m, out)
	case txnmanager.Executed:
		n.onExecuted(from, m, out)
	case Prepare:
		n.onPrepare(from, m, out)
	case Vote:
		n.onVote(from, m, out)
	case Decide:
		n.onDecide(m, out)
	case Ack:
		n.onAck(from, m, out)
	case Inquire:
		n.onInquire(from, m, out)
	}
}

// OnTimer passes a timer that has fired to its handler. It implements txnmanager.Protocol.
func (n *Node) OnTimer(timer protocols.Timer, now time.Duration, out *protocols.Effects) {
	id := resource.ID(timer.Key)
	switch timer.Name {
	case timerVote:
		n.onVoteTimeout(id, out)
	case txnmanager.TimerRetry:
		n.onRetryTimer(id, now, out)
	case timerDoubt:
		n.onDoubtTimeout(id, out)
	case timerHeuristic:
		n.Guess(id, n.Settings.Heuristic, out)
	case timerUnprepared:
		n.onUnpreparedTimeout(id)
	}
}

// These tags accompany the log records that are written with an fsync. The node gets the tag back
// when the record is durable, and so knows how to continue the transaction.
const (
	// reasonCollecting tags the disk write of a coordinator's list of participants (presumed
	// commit), so that its completion can be recognized.
	reasonCollecting = "collecting"
	// reasonDecision tags the disk write of a coordinator's decision.
	reasonDecision = "decision"
	// reasonPrepared tags the disk write of a participant's prepared record.
	reasonPrepared = "prepared"
)

// OnForced continues transaction id after one of its log records has been fsynced. reason is a tag
// that says which kind of record it was. It implements txnmanager.Protocol.
func (n *Node) OnForced(id resource.ID, reason string, out *protocols.Effects) {
	switch reason {
	case reasonCollecting:
		n.startVoting(n.Transactions.Find(id), out)
	case reasonDecision:
		if t := n.Transactions.Find(id); t != nil {
			n.announce(t, out)
		}
	case reasonPrepared:
		n.onPreparedForced(id, out)
	case txnmanager.ReasonResolved:
		n.onResolvedForced(id, out)
	case txnmanager.ReasonOnePhase:
		n.onOnePhaseForced(id, out)
	}
}

// StateMachine returns the committed values of the keys that the node owns. It implements
// protocols.Replica.
func (n *Node) StateMachine() protocols.StateMachine { return &n.Store.Committed }
