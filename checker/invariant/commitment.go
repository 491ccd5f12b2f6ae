package invariant

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/notes"
	"quorumlab/sim"
)

// commitment gathers, for the rules, what the notes say about transactions with several
// participants.
type commitment struct {
	transactions []*undertaking // in the order in which they were heard of
	known        map[uint64]*undertaking
	// open holds those in doubt somewhere, or not applied everywhere.
	open []*undertaking
	// concerned: the step is about a transaction, or its node is in doubt about one.
	concerned bool
	// halted nodes do nothing until they are restarted.
	halted map[protocols.NodeID]bool
	// faulty: something has gone wrong in this run. trouble is when the last
	// fault struck or ended.
	faulty  bool
	trouble time.Duration
}

// undertaking is a transaction.
type undertaking struct {
	number uint64
	// begun: its beginning was noted, at that time.
	begun        bool
	at           time.Duration
	participants []protocols.NodeID
	votes        []ballot
	fates        []fate
	// timedOut: one of its timers has fired somewhere.
	timedOut bool
}

// ballot is one participant's vote, fate one node's decision.
type ballot struct {
	node protocols.NodeID
	text string
	step uint64
	// locks held, and what committing adds to the balance, when it voted.
	locks   int
	pending int64
	// over: the participant has decided.
	over bool
}

type fate struct {
	node protocols.NodeID
	text string
	step uint64
}

func newCommitment() *commitment {
	return &commitment{known: map[uint64]*undertaking{}, halted: map[protocols.NodeID]bool{}}
}

// begin records the step itself, before its node's notes.
func (c *commitment) begin(s *Set) {
	step := s.step
	c.trouble, c.faulty = c.troubled(step)
	command, asks := step.Client.Command, step.Client.Invoked
	if requested, ok := step.Event.(protocols.Requested); ok { // real nodes know no more of their clients
		command, asks = requested.Command, true
	}
	if asks {
		for _, r := range s.told[transactions] {
			r.begins(command)
		}
	}
	c.concerned = c.doubtful(step.Node)
	switch e := step.Event.(type) {
	case protocols.Recovered:
		delete(c.halted, step.Node)
		c.open, c.concerned = slices.Clone(c.transactions), true // what it had carried out may be lost again
	case protocols.TimerFired:
		if t := c.known[e.Timer.Key]; t != nil {
			t.timedOut = true
		}
	}
}

// end looks at a node that has done a step.
func (c *commitment) end(s *Set) {
	if !c.concerned {
		return
	}
	c.refresh(s.view, s.step.Node)
	for _, r := range s.told[transactions] {
		r.lived(s, s.step.Node)
	}
	c.open = slices.DeleteFunc(c.open, func(t *undertaking) bool { return !t.open() })
}

// doubtful tells whether a node is in doubt about a transaction.
func (c *commitment) doubtful(node protocols.NodeID) bool {
	return slices.ContainsFunc(c.open, func(t *undertaking) bool {
		b := t.vote(node)
		return b != nil && b.doubtful()
	})
}

// well reports whether the run has been fault-free long enough to demand that nothing is
// open, and the time.
func (c *commitment) well(s *Set) (bool, time.Duration) {
	settle, now := settleTicks*s.view.Setup().Tick, max(s.view.Now(), s.step.Time)
	return s.view.IsHealthy() && len(c.halted) == 0 && now >= c.trouble+settle, now
}

// refresh rechecks the work in progress at a node, which may have completed it.
func (c *commitment) refresh(v View, node protocols.NodeID) {
	p := participant(v, node)
	if p == nil {
		return
	}
	for _, t := range c.open {
		if b := t.vote(node); b != nil {
			b.pending = p.Pending(t.number)
		}
	}
}

// open tells whether the transaction is in doubt, or not carried out, somewhere.
func (t *undertaking) open() bool {
	return slices.ContainsFunc(t.votes, func(b ballot) bool { return b.doubtful() || b.pending != 0 })
}

// troubled returns when the last fault struck or ended, and whether there was any. A lost
// message is a fault; a boot ends one.
func (c *commitment) troubled(step *sim.Step) (time.Duration, bool) {
	struck := step.Fault != nil || step.Stopped != 0
	switch step.Choice.Kind {
	case sim.Crash, sim.FailSync, sim.Pause, sim.Break:
		struck = true
	case sim.Drop, sim.Duplicate, sim.Corrupt:
		return c.trouble, true // links may be so all the time
	case sim.Restart, sim.Resume:
		return step.Time, c.faulty
	}
	if struck {
		return step.Time, true
	}
	return c.trouble, c.faulty || step.Lost > 0
}

