package raft

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/notes"
)

// An election (section 3.4) must yield at most one leader per term, and only one that has
// every committed entry. So a server votes once per term, the vote is on disk before it is
// sent, and it goes only to a candidate whose log is at least as up to date as the voter's.
//
// Pre-vote (section 9.6) adds nothing to safety. It keeps a server that was cut off from
// raising its term and deposing a healthy leader when it returns.

// become takes up a role, without a known leader, and drops the state of the previous one.
func (n *Node) become(role Role, out *protocols.Effects) {
	if n.Role == Leader {
		if n.Leadership.Lease != 0 {
			out.Note(protocols.Note{Kind: notes.LeaseExpired, Term: n.Meta.Term})
		}
		out.CancelTimer(heartbeatTimer)
		n.resetElectionTimer(out)
	}
	n.Role, n.Leader, n.Leadership, n.Peers = role, 0, Leadership{}, nil
	if role != Follower {
		for _, id := range n.Nodes {
			n.Peers = append(n.Peers, Peer{Server: n.configuration().server(id)})
		}
		n.peer(n.Self.Node).Server = n.Self
	}
	out.Note(protocols.Note{Kind: protocols.Role, Term: n.Meta.Term, Text: role.String()})
}

// follow records a message from the leader of the current term.
func (n *Node) follow(now time.Duration, leader protocols.NodeID, out *protocols.Effects) {
	if n.Role != Follower {
		n.become(Follower, out)
	}
	n.LoyalUntil, n.Stranded = now+n.Options.timeout(), false
	n.resetElectionTimer(out)
	if n.Leader != leader {
		n.Leader = leader
		n.Candidacy.OnLeaderWorks()
		n.resubmit(now, out)
	}
}

// resetElectionTimer leaves the random choice, which breaks ties, to the environment.
func (n *Node) resetElectionTimer(out *protocols.Effects) {
	backoff := n.Candidacy.Backoff(n.Options.backoff())
	out.SetTimer(electionTimer, backoff+n.Options.timeout(), backoff+2*n.Options.timeout())
}

func (n *Node) onElectionTimeout(now time.Duration, out *protocols.Effects) {
	n.Leader = 0
	n.resetElectionTimer(out)
	n.reportLostDisks(out)
	n.mend(out)
	switch {
	case n.DiskHealth.Stalled:
	case !n.eligible() || n.boundByLease(now):
	case n.Options.PreVote || n.Stranded:
		n.become(PreCandidate, out)
		out.SendOthers(n.Self.Node, n.Nodes, PreVote{Term: n.Meta.Term, Last: n.Log.last()})
		n.onBallot(now, PreCandidate, n.Self, true, out)
	default:
		n.campaign(false, out)
	}
}

// eligible reports whether the node may stand for election. A server that is being removed
// may, until the removal is committed: it may have the only log that can win (section 4.2.2).
func (n *Node) eligible() bool {
	for _, c := range n.Configurations {
		if c.has(n.Self) {
			return !n.damaged()
		}
	}
	return false
}

// upToDate reports whether a log that ends at last has everything that this node may have
// acknowledged.
func (n *Node) upToDate(last Position) bool {
	return !last.before(later(n.Log.last(), n.Meta.Had))
}

func (n *Node) onPreVote(now time.Duration, from protocols.NodeID, m PreVote, out *protocols.Effects) {
	led := n.Role == Leader || n.Leader != 0 && now < n.LoyalUntil || n.boundByLease(now)
	out.Send(from, PreVoteReply{Term: m.Term, Disk: n.Self.Disk, Granted: !led && n.upToDate(m.Last)})
}

// campaign starts an election. The node's own vote goes through the disk like any other.
func (n *Node) campaign(transfer bool, out *protocols.Effects) {
	n.Meta.Term, n.Meta.VotedFor = n.Meta.Term+1, n.Self
	n.saveMeta(out)
	n.become(Candidate, out)
	n.resetElectionTimer(out)
	for id := range n.others {
		n.sendWhenDurable(id, RequestVote{Term: n.Meta.Term, Disk: n.Self.Disk, Last: n.Log.last(), Transfer: transfer}, out)
	}
	n.sendWhenDurable(n.Self.Node, Vote{Term: n.Meta.Term, Disk: n.Self.Disk, For: n.Self}, out)
}

// onRequestVote does not consult the configuration: the candidate knows whose votes count.
func (n *Node) onRequestVote(from protocols.NodeID, m RequestVote, out *protocols.Effects) {
	candidate := Server{from, m.Disk}
	if n.Meta.VotedFor.Node == 0 && n.upToDate(m.Last) {
		n.Meta.VotedFor = candidate
		n.saveMeta(out)
		n.resetElectionTimer(out)
	}
	if n.Meta.VotedFor == candidate || n.Meta.Disk != n.Self.Disk {
		n.sendWhenDurable(from, Vote{Term: m.Term, Disk: n.Self.Disk, For: n.Meta.VotedFor}, out)
	}
}

// onBallot counts a vote or pre-vote, if the node is still in the role that asked for it.
func (n *Node) onBallot(now time.Duration, role Role, voter Server, granted bool, out *protocols.Effects) {
	p := n.peer(voter.Node)
	if n.Role != role || p == nil {
		return
	}
	p.Server, p.Granted = voter, granted
	switch {
	case !n.quorum(n.configuration(), func(p *Peer) bool { return p.Granted }):
	case role == PreCandidate:
		n.campaign(false, out)
	default:
		n.lead(now, out)
	}
}

// lead begins a term as its leader. The no-op commits the entries of earlier terms with it,
// and so tells the leader how much of its log is committed (section 6.4).
func (n *Node) lead(now time.Duration, out *protocols.Effects) {
	n.become(Leader, out)
	last := n.Log.last()
	out.Note(protocols.Note{Kind: Elected, Term: n.Meta.Term, Value: last})
	n.Leader, n.Leadership.First, n.Stranded = n.Self.Node, last.Index+1, false
	for i := range n.Peers {
		n.Peers[i].Next = last.Index + 1
	}
	out.CancelTimer(electionTimer)
	out.SetTimer(heartbeatTimer, n.Options.Tick, n.Options.Tick)
	n.renewLease(now)
	n.propose(Noop{}, out)
	n.resubmit(now, out)
}

// onHeartbeatTimeout sends heartbeats. A leader that has not heard from a quorum for an
// election timeout steps down instead, so that its clients look elsewhere and its followers
// are free to vote (check-quorum, section 6.2).
func (n *Node) onHeartbeatTimeout(now time.Duration, out *protocols.Effects) {
	if !n.quorum(n.configuration(), n.responsive) {
		out.Note(protocols.Note{Kind: SteppedDown, Term: n.Meta.Term, Text: noQuorum})
		n.recordLostQuorum(out)
		n.become(Follower, out)
		return
	}
	out.SetTimer(heartbeatTimer, n.Options.Tick, n.Options.Tick)
	n.renewLease(now)
	n.ageTransfer()
	for id := range n.others {
		p := n.peer(id)
		p.Silence = min(p.Silence+1, n.Options.Election)
		if !n.responsive(p) {
			p.Sending = Sending{}
		}
		n.sendChunk(p, out)
		n.sendAppend(p, p.Next-1, nil, out) // rejected if a batch was lost
	}
}

// responsive reports whether a server has answered within the last election timeout.
func (n *Node) responsive(p *Peer) bool { return p.Silence < n.Options.Election }
