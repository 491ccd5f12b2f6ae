package zab

import (
	"cmp"

	"quorumlab/protocols"
)

// Fast leader election must bring a quorum of nodes that can talk to one
// another to name the same leader, preferably the one with the best history. It
// guarantees nothing: a wrong pick fails in discovery or synchronization.
// Notifications may be lost with a link, and repeated: a looking node sends its
// vote again after a timeout, and a vote replaces the sender's former one.
//
// A node may end the election just before its candidate changes to a better vote. In ZooKeeper the
// node then times out and starts a new round, in which the same can happen again, forever if
// finalizeWait is short compared with the links' delays. Here it returns to its candidate's round.
//
// Votes are passed on, so a quorum can elect a node that only one of its members reaches. That node
// never learns of its victory, and in ZooKeeper it wins the next round too. Here a node brings its
// candidacy into a later round only if it hears from a quorum itself.

// startElectionRound begins a new round of election and sends this node's vote. A node whose disk
// is stuck in an fsync stays silent instead.
func (n *Node) startElectionRound(out *protocols.Effects) {
	e := &n.Election
	if n.DiskHealth.Stalled {
		*e = Election{Round: e.Round}
		out.CancelTimer(protocols.Timer{Name: timerNotification})
		out.CancelTimer(protocols.Timer{Name: timerFinalize})
		return
	}
	n.enterElectionRound(e.Round+1, n.initialVote(), out)
	n.tallyVotes(out)
	n.requestRepair(out)
}

// initialVote returns the vote with which this node begins an election. Normally the node votes for
// itself. A node that may not lead, for example because its log is damaged, instead casts a vote
// that names no leader. Such a vote carries the minimum epoch and zxid that a candidate must have
// for this node to support it.
func (n *Node) initialVote() Vote {
	vote := Vote{Zxid: n.LastZxidBeforeDamage, Round: n.Election.Round, PeerEpoch: n.CurrentEpoch}
	switch {
	case n.isCandidate():
		vote.Leader, vote.Zxid = n.Self, n.History.Last()
	case vote.Zxid == 0: // The log is not damaged, so the vote demands nothing.
		vote.PeerEpoch = 0
	default: // An unfinished synchronization may have taken the log beyond its former end. Discovery counts that too.
		vote.Zxid = max(vote.Zxid, n.History.Last())
	}
	return vote
}

// isBetterThan reports whether vote v beats vote w. Votes are ordered by epoch, then by zxid, then
// by node ID (ZooKeeper's totalOrderPredicate).
func (v Vote) isBetterThan(w Vote) bool {
	return cmp.Or(cmp.Compare(v.PeerEpoch, w.PeerEpoch), cmp.Compare(v.Zxid, w.Zxid), cmp.Compare(v.Leader, w.Leader)) > 0
}

// onLookingVote handles the vote m from the peer n.Nodes[position] while both nodes are in leader
// election (LOOKING). This node adopts the peer's vote if that is better than its own.
//
// A node takes part even if it believes that it is not a voter, because other nodes' logs may list
// it as one. Such a node replies only when it changes its vote, so that two of them do not answer
// each other forever.
func (n *Node) onLookingVote(position int, m Notification, out *protocols.Effects) {
	e := &n.Election
	if m.Vote.Round > e.Round && n.isCandidate() && !m.Vote.isBetterThan(n.initialVote()) {
		e.Votes[position] = m
		if !n.hasQuorum(func(p int) bool { return e.Votes[p].State != 0 }) {
			return // The others ignore this node's vote for as long as its round is behind theirs.
		}
	}
	switch {
	case m.Vote.Round > e.Round || e.Vote.Leader == 0: // A node that supports no candidate adopts the sender's round.
		e.Round = m.Vote.Round
		clear(e.Votes)
		vote := n.initialVote()
		if m.Vote.isBetterThan(vote) {
			vote = m.Vote
		}
		n.updateVote(vote, out)
		n.sendVoteToNonMember(position, out)
	case m.Vote.Round < e.Round:
		if n.isEligible() {
			n.sendVote(position, out)
		}
		return
	case m.Vote.isBetterThan(e.Vote):
		n.updateVote(m.Vote, out)
		n.sendVoteToNonMember(position, out)
	case e.Vote.isBetterThan(m.Vote) && n.isEligible():
		// The sender has not received this node's vote, or the two votes crossed. In ZooKeeper a
		// new connection repeats the last message; here this answer replaces a vote that was lost
		// while the sender was unreachable.
		n.sendVote(position, out)
	}
	e.Votes[position] = m
	n.tallyVotes(out)
}