// note takes up one note.
func (c *commitment) note(s *Set, note *protocols.Note) {
	c.concerned = c.concerned || note.Kind != protocols.Halted
	switch note.Kind {
	case notes.TxnStarted:
		t := c.transaction(note.Slot)
		if u, ok := note.Value.(notes.TxnInfo); ok && !t.begun {
			t.begun, t.participants, t.at = true, u.Participants, s.step.Time
			t.votes, t.fates = slices.Grow(t.votes, len(t.participants)), slices.Grow(t.fates, len(t.participants))
		}
	case notes.Voted:
		c.voted(s, c.transaction(note.Slot), note.Text)
	case notes.Decided:
		c.decided(s, c.transaction(note.Slot), note.Text)
	case protocols.Halted:
		c.halted[s.step.Node] = true
	}
}

func (c *commitment) transaction(number uint64) *undertaking {
	t := c.known[number]
	if t == nil {
		t = &undertaking{number: number}
		c.known[number] = t
		c.transactions = append(c.transactions, t)
	}
	return t
}

// vote returns the vote of a node, nil if it has not voted.
func (t *undertaking) vote(node protocols.NodeID) *ballot {
	for i := range t.votes {
		if t.votes[i].node == node {
			return &t.votes[i]
		}
	}
	return nil
}

// YesVote is a participant's YES to a transaction: until it decides it holds at least as
// many locks as when it voted.
type YesVote struct {
	Node        protocols.NodeID
	Transaction uint64
	Locks       int
	Decided     bool
}

// HoldsEnoughLocks reports whether a participant holding this many of its locks keeps the promise.
func (p YesVote) HoldsEnoughLocks(locks int) bool { return p.Decided || locks >= max(p.Locks, 1) }

// YesVotes returns all of them.
func (s *Set) YesVotes() (promises []YesVote) {
	if s.commitment == nil {
		return nil
	}
	for _, t := range s.commitment.transactions {
		for _, b := range t.votes {
			if b.text == notes.VoteYes {
				promises = append(promises, b.promise(t))
			}
		}
	}
	return promises
}

func (b *ballot) promise(t *undertaking) YesVote { return YesVote{b.node, t.number, b.locks, b.over} }

// CommittedTxns returns the transactions that some node has reported as committed.
func (s *Set) CommittedTxns() (numbers []uint64) {
	if s.commitment == nil {
		return nil
	}
	for _, t := range s.commitment.transactions {
		if t.committed() {
			numbers = append(numbers, t.number)
		}
	}
	return numbers
}

func (t *undertaking) committed() bool {
	return slices.ContainsFunc(t.fates, func(d fate) bool { return d.text == notes.Commit })
}

// doubtful tells whether a participant has voted YES and not decided.
func (b *ballot) doubtful() bool { return b.text == notes.VoteYes && !b.over }

func (c *commitment) voted(s *Set, t *undertaking, text string) {
	node := s.step.Node
	if b := t.vote(node); b != nil {
		if b.text != notes.VoteNo || text == notes.VoteNo {
			return // it repeats itself
		}
		// Its NO was forgotten in a crash, or never arrived: it binds nobody.
		t.votes = slices.DeleteFunc(t.votes, func(b ballot) bool { return b.node == node })
	}
	b := ballot{node: node, text: text, step: s.step.Number}
	if p := participant(s.view, node); p != nil {
		b.locks, b.pending = p.Locked(t.number), p.Pending(t.number)
	}
	t.votes = append(t.votes, b)
	if b.doubtful() && !slices.Contains(c.open, t) {
		c.open = append(c.open, t)
	}
}

func (c *commitment) decided(s *Set, t *undertaking, text string) {
	d := fate{node: s.step.Node, text: text, step: s.step.Number}
	first := !slices.ContainsFunc(t.fates, func(f fate) bool { return f.node == d.node && f.text == d.text })
	for _, r := range s.told[transactions] {
		r.decided(s, t, d, first)
	}
	if first {
		t.fates = append(t.fates, d)
	}
	// A coordinator that is also a participant has decided in both roles only once its
	// locks are gone.
	if b := t.vote(d.node); b != nil && b.doubtful() {
		if p := participant(s.view, d.node); p == nil || p.Locked(t.number) == 0 {
			b.over = true
		}
	}
}

// participant returns a running node's resources, or nil if it is not a participant.
func participant(v View, node protocols.NodeID) commit.Resource {
	if p, ok := protocols.As[commit.Participant](v.Node(node)); ok {
		return p.Resource()
	}
	return nil
}
