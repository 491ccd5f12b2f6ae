package paxos

import (
	"cmp"
	"math/bits"
	"reflect"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/steprule"
)

// The observer checks each step of a node against the rules for one acceptor, learner and leader
// (package steprule). It takes no part in the protocol. It deliberately repeats the node's counting
// of quorums, so that a mistake there does not hide itself.

// observer checks the steps of one incarnation of a node.
type observer struct {
	// n and s are the node and the step that are being checked.
	n *Node          `codec:"-"`
	s *steprule.Step `codec:"-"`
	// timers holds the node's running timers.
	timers steprule.Timers
	// before is the state of the node before the step.
	before observedState
	// current holds what the node has sent and counted in the latest ballot that it has started.
	current ballotRecord
	// replies holds what each acceptor has confirmed in that ballot.
	replies steprule.Replies[Member, replyRecord]
	// grant is the last lease that the node has granted.
	grant LeaseGrant
	// reads holds the unanswered reads.
	reads steprule.Reads
}

// observedState is the part of a node's state that the observer compares across a step.
type observedState struct {
	promised, ballot      Ballot
	stage                 Stage
	chosen, next, silence uint64
	leader                protocols.NodeID
	configurations        []Configuration
	lostVotes             VoteBound
	lease                 LeaseGrant
	leaseExpiry           time.Duration
	stalled, diverged     bool
	// responders counts the promises, and firstVotes the votes for the first open slot.
	responders, firstVotes int
	// ackedRounds is the sum of the rounds that the other nodes have answered.
	ackedRounds uint64
}

// observedRounds is the number of rounds of heartbeats whose times the observer remembers.
const observedRounds = 2 * maxTrackedRounds

// ballotRecord holds what a candidate or leader has sent and received in one ballot.
type ballotRecord struct {
	ballot Ballot
	// votes[i] is the bit set of the other acceptors that have accepted slot observedState.chosen+1+i.
	votes []uint64
	// preparedFrom is the first slot of the last configuration whose promises were found to suffice.
	preparedFrom uint64
	// sentRound is the last round of heartbeats that was sent, and sentAt holds the times of the last
	// rounds, by round modulo observedRounds.
	sentRound uint64
	sentAt    [observedRounds]time.Duration
}

// replyRecord holds what one acceptor has confirmed in one ballot.
type replyRecord struct {
	// promised is true once the last part of a promise has arrived, and chosen is the lowest last
	// chosen slot that such a part has reported.
	promised bool
	chosen   uint64
	// round is the last round of heartbeats that was answered, and lease is when that grant ends.
	round uint64
	lease time.Duration
}

// NewObserver returns a checker of the node's steps. It implements steprule.Observable.
func (*Node) NewObserver() steprule.Observer { return &observer{} }

// Observe checks one step of the node.
func (o *observer) Observe(s *steprule.Step) {
	n := s.Node.(*Node)
	o.n = n
	o.s = s
	p := &n.Proposer
	after := observedState{
		promised: n.Promised, ballot: p.Ballot, stage: p.Stage, chosen: n.Chosen, next: p.Next, silence: n.Silence, leader: n.Leader,
		configurations: n.Configurations, lostVotes: n.LostVotes, lease: n.Lease, leaseExpiry: p.LeaseExpiry,
		stalled: n.DiskHealth.Stalled, diverged: n.DivergedFrom != 0, responders: bits.OnesCount64(p.Responders),
	}
	if len(p.Open) > 0 {
		after.firstVotes = bits.OnesCount64(p.Open[0].Votes)
	}
	for position, round := range p.AckedRound {
		if position != n.Position {
			after.ackedRounds += round
		}
	}
	if s.Boot != nil {
		o.checkRecovery(s.Boot)
	} else {
		o.checkStep(&after)
	}
	o.timers.Track(s)
	o.timers.Require(s, protocols.Timer{Name: timerTick}, true)
	o.timers.Require(s, protocols.Timer{Name: timerElection}, n.ElectionTimerSet)
	o.before = after
}

