package txnmanager

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/grayfailure"
	"quorumlab/protocols/support/restore"
)

// Site is the state that a node has under every commit protocol: its keys, its log, its
// transaction IDs and its messages to itself. Each protocol's Node embeds a Site.
type Site struct {
	// Self is the ID of this node.
	Self protocols.NodeID
	// Ownership maps each key to the node that owns it.
	Ownership resource.Ownership
	// SnapshotEvery is the number of log records after which a snapshot is taken, or 0 for never.
	SnapshotEvery uint64

	// Store holds the node's keys, its locks, and its parts of the transactions in progress.
	Store resource.Store
	// Journal writes the node's log.
	Journal resource.Journal
	// IDs assigns IDs to the transactions that the node coordinates.
	IDs resource.IDAllocator
	// Deferred holds the client requests that wait for their transactions to begin, oldest first.
	Deferred []ClientRequest
	// DurableMark is the sequence number of the latest disk write that has completed.
	DurableMark uint64
	// Fsync measures how long the node has waited for its disk since an fsync last returned.
	Fsync grayfailure.Watchdog
	// Inbox holds messages to handle before the node finishes its current event: its messages to
	// itself. It is empty between events.
	Inbox []protocols.Received
	// Halted is true if the disk is damaged or was replaced. The node then ignores all events.
	Halted bool
	// Incarnation tells this start of the node from all earlier ones, once MayExecute is true.
	Incarnation uint64
	// Limits says how much work may wait at the node, and for how long.
	Limits Limits
	// Links holds the state of flow control for each participant that has needed any.
	Links map[protocols.NodeID]Link
	// ShouldAdmit is true if a deferred request may be able to begin. It is false between events.
	ShouldAdmit bool
	// HasAdmissionTimer is true while timerAdmission is running.
	HasAdmissionTimer bool
	// Priorities holds the priority of this coordinator's next transaction on each key, if that is above 0.
	Priorities map[string]int `cost:"1024"`
	// AutoResolve is the value of the parameter "resolve".
	AutoResolve string
	// Resolutions holds the transactions in doubt that the node is resolving.
	Resolutions Table[Resolution]
}

// Limits holds the settings that protect a node from overload.
type Limits struct {
	// Timeout is the time for which a coordinator waits for votes.
	Timeout time.Duration
	// LockQueue is the number of requests that may wait for one key for longer than half of Timeout.
	LockQueue int
	// Tick is the unit of the node's timers.
	Tick time.Duration
	// Window is the initial Link.Window.
	Window int
}

// Protocol is the part of a node that differs between two-phase commit, three-phase commit and
// Paxos Commit. The event handling that they share calls its methods.
type Protocol interface {
	// Recover restores the commit protocol's state at startup, after the keys and locks have been
	// recovered from disk. found holds the protocol's own log records and its part of the snapshot.
	// Recover must call Site.ReserveIDs, or the node cannot begin transactions.
	Recover(found resource.Recovered, disk protocols.Disk, out *protocols.Effects)
	// HandleDuplicate reports whether a client's request is already in progress or has been
	// answered, so that no transaction should begin. It may reply to the client.
	HandleDuplicate(r protocols.Requested, out *protocols.Effects) bool
	// Begin starts coordinating a new transaction for a client's request.
	Begin(id resource.ID, request ClientRequest, out *protocols.Effects)
	// VisitUndecided calls visit for each transaction that this node has begun, and whose decision it has not announced.
	VisitUndecided(visit func(resource.ID, *ClientRequest))
	// CountOverdue returns the number of this coordinator's decisions that the given node has failed to
	// acknowledge in time. An acknowledgement waits for no lock.
	CountOverdue(node protocols.NodeID) int
	// Receive handles a message from another node or from the node itself.
	Receive(from protocols.NodeID, message protocols.Message, out *protocols.Effects)
	// Resume executes again a request that has waited for locks.
	Resume(r resource.Request, out *protocols.Effects)
	// OnForced continues transaction id after one of its log records has been fsynced. reason is
	// the tag that the protocol gave when it wrote the record.
	OnForced(id resource.ID, reason string, out *protocols.Effects)
	// OnTimer handles a timer that has fired.
	OnTimer(timer protocols.Timer, now time.Duration, out *protocols.Effects)
	// Checkpoint returns the protocol's durable state, for inclusion in a snapshot.
	Checkpoint() protocols.Record
	// Deciders returns the nodes that have a say in the outcome of a transaction that is prepared here.
	Deciders(id resource.ID) []protocols.NodeID
	// Witnesses returns the nodes that may know that outcome. It must leave out read-only participants, which log nothing.
	Witnesses(id resource.ID) []protocols.NodeID
	// Tentative returns protocols.InDoubt.Tentative and IsCertain for a transaction that is prepared here.
	Tentative(id resource.ID) (_ resource.Decision, isCertain bool)
	// TellOutcome sends a participant in doubt the outcome, if this witness knows it or may still abort.
	TellOutcome(to protocols.NodeID, id resource.ID, out *protocols.Effects)
}

