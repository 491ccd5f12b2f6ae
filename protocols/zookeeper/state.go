package zookeeper

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper/tree"
)

// Server is one server of a ZooKeeper ensemble. It handles the connections, sessions and watches of
// its clients, and wraps a consensus node, such as Zab's, that replicates their writes.
type Server struct {
	// Self is the server's node ID.
	Self protocols.NodeID
	// Servers lists all servers that this one has learned of, in increasing order.
	Servers []protocols.NodeID
	// Options holds the server's settings, such as the limits on session timeouts.
	Options Options
	// Replicator is the wrapped consensus node, such as Zab's, that replicates the tree of znodes.
	Replicator protocols.Replicator

	// Leader is the leader that the consensus node reported in the last step, or 0 if there is
	// none.
	Leader protocols.NodeID
	// LeaderLostAt is when the server booted or last lost its leader. It is recorded only if
	// Options.ReadOnly is set.
	LeaderLostAt time.Duration
	// ReadOnly is true if the server was in read-only mode at its last tick.
	ReadOnly bool
	// Probes are the unanswered queries that this server has sent to check whether the leader still
	// has a quorum, oldest first.
	Probes []SentProbe
	// LeaderConfirmedAt is when the server sent the latest query whose reply confirmed that the
	// leader has a quorum.
	LeaderConfirmedAt time.Duration
	// Restores counts how often a snapshot or a backup had replaced the tree of znodes when the
	// server finished its previous event. If the tree has been replaced again since then, the
	// server closes all client connections.
	Restores uint64
	// WallClockOffset is added to the node's clock to get Unix time.
	WallClockOffset WallClock

	// Connections holds the open connections by the client's node ID.
	Connections map[protocols.NodeID]Connection
	// ConnectionBySession maps a session ID to the session's connection at this server.
	ConnectionBySession map[int64]protocols.NodeID
	// ConnectionBySecret finds a connection that has no session yet by the random string in its
	// ConnectRequest, while that request is being replicated.
	ConnectionBySecret map[string]protocols.NodeID
	// Queue holds the operations of this server's clients that wait to be replicated and applied,
	// in order.
	Queue []tree.Entry
	// InFlight holds the lengths of the batches that have been submitted to the leader and are not
	// applied yet, the oldest first. Together they are the leading entries of Queue.
	InFlight []int
	// ResubmitAt is when the batches in flight are presumed lost and submitted again.
	ResubmitAt time.Duration
	// NextResubmitAt is the deadline of the latest batch. It replaces ResubmitAt when the oldest is applied.
	NextResubmitAt time.Duration
	// RequestCount counts the request IDs and read-only session IDs that the server has assigned.
	RequestCount uint64
	// Watches holds the watches of all connections.
	Watches WatchManager
	// Deadlines maps each session to the time at which it expires unless its client is heard from.
	// Only the leader maintains it.
	Deadlines map[int64]time.Duration `cost:"data"`
	// Members are the voters, as far as this server knows.
	Members []protocols.NodeID
	// Reconfig is the membership change that the leader is making for a client.
	Reconfig PendingReconfig
	// RequestedServers lists the servers of the leader's latest such change, if that has a new voter. It outlasts a
	// refusal, so that a server which needs long to catch up can be added by a later request.
	RequestedServers string
	// ConfigWrittenAt is when the leader last proposed a write to /zookeeper/config.
	ConfigWrittenAt time.Duration
	// DeletionSearch is the leader's search for empty containers and expired TTL znodes.
	DeletionSearch DeletionSearch
	// NextContainerCheck is when the leader next looks for empty containers and expired TTL znodes.
	NextContainerCheck time.Duration
	// Deletions are the paths of the empty containers and expired TTL znodes whose deletion the leader
	// has yet to propose.
	Deletions []string
	// DeletionRequest is the request ID of the batch of deletions in flight, or 0 if there is none.
	DeletionRequest uint64
	// ConfigRequest is the request ID of the write to /zookeeper/config that the leader has proposed for
	// a client's membership change, or 0 if none is in flight.
	ConfigRequest uint64
	// DeletionsProposedAt is when the batch of deletions in flight was proposed.
	DeletionsProposedAt time.Duration
	// StaticConfigs holds what each server has reported about its configuration file. A report is kept
	// until the link to that server breaks, as it does at a restart.
	StaticConfigs map[protocols.NodeID]StaticConfig
	// AgreedTicks counts the ticks for which the leader has seen those files agree on other voters.
	AgreedTicks int
	// DifferingTicks counts the ticks with a leader for which this server's file has listed other
	// participants than the voters. With Options.AddsServers it counts all ticks with a leader.
	DifferingTicks int
	// Offers holds what each server has said about its copy of Apache ZooKeeper's data.
	Offers map[protocols.NodeID]TakeoverOffer
	// CopyDecision is the last note about a pending takeover, such as TakeoverChosen, that the server has reported, or "".
	CopyDecision protocols.NoteKind
	// AwaitedCopies lists the servers in the last note TakeoverAwaited.
	AwaitedCopies []protocols.NodeID
	// MembersContext is the result of changeContext that the consensus protocol has stored with the
	// members, or "".
	MembersContext string
	// ExposedSessions includes, unless an export is in progress, all sessions that accept their derived password.
	ExposedSessions []int64
	// IsChangingMembers is true while a change of members that this leader has broadcast is not committed.
	IsChangingMembers bool
	// HasCaughtUp is true if the tree is known to be no older than any that this server has served, also
	// before a restart.
	HasCaughtUp bool
	// IsConfirmed is true once a quorum has confirmed, since the server started, that its tree was up to date.
	IsConfirmed bool
	// TickZxid is the tree's zxid at the last tick. It is recorded only if HasCaughtUp and Options.ReadOnly are true.
	TickZxid int64
	// Expiring holds the sessions whose expiry the leader has decided on, until they end or are reopened. While it
	// cannot commit, that may be all sessions of the tree.
	Expiring map[int64]bool `cost:"data"`
	// Quotas holds the latest ReportQuota of each other server that is present.
	Quotas map[protocols.NodeID]ReportedQuota
	// TicksSinceQuotaReport counts up to quotaReportTicks.
	TicksSinceQuotaReport int
	// HasDueReads holds the connections with reads that are due, but would have made a step too long.
	HasDueReads map[protocols.NodeID]bool
	// NextDueReader is the first of them for which the last tick had no work left, or 0.
	NextDueReader protocols.NodeID
	// HasSeenSlowRead is true once a long ACL has made a read slow. Until then IsExpensive spares the
	// ordinary reads a second lookup.
	HasSeenSlowRead bool
	// IsUndoAwaited is true from the deferral of a request during an undo until hurryUndo.
	IsUndoAwaited bool
	// Round counts how often Queue has been scheduled.
	Round uint64
	// AwaitsExpiries is true while a batch of expiries is in flight.
	AwaitsExpiries bool
	// ExpiriesProposedAt is when that batch was proposed.
	ExpiriesProposedAt time.Duration
	// ProposedDeletions are the paths in the latest batch of deletions.
	ProposedDeletions []string
	// QuotaRefusals counts the requests of this server's clients that the tree's quota has refused.
	QuotaRefusals int64
	// MostRefused is the session that has had the majority of the recent ones, if any has.
	MostRefused int64
	// MostRefusedLead is its count in the majority vote of Boyer and Moore, at most maxRefusalLead.
	MostRefusedLead int
}

