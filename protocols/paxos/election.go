package paxos

import (
	"time"

	"quorumlab/protocols"
)

// An election must end; it decides nothing: safety rests on ballots alone. Three things
// stabilize it. A node tries to lead only when it has heard no leader for a while, and then
// at an instant chosen from a timer's range. With prevote=on it first asks whether a quorum
// has also lost its leader: otherwise a node that can send but not receive would depose one
// leader after another (etcd at Cloudflare, November 2020). With backoff=on the range grows
// with each failed attempt: otherwise two nodes that keep deposing each other would never
// finish (the duel of Lamport's "Paxos Made Simple", section 2.4).

// maxBackoffDoublings is the maximum number of times that a node doubles the upper limit of its
// random election delay after its ballots are rejected.
const maxBackoffDoublings = 6

// attemptTimeout returns how long the node's next attempt to become leader may wait for a quorum,
// in heartbeat intervals. Each failed attempt doubles the timeout, up to a limit. The reason is that
// a round trip with its fsync may be longer than the election timeout
// (Dwork, Lynch and Stockmeyer, "Consensus in the presence of partial synchrony", JACM 1988).
func (n *Node) attemptTimeout() uint64 {
	return n.Options.ElectionTimeout << min(n.FailedAttempts, maxTimeoutDoublings)
}

// follow makes this node treat n.Nodes[from] as the leader, and restarts the election timeout. The
// caller has checked that the leader's ballot is not lower than the promised ballot.
func (n *Node) follow(from int, ballot Ballot, out *protocols.Effects) {
	if n.Proposer.Stage == PreVoting || n.Proposer.Stage != 0 && n.Proposer.Ballot < ballot {
		n.stepDown("heard another leader", out)
	}
	if n.Leader != n.Nodes[from] {
		n.Leader = n.Nodes[from]
		n.resubmit()
	}
	n.FailedAttempts = 0
	n.QuorumLossReported = false
	n.Candidacy.OnLeaderWorks()
	n.resetElectionTimer(out)
}

// resetElectionTimer restarts the election timeout, because a leader or candidate was heard.
func (n *Node) resetElectionTimer(out *protocols.Effects) {
	n.Silence = 0
	n.IsSuccessor = false
	if n.ElectionTimerSet {
		n.ElectionTimerSet = false
		out.CancelTimer(protocols.Timer{Name: timerElection})
	}
}

// stepDown ends the node's attempt to lead, or its leadership, for the given reason. The commands
// that the node has proposed may still be chosen, so it does not tell their clients that they
// failed.
func (n *Node) stepDown(reason string, out *protocols.Effects) {
	proposer := &n.Proposer
	if proposer.Stage == 0 {
		return
	}
	if proposer.Stage > PreVoting {
		out.Note(protocols.Note{Kind: Deposed, Term: uint64(proposer.Ballot), Text: reason})
	}
	if proposer.Stage >= Recovering {
		out.Note(protocols.Note{Kind: protocols.Role, Text: "following"})
		if proposer.LeaseExpiry != 0 { // The lease is given up before it expires.
			out.Note(protocols.Note{Kind: protocols.LeaseExpired, Term: uint64(proposer.Ballot)})
		}
	}
	if n.Leader == n.Self {
		n.Leader = 0
	}
	n.resetCatchUp()
	n.Silence = 0
	n.Proposer = Proposer{}
}

// transferLeadership handles and answers an operator's request e to transfer leadership to
// successor. If successor is 0, any responsive member may take over.
func (n *Node) transferLeadership(e protocols.Requested, successor protocols.NodeID, out *protocols.Effects) {
	switch {
	case !n.isLeader():
		out.Refuse(e.Client, e.Request, protocols.NotLeader)
	case successor == n.Self:
		out.Reply(e.Client, e.Request, nil)
	case !n.handOver(successor, out):
		out.Refuse(e.Client, e.Request, protocols.NotCaughtUp)
	default:
		out.Reply(e.Client, e.Request, nil)
		n.stepDown("handed over to a successor", out)
	}
}

