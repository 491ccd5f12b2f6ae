package paxos

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// A lease lets the leader answer reads without a round of heartbeats. A node grants a lease by
// answering a heartbeat: for GranterLease on its own clock it promises no other node a ballot. The
// leader relies on a grant for HolderLease on its own clock, from the instant it sent the
// heartbeat. While it holds grants from enough members to intersect every phase 1 quorum, no other
// leader can be established.
//
// Leases assume that in true time t every clock advances by between (1-d)·t and (1+d)·t, where d is
// the drift bound, and is never set while it runs (use the monotonic clock). A grant then lasts at
// least GranterLease/(1+d) in true time, and is relied on for at most HolderLease/(1-d); so
// HolderLease = GranterLease·(1-d)/(1+d). A clock that breaks the assumption can cause stale reads,
// but cannot change a chosen value.
//
// A grant does not end an earlier one to another node. The heartbeat may be a late one of a former
// leader. Even a higher ballot proves nothing, because former members may have promised it.
//
// Grants are not on disk, so a node that restarts makes no promises for GranterLease.

// LeaseGrant is a node's commitment to promise ballots only to one leader for a time.
type LeaseGrant struct {
	// To is the leader that holds the lease. It is 0 after a restart, when the holder is unknown.
	To protocols.NodeID
	// Until is the time on the granting node's clock at which the lease expires.
	Until time.Duration
	// EarlierUntil is the time at which the leases that were granted to other nodes expire, or 0 if
	// none was running when To got its lease. Until then not even To is promised a ballot.
	EarlierUntil time.Duration
}

// maxTrackedRounds is the number of heartbeat rounds whose start times the leader remembers for its
// lease.
const maxTrackedRounds = 8

// leaseForbids reports whether this node must not promise a ballot to candidate, because it has
// granted another node a read lease that is still valid at now.
func (n *Node) leaseForbids(now time.Duration, candidate protocols.NodeID) bool {
	if n.Lease.To == candidate {
		return n.Lease.EarlierUntil != 0 && now < n.Lease.EarlierUntil
	}
	return n.Lease != (LeaseGrant{}) && now < n.Lease.Until
}

// timeUntilGrantsExpire returns for how long, by this node's clock, other nodes may still be bound
// by the leases that they granted to it. The delay of the last heartbeat is not included.
func (n *Node) timeUntilGrantsExpire(now time.Duration) time.Duration {
	if n.Lease.To != n.Self {
		return 0
	}
	lastHeartbeat := n.Lease.Until - n.Options.GranterLease
	return max(n.Options.GrantDurationMax-max(now-lastHeartbeat, 0), 0)
}

// grantLease grants the given leader a read lease that starts now, if leases are on.
func (n *Node) grantLease(now time.Duration, leader protocols.NodeID) {
	if n.Options.Reads != ReadLease {
		return
	}
	if !n.leaseForbids(now, leader) {
		n.Lease.EarlierUntil = 0
	} else if n.Lease.To != leader {
		n.Lease.EarlierUntil = n.Lease.Until
	}
	n.Lease.To = leader
	n.Lease.Until = now + n.Options.GranterLease
}

// grantOwnLease records now as the start time of the current round of heartbeats, and makes the
// leader grant itself a read lease like any other member.
func (n *Node) grantOwnLease(now time.Duration) {
	if n.Options.Reads != ReadLease {
		return
	}
	n.grantLease(now, n.Self)
	proposer := &n.Proposer
	if proposer.GrantExpiry == nil {
		proposer.SentAt = make([]time.Duration, maxTrackedRounds)
		proposer.GrantExpiry = make([]time.Duration, len(n.Nodes))
		for p := range proposer.GrantExpiry {
			proposer.GrantExpiry[p] = now
		}
	}
	proposer.SentAt[proposer.Round%maxTrackedRounds] = now
	proposer.GrantExpiry[n.Position] = now + n.Options.HolderLease
}

// recordGrant records at the leader that the node n.Nodes[from] has answered a heartbeat, and has
// thereby renewed the leader's read lease. The argument `round` is the heartbeat's sequence number.
func (n *Node) recordGrant(from int, round uint64) {
	proposer := &n.Proposer
	if n.Options.Reads == ReadLease && round+maxTrackedRounds > proposer.Round {
		proposer.GrantExpiry[from] = max(proposer.GrantExpiry[from], proposer.SentAt[round%maxTrackedRounds]+n.Options.HolderLease)
	}
}

// quorumLeaseExpiry returns the local time until which the leader holds read leases from enough
// members to intersect every phase 1 quorum. It returns 0 if too few members have granted one.
func (n *Node) quorumLeaseExpiry() time.Duration {
	proposer := &n.Proposer
	c := n.configurationAt(n.Chosen + 1)
	until := make([]time.Duration, 0, 8) // With a constant capacity, the slice needs no allocation.
	for _, m := range c.Members {
		if p, ok := n.positionOf(m.Node); ok && proposer.AckedDisk[p] == m.Disk {
			until = append(until, proposer.GrantExpiry[p])
		}
	}
	wanted := n.intersectionSize(c)
	if len(until) < wanted {
		return 0
	}
	slices.Sort(until)
	return until[len(until)-wanted]
}

// holdsLease reports whether the leader has a valid lease, and so may answer reads from its own
// state.
func (n *Node) holdsLease(now time.Duration) bool {
	return n.Options.Reads == ReadLease && n.Proposer.LeaseExpiry != 0 && now < n.Proposer.LeaseExpiry && now < n.quorumLeaseExpiry()
}

// renewLease extends the leader's read lease if enough acceptors have renewed their commitment not
// to promise a ballot to another node. It reports the extension in the trace.
func (n *Node) renewLease(out *protocols.Effects) {
	proposer := &n.Proposer
	if n.Options.Reads != ReadLease || !n.isLeader() {
		return
	}
	if until := n.quorumLeaseExpiry(); until > proposer.LeaseExpiry {
		proposer.LeaseExpiry = until
		out.Note(protocols.Note{Kind: protocols.LeaseAcquired, Term: uint64(proposer.Ballot), Value: int64(until)})
	}
}