// Options holds the parameters of a Server.
type Options struct {
	// Tick is the interval at which the server maintains its sessions.
	Tick time.Duration
	// MinSessionTimeout is the shortest session timeout that a client gets, in milliseconds.
	MinSessionTimeout int32
	// MaxSessionTimeout is the longest session timeout that a client gets, in milliseconds.
	MaxSessionTimeout int32
	// ContainerInterval is how long an empty container or an expired TTL znode may remain.
	ContainerInterval time.Duration
	// MaxBatchLength is the maximum number of operations in one log entry.
	MaxBatchLength int
	// EnforceQuota is true if writes that exceed the hard limit of a quota fail.
	EnforceQuota bool
	// ReadOnly is true if a server without a leader serves read-only clients.
	ReadOnly bool
	// Specs are the server addresses to publish in /zookeeper/config, if any.
	Specs []ServerSpec
	// ReconfigEnabled is true if clients may change the members.
	ReconfigEnabled bool
	// Resizes is true if the voters follow the participants in the Specs of the servers.
	Resizes bool
	// ResizeTicks is the number of ticks for which the servers must agree before the voters change,
	// unless all of them have reported.
	ResizeTicks int
	// OperatorTimeout is the constant of that name, except in simulations.
	OperatorTimeout time.Duration
	// Offer describes this server's copy of Apache ZooKeeper's data, if it has one to take over.
	Offer TakeoverOffer
	// AddsServers is true if servers that are not among Specs may connect, and may be given a vote.
	AddsServers bool
	// MinVoters is the lowest number of voters that a client's membership change may leave.
	MinVoters int
	// Budget limits the cost of each replicated request, unless it is 0.
	Budget tree.Work
	// TreeQuota is the largest tree.Tree.Bytes for which this server has memory, or 0 for no limit.
	TreeQuota int64
	// WatchBytesMax limits the memory of all watches at this server.
	WatchBytesMax int
	// RequestBytesMax limits the memory of the requests that this server has yet to execute. The code that serves
	// sockets slows clients down far below it, but stops counting the requests of a client that has left.
	RequestBytesMax int
}