// handOver asks another member to take over as the leader. The parameter successor names that
// member; if it is 0, the member heard from most recently is chosen. handOver returns false if no
// such member has caught up. The successor runs phase 1 like any candidate. If the message is lost,
// the other nodes hold an election.
func (n *Node) handOver(successor protocols.NodeID, out *protocols.Effects) bool {
	proposer := &n.Proposer
	best := -1
	for p, id := range n.Nodes {
		if p != n.Position && proposer.AckedRound[p] > 0 && n.isCaughtUp(p) && n.configurationAt(n.Chosen+1).hasAcceptor(id, proposer.AckedDisk[p]) &&
			(successor == 0 || successor == id) && (best < 0 || proposer.Silence[p] < proposer.Silence[best]) {
			best = p
		}
	}
	if best < 0 {
		return false
	}
	out.Send(n.Nodes[best], Handover{Ballot: proposer.Ballot})
	return true
}

// handle makes the receiver take over from a leader that is stepping down. It starts phase 1 without a
// pre-vote as soon as no lease binds it, if it is an acceptor and has promised no higher ballot.
func (m Handover) handle(n *Node, now time.Duration, _ int, out *protocols.Effects) {
	if m.Ballot < n.Promised || n.Proposer.Stage >= Preparing || !n.isAcceptor(n.Chosen+1) {
		return
	}
	n.resetElectionTimer(out)
	if !n.leaseForbids(now, n.Self) {
		n.prepare(now, out)
		return
	}
	n.Leader = 0
	n.IsSuccessor = true
	n.ElectionTimerSet = true
	wait := n.Options.GranterLease + n.Options.Tick/2 // The other nodes' grants may end a little later.
	out.SetTimer(protocols.Timer{Name: timerElection}, wait, wait)
}

// handle processes m, an acceptor's rejection of a ballot. If that is node n's current ballot, n
// stops leading or trying to lead, and schedules another attempt.
func (m Reject) handle(n *Node, now time.Duration, _ int, out *protocols.Effects) {
	n.observeBallot(m.Promised)
	if n.Proposer.Stage < Preparing || m.Ballot != n.Proposer.Ballot || m.Promised <= m.Ballot {
		return
	}
	n.stepDown("was rejected", out)
	n.retryElection(now, out)
}

// retryElection counts a failed attempt to lead, and sets the election timer with exponential
// backoff.
func (n *Node) retryElection(now time.Duration, out *protocols.Effects) {
	n.FailedAttempts++
	n.ElectionTimerSet = true
	var longest time.Duration
	if n.Options.Backoff {
		longest = n.Options.Tick << min(n.FailedAttempts, maxBackoffDoublings)
	}
	n.setElectionTimer(now, longest, out)
}

// electionOnTick runs once per heartbeat interval. During an attempt to lead, it retransmits the
// unanswered messages or gives up after a timeout. Otherwise it sets the election timer if the
// leader has been silent for the election timeout.
func (n *Node) electionOnTick(now time.Duration, out *protocols.Effects) {
	proposer := &n.Proposer
	if (n.Leader == 0 || proposer.Stage == Recovering) && n.Storage.Writing { // The node's own fsync does not count against an election.
		return
	}
	if proposer.Stage != 0 && proposer.Stage != Established {
		proposer.Age++
		if proposer.Age > proposer.Timeout {
			n.reportQuorumLoss(out)
			n.stepDownWithoutQuorum("no quorum answered in time", out)
			n.Silence = n.Options.ElectionTimeout
			n.FailedAttempts++
		} else {
			n.repeatAttempt(out)
		}
	}
	if proposer.Stage != 0 {
		return
	}
	n.Silence = min(n.Silence+1, n.Options.ElectionTimeout)
	if n.Silence < n.Options.ElectionTimeout {
		return
	}
	n.Leader = 0
	n.requestChosenFromAll(out)
	if !n.ElectionTimerSet && n.isMember(n.Position, n.Chosen+1) {
		n.scheduleElection(now, out)
	}
}

// requestChosenFromAll asks all other nodes for the chosen values that this node lacks. It is used
// while there is no leader. The node may have missed the membership change that added it to the
// cluster, and an election may be impossible until the node learns of that change.
func (n *Node) requestChosenFromAll(out *protocols.Effects) {
	for p := range n.Nodes {
		if p != n.Position {
			n.resetCatchUp()
			n.requestChosen(p, out)
		}
	}
}

// maxTimeoutDoublings is the maximum number of times that a node that hears no leader doubles
// its random election delay, and the timeout of an attempt. It is low so that a leader is elected soon after a
// long outage ends.
const maxTimeoutDoublings = 3

