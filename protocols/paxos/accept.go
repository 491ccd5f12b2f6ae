package paxos

import (
	"math/bits"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/queue"
	"quorumlab/protocols/support/grayfailure"
)

// Phase 2 must let a value be chosen only if a quorum of the slot's configuration has it on disk in
// one ballot. In each slot the leader proposes the inherited value if there is one, a no-op if only
// a later slot has one, and otherwise a client's command. In steady state a command costs two
// message delays: Accept and Accepted.
//
// Commands travel in batches, up to MaxBatchesInFlight at a time. Below that limit a command is
// sent at once; at the limit it waits for the next batch, or for the next heartbeat if disks or links are slow.
//
// This file follows "Paxos Made Simple": takeBatch and sendAccept are phase 2(a) of section 2.2,
// Accept.handle is phase 2(b), and Accepted.handle is the distinguished learner of section 2.3.

// propose sends Accept messages for all slots that the leader may propose now. It reports whether
// it sent any.
func (n *Node) propose(now time.Duration, out *protocols.Effects) (sent bool) {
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
		n.sendAccept(now, values, out)
		sent = true
	}
	return sent
}

// takeBatch returns the values for the leader's next Accept message, which covers slots from
// Proposer.Next up to at most lastSlot, and removes them from their queues. Values that phase 1
// reported come first, with no-ops for the holes between them. Queued client commands follow.
func (n *Node) takeBatch(lastSlot uint64) []protocols.Record {
	proposer := &n.Proposer
	var values []protocols.Record
	for slot, bytes := proposer.Next, 0; slot <= lastSlot && len(values) < n.Options.MaxBatchSize && bytes < flow.MaxBatchBytes; slot++ {
		switch {
		case len(proposer.Inherited) > 0 && proposer.Inherited[0].Slot == slot:
			values = append(values, proposer.Inherited[0].Value)
			proposer.Inherited = queue.DropFirst(proposer.Inherited)
		case len(proposer.Inherited) > 0 && proposer.isChosenValueLost(slot):
			return values
		case len(proposer.Inherited) > 0:
			values = append(values, Noop{})
		case proposer.Stage != Established:
			return values
		case len(proposer.Queue) > 0 && (len(values) > 0 || len(proposer.Batches) < n.Options.MaxBatchesInFlight):
			values = append(values, proposer.Queue[0])
			proposer.Queue = queue.DropFirst(proposer.Queue)
		case len(proposer.Queue) == 0 && (n.delaysConfiguration(slot) || n.mustCloseSlot(slot)):
			values = append(values, Noop{})
		default:
			return values
		}
		bytes += catchup.SizeOf(values[len(values)-1])
	}
	return values
}

// sendAccept proposes the given values for the leader's next free slots, by sending them to the
// acceptors. The leader also writes the values to its own log. That write counts
// as a vote only if the leader is itself an acceptor for those slots.
func (n *Node) sendAccept(now time.Duration, values []protocols.Record, out *protocols.Effects) {
	proposer := &n.Proposer
	first := proposer.Next
	protocols.Assert(proposer.Stage >= Recovering, "phase 2 begins only after phase 1")
	protocols.Assert(first > proposer.MaxPromiseChosen, "a leader proposes nothing in a slot that a promise has reported as chosen")
	protocols.Assert(first+uint64(len(values)) <= n.Chosen+1+n.Options.Alpha, "a leader proposes only in slots whose configuration it knows")
	for i, value := range values {
		slot := first + uint64(i)
		out.Note(protocols.Note{
			Kind: protocols.Proposed, Term: uint64(proposer.Ballot), Slot: slot, Value: value, Text: proposer.proposalReason(value),
		})
		out.Note(protocols.Note{Kind: protocols.Broadcast, Slot: slot, Value: value})
		n.accept(slot, proposer.Ballot, value)
		proposer.Open = append(proposer.Open, OpenSlot{})
		proposer.OpenBytes += catchup.SizeOf(value)
	}
	proposer.Next += uint64(len(values))
	proposer.Batches = append(proposer.Batches, proposer.Next-1)
	for to := range proposer.Peers {
		n.sendBacklog(now, to, out) // The Accept waits if the link is full.
	}
	if n.isAcceptor(first) {
		n.deferMessage(n.Position, Accepted{
			Ballot: proposer.Ballot, Disk: n.Incarnation.Disk, First: first, Last: proposer.Next - 1,
		}, values)
	}
}

// handle makes the acceptor n accept the values that m proposes, unless n has promised a higher
// ballot. The reply, an Accepted message, is sent once the accepted values are on disk.
func (m Accept) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	if n.rejectIfStale(from, m.Ballot, out) {
		return
	}
	n.follow(from, m.Ballot, out)
	n.learnCommit(now, from, Commit{m.Ballot, m.Chosen, m.Lineage}, out)
	if !n.mayVoteOn(m) {
		return
	}
	// Phase 2(b): promise the ballot, accept the values, and reply once they are on disk.
	n.raisePromise(m.Ballot)
	for i, value := range m.Values {
		if slot := m.First + uint64(i); n.lacksVote(slot, m.Ballot) {
			n.accept(slot, m.Ballot, value)
		}
	}
	n.sendWhenDurable(from, Accepted{Ballot: m.Ballot, Disk: n.Incarnation.Disk, First: m.First, Last: m.lastSlot()}, m.Values, out)
}

