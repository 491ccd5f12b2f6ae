package paxos

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pending"
)

// Configuration lists the acceptors that vote on a range of slots. The range begins at the slot
// From, and ends where the next configuration begins.
type Configuration struct {
	// From is the first slot on which this configuration votes.
	From uint64
	// DecidedIn is the slot of the command that created the configuration, or 0 for the initial one.
	DecidedIn uint64
	// Members are the acceptors, in increasing order of node ID.
	Members []Member
	// Voters holds the same members as a bit set. Bit i stands for Node.Nodes[i].
	Voters uint64
}

// Member identifies one acceptor: a node together with its disk. A node whose disk was replaced has
// forgotten its promises, and so counts as a different acceptor (see recovery.go).
type Member struct {
	// Node is the ID of the node.
	Node protocols.NodeID
	// Disk is the serial number of the disk with which the node votes.
	Disk uint64
}

// bit returns the bit set that contains only the node with the given index in Node.Nodes.
func bit(position int) uint64 { return 1 << uint(position) }

// newConfiguration returns the configuration in which members vote on the slots from firstSlot on.
// decidedIn is the slot of the command that changed the membership. Each member is listed with the
// disk that the cluster last accepted for it, because a member may not vote with a replacement
// disk.
func (n *Node) newConfiguration(firstSlot, decidedIn uint64, members []protocols.NodeID) Configuration {
	c := Configuration{From: firstSlot, DecidedIn: decidedIn}
	for _, id := range members {
		position, _ := n.positionOf(id)
		c.Members = append(c.Members, Member{id, n.Disks[position]})
		c.Voters |= bit(position)
	}
	return c
}

// nodeIDs returns the node IDs of the members.
func (c *Configuration) nodeIDs() []protocols.NodeID {
	ids := make([]protocols.NodeID, len(c.Members))
	for i, m := range c.Members {
		ids[i] = m.Node
	}
	return ids
}

// hasAcceptor reports whether the node with the given ID may vote in this configuration while it
// uses the disk with the given serial number. The node must be a member, and the configuration must
// list that disk for it. A member whose disk was replaced has forgotten its promises, and so must
// not vote.
func (c *Configuration) hasAcceptor(id protocols.NodeID, disk uint64) bool {
	return slices.Contains(c.Members, Member{id, disk})
}

// configurationsFrom returns the set of acceptors that votes on the given slot, followed by the
// sets for later slots. A membership change takes effect Options.Alpha slots after the slot in
// which it is chosen. The node knows the chosen values up to slot n.Chosen, so the result is
// certain only up to slot n.Chosen+Alpha.
func (n *Node) configurationsFrom(slot uint64) []Configuration {
	i := len(n.Configurations) - 1
	for i > 0 && n.Configurations[i].From > slot {
		i--
	}
	return n.Configurations[i:]
}

// configurationAt returns the configuration that votes on a slot.
func (n *Node) configurationAt(slot uint64) *Configuration { return &n.configurationsFrom(slot)[0] }

// latestConfiguration returns the most recent membership (set of acceptors) that the node knows of.
func (n *Node) latestConfiguration() *Configuration {
	return &n.Configurations[len(n.Configurations)-1]
}

// openSlotVoters returns the nodes that vote on any slot that is not yet chosen, as a bit set in
// which bit i stands for n.Nodes[i].
func (n *Node) openSlotVoters() uint64 {
	var voters uint64
	for _, c := range n.configurationsFrom(n.Chosen + 1) {
		voters |= c.Voters
	}
	return voters
}

// quorumSize returns the number of acceptors that form a quorum. That is the size that the user set
// (the argument `configured`) or, if that is 0, a majority of memberCount.
func quorumSize(configured, memberCount int) int {
	if configured == 0 {
		return memberCount/2 + 1
	}
	return configured
}

