package raft

import (
	"reflect"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pending"
	"quorumlab/protocols/support/steprule"
)

// The observer checks each step of a node against the rules of the thesis (package steprule). It
// takes no part in the protocol. It deliberately repeats the node's comparisons of logs and its
// counting of quorums, so that a mistake in those does not hide itself.

// observer checks the steps of one incarnation of a node.
type observer struct {
	// n and s are the node and the step that are being checked.
	n *Node          `codec:"-"`
	s *steprule.Step `codec:"-"`
	// timers holds the node's running timers.
	timers steprule.Timers
	// before is the state of the node before the step.
	before observedState
	// current holds what the messages of the node's current term have shown.
	current termRecord
	// replies holds what each server has confirmed in that term.
	replies steprule.Replies[Server, replyRecord]
	// config is the last configuration in the log, and committedConfig the last committed one.
	config, committedConfig Configuration
	// grantedUntil is the time until which a leader may rely on this node for its lease. It is 0
	// if there has been no such lease, which is not the same as a time, since a clock may be negative.
	grantedUntil time.Duration
	// reads holds the unanswered reads.
	reads steprule.Reads
}

// observedState is the part of a node's state that the observer compares across a step.
type observedState struct {
	meta                  Meta
	log                   Log
	role                  Role
	leader                protocols.NodeID
	commit                uint64
	lease, leaderLeaseEnd time.Duration
	stalled               bool
	peers                 progressTotals
}

// progressTotals holds the sums of the fields of Progress over all servers.
type progressTotals struct {
	votes, match, round, missedHeartbeats uint64
	lease                                 time.Duration
}

// termRecord holds what a node has sent and received in one term.
type termRecord struct {
	// candidateLast is the end of the node's log when it became a candidate, and isTransfer is true
	// if the leader had asked it to.
	candidateLast Position
	isTransfer    bool
	// noopIndex is the index of the first entry of the term, if this node was elected.
	noopIndex uint64
	// sentRound is the last round of heartbeats that this node has sent as the leader.
	sentRound uint64
	// requested holds the highest index at which the leader's log is known to match this node's,
	// and the highest round and lease that the leader has asked this node to confirm. The
	// leader may be this node.
	requested replyRecord
}

// replyRecord holds the highest values that a server has confirmed in one term.
type replyRecord struct {
	voted        bool
	match, round uint64
	lease        time.Duration
}

// NewObserver returns a checker of the node's steps. It implements steprule.Observable.
func (*Node) NewObserver() steprule.Observer { return &observer{} }

// Observe checks one step of the node.
func (o *observer) Observe(s *steprule.Step) {
	n := s.Node.(*Node)
	if n.Halted {
		return
	}
	o.n = n
	o.s = s
	peers := o.sumProgress()
	if s.Boot != nil {
		o.checkRecovery(s.Boot)
	} else {
		o.checkStep(peers)
	}
	o.timers.Track(s)
	o.timers.Require(s, electionTimer, n.Role != Leader)
	o.timers.Require(s, heartbeatTimer, n.Role == Leader)
	o.timers.Require(s, retryTimer, n.Writes.Len()+len(n.Reads.List) > 0)
	b := &o.before // Assigning a whole observedState would copy everything twice.
	b.meta = n.Meta
	b.log = n.Log
	b.role = n.Role
	b.leader = n.Leader
	b.commit = n.CommitIndex
	b.peers = peers
	b.lease = n.Leadership.Lease
	b.leaderLeaseEnd = n.LeaderLeaseEnd
	b.stalled = n.DiskHealth.Stalled
}

// sumProgress adds up what the node believes about the servers. It leaves out the node's own round
// and lease, which are requests and not replies.
func (o *observer) sumProgress() (sum progressTotals) {
	for i := range o.n.Peers {
		p := &o.n.Peers[i]
		sum.match += p.Match
		if p.VoteGranted {
			sum.votes++
		}
		if p.Server != o.n.Self {
			sum.round = sum.round + p.Round
			sum.lease = sum.lease + p.Lease
			sum.missedHeartbeats = sum.missedHeartbeats + p.MissedHeartbeats
		}
	}
	return sum
}

