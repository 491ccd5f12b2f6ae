package invariant

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/sim"
)

// commitTracker records the votes and decisions of distributed transactions, for the checks of
// atomic commit.
type commitTracker struct {
	// transactions holds all transactions, in the order in which nodes first reported them.
	transactions []*distributedTxn
	// byID indexes transactions by their ID.
	byID map[uint64]*distributedTxn
	// unfinished holds the transactions that some participant is in doubt about or has not applied.
	unfinished []*distributedTxn
	// stepIsRelevant is true if the invariants of atomic commit must be checked after the current
	// simulator step. That is so if the acting node boots, reports an event of a transaction, or is
	// waiting for a decision after voting YES.
	stepIsRelevant bool
	// halted is the set of nodes that have stopped themselves and have not been restarted.
	halted map[protocols.NodeID]bool
	// hadFault is true if any fault has occurred in this run.
	hadFault bool
}

// distributedTxn holds the votes and decisions that nodes have reported for one transaction.
type distributedTxn struct {
	// id is the transaction's ID. When a node reports a vote or a decision, it passes this ID in
	// protocols.Note.Slot.
	id uint64
	// started is true once a node has reported the start of the transaction and its participants.
	started bool
	// startTime is the time at which a node reported the start of the transaction.
	startTime    time.Duration
	participants []protocols.NodeID
	// votes holds at most one vote for each participant.
	votes []txnVote
	// decisions holds each node's distinct decisions, in the order in which they were reported.
	decisions []txnDecision
	// timedOut is true if a timer of this transaction has fired on some node.
	timedOut bool
}

// txnVote is one participant's vote on a distributed transaction.
type txnVote struct {
	node protocols.NodeID
	// vote is protocols.VoteYes, protocols.VoteNo or protocols.VoteReadOnly.
	vote string
	step uint64
	// locks is the number of locks that the participant held for the transaction when it voted.
	locks int
	// pendingAmount is the amount of money that the transaction, if it commits, has yet to add to
	// the participant's account balance.
	pendingAmount int64
	// decided is true once the participant has decided and released its locks.
	decided bool
}

// txnDecision records that a node committed or aborted a distributed transaction, and in which
// simulator step.
type txnDecision struct {
	node protocols.NodeID
	// outcome is protocols.Commit or protocols.Abort.
	outcome string
	step    uint64
}

// newCommitTracker returns an empty record of the votes and decisions of distributed transactions.
func newCommitTracker() *commitTracker {
	return &commitTracker{byID: map[uint64]*distributedTxn{}, halted: map[protocols.NodeID]bool{}}
}

// beginStep records the faults, restarts and timeouts of the current simulator
// step. It is called before that step's commit votes and decisions are processed.
func (c *commitTracker) beginStep(s *Set) {
	step := s.step
	c.hadFault = c.hadFault || isFault(step)
	c.stepIsRelevant = c.isInDoubt(step.Node)
	switch e := step.Event.(type) {
	case protocols.Recovered:
		delete(c.halted, step.Node)
		c.reopenTransactions()
	case protocols.TimerFired:
		if t := c.byID[e.Timer.Key]; t != nil {
			t.timedOut = true
		}
	}
}

// reopenTransactions makes endStep look at all transactions, because a restart can undo applied ones.
func (c *commitTracker) reopenTransactions() {
	c.unfinished = slices.Clone(c.transactions)
	c.stepIsRelevant = true
}

// endStep checks the locks and account balances of the node that acted in the current simulator
// step, if that step concerned a transaction. It then removes the transactions that have finished
// from c.unfinished.
func (c *commitTracker) endStep(s *Set) {
	if !c.stepIsRelevant {
		return
	}
	c.refreshPendingAmounts(s.view, s.step.Node)
	for _, r := range s.subscribers[topicTransactions] {
		r.onTxnStep(s, s.step.Node)
	}
	c.unfinished = slices.DeleteFunc(c.unfinished, func(t *distributedTxn) bool { return !t.isUnfinished() })
}