// phase1Quorum returns the number of promises that a candidate needs from configuration c.
func (n *Node) phase1Quorum(c *Configuration) int { return quorumSize(n.Options.Q1, len(c.Members)) }

// phase2Quorum returns the number of votes that choose a value in configuration c.
func (n *Node) phase2Quorum(c *Configuration) int { return quorumSize(n.Options.Q2, len(c.Members)) }

// isAcceptor reports whether this node, with its current disk, votes on slot. If the node does not
// know the slot's configuration yet, it uses the latest one it knows. A wrong guess is harmless,
// because the leader checks each vote against the true configuration.
func (n *Node) isAcceptor(slot uint64) bool {
	return n.configurationAt(slot).hasAcceptor(n.Self, n.Incarnation.Disk)
}

// Repaired reports whether the node has fully recovered from any loss of or damage to its disk.
// That takes two things: every slot in which the node may have forgotten a vote is decided, and the
// cluster has accepted the node's current disk, so that no undecided slot counts on an earlier one.
func (n *Node) Repaired() bool {
	for _, c := range n.configurationsFrom(n.Chosen + 1) {
		if c.Voters&bit(n.Position) != 0 && !c.hasAcceptor(n.Self, n.Incarnation.Disk) {
			return false
		}
	}
	return n.openLostVotes() == VoteBound{} && n.Disks[n.Position] == n.Incarnation.Disk
}

// isMember reports whether the node n.Nodes[position] is a member of the cluster at the given slot.
// A node that has lost its vote because its disk was replaced is still a member.
func (n *Node) isMember(position int, slot uint64) bool {
	return n.configurationAt(slot).Voters&bit(position) != 0
}

// isValidMembership reports whether the given members form a valid set of known nodes, in which
// every phase 1 quorum intersects every phase 2 quorum.
func (n *Node) isValidMembership(members []protocols.NodeID) bool {
	return protocols.ValidMembers(members, n.Nodes) && n.Options.quorumProblem(len(members)) == ""
}

// mustPostpone reports whether a command is a change of members that the leader cannot propose yet. It may queue a no-op.
func (n *Node) mustPostpone(command protocols.Command) bool {
	change, isChange := command.(protocols.Reconfigure)
	return isChange && (n.probeDisks(change.Members...) || !n.hasReadyQuorum(change.Members))
}

// probeDisks reports whether a change must wait, because one of the given nodes seems to have caught up but lacks proof.
// If that node has nothing to write, the leader queues a no-op.
func (n *Node) probeDisks(ids ...protocols.NodeID) (mustWait bool) {
	proposer := &n.Proposer
	for p, id := range n.Nodes {
		if d := &proposer.Peers[p].Durability; d.LacksProof && slices.Contains(ids, id) && n.isCaughtUp(p) {
			mustWait = true
			if d.Index+1 >= proposer.Next && len(proposer.Queue) == 0 {
				proposer.Queue = append(proposer.Queue, Noop{})
			}
		}
	}
	return mustWait
}

func isChangeOfMembers(value protocols.Record) bool {
	command, _ := value.(Command)
	_, isChange := command.Command.(protocols.Reconfigure)
	return isChange
}

// isChangeOfService reports whether w is a change of members from the service that runs on this node, which has no session.
func isChangeOfService(w pending.Write) bool { return w.IsChange() && w.Client == 0 }

// AppliedChange is a change of members whose client gets its reply when the new members have taken over.
type AppliedChange struct {
	// Client is the client that waits.
	Client protocols.ClientID
	// Request is the sequence number of its request.
	Request uint64
	// From is the first slot of the new configuration.
	From uint64
}

// awaitChange holds back the reply to e, a change of members that has been applied.
func (n *Node) awaitChange(e protocols.Requested) {
	if c := (AppliedChange{e.Client, e.Request, n.latestConfiguration().From}); !slices.Contains(n.AppliedChanges, c) {
		n.AppliedChanges = append(n.AppliedChanges, c)
	}
}

