package paxos

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
)

// Configuration lists the voters for the slots from From up to the next configuration.
type Configuration struct {
	From uint64
	// Decided is the slot whose command brought it about, 0 at the start.
	Decided uint64
	// Members are in increasing order. Voters has a bit for each, by position
	// in Node.Nodes.
	Members []Member
	Voters  uint64
}

// Member is one acceptor of a configuration: a node together with its disk (recovery.go).
// With another disk it is another acceptor: the promises of the lost disk must neither bind
// nor count.
type Member struct {
	Node protocols.NodeID
	Disk uint64
}

// bit returns the bit of a position.
func bit(position int) uint64 { return 1 << uint(position) }

// configuration builds a configuration from nodes and their agreed disks.
func (n *Node) configuration(from, decided uint64, members []protocols.NodeID) Configuration {
	c := Configuration{From: from, Decided: decided}
	for _, id := range members {
		position, _ := n.lookup(id)
		c.Members = append(c.Members, Member{id, n.Disks[position]})
		c.Voters |= bit(position)
	}
	return c
}

// ids returns the members' names.
func (c *Configuration) ids() []protocols.NodeID {
	ids := make([]protocols.NodeID, len(c.Members))
	for i, m := range c.Members {
		ids[i] = m.Node
	}
	return ids
}

// has reports whether a node votes with a disk.
func (c *Configuration) has(id protocols.NodeID, disk uint64) bool {
	return slices.Contains(c.Members, Member{id, disk})
}

// from returns the configuration that votes on a slot, and the later ones. It is known for
// all slots up to Chosen+Alpha; beyond that it is a guess.
func (n *Node) from(slot uint64) []Configuration {
	i := len(n.Configurations) - 1
	for i > 0 && n.Configurations[i].From > slot {
		i--
	}
	return n.Configurations[i:]
}

// at returns the first of them.
func (n *Node) at(slot uint64) *Configuration { return &n.from(slot)[0] }

// latest returns the last configuration that the node knows of.
func (n *Node) latest() *Configuration { return &n.Configurations[len(n.Configurations)-1] }

// electorate returns the positions of all who vote on any slot that is open.
func (n *Node) electorate() uint64 {
	var voters uint64
	for _, c := range n.from(n.Chosen + 1) {
		voters |= c.Voters
	}
	return voters
}

// The quorums (flexible: every phase 1 quorum intersects every phase 2 quorum).

func quorumOf(wanted, members int) int {
	if wanted == 0 {
		return members/2 + 1
	}
	return wanted
}

func (n *Node) q1(c *Configuration) int { return quorumOf(n.Options.Q1, len(c.Members)) }
func (n *Node) q2(c *Configuration) int { return quorumOf(n.Options.Q2, len(c.Members)) }

// votes reports whether this node is an acceptor for a slot. If it does not know the slot's
// configuration yet, it uses the latest one it knows: the node that counts the votes knows
// better.
func (n *Node) votes(slot uint64) bool {
	return n.at(slot).has(n.Self, n.Life.Disk)
}

// Repaired implements protocols.Repairable.
func (n *Node) Repaired() bool {
	return n.unsure() == VoteBound{} && n.Disks[n.Position] == n.Life.Disk && (n.votes(n.Chosen+1) || !n.member(n.Position, n.Chosen+1))
}

// member reports whether a node is among those who vote on a slot, with whatever disk.
func (n *Node) member(position int, slot uint64) bool { return n.at(slot).Voters&bit(position) != 0 }

// fits reports whether some nodes can be the members.
func (n *Node) fits(members []protocols.NodeID) bool {
	return protocols.ValidMembers(members, n.Nodes) && n.Options.quorumsFit(len(members)) == ""
}

// quorumsFit says why two quorums among so many members might not intersect, or "".
func (o *Options) quorumsFit(members int) string {
	first, second := quorumOf(o.Q1, members), quorumOf(o.Q2, members)
	switch {
	case first > members || second > members:
		return "a quorum is larger than the number of members"
	case first+second <= members:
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

// Readmission is a value: the node votes again, with this disk.
type Readmission struct {
	Node protocols.NodeID
	Disk uint64
}

// reconfigure sets the members, starting Alpha slots after the one just applied.
func (n *Node) reconfigure(members []protocols.NodeID, out *protocols.Effects) {
	if n.voters(members, out) == 0 || !n.fits(members) {
		return // no leader proposes what does not fit
	}
	c := n.configuration(n.Chosen+n.Options.Alpha, n.Chosen, members)
	n.Configurations = append(n.Configurations, c)
	n.noteConfiguration(&c, out)
	if n.Leading.Stage >= Recovering {
		n.invite(out)
	}
}

// voters returns the members' bits, or 0 if the node halts because it does not know one of
// them: it could neither count that member's votes nor reach it.
func (n *Node) voters(members []protocols.NodeID, out *protocols.Effects) (voters uint64) {
	for _, id := range members {
		position, known := n.lookup(id)
		if !known {
			out.Note(protocols.Note{Kind: protocols.Halted, Text: fmt.Sprintf(
				"node %d is a member, but this node does not know its address: add it to the peers", id)})
			return 0
		}
		voters |= bit(position)
	}
	return voters
}

// ready reports whether this node has applied all slots before a configuration's.
// One that held from the start has none before it.
func (n *Node) ready(c *Configuration) bool { return c.Decided == 0 || n.Chosen+1 >= c.From }

func (n *Node) noteConfiguration(c *Configuration, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: protocols.MembershipChanged, Term: c.Decided, Slot: c.From, Value: protocols.Reconfigure{Members: c.ids()}})
}

// readmit lets a node vote with another disk, starting Alpha slots later.
func (n *Node) readmit(r Readmission, out *protocols.Effects) {
	position, known := n.lookup(r.Node)
	if !known || n.Disks[position] == r.Disk {
		return
	}
	n.Disks[position] = r.Disk
	if latest := n.latest(); latest.Voters&bit(position) != 0 {
		n.reconfigure(latest.ids(), out)
	}
}

// proposeReadmissions lets nodes vote with the disks that they currently report.
func (n *Node) proposeReadmissions(out *protocols.Effects) {
	g := &n.Leading
	if !n.leads() {
		return
	}
	for p, id := range n.Nodes {
		r := Readmission{Node: id, Disk: g.AckedAs[p]}
		if g.Acked[p] > 0 && n.Disks[p] != r.Disk && !n.proposes(r) {
			g.Queue = append(g.Queue, r)
		}
	}
	n.propose(out)
}

// proposes reports whether a value is queued or in flight.
func (n *Node) proposes(value protocols.Record) bool {
	for slot := n.Chosen + 1; slot < n.Leading.Next; slot++ {
		if n.Log.at(slot).Value == value {
			return true
		}
	}
	return slices.Contains(n.Leading.Queue, value)
}
