package paxos

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/notes"
)

// An election must end; it decides nothing: safety rests on ballots alone. Three things
// stabilize it. A node tries to lead only when it has heard no leader for a while, and then
// at an instant chosen from a timer's range. With prevote=on it first asks whether a quorum
// has also lost its leader: otherwise a node that can send but not receive would depose one
// leader after another (etcd at Cloudflare, November 2020). With backoff=on the range grows
// with each failed attempt: otherwise two nodes that keep deposing each other would never
// finish (the duel of Lamport's "Paxos Made Simple", section 2.4).

// backoffMost bounds how often the range is doubled.
const backoffMost = 6

// endurance returns how many half ticks the next attempt may wait for a quorum. After
// several failures, a round trip may be longer than the timeout: a node that always gives
// up equally early would never hear a quorum (Dwork, Lynch and Stockmeyer, "Consensus in
// the presence of partial synchrony", JACM 1988).
func (n *Node) endurance() uint64 {
	const enough = 3
	return n.Options.Election << (max(min(n.Failures, backoffMost), enough) - enough)
}

// follow accepts as leader the sender of a message whose ballot is not below the promise.
func (n *Node) follow(from int, ballot Ballot, out *protocols.Effects) {
	if n.Leading.Stage == Canvassing || n.Leading.Stage != 0 && n.Leading.Ballot < ballot {
		n.depose("heard another leader", out)
	}
	n.Leader = n.Nodes[from]
	n.Failures, n.Bereft, n.Unhelpful = 0, false, 0
	n.Candidacy.OnLeaderWorks()
	n.disarm(out)
}

// disarm gives the node just heard from more time.
func (n *Node) disarm(out *protocols.Effects) {
	n.Silence = 0
	if n.Armed {
		n.Armed = false
		out.CancelTimer(protocols.Timer{Name: timerElection})
	}
}

// depose ends the node's attempt to lead, or its reign. What it handed on may
// still be chosen, so its clients hear nothing.
func (n *Node) depose(why string, out *protocols.Effects) {
	g := &n.Leading
	if g.Stage == 0 {
		return
	}
	if g.Stage > Canvassing {
		out.Note(protocols.Note{Kind: Deposed, Term: uint64(g.Ballot), Text: why})
	}
	if g.Stage >= Recovering {
		out.Note(protocols.Note{Kind: protocols.Role, Text: "following"})
		if g.Leased != 0 { // it is given up before its time
			out.Note(protocols.Note{Kind: notes.LeaseExpired, Term: uint64(g.Ballot)})
		}
	}
	if n.Leader == n.Self {
		n.Leader = 0
	}
	n.askAnew()
	n.Silence = 0
	n.Leading = Leading{}
}

// transfer hands over to the member that an operator names, or to any other.
func (n *Node) transfer(e protocols.Requested, to protocols.NodeID, out *protocols.Effects) {
	switch {
	case !n.leads():
		out.Refuse(e.Client, e.Request, protocols.NotLeader)
	case to == n.Self:
		out.Reply(e.Client, e.Request, nil)
	case !n.handOver(to, out):
		out.Refuse(e.Client, e.Request, protocols.NoQuorum)
	default:
		out.Reply(e.Client, e.Request, nil)
		n.depose("handed over to a successor", out)
	}
}

// handOver makes a member the next leader: if to is 0, the one heard from last. It returns
// false if there is none. That member prepares a ballot at once and, like any candidate,
// finds what this leader left open. If the message is lost, the others hold an election.
func (n *Node) handOver(to protocols.NodeID, out *protocols.Effects) bool {
	g, best := &n.Leading, -1
	for p, id := range n.Nodes {
		if p != n.Position && g.Acked[p] > 0 && g.Heard[p] <= n.Options.Election && n.at(n.Chosen+1).has(id, g.AckedAs[p]) &&
			(to == 0 || to == id) && (best < 0 || g.Heard[p] < g.Heard[best]) {
			best = p
		}
	}
	if best < 0 {
		return false
	}
	out.Send(n.Nodes[best], Handover{Ballot: g.Ballot})
	return true
}

func (m Handover) arrive(n *Node, now time.Duration, _ int, out *protocols.Effects) {
	if m.Ballot >= n.Promised && n.Leading.Stage < Preparing && n.votes(n.Chosen+1) {
		n.disarm(out)
		n.prepare(now, out)
	}
}

// arrive: the ballot is too low for somebody.
func (m Reject) arrive(n *Node, _ time.Duration, _ int, out *protocols.Effects) {
	n.see(m.Promised)
	if n.Leading.Stage < Preparing || m.Ballot != n.Leading.Ballot || m.Promised <= m.Ballot {
		return
	}
	n.depose("was rejected", out)
	n.again(out)
}