// checkStep checks any step but the first. peers is the result of sumProgress after the step.
func (o *observer) checkStep(peers progressTotals) {
	n := o.n
	b := &o.before
	if n.Meta.Term != b.meta.Term {
		o.current = termRecord{}
		o.replies.Reset()
	}
	from, message := o.s.Received()
	mayCommit := b.commit
	if term, hasTerm := termOf(message); hasTerm && term < b.meta.Term {
		o.checkStale(peers)
	} else if hasTerm {
		_, isRequestVote := message.(RequestVote)
		mayIgnore := !o.wasHandled() || isRequestVote && n.Options.Lease > 0
		steprule.Require(o.s, steprule.Election, term <= n.Meta.Term || mayIgnore, "steprule.term-ignored", n.Meta.Term, term)
		if term == n.Meta.Term {
			mayCommit = max(mayCommit, o.recordMessage(from, message))
		}
	}
	if m, ok := message.(RepairChunk); ok && n.Log.Base == m.Last && !logHas(&b.log, m.Last) {
		mayCommit, o.committedConfig = m.Last.Index, m.Configuration
	}
	oldConfig := o.config
	isMetaChanged := n.Meta != b.meta
	o.checkMonotonic(isMetaChanged)
	o.checkLog()
	o.checkElection(from, message)
	o.checkGrant()
	leads := n.Role == Leader || b.role == Leader && n.Meta.Term == b.meta.Term
	if leads {
		o.checkLeader(&oldConfig, peers)
	} else if n.CommitIndex != b.commit {
		steprule.Require(o.s, steprule.CommitQuorum, n.CommitIndex <= mayCommit, "steprule.commit.follower", n.CommitIndex, mayCommit)
	}
	o.trackReads(from, message, leads, &oldConfig)
	o.checkEffects()
	if n.Role != Leader {
		o.reads.OnNotLeading()
	}
	if o.s.ShouldCheckDisk(isMetaChanged || lastOf(&n.Log) != lastOf(&b.log)) {
		o.checkWritten()
	}
}

// termOf returns the term of a message, and whether it has one.
func termOf(message protocols.Message) (term uint64, hasTerm bool) {
	switch m := message.(type) {
	case AppendEntries:
		return m.Term, true
	case AppendReply:
		return m.Term, true
	case PreVote:
		return m.Term, true
	case PreVoteReply:
		return m.Term, true
	case RequestVote:
		return m.Term, true
	case Vote:
		return m.Term, true
	case TimeoutNow:
		return m.Term, true
	case InstallSnapshot:
		return m.Term, true
	case SnapshotReply:
		return m.Term, true
	case StaleTerm:
		return m.Term, true
	}
	return 0, false
}

// wasHandled reports whether the node had to process the message of this step.
func (o *observer) wasHandled() bool { return !o.s.Withheld && !o.before.stalled }

// lastOf returns the position of the last entry of a log.
func lastOf(l *Log) Position {
	if len(l.Entries) == 0 {
		return l.Base
	}
	return l.Entries[len(l.Entries)-1].At
}

// logHas reports whether a log has the entry at p, or has compacted its index.
func logHas(l *Log, p Position) bool {
	if p.Index <= l.Base.Index {
		return p.Index < l.Base.Index || p == l.Base
	}
	i := p.Index - l.Base.Index - 1
	return i < uint64(len(l.Entries)) && l.Entries[i].At == p
}

// isAtLeast reports whether a log that ends at p is at least as up to date as one that ends at q.
func isAtLeast(p, q Position) bool { return p.Term > q.Term || p.Term == q.Term && p.Index >= q.Index }

// acknowledgedEnd returns the position up to which a node with the given log and metadata may have
// acknowledged entries.
func acknowledgedEnd(l *Log, meta *Meta) Position {
	if last := lastOf(l); isAtLeast(last, meta.LastBeforeDamage) {
		return last
	}
	return meta.LastBeforeDamage
}

// isQuorum reports whether a majority of the voters of c, and of its old voters, satisfy `holds`.
func isQuorum(c *Configuration, holds func(Server) bool) bool {
	for _, voters := range [][]Server{c.Voters, c.OldVoters} {
		count := 0
		for _, s := range voters {
			if holds(s) {
				count++
			}
		}
		if len(voters) > 0 && 2*count <= len(voters) {
			return false
		}
	}
	return true
}

// VotingIdentity implements steprule.Voter.
func (n *Node) VotingIdentity() uint64 { return n.Self.Disk }

