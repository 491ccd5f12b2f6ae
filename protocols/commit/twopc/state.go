package twopc

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/kv"
)

// Node is one participant, and the coordinator of its clients' requests: protocols.Node as
// plain data.
type Node struct {
	Settings Settings
	txnmanager.Site

	// As a coordinator.
	// Transactions holds those that are not yet forgotten.
	Transactions txnmanager.Sorted[Transaction]
	// Asked is what each client waits for here, Outcomes what it was answered.
	Asked    map[protocols.ClientID]Asked
	Outcomes kv.Sessions

	// As a participant.
	// Doubts holds the branches that are prepared on disk and undecided.
	Doubts map[resource.ID]Doubt
	// Denied holds the transactions on which it has voted NO since boot.
	Denied map[resource.ID]bool
	// Heuristics holds the transactions it decided on its own, until it knows their outcome
	// and their coordinator forgets them.
	Heuristics map[resource.ID]Heuristic
	// Parked holds the messages whose requests wait for locks.
	Parked map[resource.ID]protocols.Received
	// Finishing holds the outcomes of Perform that are being forced.
	Finishing map[resource.ID]resource.Finished
	// Inquirers holds the nodes to notify of an abort once it is on disk.
	Inquirers map[resource.ID][]protocols.NodeID
}

// Settings are the options specific to two-phase commit, unchanged across restarts.
type Settings struct {
	Presume string
	// Cooperative: in doubt, the other participants are asked too.
	Cooperative bool
	// Heuristic is what a participant does by itself when it has been in doubt
	// for HeuristicAfter; Undecided: never.
	Heuristic      resource.Decision
	HeuristicAfter time.Duration
	VoteTimeout    time.Duration
	Retry          time.Duration
	DoubtAfter     time.Duration
}

// Asked is a client's request that this node is working on.
type Asked struct {
	Number      uint64
	Transaction resource.ID
}

// Stage is how far a coordinator has got with a transaction.
type Stage string

// The stages.
const (
	// StagePerforming: the only participant is to execute and commit.
	StagePerforming Stage = "performing"
	// StageCollecting: the names of the participants are being forced
	// (presumed commit only).
	StageCollecting Stage = "collecting"
	// StageWorking: the participants execute, none is prepared.
	StageWorking Stage = "working"
	// StageVoting: the participants are asked to prepare.
	StageVoting Stage = "voting"
	// StageDeciding: the decision is being forced; nobody is told.
	StageDeciding Stage = "deciding"
	// StageTelling: the decision is sent until all have acknowledged it.
	StageTelling Stage = "telling"
)

// Transaction is a coordinator's state for a transaction not yet forgotten.
type Transaction struct {
	ID    resource.ID
	Stage Stage
	// Errand is the client's. After a restart it is empty: only the participants are still
	// known.
	Errand   txnmanager.Errand
	Ballots  []Ballot // in growing order of Node
	Decision resource.Decision
}

// About implements commitment.About.
func (t Transaction) About() resource.ID { return t.ID }

// Ballot is a coordinator's view of one participant.
type Ballot struct {
	Node protocols.NodeID
	// Executed: it has executed its part (StageWorking). Vote is "" until it is
	// known.
	Executed bool
	Vote     resource.Vote
	// Tell: it must be told the decision; Acked: it need not be told again.
	Tell, Acked bool
}

// Doubt is a participant's branch that is prepared on disk. Told records that YES was sent
// to the coordinator since boot.
type Doubt struct{ Told bool }

// The names of the timers; the key is the transaction.
const (
	timerVote      = "vote"      // coordinator: the votes take too long
	timerRetry     = "retry"     // coordinator: ask or tell again
	timerDoubt     = "doubt"     // participant: inquire what was decided
	timerHeuristic = "heuristic" // participant: decide alone
	timerWork      = "work"      // participant: executed, and never asked to prepare
)

// Step makes the node take one event.
func (n *Node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	n.Site.Step(n, now, event, out)
}

// message is what nodes send one another; each defines how it is handled on arrival.
type message interface {
	arrive(n *Node, from protocols.NodeID, out *protocols.Effects)
}

// Receive implements commitment.Protocol.
func (n *Node) Receive(from protocols.NodeID, m protocols.Message, out *protocols.Effects) {
	if m, ok := m.(message); ok {
		m.arrive(n, from, out)
	}
}

// Fire implements commitment.Protocol.
func (n *Node) Fire(timer protocols.Timer, out *protocols.Effects) {
	id := resource.ID(timer.Key)
	switch timer.Name {
	case timerVote:
		n.onVotesLate(id, out)
	case timerRetry:
		n.onRetryDue(id, out)
	case timerDoubt:
		n.onDoubtful(id, out)
	case timerHeuristic:
		n.onPatienceEnds(id, out)
	case timerWork:
		n.onWorkForgotten(id)
	}
}

// What is done once a record is on disk.
const (
	awaitCollecting = "collecting"
	awaitDecision   = "decision"
	awaitPrepared   = "prepared"
	awaitResolved   = "resolved"
	awaitAlone      = "alone"
	awaitSettled    = "settled"
	awaitFinished   = "finished"
)

// Forced implements commitment.Protocol.
func (n *Node) Forced(id resource.ID, what string, out *protocols.Effects) {
	switch what {
	case awaitCollecting:
		n.ask(n.Transactions.Find(id), out)
	case awaitDecision:
		if t := n.Transactions.Find(id); t != nil {
			n.tell(t, out)
		}
	case awaitPrepared:
		n.onPrepared(id, out)
	case awaitResolved:
		n.onResolved(id, out)
	case awaitAlone:
		n.onAlone(id, out)
	case awaitSettled:
		n.onSettled(id, out)
	case awaitFinished:
		n.onFinished(id, out)
	}
}

// StateMachine implements protocols.Replica: it is the part of the machine that
// the node owns.
func (n *Node) StateMachine() protocols.StateMachine { return &n.Store.Committed }
