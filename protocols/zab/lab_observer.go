package zab

import (
	"reflect"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pending"
	"quorumlab/protocols/support/steprule"
)

// observer checks each step of one incarnation of a node against the rules of package steprule. It
// takes no part in the protocol. Discovery and synchronization are left to the refinement check,
// which compares them with the specification.
type observer struct {
	// timers holds the node's running timers.
	timers steprule.Timers
	// before is the state of the node before the step.
	before observedState
	// epoch is the latest epoch that the node has led, and sentRound its last round of PINGs in it.
	epoch     Epoch
	sentRound uint64
	// acked and answered hold, by position in Node.Nodes, the highest zxid and round that each
	// learner has confirmed in that epoch.
	acked    []Zxid
	answered []uint64
	// reads holds the unanswered reads.
	reads steprule.Reads
	// lastRead is the highest number of a read index that the node has requested.
	lastRead uint64
	// lastAttempt is the number of the node's last attempt to join a leader.
	lastAttempt uint64
	// votes lists the votes that have arrived since the node began to look for a leader.
	votes []receivedVote
	// snapshotVersion is the version of the configuration in the last snapshot that the node has
	// begun to receive or load, and restoredVersion that in the last one that it has restored.
	snapshotVersion, restoredVersion Zxid
	// loggedVersions lists the zxids of the configurations in the log, as far as lastScanned.
	loggedVersions []Zxid
	lastScanned    Zxid
}

// receivedVote says that a node has supported a leader.
type receivedVote struct {
	voter, leader protocols.NodeID
	// isLeading is true if the voter said that it leads.
	isLeading bool
}

// observedState is the part of a node's state that the observer compares across a step.
type observedState struct {
	acceptedEpoch, currentEpoch Epoch
	// epoch is the epoch in which the node leads or follows, or 0.
	epoch           Epoch
	last, committed Zxid
	// isLooking is true if the node takes part in an election.
	isLooking bool
	// isLeading is true if the node is the established leader.
	isLeading bool
	active    Configuration
	// confirmed is the sum of the zxids and rounds that the leader counts for the other nodes.
	confirmed   uint64
	silentTicks uint64
}

// NewObserver returns a checker of the node's steps. It implements steprule.Observable.
func (n *Node) NewObserver() steprule.Observer {
	return &observer{acked: make([]Zxid, len(n.Nodes)), answered: make([]uint64, len(n.Nodes))}
}

// Observe checks one step of the node.
func (o *observer) Observe(s *steprule.Step) {
	n := s.Node.(*Node)
	if n.Halted {
		return
	}
	for len(o.acked) < len(n.Nodes) { // The node has learned of further peers.
		o.acked = append(o.acked, 0)
		o.answered = append(o.answered, 0)
	}
	after := observedState{
		acceptedEpoch: n.AcceptedEpoch, currentEpoch: n.CurrentEpoch, epoch: max(n.Leading.Epoch, n.Following.Epoch),
		last: n.History.Last(), committed: n.History.Committed(), isLeading: n.Role == LeadingFollowers && n.Phase == Broadcast,
		active: n.ActiveConfig.Configuration, silentTicks: n.Following.SilentTicks, isLooking: n.Role == Looking,
	}
	for p := range n.Leading.Learners {
		if l := &n.Leading.Learners[p]; p != n.Position {
			after.confirmed += uint64(l.Acked) + l.AnsweredRound
		}
	}
	if s.Boot != nil {
		checkRecovery(s, n)
	} else {
		o.checkMessage(s, n, &after)
		o.checkMonotonic(s, n, &after)
		o.checkCommit(s, n, &after)
		o.checkReads(s, n, &after)
		o.checkElection(s, n)
		checkNewConnection(s, n)
	}
	o.checkMembers(s, n)
	o.checkTimers(s, n)
	o.before = after
}

// checkTimers checks that the timers on which the node's role depends are running.
func (o *observer) checkTimers(s *steprule.Step, n *Node) {
	isElecting := n.Role == Looking && !n.DiskHealth.Stalled
	o.timers.Track(s)
	o.timers.Require(s, protocols.Timer{Name: timerNotification}, isElecting)
	o.timers.Require(s, protocols.Timer{Name: timerFinalize}, isElecting && n.Election.Finalizing)
	o.timers.Require(s, protocols.Timer{Name: timerTick}, n.Role == LeadingFollowers || n.isLearner())
	o.timers.Require(s, protocols.Timer{Name: timerBackoff}, n.BackingOff)
}