// checkStep checks any step but the first. after is the node's state after the step.
func (o *observer) checkStep(after *observedState) {
	n := o.n
	s := o.s
	b := &o.before
	if after.stage >= Preparing && after.ballot != o.current.ballot {
		o.current = ballotRecord{ballot: after.ballot, votes: o.current.votes[:0]}
		o.replies.Reset()
		steprule.Require(s, steprule.Election, after.ballot > b.promised, "steprule.election.old-ballot", after.ballot, b.promised)
	}
	from, message := s.Received()
	if o.isStale(message) {
		o.checkStale(message, after)
	} else if !s.Withheld && !b.stalled && !b.diverged {
		o.recordMessage(from, message)
	}
	if n.Promised != b.promised {
		o.checkNewPromise(message)
	}
	if n.LostVotes != b.lostVotes && b.lostVotes.Slot > n.Chosen {
		steprule.RequireMonotonic(s, n.LostVotes.Slot >= b.lostVotes.Slot, "LostVotes.Slot", n.LostVotes.Slot, b.lostVotes.Slot)
	}
	if n.Chosen != b.chosen {
		o.checkChosen(message)
	}
	if after.stage >= Recovering {
		o.checkLeader()
	}
	o.trackReads(from, message)
	o.checkEffects()
	if after.leaseExpiry > b.leaseExpiry {
		isGranted := after.leaseExpiry <= s.Clock || o.holdsLeaseUntil(after.leaseExpiry)
		steprule.Require(s, steprule.LeaseGrant, isGranted && after.leaseExpiry <= s.Clock+n.Options.HolderLease, "steprule.lease.no-quorum", after.leaseExpiry, 0)
	}
	if after.stage != Established {
		o.reads.OnNotLeading()
	}
	if s.ShouldCheckDisk(n.Promised != b.promised) {
		o.checkWritten()
	}
}

// configurationOf returns the element of configurations that votes on slot, or the first if none does.
func configurationOf(configurations []Configuration, slot uint64) *Configuration {
	found := &configurations[0]
	for i := range configurations {
		if configurations[i].From <= slot {
			found = &configurations[i]
		}
	}
	return found
}

// requiredOf returns the size of a quorum of c. configured is the value of q1 or q2, or 0 for a
// majority.
func requiredOf(c *Configuration, configured int) int {
	if configured > 0 {
		return configured
	}
	return (len(c.Members) + 2) / 2
}

// self returns the acceptor that the observed node is.
func (o *observer) self() Member { return Member{o.n.Self, o.n.Incarnation.Disk} }

// VotingIdentity implements steprule.Voter.
func (n *Node) VotingIdentity() uint64 { return n.Incarnation.Disk }

// changedByRestart lists the fields that need not have the same value after a restart.
var changedByRestart = []string{
	// These come from the settings.
	"Nodes", "Position", "Options",
	// These are volatile.
	"HighestSeen", "Storage", "CatchUp", "Outgoing", "Receivers", "Incoming", "Leader", "Silence", "ElectionTimerSet", "FailedAttempts", "Proposer", "Lease", "Writes", "Reads", "AppliedChanges",
	"LargeReplies", "IsSuccessor",
	// These describe the health of one process.
	"DivergedFrom", "QuorumLossReported", "DiskHealth", "Candidacy",
	// These come from the disk, but may lag or advance. checkRecovery says how.
	"Promised", "LastDamagedSlot", "Incarnation.Boots", "Log", "Chosen", "Lineage", "DurableChosen", "Configurations", "Disks", "Sessions", "Snapshot",
}

// haveSameDisks reports whether two states agree on the disk of every node that both have in their configuration.
func haveSameDisks(a, b *Node) bool {
	for p, id := range a.Nodes {
		if other, known := b.positionOf(id); known && a.Disks[p] != b.Disks[other] {
			return false
		}
	}
	return true
}