// answerChanges replies to the clients whose changes of members have taken effect.
func (n *Node) answerChanges(out *protocols.Effects) {
	for len(n.AppliedChanges) > 0 && n.AppliedChanges[0].From <= n.Chosen {
		out.Reply(n.AppliedChanges[0].Client, n.AppliedChanges[0].Request, nil)
		n.AppliedChanges = n.AppliedChanges[1:]
	}
}

// refuseChangesOfService is called when the members have changed. The service has derived any change
// that still waits from the former members, so that would undo this one.
func (n *Node) refuseChangesOfService(out *protocols.Effects) {
	n.Writes.DeleteFunc(func(w pending.Write) bool {
		isOutdated := !w.IsSent && isChangeOfService(w)
		if isOutdated {
			out.Refuse(w.Client, w.Request, protocols.Conflict)
		}
		return isOutdated
	})
}

// onDisconnected records that a peer may have crashed, and may return with another disk.
func (n *Node) onDisconnected(peer protocols.NodeID) {
	if position, isKnown := n.positionOf(peer); isKnown && n.Proposer.Stage >= Preparing {
		n.Proposer.Disconnected |= bit(position)
	}
}

// hasReadyQuorum reports whether enough of the given members could vote with the disks that a change would
// list for them. Otherwise they could never choose their own readmission. The leader must have heard from
// them lately, because a silent node may have any disk by now. That must hold for each new member, which would
// otherwise enlarge the quorum without a vote: the loss of one more disk could then stop the cluster for good.
// They must also have caught up, or no value could be chosen until they have.
func (n *Node) hasReadyQuorum(members []protocols.NodeID) bool {
	proposer := &n.Proposer
	count := 0
	for p, id := range n.Nodes {
		hasListedDisk := proposer.Responders&bit(p) != 0 && proposer.Disks[p] == n.Disks[p]
		if proposer.AckedRound[p] > 0 {
			hasListedDisk = proposer.AckedDisk[p] == n.Disks[p]
		}
		isKnown := hasListedDisk && proposer.Disconnected&bit(p) == 0 && n.isCaughtUp(p)
		if p == n.Position {
			isKnown = n.Incarnation.Disk == n.Disks[p]
		}
		switch {
		case !slices.Contains(members, id):
		case isKnown:
			count++
		case n.latestConfiguration().Voters&bit(p) == 0:
			return false
		}
	}
	return count >= max(quorumSize(n.Options.Q1, len(members)), quorumSize(n.Options.Q2, len(members)))
}

// quorumProblem explains why the configured quorum sizes do not work for the given number of
// members. It returns "" if they do.
func (o *Options) quorumProblem(memberCount int) string {
	first := quorumSize(o.Q1, memberCount)
	second := quorumSize(o.Q2, memberCount)
	switch {
	case first > memberCount || second > memberCount:
		return "a quorum is larger than the number of members"
	case first+second <= memberCount:
		return "q1 + q2 must be more than the number of members, or two quorums may miss each other"
	}
	return ""
}

// The voters for a slot must be known before anything is proposed in it. A membership
// change in slot i takes effect from slot i+Alpha on, and no slot is proposed more than
// Alpha beyond what the leader has applied (Lamport, "Paxos Made Simple", section 3;
// Lamport, Malkhi, Zhou, "Reconfiguring a state machine", 2010). If there are no client
// requests, the leader fills the slots up to there with no-ops. Any set of nodes may follow
// any other: each slot is decided by one configuration, and a leader moves on to the next
// only when a quorum of that one has also promised its ballot.

// Readmission is a command in the replicated log that gives a node its vote back after its disk was
// replaced.
type Readmission struct {
	// Node is the node that gets its vote back after a disk replacement.
	Node protocols.NodeID
	// Disk is the serial number of the node's new disk.
	Disk uint64
}