// scheduleElection sets the election timer to a random delay, after which the node tries to lead.
func (n *Node) scheduleElection(now time.Duration, out *protocols.Effects) {
	n.ElectionTimerSet = true
	longest := n.Options.Tick / 2 * time.Duration(n.Options.ElectionTimeout)
	if n.Options.Backoff {
		longest <<= min(n.FailedAttempts, maxTimeoutDoublings)
	}
	n.setElectionTimer(now, longest, out)
}

// repeatAttempt retransmits a candidate's unanswered messages. It sends PreVote or Prepare again to
// the nodes that have not replied, and requests again the chosen slots that the candidate still
// lacks.
func (n *Node) repeatAttempt(out *protocols.Effects) {
	proposer := &n.Proposer
	if n.Chosen < proposer.MaxPromiseChosen && n.CatchUp.From == 0 {
		n.requestChosenFromAll(out)
	}
	switch {
	case proposer.Stage == PreVoting:
		n.sendPreVotes(out)
	case proposer.Ballot <= n.Promised && proposer.Responders&bit(n.Position) != 0: // The ballot is on disk.
		n.requestPromises(out)
	}
}

// onElectionTimer starts an attempt to lead, with a pre-vote if one is required, unless the node
// has found a leader meanwhile or cannot lead.
func (n *Node) onElectionTimer(now time.Duration, out *protocols.Effects) {
	n.ElectionTimerSet = false
	skipsPreVote := !n.Options.PreVote || n.Options.AllPropose || n.IsSuccessor
	n.IsSuccessor = false
	votes := n.isAcceptor(n.Chosen + 1)
	wanted := votes && n.Options.AllPropose && n.Writes.Len() > 0
	if n.Proposer.Stage != 0 || n.Leader != 0 && !wanted || !n.isMember(n.Position, n.Chosen+1) || n.DiskHealth.Stalled {
		return
	}
	if votes && !n.QuorumLossReported && skipsPreVote {
		n.prepare(now, out)
		return
	}
	n.Proposer = Proposer{
		Stage: PreVoting, Ballot: max(n.HighestSeen, n.Promised).After(n.Self),
		Responders: bit(n.Position), Disks: make([]uint64, len(n.Nodes)), LostVotes: make([]VoteBound, len(n.Nodes)),
		Timeout: n.attemptTimeout(),
	}
	n.Proposer.Disks[n.Position] = n.Incarnation.Disk
	n.sendPreVotes(out)
	n.prepareIfPreVoteWon(now, out)
}

// sendPreVotes sends PreVote to all nodes that have not granted it yet.
func (n *Node) sendPreVotes(out *protocols.Effects) {
	n.broadcast(allNodes&^n.Proposer.Responders, PreVote{Ballot: n.Proposer.Ballot}, out)
}

// prepareIfPreVoteWon starts phase 1 if a quorum has granted this node's pre-vote. A node that has
// no vote because its disk was replaced does not start phase 1: it has forgotten which ballots it
// used, and could use one twice.
func (n *Node) prepareIfPreVoteWon(now time.Duration, out *protocols.Effects) {
	if n.isAcceptor(n.Chosen+1) && n.hasPhase1Quorum(n.configurationAt(n.Chosen+1)) {
		n.prepare(now, out)
	}
}

// handle replies to a PreVote. The receiver grants it if it has not heard a leader for an election
// timeout and could promise the ballot.
func (m PreVote) handle(n *Node, _ time.Duration, from int, out *protocols.Effects) {
	n.observeBallot(m.Ballot)
	out.Send(n.Nodes[from], PreVoteReply{
		Ballot: m.Ballot, Disk: n.Incarnation.Disk, Promised: n.Promised, Chosen: n.Chosen,
		Granted: m.Ballot > n.Promised && n.Proposer.Stage < Preparing && n.Silence >= n.Options.ElectionTimeout,
	})
}

// handle counts a granted pre-vote, and requests any chosen slots that the sender has and the
// receiver lacks.
func (m PreVoteReply) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	n.observeBallot(m.Promised)
	if m.Chosen > n.Chosen {
		n.requestChosen(from, out)
	}
	proposer := &n.Proposer
	if proposer.Stage != PreVoting || m.Ballot != proposer.Ballot || !m.Granted {
		return
	}
	proposer.Responders |= bit(from)
	proposer.Disks[from] = m.Disk
	n.prepareIfPreVoteWon(now, out)
}