// checkRecovery compares a node that has just started with its disk, and with its state before the crash.
func (o *observer) checkRecovery(boot *steprule.Boot) {
	n := o.n
	s := o.s
	meta, hasMeta := boot.Disk.Meta.(Meta)
	snapshot, _ := boot.Disk.Snapshot.(Snapshot)
	o.requireRecovered(meta.Promised, meta.Boots, meta.LostVotes)
	steprule.RequireRecovered(s, n.Chosen >= snapshot.Slot, "Chosen", n.Chosen, snapshot.Slot)
	for _, record := range boot.Disk.Log {
		if vote, intact := record.(Vote); intact {
			o.requireVote(vote.Slot, vote.Ballot, false)
		}
	}
	if previous, ok := steprule.PreviousNode[*Node](s); ok {
		o.requireRecovered(previous.Promised, previous.Incarnation.Boots, previous.LostVotes)
		isDamaged := boot.Disk.DescribeDamage() != ""
		for i, e := range previous.Log.Entries {
			slot := previous.Log.First + uint64(i)
			o.requireVote(slot, e.Ballot, isDamaged)
			if kept := n.Log.entryAt(slot); kept != nil && kept.Ballot == e.Ballot {
				steprule.RequireKeptEntry(s, reflect.DeepEqual(kept.Value, e.Value), slot)
			}
		}
		if !isDamaged && !previous.DiskDamaged {
			steprule.RequireKept(s, previous, changedByRestart...)
		}
		if !isDamaged && previous.Log.First > 0 {
			compacted := min(previous.Log.First-1, previous.Chosen)
			steprule.RequireRecovered(s, n.Chosen >= compacted, "Chosen", n.Chosen, compacted)
		}
		for _, c := range previous.Configurations {
			if c.DecidedIn <= n.Chosen && c.From > n.Configurations[0].From {
				found := configurationOf(n.Configurations, c.From)
				steprule.RequireRecovered(s, found.From == c.From && slices.Equal(found.Members, c.Members), "Configuration.From", found.From, c.From)
			}
		}
		if n.Chosen == previous.Chosen {
			found := n.latestConfiguration()
			c := previous.latestConfiguration()
			steprule.RequireRecovered(s, found.From == c.From && haveSameDisks(n, previous), "Configuration.From", found.From, c.From)
		}
	}
	if hasMeta {
		o.grant.Until = s.Clock + n.Options.GranterLease
	}
}

// requireRecovered checks that a node that has just started still knows the given promise, number
// of starts and bound on lost votes.
func (o *observer) requireRecovered(promised Ballot, boots uint32, lost VoteBound) {
	n := o.n
	s := o.s
	steprule.RequireRecovered(s, n.Promised >= promised, "Promised", n.Promised, promised)
	steprule.RequireRecovered(s, n.Incarnation.Boots > boots, "Incarnation.Boots", uint64(n.Incarnation.Boots), uint64(boots+1))
	if lost.Slot > n.Chosen {
		steprule.RequireRecovered(s, n.LostVotes.Slot >= lost.Slot, "LostVotes.Slot", n.LostVotes.Slot, lost.Slot)
		steprule.RequireRecovered(s, n.LostVotes.Ballot >= lost.Ballot, "LostVotes.Ballot", n.LostVotes.Ballot, lost.Ballot)
	}
}

// requireVote checks that a node that has just started knows of its vote in the given slot and
// ballot, unless the slot is chosen. If mayBeLost is true, it only has to know that it may have voted.
func (o *observer) requireVote(slot uint64, ballot Ballot, mayBeLost bool) {
	n := o.n
	known := o.ballotAt(slot)
	ok := slot <= n.Chosen || known >= ballot || mayBeLost && slot <= n.LostVotes.Slot && ballot <= n.LostVotes.Ballot
	steprule.Require(o.s, steprule.Recovery, ok, "steprule.forgotten-vote", slot, ballot)
}

// ballotAt returns the ballot of the node's vote in a slot, or 0 if it has none.
func (o *observer) ballotAt(slot uint64) Ballot {
	if l := &o.n.Log; slot >= l.First && slot-l.First < uint64(len(l.Entries)) {
		return l.Entries[slot-l.First].Ballot
	}
	return 0
}

// checkWritten checks that the disk has what the node has in memory, now that no write is in flight.
func (o *observer) checkWritten() {
	n := o.n
	s := o.s
	meta, _ := s.Durable().Meta.(Meta)
	steprule.RequireWritten(s, "Promised", n.Promised, meta.Promised)
	steprule.RequireWritten(s, "Incarnation.Boots", uint64(n.Incarnation.Boots), uint64(meta.Boots))
	if last := n.Log.nextSlot() - 1; o.ballotAt(last) != 0 {
		steprule.RequireWritten(s, "VoteLimit.Slot", max(last, meta.VoteLimit.Slot), meta.VoteLimit.Slot)
		steprule.RequireWritten(s, "VoteLimit.Ballot", max(o.ballotAt(last), meta.VoteLimit.Ballot), meta.VoteLimit.Ballot)
	}
	steprule.RequireNothingDeferred(s, len(n.Storage.Deferred))
}