// checkMembers checks that the node uses the last configuration that it has delivered or restored
// from a snapshot, and that the pending configuration is the last one in its log. The active one may
// be newer, because a node also learns of configurations in elections.
func (o *observer) checkMembers(s *steprule.Step, n *Node) {
	_, message := s.Received()
	if snap, ok := message.(Snap); ok && n.Following.Snap.Attempt == snap.Attempt {
		o.snapshotVersion = snap.Configuration.Version
	}
	if s.Boot != nil {
		snapshot, _ := s.Boot.Disk.Snapshot.(Snapshot)
		o.snapshotVersion = snapshot.Configuration.Version
	}
	isRestored := s.HasNote(protocols.Restored)
	if !isRestored && n.History.Last() == o.before.last && n.History.Committed() == o.before.committed {
		return
	}
	if isRestored {
		o.restoredVersion = o.snapshotVersion
	}
	if isRestored || n.History.Last() < o.before.last {
		o.loggedVersions = o.loggedVersions[:0]
		o.lastScanned = 0
	}
	for _, entry := range n.History.Entries[n.History.countUpTo(o.lastScanned):] {
		if _, ok := entry.Transaction.(Transaction).Command.(protocols.Reconfigure); ok {
			o.loggedVersions = append(o.loggedVersions, entry.Zxid)
		}
	}
	o.lastScanned = n.History.Last()
	delivered := o.restoredVersion
	logged := Zxid(0)
	for _, logged = range o.loggedVersions {
		if logged <= n.History.Committed() {
			delivered = max(delivered, logged)
		}
	}
	active := n.ActiveConfig.Configuration.Version
	pending := n.PendingConfig.Configuration.Version
	steprule.Require(s, steprule.Membership, active >= delivered, "steprule.members.wrong", active, delivered)
	steprule.Require(s, steprule.Membership, max(active, pending) == max(active, logged), "steprule.members.wrong", max(active, pending), logged)
}

// checkNewConnection checks that a leader keeps nothing from a learner's earlier connection when the
// learner connects again. The learner may have restarted since, or lost part of its log.
func checkNewConnection(s *steprule.Step, n *Node) {
	from, message := s.Received()
	var attempt uint64
	switch m := message.(type) {
	case FollowerInfo:
		attempt = m.Attempt
	case ObserverInfo:
		attempt = m.Attempt
	default:
		return
	}
	p := slices.Index(n.Nodes, from)
	if p < 0 || n.Role != LeadingFollowers || n.Leading.Learners[p].Attempt != attempt || s.Withheld {
		return
	}
	requireReset := func(field string, isReset bool) {
		steprule.Require(s, steprule.StaleMessage, isReset, "steprule.earlier-connection", field, uint64(from))
	}
	l := &n.Leading.Learners[p]
	requireReset("Learner.Acked", l.Acked == 0)
	requireReset("Learner.LastSent", l.LastSent == 0)
	requireReset("Learner.Chunks", len(l.Chunks) == 0)
	requireReset("Leading.Reads", !slices.ContainsFunc(n.Leading.Reads, func(r pending.IndexRequest) bool { return r.From == n.Nodes[p] }))
}

// VotingIdentity implements steprule.Voter.
func (n *Node) VotingIdentity() uint64 { return uint64(n.DiskSerial) }

// changedByRestart lists the fields that need not have the same value after a restart.
var changedByRestart = []string{
	// These come from the settings.
	"Nodes", "Position", "Options",
	// These are volatile.
	"Disks", "Role", "Phase", "Attempts", "Storage", "Election", "Following", "Leading", "HandoverEpoch", "EarlyFollowers", "Writes", "Reads", "TouchedClients",
	"DamagedTail.Sources",
	// These describe the health of one process.
	"Diverged", "QuorumLossReported", "DiskHealth", "Candidacy", "BackingOff",
	// These come from the disk, but may lag or advance. checkRecovery says how.
	"AcceptedEpoch", "LastZxidBeforeDamage", "Checkpoint", "Seal", "Incarnation", "History", "SavedSnapshot", "Sessions", "ActiveConfig", "PendingConfig",
}

