package paxos

import (
	"math/bits"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/internal/queue"
	"quorumlab/protocols/kv"
)

// Phase 2 must let a value be chosen only if a quorum of the slot's configuration has it on disk in
// one ballot. In each slot the leader proposes the inherited value if there is one, a no-op if only
// a later slot has one, and otherwise a client's command. In steady state a command costs two
// message delays: Accept and Accepted.
//
// Commands travel in batches, up to MaxBatchesInFlight at a time. Below that limit a command is
// sent at once; at the limit it waits for the next batch.

// propose sends Accept messages for all slots that the leader may propose now. It reports whether
// it sent any.
func (n *Node) propose(out *protocols.Effects) (sent bool) {
	proposer := &n.Proposer
	for proposer.Stage >= Recovering && n.Chosen >= proposer.MaxPromiseChosen && proposer.OpenBytes < maxOpenBytes {
		c := n.configurationAt(proposer.Next)
		last := n.lastProposableSlot(c)
		if proposer.Next > last || !n.hasPhase1Quorum(c) || !n.hasReached(c) {
			break
		}
		values := n.takeBatch(last)
		if len(values) == 0 {
			break
		}
		n.sendAccept(c, values, out)
		sent = true
	}
	return sent
}

// lastProposableSlot returns the last slot that the leader may propose now to the members of
// configuration c. Three things limit it: the leader may run at most Options.Alpha slots ahead of
// the applied ones, a membership change may replace c from some slot on, and the log may have a
// maximum length.
func (n *Node) lastProposableSlot(c *Configuration) uint64 {
	last := n.Chosen + n.Options.Alpha
	if later := n.configurationsFrom(c.From)[1:]; len(later) > 0 {
		last = min(last, later[0].From-1)
	}
	if n.Options.MaxSlot > 0 {
		last = min(last, n.Options.MaxSlot)
	}
	return last
}

// takeBatch returns the values for the leader's next Accept message, which covers slots from
// Proposer.Next up to at most lastSlot, and removes them from their queues. Values that phase 1
// reported come first, with no-ops for the holes between them. Queued client commands follow.
func (n *Node) takeBatch(lastSlot uint64) []protocols.Record {
	proposer := &n.Proposer
	var values []protocols.Record
	for slot, bytes := proposer.Next, 0; slot <= lastSlot && len(values) < n.Options.MaxBatchSize && bytes < maxBatchBytes; slot++ {
		switch {
		case len(proposer.Inherited) > 0 && proposer.Inherited[0].Slot == slot:
			values = append(values, proposer.Inherited[0].Value)
			proposer.Inherited = queue.DropFirst(proposer.Inherited)
		case len(proposer.Inherited) > 0 && slot <= proposer.MaxVoteChosen:
			return values // The chosen value of this slot is on no intact disk, and no other value may replace it.
		case len(proposer.Inherited) > 0:
			values = append(values, Noop{})
		case proposer.Stage != Established:
			return values
		case len(proposer.Queue) > 0 && (len(values) > 0 || len(proposer.Batches) < n.Options.MaxBatchesInFlight):
			values = append(values, proposer.Queue[0])
			proposer.Queue = queue.DropFirst(proposer.Queue)
		case len(proposer.Queue) == 0 && (slot <= n.latestConfiguration().From && n.latestConfiguration().DecidedIn > 0 || slot <= proposer.FillUpTo && n.Options.MaxSlot == 0):
			// No-ops bring a new configuration into force, or close the slots in which a node has
			// lost votes.
			values = append(values, Noop{})
		default:
			return values
		}
		bytes += sizeOf(values[len(values)-1])
	}
	return values
}

// maxBatchBytes is the total size of commands at which a message takes no more of them, so that it
// fits in a transport frame.
const maxBatchBytes = 256 << 10

// sizeOf returns the approximate size of a value in bytes.
func sizeOf(value protocols.Record) int {
	if carrier, ok := value.(protocols.CommandCarrier); ok {
		return kv.SizeOf(carrier.ClientCommand())
	}
	return 0
}

