package raft

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
)

// A change of members (chapter 4) must never allow two quorums that do not overlap. Any
// majority of a set overlaps any majority of that set with one server more or fewer, so such
// a change can be a single entry (section 4.1). Any other goes through a joint
// configuration, in which a quorum is a majority of the old voters and of the new (section 4.3).
//
// Both arguments compare a configuration with the one before it. So a leader starts a change
// only when the previous one is committed, and with it an entry of its own term. Otherwise
// an earlier leader's change, which it has never seen, could still prevail (Ongaro, "Bug in
// single-server membership changes", raft-dev, 2015).
//
// Nodes that do not vote are learners: they get the log, and serve clients like followers.

// Configuration is the value of a log entry that sets the voting members.
type Configuration struct {
	// Index is the index of the log entry that holds this configuration, or 0 for the initial
	// configuration.
	Index uint64
	// Voters lists the servers that vote.
	Voters []Server
	// OldVoters holds the previous voters if the configuration is joint, and is empty otherwise.
	OldVoters []Server
	// Request is the client's request for the membership change that led to this configuration, if
	// there was one.
	Request Command
}

// Origin returns the client that requested this membership change, and the client's sequence number
// for the request. It returns zeros for a joint configuration (old and new voters together),
// because only the final configuration completes the request.
func (c Configuration) Origin() (protocols.ClientID, uint64) {
	if c.isJoint() {
		return 0, 0
	}
	return c.Request.Origin()
}

// ClientCommand returns the membership change, as a client would request it, that leads to this
// configuration's voters.
func (c Configuration) ClientCommand() protocols.Command { return reconfigureCommand(c.Voters) }

// reconfigureCommand returns the client command that changes the cluster's members to the given
// voters.
func reconfigureCommand(voters []Server) (r protocols.Reconfigure) {
	for _, s := range voters {
		r.Members = append(r.Members, s.Node)
	}
	return r
}

// isJoint reports whether c needs a majority of both the old and the new voters.
func (c Configuration) isJoint() bool { return len(c.OldVoters) > 0 }

// hasVoter reports whether s is among the new or the old voters of c.
func (c Configuration) hasVoter(s Server) bool {
	return slices.Contains(c.Voters, s) || slices.Contains(c.OldVoters, s)
}

// serverOf returns the voter that c lists for node id, among its new voters or else among its old
// ones. A voter is a node ID together with the serial number of the node's disk. For a node that c
// does not list, the serial number is 0, which stands for its original disk.
func (c Configuration) serverOf(id protocols.NodeID) Server {
	for _, voters := range [...][]Server{c.Voters, c.OldVoters} {
		for _, s := range voters {
			if s.Node == id {
				return s
			}
		}
	}
	return Server{Node: id}
}

// configuration returns the configuration in effect, which is the last one in the log.
func (n *Node) configuration() *Configuration { return &n.Configurations[len(n.Configurations)-1] }

// hasQuorum reports whether a quorum of the voters in configuration c satisfies the predicate
// `holds`. A voter does not count if its disk has been replaced since it became a member.
func (n *Node) hasQuorum(c *Configuration, holds func(*Progress) bool) bool {
	majority := func(voters []Server) bool {
		count := 0
		for i := range n.Peers {
			if p := &n.Peers[i]; slices.Contains(voters, p.Server) && holds(p) {
				count++
			}
		}
		return count > len(voters)/2
	}
	return majority(c.Voters) && (!c.isJoint() || majority(c.OldVoters))
}

// quorumValue returns the highest v such that value(p) >= v for a quorum of the servers p. For
// example, if value returns p.Match, the result is the highest index that a quorum has replicated.
// The result is at least floor. Values up to floor are not tested, which saves most of the work.
func quorumValue[T cmp.Ordered](n *Node, floor T, value func(*Progress) T) T {
	highest := floor
	for i := range n.Peers {
		if v := value(&n.Peers[i]); v > highest && n.hasQuorum(n.configuration(), func(p *Progress) bool { return value(p) >= v }) {
			highest = v
		}
	}
	return highest
}

// canChangeMembers reports whether the leader may propose a configuration. The previous
// configuration and an entry of the leader's own term must be committed.
func (n *Node) canChangeMembers() bool {
	return len(n.Configurations) == 1 && n.CommitIndex >= n.Leadership.NoopIndex
}

// onDisconnected records that a peer may have crashed, and may return with another disk.
func (n *Node) onDisconnected(peer protocols.NodeID) {
	if p := n.progressOf(peer); n.Role == Leader && p != nil {
		p.Disconnected = true
	}
}

// isCaughtUp reports whether the server p could vote or lead without delaying commits (Raft thesis, section 4.2.1). A new
// leader counts every server as responsive at first, so p must also have acknowledged an entry.
func (n *Node) isCaughtUp(p *Progress) bool {
	if p.Server == n.Self {
		return true
	}
	isConnected := p.Match > 0 && n.isResponsive(p) && !p.Disconnected
	last := max(p.Match, p.Received)
	return isConnected && last >= n.Log.Base.Index &&
		p.Durability.IsCaughtUp(catchup.UnreceivedBytes(n.Log.valuesBetween(last, n.CommitIndex), &p.Window), &p.Window)
}