// isStale reports whether message is a request in a ballot below the node's promise, or a reply in
// a ballot that is not the node's current one.
func (o *observer) isStale(message protocols.Message) bool {
	b := &o.before
	switch m := message.(type) {
	case Accept:
		return m.Ballot < b.promised
	case Commit:
		return m.Ballot < b.promised
	case Heartbeat:
		return m.Ballot < b.promised
	case Prepare:
		return m.Ballot < b.promised
	case Handover:
		return m.Ballot < b.promised
	case Accepted:
		return m.Ballot != b.ballot
	case HeartbeatReply:
		return m.Ballot != b.ballot
	case Promise:
		return m.Ballot != b.ballot
	case PreVoteReply:
		return m.Ballot != b.ballot
	}
	return false
}

// checkStale checks that a message of an earlier ballot has changed nothing, and got no positive reply.
func (o *observer) checkStale(message protocols.Message, after *observedState) {
	s := o.s
	b := &o.before
	if after.stalled || after.stage == 0 && b.stage >= Preparing {
		return // A timeout has ended the node's attempt to lead, whatever the event was.
	}
	steprule.RequireUnchanged(s, "Promised", after.promised, b.promised)
	steprule.RequireUnchanged(s, "Chosen", after.chosen, b.chosen)
	steprule.RequireUnchanged(s, "Leader", uint64(after.leader), uint64(b.leader))
	steprule.RequireUnchanged(s, "Silence", after.silence, b.silence)
	steprule.RequireUnchanged(s, "Lease.Until", after.lease.Until, b.lease.Until)
	steprule.RequireUnchanged(s, "Proposer.Stage", after.stage, b.stage)
	steprule.RequireUnchanged(s, "count(Proposer.Responders)", after.responders, b.responders)
	steprule.RequireUnchanged(s, "count(Proposer.Open[0].Votes)", after.firstVotes, b.firstVotes)
	steprule.RequireUnchanged(s, "sum(Proposer.AckedRound)", after.ackedRounds, b.ackedRounds)
	if m, ok := message.(Accept); ok && m.First > after.chosen {
		_, isAccepted := findReply(o, func(reply Accepted) bool { return reply.Ballot == m.Ballot && reply.First == m.First }, false)
		steprule.Require(s, steprule.StaleMessage, !isAccepted, "steprule.stale-reply", m.Ballot, b.promised)
	}
}

// findReply returns a matching message of type M that the node has sent in this step. If
// includeDeferred is true, it also considers the last message that waits for the disk.
func findReply[M any](o *observer, matches func(M) bool, includeDeferred bool) (reply M, found bool) {
	for _, effect := range o.s.Effects {
		if send, ok := effect.(protocols.Send); ok {
			reply, found = send.Message.(M)
			if found && matches(reply) {
				return reply, true
			}
		}
	}
	if deferred := o.n.Storage.Deferred; includeDeferred && len(deferred) > 0 {
		reply, found = deferred[len(deferred)-1].Message.(M)
		return reply, found && matches(reply)
	}
	return reply, false
}

// recordMessage records a message that is not stale, and checks the node's reply to it.
func (o *observer) recordMessage(from protocols.NodeID, message protocols.Message) {
	n := o.n
	c := &o.current
	switch m := message.(type) {
	case Prepare:
		o.checkPromise(m)
	case Accept:
		o.checkAccept(&m)
	case Promise:
		if m.Next == 0 {
			o.replies.Of(Member{from, m.Disk}).recordPromise(m.Chosen)
		}
	case Accepted:
		position := slices.Index(n.Nodes, from)
		for slot := max(m.First, o.before.chosen+1); slot <= m.Last && slot < o.before.next; slot++ {
			i := int(slot - o.before.chosen - 1)
			for len(c.votes) <= i {
				c.votes = append(c.votes, 0)
			}
			if slices.Contains(configurationOf(o.before.configurations, slot).Members, Member{from, m.Disk}) {
				c.votes[i] |= 1 << position
			}
		}
	case HeartbeatReply:
		if r := o.replies.Of(Member{from, m.Disk}); m.Round > r.round && m.Round <= c.sentRound {
			// For a forgotten round, the time of the oldest remembered one is an upper bound.
			round := max(m.Round+observedRounds-1, c.sentRound) - observedRounds + 1
			r.round, r.lease = m.Round, c.sentAt[round%observedRounds]+n.Options.HolderLease
		}
	}
}

// recordPromise records a complete promise, which reports the slots up to `chosen` as chosen.
func (r *replyRecord) recordPromise(chosen uint64) {
	if !r.promised || chosen < r.chosen {
		r.promised = true
		r.chosen = chosen
	}
}