// proposalReason returns the text that explains in the trace why value is proposed: it is a no-op,
// or an earlier leader left its slot undecided. The text is empty for a client's new command.
func (proposer *Proposer) proposalReason(value protocols.Record) string {
	switch _, noop := value.(Noop); {
	case noop:
		return textNoop
	case proposer.Stage == Recovering:
		return textReproposed
	}
	return ""
}

// sendAccept proposes the given values for the leader's next free slots, by sending them to the
// acceptors of configuration c. The leader also writes the values to its own log. That write counts
// as a vote only if the leader is itself an acceptor for those slots.
func (n *Node) sendAccept(c *Configuration, values []protocols.Record, out *protocols.Effects) {
	proposer := &n.Proposer
	first := proposer.Next
	for i, value := range values {
		slot := first + uint64(i)
		out.Note(protocols.Note{
			Kind: protocols.Proposed, Term: uint64(proposer.Ballot), Slot: slot, Value: value, Text: proposer.proposalReason(value),
		})
		out.Note(protocols.Note{Kind: protocols.Broadcast, Slot: slot, Value: value})
		n.appendVote(slot, proposer.Ballot, value)
		proposer.Open = append(proposer.Open, OpenSlot{})
		proposer.OpenBytes += sizeOf(value)
	}
	proposer.Next += uint64(len(values))
	proposer.Batches = append(proposer.Batches, proposer.Next-1)
	n.broadcast(c.Voters, n.newAccept(first, values), out)
	if n.isAcceptor(first) {
		n.deferMessage(n.Position, Accepted{
			Ballot: proposer.Ballot, Disk: n.Incarnation.Disk, First: first, Last: proposer.Next - 1,
		}, values)
	}
}

// newAccept returns the Accept message that proposes values for consecutive slots, beginning at
// firstSlot.
func (n *Node) newAccept(firstSlot uint64, values []protocols.Record) Accept {
	return Accept{
		Ballot: n.Proposer.Ballot, First: firstSlot, Values: values, Chosen: n.Chosen, Lineage: n.Lineage,
	}
}

// maxAcceptAhead returns how far ahead, in slots, a proposal may be of this node's last applied
// slot. The limit bounds the log. A node ignores proposals beyond it until it has caught up.
func (n *Node) maxAcceptAhead() uint64 { return 4*n.Options.Alpha + 1024 }

// handle makes the acceptor n accept the values that m proposes, unless n has promised a higher
// ballot. The reply, an Accepted message, is sent once the accepted values are on disk.
func (m Accept) handle(n *Node, _ time.Duration, from int, out *protocols.Effects) {
	if n.rejectIfStale(from, m.Ballot, out) {
		return
	}
	n.follow(from, m.Ballot, out)
	n.learnCommit(from, Commit{m.Ballot, m.Chosen, m.Lineage}, out)
	last := m.First + uint64(len(m.Values)) - 1
	if len(m.Values) > 0 && last <= n.Chosen+n.maxAcceptAhead() && n.isAcceptor(m.First) && n.hasReached(n.configurationAt(m.First)) {
		n.raisePromise(m.Ballot)
		for i, value := range m.Values {
			slot := m.First + uint64(i)
			// A slot that was compacted is covered by the snapshot.
			if e := n.Log.entryAt(slot); slot >= min(n.Log.First, n.Chosen+1) && (e == nil || e.Ballot < m.Ballot) {
				n.appendVote(slot, m.Ballot, value)
			}
		}
		n.sendWhenDurable(from, Accepted{Ballot: m.Ballot, Disk: n.Incarnation.Disk, First: m.First, Last: last}, m.Values, out)
	}
}

// rejectIfStale reports whether the given ballot is lower than the one that this node has promised.
// If so, it sends Reject to n.Nodes[from].
func (n *Node) rejectIfStale(from int, ballot Ballot, out *protocols.Effects) bool {
	n.observeBallot(ballot)
	if ballot >= n.Promised {
		return false
	}
	out.Send(n.Nodes[from], Reject{Ballot: ballot, Promised: n.Promised})
	return true
}