// reconfigure executes a chosen membership change. The new members begin to vote a fixed number of
// slots (Options.Alpha) after the slot of that change.
func (n *Node) reconfigure(members []protocols.NodeID, out *protocols.Effects) {
	if n.votersOrHalt(members, out) == 0 || !n.isValidMembership(members) {
		return // A leader never proposes an invalid membership.
	}
	c := n.newConfiguration(n.Chosen+n.Options.Alpha, n.Chosen, members)
	n.Configurations = append(n.Configurations, c)
	n.noteConfiguration(&c, out)
	if n.Proposer.Stage >= Recovering {
		n.requestPromises(out)
	}
}

// votersOrHalt returns the given members as a bit set in which bit i stands for n.Nodes[i]. If a
// member is not in n.Nodes, it halts this node and returns 0, because this node could neither reach
// that member nor count its votes.
func (n *Node) votersOrHalt(members []protocols.NodeID, out *protocols.Effects) (voters uint64) {
	for _, id := range members {
		position, known := n.positionOf(id)
		if !known {
			out.Note(protocols.Note{Kind: protocols.Halted, Text: fmt.Sprintf(
				"node %d is a member, but this node does not know its address: add it to the peers", id)})
			return 0
		}
		voters |= bit(position)
	}
	return voters
}

// hasReached reports whether this node has applied all slots before the first slot of configuration
// c.
func (n *Node) hasReached(c *Configuration) bool { return c.DecidedIn == 0 || n.Chosen+1 >= c.From }

// delaysConfiguration reports whether slot must be chosen before the latest change of members is complete.
func (n *Node) delaysConfiguration(slot uint64) bool {
	latest := n.latestConfiguration()
	return latest.DecidedIn > 0 && slot <= latest.From
}

// noteConfiguration reports to the trace and the checkers that c is a configuration of the cluster,
// with its members and its first slot.
func (n *Node) noteConfiguration(c *Configuration, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: protocols.MembershipChanged, Term: c.DecidedIn, Slot: c.From, Value: protocols.Reconfigure{Members: c.nodeIDs()}})
}

// readmit executes a chosen command that gives a node whose disk was replaced its vote back. Like
// any membership change, it takes effect a fixed number of slots (Options.Alpha) later.
func (n *Node) readmit(r Readmission, out *protocols.Effects) {
	position, known := n.positionOf(r.Node)
	if !known || n.Disks[position] == r.Disk {
		return
	}
	n.Disks[position] = r.Disk
	if latest := n.latestConfiguration(); latest.Voters&bit(position) != 0 {
		n.reconfigure(latest.nodeIDs(), out)
	}
}

// proposeReadmissions restores the voting rights of nodes whose disks were replaced. Such a node
// may not vote, because it has forgotten its promises. When its heartbeat replies reveal the new
// disk, and it has caught up, the leader proposes a log entry that lets the node vote again.
func (n *Node) proposeReadmissions(now time.Duration, out *protocols.Effects) {
	proposer := &n.Proposer
	if !n.isLeader() {
		return
	}
	for p, id := range n.Nodes {
		r := Readmission{Node: id, Disk: proposer.AckedDisk[p]}
		isSame := func(value protocols.Record) bool { return value == r }
		if proposer.AckedRound[p] > 0 && n.Disks[p] != r.Disk && n.isCaughtUp(p) && !n.isProposing(isSame) && !n.probeDisks(id) {
			proposer.Queue = append(proposer.Queue, r)
		}
	}
	n.propose(now, out)
}

// isProposing reports whether the leader has a matching value in its queue of values to propose, or has
// proposed one and not yet applied it.
func (n *Node) isProposing(matches func(protocols.Record) bool) bool {
	for slot := n.Chosen + 1; slot < n.Proposer.Next; slot++ {
		if matches(n.Log.entryAt(slot).Value) {
			return true
		}
	}
	return slices.ContainsFunc(n.Proposer.Queue, matches)
}