// checkPromise checks that the promise with which the node answers m, if any, reports all its votes.
func (o *observer) checkPromise(m Prepare) {
	n := o.n
	s := o.s
	promise, found := findReply(o, func(p Promise) bool { return p.Ballot == m.Ballot }, true)
	if !found || o.before.promised == m.Ballot { // The promise that was found may answer an earlier copy of m.
		return
	}
	steprule.Require(s, steprule.Election, promise.Chosen == n.Chosen, "steprule.election.chosen", promise.Chosen, n.Chosen)
	if n.LostVotes.Slot > n.Chosen {
		steprule.Require(s, steprule.Election, promise.LostVotes == n.LostVotes, "steprule.election.vote-omitted", n.LostVotes.Slot, n.LostVotes.Ballot)
	}
	votes := promise.Accepted
	for slot := max(m.From, n.Chosen+1); slot < cmp.Or(promise.Next, n.Log.nextSlot()); slot++ {
		for len(votes) > 0 && votes[0].Slot < slot {
			votes = votes[1:]
		}
		if ballot := o.ballotAt(slot); ballot != 0 {
			isReported := len(votes) > 0 && votes[0].Slot == slot && votes[0].Ballot == ballot
			steprule.Require(s, steprule.Election, isReported, "steprule.election.vote-omitted", slot, ballot)
		}
	}
}

// checkAccept checks that a node that acknowledges m has promised its ballot and keeps its values.
func (o *observer) checkAccept(m *Accept) {
	n := o.n
	if _, found := findReply(o, func(reply Accepted) bool { return reply.Ballot == m.Ballot && reply.First == m.First }, true); !found {
		return
	}
	steprule.RequireMonotonic(o.s, n.Promised >= m.Ballot, "Promised", n.Promised, m.Ballot)
	for slot := max(m.First, n.Chosen+1); slot < m.First+uint64(len(m.Values)); slot++ {
		steprule.Require(o.s, steprule.CommitQuorum, o.ballotAt(slot) >= m.Ballot, "steprule.commit.not-accepted", slot, m.Ballot)
	}
}

// checkNewPromise checks a step in which the node's promise has changed. message is its event, if any.
func (o *observer) checkNewPromise(message protocols.Message) {
	n := o.n
	s := o.s
	steprule.RequireMonotonic(s, n.Promised > o.before.promised, "Promised", n.Promised, o.before.promised)
	switch message.(type) {
	case Accept, Learn: // The ballot already has its quorum of promises.
	default:
		if n.Options.Reads == ReadLease {
			until := o.boundUntil(n.Promised.Leader())
			steprule.Require(s, steprule.LeaseGrant, until == 0, "steprule.lease.broken", s.Clock, until)
		}
	}
}

// boundUntil returns the end of the running leases that the node has granted to others than candidate,
// or 0 if there are none.
func (o *observer) boundUntil(candidate protocols.NodeID) time.Duration {
	until := o.grant.Until
	if candidate == o.grant.To {
		until = o.grant.EarlierUntil
	}
	if until <= o.s.Clock {
		return 0
	}
	return until
}

// checkGrant records that the node grants leader a lease, and checks that its running leases to others
// still bind it.
func (o *observer) checkGrant(leader protocols.NodeID) {
	n := o.n
	s := o.s
	if n.Options.Reads != ReadLease {
		return
	}
	until := o.boundUntil(leader)
	isKept := until == 0 || n.leaseForbids(until-1, leader)
	steprule.Require(s, steprule.LeaseGrant, isKept, "steprule.lease.forgotten", s.Clock, until)
	o.grant = LeaseGrant{To: leader, Until: s.Clock + n.Options.GranterLease, EarlierUntil: until}
}

