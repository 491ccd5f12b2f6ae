package paxos

import (
	"math/bits"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/notes"
)

// The second phase must let a value be chosen only if a quorum of the slot's
// configuration has it on disk in one ballot, and must propose in a slot only
// what the promises leave free: the inherited value, if there is one; a no-op,
// if a later slot has one and this has none; else what clients ask. In steady
// state a command costs two message delays: ACCEPT, ACCEPTED.
//
// Commands travel in batches, up to Window of them in flight: while there is room a command
// is sent at once, otherwise it waits to be batched.

// propose fills the slots that may be proposed now. It reports whether it sent
// anything.
func (n *Node) propose(out *protocols.Effects) (sent bool) {
	g := &n.Leading
	for g.Stage >= Recovering && n.Chosen >= g.Known && g.OpenBytes < openMost {
		c := n.at(g.Next)
		last := n.lastOf(c)
		if g.Next > last || !n.promised(c) || !n.ready(c) {
			break
		}
		values := n.fill(last)
		if len(values) == 0 {
			break
		}
		n.sendAccept(c, values, out)
		sent = true
	}
	return sent
}

// lastOf returns the last slot that may be proposed in a configuration now.
func (n *Node) lastOf(c *Configuration) uint64 {
	last := n.Chosen + n.Options.Alpha
	if later := n.from(c.From)[1:]; len(later) > 0 {
		last = min(last, later[0].From-1)
	}
	if n.Options.Slots > 0 {
		last = min(last, n.Options.Slots)
	}
	return last
}

// fill returns what to propose in the slots from Next on.
func (n *Node) fill(last uint64) []protocols.Record {
	g := &n.Leading
	var values []protocols.Record
	for slot, bytes := g.Next, 0; slot <= last && len(values) < n.Options.Batch && bytes < batchBytes; slot++ {
		switch {
		case len(g.Inherited) > 0 && g.Inherited[0].Slot == slot:
			values = append(values, g.Inherited[0].Value)
			g.Inherited = g.Inherited[1:]
		case len(g.Inherited) > 0 && slot <= g.Settled:
			return values // what is chosen there is nowhere whole: nothing else may take its place
		case len(g.Inherited) > 0:
			values = append(values, Noop{})
		case g.Stage != Established:
			return values
		case len(g.Queue) > 0 && (len(values) > 0 || len(g.Batches) < n.Options.Window):
			values = append(values, g.Queue[0])
			g.Queue = g.Queue[1:]
		case len(g.Queue) == 0 && (slot <= n.latest().From && n.latest().Decided > 0 || slot <= g.Fill && n.Options.Slots == 0):
			// A new configuration needs to take effect, or a node needs to be sure of its votes again.
			values = append(values, Noop{})
		default:
			return values
		}
		bytes += sizeOf(values[len(values)-1])
	}
	return values
}

// batchBytes is the number of command bytes at which a message takes no more commands: it
// must fit in a driver's frame.
const batchBytes = 256 << 10

// sizeOf returns the size of a value, to within a few bytes.
func sizeOf(value protocols.Record) int {
	if carrier, ok := value.(protocols.CommandCarrier); ok {
		return kv.SizeOf(carrier.ClientCommand())
	}
	return 0
}

// why says in a word why the leader proposes a value, unless it is for a client.
func (g *Leading) why(value protocols.Record) string {
	switch _, noop := value.(Noop); {
	case noop:
		return noOp
	case g.Stage == Recovering:
		return anew
	}
	return ""
}