// changedByRestart lists the fields that need not have the same value after a restart.
var changedByRestart = []string{
	// These come from the settings.
	"Nodes", "Options",
	// These are volatile.
	"Role", "Leader", "LeaderLeaseEnd", "BlocksCandidate", "Peers", "Leadership", "Writes", "Reads", "RetryTimerSet", "Storage", "Compaction", "IncomingSnapshot",
	// These describe the health of one process.
	"QuorumLossReported", "DiskHealth", "Candidacy",
	// These come from the disk, but may lag or advance. checkRecovery says how.
	"Meta.Term", "Meta.VotedFor", "Meta.Incarnation", "Meta.LogTerm", "Meta.LastSnapshot", "Log", "CommitIndex", "Sessions", "Configurations",
}

// checkRecovery compares a node that has just started with its disk, and with its state before the crash.
func (o *observer) checkRecovery(boot *steprule.Boot) {
	n := o.n
	s := o.s
	meta, hasMeta := boot.Disk.Meta.(Meta)
	snapshot, hasSnapshot := boot.Disk.Snapshot.(Snapshot)
	last := snapshot.Last
	for _, record := range boot.Disk.Log {
		if e, intact := record.(Entry); intact {
			last = e.At
		}
	}
	intact := boot.Disk.DescribeDamage() == ""
	o.requireRecovered(&meta, last, intact)
	steprule.RequireRecovered(s, n.CommitIndex >= snapshot.Last.Index, "CommitIndex", n.CommitIndex, snapshot.Last.Index)
	if previous, ok := steprule.PreviousNode[*Node](s); ok && !previous.Halted {
		o.requireRecovered(&previous.Meta, lastOf(&previous.Log), intact)
		if intact && !previous.Storage.Damaged {
			steprule.RequireKept(s, previous, changedByRestart...)
			for _, e := range previous.Log.entriesAfter(min(max(previous.Log.Base.Index, n.Log.Base.Index), previous.Log.last().Index)) {
				isKept := e.At.Index <= n.Log.last().Index && reflect.DeepEqual(e, n.Log.entriesAfter(e.At.Index - 1)[0])
				steprule.RequireKeptEntry(s, isKept, e.At.Index)
			}
		}
		if intact {
			index := n.Configurations[len(n.Configurations)-1].Index
			expected := previous.Configurations[len(previous.Configurations)-1].Index
			steprule.RequireRecovered(s, index == expected, "Configuration.Index", index, expected)
		}
	}
	o.committedConfig = n.Configurations[0]
	if hasSnapshot {
		o.committedConfig = snapshot.Configuration
	}
	o.before.log = Log{Base: n.Log.Base}
	o.before.commit = n.Log.Base.Index
	o.config = o.committedConfig
	o.checkLog()
	if hasMeta {
		o.grantedUntil = s.Clock + o.leaseTime()
	}
}

// requireRecovered checks that a node that has just started still has the given metadata, and a log
// that reaches last. Unless its disk is intact, it only has to know how far its log reached.
func (o *observer) requireRecovered(meta *Meta, last Position, intact bool) {
	s := o.s
	m := &o.n.Meta
	steprule.RequireRecovered(s, m.Term >= meta.Term, "Meta.Term", m.Term, meta.Term)
	steprule.RequireRecovered(s, m.Term > meta.Term || m.VotedFor == meta.VotedFor, "Meta.VotedFor", uint64(m.VotedFor.Node), uint64(meta.VotedFor.Node))
	steprule.RequireRecovered(s, m.Incarnation > meta.Incarnation, "Meta.Incarnation", m.Incarnation, meta.Incarnation+1)
	steprule.RequireRecovered(s, m.LogTerm >= meta.LogTerm, "Meta.LogTerm", m.LogTerm, meta.LogTerm)
	steprule.RequireRecovered(s, isAtLeast(m.LastSnapshot, meta.LastSnapshot), "Meta.LastSnapshot", m.LastSnapshot, meta.LastSnapshot)
	end := acknowledgedEnd(&o.n.Log, m)
	steprule.RequireRecovered(s, isAtLeast(end, meta.LastBeforeDamage), "Meta.LastBeforeDamage", end, meta.LastBeforeDamage)
	if intact {
		steprule.RequireRecovered(s, lastOf(&o.n.Log) == last, "Log.last", lastOf(&o.n.Log), last)
	} else {
		steprule.RequireRecovered(s, isAtLeast(end, last), "Meta.LastBeforeDamage", end, last)
	}
}