// checkRecovery compares a node that has just started with its disk, and with its state before the crash.
func checkRecovery(s *steprule.Step, n *Node) {
	disk := &s.Boot.Disk
	meta, _ := disk.Meta.(Meta)
	snapshot, _ := disk.Snapshot.(Snapshot)
	last := snapshot.Zxid
	isIntact := disk.DescribeDamage() == ""
	for _, record := range disk.Log {
		if transaction, ok := record.(Transaction); ok {
			last = max(last, transaction.Zxid)
		}
	}
	if previous, ok := steprule.PreviousNode[*Node](s); ok && !previous.Halted {
		meta = Meta{AcceptedEpoch: previous.AcceptedEpoch, CurrentEpoch: previous.CurrentEpoch, Incarnation: previous.Incarnation, LastZxidBeforeDamage: previous.LastZxidBeforeDamage}
		if isIntact || previous.AcceptedEpoch == previous.CurrentEpoch { // An unfinished synchronization acknowledges nothing.
			last = previous.History.Last()
		}
		if isIntact {
			version := max(n.ActiveConfig.Configuration.Version, n.PendingConfig.Configuration.Version)
			expected := max(previous.ActiveConfig.Configuration.Version, previous.PendingConfig.Configuration.Version)
			isInLog := expected <= last // A configuration that the node has only heard of in an election is not written.
			steprule.RequireRecovered(s, version == expected || !isInLog, "Configuration.Version", version, expected)
			steprule.RequireRecovered(s, n.History.Last() == last, "History.Last", n.History.Last(), last)
			steprule.RequireKept(s, previous, changedByRestart...)
			checkHistoryKept(s, &n.History, &previous.History)
		}
	}
	steprule.RequireRecovered(s, n.AcceptedEpoch >= meta.AcceptedEpoch, "AcceptedEpoch", uint64(n.AcceptedEpoch), uint64(meta.AcceptedEpoch))
	steprule.RequireRecovered(s, n.CurrentEpoch == meta.CurrentEpoch, "CurrentEpoch", uint64(n.CurrentEpoch), uint64(meta.CurrentEpoch))
	steprule.RequireRecovered(s, n.Incarnation > meta.Incarnation, "Incarnation", uint64(n.Incarnation), uint64(meta.Incarnation+1))
	if !isIntact && meta.LastZxidBeforeDamage != 0 {
		last = min(last, meta.LastZxidBeforeDamage) // A node acknowledges nothing that it receives until its repair is complete.
	}
	end := max(n.History.Last(), n.LastZxidBeforeDamage)
	steprule.RequireRecovered(s, end >= last, "max(History.Last, LastZxidBeforeDamage)", end, last)
	steprule.RequireRecovered(s, n.LastZxidBeforeDamage != 0 || end >= meta.LastZxidBeforeDamage, "LastZxidBeforeDamage", n.LastZxidBeforeDamage, meta.LastZxidBeforeDamage)
}

// checkHistoryKept checks that a restart has changed no transaction that is in memory before and after it.
func checkHistoryKept(s *steprule.Step, after, before *History) {
	for i, j := len(after.Entries)-1, len(before.Entries)-1; i >= 0 && j >= 0; i, j = i-1, j-1 {
		steprule.RequireKeptEntry(s, reflect.DeepEqual(after.Entries[i].Transaction, before.Entries[j].Transaction), before.Entries[j].Zxid)
	}
}

// checkMessage records what a learner confirms to the leader, and checks that a message of an
// earlier epoch has changed nothing.
func (o *observer) checkMessage(s *steprule.Step, n *Node, after *observedState) {
	b := &o.before
	// A leader that hands over to itself may commit in one epoch and choose the next in the same step.
	if n.Leading.Epoch != 0 && n.Leading.Epoch != o.epoch && !b.isLeading {
		o.epoch = n.Leading.Epoch
		o.sentRound = 0
		clear(o.acked)
		clear(o.answered)
	}
	from, message := s.Received()
	var epoch Epoch
	switch m := message.(type) {
	case leaderMessage:
		epoch, _ = m.epochAndAttempt()
	case learnerMessage:
		epoch, _ = m.senderEpochAndAttempt()
	default:
		return
	}
	if epoch < b.epoch && after.epoch == b.epoch {
		steprule.RequireUnchanged(s, "History.Committed", after.committed, b.committed)
		steprule.RequireUnchanged(s, "sum(Learners.Acked, Learners.AnsweredRound)", after.confirmed, b.confirmed)
		steprule.RequireUnchanged(s, "Following.SilentTicks", after.silentTicks, b.silentTicks)
		if !b.isLeading { // A wrapper may make the leader propose in any step.
			steprule.RequireUnchanged(s, "History.Last", after.last, b.last)
		}
	}
	if p := slices.Index(n.Nodes, from); epoch == o.epoch && p >= 0 {
		switch m := message.(type) {
		case Ack:
			o.acked[p] = max(o.acked[p], m.Zxid)
			if after.isLeading && n.Leading.Learners[p].Stage == Serving && !s.Withheld {
				steprule.Require(s, steprule.CommitProgress, n.Leading.Learners[p].Acked >= m.Zxid, "steprule.progress.ack", n.Leading.Learners[p].Acked, m.Zxid)
			}
		case AckNewLeader:
			o.acked[p] = max(o.acked[p], m.Zxid)
		case Pong:
			o.answered[p] = max(o.answered[p], m.Round)
		}
	}
}

