package paxos

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// A learner must apply the chosen values in slot order, without holes, and must know that
// they were chosen. It knows this for its own vote in the leader's ballot, in a slot that
// the leader reports as chosen: a leader proposes one value per slot. For every other slot
// it asks what was chosen. All nodes are learners, members or not.

// Catching is a node's request for the slots it lacks.
type Catching struct {
	// From is the first slot asked for, 0 if nothing is; Age counts half ticks.
	From uint64
	Age  uint64
}

func (m Commit) arrive(n *Node, _ time.Duration, from int, out *protocols.Effects) {
	if !n.refuses(from, m.Ballot, out) {
		n.follow(from, m.Ballot, out)
		n.hear(from, m, out)
	}
}

// hear learns from the leader how far the log is chosen, and applies the part that it has.
func (n *Node) hear(from int, m Commit, out *protocols.Effects) {
	if n.Leading.Stage >= Recovering || n.diverges(from, m.Chosen, m.Lineage, out) || n.Chosen >= m.Chosen {
		return
	}
	for n.Chosen < m.Chosen {
		if e := n.Log.at(n.Chosen + 1); e == nil || e.Ballot != m.Ballot {
			break
		}
		n.apply(out)
	}
	if n.diverges(from, m.Chosen, m.Lineage, out) {
		return
	}
	n.afterApply(out)
	if n.Chosen < m.Chosen {
		n.ask(from, out)
	}
}

// ask asks a node for the chosen slots beyond this node's, unless it has just done so.
func (n *Node) ask(from int, out *protocols.Effects) {
	if c := &n.Catching; c.From != n.Chosen+1 && !n.receiving() {
		*c = Catching{From: n.Chosen + 1}
		out.Send(n.Nodes[from], LearnRequest{From: c.From})
	}
}

// askAnew makes the node ask again at the next chance: the answer may be lost.
func (n *Node) askAnew() { n.Catching = Catching{} }

func (n *Node) learnerOnTick(out *protocols.Effects) {
	if c := &n.Catching; c.From != 0 {
		if c.Age++; c.Age > 1 {
			n.askAnew()
		}
	}
	n.receivingOnTick(out)
}

func (m LearnRequest) arrive(n *Node, _ time.Duration, from int, out *protocols.Effects) {
	switch {
	case m.From == 0:
		if n.Snapshot == nil {
			n.save(n.snapshot(), n.retained(), !n.Torn)
		}
		n.serve(from, 0, out)
	case m.From > n.Chosen:
	case m.From >= n.Log.First:
		out.Send(n.Nodes[from], n.learn(m.From))
	default:
		n.serve(from, m.From, out)
	}
}

// learnLeast is how many slots a lagging node gets at once, whatever the batch size: one
// batch per round trip may be no more than is chosen meanwhile, and if a quorum needs new
// members, they block everything until they have caught up.
const learnLeast = 64

// learn reports the chosen values, starting at a slot that is in the log.
func (n *Node) learn(first uint64) Learn {
	m := Learn{First: first, Chosen: n.Chosen, Lineage: n.lineage(first - 1)}
	most := max(n.Options.Batch, learnLeast)
	for slot, bytes := first, 0; slot <= n.Chosen && len(m.Values) < most && bytes < batchBytes; slot++ {
		e := n.Log.at(slot)
		m.Ballots = append(m.Ballots, e.Ballot)
		m.Values = append(m.Values, e.Value)
		bytes += sizeOf(e.Value)
	}
	return m
}

func (m Learn) arrive(n *Node, now time.Duration, from int, out *protocols.Effects) {
	last := m.First + uint64(len(m.Values)) - 1
	if m.First > n.Chosen+1 {
		n.ask(from, out)
		return
	}
	if len(m.Values) == 0 || last <= n.Chosen || n.diverges(from, m.First-1, m.Lineage, out) {
		return
	}
	if g := &n.Leading; g.Stage >= Recovering {
		// An established leader has everything chosen below its ballot: a node with a
		// higher ballot has chosen more.
		if slices.Max(m.Ballots) <= g.Ballot {
			return
		}
		n.depose("a value was chosen in a higher ballot", out)
	}
	out.Note(protocols.Note{Kind: protocols.Synchronized, Slot: last, Text: fromLog})
	for slot := n.Chosen + 1; slot <= last; slot++ {
		ballot, value := m.Ballots[slot-m.First], m.Values[slot-m.First]
		if e := n.Log.at(slot); e == nil || e.Ballot < ballot {
			n.raise(ballot)
			n.record(slot, ballot, value)
		} else {
			e.Value = value // which it has already if it voted in a ballot as high
		}
		n.apply(out)
	}
	n.settleRest(out)
	n.afterApply(out)
	if n.Chosen < m.Chosen {
		n.ask(from, out)
	}
	n.lead(now, out)
}

// apply applies the next slot, which is chosen and in the log.
func (n *Node) apply(out *protocols.Effects) {
	n.Chosen++
	entry := n.Log.at(n.Chosen)
	value := entry.Value
	out.Note(protocols.Note{Kind: protocols.Delivered, Slot: n.Chosen, Value: value})
	switch v := value.(type) {
	case Command:
		n.Lineage = n.Lineage*31 + v.Nonce
		n.Log.Compaction.Add(v.Command)
		n.execute(&v, out)
	case Readmission:
		n.readmit(v, out)
	case Noop:
	}
	entry.Lineage = n.Lineage
}

// execute applies a client's command, unless it was executed before.
func (n *Node) execute(c *Command, out *protocols.Effects) {
	members, change := c.Command.(protocols.Reconfigure)
	result, fresh := n.Sessions.Apply(c.Client, c.Request, c.Command)
	if n.Leading.Pending[c.Client] == c.Request {
		delete(n.Leading.Pending, c.Client)
	}
	if change && fresh {
		n.reconfigure(members.Members, out)
	}
	n.answerWait(c, result, fresh, out)
}

// afterApply answers the clients that were waiting for a newly applied slot, and takes a
// snapshot if one is due.
func (n *Node) afterApply(out *protocols.Effects) {
	if position, ok := n.lookup(n.Leader); ok && n.Leader != n.Self && n.at(n.Chosen+1).Voters&bit(position) == 0 {
		// A leader that is no longer a member proposes nothing, and is not waited for.
		n.Leader, n.Silence = 0, n.Options.Election
	}
	n.answerForced(out)
	n.answerReads(out)
	n.compact()
}
