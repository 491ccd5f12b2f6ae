package zab

import (
	"math"
	"slices"
	"strconv"

	"quorumlab/protocols"
)

// This file tracks the voters. A configuration is decided by a transaction, whose zxid is
// its version, and a new one is proposed only when the previous one is committed. So only
// the last configuration in a log can be in doubt: it is pending, and the one before it is
// active. While one is pending, anything that needs a quorum needs one from each (joint
// quorums), so that neither configuration's quorum can act on its own. Nodes that do not
// vote are observers.

// Configuration says who votes from a transaction on.
type Configuration struct {
	// Version is the zxid of that transaction, 0 for the configuration that
	// the ensemble began with.
	Version Zxid
	Members []protocols.NodeID
	// Disks are those with which the members vote, in the order of Members; nil stands for
	// the ones that they began with.
	Disks []uint64
}

func configurationOf(version Zxid, command protocols.Reconfigure) Configuration {
	return Configuration{Version: version, Members: command.Members, Disks: command.Disks}
}

// Electorate is a configuration prepared for counting votes.
type Electorate struct {
	Configuration Configuration
	// Voters gives, by position, the disk a node votes with, or noDisk. Quorum is the size
	// of a majority; 0 means no configuration.
	Voters []Disk
	Quorum int
}

// Disk is the serial of a node's disk (protocols.Disk), or one of these.
type Disk uint64

const (
	noDisk      Disk = math.MaxUint64 // of who does not vote
	damagedDisk      = noDisk - 1     // of a node that cannot tell how long its log was: nobody votes with it
	unknownDisk      = noDisk - 2     // of a node that was not heard yet
)

// Damaged reports whether the node cannot tell how long its log was.
func (d Disk) Damaged() bool { return d == damagedDisk }

// String names the disk.
func (d Disk) String() string {
	switch d {
	case noDisk:
		return "none"
	case damagedDisk:
		return "damaged"
	case unknownDisk:
		return "unknown"
	}
	return strconv.FormatUint(uint64(d), 10)
}

func (n *Node) electorate(c Configuration) Electorate {
	e := Electorate{Configuration: c, Voters: slices.Repeat([]Disk{noDisk}, len(n.Nodes)), Quorum: len(c.Members)/2 + 1}
	for i, id := range c.Members {
		position, ok := n.lookup(id)
		if !ok {
			n.Unknown = id
			continue
		}
		e.Voters[position] = 0
		if c.Disks != nil {
			e.Voters[position] = Disk(c.Disks[i])
		}
	}
	return e
}

// has reports whether a node's current disk is its voting disk.
func (e *Electorate) has(disks []Disk, position int) bool {
	return e.Voters[position] == disks[position]
}

// backed reports whether a majority of the voters backs something, with the disks that they
// vote with.
func (e *Electorate) backed(disks []Disk, backs func(position int) bool) bool {
	count := 0
	for p := range e.Voters {
		if e.has(disks, p) && backs(p) {
			count++
		}
	}
	return count >= e.Quorum
}

// quorum reports whether a quorum backs something: of the active configuration,
// and of a pending one.
func (n *Node) quorum(backs func(position int) bool) bool {
	return n.Active.backed(n.Disks, backs) && (n.Pending.Quorum == 0 || n.Pending.backed(n.Disks, backs))
}

// voter reports whether a node votes, in either configuration.
func (n *Node) voter(position int) bool {
	return n.Active.has(n.Disks, position) || n.Pending.Quorum > 0 && n.Pending.has(n.Disks, position)
}

// member reports whether a node is in either configuration, with whatever disk.
func (n *Node) member(position int) bool {
	return n.Active.Voters[position] != noDisk || n.Pending.Quorum > 0 && n.Pending.Voters[position] != noDisk
}

// eligible reports whether this node may be elected: it is a member with its voting disk
// and an intact log.
func (n *Node) eligible() bool {
	return n.Had == 0 && (n.Active.Voters[n.Position] == n.Serial ||
		n.Pending.Quorum > 0 && n.Pending.Voters[n.Position] == n.Serial)
}

