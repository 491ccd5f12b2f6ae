package zab

import (
	"cmp"
	"math"
	"slices"

	"quorumlab/protocols"
)

// This file tracks the voters. A configuration is decided by a transaction, whose zxid is
// its version, and a new one is proposed only when the previous one is committed. So only
// the last configuration in a log can be in doubt: it is pending, and the one before it is
// active. While one is pending, anything that needs a quorum needs one from each (joint
// quorums), so that neither configuration's quorum can act on its own. Nodes that do not
// vote are observers.

// Configuration lists the voting members of the ensemble, as set by one transaction.
type Configuration struct {
	// Version is the zxid of the transaction that set these members, or 0 for the initial
	// configuration.
	Version Zxid
	// Members lists the nodes that vote.
	Members []protocols.NodeID
	// Disks holds, in the order of Members, the serial number of the disk with which each member
	// may vote. A member whose disk was replaced has forgotten its promises, and so has no vote.
	// Nil means that all members have their original disks.
	Disks []uint64
	// Addresses holds, in the order of Members, the address of each member or "". It is nil if no
	// client has given any. Zab does not read them, but spreads them with its votes, as ZooKeeper
	// does, so that a node that has missed a change can reach the new members.
	Addresses []string
	// Context is the latest protocols.Reconfigure.Context that was not empty.
	Context string
}

// configurationOf returns the configuration that command sets. version is the zxid of the
// transaction that carries command.
func configurationOf(version Zxid, command protocols.Reconfigure) Configuration {
	return Configuration{Version: version, Members: command.Members, Disks: command.Disks, Addresses: command.Addresses, Context: command.Context}
}

// VoterCount returns the number of members of which a quorum is a majority. It leaves out those that were
// added in their absence, and have not been admitted with a disk yet.
func (c Configuration) VoterCount() int {
	count := len(c.Members)
	for _, disk := range c.Disks {
		if DiskID(disk) == unknownDisk {
			count--
		}
	}
	return count
}

// QuorumVerifier is a configuration prepared for counting votes, like ZooKeeper's class of that
// name.
type QuorumVerifier struct {
	// Configuration lists the members whose votes count.
	Configuration Configuration
	// Voters holds, for each node in Node.Nodes, the ID of the disk that the node must have for its
	// vote to count, or noDisk for a non-member.
	Voters []DiskID
	// Quorum is the size of a majority of the voters. It is 0 if there is no configuration.
	Quorum int
}

// DiskID identifies a node's disk, so that a node whose disk was replaced can be kept from voting.
// It is the disk's serial number, or one of the special values noDisk and unknownDisk.
type DiskID uint64

// These are the special disk IDs, which are not the serial number of any disk.
const (
	// noDisk marks a non-member in QuorumVerifier.Voters, which lists the disk that each node must
	// have for its vote to count.
	noDisk DiskID = math.MaxUint64
	// unknownDisk stands for the disk of a node from which no message has arrived yet.
	unknownDisk = DiskID(protocols.UnknownDisk)
)

// addNode returns the position of a node, and first appends the node to n.Nodes if it is not there.
// The new entries are those of a node from which nothing has been heard. So a node that learns of a
// peer late behaves like one that knew the peer all along, and whose messages to it were lost.
func (n *Node) addNode(id protocols.NodeID) (position int) {
	if position, isKnown := n.positionOf(id); isKnown {
		return position
	}
	n.Nodes = append(n.Nodes, id)
	n.Disks = append(n.Disks, unknownDisk)
	n.EarlyFollowers = appendIfInUse(n.EarlyFollowers, FollowerInfo{})
	n.Election.Votes = appendIfInUse(n.Election.Votes, Notification{})
	n.Election.OutOfElection = appendIfInUse(n.Election.OutOfElection, Notification{})
	n.Leading.Learners = appendIfInUse(n.Leading.Learners, Learner{})
	n.ActiveConfig.Voters = appendIfInUse(n.ActiveConfig.Voters, noDisk)
	n.PendingConfig.Voters = appendIfInUse(n.PendingConfig.Voters, noDisk)
	return len(n.Nodes) - 1
}

// appendIfInUse appends an entry to a slice that has one entry for each node. It leaves an empty slice
// empty, because that belongs to a role that the node does not have.
func appendIfInUse[T any](byPosition []T, entry T) []T {
	if len(byPosition) == 0 {
		return byPosition
	}
	return append(byPosition, entry)
}