// isInDoubt reports whether a node has voted YES on some transaction and has not yet decided it.
func (c *commitTracker) isInDoubt(node protocols.NodeID) bool {
	return slices.ContainsFunc(c.unfinished, func(t *distributedTxn) bool {
		b := t.voteOf(node)
		return b != nil && b.isInDoubt()
	})
}

// hasSettled reports whether the cluster is stable enough that transactions must make progress.
// That is so if no node has halted, and no fault has been in effect for minSettleTicks. It also returns the current time.
func (c *commitTracker) hasSettled(s *Set) (bool, time.Duration) {
	settle, now := minSettleTicks*s.view.Setup().Tick, max(s.view.Now(), s.step.Time)
	return len(c.halted) == 0 && now-settle >= s.view.HealthySince(), now
}

// refreshPendingAmounts asks a participant how much money each unfinished transaction has yet to
// add to its account balance, and stores the answers.
func (c *commitTracker) refreshPendingAmounts(v View, node protocols.NodeID) {
	p := ResourceOf(v.Node(node))
	if p == nil {
		return
	}
	for _, t := range c.unfinished {
		if b := t.voteOf(node); b != nil {
			b.pendingAmount = p.Pending(t.id)
		}
	}
}

// isUnfinished reports whether some participant is in doubt about the transaction, or has not yet
// applied it.
func (t *distributedTxn) isUnfinished() bool {
	return slices.ContainsFunc(t.votes, func(b txnVote) bool { return b.isInDoubt() || b.pendingAmount != 0 })
}

// isFault reports whether something goes wrong in a step, if only with one message.
func isFault(step *sim.Step) bool {
	switch step.Choice.Kind {
	case sim.Crash, sim.FailSync, sim.Pause, sim.Break, sim.Drop, sim.Duplicate, sim.Corrupt:
		return true
	case sim.Restart, sim.Resume:
		return false
	}
	return step.Fault != nil || step.Stopped != 0 || step.Lost > 0
}

// recordNote records a node's report that it has started, voted on or decided a transaction, or
// that it has halted.
func (c *commitTracker) recordNote(s *Set, note *protocols.Note) {
	c.stepIsRelevant = c.stepIsRelevant || note.Kind != protocols.Halted
	switch note.Kind {
	case protocols.Started:
		c.reopenTransactions()
	case protocols.TxnStarted:
		t := c.transaction(note.Slot)
		if u, ok := note.Value.(protocols.TxnInfo); ok && !t.started {
			t.started, t.participants, t.startTime = true, u.Participants, s.step.Time
			t.votes, t.decisions = slices.Grow(t.votes, len(t.participants)), slices.Grow(t.decisions, len(t.participants))
		}
	case protocols.Voted:
		c.recordVote(s, c.transaction(note.Slot), note.Text)
	case protocols.Decided:
		c.recordDecision(s, c.transaction(note.Slot), note.Text)
	case protocols.Halted:
		c.halted[s.step.Node] = true
	}
}

// transaction returns the transaction with the given ID, and creates it if the ID is new.
func (c *commitTracker) transaction(id uint64) *distributedTxn {
	t := c.byID[id]
	if t == nil {
		t = &distributedTxn{id: id}
		c.byID[id] = t
		c.transactions = append(c.transactions, t)
	}
	return t
}

// voteOf returns a node's vote on the transaction, or nil if the node has not voted.
func (t *distributedTxn) voteOf(node protocols.NodeID) *txnVote {
	for i := range t.votes {
		if t.votes[i].node == node {
			return &t.votes[i]
		}
	}
	return nil
}

// YesVote is a participant's YES vote on a transaction. Until the participant decides, it must hold
// at least as many locks for the transaction as it held when it voted.
type YesVote struct {
	// Node is the participant.
	Node protocols.NodeID
	// Transaction is the ID of the transaction.
	Transaction uint64
	// Locks is the number of locks that the participant held for the transaction when it voted.
	Locks int
	// Decided is true if the participant has since committed or aborted the transaction.
	Decided bool
}