// Repaired implements protocols.Repairable.
func (n *Node) Repaired() bool {
	return !n.Halted && n.Had == 0 && (!n.member(n.Position) || n.Active.has(n.Disks, n.Position))
}

// presume assumes that members have their voting disks until they are heard from.
func (n *Node) presume() {
	for _, e := range []*Electorate{&n.Active, &n.Pending} {
		for p, disk := range e.Voters {
			if disk != noDisk {
				n.Disks[p] = disk
			}
		}
	}
	n.identify()
}

// tellLost reports, once, that no quorum can form until lost disks return, and whose they are.
func (n *Node) tellLost(out *protocols.Effects) {
	lost := !n.quorum(func(int) bool { return true })
	if lost && !n.Bereft {
		var whose []protocols.NodeID
		for p, id := range n.Nodes {
			if n.member(p) && !n.voter(p) {
				whose = append(whose, id)
			}
		}
		out.Note(protocols.QuorumLostNote(whose))
	}
	n.Bereft = lost
}

// identify sets the node's identity from its current disk.
func (n *Node) identify() {
	n.Disks[n.Position] = n.Serial
	if n.Had == unknown {
		n.Disks[n.Position] = damagedDisk
	}
}

// seen is the version of the last configuration in the log.
func (n *Node) seen() Zxid {
	return max(n.Active.Configuration.Version, n.Pending.Configuration.Version)
}

// learnerRole is the role of this node under a leader.
func (n *Node) learnerRole() Role {
	if n.voter(n.Position) {
		return FollowingLeader
	}
	return ObservingLeader
}

// configure takes note of a transaction that is new in the log, if it decides a
// configuration.
func (n *Node) configure(zxid Zxid, transaction *Transaction) {
	command, ok := transaction.Command.(protocols.Reconfigure)
	if !ok || zxid <= n.Active.Configuration.Version {
		return
	}
	if n.Pending.Quorum > 0 {
		n.Active = n.Pending // committed, or this one would not be here
	}
	n.Pending = n.electorate(configurationOf(zxid, command))
}

// forget takes note that the log was cut after a zxid.
func (n *Node) forget(after Zxid) {
	if n.Pending.Configuration.Version > after {
		n.Pending = Electorate{}
	}
}

// activate takes note that the configuration of a version is committed.
func (n *Node) activate(c Configuration, out *protocols.Effects) {
	if c.Version <= n.Active.Configuration.Version {
		return
	}
	if n.Pending.Configuration.Version <= c.Version {
		n.Pending = Electorate{}
	}
	n.Active = n.electorate(c)
	out.Note(protocols.Note{
		Kind: protocols.MembershipChanged, Term: uint64(c.Version.Epoch()), Slot: uint64(c.Version),
		Value: protocols.Reconfigure{Members: slices.Clone(c.Members), Disks: slices.Clone(c.Disks)},
	})
}

// Reconfiguration must never leave two quorums that know nothing of each other. The command
// is an ordinary transaction. It is refused while another is pending, and unless each new
// member has been heard from and a quorum of them is connected and synchronized, so that
// they can go on at once. From then on, commits need a quorum of both the old and the new
// members. The leader announces its commit with COMMITANDACTIVATE and INFORMANDACTIVATE.