// newQuorumVerifier converts the configuration c into a table for counting votes. It adds the members
// that n.Nodes lacks.
func (n *Node) newQuorumVerifier(c Configuration) QuorumVerifier {
	for _, id := range c.Members {
		n.addNode(id)
	}
	v := QuorumVerifier{Configuration: c, Voters: slices.Repeat([]DiskID{noDisk}, len(n.Nodes)), Quorum: c.VoterCount()/2 + 1}
	for i, id := range c.Members {
		position, _ := n.positionOf(id)
		v.Voters[position] = 0
		if c.Disks != nil {
			v.Voters[position] = DiskID(c.Disks[i])
		}
	}
	return v
}

// isVoter reports whether Node.Nodes[position] is a member and still has the disk with which it was
// admitted; a member whose disk was replaced has no vote. disks holds each node's current disk,
// indexed like Node.Nodes.
func (v *QuorumVerifier) isVoter(disks []DiskID, position int) bool {
	return v.Voters[position] == disks[position] && disks[position] != unknownDisk
}

// containsQuorum reports whether supports is true for a majority of the members. supports receives
// a member's index in Node.Nodes. disks holds each node's current disk in that order; a member
// whose disk was replaced does not count.
func (v *QuorumVerifier) containsQuorum(disks []DiskID, supports func(position int) bool) bool {
	count := 0
	for p := range v.Voters {
		if v.isVoter(disks, p) && supports(p) {
			count++
		}
	}
	return count >= v.Quorum
}

// hasLostQuorum reports whether too few members are left that may still have the disk with which they
// were admitted. A member from which nothing has been heard may have it.
func (v *QuorumVerifier) hasLostQuorum(disks []DiskID) bool {
	count := 0
	for p, disk := range v.Voters {
		if disk != noDisk && disk != unknownDisk && (disks[p] == disk || disks[p] == unknownDisk) {
			count++
		}
	}
	return count < v.Quorum
}

// hasQuorum reports whether a quorum of the members satisfies the predicate `supports`, which
// receives a member's index in n.Nodes. While a membership change is uncommitted, a quorum of the
// old members and a quorum of the new ones are both required.
func (n *Node) hasQuorum(supports func(position int) bool) bool {
	return n.ActiveConfig.containsQuorum(n.Disks, supports) && (n.PendingConfig.Quorum == 0 || n.PendingConfig.containsQuorum(n.Disks, supports))
}

// isVoter reports whether n.Nodes[position] has a vote in the committed configuration or in an
// uncommitted later one. A member whose disk was replaced has no vote until it is readmitted.
func (n *Node) isVoter(position int) bool {
	return n.ActiveConfig.isVoter(n.Disks, position) || n.PendingConfig.Quorum > 0 && n.PendingConfig.isVoter(n.Disks, position)
}

// isMember reports whether n.Nodes[position] is a member of the committed configuration or of an
// uncommitted later one, even if it has lost its vote because its disk was replaced.
func (n *Node) isMember(position int) bool {
	return n.ActiveConfig.Voters[position] != noDisk || n.PendingConfig.Quorum > 0 && n.PendingConfig.Voters[position] != noDisk
}

// isEligible reports whether this node may be elected. It must be a member, still have the disk
// with which it was admitted, and have an intact log.
func (n *Node) isEligible() bool {
	return n.LastZxidBeforeDamage == 0 && (n.ActiveConfig.Voters[n.Position] == n.DiskSerial ||
		n.PendingConfig.Quorum > 0 && n.PendingConfig.Voters[n.Position] == n.DiskSerial)
}

// Repaired reports whether the node has fully recovered from any loss of or damage to its disk: its
// log is intact and, if it is a member, its vote counts.
func (n *Node) Repaired() bool {
	return !n.Halted && n.LastZxidBeforeDamage == 0 && (!n.isMember(n.Position) || n.ActiveConfig.isVoter(n.Disks, n.Position))
}

// assumeVotingDisks resets this node's record of which disk each member has. A member may vote only
// while it has the disk with which it joined the cluster, because a new disk lacks what the member
// has acknowledged. After the reset, every member is assumed to have its original disk until it
// reports another.
func (n *Node) assumeVotingDisks() {
	for _, v := range []*QuorumVerifier{&n.ActiveConfig, &n.PendingConfig} {
		for p, disk := range v.Voters {
			if disk != noDisk {
				n.Disks[p] = disk
			}
		}
	}
	n.Disks[n.Position] = n.DiskSerial
}