// checkWritten checks that the disk has what the node has in memory, now that no write is in flight.
func (o *observer) checkWritten() {
	n := o.n
	s := o.s
	disk := o.s.Durable()
	meta, _ := disk.Meta.(Meta)
	steprule.RequireWritten(s, "Meta.Term", n.Meta.Term, meta.Term)
	steprule.RequireWritten(s, "Meta.VotedFor", uint64(n.Meta.VotedFor.Node), uint64(meta.VotedFor.Node))
	steprule.RequireWritten(s, "Meta.Incarnation", n.Meta.Incarnation, meta.Incarnation)
	steprule.RequireWritten(s, "Meta.LastBeforeDamage", n.Meta.LastBeforeDamage, meta.LastBeforeDamage)
	if len(n.Log.Entries) > 0 {
		steprule.RequireWritten(s, "Meta.LogTerm", max(n.Meta.LogTerm, lastOf(&n.Log).Term), meta.LogTerm)
	}
	steprule.RequireWritten(s, "Meta.LastSnapshot.Index", max(n.Meta.LastSnapshot.Index, n.Log.Base.Index), meta.LastSnapshot.Index)
	steprule.RequireNothingDeferred(s, len(n.Storage.Deferred))
	if !n.Storage.Damaged {
		snapshot, _ := disk.Snapshot.(Snapshot)
		last := Entry{At: snapshot.Last}
		if len(disk.Log) > 0 {
			last, _ = disk.Log[len(disk.Log)-1].(Entry)
		}
		steprule.RequireWritten(s, "Log.last", lastOf(&n.Log), last.At)
		steprule.RequireWritten(s, "Log.last.Index", lastOf(&n.Log).Index, snapshot.Last.Index+uint64(len(disk.Log)))
	}
}

// checkStale checks that a message of an earlier term has changed nothing. A leader's log and commit
// index are left to the other rules, because it may go on with its own work in any step.
func (o *observer) checkStale(peers progressTotals) {
	n := o.n
	s := o.s
	b := &o.before
	if n.DiskHealth.Stalled || s.HasNote(SteppedDown) {
		return // A timeout has ended the node's role, whatever the event was.
	}
	steprule.RequireUnchanged(s, "Meta.Term", n.Meta.Term, b.meta.Term)
	steprule.RequireUnchanged(s, "Meta.VotedFor", uint64(n.Meta.VotedFor.Node), uint64(b.meta.VotedFor.Node))
	steprule.RequireUnchanged(s, "Role", n.Role, b.role)
	steprule.RequireUnchanged(s, "Leader", uint64(n.Leader), uint64(b.leader))
	steprule.RequireUnchanged(s, "LeaderLeaseEnd", n.LeaderLeaseEnd, b.leaderLeaseEnd)
	steprule.RequireUnchanged(s, "sum(Peers.VoteGranted)", peers.votes, b.peers.votes)
	steprule.RequireUnchanged(s, "sum(Peers.Match)", peers.match, b.peers.match)
	steprule.RequireUnchanged(s, "sum(Peers.Round)", peers.round, b.peers.round)
	steprule.RequireUnchanged(s, "sum(Peers.Lease)", peers.lease, b.peers.lease)
	steprule.RequireUnchanged(s, "sum(Peers.MissedHeartbeats)", peers.missedHeartbeats, b.peers.missedHeartbeats)
	steprule.Require(s, steprule.StaleMessage, !s.SetsTimer(electionTimer), "steprule.stale-timer", n.Meta.Term, 0)
	if n.Role != Leader {
		steprule.RequireUnchanged(s, "CommitIndex", n.CommitIndex, b.commit)
		steprule.RequireUnchanged(s, "Log.last", lastOf(&n.Log), lastOf(&b.log))
	}
}

// recordMessage records a message of the current term, and checks that the node has acted on it. It
// returns the index up to which the message allows a follower to commit.
func (o *observer) recordMessage(from protocols.NodeID, message protocols.Message) (mayCommit uint64) {
	n := o.n
	requested := &o.current.requested
	switch m := message.(type) {
	case Vote:
		r := o.replies.Of(Server{from, m.Disk})
		r.voted = r.voted || m.For == n.Self
	case AppendReply:
		r := o.replies.Of(Server{from, m.Disk})
		r.round = max(r.round, m.Round)
		r.lease = max(r.lease, m.Lease)
		if m.Rejected == 0 {
			r.match = max(r.match, m.Match.Index)
			if p := n.progressOf(from); n.Role == Leader && p != nil && o.wasHandled() {
				steprule.Require(o.s, steprule.CommitProgress, p.Match >= m.Match.Index, "steprule.progress.ack", p.Match, m.Match.Index)
			}
		}
	case InstallSnapshot:
		if logHas(&n.Log, m.Last) {
			requested.match = max(requested.match, m.Last.Index)
		}
		if n.Log.Base == m.Last && !logHas(&o.before.log, m.Last) {
			o.committedConfig = m.Configuration
		}
		return m.Last.Index
	case AppendEntries:
		requested.round = max(requested.round, m.Round)
		requested.lease = max(requested.lease, m.Lease)
		return o.checkAppendEntries(&m)
	}
	return 0
}