// reconfigure proposes new members. If it cannot, it returns the reason.
func (n *Node) reconfigure(w Write, command protocols.Reconfigure, out *protocols.Effects) (refusal string) {
	g := &n.Leading
	switch {
	case !protocols.ValidMembers(command.Members, n.Nodes):
		return protocols.Aborted
	case n.Pending.Quorum > 0:
		return protocols.Conflict
	}
	command.Disks = n.disksOf(command.Members)
	if slices.ContainsFunc(command.Disks, func(d uint64) bool { return Disk(d) == damagedDisk || Disk(d) == unknownDisk }) {
		return protocols.NoQuorum // the new members would wait for a vote that nobody has
	}
	next := n.electorate(configurationOf(0, command))
	acknowledges := func(p int) bool {
		return p == n.Position || g.Learners[p].Stage == Serving && (next.has(n.Disks, p) || n.voter(p))
	}
	if !next.backed(n.Disks, acknowledges) || !n.Active.backed(n.Disks, acknowledges) {
		return protocols.NoQuorum
	}
	for p := range g.Learners {
		if g.Learners[p].Stage >= Syncing && next.has(n.Disks, p) && !n.voter(p) {
			n.enlist(p, out)
		}
	}
	n.broadcast(w.Client, w.Request, command, out)
	return ""
}

// enlist sends the uncommitted proposals to a learner that will vote, and so get proposals,
// from now on.
func (n *Node) enlist(position int, out *protocols.Effects) {
	g := &n.Leading
	for _, entry := range n.History.between(g.Learners[position].Sent, n.History.Last()) {
		out.Send(n.Nodes[position], Propose{Epoch: g.Epoch, Transaction: entry.Transaction})
	}
}

// disksOf returns the disks that nodes will vote with: their current ones or, for members
// that are not synchronized, the ones they voted with before.
func (n *Node) disksOf(members []protocols.NodeID) []uint64 {
	disks := make([]uint64, len(members))
	for i, id := range members {
		p, _ := n.lookup(id)
		disks[i] = uint64(n.Disks[p])
		if away := p != n.Position && n.Leading.Learners[p].Stage != Serving; away && n.Active.Voters[p] != noDisk {
			disks[i] = uint64(n.Active.Voters[p])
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

// readmit proposes that members vote with their current disks, if a member whose disk has
// changed is synchronized.
func (n *Node) readmit(out *protocols.Effects) {
	if n.Phase != Broadcast || n.closing() {
		return
	}
	for p, l := range n.Leading.Learners {
		if l.Stage == Serving && n.Active.Voters[p] != noDisk && !n.Active.has(n.Disks, p) && n.Disks[p] != damagedDisk {
			n.reconfigure(Write{}, protocols.Reconfigure{Members: n.Active.Configuration.Members}, out)
			return
		}
	}
}

// pendingIs reports whether the pending configuration is what a client's request
// asked for.
func (n *Node) pendingIs(w Write) bool {
	if n.Pending.Quorum == 0 {
		return false
	}
	entries := n.History.Entries[n.History.upTo(n.Pending.Configuration.Version-1):]
	if len(entries) == 0 {
		return false
	}
	transaction := entries[0].Transaction.(Transaction)
	return transaction.Client == w.Client && transaction.Request == w.Request
}

// commitPending commits everything up to the pending configuration, which becomes active.
func (n *Node) commitPending(out *protocols.Effects) {
	g := &n.Leading
	g.Committed = n.Pending.Configuration.Version
	for p := range g.Learners {
		if n.voter(p) { // who is an observer from now on has got all proposals
			g.Learners[p].Sent = n.History.Last()
		}
	}
	n.tellCommitted(true, out)
	n.deliver(g.Committed, out)
}

// takeLearnerRole makes a follower an observer, or the other way round, if the
// members say so.
func (n *Node) takeLearnerRole(out *protocols.Effects) {
	if role := n.learnerRole(); n.learns() && role != n.Role {
		n.Role = role
		out.Note(protocols.Note{Kind: protocols.Role, Text: role.String()})
	}
}

// atLearner: the learner drops a request that the leader will not propose.
func (m Refused) atLearner(n *Node, out *protocols.Effects) {
	at := slices.IndexFunc(n.Writes, func(w Write) bool {
		return w.Client == m.Client && w.Request == m.Request
	})
	if at < 0 {
		return
	}
	n.Writes = slices.Delete(n.Writes, at, at+1)
	if m.Refusal != "" {
		out.Refuse(m.Client, m.Request, m.Refusal)
	}
}
