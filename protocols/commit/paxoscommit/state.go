package paxoscommit

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// Node is a node of Paxos Commit. It plays all roles: participant (resource manager) for the keys
// that it owns, acceptor, coordinator of its clients' requests, and leader when a coordinator is
// silent. It implements protocols.Node, and is plain data.
type Node struct {
	// Settings holds the parameters of the protocol.
	Settings Settings
	// Site holds the node's keys, locks and log.
	txnmanager.Site
	// FirstSeq is the sequence number of the first transaction that the node coordinates after its
	// latest restart.
	FirstSeq uint64
	// Processes holds the node's state for each transaction in which it participates, until the
	// decision is applied here.
	Processes txnmanager.Table[Process]
	// Leaders holds the node's state for each transaction that it coordinates, or leads in a ballot
	// above 0.
	Leaders txnmanager.Table[Leader]
	// Acceptors holds the node's state as an acceptor for each transaction.
	Acceptors txnmanager.Table[Acceptor]
	// Floors holds, for each coordinator, an upper bound on the ballots that this acceptor promised
	// in transactions that it has since forgotten.
	Floors []Floor
	// Closing holds the Finished messages that wait for a Closed record to reach the disk.
	Closing txnmanager.Outbox
	// Quorum lists the acceptors that answered first when this coordinator last had to wait for a tick or more, or is
	// nil. They replace the preferred acceptors, so that one that is down does not delay every transaction.
	// It lists all acceptors while the coordinator looks for such a quorum on congested links.
	Quorum []protocols.NodeID
	// ChosenSeq is the sequence number of this coordinator's latest commit in ballot 0 on congested links.
	ChosenSeq uint64
}

// Floor is what an acceptor keeps of its promises after it has discarded its state for a
// coordinator's finished transactions. It holds the highest ballot promised in any of them. The
// acceptor rejects lower ballots in all those transactions, and so never breaks a forgotten
// promise.
type Floor struct {
	// Coordinator is the node that began the forgotten transactions.
	Coordinator protocols.NodeID
	// MaxSeq is the highest sequence number among the forgotten transactions. The bound applies to
	// all of the coordinator's transactions up to it.
	MaxSeq uint64
	// Ballot is the highest ballot that the acceptor promised in any of Coordinator's transactions
	// that it has forgotten.
	Ballot Ballot
}

// Settings holds the parameters of Paxos Commit.
type Settings struct {
	// Nodes lists all nodes in increasing order. The first 2F+1 are the acceptors.
	Nodes []protocols.NodeID
	// Faults is F, the number of acceptors that may fail.
	Faults int
	// Faster is true if the acceptors report their acceptances to the participants too, which then
	// learn the decision one message delay sooner (Faster Paxos Commit).
	Faster bool
	// Timing holds the retry interval and the timeout.
	txnmanager.Timing
}

// acceptors returns the acceptors of a transaction, in increasing order. If no failures are to be
// tolerated, the coordinator is the only acceptor, as in two-phase commit.
func (s *Settings) acceptors(id resource.ID) []protocols.NodeID {
	if s.Faults == 0 {
		return []protocols.NodeID{id.Coordinator()}
	}
	return s.Nodes[:2*s.Faults+1]
}

// preferredAcceptors returns the quorum of acceptors to which a participant sends its YES
// vote first. Unless the coordinator has named one, it includes the coordinator if that is an acceptor.
func (s *Settings) preferredAcceptors(p *Process) []protocols.NodeID {
	if len(p.Quorum) > 0 {
		return p.Quorum
	}
	id := p.Transaction
	acceptors := s.acceptors(id)
	at := max(slices.Index(acceptors, id.Coordinator()), 0)
	preferred := make([]protocols.NodeID, 0, s.quorum())
	for i := range s.quorum() {
		preferred = append(preferred, acceptors[(at+i)%len(acceptors)])
	}
	return preferred
}

// quorum returns F+1, the number of acceptors that must accept a value for it to be chosen.
func (s *Settings) quorum() int { return s.Faults + 1 }