// Connection is a server's state for one connected client.
type Connection struct {
	// Session is the session ID, or 0 while the ConnectRequest is being replicated.
	Session int64
	// Attachment is this connection's number among the session's successive connections, starting
	// at 1. Operations that carry an older number are not executed.
	Attachment uint64
	// Secret is the random string that identifies the connection until it has a session.
	Secret string
	// ConnectRequest is kept while Session is 0, in case it must be submitted again.
	ConnectRequest ConnectRequest
	// Timeout is the session timeout.
	Timeout time.Duration
	// ConnectedAt is when the ConnectRequest arrived.
	ConnectedAt time.Duration
	// LastHeard is when the client's last message arrived.
	LastHeard time.Duration
	// Number is the sequence number, within this connection, of the last operation that was queued
	// for replication.
	Number uint64
	// Pending holds the requests that have no response yet, in order.
	Pending []PendingRequest `cost:"data"`
	// ReadOnly is true if the connection was opened in read-only mode.
	ReadOnly bool
	// Identities are the client's identities as of the last operation whose outcome the server has
	// processed. They decide which watch events the client gets. The session in the tree cannot, since
	// a later operation that is already applied may have changed or removed it.
	Identities []tree.Identity
	// ReconfigSentAt is when the client's latest reconfig request was passed to the leader.
	ReconfigSentAt time.Duration
	// Stage says what the connection waits for, if it is an unauthenticated client's.
	Stage Stage
	// IsRenewed is true once the leader has renewed the session that an unauthenticated client wants to resume.
	IsRenewed bool
	// RenewedAt is when the server learned that.
	RenewedAt time.Duration
	// PasswordStage says how far the password of a migrated session has been replaced.
	PasswordStage PasswordStage
}

// PendingRequest is a client's request that the server has not responded to yet.
type PendingRequest struct {
	// Request is the client's message, of type Request. It is kept as an interface value because
	// the struct is large to copy.
	Request protocols.Message
	// Op is the request's opcode.
	Op tree.Op
	// Number is the sequence number, within its connection, under which the request is replicated.
	// It is 0 if the request is waiting for earlier requests and has not been queued.
	Number uint64
	// ArrivedAfter is the number of the connection's last operation that had been queued when the request arrived.
	ArrivedAfter uint64
	// IsWithheld is true if the request is kept out of the log, because it is large and not known to change anything.
	IsWithheld bool
}

// replica returns this server's copy of the replicated state machine. It holds the tree of znodes,
// and the results of applied operations that the server has yet to send to its clients.
func (s *Server) replica() *Replica { return s.Replicator.StateMachine().(*Replica) }

// tree returns this server's copy of the data tree.
func (s *Server) tree() *tree.Tree { return &s.replica().Tree }

// StateMachine returns this server's copy of the data tree. It implements protocols.Replica.
func (s *Server) StateMachine() protocols.StateMachine { return s.tree() }

// Unwrap returns the consensus node, such as Zab's, that the server wraps.
func (s *Server) Unwrap() protocols.Node { return s.Replicator }

// Replica is the state machine that the consensus protocol replicates: the tree of znodes. It also
// buffers the outcomes of applied operations until the server has turned them into responses and
// watch events. Its snapshots contain only the tree.
type Replica struct {
	// Tree is the replicated data tree.
	tree.Tree
	// Outcomes are the outcomes of the operations applied since the server's last step, in order.
	Outcomes tree.Outcomes
	// Restores counts how often a snapshot, a backup or a very long step has replaced the tree. The
	// operations that were skipped in this way have no outcomes.
	Restores uint64
	// Step limits the outcomes that one step of the consensus node keeps. It is zero between steps.
	Step ReplicatorStep
	// ExtraBytes is the next result of TakeExtraBytes.
	ExtraBytes int
	// ProcedureIdleTicks counts, at the leader, the ticks since the last command of a tree.Procedure.
	ProcedureIdleTicks int
	// HasSeenExport is true once this replica has applied a stage of an export.
	HasSeenExport bool
	// Limits is the latest batch without its time and its entries.
	Limits tree.BudgetedBatch
}