// reportQuorumLoss reports in the trace, once, if so many members have lost their disks that no
// quorum can form. The report names those members.
func (n *Node) reportQuorumLoss(out *protocols.Effects) {
	// A node with a new disk knows only the initial members. Another node may know later ones.
	mayBeOutdated := n.History.Last() == 0 && slices.Contains(n.Disks, unknownDisk)
	lost := !mayBeOutdated && (n.ActiveConfig.hasLostQuorum(n.Disks) || n.PendingConfig.hasLostQuorum(n.Disks))
	if lost && !n.QuorumLossReported {
		var lostMembers []protocols.NodeID
		for p, id := range n.Nodes {
			if n.isMember(p) && !n.isVoter(p) && n.Disks[p] != unknownDisk {
				lostMembers = append(lostMembers, id)
			}
		}
		out.Note(protocols.QuorumLostNote(lostMembers))
	}
	n.QuorumLossReported = lost
}

// lastSeenVersion returns the zxid of the last membership change in the log, whether committed or
// not.
func (n *Node) lastSeenVersion() Zxid {
	return max(n.ActiveConfig.Configuration.Version, n.PendingConfig.Configuration.Version)
}

// learnerRole returns FollowingLeader if this node has a vote, and ObservingLeader otherwise.
func (n *Node) learnerRole() Role {
	if n.isVoter(n.Position) {
		return FollowingLeader
	}
	return ObservingLeader
}

// trackConfiguration must be called for each transaction that is added to the log. If the
// transaction changes the members, it is recorded as the pending (not yet committed) configuration.
func (n *Node) trackConfiguration(zxid Zxid, transaction *Transaction, out *protocols.Effects) {
	command, ok := transaction.Command.(protocols.Reconfigure)
	if !ok || zxid <= n.ActiveConfig.Configuration.Version {
		return
	}
	if n.PendingConfig.Quorum > 0 { // A leader proposes a configuration only when the previous one is committed.
		protocols.Assert(n.Role != LeadingFollowers, "a leader has at most one pending configuration")
		n.activateConfiguration(n.PendingConfig.Configuration, out)
	}
	n.PendingConfig = n.newQuorumVerifier(configurationOf(zxid, command))
}

// dropPendingAfter forgets the uncommitted membership change if its zxid is above lastKept, the
// zxid at which a truncated log now ends.
func (n *Node) dropPendingAfter(lastKept Zxid) {
	if n.PendingConfig.Configuration.Version > lastKept {
		n.PendingConfig = QuorumVerifier{}
	}
}

// activateConfiguration makes the committed configuration c the active one, unless the active one
// is at least as recent.
func (n *Node) activateConfiguration(c Configuration, out *protocols.Effects) {
	if c.Version <= n.ActiveConfig.Configuration.Version {
		return
	}
	if n.PendingConfig.Configuration.Version <= c.Version {
		n.PendingConfig = QuorumVerifier{}
	}
	n.ActiveConfig = n.newQuorumVerifier(c)
	out.Note(protocols.Note{
		Kind: protocols.MembershipChanged, Term: uint64(c.Version.Epoch()), Slot: uint64(c.Version),
		Value: protocols.Reconfigure{Members: slices.Clone(c.Members), Disks: slices.Clone(c.Disks), Addresses: slices.Clone(c.Addresses), Context: c.Context},
	})
}

// Reconfiguration must never leave two quorums that know nothing of each other. The command
// is an ordinary transaction. It is refused while another is pending, and unless a quorum
// of the new members is connected and synchronized, so that they can go on at once. From
// then on, commits need a quorum of both the old and the new members. The leader announces
// its commit with COMMITANDACTIVATE and INFORMANDACTIVATE.
//
// A new member must be connected and synchronized, unless the command gives its address. ZooKeeper's
// clients add servers in that way before they start them. Such a member is recorded with
// unknownDisk, and gets its vote like one whose disk was replaced. Until then a quorum is a majority
// of the other members, so the ensemble tolerates the same failures as without the new one.
//
// It cannot vote earlier, because its first disk and a replacement look alike. Let C be added to A and B.
// A and C would commit a write. After the loss of C's disk, B and C would elect a leader that lacks it.