// checkAppendEntries checks how a follower has handled m, and returns the index up to which it may commit.
func (o *observer) checkAppendEntries(m *AppendEntries) (mayCommit uint64) {
	n := o.n
	s := o.s
	if o.wasHandled() {
		o.grantedUntil = s.Clock + o.leaseTime()
		steprule.Require(s, steprule.Election, n.Role == Follower, "steprule.election.not-following", n.Role, m.Term)
	}
	if !logHas(&o.before.log, m.Prev) {
		steprule.Require(s, steprule.Monotonic, lastOf(&n.Log) == lastOf(&o.before.log), "steprule.log.mismatch", lastOf(&n.Log), m.Prev)
		return 0
	}
	last := m.Prev
	if len(m.Entries) > 0 {
		last = m.Entries[len(m.Entries)-1].At
	}
	o.current.requested.match = max(o.current.requested.match, last.Index)
	mayCommit = min(m.Commit, last.Index)
	if o.wasHandled() {
		steprule.Require(s, steprule.CommitProgress, logHas(&n.Log, last), "steprule.progress.append", lastOf(&n.Log), last)
		steprule.Require(s, steprule.CommitProgress, n.CommitIndex >= mayCommit, "steprule.progress.follower", n.CommitIndex, mayCommit)
	}
	return mayCommit
}

// checkGrant checks that the lease that the node has granted still binds it, whatever its term is now.
func (o *observer) checkGrant() {
	n := o.n
	s := o.s
	if n.Options.Lease > 0 && o.grantedUntil != 0 && s.Clock < o.grantedUntil {
		steprule.Require(s, steprule.LeaseGrant, n.isBoundByLease(s.Clock), "steprule.lease.forgotten", s.Clock, o.grantedUntil)
	}
}

// leaseTime returns how long a follower's reply binds it.
func (o *observer) leaseTime() time.Duration {
	return time.Duration(o.n.Options.ElectionTicks) * o.n.Options.Tick
}

// checkMonotonic checks the values that must never go back.
func (o *observer) checkMonotonic(isMetaChanged bool) {
	n := o.n
	s := o.s
	b := &o.before
	if isMetaChanged {
		m := &n.Meta
		keepsVote := m.Term > b.meta.Term || b.meta.VotedFor == Server{} || m.VotedFor == b.meta.VotedFor
		steprule.RequireMonotonic(s, m.Term >= b.meta.Term, "Meta.Term", m.Term, b.meta.Term)
		steprule.RequireMonotonic(s, keepsVote, "Meta.VotedFor", uint64(m.VotedFor.Node), uint64(b.meta.VotedFor.Node))
		steprule.RequireMonotonic(s, isAtLeast(acknowledgedEnd(&n.Log, m), b.meta.LastBeforeDamage), "Meta.LastBeforeDamage", m.LastBeforeDamage, b.meta.LastBeforeDamage)
	}
	if n.CommitIndex != b.commit {
		steprule.RequireMonotonic(s, n.CommitIndex > b.commit, "CommitIndex", n.CommitIndex, b.commit)
	}
}

