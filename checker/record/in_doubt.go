package record

import (
	"math"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/notes"
	"quorumlab/sim"
)

// InDoubt measures how an atomic commit protocol blocked in a run. A participant is in doubt from
// its yes vote until it learns the decision, even while it is down. During that time it can
// neither commit nor abort, and its locks block other transactions.
type InDoubt struct {
	// Run is the name of the run.
	Run string `json:"run"`
	// Branches counts the transactions that were in doubt, once for each participant.
	Branches int `json:"branches"`
	// Open counts the branches that were still in doubt at the end.
	Open int `json:"open"`
	// LongestSeconds is the longest time for which a branch was in doubt.
	LongestSeconds float64 `json:"longest_seconds"`
	// LockSeconds is the sum over all branches of the time in doubt times the number of locks held.
	LockSeconds float64 `json:"lock_seconds"`
	// Bystanders counts the other requests that waited or were refused because of a lock held in doubt.
	Bystanders int `json:"bystanders"`
}

// Longest returns LongestSeconds as a duration.
func (d *InDoubt) Longest() time.Duration { return fromSeconds(d.LongestSeconds) }

// LockTime returns LockSeconds as a duration.
func (d *InDoubt) LockTime() time.Duration { return fromSeconds(d.LockSeconds) }

// fromSeconds is the inverse of time.Duration.Seconds.
func fromSeconds(seconds float64) time.Duration {
	return time.Duration(math.Round(seconds * float64(time.Second)))
}

// inDoubtMeter computes an InDoubt from the notes and the lock tables of the participants.
type inDoubtMeter struct {
	// open holds the yes vote of each branch that is in doubt now.
	open map[branch]yesVote
	// longest and lockTime are the maximum and the weighted sum over the branches that are decided.
	longest, lockTime time.Duration
	// branches counts the branches that have ever been in doubt.
	branches int
	// bystanders contains the requests that have run into a lock held in doubt.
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

func newInDoubtMeter() inDoubtMeter {
	return inDoubtMeter{open: map[branch]yesVote{}, bystanders: map[requestID]bool{}}
}

// observeNote records a yes vote, a decision, or a request that a lock has blocked.
func (m *inDoubtMeter) observeNote(w *sim.World, step *sim.Step, note *protocols.Note) {
	b := branch{step.Node, note.Slot}
	switch note.Kind {
	case notes.Voted:
		if _, isOpen := m.open[b]; !isOpen && note.Text == notes.VoteYes {
			m.open[b] = yesVote{step.Time, countLocks(w, b)}
			m.branches++
		}
	case notes.Decided:
		// A coordinator that is also a participant stays in doubt until it has released its locks.
		if vote, isOpen := m.open[b]; isOpen && countLocks(w, b) == 0 {
			m.addInterval(vote, step.Time)
			delete(m.open, b)
		}
	case notes.Blocked:
		if blocked, ok := note.Value.(protocols.ClientRequest); ok {
			client, request := blocked.Origin()
			m.bystanders[requestID{client, request}] = true
		}
	}
}

// countLocks returns how many locks a branch holds at its participant.
func countLocks(w *sim.World, b branch) int {
	if p, ok := protocols.As[commit.Participant](w.Nodes[b.node-1].Node); ok {
		if resource := p.Resource(); resource != nil {
			return resource.Locked(b.transaction)
		}
	}
	return 0
}

// addInterval adds the time from a yes vote until end to the maximum and the weighted sum.
func (m *inDoubtMeter) addInterval(vote yesVote, end time.Duration) {
	m.longest = max(m.longest, end-vote.at)
	m.lockTime += time.Duration(vote.locks) * (end - vote.at)
}

// measure returns the measurements of the named run up to now, or nil if nothing was ever in doubt.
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