// tallyVotes checks whether this node's vote has won the election. If all members support the vote
// and none knows of a newer membership, the election ends at once. If only a quorum supports it,
// the node sets a short timer, and ends the election when that fires unless a better vote has
// arrived. A member whose disk was lost or damaged does not set the timer.
func (n *Node) tallyVotes(out *protocols.Effects) {
	e := &n.Election
	if !n.isMember(n.Position) || e.Vote.Leader == 0 || !n.voteHasQuorum() {
		return
	}
	all := true
	for p := range e.Votes {
		all = all && (!n.isMember(p) || e.Votes[p].agreesWith(e.Votes[n.Position])) && e.Votes[p].LastSeenVersion <= n.lastSeenVersion()
	}
	switch {
	case all:
		n.finishElection(e.Vote, out)
	case n.isEligible() && !e.Finalizing:
		e.Finalizing = true
		wait := n.Options.FinalizeWait
		out.SetTimer(protocols.Timer{Name: timerFinalize}, wait, wait)
	}
}

// finishElection ends the leader election; the argument is the winning vote. This node starts to
// lead if it is vote.Leader, and otherwise follows vote.Leader.
func (n *Node) finishElection(vote Vote, out *protocols.Effects) {
	e := &n.Election
	vote.Round = e.Round
	*e = Election{Round: e.Round, Vote: vote}
	out.CancelTimer(protocols.Timer{Name: timerNotification})
	out.CancelTimer(protocols.Timer{Name: timerFinalize})
	out.Note(protocols.Note{Kind: Elected, Term: uint64(vote.PeerEpoch), Slot: uint64(vote.Leader)})
	n.follow(vote.Leader, out)
}

// Election is the state of fast leader election.
type Election struct {
	// Round is the number of the election (ZooKeeper's logical clock). It is lost in a crash.
	Round uint64
	// Vote names the leader that this node proposes. After the election it is sent in reply to
	// nodes that are still looking for a leader.
	Vote Vote
	// Votes holds each node's vote in this round (ZooKeeper's recvset). It is indexed like
	// Node.Nodes. It also holds the votes of later rounds that this node has not joined.
	Votes []Notification
	// OutOfElection holds the votes, of any round, from nodes that already follow or lead. It is
	// indexed like Node.Nodes.
	OutOfElection []Notification
	// Finalizing is true during the short wait between the moment when a quorum supports Vote and
	// the end of the election. A better vote may still arrive in that time.
	Finalizing bool
	// TimedOut is true once the node has had to resend its vote in this election.
	TimedOut bool
	// RepairOffer is the state that this node is sending to peers with damaged logs (repair.go).
	RepairOffer RepairOffer
}

// agreesWith reports whether m and other support the same leader. The two votes must be identical,
// unless both senders have finished the election; then only the leader and its epoch are compared.
func (m Notification) agreesWith(other Notification) bool {
	if m.State == 0 || other.State == 0 {
		return false
	}
	if m.State == Looking || other.State == Looking {
		return m.Vote == other.Vote
	}
	return m.Vote.Leader == other.Vote.Leader && m.Vote.PeerEpoch == other.Vote.PeerEpoch
}

// enterElectionRound makes this node take part in the given round of election, and send vote.
func (n *Node) enterElectionRound(round uint64, vote Vote, out *protocols.Effects) {
	e := &n.Election
	e.Round = round
	e.Votes = make([]Notification, len(n.Nodes))
	e.OutOfElection = make([]Notification, len(n.Nodes))
	n.updateVote(vote, out)
	n.setNotificationTimer(out)
}

// canSupport reports whether this node may adopt the given vote in a leader election in which the
// node is not itself a candidate. The vote must propose another node, and that node must have every
// transaction that this one may have acknowledged.
func (n *Node) canSupport(vote Vote) bool {
	required := n.initialVote()
	if n.isEligible() {
		required = Vote{Zxid: n.History.Last(), PeerEpoch: n.CurrentEpoch}
	}
	return vote.Leader != n.Self && vote.isBetterThan(required)
}