// accept casts this node's vote for value in a slot and ballot.
func (n *Node) accept(slot uint64, ballot Ballot, value protocols.Record) {
	earlier := n.Log.entryAt(slot)
	protocols.Assert(ballot >= n.Promised, "an acceptor accepts nothing below the ballot that it has promised")
	protocols.Assert(ballot <= n.Promised, "accepting a value promises its ballot")
	protocols.Assert(earlier == nil || earlier.Ballot < ballot, "a vote is replaced only by one in a higher ballot")
	n.appendVote(slot, ballot, value)
}

// handle runs on the leader n when an Accepted message (phase 2b) arrives. It counts the sender's
// votes, and applies the values that are now chosen to the state machine.
func (m Accepted) handle(n *Node, now time.Duration, from int, out *protocols.Effects) {
	proposer := &n.Proposer
	if proposer.Stage < Recovering || m.Ballot != proposer.Ballot {
		return
	}
	n.recordAccepted(now, from, m, out)
	for slot := max(m.First, n.Chosen+1); slot <= m.Last && slot < proposer.Next; slot++ {
		c := n.configurationAt(slot)
		open := &proposer.Open[slot-n.Chosen-1]
		if open.Chosen || !c.hasAcceptor(n.Nodes[from], m.Disk) {
			continue
		}
		open.Votes |= bit(from)
		if bits.OnesCount64(open.Votes&c.Voters) >= n.phase2Quorum(c) {
			protocols.Assert(n.Log.entryAt(slot).Ballot == proposer.Ballot, "the value that a leader finds chosen is the one that it has proposed")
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
	proposer.Progress = grayfailure.Watchdog{}
	n.Candidacy.OnLeaderWorks()
	for len(proposer.Open) > 0 && proposer.Open[0].Chosen {
		proposer.Open = proposer.Open[1:]
		n.applyNext(now, out)
		n.onValueApplied(n.Log.entryAt(n.Chosen).Value)
	}
	proposer.Batches = slices.DeleteFunc(proposer.Batches, func(last uint64) bool { return last <= n.Chosen })
	for to := range proposer.Peers {
		n.sendBacklog(now, to, out) // This comes first, because afterApply may compact the slots.
	}
	n.afterApply(out)
	if !n.isMember(n.Position, n.Chosen+1) {
		n.broadcastCommit(out)
		n.handOver(0, out)
		n.stepDown("is no longer a member", out)
		return
	}
	if !n.propose(now, out) {
		n.broadcastCommit(out)
	}
	n.establish(now, out)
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

// proposalReason returns the text that explains in the trace why value is proposed: it is a no-op,
// or an earlier leader left its slot undecided. The text is empty for a client's new command.
func (proposer *Proposer) proposalReason(value protocols.Record) string {
	_, noop := value.(Noop)
	switch {
	case noop:
		return textNoop
	case proposer.Stage == Recovering:
		return textReproposed
	}
	return ""
}

// newAccept returns the Accept message that proposes values for consecutive slots, beginning at
// firstSlot.
func (n *Node) newAccept(firstSlot uint64, values []protocols.Record) Accept {
	chosen := min(n.Chosen, firstSlot-1) // The receiver would ask for any later slot.
	return Accept{
		Ballot: n.Proposer.Ballot, First: firstSlot, Values: values, Chosen: chosen, Lineage: n.lineageAt(chosen),
	}
}

// maxAcceptAhead returns how far ahead, in slots, a proposal may be of this node's last applied
// slot. The limit bounds the log. A node ignores proposals beyond it until it has caught up.
func (n *Node) maxAcceptAhead() uint64 { return 4*n.Options.Alpha + 1024 }

// lastSlot returns the slot of the last value.
func (m Accept) lastSlot() uint64 { return m.First + uint64(len(m.Values)) - 1 }

// mayVoteOn checks the conditions that the paper does not have: members change, and the log is bounded.
func (n *Node) mayVoteOn(m Accept) bool {
	isWithinReach := len(m.Values) > 0 && m.lastSlot() <= n.Chosen+n.maxAcceptAhead()
	return isWithinReach && n.isAcceptor(m.First) && n.hasReached(n.configurationAt(m.First))
}

// lacksVote reports whether this node has yet to vote in the slot with that ballot. The snapshot covers a compacted slot.
func (n *Node) lacksVote(slot uint64, ballot Ballot) bool {
	e := n.Log.entryAt(slot)
	return slot >= min(n.Log.First, n.Chosen+1) && (e == nil || e.Ballot < ballot)
}