// Ballot is a Paxos ballot number. Ballot 0 is reserved for each participant to propose its own
// vote; higher ballots finish a stalled transaction.
type Ballot = protocols.Ballot

// Value is one participant's vote, prepared or aborted, as chosen by that participant's own
// instance of Paxos.
type Value string

// These are the votes that a participant's instance of Paxos can choose. A transaction commits if
// Prepared is chosen for all participants that write.
const (
	// Prepared is the Paxos value that stands for a participant's YES vote.
	Prepared Value = "prepared"
	// Aborted is the Paxos value that a leader proposes for a participant if no YES vote can have
	// been chosen.
	Aborted Value = "aborted"
)

// maxSeq is the highest sequence number of a transaction that instanceSlot has room for.
const maxSeq = 1<<40 - 1

// instanceSlot returns the number that identifies, in the trace, the instance of Paxos that chooses
// one resource manager's vote on a transaction. It packs the coordinator and the manager into 12
// bits each and the sequence number into 40, and panics if one does not fit.
func instanceSlot(id resource.ID, manager protocols.NodeID) uint64 {
	if id.Seq() > maxSeq || id.Coordinator() >= 1<<12 || manager >= 1<<12 {
		panic(fmt.Sprintf("paxoscommit: no instance for %v and %d", id, manager))
	}
	return uint64(id.Coordinator())<<52 | uint64(manager)<<40 | id.Seq()
}

// transactionOf returns the transaction of an instance of Paxos. It is the inverse of instanceSlot.
func transactionOf(slot uint64) resource.ID {
	return resource.NewID(protocols.NodeID(slot>>52), slot%(1<<40))
}

// StatePrepared is the state of a resource manager (a participant that writes) whose prepared
// record is durable or being written to disk.
const StatePrepared txnmanager.State = "prepared"

// Process is a node's state as a participant in one transaction.
type Process struct {
	// ParticipantState holds the participant's progress, timeouts and waiting messages. Three-phase
	// commit uses the same type.
	txnmanager.ParticipantState
	// Managers lists the transaction's resource managers (the participants that write) in
	// increasing order.
	Managers []protocols.NodeID
	// Ballot is the highest Paxos ballot that this participant has started for the transaction, or
	// that has preempted one of its own.
	Ballot Ballot
	// Watermark is the coordinator's sequence number below which its transactions have finished. It
	// is passed on to the acceptors, so that they can forget those transactions.
	Watermark uint64
	// FirstSeq is the sequence number of the coordinator's first transaction since its latest
	// restart. It is passed on to the acceptors, because Watermark applies only from there on.
	FirstSeq uint64
	// VotingNo is true while the participant writes and fsyncs the abort record for its NO vote.
	VotingNo bool
	// AcceptedBy lists the acceptors whose Phase2b for ballot 0 has arrived (Faster Paxos Commit).
	AcceptedBy []protocols.NodeID
	// AboveWatermark holds the later transactions that have finished too (see resource.Watermark).
	AboveWatermark []resource.Range
	// Quorum is that of the coordinator's Prepare.
	Quorum []protocols.NodeID
}

// Acceptor is a node's state as a Paxos acceptor for one transaction. Each participant that writes
// has its own instance of Paxos, which chooses its vote. This state covers all of those instances,
// because they share their ballots.
type Acceptor struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Managers lists the transaction's resource managers (the participants that write) in
	// increasing order.
	Managers []protocols.NodeID
	// Promised is the highest ballot that the acceptor has promised.
	Promised Ballot
	// Ballot is the ballot in which the acceptor accepted Values.
	Ballot Ballot
	// Values holds the accepted vote for each participant that writes, in the order of Managers. It
	// is nil if nothing has been accepted.
	Values []Value
	// Floor is an upper bound on the ballots that the acceptor may have promised in this
	// transaction and then forgotten. That can happen if a late message recreates the state of a
	// finished transaction. Lower ballots are rejected.
	Floor Ballot
	// Proposals holds the resource managers' proposals for ballot 0. The acceptor accepts and logs
	// them only when it has one from every resource manager.
	Proposals []Proposal
	// FinishedAt lists the nodes that have told this acceptor that the transaction has finished
	// there.
	FinishedAt []protocols.NodeID
	// Outbox holds the messages that wait for the acceptor's log records to reach the disk.
	txnmanager.Outbox
	// Forcing describes the promises and acceptances that are being written to disk, oldest first.
	Forcing []AcceptorWrite
}