// checkLog checks the changes of the log, and follows the configurations in it.
func (o *observer) checkLog() {
	n := o.n
	s := o.s
	b := &o.before
	last := lastOf(&n.Log)
	oldLast := lastOf(&b.log)
	for _, effect := range s.Effects {
		if note, ok := effect.(protocols.Note); ok && note.Kind == protocols.Delivered {
			if c, ok := note.Value.(Configuration); ok {
				o.committedConfig = c
			}
		}
	}
	if last == oldLast && n.CommitIndex == b.commit && s.Boot == nil {
		return
	}
	firstNew := oldLast.Index + 1
	if !logHas(&n.Log, oldLast) {
		isConflict := b.role != Leader || n.Meta.Term > b.meta.Term
		steprule.Require(s, steprule.Monotonic, isConflict && !logHas(&b.log, last), "steprule.log.dropped", last, oldLast)
		firstNew = 0
	}
	if firstNew <= n.Log.Base.Index {
		firstNew = n.Log.Base.Index + 1
		o.config = o.committedConfig
	} else if o.committedConfig.Index > o.config.Index {
		o.config = o.committedConfig
	}
	previous := n.Log.positionAt(firstNew - 1)
	for i := firstNew - n.Log.Base.Index - 1; i < uint64(len(n.Log.Entries)); i++ {
		e := &n.Log.Entries[i]
		follows := e.At.Index == previous.Index+1 && e.PrevTerm == previous.Term && e.At.Term >= previous.Term
		steprule.Require(s, steprule.Monotonic, follows, "steprule.log.gap", e.At, previous)
		if c, ok := e.Value.(Configuration); ok && c.Index > o.config.Index {
			if n.Role == Leader {
				o.checkChange(&c)
			}
			o.config = c
		}
		previous = e.At
	}
	used := &n.Configurations[len(n.Configurations)-1]
	steprule.Require(s, steprule.Membership, used.Index == o.config.Index, "steprule.members.wrong", used.Index, o.config.Index)
}

// checkChange checks a configuration that the leader proposes to follow o.config.
func (o *observer) checkChange(next *Configuration) {
	old := &o.config
	commit := o.n.CommitIndex
	needed := max(old.Index, o.current.noopIndex)
	steprule.Require(o.s, steprule.Membership, commit >= needed && o.before.role == Leader, "steprule.members.early", commit, needed)
	differences := len(old.Voters) + len(next.Voters)
	for _, s := range next.Voters {
		if slices.Contains(old.Voters, s) {
			differences -= 2
		}
	}
	overlaps := differences <= 1
	if len(old.OldVoters) > 0 {
		overlaps = differences == 0
	} else if len(next.OldVoters) > 0 {
		overlaps = slices.Equal(next.OldVoters, old.Voters)
	}
	steprule.Require(o.s, steprule.Membership, overlaps, "steprule.members.disjoint", next.Index, old.Index)
}

// lastBeforeCampaign returns the end of the node's log when it campaigned or won in this step. An
// election timeout first tries to repair a damaged log, which may then reach its old end again.
func (o *observer) lastBeforeCampaign() Position {
	end := acknowledgedEnd(&o.before.log, &o.before.meta)
	for _, e := range o.n.Log.Entries {
		if e.At == end {
			return end
		}
	}
	return lastOf(&o.before.log)
}

// checkElection checks a vote that the node has cast in this step, and an election that it has won.
func (o *observer) checkElection(from protocols.NodeID, message protocols.Message) {
	n := o.n
	s := o.s
	b := &o.before
	isNewTerm := n.Meta.Term != b.meta.Term
	if vote := n.Meta.VotedFor; vote != (Server{}) && (isNewTerm || vote != b.meta.VotedFor) {
		request, _ := message.(RequestVote)
		if vote == n.Self {
			_, isTransfer := message.(TimeoutNow)
			request = RequestVote{Term: n.Meta.Term, Disk: n.Self.Disk, Last: o.lastBeforeCampaign(), Transfer: isTransfer}
			from = n.Self.Node
			o.current.candidateLast = request.Last
			o.current.isTransfer = isTransfer
		}
		end := acknowledgedEnd(&b.log, &b.meta)
		steprule.Require(s, steprule.Election, request.Term == n.Meta.Term && vote == Server{from, request.Disk}, "steprule.election.unrequested", n.Meta.Term, 0)
		steprule.Require(s, steprule.Election, isAtLeast(request.Last, end), "steprule.election.behind", request.Last, end)
		// A pre-candidate passed the test of its lease when it began, and has followed no leader since.
		if n.Options.Lease > 0 && !request.Transfer && (vote != n.Self || b.role != PreCandidate) {
			isFree := o.grantedUntil == 0 || s.Clock >= o.grantedUntil
			steprule.Require(s, steprule.LeaseGrant, isFree && b.role != Leader, "steprule.lease.broken", s.Clock, o.grantedUntil)
		}
	}
	if n.Role == Leader && (b.role != Leader || isNewTerm) {
		o.current.noopIndex = o.lastBeforeCampaign().Index + 1
		isElected := isQuorum(&o.config, func(voter Server) bool {
			if voter == n.Self {
				meta, _ := s.Durable().Meta.(Meta)
				return meta.Term == n.Meta.Term && meta.VotedFor == n.Self
			}
			return o.replies.Of(voter).voted
		})
		steprule.Require(s, steprule.Election, isElected, "steprule.election.no-quorum", n.Meta.Term, 0)
	}
}