// ReplicatorStep says which outcomes a server needs from one step of its consensus node. A server that
// catches up applies a long log in one step, and could not hold the outcomes of all its entries.
type ReplicatorStep struct {
	// IsActive is true during the step.
	IsActive bool
	// IsUnobserved is true if the server needs no outcomes.
	IsUnobserved bool
	// LocalSessions is Server.ConnectionBySession. Other sessions get their results elsewhere.
	LocalSessions map[int64]protocols.NodeID
	// Work is the work of the batches whose outcomes are kept, except for the first.
	Work tree.Work
}

// maxObservedWork is the work in one step, about two seconds, beyond which a server gives up its outcomes and
// its connections, as if it had caught up by a snapshot. Outcomes take up to a byte for five units of work.
const maxObservedWork = 8 * tree.DefaultBudget

// workPerLogByte is the work that counts as much as a byte of the log when a snapshot is due. A log of
// 32 MiB then takes about 8 s to replay. Ordinary writes cost less than a tenth of it.
const workPerLogByte = 256

// TakeExtraBytes returns how much larger than their size the batches since the previous call count in the
// log, because of their work. The consensus protocol calls it to decide when to take a snapshot.
func (r *Replica) TakeExtraBytes() int {
	bytes := r.ExtraBytes
	r.ExtraBytes = 0
	return bytes
}

// Apply executes a committed command on the tree. For a batch of operations it returns nil, and
// appends their outcomes to r.Outcomes for the server to deliver.
func (r *Replica) Apply(command protocols.Command) protocols.Result {
	if batch, ok := tree.BatchOf(command); ok {
		outcomes := r.Execute(batch, r.Outcomes)
		var work tree.Work
		for i := len(r.Outcomes); i < len(outcomes); i++ {
			work += outcomes[i].Work
		}
		r.ExtraBytes += max(0, int(work/workPerLogByte)-batch.Size())
		r.keep(outcomes, work)
		batch.Time, batch.Entries = 0, nil
		r.Limits = batch
		return nil
	}
	switch c := command.(type) {
	case tree.AdvanceGraft:
		r.ProcedureIdleTicks = 0
		if outcome, _ := r.AdvanceGraft(c); outcome.Zxid != 0 {
			r.keep(append(r.Outcomes, outcome), outcome.Work)
		}
		return r.Staged.GraftStatus
	case restore.Part, tree.StageGraft, tree.Export:
		r.ProcedureIdleTicks = 0
	}
	loadBefore, wasRestored, stageBefore := r.LoadStatus, r.Restoring.IsDone, r.ExportStage
	result := r.Tree.Apply(command)
	r.HasSeenExport = r.HasSeenExport || r.ExportStage != stageBefore
	if r.LoadStatus != loadBefore || r.Restoring.IsDone != wasRestored || r.ExportStage != stageBefore { // At each stage of an export, all clients must reconnect.
		r.onStateReplaced()
	}
	return result
}

// keep makes outcomes, which extend r.Outcomes by a batch with the given work, the new r.Outcomes, as far
// as the server needs them.
func (r *Replica) keep(outcomes tree.Outcomes, work tree.Work) {
	step := &r.Step
	if step.IsUnobserved {
		return
	}
	if step.IsActive && len(r.Outcomes) > 0 { // Most steps apply only one batch.
		step.Work += work
		if step.Work > maxObservedWork {
			step.IsUnobserved = true
			r.onStateReplaced()
			return
		}
		for i := len(r.Outcomes); i < len(outcomes); i++ {
			if _, isLocal := step.LocalSessions[outcomes[i].Session]; !isLocal {
				result := &outcomes[i].Result
				result.Data = ""
				result.ACL = nil
				result.Children = nil
				result.Parts = nil
			}
		}
	}
	r.Outcomes = outcomes
}

// Restore replaces the tree of znodes with a snapshot. It discards the results of operations that
// were applied before, if the ZooKeeper server has not yet passed them on to its clients.
func (r *Replica) Restore(snapshot protocols.Record) {
	r.Tree.Restore(snapshot)
	r.onStateReplaced()
}

// onStateReplaced records that a snapshot or a backup has replaced the tree of znodes. It discards
// the results of earlier operations that the server has not yet turned into responses and watch
// events.
func (r *Replica) onStateReplaced() {
	r.Restores++
	r.Outcomes = nil
}

// minReusedOutcomes is the smallest capacity at which a buffer of operation results is kept for the
// next batch instead of being left to the garbage collector.
const minReusedOutcomes = 16

// recycle hands a slice of operation results back to the replica, which reuses its memory for later
// operations. The caller must have delivered the results in the slice, and must not use the slice
// afterwards.
func (r *Replica) recycle(outcomes tree.Outcomes) {
	clear(outcomes)
	if r.Outcomes == nil && cap(outcomes) >= minReusedOutcomes {
		r.Outcomes = outcomes[:0]
	}
}