// AcceptorWrite describes a promise or an acceptance that an acceptor is writing to disk, so that
// it can be reported in the trace when it is durable.
type AcceptorWrite struct {
	// Ballot is the ballot that is promised, or in which Values are accepted.
	Ballot Ballot
	// Values holds the accepted values. It is nil for a promise.
	Values []Value
	// Mark is the sequence number of the disk write.
	Mark uint64
}

// TransactionID returns the ID of the transaction. It implements txnmanager.Keyed.
func (a Acceptor) TransactionID() resource.ID { return a.Transaction }

// Proposal is a participant's YES vote as an acceptor has received it. In Paxos terms, the
// participant has proposed the value Prepared in ballot 0.
type Proposal struct {
	// Manager is the participant that sent this YES vote to the acceptor.
	Manager protocols.NodeID
	// Answer holds the results of the participant's commands, which the acceptor passes on to the
	// coordinator.
	Answer txnmanager.Answer
}

// These are the phases of the node that drives a transaction to its decision. Only the original
// coordinator goes through Performing, Executing, Releasing and Preparing.
const (
	// Performing means that the only participant has been asked to execute and commit in one phase.
	Performing = txnmanager.Performing
	// Executing means that the participants have been asked to execute, but not yet to vote.
	Executing = txnmanager.Executing
	// Releasing means that the read-only participants have been asked to vote and release their locks.
	Releasing txnmanager.Phase = "releasing"
	// Preparing means that the resource managers (the participants that write) have been asked to
	// prepare, which starts ballot 0.
	Preparing txnmanager.Phase = "preparing"
	// Promising is phase 1 of a Paxos ballot above 0.
	Promising txnmanager.Phase = "promising"
	// Accepting is phase 2 of a Paxos ballot above 0.
	Accepting txnmanager.Phase = "accepting"
	// Waiting means that the leader has been preempted, or is writing its new ballot to disk.
	Waiting txnmanager.Phase = "waiting"
	// Announcing means that the transaction is decided, but not all nodes have acknowledged that.
	Announcing = txnmanager.Announcing
)

// Leader is a node's state as the coordinator of one transaction, or as the leader of a ballot
// above 0.
type Leader struct {
	// LeaderState holds the phase, the ballot and the nodes whose answers are awaited. Three-phase
	// commit uses the same type.
	txnmanager.LeaderState
	// Managers lists the transaction's resource managers (the participants that write) in
	// increasing order.
	Managers []protocols.NodeID
	// Responders lists the acceptors that have answered in this phase.
	Responders []protocols.NodeID
	// MaxAccepted is the highest ballot in which an acceptor has reported accepted values in phase 1.
	MaxAccepted Ballot
	// Values holds one vote per participant that writes. In phase 1 they are the votes with the
	// highest ballot that the acceptors have reported. In phase 2 they are this leader's proposal.
	Values []Value
	// MaxPreempting is the highest ballot that an acceptor has named when it rejected this leader's
	// ballot.
	MaxPreempting Ballot
	// HasRival is true if an acceptor has rejected the current ballot for another leader's, and not for a Floor.
	HasRival bool
	// LacksResults is true if the transaction has committed, but its results, which travel with ballot 0, did not arrive.
	LacksResults bool
}

// timerForget names the timer at which an acceptor asks whether it may forget a transaction. The
// timer's key is the transaction.
const timerForget = "forget"

