package raft

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/grayfailure"
)

// These are the timers of a node.
var (
	// electionTimer runs on every node but the leader.
	electionTimer = protocols.Timer{Name: "election"}
	// heartbeatTimer fires every tick on the leader.
	heartbeatTimer = protocols.Timer{Name: "heartbeat"}
	// retryTimer fires every tick while clients wait.
	retryTimer = protocols.Timer{Name: "retry"}
	// forgetTimer resets the backoff that lengthens the election timeout of a node that has
	// repeatedly failed as a leader.
	forgetTimer = protocols.Timer{Name: grayfailure.ForgetFailuresTimer}
)

// Step handles one event, such as a message, a timer or a completed disk write, and appends the
// node's reactions to out. The event's handler mostly just updates the node's state. Work that
// becomes possible as a result, such as committing or replicating, is done once at the end.
func (n *Node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if n.Halted {
		return
	}
	term := n.Meta.Term
	commitIndex := n.CommitIndex
	switch e := event.(type) {
	case protocols.Recovered:
		n.onRecovered(now, e.Disk, out)
	case protocols.Received:
		if !n.DiskHealth.Stalled && isWellFormed(e.Message) {
			n.receive(now, e.From, e.Message, out)
		}
	case protocols.Receiving:
		if !n.DiskHealth.Stalled {
			n.onReceiving(now, e.From, out)
		}
	case protocols.Persisted:
		n.onPersisted(now, e.Mark, out)
	case protocols.Requested:
		n.onRequested(e, out)
	case protocols.TimerFired:
		switch e.Timer {
		case electionTimer:
			n.onElectionTimeout(now, out)
		case heartbeatTimer:
			n.onHeartbeatTimeout(now, out)
		case retryTimer:
			n.onRetryTimeout(now, out)
		case forgetTimer:
			n.Candidacy = grayfailure.Candidacy{}
		}
	case protocols.Disconnected: // Lost messages are resent on timeouts.
		n.onDisconnected(e.Peer)
	}
	if n.Role == Leader {
		n.advanceCommit(now, out)
	}
	n.submitWrites(now, out)
	n.requestReadIndex(now, out)
	if n.Role == Leader {
		n.advanceMembership(out)
		n.confirmReads(out)
		n.replicate(now, out)
		n.finishTransfer(out)
	}
	n.checkHealth(now, out)
	n.serveClients(out)
	protocols.Assert(n.Meta.Term >= term, "the term never decreases")
	protocols.Assert(n.CommitIndex >= commitIndex, "the commit index never decreases")
	n.assertState()
}

// assertState asserts what holds between any two steps.
func (n *Node) assertState() {
	last := n.Log.last()
	protocols.Assert(n.Log.Base.Index <= n.CommitIndex, "only committed entries are compacted")
	protocols.Assert(n.CommitIndex <= last.Index, "the log reaches the commit index")
	protocols.Assert(last.Term <= n.Meta.Term, "the log has no entry of a future term")
	protocols.Assert(n.Configurations[0].Index <= n.CommitIndex, "the oldest configuration is committed")
	protocols.Assert(n.Role < Candidate || n.Meta.VotedFor == n.Self, "a candidate or leader has voted for itself")
	protocols.Assert(n.Role != Leader || last.Term == n.Meta.Term, "a leader's log ends with an entry of its term")
}

// receive checks the term of a message and dispatches the message to its handler.
func (n *Node) receive(now time.Duration, from protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	if m, ok := message.(termMessage); ok && !n.checkTerm(now, from, m, out) {
		return
	}
	switch m := message.(type) {
	case PreVote:
		n.onPreVote(now, from, m, out)
	case PreVoteReply:
		n.tallyVote(now, PreCandidate, Server{from, m.Disk}, m.Granted, out)
	case RequestVote:
		n.onRequestVote(from, m, out)
	case Vote:
		n.tallyVote(now, Candidate, Server{from, m.Disk}, m.For == n.Self, out)
	case TimeoutNow:
		n.onTimeoutNow(out)
	case AppendEntries:
		n.followLeader(now, from, out)
		n.onAppendEntries(now, m, out)
	case AppendReply:
		n.onAppendReply(now, from, m, out)
	case Arrival:
		n.onArrival(now, from, m)
	case StillReceiving:
		n.onBytes(now, from, out)
	case InstallSnapshot:
		n.followLeader(now, from, out)
		n.onInstallSnapshot(m, out)
	case SnapshotReply:
		n.onSnapshotReply(now, from, m, out)
	case Forward:
		n.onForward(from, m.Command, out)
	case ReadIndex:
		n.onReadIndex(now, from, m.ID, out)
	case ReadIndexReply:
		n.onReadIndexReply(m)
	case RepairRequest:
		n.onRepairRequest(now, from, m, out)
	case RepairChunk:
		n.onRepairChunk(from, m, out)
	case RepairReply:
		n.onRepairReply(m.entries(), out)
	}
}

// checkTerm applies the rules for all servers (Raft thesis, section 3.3): a later term is adopted,
// and a message from an earlier one is rejected. It reports whether to handle the message.
func (n *Node) checkTerm(now time.Duration, from protocols.NodeID, m termMessage, out *protocols.Effects) bool {
	if request, ok := m.(RequestVote); ok && !request.Transfer && n.isBoundByLease(now) {
		return false
	}
	if m.term() > n.Meta.Term {
		n.saveVote(m.term(), Server{}, out)
		n.becomeRole(Follower, out)
	}
	if m.term() == n.Meta.Term {
		return true
	}
	switch m.(type) {
	case PreVote, RequestVote, AppendEntries:
		out.Send(from, StaleTerm{Term: n.Meta.Term})
	}
	return false
}

// otherNodes iterates over the IDs of all nodes but this one.
func (n *Node) otherNodes(yield func(protocols.NodeID) bool) {
	for _, id := range n.Nodes {
		if id != n.Self.Node && !yield(id) {
			return
		}
	}
}

// halt makes the node ignore all events until it is restarted. Staying silent is safe, whereas a
// wrong vote is not.
func (n *Node) halt(reason string, out *protocols.Effects) {
	n.Halted = true
	out.Note(protocols.Note{Kind: protocols.Halted, Text: reason})
}