// Parameters describes the parameters that all commit protocols share: the assignment of keys to
// nodes, the interval between snapshots, the Limits, and automatic resolution.
func Parameters() []protocols.Parameter {
	return []protocols.Parameter{
		commit.RangesParameter(),
		{Name: "snapshot_every", Default: "1000", SwarmValues: []string{"0", "1", "5"}, Help: "number of log records after which a snapshot replaces the log (more if the data is large), or 0 for never"},
		{Name: "lock_queue", Default: "8", Help: "number of requests that may wait for one key however long it takes; further ones are refused after half a timeout"},
		{Name: "window", Default: "2048", Help: "bytes of unanswered requests to one node at which a coordinator begins to adapt its rate to the link; a request counts for 256 or more"},
		resolveParameter(),
	}
}

// Milestones returns the situations that a thorough test of a commit protocol should reach: certain
// votes, decisions and requests blocked on locks. Tests count them to measure their coverage.
func Milestones() []protocols.Milestone {
	return slices.Concat(
		protocols.Milestones(protocols.TxnStarted),
		protocols.Voted.Milestones(protocols.VoteYes, protocols.VoteReadOnly, protocols.VoteNo),
		protocols.Decided.Milestones(protocols.Commit, protocols.Abort), protocols.Blocked.Milestones("waits", "refused"),
	)
}

// NewSite returns the protocol-independent state of a node that has not yet recovered from its
// disk. It reports an invalid configuration through r.
func NewSite(r *protocols.ParameterReader, timeout time.Duration) Site {
	r.Require(slices.Equal(r.Voters(), r.Nodes), "the members are %v, but must be all nodes, because each node owns keys", r.Members)
	s := Site{Self: r.Self, SnapshotEvery: r.Number("snapshot_every", 0), Ownership: resource.ReadOwnership(r)}
	s.Limits = Limits{Timeout: timeout, LockQueue: int(r.Number("lock_queue", 1)), Tick: r.Tick, Window: int(r.Number("window", 1))}
	s.Links = map[protocols.NodeID]Link{}
	s.Priorities = map[string]int{}
	s.AutoResolve = r.Parameters["resolve"]
	if r.Err == nil {
		s.Store, r.Err = resource.NewStore(r.Self, s.Ownership, r.Machine)
	}
	return s
}

// Resource gives the invariant checks access to the node's key-value store and its locks. It
// returns nil if the node has halted. It implements commit.Participant.
func (s *Site) Resource() commit.Resource {
	if s.Halted {
		return nil
	}
	return &s.Store
}

// Owner implements commit.Shard.
func (s *Site) Owner(key string) protocols.NodeID { return s.Ownership.Owner(key) }

// Contents implements commit.Shard.
func (s *Site) Contents() commit.Contents { return s.Store.Contents(s.Self) }

// CommittedKeys implements commit.Shard.
func (s *Site) CommittedKeys() *kv.KV { return &s.Store.Committed }

// Restoring implements commit.Shard.
func (s *Site) Restoring() *restore.State { return &s.Store.Restoring }

// LoggedOutcomes implements commit.Shard.
func (*Site) LoggedOutcomes(disk protocols.Disk) map[uint64]string {
	return resource.LoggedOutcomes(disk)
}

// LastWrites implements commit.Shard.
func (*Site) LastWrites(disk protocols.Disk) map[string]uint64 { return resource.LastWrites(disk) }

// LockedKeys implements commit.Shard.
func (*Site) LockedKeys(record protocols.Record) []string { return resource.LockedKeys(record) }

// IsBehind implements commit.Shard.
func (s *Site) IsBehind(own, peer protocols.Disk) bool { return resource.IsBehind(s.Self, own, peer) }