// checkChosen checks a step in which the node's last chosen slot has changed.
func (o *observer) checkChosen(message protocols.Message) {
	n := o.n
	s := o.s
	b := &o.before
	steprule.RequireMonotonic(s, n.Chosen > b.chosen || b.diverged, "Chosen", n.Chosen, b.chosen)
	switch m := message.(type) {
	case Accept:
		o.checkLearned(m.Ballot, m.Chosen)
	case Commit:
		o.checkLearned(m.Ballot, m.Chosen)
	case Heartbeat:
		o.checkLearned(m.Ballot, m.Chosen)
	case Learn:
		last := max(m.First+uint64(len(m.Values))-1, n.DurableChosen)
		steprule.Require(s, steprule.CommitQuorum, n.Chosen <= last, "steprule.commit.follower", n.Chosen, last)
	case SnapshotPart:
		last := max(m.Slot, n.DurableChosen)
		steprule.Require(s, steprule.CommitQuorum, n.Chosen <= last, "steprule.commit.follower", n.Chosen, last)
	default:
		for slot := b.chosen + 1; slot <= n.Chosen; slot++ {
			c := configurationOf(b.configurations, slot)
			missing := requiredOf(c, n.Options.Q2) - o.countVotes(slot-b.chosen-1)
			ok := missing <= 0 || missing == 1 && slices.Contains(c.Members, o.self()) && checkVoteDurable(s.Durable(), slot, b.ballot).IsZero()
			steprule.Require(s, steprule.CommitQuorum, ok && slot < b.next, "steprule.commit.no-quorum", slot, b.ballot)
		}
	}
	o.current.votes = slices.Delete(o.current.votes, 0, int(min(n.Chosen-b.chosen, uint64(len(o.current.votes)))))
}

// countVotes returns how many other acceptors have accepted the open slot at the given offset.
func (o *observer) countVotes(offset uint64) int {
	if offset >= uint64(len(o.current.votes)) {
		return 0
	}
	return bits.OnesCount64(o.current.votes[offset])
}

// checkLearned checks the slots that a follower has applied because the leader of the given ballot
// reported the log as chosen up to `chosen`. Only its votes in that ballot are known to be chosen.
func (o *observer) checkLearned(ballot Ballot, chosen uint64) {
	n := o.n
	s := o.s
	steprule.Require(s, steprule.CommitQuorum, n.Chosen <= chosen, "steprule.commit.follower", n.Chosen, chosen)
	for slot := max(o.before.chosen+1, n.Log.First); slot <= n.Chosen; slot++ {
		steprule.Require(s, steprule.CommitQuorum, o.ballotAt(slot) == ballot, "steprule.commit.other-ballot", slot, ballot)
	}
}

// checkLeader checks a node that has completed phase 1: that it had the promises for it, and that
// its first open slot lacks a quorum of votes.
func (o *observer) checkLeader() {
	n := o.n
	s := o.s
	p := &o.n.Proposer
	c := configurationOf(n.Configurations, n.Chosen+1)
	if o.before.stage < Recovering {
		o.checkPrepared(c)
	}
	if p.Next > n.Chosen+1 {
		votes := o.countVotes(0)
		if s.Synced && slices.Contains(c.Members, o.self()) {
			votes++
		}
		steprule.Require(s, steprule.CommitProgress, votes < requiredOf(c, n.Options.Q2), "steprule.progress.commit", n.Chosen, n.Chosen+1)
	}
	if p.Next > o.before.next && p.Next > n.Chosen+1 {
		last := p.Next - 1
		steprule.Require(s, steprule.Membership, last <= n.Chosen+n.Options.Alpha, "steprule.members.unknown", last, n.Chosen+n.Options.Alpha)
		if c := configurationOf(n.Configurations, last); c.From != o.current.preparedFrom {
			o.checkPrepared(c)
		}
	}
}

// checkPrepared checks that a phase 1 quorum of c has promised the node's ballot, and that the node
// has learned the slots that those acceptors know to be chosen.
func (o *observer) checkPrepared(c *Configuration) {
	count := 0
	for _, member := range c.Members {
		r := o.replies.Of(member)
		if r.promised && r.chosen <= o.n.Chosen || member == o.self() && checkPromiseDurable(o.s.Durable(), o.current.ballot).IsZero() {
			count++
		}
	}
	steprule.Require(o.s, steprule.Election, count >= requiredOf(c, o.n.Options.Q1), "steprule.election.no-quorum", o.current.ballot, 0)
	o.current.preparedFrom = c.From
}

// blocksElections reports whether every phase 1 quorum of c includes this node, or an acceptor
// whose replies satisfy `holds`.
func (o *observer) blocksElections(c *Configuration, holds func(*replyRecord) bool) bool {
	others := 0
	for _, member := range c.Members {
		if member != o.self() && !holds(o.replies.Of(member)) {
			others++
		}
	}
	return others < requiredOf(c, o.n.Options.Q1)
}