// hasStored reports whether a server is known to have the leader's log on disk up to index.
func (o *observer) hasStored(server Server, index uint64) bool {
	if server == o.n.Self {
		return AppendReply{Term: o.n.Meta.Term, Match: o.n.Log.positionAt(index)}.CheckDurable(o.s.Durable()).IsZero()
	}
	return o.replies.Of(server).match >= index
}

// isEitherQuorum reports whether the servers that satisfy `holds` are a quorum of the configuration
// before the step, old, or of the one after it.
func (o *observer) isEitherQuorum(old *Configuration, holds func(Server) bool) bool {
	return isQuorum(&o.config, holds) || old.Index != o.config.Index && isQuorum(old, holds)
}

// checkLeader compares a leader's commit index and lease with the replies that it has received.
// oldConfig is its configuration before the step, and peers is the result of sumProgress after it.
func (o *observer) checkLeader(oldConfig *Configuration, peers progressTotals) {
	n := o.n
	s := o.s
	b := &o.before
	if peers.match != b.peers.match {
		for i := range n.Peers {
			p := &n.Peers[i]
			steprule.Require(s, steprule.CommitQuorum, o.hasStored(p.Server, p.Match), "steprule.commit.match", p.Match, uint64(p.Server.Node))
		}
	}
	if index := n.CommitIndex; index > b.commit {
		steprule.Require(s, steprule.CommitQuorum, index >= o.current.noopIndex, "steprule.commit.old-term", index, o.current.noopIndex)
		isStored := o.isEitherQuorum(oldConfig, func(server Server) bool { return o.hasStored(server, index) })
		steprule.Require(s, steprule.CommitQuorum, isStored, "steprule.commit.no-quorum", index, n.Meta.Term)
	}
	if lease := n.Leadership.Lease; lease > b.lease {
		isGranted := o.isEitherQuorum(oldConfig, func(server Server) bool {
			return server == n.Self && lease <= n.progressOf(n.Self.Node).Lease || o.replies.Of(server).lease >= lease
		})
		steprule.Require(s, steprule.LeaseGrant, isGranted, "steprule.lease.no-quorum", lease, 0)
	}
	if own := n.progressOf(n.Self.Node); own != nil && own.Lease != o.current.requested.lease {
		o.current.requested.lease = own.Lease
		steprule.Require(s, steprule.LeaseGrant, own.Lease == 0 || own.Lease <= s.Clock+n.Options.Lease, "steprule.lease.too-long", own.Lease, s.Clock+n.Options.Lease)
	}
	if s.HandlesTimer(heartbeatTimer) && n.Role == Leader && oldConfig.Index == o.config.Index {
		o.checkCommitProgress()
	}
}

// checkCommitProgress checks, at a heartbeat, that the leader has committed all that it could.
func (o *observer) checkCommitProgress() {
	n := o.n
	s := o.s
	if own, last := n.progressOf(n.Self.Node).Match, lastOf(&n.Log).Index; s.Synced {
		steprule.Require(s, steprule.CommitProgress, own == last, "steprule.progress.ack", own, last)
	}
	next := max(n.CommitIndex+1, o.current.noopIndex)
	isDue := isQuorum(&o.config, func(server Server) bool {
		p := n.progressOf(server.Node)
		return p != nil && p.Server == server && p.Match >= next
	})
	steprule.Require(s, steprule.CommitProgress, !isDue, "steprule.progress.commit", n.CommitIndex, next)
}

// trackReads records the reads and read indexes that have arrived, and which reads are confirmed.
// leads is true if the node was the leader at some time in the step.
func (o *observer) trackReads(from protocols.NodeID, message protocols.Message, leads bool, oldConfig *Configuration) {
	n := o.n
	if !n.Options.LocalReads {
		o.reads.OnRequested(o.s, &n.Sessions)
	}
	switch m := message.(type) {
	case ReadIndex:
		o.reads.OnPeerRead(peerRead(from, m.ID))
	case ReadIndexReply:
		if m.ID.Disk == n.Self.Disk && m.ID.Incarnation == n.Meta.Incarnation {
			o.reads.OnIndexReceived(m.ID.Number, m.Index)
		}
	}
	if leads {
		lease := max(n.Leadership.Lease, o.before.lease)
		o.reads.Confirm(o.current.sentRound, max(o.before.commit, o.current.noopIndex), func(round, _ uint64) bool {
			return lease != 0 && o.s.Clock < lease ||
				o.isEitherQuorum(oldConfig, func(server Server) bool { return server == n.Self || o.replies.Of(server).round > round })
		})
	}
}