// again makes the node retry soon after a failed attempt.
func (n *Node) again(out *protocols.Effects) {
	n.Failures++
	n.Armed = true
	var longest time.Duration
	if n.Options.Backoff {
		longest = n.Options.Tick << min(n.Failures, backoffMost)
	}
	n.setElectionTimer(longest, out)
}

// electionOnTick counts the silence, and the time that an attempt takes.
func (n *Node) electionOnTick(out *protocols.Effects) {
	g := &n.Leading
	if g.Stage != 0 && g.Stage != Established {
		if g.Age++; g.Age > n.attempt() {
			n.tellLost(out)
			n.loseQuorum("no quorum answered in time", out)
			n.Silence = n.Options.Election
			n.Failures++
		} else {
			n.repeatAttempt(out)
		}
	}
	if g.Stage != 0 {
		return
	}
	if n.Silence = min(n.Silence+1, n.Options.Election); n.Silence < n.Options.Election {
		return
	}
	n.Leader = 0
	n.askAround(out)
	if !n.Armed && n.member(n.Position, n.Chosen+1) {
		n.arm(out)
	}
}

// askAround asks all nodes what was chosen. Without a leader to tell them, the nodes that
// could elect one may not know that they are members: that was decided in slots that only
// other nodes know to be chosen.
func (n *Node) askAround(out *protocols.Effects) {
	for p := range n.Nodes {
		if p != n.Position {
			n.askAnew()
			n.ask(p, out)
		}
	}
}

// silentMost bounds how often a node that hears no leader doubles its election timer's
// range. Attempts fail as long as there is no quorum, and once it is back nobody should
// have to wait half a minute.
const silentMost = 3

// arm sets the timer at which the node tries to lead.
func (n *Node) arm(out *protocols.Effects) {
	n.Armed = true
	longest := n.Options.Tick / 2 * time.Duration(n.Options.Election)
	if n.Options.Backoff {
		longest <<= min(n.Failures, silentMost)
	}
	n.setElectionTimer(longest, out)
}

// repeatAttempt asks the nodes that have not answered again, and re-requests the chosen
// slots that the candidate still lacks.
func (n *Node) repeatAttempt(out *protocols.Effects) {
	g := &n.Leading
	if n.Chosen < g.Known && n.Catching.From == 0 {
		n.askAround(out)
	}
	switch {
	case g.Stage == Canvassing:
		n.sendCanvass(out)
	case g.Ballot <= n.Promised && g.Answered&bit(n.Position) != 0: // the ballot is on disk, no Prepare is held
		n.invite(out)
	}
}

func (n *Node) onElection(now time.Duration, out *protocols.Effects) {
	n.Armed = false
	votes := n.votes(n.Chosen + 1)
	wanted := votes && n.Options.AllPropose && len(n.Waits) > 0
	if n.Leading.Stage != 0 || n.Leader != 0 && !wanted || !n.member(n.Position, n.Chosen+1) || n.DiskHealth.Stalled {
		return
	}
	if votes && !n.Bereft && (!n.Options.Canvass || n.Options.AllPropose) {
		n.prepare(now, out)
		return
	}
	n.Leading = Leading{
		Stage: Canvassing, Ballot: max(n.Seen, n.Promised).After(n.Self),
		Answered: bit(n.Position), Disks: make([]uint64, len(n.Nodes)), Unsure: make([]VoteBound, len(n.Nodes)),
		Patience: n.endurance(),
	}
	n.Leading.Disks[n.Position] = n.Life.Disk
	n.sendCanvass(out)
	n.canvassed(now, out)
}

func (n *Node) sendCanvass(out *protocols.Effects) {
	n.tell(everybody&^n.Leading.Answered, PreVote{Ballot: n.Leading.Ballot}, out)
}

// canvassed begins an attempt if a quorum would welcome it. A member whose disk has no vote
// does not begin one: it may have used the ballot with its lost disk. It asks only to learn
// whether a quorum is possible.
func (n *Node) canvassed(now time.Duration, out *protocols.Effects) {
	if n.votes(n.Chosen+1) && n.promised(n.at(n.Chosen+1)) {
		n.prepare(now, out)
	}
}

func (m PreVote) arrive(n *Node, _ time.Duration, from int, out *protocols.Effects) {
	n.see(m.Ballot)
	out.Send(n.Nodes[from], PreVoteReply{
		Ballot: m.Ballot, Disk: n.Life.Disk, Promised: n.Promised, Chosen: n.Chosen,
		Granted: m.Ballot > n.Promised && n.Leading.Stage < Preparing && n.Silence >= n.Options.Election,
	})
}

func (m PreVoteReply) arrive(n *Node, now time.Duration, from int, out *protocols.Effects) {
	n.see(m.Promised)
	if m.Chosen > n.Chosen {
		n.ask(from, out)
	}
	g := &n.Leading
	if g.Stage != Canvassing || m.Ballot != g.Ballot || !m.Granted {
		return
	}
	g.Answered |= bit(from)
	g.Disks[from] = m.Disk
	n.canvassed(now, out)
}