// raisePromise promises the given ballot if it is higher than the current promise, and queues the
// new promise for the disk. Accepting a value in a ballot also promises that ballot.
func (n *Node) raisePromise(ballot Ballot) {
	n.observeBallot(ballot)
	if ballot > n.Promised {
		n.Promised = ballot
		n.writeMeta()
	}
}

// observeBallot records that the node has seen the given ballot, so that the next ballot it starts
// is higher.
func (n *Node) observeBallot(ballot Ballot) { n.HighestSeen = max(n.HighestSeen, ballot) }

// sendWhenDurable sends a Promise or Accepted message to the node n.Nodes[to] as soon as all writes
// queued so far are on disk. For an Accepted, the parameter values holds the accepted values, which
// are reported in the trace.
func (n *Node) sendWhenDurable(to int, message protocols.Message, values []protocols.Record, out *protocols.Effects) {
	if n.Storage.Durable < n.Storage.Queued {
		n.deferMessage(to, message, values)
		return
	}
	n.noteDurable(message, values, out)
	out.Send(n.Nodes[to], message)
}

// noteDurable reports to the trace and the checkers that an acceptor's promise or vote has reached
// its disk. The argument `message` is the Promise, PromisePart or Accepted that is about to
// announce it. For an Accepted, the argument `values` holds the accepted values.
func (n *Node) noteDurable(message protocols.Message, values []protocols.Record, out *protocols.Effects) {
	switch m := message.(type) {
	case PromisePart:
		out.Note(protocols.Note{Kind: protocols.Promised, Term: uint64(m.Ballot)})
	case Promise:
		out.Note(protocols.Note{Kind: protocols.Promised, Term: uint64(m.Ballot)})
	case Accepted:
		for i, value := range values {
			out.Note(protocols.Note{
				Kind: protocols.Accepted, Term: uint64(m.Ballot), Slot: m.First + uint64(i), Value: value,
			})
		}
	}
}

// onPersisted handles the completion of the disk write with sequence number mark, and sends the
// messages that were waiting for it.
func (n *Node) onPersisted(now time.Duration, mark uint64, out *protocols.Effects) {
	s := &n.Storage
	if !s.Done(mark) {
		return
	}
	n.DiskHealth.OnPersisted(out)
	for len(s.Deferred) > 0 && s.Deferred[0].Write <= s.Durable {
		held := s.Deferred[0]
		s.Deferred = queue.DropFirst(s.Deferred)
		n.noteDurable(held.Message, held.Values, out)
		held.Message = n.coalesceAccepted(held, out)
		if m, ok := held.Message.(Prepare); ok && m.Ballot != n.Proposer.Ballot {
			continue // The node has abandoned that ballot meanwhile.
		}
		if held.To == n.Position {
			held.Message.(message).handle(n, now, held.To, out)
		} else {
			out.Send(n.Nodes[held.To], held.Message)
		}
	}
}

// coalesceAccepted merges acknowledgements, so that one fsync leads to one Accepted message instead
// of many. The argument `held` is an outgoing message whose disk write has just completed. If it is
// an Accepted, coalesceAccepted removes from the queue the Accepted messages for the following
// slots that are ready for the same node, and returns one message for all these slots. Any other
// message is returned unchanged.
func (n *Node) coalesceAccepted(held DeferredMessage, out *protocols.Effects) protocols.Message {
	accepted, ok := held.Message.(Accepted)
	if !ok {
		return held.Message
	}
	s := &n.Storage
	for len(s.Deferred) > 0 && s.Deferred[0].Write <= s.Durable && s.Deferred[0].To == held.To {
		next, ok := s.Deferred[0].Message.(Accepted)
		if !ok || next.Ballot != accepted.Ballot || next.First != accepted.Last+1 {
			break
		}
		n.noteDurable(next, s.Deferred[0].Values, out)
		accepted.Last = next.Last
		s.Deferred = queue.DropFirst(s.Deferred)
		held.Message = accepted
	}
	return held.Message
}