// Step is the event handler that all commit protocols share. It handles the given event, and calls
// p for the parts that depend on the protocol. It then delivers the messages that the node has sent
// to itself, begins the transactions whose turn has come, and takes a snapshot if one is due.
//
// The argument `now` becomes the start time of any new transaction. In a lock conflict, start times
// decide which transaction waits and which aborts (wait-die).
func (s *Site) Step(p Protocol, now time.Duration, event protocols.Event, out *protocols.Effects) {
	if s.Halted {
		return
	}
	undecided := s.countUndecided(p)
	switch e := event.(type) {
	case protocols.Received:
		s.onReceived(p, now, e, out)
	case protocols.Persisted:
		s.Fsync = grayfailure.Watchdog{}
		s.onPersisted(p, e.Mark, out)
	case protocols.Requested:
		if c, ok := e.Command.(protocols.Resolve); ok {
			s.onResolve(p, e.Client, e.Request, c, out)
		} else {
			s.onRequested(p, now, e, out)
		}
	case protocols.TimerFired:
		switch e.Timer.Name {
		case timerAdmission:
			s.onAdmissionTimer(p, now, out)
		case timerResolve:
			s.onResolveTimer(p, resource.ID(e.Timer.Key), out)
		default:
			p.OnTimer(e.Timer, now, out)
		}
	case protocols.Recovered:
		s.onRecovered(p, e.Disk, out)
	}
	s.finishEvent(p, now, out)
	for s.ShouldAdmit || s.countUndecided(p) < undecided {
		s.admit(p, now, out)
		undecided = s.countUndecided(p)
		s.finishEvent(p, now, out)
	}
	s.endResolutions(p, out)
	s.checkDisk(now)
	if !s.Halted { // A snapshot would hide the damage from the next recovery.
		if through, due := s.Journal.SnapshotDue(s.SnapshotEvery); due {
			s.Journal.Compact(s.Store.Snapshot(through, s.IDs.Reserved, p.Checkpoint()), out)
		}
	}
}

// onReceived handles a message from another node.
func (s *Site) onReceived(p Protocol, now time.Duration, e protocols.Received, out *protocols.Effects) {
	switch m := e.Message.(type) {
	case Probe:
		out.Send(e.From, ProbeReply(m))
		return
	case ProbeReply:
		s.onProbeReply(e.From, m, now)
		return
	case AskOutcome:
		s.onAskOutcome(p, e.From, m, out)
		return
	case AskOutcomeReply:
		s.onAskOutcomeReply(e.From, m)
		return
	case Performed:
		s.recordResults(e.From, m.Answer.Results)
	case Executed:
		s.recordResults(e.From, m.Answer.Results)
	}
	p.Receive(e.From, e.Message, out)
}

// finishEvent handles the node's messages to itself and the waiters whose turn has come, until none is left.
func (s *Site) finishEvent(p Protocol, now time.Duration, out *protocols.Effects) {
	for len(s.Inbox) > 0 || s.Store.ShouldWake {
		for i := 0; i < len(s.Inbox); i++ {
			p.Receive(s.Inbox[i].From, s.Inbox[i].Message, out)
		}
		clear(s.Inbox)
		s.Inbox = s.Inbox[:0]
		woken := s.Store.Wake(now, s.Limits.Timeout/2, s.Limits.LockQueue)
		s.Journal.Group(func() {
			for _, r := range woken {
				p.Resume(r, out)
			}
		}, out)
	}
}

// onRecovered runs when the node starts. From the disk it restores the node's key-value store, and
// then the state of the commit protocol p. It halts the node if the disk is damaged or was
// replaced.
func (s *Site) onRecovered(p Protocol, disk protocols.Disk, out *protocols.Effects) {
	if disk.Salvaged {
		s.Halted = true
		s.Store.Salvage(disk)
		return
	}
	s.Journal.Init(disk)
	found, err := s.Store.Recover(disk)
	if err != nil {
		s.Halted = true
		out.Note(protocols.Note{Kind: protocols.Halted, Text: "no other node has the lost data"})
		return
	}
	s.IDs.Init(found.Reserved)
	s.Incarnation = s.IDs.Next
	s.Store.Incarnation, s.Store.LogEnd = s.Incarnation, disk.NextIndex()
	p.Recover(found, disk, out)
	s.noteRecoveredGuesses(out)
}

// MayExecute reports whether the node may answer Execute. It may not before its first reservation of IDs is on
// disk, because until then its next start would have the same Incarnation.
func (s *Site) MayExecute() bool { return s.IDs.Reserved > s.Incarnation }