// sendAccept proposes values for the slots from Next on. The leader also writes them to its
// own log; its configuration determines whether that is a vote.
func (n *Node) sendAccept(c *Configuration, values []protocols.Record, out *protocols.Effects) {
	g := &n.Leading
	first := g.Next
	for i, value := range values {
		slot := first + uint64(i)
		out.Note(protocols.Note{
			Kind: notes.Proposed, Term: uint64(g.Ballot), Slot: slot, Value: value, Text: g.why(value),
		})
		out.Note(protocols.Note{Kind: protocols.Broadcast, Slot: slot, Value: value})
		n.record(slot, g.Ballot, value)
		g.Open = append(g.Open, Open{})
		g.OpenBytes += sizeOf(value)
	}
	g.Next += uint64(len(values))
	g.Batches = append(g.Batches, g.Next-1)
	n.tell(c.Voters, n.accept(first, values), out)
	if n.votes(first) {
		n.hold(n.Position, Accepted{
			Ballot: g.Ballot, Disk: n.Life.Disk, First: first, Last: g.Next - 1,
		}, values)
	}
}

// accept builds the message that proposes values for the slots from first on.
func (n *Node) accept(first uint64, values []protocols.Record) Accept {
	return Accept{
		Ballot: n.Leading.Ballot, First: first, Values: values, Chosen: n.Chosen, Lineage: n.Lineage,
	}
}

// lag is how many slots beyond what it has applied a node accepts, so that its
// log is bounded. One that is further behind has to catch up first.
func (n *Node) lag() uint64 { return 4*n.Options.Alpha + 1024 }

func (m Accept) arrive(n *Node, _ time.Duration, from int, out *protocols.Effects) {
	if n.refuses(from, m.Ballot, out) {
		return
	}
	n.follow(from, m.Ballot, out)
	n.hear(from, Commit{m.Ballot, m.Chosen, m.Lineage}, out)
	last := m.First + uint64(len(m.Values)) - 1
	if len(m.Values) > 0 && last <= n.Chosen+n.lag() && n.votes(m.First) && n.ready(n.at(m.First)) {
		n.raise(m.Ballot)
		for i, value := range m.Values {
			slot := m.First + uint64(i)
			// What is gone from the log is in the snapshot.
			if e := n.Log.at(slot); slot >= min(n.Log.First, n.Chosen+1) && (e == nil || e.Ballot < m.Ballot) {
				n.record(slot, m.Ballot, value)
			}
		}
		n.vow(from, Accepted{Ballot: m.Ballot, Disk: n.Life.Disk, First: m.First, Last: last}, m.Values, out)
	}
}

// refuses rejects a message whose ballot is below the promise.
func (n *Node) refuses(from int, ballot Ballot, out *protocols.Effects) bool {
	n.see(ballot)
	if ballot >= n.Promised {
		return false
	}
	out.Send(n.Nodes[from], Reject{Ballot: ballot, Promised: n.Promised})
	return true
}

// raise makes a ballot the promised one, if it is higher. To accept in a ballot
// is to promise it.
func (n *Node) raise(ballot Ballot) {
	n.see(ballot)
	if ballot > n.Promised {
		n.Promised = ballot
		n.writeMeta()
	}
}

func (n *Node) see(ballot Ballot) { n.Seen = max(n.Seen, ballot) }

// vow sends a message that becomes true once all writes so far are on disk.
func (n *Node) vow(to int, message protocols.Message, values []protocols.Record, out *protocols.Effects) {
	if n.Stable.Durable < n.Stable.Queued {
		n.hold(to, message, values)
		return
	}
	n.noteVow(message, values, out)
	out.Send(n.Nodes[to], message)
}

// noteVow reports a vow that is now on disk.
func (n *Node) noteVow(message protocols.Message, values []protocols.Record, out *protocols.Effects) {
	switch m := message.(type) {
	case PromisePart:
		out.Note(protocols.Note{Kind: notes.Promised, Term: uint64(m.Ballot)})
	case Promise:
		out.Note(protocols.Note{Kind: notes.Promised, Term: uint64(m.Ballot)})
	case Accepted:
		for i, value := range values {
			out.Note(protocols.Note{
				Kind: notes.Accepted, Term: uint64(m.Ballot), Slot: m.First + uint64(i), Value: value,
			})
		}
	}
}

