package invariant

import (
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// monitor checks one invariant during one run. The methods whose names begin with "on" are
// callbacks. Each invariant declares which kinds of event it needs, and gets only those callbacks.
// An implementation embeds baseMonitor, and overrides only the methods that it needs. The parameter
// s holds the record of the run that all monitors share.
type monitor interface {
	// base returns the part that all invariant checkers share, which holds the verdict so far.
	base() *baseMonitor
	// appendFacts adds all state that can affect this invariant's verdict to f, the encoding by
	// which the model checker tells states apart. It is not called after a violation.
	appendFacts(f *factList)
	// finalVerdict returns the verdict that would apply if the run ended now. It changes nothing,
	// so it can be called at any step.
	finalVerdict(s *Set) verdict.Verdict

	// onUnknownDelivery is called when a node delivers a transaction that no node has broadcast.
	onUnknownDelivery(s *Set, node protocols.NodeID, tx int32)
	// onBroadcast is called when a transaction is broadcast for the first time.
	onBroadcast(s *Set, tx int32)
	// onNewDelivery is called when a node delivers a transaction and thereby reaches a sequence of
	// delivered transactions that no node has had before.
	onNewDelivery(s *Set, d newDelivery)
	// onAcknowledged is called when a client learns that its request has succeeded.
	onAcknowledged(s *Set)
	// onFault is called when a node stops or a fault is injected.
	onFault(s *Set)

	// onDecision is called when a node reports that it commits or aborts a transaction, unless
	// it has reported the same decision before.
	onDecision(s *Set, t *distributedTxn, d txnDecision)
	// onTxnStep is called after a node has handled an event that matters to atomic commit. That is
	// so if the node booted, reported progress on a transaction, or was waiting for a decision
	// after voting YES.
	onTxnStep(s *Set, node protocols.NodeID)
	// onRequest is called when a client sends a request.
	onRequest(command protocols.Command)

	// onNote is called when a node reports an event of topicLeaders, topicBallots or topicCoordination.
	// The shared record of Paxos events (Set.ballots) does not include this one yet.
	// For an invariant that a protocol defines itself, it is called for every reported event.
	onNote(s *Set, node protocols.NodeID, note *protocols.Note)
	// onBoot is called when a node starts or restarts with the given disk.
	onBoot(s *Set, node protocols.NodeID, disk *protocols.Disk)
	// onSend is called when a node sends a message.
	onSend(s *Set, send protocols.Send)
	// onStepEnd is called after a node has handled an event, if it replied to a client or emitted a
	// note. A note is a node's report of something like a delivery or a won election.
	onStepEnd(s *Set, node protocols.NodeID)
	// onState is called after every step, once Set.cluster holds the state of all nodes.
	onState(s *Set)
}

// baseMonitor is embedded in every invariant checker. It holds the verdict so far, and provides
// callbacks that ignore all events, so that a checker overrides only those that it needs.
type baseMonitor struct{ result verdict.Verdict }

// base returns the part that all invariant checkers share, which holds the verdict so far.
func (m *baseMonitor) base() *baseMonitor { return m }

// finalVerdict returns the invariant's verdict so far. Checkers that test something at the end of
// the run override it.
func (m *baseMonitor) finalVerdict(*Set) verdict.Verdict { return m.result }

// appendFacts does nothing. An invariant checker that has state of its own overrides it, so that
// the model checker can tell its states apart.
func (*baseMonitor) appendFacts(*factList) {}

// onUnknownDelivery does nothing. An invariant checker overrides it to learn when a node delivers a
// transaction that no node has broadcast.
func (*baseMonitor) onUnknownDelivery(*Set, protocols.NodeID, int32) {}

// onBroadcast does nothing. An invariant checker overrides it to learn when a transaction is first
// broadcast.
func (*baseMonitor) onBroadcast(*Set, int32) {}

// onNewDelivery does nothing. An invariant checker overrides it to learn when a node has delivered
// a sequence of transactions that no node had before.
func (*baseMonitor) onNewDelivery(*Set, newDelivery) {}

// onAcknowledged does nothing. An invariant checker overrides it to learn when a client's request
// has succeeded.
func (*baseMonitor) onAcknowledged(*Set) {}

// onFault does nothing. An invariant checker overrides it to learn when a node stops or a fault is
// injected.
func (*baseMonitor) onFault(*Set) {}

// onDecision does nothing. An invariant checker overrides it to learn when a node commits or aborts
// a transaction.
func (*baseMonitor) onDecision(*Set, *distributedTxn, txnDecision) {}

// onTxnStep does nothing. An invariant checker overrides it to inspect a node that has just worked
// on a distributed transaction.
func (*baseMonitor) onTxnStep(*Set, protocols.NodeID) {}

// onRequest does nothing. An invariant checker overrides it to learn when a client sends a request.
func (*baseMonitor) onRequest(protocols.Command) {}

// onNote does nothing. An invariant checker overrides it to learn of events that nodes report, such
// as acquiring a lock.
func (*baseMonitor) onNote(*Set, protocols.NodeID, *protocols.Note) {}

// onBoot does nothing. An invariant checker overrides it to learn when a node starts or restarts.
func (*baseMonitor) onBoot(*Set, protocols.NodeID, *protocols.Disk) {}

// onSend does nothing. An invariant checker overrides it to learn when a node sends a message.
func (*baseMonitor) onSend(*Set, protocols.Send) {}

// onStepEnd does nothing. An invariant checker overrides it to inspect a node that has just handled
// an event.
func (*baseMonitor) onStepEnd(*Set, protocols.NodeID) {}

func (*baseMonitor) onState(*Set) {}

// beginCheck counts one occasion on which the run could have violated the invariant. It reports
// whether the check is still needed, which is false once the invariant has been violated.
func (m *baseMonitor) beginCheck() bool {
	m.result.Exercised++
	return m.result.Status != verdict.Violated
}

// violate records that the simulator step being checked violates the invariant, unless an earlier
// violation is already recorded.
func (m *baseMonitor) violate(s *Set, detail i18n.Message) {
	if m.result.Status == verdict.Violated {
		return
	}
	m.result.Status, m.result.Detail = verdict.Violated, detail
	m.result.Step = s.step.Number
}