// handle runs on the leader n when an Accepted message (phase 2b) arrives. It counts the sender's
// votes, and applies the values that are now chosen to the state machine.
func (m Accepted) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	proposer := &n.Proposer
	if proposer.Stage < Recovering || m.Ballot != proposer.Ballot {
		return
	}
	for slot := max(m.First, n.Chosen+1); slot <= m.Last && slot < proposer.Next; slot++ {
		c := n.configurationAt(slot)
		open := &proposer.Open[slot-n.Chosen-1]
		if open.Chosen || !c.hasAcceptor(n.Nodes[from], m.Disk) {
			continue
		}
		open.Votes |= bit(from)
		if bits.OnesCount64(open.Votes&c.Voters) >= n.phase2Quorum(c) {
			open.Chosen = true
			out.Note(protocols.Note{
				Kind: protocols.Chosen, Term: uint64(proposer.Ballot), Slot: slot, Value: n.Log.entryAt(slot).Value,
			})
		}
	}
	if len(proposer.Open) > 0 && proposer.Open[0].Chosen {
		n.advanceChosen(now, out)
	}
}

// advanceChosen makes the leader apply the chosen slots up to the first undecided one, announce
// them, and propose further values. A leader that is no longer a member steps down.
func (n *Node) advanceChosen(now time.Duration, out *protocols.Effects) {
	proposer := &n.Proposer
	first := n.Chosen + 1
	proposer.Progress = grayfailure.Watchdog{}
	n.Candidacy.OnLeaderWorks()
	for len(proposer.Open) > 0 && proposer.Open[0].Chosen {
		proposer.Open = proposer.Open[1:]
		n.applyNext(out)
		n.onValueApplied(n.Log.entryAt(n.Chosen).Value)
	}
	for len(proposer.Batches) > 0 && proposer.Batches[0] <= n.Chosen {
		proposer.Batches = proposer.Batches[1:]
	}
	n.informLearners(first, out) // This comes first, because afterApply may compact these slots.
	n.afterApply(out)
	if !n.isMember(n.Position, n.Chosen+1) {
		n.broadcastCommit(out)
		n.handOver(0, out)
		n.stepDown("is no longer a member", out)
		return
	}
	if !n.propose(out) {
		n.broadcastCommit(out)
	}
	n.establish(now, out)
}

// informLearners sends the chosen values from firstSlot on to the non-voting nodes, which receive
// no proposals.
func (n *Node) informLearners(firstSlot uint64, out *protocols.Effects) {
	if learners := (bit(len(n.Nodes)) - 1) &^ n.configurationAt(firstSlot).Voters &^ bit(n.Position); learners != 0 {
		n.broadcast(learners, n.newLearn(firstSlot), out)
	}
}

// broadcastCommit tells the voters how far the log is chosen. It is not needed after an Accept,
// which carries the same information.
func (n *Node) broadcastCommit(out *protocols.Effects) {
	n.broadcast(n.openSlotVoters(), Commit{Ballot: n.Proposer.Ballot, Chosen: n.Chosen, Lineage: n.Lineage}, out)
}

// allNodes is the bit set that contains every node. Bit i stands for Node.Nodes[i].
const allNodes = ^uint64(0)

// broadcast sends message to each node in receivers except this node. receivers is a bit set in
// which bit i stands for n.Nodes[i].
func (n *Node) broadcast(receivers uint64, message protocols.Message, out *protocols.Effects) {
	for p, id := range n.Nodes {
		if p != n.Position && receivers&bit(p) != 0 {
			out.Send(id, message)
		}
	}
}

// resendAccepts proposes the undecided slots again to the acceptors that have not voted for them
// within a heartbeat interval (half a tick).
func (n *Node) resendAccepts(out *protocols.Effects) {
	proposer := &n.Proposer
	for i := range proposer.Open {
		proposer.Open[i].Age++
	}
	for p, id := range n.Nodes {
		if p == n.Position {
			continue
		}
		for i := 0; i < len(proposer.Open); i++ {
			first := i
			var values []protocols.Record
			for bytes := 0; i < len(proposer.Open) && len(values) < n.Options.MaxBatchSize && bytes < maxBatchBytes &&
				n.needsResend(p, &proposer.Open[i], n.Chosen+1+uint64(i)); i++ {
				values = append(values, n.Log.entryAt(n.Chosen+1+uint64(i)).Value)
				bytes += sizeOf(values[len(values)-1])
			}
			if len(values) > 0 {
				i--
				out.Send(id, n.newAccept(n.Chosen+1+uint64(first), values))
			}
		}
	}
}