// These tags accompany the log records that are written with an fsync. The node gets the tag back
// when the record is durable, and so knows how to continue the transaction.
const (
	// reasonPrepared tags the disk write of a participant's prepared record, so that its completion
	// can be recognized.
	reasonPrepared = "prepared"
	// reasonBallot tags the disk write of a ballot that this node is about to lead.
	reasonBallot = "ballot"
	// reasonPromised tags the disk write of an acceptor's promise.
	reasonPromised = "promised"
	// reasonAccepted tags the disk write of an acceptor's accepted values.
	reasonAccepted = "accepted"
	// reasonClosed tags the disk write of a Closed record.
	reasonClosed = "closed"
)

// Recovering is the kind of event (protocols.Note) that a node reports when it starts a Paxos
// ballot above 0 to finish a stalled transaction. The event's field Term holds the ballot, and its
// field Slot the transaction's ID.
const Recovering protocols.NoteKind = "recovering"

// Step handles one event, such as a client's request, a message, a timer or a completed disk write,
// and appends the node's reactions to out. It delegates to the event handling that all commit
// protocols share, which calls this node's methods for the protocol-specific steps.
func (n *Node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	n.Site.Step(n, now, event, out)
}

// OnTimer passes a timer that has fired to its handler. It implements txnmanager.Protocol.
func (n *Node) OnTimer(timer protocols.Timer, now time.Duration, out *protocols.Effects) {
	id := resource.ID(timer.Key)
	switch timer.Name {
	case txnmanager.TimerRetry:
		n.onRetryTimer(id, now, out)
	case txnmanager.TimerTimeout:
		n.onLeaderTimeout(id, out)
	case timerForget:
		n.onForgetTimer(id, out)
	}
}

// OnForced continues transaction id after one of its log records has been fsynced. reason is a tag
// that says which kind of record it was. It implements txnmanager.Protocol.
func (n *Node) OnForced(id resource.ID, reason string, out *protocols.Effects) {
	if reason == reasonClosed {
		n.FlushOutbox(&n.Closing, out)
		return
	}
	if reason == reasonPromised || reason == reasonAccepted {
		if a := n.Acceptors.Find(id); a != nil {
			n.onAcceptorRecordForced(a, out)
		}
		return
	}
	p := n.Processes.Find(id)
	if p == nil {
		return
	}
	switch reason {
	case txnmanager.ReasonResolved:
		n.onResolvedForced(p, out)
		return
	case txnmanager.ReasonOnePhase:
		n.participant().FinishOnePhase(p.OnePhase, out)
		return
	case reasonPrepared:
		if p.State == StatePrepared {
			n.onPreparedForced(p, n.Settings.preferredAcceptors(p), out)
		}
	case reasonBallot:
		n.onBallotForced(p, out)
	}
	n.FlushOutbox(&n.Processes.Find(id).Outbox, out)
}

// Receive passes a message to its handler. It implements txnmanager.Protocol.
func (n *Node) Receive(from protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	if !n.isWellFormed(message) {
		return
	}
	switch m := message.(type) {
	case txnmanager.Perform:
		n.participant().OnPerform(from, m, out)
	case txnmanager.Performed:
		txnmanager.OnPerformed(&n.Leaders, from, m, out)
	case txnmanager.Execute:
		n.participant().OnExecute(from, m, out)
	case txnmanager.Executed:
		n.onExecuted(from, m, out)
	case Prepare:
		n.onPrepare(from, m, out)
	case Vote:
		n.onVote(from, m, out)
	case ProposePrepared:
		n.onProposePrepared(from, m, out)
	case Phase1a:
		n.onPhase1a(from, m, out)
	case Phase1b:
		n.onPhase1b(from, m, out)
	case Phase2a:
		n.onPhase2a(from, m, out)
	case Phase2b:
		n.onPhase2b(from, m, out)
	case Nack:
		n.onNack(from, m, out)
	case Decide:
		n.onDecide(from, m, out)
	case Done:
		n.onDone(from, m, out)
	case AskFinished:
		n.onAskFinished(from, m, out)
	case Finished:
		n.onFinished(from, m, out)
	}
}