// isReady reports whether the server p has caught up, and knows the current members.
func (n *Node) isReady(p *Progress) bool {
	return p.Match > 0 && p.Match >= n.configuration().Index && n.isCaughtUp(p)
}

// probeDisks reports whether a change must wait, because one of the given nodes seems to have caught up but lacks proof.
// If that node has nothing to write, the leader appends a no-op.
func (n *Node) probeDisks(ids []protocols.NodeID, out *protocols.Effects) (mustWait bool) {
	for _, id := range ids {
		if p := n.progressOf(id); id != n.Self.Node && p.Durability.LacksProof && n.isCaughtUp(p) {
			mustWait = true
			if p.Durability.Index >= n.Log.last().Index {
				n.propose(Noop{}, out)
			}
		}
	}
	return mustWait
}

// reconfigure starts to change the cluster's members to ids, on behalf of a client's request. It
// returns false if the change is not possible now, for example because a new member has not caught
// up.
func (n *Node) reconfigure(request Command, ids []protocols.NodeID, out *protocols.Effects) bool {
	current := n.configuration()
	if !n.canChangeMembers() || current.isJoint() || !protocols.ValidMembers(ids, n.Nodes) || n.probeDisks(ids, out) {
		return false
	}
	var voters []Server
	for _, id := range ids {
		s := current.serverOf(id)
		if p := n.progressOf(id); n.isReady(p) {
			s = p.Server
		} else if !current.hasVoter(s) {
			return false
		}
		voters = append(voters, s)
	}
	return n.proposeConfiguration(Configuration{Voters: voters, Request: request}, out)
}

// proposeConfiguration makes the leader propose next.Voters as the new voters, by way of joint
// consensus if necessary. It returns false if too few of next.Voters have caught up to form a quorum.
func (n *Node) proposeConfiguration(next Configuration, out *protocols.Effects) bool {
	protocols.Assert(n.canChangeMembers(), "a change of members follows a committed configuration and an entry of the leader's term")
	current := n.configuration()
	if !n.hasQuorum(&next, n.isCaughtUp) {
		return false
	}
	differences := len(current.Voters) + len(next.Voters)
	for _, s := range next.Voters {
		if current.hasVoter(s) {
			differences -= 2
		}
	}
	if differences > 1 || !n.Options.SingleChanges {
		next.OldVoters = current.Voters
	}
	next.Index = n.Log.last().Index + 1
	n.propose(next, out)
	return true
}

// advanceMembership continues a membership change at the leader, once the latest configuration is
// committed. It moves from a joint configuration to the new one, transfers leadership if the leader
// was removed, or gives the vote back to a member whose disk was replaced.
func (n *Node) advanceMembership(out *protocols.Effects) {
	if !n.canChangeMembers() || n.Leadership.Transferee != 0 {
		return
	}
	c := n.configuration()
	switch {
	case c.isJoint():
		n.propose(Configuration{Index: n.Log.last().Index + 1, Voters: c.Voters, Request: c.Request}, out)
	case !c.hasVoter(n.Self): // The leader has removed itself (section 4.2.2).
		n.startTransfer(0)
	case slices.ContainsFunc(c.Voters, n.hasReplacement):
		n.reconfigure(Command{}, reconfigureCommand(c.Voters).Members, out)
	}
}

// hasReplacement reports whether the node of voter now runs with a different disk and has caught up
// with the leader. A node with a new disk has forgotten its votes, and so counts as a new server.
// Once it has caught up, the leader swaps it for voter by an ordinary membership change.
func (n *Node) hasReplacement(voter Server) bool {
	p := n.progressOf(voter.Node)
	return p != nil && p.Server != voter && n.isReady(p)
}

// applyConfiguration applies the committed membership configuration c. position holds the
// term and index of its log entry. Unless c is the intermediate configuration of joint consensus,
// this completes the client's request to change the members.
func (n *Node) applyConfiguration(now time.Duration, position Position, c Configuration, out *protocols.Effects) {
	protocols.Assert(n.Configurations[1].Index == position.Index, "configurations are committed in the order of the log")
	n.Configurations = slices.Delete(n.Configurations, 0, 1)
	if c.isJoint() {
		return
	}
	if n.Meta.AppliedConfig.isBefore(position) {
		n.Meta.AppliedConfig = position
		n.saveMeta(out)
	}
	n.noteMembers(c.Index, c.Voters, out)
	if c.Request.Command != nil {
		n.applyCommand(now, c.Request, out)
	}
}

// noteMembers reports in the trace that the given voters are the cluster's members, starting at the
// given log index. It halts the node if the node has no address for one of them.
func (n *Node) noteMembers(index uint64, voters []Server, out *protocols.Effects) {
	command := reconfigureCommand(voters)
	out.Note(protocols.Note{Kind: protocols.MembershipChanged, Slot: index, Value: command})
	if !protocols.ValidMembers(command.Members, n.Nodes) {
		n.halt(fmt.Sprintf("the members are %v, but this node does not know all their addresses: add them to the peers", command.Members), out)
	}
}