func (n *Node) onPersisted(now time.Duration, mark uint64, out *protocols.Effects) {
	s := &n.Stable
	if !s.Done(mark) {
		return
	}
	n.DiskHealth.OnPersisted(out)
	for len(s.Held) > 0 && s.Held[0].Write <= s.Durable {
		held := s.Held[0]
		s.Held = s.Held[1:]
		n.noteVow(held.Message, held.Values, out)
		held.Message = n.merge(held, out)
		if m, ok := held.Message.(Prepare); ok && m.Ballot != n.Leading.Ballot {
			continue // given up meanwhile
		}
		if held.To == n.Position {
			held.Message.(message).arrive(n, now, held.To, out)
		} else {
			out.Send(n.Nodes[held.To], held.Message)
		}
	}
}

// merge adds to a message the votes for the slots that follow it, if they go to the same
// node at the same time.
func (n *Node) merge(held Held, out *protocols.Effects) protocols.Message {
	accepted, ok := held.Message.(Accepted)
	if !ok {
		return held.Message
	}
	s := &n.Stable
	for len(s.Held) > 0 && s.Held[0].Write <= s.Durable && s.Held[0].To == held.To {
		next, ok := s.Held[0].Message.(Accepted)
		if !ok || next.Ballot != accepted.Ballot || next.First != accepted.Last+1 {
			break
		}
		n.noteVow(next, s.Held[0].Values, out)
		accepted.Last = next.Last
		s.Held = s.Held[1:]
		held.Message = accepted
	}
	return held.Message
}

func (m Accepted) arrive(n *Node, now time.Duration, from int, out *protocols.Effects) {
	g := &n.Leading
	if g.Stage < Recovering || m.Ballot != g.Ballot {
		return
	}
	for slot := max(m.First, n.Chosen+1); slot <= m.Last && slot < g.Next; slot++ {
		c := n.at(slot)
		open := &g.Open[slot-n.Chosen-1]
		if open.Chosen || !c.has(n.Nodes[from], m.Disk) {
			continue
		}
		open.Votes |= bit(from)
		if bits.OnesCount64(open.Votes&c.Voters) >= n.q2(c) {
			open.Chosen = true
			out.Note(protocols.Note{
				Kind: notes.Chosen, Term: uint64(g.Ballot), Slot: slot, Value: n.Log.at(slot).Value,
			})
		}
	}
	if len(g.Open) > 0 && g.Open[0].Chosen {
		n.advance(now, out)
	}
}

// advance applies the slots that are chosen without a hole before them, tells
// the others, and goes on.
func (n *Node) advance(now time.Duration, out *protocols.Effects) {
	g := &n.Leading
	first := n.Chosen + 1
	g.Progress = grayfailure.Watchdog{}
	n.Candidacy.OnLeaderWorks()
	for len(g.Open) > 0 && g.Open[0].Chosen {
		g.Open = g.Open[1:]
		n.apply(out)
		n.progress(n.Log.at(n.Chosen).Value)
	}
	for len(g.Batches) > 0 && g.Batches[0] <= n.Chosen {
		g.Batches = g.Batches[1:]
	}
	n.afterApply(out)
	n.teach(first, out)
	if !n.member(n.Position, n.Chosen+1) {
		n.tellChosen(out)
		n.handOver(0, out)
		n.depose("is no longer a member", out)
		return
	}
	if !n.propose(out) {
		n.tellChosen(out)
	}
	n.establish(now, out)
}

// teach sends the values chosen from a slot on to the nodes that did not vote.
func (n *Node) teach(first uint64, out *protocols.Effects) {
	if learners := (bit(len(n.Nodes)) - 1) &^ n.at(first).Voters &^ bit(n.Position); learners != 0 && first >= n.Log.First {
		n.tell(learners, n.learn(first), out)
	}
}