// needsResend reports whether it is time to send the leader's Accept for the given slot again to
// the acceptor n.Nodes[position]. The parameter proposal holds the slot's votes so far, and how
// long the leader has waited for them.
func (n *Node) needsResend(position int, proposal *OpenSlot, slot uint64) bool {
	return proposal.Age > 1 && !proposal.Chosen && proposal.Votes&bit(position) == 0 && n.configurationAt(slot).Voters&bit(position) != 0 &&
		proposal.Age%resendInterval(sizeOf(n.Log.entryAt(slot).Value)) == 0
}

// A few large commands can keep links and disks busy for seconds. If they were resent as
// often as small ones during that time, nothing else would get done, and the overload would
// persist after the clients are gone (Bronson, Aghayev, Charapko, Zhu, "Metastable failures
// in distributed systems", HotOS 2021). So large commands are resent less often; few are in
// flight at a time, or the heartbeats behind them would be late; and an attempt to lead is
// given the time it needs.

// These constants limit how much data a leader has in flight, and scale its timeouts to that
// amount.
const (
	// maxOpenBytes limits the total size of the values that are proposed but not yet applied. At
	// this size the leader stops proposing.
	maxOpenBytes = 16 << 20
	// minBytesPerHalfTick is the throughput, in bytes per heartbeat interval, that disks and links
	// are assumed to reach in the worst case.
	minBytesPerHalfTick = 64 << 10
)

// resendInterval returns the number of heartbeat intervals between retransmissions of a value that
// is bytes long.
func resendInterval(bytes int) uint64 { return 1 + uint64(bytes/maxBatchBytes) }

// shouldForward reports whether a client's pending write should be forwarded to the leader now, for
// the first time or as a retransmission. A command without a session is never retransmitted,
// because every copy would be executed.
func (n *Node) shouldForward(w *PendingWrite) bool {
	if !w.Submitted {
		return true
	}
	if n.starvedBytes() > 0 {
		return false // On a stream the command would block the report of its loss.
	}
	pause := resendInterval(kv.SizeOf(w.Command))
	return w.Client != 0 && (w.Age%pause == 0 || pause > 1 && w.ForwardedTo != n.Leader)
}

// openBytes returns the total size of the values that this node has accepted but not yet applied.
func (n *Node) openBytes() (bytes int) {
	for slot := max(n.Chosen+1, n.Log.First); slot < n.Log.nextSlot(); slot++ {
		if e := n.Log.entryAt(slot); e != nil {
			bytes += sizeOf(e.Value)
		}
	}
	return bytes
}

// stageTimeout returns how many heartbeat intervals a candidate may spend on one stage of becoming
// the leader (pre-vote, phase 1, or finishing earlier leaders' slots). The timeout grows with the
// size of the values that are accepted but not yet applied.
func (n *Node) stageTimeout() uint64 {
	return n.Proposer.Timeout + uint64(n.Proposer.OpenBytes/minBytesPerHalfTick)
}

// onValueApplied updates the leader's bookkeeping after a value has been applied. It subtracts the
// value's size from the count of bytes that are proposed but not yet applied.
//
// If the value is large, it also restarts the timeout within which a new leader must finish the
// slots that earlier leaders left undecided. Large values are slow to replicate, and must not make
// a working leader time out.
func (n *Node) onValueApplied(value protocols.Record) {
	proposer := &n.Proposer
	bytes := sizeOf(value)
	proposer.OpenBytes -= bytes
	if bytes >= minBytesPerHalfTick {
		proposer.Age = 0
	}
}