// updateVote adopts vote as this node's own in the current election round, and sends it to all
// members and to the candidate. The candidate may be a member only of a pending configuration that
// this node lacks.
func (n *Node) updateVote(vote Vote, out *protocols.Effects) {
	e := &n.Election
	vote.Round = e.Round
	e.Vote = vote
	e.Votes[n.Position] = n.notification()
	if e.Finalizing {
		e.Finalizing = false
		out.CancelTimer(protocols.Timer{Name: timerFinalize})
	}
	for p := range n.Nodes {
		if p != n.Position && (n.isMember(p) || n.Nodes[p] == vote.Leader) {
			n.sendVote(p, out)
		}
	}
}

// notification returns the message that carries this node's current vote.
func (n *Node) notification() Notification {
	m := Notification{Disk: n.Disks[n.Position], State: n.Role, Vote: n.Election.Vote, LastSeenVersion: n.lastSeenVersion()}
	if n.ActiveConfig.Configuration.Version > 0 {
		m.Configuration = n.ActiveConfig.Configuration
	}
	return m
}

// sendVote sends this node's current vote to n.Nodes[position].
func (n *Node) sendVote(position int, out *protocols.Effects) {
	out.Send(n.Nodes[position], n.notification())
}

// setNotificationTimer starts the timer that resends the vote. The timeout is randomized so that
// nodes that started together drift apart. Unlike ZooKeeper's, it does not double: a node could then
// stay silent for longer than the leader that it has elected waits for it.
func (n *Node) setNotificationTimer(out *protocols.Effects) {
	wait := n.Options.Tick
	out.SetTimer(protocols.Timer{Name: timerNotification}, wait, wait+wait/4)
}

// onNotificationTimeout runs when an election has not ended in time. It resends the node's vote,
// and any request for copies of damaged log records.
func (n *Node) onNotificationTimeout(out *protocols.Effects) {
	n.Election.TimedOut = true
	// Send to all: none of the voters this node knows of may be left.
	out.SendOthers(n.Self, n.Nodes, n.notification())
	n.reportQuorumLoss(out)
	n.setNotificationTimer(out)
	n.repairOnTick(out)
}

// handle processes an election vote from another node. A node that already has a leader replies
// with that leader, unless the vote shows that it will not lead. A node that is still looking for
// one first adopts the sender's membership configuration if that is newer, and then considers the
// vote.
func (m Notification) handle(n *Node, position int, out *protocols.Effects) {
	if !m.Configuration.isWellFormed() {
		return
	}
	if m.Vote.Leader != 0 && m.Vote.Leader <= protocols.MaxNodeID {
		n.addNode(m.Vote.Leader) // The candidate may have joined by a change that this node has missed.
	}
	if n.Role != Looking {
		if n.hasLeaderWithdrawn(position, m) {
			n.resumeElection(position, m, out)
		} else if m.State == Looking {
			n.sendVote(position, out)
		}
		return
	}
	known := n.ActiveConfig.Configuration.Version
	if m.Configuration.Version > known {
		n.activateConfiguration(m.Configuration, out)
		n.assumeVotingDisks()
		n.Disks[position] = m.Disk
		n.startElectionRound(out)
		if n.Role != Looking {
			return // This node is the only member, and has elected itself.
		}
	}
	n.Disks[position] = m.Disk
	if !n.isCandidate() && m.State == Looking && !n.canSupport(m.Vote) {
		return // The proposed leader may lack transactions that this node acknowledged.
	}
	// As far as this node knows, the leader may not be a voter: it may belong to a pending
	// configuration that others have in their logs.
	_, namesLeader := n.positionOf(m.Vote.Leader)
	if n.isEligible() && !namesLeader && n.Election.Vote.Leader == n.Nodes[position] {
		n.startElectionRound(out) // The sender could lead when it got this node's vote, but no longer can.
		return
	}
	bothVote := n.isEligible() && n.isVoter(position)
	mayAdoptVote := namesLeader && (!n.isEligible() || n.isMember(position))
	switch {
	case m.State != Looking:
		if namesLeader {
			n.onOutOfElectionVote(position, m, out)
		}
	case m.Configuration.Version < known || n.isEligible() && !namesLeader:
		n.sendVote(position, out)
	case bothVote || mayAdoptVote:
		n.onLookingVote(position, m, out)
	case namesLeader && m.Vote == n.Election.Vote && m.LastSeenVersion > n.lastSeenVersion():
		// The sender may vote in a pending configuration that this node lacks. It then needs this vote for its quorum.
		n.sendVote(position, out)
	}
}