// tellChosen tells the voters how far the log is chosen. An Accept does so too.
func (n *Node) tellChosen(out *protocols.Effects) {
	n.tell(n.electorate(), Commit{Ballot: n.Leading.Ballot, Chosen: n.Chosen, Lineage: n.Lineage}, out)
}

// everybody is the set of all positions.
const everybody = ^uint64(0)

// tell sends a message to the others that are in a set of positions.
func (n *Node) tell(whom uint64, message protocols.Message, out *protocols.Effects) {
	for p, id := range n.Nodes {
		if p != n.Position && whom&bit(p) != 0 {
			out.Send(id, message)
		}
	}
}

// repeat resends messages that were not answered within a half tick.
func (n *Node) repeat(out *protocols.Effects) {
	g := &n.Leading
	for i := range g.Open {
		g.Open[i].Age++
	}
	for p, id := range n.Nodes {
		if p == n.Position {
			continue
		}
		for i := 0; i < len(g.Open); i++ {
			first := i
			var values []protocols.Record
			for bytes := 0; i < len(g.Open) && len(values) < n.Options.Batch && bytes < batchBytes &&
				n.lacks(p, &g.Open[i], n.Chosen+1+uint64(i)); i++ {
				values = append(values, n.Log.at(n.Chosen+1+uint64(i)).Value)
				bytes += sizeOf(values[len(values)-1])
			}
			if len(values) > 0 {
				i--
				out.Send(id, n.accept(n.Chosen+1+uint64(first), values))
			}
		}
	}
}

// lacks reports whether a node should have voted for a slot by now.
func (n *Node) lacks(position int, open *Open, slot uint64) bool {
	return open.Age > 1 && !open.Chosen && open.Votes&bit(position) == 0 && n.at(slot).Voters&bit(position) != 0 &&
		open.Age%pause(sizeOf(n.Log.at(slot).Value)) == 0
}

// A few large commands can keep links and disks busy for seconds. If they were resent as
// often as small ones during that time, nothing else would get done, and the overload would
// persist after the clients are gone (Bronson, Aghayev, Charapko, Zhu, "Metastable failures
// in distributed systems", HotOS 2021). So large commands are resent less often; few are in
// flight at a time, or the heartbeats behind them would be late; and an attempt to lead is
// given the time it needs.

const (
	// openMost is the number of bytes in open slots at which proposing stops.
	openMost = 16 << 20
	// slowBytes is how much disks and links can surely handle in a half tick.
	slowBytes = 64 << 10
)

// pause returns the half ticks between resends of this many bytes.
func pause(bytes int) uint64 { return 1 + uint64(bytes/batchBytes) }

// dueAgain reports whether a waiting command should be forwarded now: for the first time,
// or periodically in case it was lost. An anonymous command would be executed every time it
// arrives.
func (n *Node) dueAgain(w *Wait) bool {
	if !w.Handed {
		return true
	}
	if n.starvedBytes() > 0 {
		return false // On a stream the command would block the report of its loss.
	}
	pause := pause(kv.SizeOf(w.Command))
	return w.Client != 0 && (w.Age%pause == 0 || pause > 1 && w.To != n.Leader)
}

// openBytes returns how many bytes the values of open slots have in this node's log.
func (n *Node) openBytes() (bytes int) {
	for slot := max(n.Chosen+1, n.Log.First); slot < n.Log.next(); slot++ {
		if e := n.Log.at(slot); e != nil {
			bytes += sizeOf(e.Value)
		}
	}
	return bytes
}

// attempt returns for how many half ticks a stage of an attempt to lead may last.
func (n *Node) attempt() uint64 {
	return n.Leading.Patience + uint64(n.Leading.OpenBytes/slowBytes)
}

// progress gives an attempt to lead more time when a large value was applied.
func (n *Node) progress(value protocols.Record) {
	g := &n.Leading
	bytes := sizeOf(value)
	g.OpenBytes -= bytes
	if bytes >= slowBytes {
		g.Age = 0
	}
}