// holdsLeaseUntil reports whether enough acceptors have granted the leader a lease up to the given time.
func (o *observer) holdsLeaseUntil(until time.Duration) bool {
	n := o.n
	return n.Options.Reads == ReadLease && o.blocksElections(configurationOf(n.Configurations, n.Chosen+1), func(r *replyRecord) bool { return r.lease >= until })
}

// trackReads records the reads and read indexes that have arrived, and which reads are confirmed.
func (o *observer) trackReads(from protocols.NodeID, message protocols.Message) {
	n := o.n
	if n.Options.Reads == ReadLocal || n.Options.Reads == ReadLog {
		return
	}
	o.reads.OnRequested(o.s, &n.Sessions)
	switch m := message.(type) {
	case ReadIndex:
		o.reads.OnPeerRead(peerRead(from, m.Incarnation, m.Number))
	case ReadIndexReply:
		if m.Incarnation == n.Incarnation {
			o.reads.OnIndexReceived(m.Number, m.Index)
		}
	}
	if n.Proposer.Stage == Established || o.before.stage == Established {
		o.reads.Confirm(o.current.sentRound, o.before.chosen, o.isConfirmed)
	}
}

// isConfirmed reports whether the leader may answer a read that arrived after the given round of
// heartbeats, when it had applied the slots up to `chosen`.
func (o *observer) isConfirmed(round, chosen uint64) bool {
	n := o.n
	hasAnswered := func(r *replyRecord) bool { return r.round > round }
	for i := range n.Configurations {
		c := &n.Configurations[i]
		if c.From <= n.Chosen+1 && c.From >= configurationOf(n.Configurations, chosen+1).From && o.blocksElections(c, hasAnswered) {
			return true
		}
	}
	var answered uint64 // If all nodes have answered, none of them leads, whatever disks they have.
	for i, member := range o.replies.Peers {
		if hasAnswered(&o.replies.Records[i]) {
			answered |= 1 << slices.Index(n.Nodes, member.Node)
		}
	}
	return bits.OnesCount64(answered) == len(n.Nodes)-1 || o.holdsLeaseUntil(o.s.Clock+1)
}

// peerRead identifies a request for a read index.
func peerRead(from protocols.NodeID, incarnation Incarnation, number uint64) steprule.PeerRead {
	return steprule.PeerRead{From: from, Disk: incarnation.Disk, Incarnation: uint64(incarnation.Boots), Number: number}
}

// checkEffects checks the replies and messages that the step has produced.
func (o *observer) checkEffects() {
	for _, effect := range o.s.Effects {
		switch e := effect.(type) {
		case protocols.Reply:
			o.reads.CheckReply(o.s, e, o.n.Chosen)
		case protocols.Send:
			o.checkSend(e.To, e.Message)
		}
	}
}

// checkSend checks a message that the node sends.
func (o *observer) checkSend(to protocols.NodeID, message protocols.Message) {
	n := o.n
	s := o.s
	c := &o.current
	var announced uint64
	switch m := message.(type) {
	case Accept:
		announced = m.Chosen
	case Commit:
		announced = m.Chosen
	case Learn:
		announced = m.First + uint64(len(m.Values)) - 1
	case Heartbeat:
		announced = m.Chosen
		o.checkGrant(n.Self)
		if m.Ballot == c.ballot && m.Round > c.sentRound {
			c.sentRound = m.Round
			c.sentAt[m.Round%observedRounds] = s.Clock
		}
	case HeartbeatReply:
		o.checkGrant(to)
		steprule.Require(s, steprule.StaleMessage, m.Ballot >= o.before.promised, "steprule.stale-reply", m.Ballot, o.before.promised)
		_, request := s.Received()
		if heartbeat, ok := request.(Heartbeat); ok {
			if m.Round != 0 {
				steprule.Require(s, steprule.ReadQuorum, m.Round <= heartbeat.Round, "steprule.read.echo", m.Round, heartbeat.Round)
			}
		}
	case ReadIndex:
		meta, _ := s.Durable().Meta.(Meta)
		o.reads.CheckIndexRequest(s, peerRead(n.Self, m.Incarnation, m.Number), uint64(meta.Boots))
	case ReadIndexReply:
		o.reads.CheckIndex(s, peerRead(to, m.Incarnation, m.Number), m.Index)
	}
	if announced > 0 {
		steprule.Require(s, steprule.CommitQuorum, announced <= n.Chosen, "steprule.commit.announced", announced, n.Chosen)
	}
}