// peerRead identifies the request for a read index that the given node has sent with the given ID.
func peerRead(from protocols.NodeID, id pending.ReadID) steprule.PeerRead {
	return steprule.PeerRead{From: from, Disk: id.Disk, Incarnation: id.Incarnation, Number: id.Number}
}

// checkEffects checks the replies, messages and snapshots that the step has produced.
func (o *observer) checkEffects() {
	for _, effect := range o.s.Effects {
		switch e := effect.(type) {
		case protocols.Reply:
			o.reads.CheckReply(o.s, e, o.n.CommitIndex)
		case protocols.Send:
			o.checkSend(e.To, e.Message)
		case protocols.Persist:
			for _, write := range e.Writes {
				if save, ok := write.(protocols.SaveSnapshot); ok {
					snapshot, _ := save.Snapshot.(Snapshot)
					o.checkSnapshot(snapshot.Last, snapshot.Configuration.Index)
				}
			}
		}
	}
}

// checkSnapshot checks that a snapshot up to last has the configuration that was in effect there.
// configIndex is the index of the configuration that it has.
func (o *observer) checkSnapshot(last Position, configIndex uint64) {
	committed := o.committedConfig.Index
	ok := configIndex == committed || configIndex <= last.Index && last.Index < committed
	steprule.Require(o.s, steprule.Membership, ok, "steprule.members.snapshot", configIndex, last)
}

// checkSend checks a message that the node sends. A message of an earlier term has waited for the
// disk or in a wrapper, and the record of that term is gone.
func (o *observer) checkSend(to protocols.NodeID, message protocols.Message) {
	n := o.n
	s := o.s
	c := &o.current
	if term, hasTerm := termOf(message); hasTerm && term < n.Meta.Term {
		return
	}
	switch m := message.(type) {
	case AppendEntries:
		c.sentRound = max(c.sentRound, m.Round)
		steprule.Require(s, steprule.CommitQuorum, m.Commit <= n.CommitIndex, "steprule.commit.announced", m.Commit, n.CommitIndex)
		if m.Lease != 0 && n.Role == Leader {
			own := n.progressOf(n.Self.Node).Lease
			steprule.Require(s, steprule.LeaseGrant, m.Lease <= own, "steprule.lease.too-long", m.Lease, own)
		}
	case AppendReply:
		steprule.Require(s, steprule.CommitQuorum, m.Rejected != 0 || m.Match.Index <= c.requested.match, "steprule.commit.ack", m.Match.Index, c.requested.match)
		if m.Round != 0 {
			steprule.Require(s, steprule.ReadQuorum, m.Round <= c.requested.round, "steprule.read.echo", m.Round, c.requested.round)
		}
		if m.Lease != 0 {
			steprule.Require(s, steprule.LeaseGrant, m.Lease <= c.requested.lease, "steprule.lease.too-long", m.Lease, c.requested.lease)
		}
	case RequestVote:
		steprule.Require(s, steprule.Election, m.Last == c.candidateLast, "steprule.election.last", m.Last, c.candidateLast)
		if m.Transfer {
			steprule.Require(s, steprule.LeaseGrant, c.isTransfer, "steprule.lease.transfer", m.Term, 0)
		}
	case TimeoutNow:
		steprule.Require(s, steprule.LeaseGrant, n.Leadership.Lease == 0, "steprule.lease.transfer", m.Term+1, 0)
	case InstallSnapshot:
		o.checkSnapshot(m.Last, m.Configuration.Index)
	case RepairChunk:
		o.checkSnapshot(m.Last, m.Configuration.Index)
	case ReadIndex:
		meta, _ := s.Durable().Meta.(Meta)
		o.reads.CheckIndexRequest(s, peerRead(n.Self.Node, m.ID), meta.Incarnation)
	case ReadIndexReply:
		o.reads.CheckIndex(s, peerRead(to, m.ID), m.Index)
	}
}