// HoldsEnoughLocks reports whether it is legal for the participant to hold the given number of
// locks for the transaction now. Until it decides, it needs as many as it held when it voted, and
// at least one.
func (v YesVote) HoldsEnoughLocks(locks int) bool { return v.Decided || locks >= max(v.Locks, 1) }

// YesVotes returns all YES votes that participants in an atomic commit have cast so far. It returns
// nil if none of the checked invariants is about transactions.
func (s *Set) YesVotes() (votes []YesVote) {
	if s.commits == nil {
		return nil
	}
	for _, t := range s.commits.transactions {
		for _, b := range t.votes {
			if b.vote == protocols.VoteYes {
				votes = append(votes, b.asYesVote(t))
			}
		}
	}
	return votes
}

// asYesVote converts v, the checker's internal record of a YES vote on transaction t, to the
// exported type YesVote.
func (v *txnVote) asYesVote(t *distributedTxn) YesVote {
	return YesVote{v.node, t.id, v.locks, v.decided}
}

// CommittedTxns returns the IDs of the transactions that some node has reported as committed.
func (s *Set) CommittedTxns() (numbers []uint64) {
	if s.commits == nil {
		return nil
	}
	for _, t := range s.commits.transactions {
		if t.isCommitted() {
			numbers = append(numbers, t.id)
		}
	}
	return numbers
}

// isCommitted reports whether some node has decided to commit the transaction.
func (t *distributedTxn) isCommitted() bool {
	return slices.ContainsFunc(t.decisions, func(d txnDecision) bool { return d.outcome == protocols.Commit })
}

// isInDoubt reports whether the participant has voted YES and has not yet decided.
func (v *txnVote) isInDoubt() bool { return v.vote == protocols.VoteYes && !v.decided }

// recordVote records a vote on a distributed transaction by the node whose step is being checked. A
// node's first vote stands, except that a later vote replaces a NO.
func (c *commitTracker) recordVote(s *Set, t *distributedTxn, vote string) {
	node := s.step.Node
	if b := t.voteOf(node); b != nil {
		if b.vote != protocols.VoteNo || vote == protocols.VoteNo {
			return // The node has voted before.
		}
		// The earlier NO was lost in a crash or never arrived, so it does not bind the node.
		t.votes = slices.DeleteFunc(t.votes, func(b txnVote) bool { return b.node == node })
	}
	b := txnVote{node: node, vote: vote, step: s.step.Number}
	if p := ResourceOf(s.view.Node(node)); p != nil {
		b.locks, b.pendingAmount = p.Locked(t.id), p.Pending(t.id)
	}
	t.votes = append(t.votes, b)
	if b.isInDoubt() && !slices.Contains(c.unfinished, t) {
		c.unfinished = append(c.unfinished, t)
	}
}

// recordDecision handles a decision to commit or abort a transaction, made by the node whose step
// is being checked. It checks the invariants against the decision, and then stores it.
func (c *commitTracker) recordDecision(s *Set, t *distributedTxn, outcome string) {
	d := txnDecision{node: s.step.Node, outcome: outcome, step: s.step.Number}
	isNew := !slices.ContainsFunc(t.decisions, func(f txnDecision) bool { return f.node == d.node && f.outcome == d.outcome })
	if isNew {
		for _, r := range s.subscribers[topicTransactions] {
			r.onDecision(s, t, d)
		}
		t.decisions = append(t.decisions, d)
	}
	// A coordinator that is also a participant has decided in both roles only when it has released
	// its locks.
	if b := t.voteOf(d.node); b != nil && b.isInDoubt() {
		if p := ResourceOf(s.view.Node(d.node)); p == nil || p.Locked(t.id) == 0 {
			b.decided = true
		}
	}
}

// ResourceOf returns the data that a participant in atomic commit manages. It returns nil if node
// is nil, is no participant or has no data.
func ResourceOf(node protocols.Node) commit.Resource {
	if p, ok := node.(commit.Participant); ok { // This is several times faster than As.
		return p.Resource()
	}
	if p, ok := protocols.As[commit.Participant](node); ok {
		return p.Resource()
	}
	return nil
}