// reconfigure makes the leader propose the membership change in command on behalf of the client
// request w. It returns "" if the change is then pending, and otherwise the reason for refusal.
func (n *Node) reconfigure(w protocols.Requested, command protocols.Reconfigure, out *protocols.Effects) (refusal string) {
	leading := &n.Leading
	switch {
	case n.isPendingRequest(w):
		return ""
	case n.isOutdatedRequest(w):
		return protocols.Conflict
	case !n.isValidChange(command):
		return protocols.Aborted
	case n.PendingConfig.Quorum > 0:
		return protocols.Conflict
	case n.probeDisks(out):
		return protocols.NotCaughtUp
	}
	command.Context = cmp.Or(command.Context, n.ActiveConfig.Configuration.Context)
	command.Addresses = n.memberAddresses(command)
	command.Disks = n.votingDisks(command)
	for i, disk := range command.Disks {
		if DiskID(disk) == unknownDisk && !hasAddress(command, i) {
			return protocols.NotCaughtUp // A member without a usable disk could never vote.
		}
	}
	next := n.newQuorumVerifier(configurationOf(0, command))
	next.Quorum = len(command.Members)/2 + 1 // As in ZooKeeper, most of the new members must be present.
	acknowledges := func(p int) bool {
		return p == n.Position || n.isCaughtUp(p) && (next.isVoter(n.Disks, p) || n.isVoter(p))
	}
	if !next.containsQuorum(n.Disks, acknowledges) || !n.ActiveConfig.containsQuorum(n.Disks, acknowledges) {
		return protocols.NotCaughtUp
	}
	for p := range leading.Learners {
		if leading.Learners[p].Stage >= NewLeaderSent && next.isVoter(n.Disks, p) && !n.isVoter(p) {
			n.sendOutstandingProposals(p, out)
		}
	}
	n.broadcast(w.Client, w.Request, command, out)
	return ""
}

// hasAddress reports whether command gives the address of command.Members[i].
func hasAddress(command protocols.Reconfigure, i int) bool {
	return i < len(command.Addresses) && command.Addresses[i] != ""
}

// isValidChange reports whether command lists members in increasing order, each of which is either
// known to this node or comes with its address.
func (n *Node) isValidChange(command protocols.Reconfigure) bool {
	nodes := slices.Clone(n.Nodes)
	for i, id := range command.Members {
		if hasAddress(command, i) && id <= protocols.MaxNodeID {
			nodes = append(nodes, id)
		}
	}
	slices.Sort(nodes)
	return protocols.ValidMembers(command.Members, nodes)
}

// memberAddresses returns the addresses for the configuration that command asks for: those that it
// gives, and for the other members those of the active configuration. It returns nil if there are none.
func (n *Node) memberAddresses(command protocols.Reconfigure) []string {
	active := &n.ActiveConfig.Configuration
	if command.Addresses == nil && active.Addresses == nil {
		return nil
	}
	addresses := make([]string, len(command.Members))
	for i, id := range command.Members {
		if hasAddress(command, i) {
			addresses[i] = command.Addresses[i]
		} else if at := slices.Index(active.Members, id); at >= 0 && at < len(active.Addresses) {
			addresses[i] = active.Addresses[at]
		}
	}
	return addresses
}

// sendOutstandingProposals sends the uncommitted proposals to n.Nodes[position], an observer that
// is becoming a follower and will receive proposals from now on.
func (n *Node) sendOutstandingProposals(position int, out *protocols.Effects) {
	leading := &n.Leading
	for _, entry := range n.History.entriesBetween(leading.Learners[position].LastSent, n.History.Last()) {
		n.sendTransaction(position, entry, Propose{Epoch: leading.Epoch, Transaction: entry.Transaction}, out)
	}
}

// votingDisks returns the serial number of the disk with which each member of a new configuration
// may vote. Votes are tied to a disk because a node with a replacement disk has forgotten its
// promises. Normally the number is that of the member's current disk. An existing member that has
// not synchronized with this leader keeps its number from the old configuration.
func (n *Node) votingDisks(command protocols.Reconfigure) []uint64 {
	disks := make([]uint64, len(command.Members))
	for i, id := range command.Members {
		p := n.addNode(id)
		isAway := p != n.Position && !n.isCaughtUp(p)
		switch {
		case isAway && n.ActiveConfig.Voters[p] != noDisk:
			disks[i] = uint64(n.ActiveConfig.Voters[p])
		case isAway: // It may start with another disk than it last reported.
			disks[i] = uint64(unknownDisk)
		default:
			disks[i] = uint64(n.Disks[p])
		}
	}
	return disks
}