// checkMonotonic checks that the epochs never go back, and reach the disk.
func (o *observer) checkMonotonic(s *steprule.Step, n *Node, after *observedState) {
	b := &o.before
	changed := after.acceptedEpoch != b.acceptedEpoch || after.currentEpoch != b.currentEpoch
	if changed {
		steprule.RequireMonotonic(s, after.acceptedEpoch >= b.acceptedEpoch, "AcceptedEpoch", uint64(after.acceptedEpoch), uint64(b.acceptedEpoch))
		steprule.RequireMonotonic(s, after.currentEpoch >= b.currentEpoch, "CurrentEpoch", uint64(after.currentEpoch), uint64(b.currentEpoch))
	}
	if b.isLeading && after.last != b.last {
		steprule.RequireMonotonic(s, after.last > b.last, "History.Last", after.last, b.last)
	}
	if s.ShouldCheckDisk(changed) {
		meta, _ := s.Durable().Meta.(Meta)
		steprule.RequireWritten(s, "AcceptedEpoch", uint64(n.AcceptedEpoch), uint64(meta.AcceptedEpoch))
		steprule.RequireWritten(s, "CurrentEpoch", uint64(n.CurrentEpoch), uint64(meta.CurrentEpoch))
	}
}

// isMajority reports whether the positions of most voters of c satisfy `holds`.
func isMajority(n *Node, c *Configuration, holds func(position int) bool) bool {
	count := 0
	for i, id := range c.Members {
		isAdmitted := c.Disks == nil || DiskID(c.Disks[i]) != unknownDisk
		if p := slices.Index(n.Nodes, id); p >= 0 && isAdmitted && holds(p) {
			count++
		}
	}
	return 2*count > c.VoterCount()
}

// checkCommit compares what an established leader has committed with the ACKs that it has received.
func (o *observer) checkCommit(s *steprule.Step, n *Node, after *observedState) {
	b := &o.before
	if !b.isLeading {
		return
	}
	isStored := func(c *Configuration, zxid Zxid) bool {
		return isMajority(n, c, func(p int) bool {
			return o.acked[p] >= zxid || p == n.Position && Ack{Epoch: o.epoch, Zxid: zxid}.CheckDurable(s.Durable()).IsZero()
		})
	}
	if after.committed > b.committed {
		ok := isStored(&after.active, after.committed) && (after.active.Version == b.active.Version || isStored(&b.active, after.active.Version))
		steprule.Require(s, steprule.CommitQuorum, ok, "steprule.commit.no-quorum", after.committed, uint64(o.epoch))
	}
	if s.HandlesTimer(protocols.Timer{Name: timerTick}) && after.isLeading {
		// This relies on the node's own count of the ACKs. The refinement check counts them independently.
		next := max(after.committed, makeZxid(o.epoch, 0)) + 1
		awaitsOwnDisk := n.IsSealed() && !s.Synced
		steprule.Require(s, steprule.CommitProgress, !n.hasAckQuorum(next) || awaitsOwnDisk, "steprule.progress.commit", after.committed, next)
		if own := n.Leading.Learners[n.Position].Acked; s.Synced && after.last >= next {
			steprule.Require(s, steprule.CommitProgress, own == after.last, "steprule.progress.ack", own, after.last)
		}
	}
}