// HasRestartedSince reports whether the node has restarted since it executed r, and so has lost its locks. A late
// duplicate of Execute may have taken them again, but other transactions may have come in between.
func (s *Site) HasRestartedSince(r *resource.Request) bool {
	return r.Incarnation != 0 && r.Incarnation != s.Incarnation
}

// SendExecuted sends the response to Execute.
func (s *Site) SendExecuted(r Response, out *protocols.Effects) {
	r.Incarnation = s.Incarnation
	s.Send(r.Transaction.Coordinator(), Executed(r), out)
}

// reasonReserved tags the disk write that reserves a block of transaction IDs, so that its
// completion can be recognized.
const reasonReserved = "reserved"

// ReserveIDs reserves a further range of transaction IDs if the current range is running out. It
// fsyncs the reservation to the log, so that the node never reuses an ID after a restart.
func (s *Site) ReserveIDs(out *protocols.Effects) {
	if reservation, needed := s.IDs.Reserve(); needed {
		s.Journal.Force(reservation, 0, reasonReserved, out)
	}
}

// onPersisted resumes the work that was waiting for disk writes to become durable. mark is the
// sequence number of the latest write that is now durable.
func (s *Site) onPersisted(p Protocol, mark uint64, out *protocols.Effects) {
	s.DurableMark = mark
	for _, force := range s.Journal.Persisted(mark) {
		s.Store.LogEnd = force.Index + 1
		switch force.Reason {
		case reasonReserved:
			s.IDs.ConfirmReservation()
			s.ShouldAdmit = true
		case reasonGuessCommit:
			s.onGuessForced(force.Transaction, resource.Commit, out)
		case reasonGuessAbort:
			s.onGuessForced(force.Transaction, resource.Abort, out)
		case reasonForgotten:
		default:
			p.OnForced(force.Transaction, force.Reason, out)
		}
	}
}

// Send sends a message to a node. A message to the node itself is handled right after the current
// event.
func (s *Site) Send(to protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	if to == s.Self {
		s.Inbox = append(s.Inbox, protocols.Received{From: to, Message: message})
		return
	}
	out.Send(to, message)
}

// Coordinates reports whether this node is the coordinator that began the transaction.
func (s *Site) Coordinates(id resource.ID) bool { return id.Coordinator() == s.Self }

// Others returns a copy of nodes without this node.
func (s *Site) Others(nodes []protocols.NodeID) []protocols.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), func(node protocols.NodeID) bool { return node == s.Self })
}

// Union returns the IDs that occur in nodes or in more, in increasing order and without duplicates.
func Union(nodes []protocols.NodeID, more ...protocols.NodeID) []protocols.NodeID {
	all := slices.Concat(nodes, more)
	slices.Sort(all)
	return slices.Compact(all)
}

// TimerOf returns the timer with the given name for a transaction.
func TimerOf(name string, id resource.ID) protocols.Timer {
	return protocols.Timer{Name: name, Key: uint64(id)}
}

// Note reports an event of the given kind about a transaction, for the trace and the checkers.
func Note(kind protocols.NoteKind, id resource.ID, text string, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: kind, Slot: uint64(id), Text: text})
}

// NoteVote reports to the trace and the checkers that this node has voted on a transaction.
func NoteVote(id resource.ID, vote resource.Vote, out *protocols.Effects) {
	Note(protocols.Voted, id, string(vote), out)
}

// NoteDecision reports to the trace and the checkers that this node knows the decision on a
// transaction.
func NoteDecision(id resource.ID, decision resource.Decision, out *protocols.Effects) {
	Note(protocols.Decided, id, string(decision), out)
}

// NoteBlocked reports in the trace that the request r needs a lock that an in-doubt transaction
// holds, and whether r waits or was refused. The second parameter is the result of trying to
// execute r. NoteBlocked does nothing if that result shows no such conflict.
func NoteBlocked(r *resource.Request, outcome resource.ExecResult, out *protocols.Effects) {
	if outcome.Blocker == 0 {
		return
	}
	text := "waits"
	if !outcome.Wait {
		text = "refused"
	}
	out.Note(protocols.Note{
		Kind: protocols.Blocked, Slot: uint64(outcome.Blocker), Text: text,
		Value: protocols.BlockedRequest{Client: r.Client, Request: r.RequestNumber},
	})
}
