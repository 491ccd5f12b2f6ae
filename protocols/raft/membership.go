package raft

import (
	"cmp"
	"fmt"
	"slices"

	"quorumlab/protocols"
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

// Configuration is the value of an entry that says who votes.
type Configuration struct {
	Index  uint64 // of the entry; 0 for the configuration at the start
	Voters []Server
	// Old holds the previous voters if the configuration is joint.
	Old []Server
	// Asked is the protocols.Reconfigure that led to it, if any.
	Asked Command
}

// Origin implements protocols.ClientRequest. A request is not done while it is joint.
func (c Configuration) Origin() (protocols.ClientID, uint64) {
	if c.joint() {
		return 0, 0
	}
	return c.Asked.Origin()
}

// ClientCommand implements protocols.CommandCarrier.
func (c Configuration) ClientCommand() protocols.Command { return members(c.Voters) }

func members(voters []Server) (r protocols.Reconfigure) {
	for _, s := range voters {
		r.Members = append(r.Members, s.Node)
	}
	return r
}

func (c Configuration) joint() bool { return len(c.Old) > 0 }

func (c Configuration) has(s Server) bool {
	return slices.Contains(c.Voters, s) || slices.Contains(c.Old, s)
}

// server returns the voter that a node is, or the node with its first disk if it is none.
func (c Configuration) server(id protocols.NodeID) Server {
	for _, s := range c.Voters {
		if s.Node == id {
			return s
		}
	}
	return Server{Node: id}
}

// configuration returns the one in force: the last in the log.
func (n *Node) configuration() *Configuration { return &n.Configurations[len(n.Configurations)-1] }

// quorum reports whether something holds for a quorum of a configuration. A node counts only
// with the disk that the configuration names.
func (n *Node) quorum(c *Configuration, holds func(*Peer) bool) bool {
	majority := func(voters []Server) bool {
		count := 0
		for i := range n.Peers {
			if p := &n.Peers[i]; slices.Contains(voters, p.Server) && holds(p) {
				count++
			}
		}
		return count > len(voters)/2
	}
	return majority(c.Voters) && (!c.joint() || majority(c.Old))
}

// agreed returns the highest value that a quorum has reached.
func agreed[T cmp.Ordered](n *Node, value func(*Peer) T) (highest T) {
	for i := range n.Peers {
		if v := value(&n.Peers[i]); v > highest && n.quorum(n.configuration(), func(p *Peer) bool { return value(p) >= v }) {
			highest = v
		}
	}
	return highest
}

// mayChange reports whether the leader may propose a configuration.
func (n *Node) mayChange() bool { return len(n.Configurations) == 1 && n.Commit >= n.Leadership.First }

// caughtUp reports whether a server can vote without delaying commits (section 4.2.1).
func (n *Node) caughtUp(p *Peer) bool {
	window := uint64(n.Options.Batch * n.Options.Pipeline)
	return n.responsive(p) && p.Match > 0 && p.Match >= n.configuration().Index && p.Match+window >= n.Commit
}

// reconfigure starts the change that a client asks for, and reports whether it could.
func (n *Node) reconfigure(asked Command, ids []protocols.NodeID, out *protocols.Effects) bool {
	current := n.configuration()
	if !n.mayChange() || current.joint() || !protocols.ValidMembers(ids, n.Nodes) {
		return false
	}
	var voters []Server
	for _, id := range ids {
		s := current.server(id)
		if p := n.peer(id); n.caughtUp(p) {
			s = p.Server
		} else if !current.has(s) {
			return false
		}
		voters = append(voters, s)
	}
	return n.change(Configuration{Voters: voters, Asked: asked}, out)
}

// change proposes new voters, unless too few of them respond to form a quorum.
func (n *Node) change(next Configuration, out *protocols.Effects) bool {
	current := n.configuration()
	if !n.quorum(&next, n.responsive) {
		return false
	}
	differences := len(current.Voters) + len(next.Voters)
	for _, s := range next.Voters {
		if current.has(s) {
			differences -= 2
		}
	}
	if differences > 1 || !n.Options.SingleChanges {
		next.Old = current.Voters
	}
	next.Index = n.Log.last().Index + 1
	n.propose(next, out)
	return true
}

// advanceMembership does what follows from a committed configuration.
func (n *Node) advanceMembership(out *protocols.Effects) {
	if !n.mayChange() || n.Leadership.Successor != 0 {
		return
	}
	switch c := n.configuration(); {
	case c.joint():
		n.propose(Configuration{Index: n.Log.last().Index + 1, Voters: c.Voters, Asked: c.Asked}, out)
	case !c.has(n.Self): // the leader has removed itself (section 4.2.2)
		n.transfer(0)
	case slices.ContainsFunc(c.Voters, n.replaced):
		n.reconfigure(Command{}, members(c.Voters).Members, out)
	}
}

// replaced reports whether a voter's node has caught up with another disk. That server then
// takes the voter's place, by an ordinary change of members (recovery.go).
func (n *Node) replaced(voter Server) bool {
	p := n.peer(voter.Node)
	return p != nil && p.Server != voter && n.caughtUp(p)
}

// applyConfiguration records that a configuration is committed.
func (n *Node) applyConfiguration(at Position, c Configuration, out *protocols.Effects) {
	n.Configurations = slices.Delete(n.Configurations, 0, 1)
	if c.joint() {
		return
	}
	if n.Meta.Configured.before(at) {
		n.Meta.Configured = at
		n.saveMeta(out)
	}
	n.noteMembers(c.Index, c.Voters, out)
	if c.Asked.Command != nil {
		n.execute(c.Asked, out)
	}
}

func (n *Node) noteMembers(index uint64, voters []Server, out *protocols.Effects) {
	now := members(voters)
	out.Note(protocols.Note{Kind: protocols.MembershipChanged, Slot: index, Value: now})
	if !protocols.ValidMembers(now.Members, n.Nodes) {
		n.halt(fmt.Sprintf("the members are %v, but this node does not know all their addresses: add them to the peers", now.Members), out)
	}
}