// checkReads checks the answers to reads and the read indexes that a leader sends, and also the
// numbers of a learner's connections.
func (o *observer) checkReads(s *steprule.Step, n *Node, after *observedState) {
	b := &o.before
	if !n.Options.LocalReads {
		o.reads.OnRequested(s, &n.Sessions)
	}
	from, message := s.Received()
	switch m := message.(type) {
	case ReadIndex:
		o.reads.OnPeerRead(steprule.PeerRead{From: from, Number: m.Number})
	case ReadIndexReply:
		if m.Epoch == b.epoch && n.isServing() {
			steprule.Require(s, steprule.ReadQuorum, m.Number <= o.lastRead, "steprule.read.unrequested", m.Number, o.lastRead)
		}
		if m.Epoch == b.epoch && m.Zxid.Counter() == 0 {
			o.reads.OnIndexReceived(m.Number, 0) // The epoch has no transaction yet.
		} else if m.Epoch == b.epoch {
			o.reads.OnIndexReceived(m.Number, uint64(m.Zxid))
		}
	}
	if b.isLeading || after.isLeading {
		o.reads.Confirm(o.sentRound, uint64(b.committed), func(round, _ uint64) bool {
			hasAnswered := func(p int) bool { return p == n.Position || o.answered[p] > round }
			return isMajority(n, &after.active, hasAnswered) || isMajority(n, &b.active, hasAnswered)
		})
	}
	for _, effect := range s.Effects {
		switch e := effect.(type) {
		case protocols.Reply:
			o.reads.CheckReply(s, e, uint64(after.committed))
		case protocols.Send:
			switch m := e.Message.(type) {
			case Ping:
				if m.Epoch == o.epoch {
					o.sentRound = max(o.sentRound, m.Round)
				}
			case ReadIndex:
				o.lastRead = max(o.lastRead, m.Number)
				o.reads.OnIndexRequested(m.Number)
			case FollowerInfo:
				o.checkAttempt(s, m.Attempt)
			case ObserverInfo:
				o.checkAttempt(s, m.Attempt)
			case ReadIndexReply:
				steprule.Require(s, steprule.ReadQuorum, m.Zxid <= after.committed, "steprule.read.uncommitted", m.Zxid, after.committed)
				o.reads.CheckIndex(s, steprule.PeerRead{From: e.To, Number: m.Number}, uint64(m.Zxid))
			}
		}
	}
	if !after.isLeading {
		o.reads.OnNotLeading()
	}
}

// checkAttempt checks the number of an attempt to join a leader. The node must not have used it
// before, and must not be able to use it again after a crash.
func (o *observer) checkAttempt(s *steprule.Step, attempt uint64) {
	incarnation := metaOf(s.Durable()).Incarnation
	isUnique := attempt > o.lastAttempt && attempt>>32 == uint64(s.Node.(*Node).Incarnation) && attempt>>32 <= uint64(incarnation)
	steprule.Require(s, steprule.Recovery, isUnique, "steprule.attempt", attempt, incarnation)
	o.lastAttempt = max(o.lastAttempt, attempt)
}

// checkElection records the votes that a looking node receives, and checks the leader that it
// chooses. If the deciding vote came from a node that has finished the election, the leader itself
// must have said that it leads. Otherwise a majority must have voted for it.
func (o *observer) checkElection(s *steprule.Step, n *Node) {
	if !o.before.isLooking && n.Role != Looking {
		return
	}
	from, message := s.Received()
	m, isVote := message.(Notification)
	if vote := (receivedVote{from, m.Vote.Leader, m.State == LeadingFollowers}); isVote && !slices.Contains(o.votes, vote) {
		o.votes = append(o.votes, vote)
	}
	if n.Role == Looking {
		return
	}
	leader := n.Election.Vote.Leader
	hasVoted := func(p int) bool {
		return p == n.Position || slices.ContainsFunc(o.votes, func(v receivedVote) bool { return v.voter == n.Nodes[p] && v.leader == leader })
	}
	if isVote && m.State != Looking && leader != n.Self {
		isConfirmed := slices.Contains(o.votes, receivedVote{leader, leader, true})
		steprule.Require(s, steprule.Election, isConfirmed, "steprule.election.unconfirmed", uint64(leader), n.Election.Round)
	} else {
		steprule.Require(s, steprule.Election, isMajority(n, &n.ActiveConfig.Configuration, hasVoted), "steprule.election.no-majority", uint64(leader), n.Election.Round)
	}
	o.votes = o.votes[:0]
}