// A member whose disk was lost must not vote with the empty replacement: it has forgotten
// what it promised and acknowledged, and could help form a quorum that lacks committed
// transactions (ZOOKEEPER-261). Nor can it know when voting would be harmless. So a voter
// is a disk rather than a name (as in Apache Kafka, KIP-853): with a different disk the
// node is an observer until a configuration that names it is committed by a quorum of the
// earlier disks. The lost disk's promises still count for any node that heard them, like
// those of a node that never comes back. If a majority of the disks is lost, the nodes wait.

// readmitReplacedDisks gives the vote back to a member whose disk was replaced, once that member
// has synchronized with the leader. It does so by proposing a configuration with the same members
// and their current disks.
func (n *Node) readmitReplacedDisks(out *protocols.Effects) {
	if n.Phase != Broadcast || n.isHandingOver() {
		return
	}
	for p := range n.Leading.Learners {
		hasNewDisk := n.ActiveConfig.Voters[p] != noDisk && !n.ActiveConfig.isVoter(n.Disks, p)
		if hasNewDisk && n.isCaughtUp(p) {
			n.reconfigure(protocols.Requested{}, protocols.Reconfigure{Members: n.ActiveConfig.Configuration.Members}, out)
			return
		}
	}
}

// isPendingRequest reports whether the client request w is the membership change that has been
// proposed but not yet committed.
func (n *Node) isPendingRequest(w protocols.Requested) bool {
	if n.PendingConfig.Quorum == 0 {
		return false
	}
	entries := n.History.Entries[n.History.countUpTo(n.PendingConfig.Configuration.Version-1):]
	if len(entries) == 0 {
		return false
	}
	transaction := entries[0].Transaction.(Transaction)
	return transaction.Client == w.Client && transaction.Request == w.Request
}

// isOutdatedRequest reports whether the leader's history has the request w, or a later one of its client.
// Other commands are checked when they are delivered, but a configuration counts as soon as it is logged.
func (n *Node) isOutdatedRequest(w protocols.Requested) bool {
	if w.Client == 0 {
		return false
	}
	_, answered, superseded := n.Sessions.CachedResult(w.Client, w.Request)
	undelivered := n.History.entriesBetween(n.History.Committed(), n.History.Last())
	return answered || superseded || slices.ContainsFunc(undelivered, func(e Entry) bool {
		t := e.Transaction.(Transaction)
		return t.Client == w.Client && t.Request >= w.Request
	})
}

// commitPending makes the leader commit all transactions up to and including the proposed
// membership change, which thereby takes effect.
func (n *Node) commitPending(out *protocols.Effects) {
	protocols.Assert(n.PendingConfig.Configuration.Version > n.Leading.Committed, "the committed zxid never decreases")
	leading := &n.Leading
	leading.Committed = n.PendingConfig.Configuration.Version
	for p := range leading.Learners {
		if n.isVoter(p) { // A voter that now becomes an observer has received all proposals.
			leading.Learners[p].LastSent = n.History.Last()
		}
	}
	n.announceCommit(true, out)
	n.deliver(leading.Committed, out)
}

// updateLearnerRole turns a follower into an observer, or an observer into a follower, if the
// configuration requires it.
func (n *Node) updateLearnerRole(out *protocols.Effects) {
	if role := n.learnerRole(); n.isLearner() && role != n.Role {
		n.Role = role
		out.Note(protocols.Note{Kind: protocols.Role, Text: role.String()})
	}
}

// handleAtLearner processes the leader's notice that it will not propose a write that this node
// forwarded. The node drops the write, and passes the reason for refusal on to the client. If
// another copy was executed, its COMMIT has come first, and the client gets that result.
func (m RequestRefused) handleAtLearner(n *Node, out *protocols.Effects) {
	if w, hasWaited := n.Writes.Remove(n.Now, m.Client, m.Request); hasWaited {
		n.refuseWrite(w, m.Refusal, out)
	}
}