// hasLeaderWithdrawn reports whether m, a vote of n.Nodes[position], shows that the leader for which
// this node waits is still in the election, and now supports a better candidate.
func (n *Node) hasLeaderWithdrawn(position int, m Notification) bool {
	f := &n.Following
	if m.State != Looking || n.Nodes[position] != f.Leader || f.Stage > AwaitingLeaderInfo || m.Vote.Leader == f.Leader {
		return false
	}
	_, namesLeader := n.positionOf(m.Vote.Leader)
	return namesLeader && m.Configuration.Version == n.ActiveConfig.Configuration.Version &&
		m.Vote.Round >= n.Election.Round && m.Vote.isBetterThan(n.Election.Vote) && n.canSupport(m.Vote)
}

// resumeElection returns this node to the election, with the round and the vote in m. The sender,
// n.Nodes[position], is the candidate that this node had elected.
func (n *Node) resumeElection(position int, m Notification, out *protocols.Effects) {
	n.abandonRole("the elected node supports another candidate", out)
	n.Disks[position] = m.Disk
	n.enterElectionRound(m.Vote.Round, m.Vote, out)
	n.sendVoteToNonMember(position, out)
	n.Election.Votes[position] = m
	n.tallyVotes(out)
}

// sendVoteToNonMember answers an election message from n.Nodes[position] with this node's vote, but
// only if the sender is not a voting member. Members and the candidate need no answer, because
// they are sent every change of the vote.
func (n *Node) sendVoteToNonMember(position int, out *protocols.Effects) {
	if !n.isMember(position) && n.Nodes[position] != n.Election.Vote.Leader {
		n.sendVote(position, out)
	}
}

// onFinalizeTimeout ends the short wait for a better vote that begins when a quorum supports this
// node's vote. It finishes the election if that quorum still holds.
func (n *Node) onFinalizeTimeout(out *protocols.Effects) {
	e := &n.Election
	e.Finalizing = false
	if n.voteHasQuorum() {
		n.finishElection(e.Vote, out)
	}
}

// onOutOfElectionVote handles the vote of n.Nodes[position], which already follows or leads. This
// node adopts the sender's leader once a quorum names that leader and the leader confirms it. Only
// a quorum of the committed membership is required, because the ensemble may have abandoned an
// uncommitted membership change that is still in this node's log.
//
// After a timeout the leader's word is enough, because its followers may be out of this node's reach.
func (n *Node) onOutOfElectionVote(position int, m Notification, out *protocols.Effects) {
	e := &n.Election
	if m.Vote.Round == e.Round {
		e.Votes[position] = m
		if n.ActiveConfig.containsQuorum(n.Disks, votesLike(e.Votes, m)) && n.leaderConfirms(m.Vote, e.Votes) {
			n.finishElection(m.Vote, out)
			return
		}
	}
	e.OutOfElection[position] = m
	trustsLeader := e.TimedOut && m.Vote.Leader == n.Nodes[position]
	if (trustsLeader || n.ActiveConfig.containsQuorum(n.Disks, votesLike(e.OutOfElection, m))) && n.leaderConfirms(m.Vote, e.OutOfElection) {
		e.Round = m.Vote.Round
		n.finishElection(m.Vote, out)
	}
}

// leaderConfirms reports whether vote.Leader itself claims to lead (ZooKeeper's checkLeader). votes
// holds the latest vote of each node, indexed like n.Nodes. Without this check, nodes would keep
// electing a dead leader that others still follow.
func (n *Node) leaderConfirms(vote Vote, votes []Notification) bool {
	if vote.Leader == n.Self {
		return vote.Round == n.Election.Round && n.isCandidate()
	}
	position, _ := n.positionOf(vote.Leader)
	return votes[position].State == LeadingFollowers && votes[position].Vote.Leader == vote.Leader
}

// votesLike returns a function that reports whether votes[position] supports the same leader as m.
func votesLike(votes []Notification, m Notification) func(position int) bool {
	return func(p int) bool { return votes[p].agreesWith(m) }
}

// voteHasQuorum reports whether a quorum supports this node's vote.
func (n *Node) voteHasQuorum() bool {
	return n.hasQuorum(votesLike(n.Election.Votes, n.Election.Votes[n.Position]))
}
