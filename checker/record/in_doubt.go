package record

import (
	"cmp"
	"math"
	"slices"
	"time"

	"quorumlab/checker/invariant"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// InDoubt measures how an atomic commit protocol blocked in a run. A participant is in doubt from
// its yes vote until it learns the decision, even while it is down. During that time it can
// neither commit nor abort, and its locks block other transactions.
type InDoubt struct {
	// Run is the name of the scenario's run in which the blocking was measured.
	Run string `json:"run"`
	// Branches counts how often a participant voted yes and so had to wait for the decision: once
	// for each transaction and participant.
	Branches int `json:"branches"`
	// Open counts the yes votes whose participant still had not learned the decision at the end of
	// the run.
	Open int `json:"open"`
	// LongestSeconds is the longest time that a participant waited for the decision after voting
	// yes.
	LongestSeconds float64 `json:"longest_seconds"`
	// LockSeconds is the total time for which locks were held in doubt: each participant's wait for
	// a decision, multiplied by the number of locks that it held.
	LockSeconds float64 `json:"lock_seconds"`
	// Bystanders counts the client requests that waited or were refused because a transaction in
	// doubt held a lock.
	Bystanders int `json:"bystanders"`
}

// Longest returns the longest time that a participant waited for the decision after voting yes.
func (d *InDoubt) Longest() time.Duration { return fromSeconds(d.LongestSeconds) }

// LockTime returns the total time for which transactions in doubt held locks, summed over all
// locks.
func (d *InDoubt) LockTime() time.Duration { return fromSeconds(d.LockSeconds) }

// fromSeconds is the inverse of time.Duration.Seconds.
func fromSeconds(seconds float64) time.Duration {
	return time.Duration(math.Round(float64(seconds * float64(time.Second))))
}

// inDoubtMeter measures how long participants in an atomic commit wait for the decision after
// voting yes, and how many locks they hold meanwhile.
type inDoubtMeter struct {
	// open holds the yes votes whose participants are still waiting for the decision, by
	// participant and transaction.
	open map[branch]yesVote
	// longest is the longest completed wait for a decision. lockTime is the sum of the completed
	// waits, each multiplied by the number of locks held.
	longest, lockTime time.Duration
	// branches counts the yes votes so far: one for each transaction and participant.
	branches int
	// bystanders contains the client requests that were blocked by a lock of a transaction in
	// doubt.
	bystanders map[requestID]bool
}

// branch is the part of a distributed transaction that runs at one participant.
type branch struct {
	node        protocols.NodeID
	transaction uint64
}

// yesVote records when a participant voted yes, and how many locks it held for the transaction.
type yesVote struct {
	at    time.Duration
	locks int
}

// requestID identifies a request by its client and that client's sequence number.
type requestID struct {
	client  protocols.ClientID
	request uint64
}

// newInDoubtMeter returns an empty meter of how long participants in an atomic commit wait for the
// decision.
func newInDoubtMeter() inDoubtMeter {
	return inDoubtMeter{open: map[branch]yesVote{}, bystanders: map[requestID]bool{}}
}

// ObserveNote updates the measurements when a node reports a yes vote, a commit or abort decision,
// or a request that a lock has blocked.
func (m *inDoubtMeter) observeNote(w *sim.World, step *sim.Step, note *protocols.Note) {
	b := branch{step.Node, note.Slot}
	switch note.Kind {
	case protocols.Voted:
		if _, isOpen := m.open[b]; !isOpen && note.Text == protocols.VoteYes {
			m.open[b] = yesVote{step.Time, countLocks(w, b)}
			m.branches++
		}
	case protocols.Decided:
		// A coordinator that is also a participant stays in doubt until it has released its locks.
		if vote, isOpen := m.open[b]; isOpen && countLocks(w, b) == 0 {
			m.addInterval(vote, step.Time)
			delete(m.open, b)
		}
	case protocols.Blocked:
		if blocked, ok := note.Value.(protocols.ClientRequest); ok {
			client, request := blocked.Origin()
			m.bystanders[requestID{client, request}] = true
		}
	}
}

// countLocks returns how many locks the participant b.node holds for b.transaction, or 0 if the
// node is down.
func countLocks(w *sim.World, b branch) int {
	if resource := invariant.ResourceOf(w.Nodes[b.node-1].Node); resource != nil {
		return resource.Locked(b.transaction)
	}
	return 0
}

// addInterval records one period in which a participant was in doubt, from its YES vote until the
// given end time. It updates the longest such period, and the total time for which locks were held
// in doubt.
func (m *inDoubtMeter) addInterval(vote yesVote, end time.Duration) {
	m.longest = max(m.longest, end-vote.at)
	m.lockTime += time.Duration(vote.locks) * (end - vote.at)
}

// LockingBranch is the part of a transaction for which a running participant is in doubt and holds locks.
type LockingBranch struct {
	// Node is the participant.
	Node protocols.NodeID
	// Transaction is the ID of the transaction.
	Transaction uint64
	// VotedAt is the time of the participant's yes vote.
	VotedAt time.Duration
}

// lockingBranches returns the branches in doubt whose participants are running, ordered by node and transaction.
func (m *inDoubtMeter) lockingBranches(w *sim.World) (branches []LockingBranch) {
	for b, vote := range m.open {
		if !w.Nodes[b.node-1].Paused && countLocks(w, b) > 0 {
			branches = append(branches, LockingBranch{b.node, b.transaction, vote.at})
		}
	}
	slices.SortFunc(branches, func(a, b LockingBranch) int {
		return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Transaction, b.Transaction))
	})
	return branches
}

// blockedNodes returns the participants that are running and in doubt, in ascending order.
func (m *inDoubtMeter) blockedNodes(w *sim.World) (blocked []protocols.NodeID) {
	for _, b := range m.lockingBranches(w) {
		blocked = append(blocked, b.Node)
	}
	return slices.Compact(blocked)
}

// measure summarizes how long participants in an atomic commit have waited for decisions so far,
// and labels the result with the given name of the run. It returns nil if no participant was ever
// in doubt.
func (m *inDoubtMeter) measure(run string, now time.Duration) *InDoubt {
	if m.branches == 0 {
		return nil
	}
	total := *m
	for _, vote := range m.open {
		total.addInterval(vote, now)
	}
	return &InDoubt{
		Run: run, Branches: m.branches, Open: len(m.open),
		LongestSeconds: total.longest.Seconds(), LockSeconds: total.lockTime.Seconds(), Bystanders: len(m.bystanders),
	}
}
