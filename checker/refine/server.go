package refine

import (
	"slices"
	"sort"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/zab"
)

// Server models one Zab node as a server of the TLA+ specification Zab.tla. Its variables are
// derived only from the node's inputs and outputs, never from its memory. It is plain data.
type Server struct {
	// Self is the ID of the node that this model describes.
	Self protocols.NodeID
	// Nodes lists all nodes in ascending order. Slices with one entry per node use the same order.
	Nodes []protocols.NodeID
	// State is the server's role: looking, following, leading or halted. It is the variable `state`
	// of Zab.tla.
	State State

	// Electing is true while the node takes part in an election. A server is also LOOKING between
	// the end of the election and its first message to the leader.
	Electing bool
	// Stalled is true while the node ignores messages because an fsync hangs.
	Stalled bool

	// AcceptedEpoch is the node's acceptedEpoch, which it may not have written yet.
	AcceptedEpoch zab.Epoch
	// ChoosableEpoch is the highest epoch that the node may have chosen as a leader without having
	// shown its choice in a write or a message, or 0.
	ChoosableEpoch zab.Epoch
	// CurrentEpoch is the node's currentEpoch, which it may not have written yet.
	CurrentEpoch zab.Epoch
	// Written holds the epochs in the node's latest metadata write, which may not be durable yet.
	Written Epochs
	// Durable holds the epochs that are durable on the node's disk.
	Durable Epochs
	// AdoptableEpoch is an epoch that the node may write as its currentEpoch, because it has
	// already written that epoch's initial history. It is 0 if there is none.
	AdoptableEpoch zab.Epoch
	// Disk identifies the disk that the node started with.
	Disk zab.DiskID
	// Damage describes what the node has lost to disk damage. It is zero if the log is intact.
	Damage Damage
	// Diverged is true if the node has found that its history conflicts with a leader's, and has
	// not received a snapshot since.
	Diverged bool

	// History holds the transactions of the node's log, including those not yet written.
	History []Txn
	// First is the index, in the log on disk, of the first transaction that the server's history
	// still holds.
	First uint64
	// Base is the zxid of the transaction just before the first one that the server's history still
	// holds. Earlier ones have been compacted.
	Base zab.Zxid
	// BaseNonce is the nonce of the transaction Base, or 0 if it is unknown.
	BaseNonce protocols.Nonce
	// SnapshotZxid is the last transaction covered by the snapshot that the node wrote most recently.
	SnapshotZxid zab.Zxid
	// SnapshotBase is the zxid up to which the node's most recent snapshot allows the log to be
	// compacted.
	SnapshotBase zab.Zxid
	// PendingOps holds the changes to the server's log that are not durable yet, in order.
	PendingOps []LogOp
	// SubmittedOps is the number of pending log changes for which the node has already issued disk
	// writes.
	SubmittedOps int
	// Batches describes the batches of disk writes that the node has issued and that are not
	// durable yet, in order.
	Batches []Batch

	// ActiveConfig is the latest reconfiguration transaction that the node knows to be committed.
	// It gives the current voters.
	ActiveConfig Txn
	// PendingConfig is the reconfiguration transaction in the server's history that follows the
	// active configuration. Its Zxid is 0 if there is none.
	PendingConfig Txn
	// LastCommitted is the specification's lastCommitted: the zxid of the last transaction that
	// the node has delivered or restored from a snapshot.
	LastCommitted zab.Zxid

	// Follower is the state of the connection to the leader. It is zero unless State is Following.
	Follower FollowerState
	// Leader is the server's state as a leader. It is zero unless State is Leading.
	Leader LeaderState
	// PendingCEpochs holds, for each node, its request to follow this server (CEPOCH), if that
	// arrived before this server began to lead. An entry whose Attempt is 0 is empty.
	PendingCEpochs []CEpoch
}

// State is the role of a server, which is the variable state of Zab.tla.
type State uint8

// The roles of a server. Halted is not in Zab.tla; it describes a node that has stopped itself.
const (
	Looking State = iota
	Following
	Leading
	Halted
)

// stateNames holds the name of each State, in the specification's spelling.
var stateNames = [...]string{Looking: "LOOKING", Following: "FOLLOWING", Leading: "LEADING", Halted: "HALTED"}

// Epochs holds the two epochs that a Zab node stores in the metadata on its disk.
type Epochs struct {
	// Accepted is acceptedEpoch, the epoch of the latest NEWEPOCH that the node has accepted.
	Accepted zab.Epoch
	// Current is currentEpoch, the epoch of the latest NEWLEADER that the node has accepted.
	Current zab.Epoch
}

// Txn is a transaction in a Zab server's history. Instead of the command itself, it holds the ID of
// the client request.
type Txn struct {
	// Zxid is the transaction's epoch and counter.
	Zxid zab.Zxid
	// Nonce tells apart two epochs that got the same number after disks were rolled back.
	Nonce protocols.Nonce
	// Client is the client that sent the request.
	Client protocols.ClientID
	// Request is the client's sequence number for the request.
	Request uint64
	// Members lists the new voters if the transaction changes the membership. Otherwise it is nil.
	Members []protocols.NodeID
	// Disks is used if the transaction changes the membership. It holds the ID of each new member's
	// disk, because a member may vote only with that disk. A replacement disk has a new ID. Nil
	// means the members' initial disks.
	Disks []uint64
}

// equal reports whether two Zab transactions have the same zxid, carry the same client request and,
// if they change the membership, list the same members.
func (t *Txn) equal(other *Txn) bool {
	return t.Zxid == other.Zxid && t.Nonce == other.Nonce && t.Client == other.Client && t.Request == other.Request &&
		slices.Equal(t.Members, other.Members)
}

// txnOf converts a log record to a Txn. It reports false if the record is not a zab.Transaction.
func txnOf(record any) (Txn, bool) {
	source, ok := record.(zab.Transaction)
	if !ok {
		return Txn{}, false
	}
	t := Txn{Zxid: source.Zxid, Nonce: source.Nonce, Client: source.Client, Request: source.Request}
	if change, ok := source.Command.(protocols.Reconfigure); ok {
		t.Members, t.Disks = change.Members, change.Disks
	}
	return t, true
}

// LogOp is a change to a server's history that the node must also make to its log on disk.
type LogOp struct {
	// Kind says what kind of change to the log this is, such as an append or a truncation. It
	// determines which of the other fields is used.
	Kind LogOpKind
	// Txn is the transaction to append, for OpAppend.
	Txn Txn
	// From is the index of the first record to remove, for OpTruncate.
	From uint64
	// Zxid is the last transaction that the snapshot covers, for OpInstallSnapshot.
	Zxid zab.Zxid
	// Epoch is the epoch whose initial history is complete, for OpAdoptEpoch.
	Epoch zab.Epoch
}

// LogOpKind says which change to the log a LogOp describes.
type LogOpKind uint8

// The kinds of change to a log.
const (
	// OpAppend appends a transaction.
	OpAppend LogOpKind = iota
	// OpTruncate removes the end of the log.
	OpTruncate
	// OpInstallSnapshot saves a snapshot received from the leader.
	OpInstallSnapshot
	// OpClearLog removes all log records, because a snapshot that was just received from the leader
	// replaces them.
	OpClearLog
	// OpAdoptEpoch is a marker in the queue of log changes, and writes nothing. It shows where an
	// epoch's initial history ends. Once everything before it is durable, the node may write that
	// epoch as its currentEpoch.
	OpAdoptEpoch
	// OpEndRepair is a marker too. It shows where a repaired log again has its former length. After
	// that, the node may write metadata that no longer records the damage.
	OpEndRepair
)

// isMarker reports whether the operation only marks a position in the queue, and writes nothing.
func (op *LogOp) isMarker() bool { return op.Kind == OpAdoptEpoch || op.Kind == OpEndRepair }

// Batch records what becomes durable when one batch of a node's disk writes completes.
type Batch struct {
	// Mark is the sequence number that the node gave this batch of disk writes.
	Mark uint64
	// Ops is how many of the server's pending log changes are durable once this batch of disk
	// writes completes.
	Ops int
	// Epochs holds the acceptedEpoch and currentEpoch that are durable once this batch of disk
	// writes completes.
	Epochs Epochs
}

// CEpoch is the content of a CEPOCH message (FOLLOWERINFO in ZooKeeper), with which a follower
// connects to a leader.
type CEpoch struct {
	// Attempt numbers the follower's attempts to connect to a leader, so that messages of earlier
	// attempts can be ignored.
	Attempt uint64
	// Accepted is the follower's acceptedEpoch, which the Zab paper calls f.p.
	Accepted zab.Epoch
	// Disk is the ID of the follower's disk. It changes when the disk is replaced.
	Disk zab.DiskID
}

// FollowerState records how far a follower has got in joining and following its leader.
type FollowerState struct {
	// Leader is the node that this server follows, or 0 if there is none. Zab.tla calls it
	// connectInfo.
	Leader protocols.NodeID
	// Attempt identifies the follower's current attempt to connect to the leader, so that messages
	// of earlier attempts can be ignored.
	Attempt uint64
	// Stage says how far the follower's handshake with the leader has got.
	Stage FollowerStage
	// Epoch is the epoch in the leader's NEWEPOCH.
	Epoch zab.Epoch
	// EpochIsNew is true if the follower accepted the leader's epoch on this connection, and not on
	// an earlier one. Only then may its ACKEPOCH count towards the leader's quorum.
	EpochIsNew bool
	// SnapshotZxid is the last transaction covered by the snapshot that is being received, or 0.
	SnapshotZxid zab.Zxid
	// SnapshotNonce is the nonce of the transaction SnapshotZxid.
	SnapshotNonce protocols.Nonce
	// NewLeaderZxid is the last zxid of the leader's history according to a NEWLEADER message that
	// the follower has not acknowledged yet.
	NewLeaderZxid zab.Zxid
	// LastAcked is the last transaction that the follower has acknowledged.
	LastAcked zab.Zxid
}

// FollowerStage is a step in a follower's handshake with its leader. Later steps have higher
// values.
type FollowerStage uint8

// The steps of a follower's handshake, named after the messages of Zab.tla.
const (
	// SentCEPOCH means that the follower has connected and waits for the new epoch.
	SentCEPOCH FollowerStage = iota + 1
	// ReceivedNEWEPOCH means that the follower is writing the new acceptedEpoch.
	ReceivedNEWEPOCH
	// SentACKEPOCH means that the follower waits for DIFF, TRUNC or SNAP.
	SentACKEPOCH
	// LoadingSnapshot means that the follower is receiving the leader's snapshot.
	LoadingSnapshot
	// ReceivingHistory means that the follower is receiving the transactions that it lacks.
	ReceivingHistory
	// ReceivedNEWLEADER means that the follower is writing the leader's history and currentEpoch.
	ReceivedNEWLEADER
	// SentACKLD means that the follower has acknowledged NEWLEADER.
	SentACKLD
	// ReceivedCOMMITLD means that the leader has ended synchronization, so that the follower may
	// deliver transactions. In Zab.tla, its zabState is BROADCAST.
	ReceivedCOMMITLD
)

// LeaderState holds the variables that a server has only while it leads.
type LeaderState struct {
	// Epoch is the epoch that this leader has chosen. It is 0 until the leader writes it to disk.
	Epoch zab.Epoch
	// MinEpoch is the lowest epoch that the leader may choose. It is 0 until a quorum of followers
	// has connected (CEPOCH), and again once Epoch is set.
	MinEpoch zab.Epoch
	// MaxReportedEpoch is the highest acceptedEpoch of the leader and of the servers that connected
	// before it chose its new epoch.
	MaxReportedEpoch zab.Epoch
	// EpochAccepted is true once a quorum has acknowledged the leader's new epoch with ACKEPOCH.
	EpochAccepted bool
	// Established is true once a quorum has acknowledged NEWLEADER and the node has announced that
	// it leads.
	Established bool
	// Committed is the last transaction that the leader has committed in this epoch.
	Committed zab.Zxid
	// Peers holds the leader's state for each server, in the order of Server.Nodes.
	Peers []Peer
}

// Peer holds a leader's variables for one server of the cluster.
type Peer struct {
	// Attempt identifies the server's current connection to the leader. It is 0 if the server is
	// not connected.
	Attempt uint64
	// Stage says how far the leader's handshake with this server has got.
	Stage PeerStage
	// InCepochRecv is true if the server's CEPOCH counts towards choosing the epoch.
	InCepochRecv bool
	// InAckeRecv is true if the server's ACKEPOCH counts towards accepting the epoch.
	InAckeRecv bool
	// InAckldRecv is true if the server has acknowledged NEWLEADER.
	InAckldRecv bool
	// Disk is the ID of the disk that the server says it has. The ID changes when a disk is
	// replaced.
	Disk zab.DiskID
	// LastReported is the end of the server's history according to its ACKEPOCH.
	LastReported zab.Zxid
	// LastSent is the last transaction that the leader has sent to the server.
	LastSent zab.Zxid
	// LastAcked is the last transaction that the server has acknowledged.
	LastAcked zab.Zxid
}

// PeerStage is a step in a leader's handshake with one server. Later steps have higher values.
type PeerStage uint8

// The steps of a leader's handshake with a server, named after the messages of Zab.tla.
const (
	// ReceivedCEPOCH means that a follower or observer has connected to the leader, and has
	// reported its accepted epoch.
	ReceivedCEPOCH PeerStage = iota + 1
	// SentNEWEPOCH means that the leader waits for the server's ACKEPOCH.
	SentNEWEPOCH
	// DeferredACKEPOCH means that a follower's ACKEPOCH reported a more recent history than the
	// leader's. The leader may process that message only after a quorum without this follower has
	// accepted the epoch.
	DeferredACKEPOCH
	// ReceivedACKEPOCH means that the leader has processed the server's ACKEPOCH.
	ReceivedACKEPOCH
	// SendingHistory means that the leader has sent DIFF, TRUNC or SNAP, but not yet NEWLEADER.
	SendingHistory
	// SentNEWLEADER means that the leader waits for the server to acknowledge NEWLEADER.
	SentNEWLEADER
	// ReceivedACKLD means that the server has acknowledged NEWLEADER. It is now synchronized with
	// the leader, and its ACKs count towards commits.
	ReceivedACKLD
)

// NewServer returns the Zab.tla model of node self, which has not started yet. The cluster has the
// nodes 1 to nodeCount. members lists the initial voters, or is nil if all nodes vote.
func NewServer(self protocols.NodeID, nodeCount int, members []protocols.NodeID) *Server {
	s := &Server{Self: self, PendingCEpochs: make([]CEpoch, nodeCount)}
	for i := range nodeCount {
		s.Nodes = append(s.Nodes, protocols.NodeID(i+1))
	}
	if members == nil {
		members = s.Nodes
	}
	s.ActiveConfig.Members = slices.Clone(members)
	return s
}

// Types returns the types that a codec needs in order to copy and encode a Server, the state of one
// node in terms of Zab's TLA+ specification.
func Types() protocols.Types { return codec.ByGoName((*Server)(nil)) }

// indexOf returns the index of a node in s.Nodes. It reports false if the ID is not in the cluster.
func (s *Server) indexOf(id protocols.NodeID) (int, bool) {
	return int(id) - 1, id >= 1 && int(id) <= len(s.Nodes)
}

// lastZxid returns the zxid of the server's last transaction, even if compaction has removed it
// from the log.
func (s *Server) lastZxid() zab.Zxid {
	if len(s.History) == 0 {
		return s.Base
	}
	return s.History[len(s.History)-1].Zxid
}

// nextIndex returns the index that the next transaction will have in this Zab server's log on disk.
func (s *Server) nextIndex() uint64 { return s.First + uint64(len(s.History)) }

// countUpTo returns how many transactions in the server's history have a zxid of at most z.
func (s *Server) countUpTo(z zab.Zxid) int {
	// Most queries concern the last epoch, in which zxids are consecutive.
	if last := s.lastZxid(); z >= last {
		return len(s.History)
	} else if z.Epoch() == last.Epoch() && z.Counter() > 0 {
		return max(0, len(s.History)-int(last-z))
	}
	return sort.Search(len(s.History), func(i int) bool { return s.History[i].Zxid > z })
}

// hasTxn reports whether z is the zxid of a transaction in the server's log, or of the one just
// before the log's first entry.
func (s *Server) hasTxn(z zab.Zxid) bool {
	if n := s.countUpTo(z); n > 0 {
		return s.History[n-1].Zxid == z
	}
	return z == s.Base
}

// nonceAt returns the nonce of the transaction z, for which hasTxn must be true. The result is 0 if
// the nonce is unknown.
func (s *Server) nonceAt(z zab.Zxid) protocols.Nonce {
	if n := s.countUpTo(z); n > 0 {
		return s.History[n-1].Nonce
	}
	return s.BaseNonce
}

// txnAfter returns the first transaction in the history whose zxid is above z, or nil if there is
// none.
func (s *Server) txnAfter(z zab.Zxid) *Txn {
	if n := s.countUpTo(z); n < len(s.History) {
		return &s.History[n]
	}
	return nil
}

// isSuccessor reports whether z may come directly after previous in a history. It must be the next
// zxid of the same epoch, or the first zxid of a later epoch.
func isSuccessor(z, previous zab.Zxid) bool {
	if z.Epoch() == previous.Epoch() {
		return z == previous+1 && z.Counter() != 0
	}
	return z > previous && z.Counter() == 1
}

// appendTxn appends a transaction to the server's history (its log in the specification Zab.tla),
// and records that the node must write the transaction to disk.
func (s *Server) appendTxn(t Txn) {
	s.History = append(s.History, t)
	s.PendingOps = append(s.PendingOps, LogOp{Kind: OpAppend, Txn: t})
	s.trackConfig(&t)
}

// truncateHistory cuts the server's transaction history, as Zab's specification models it, down to
// its first `count` transactions. It also records that the real node must now truncate its log on
// disk to match.
func (s *Server) truncateHistory(count int) {
	clear(s.History[count:])
	s.History = s.History[:count]
	s.PendingOps = append(s.PendingOps, LogOp{Kind: OpTruncate, From: s.nextIndex()})
	if s.PendingConfig.Zxid > s.lastZxid() {
		s.PendingConfig = Txn{}
	}
}

// durableZxid returns the last zxid of the history that is durable. It reports false while a
// truncation or snapshot is pending, because the disk may then still hold a different history.
func (s *Server) durableZxid() (zab.Zxid, bool) {
	appended := 0
	for i := range s.PendingOps {
		switch s.PendingOps[i].Kind {
		case OpAppend:
			appended++
		case OpTruncate, OpInstallSnapshot, OpClearLog:
			return 0, false
		}
	}
	if appended >= len(s.History) {
		return s.Base, true
	}
	return s.History[len(s.History)-appended-1].Zxid, true
}

// hasAdopted reports whether the server has durably joined an epoch: the epoch's initial history is
// on disk, and the currentEpoch on disk is at least that epoch.
func (s *Server) hasAdopted(epoch zab.Epoch) bool {
	return s.Durable.Current >= epoch && !s.isWritingHistory(epoch)
}

// isWritingHistory reports whether a part of the epoch's initial history is not durable yet.
func (s *Server) isWritingHistory(epoch zab.Epoch) bool {
	return slices.ContainsFunc(s.PendingOps, func(op LogOp) bool { return op.Kind == OpAdoptEpoch && op.Epoch == epoch })
}

// String returns the name of the state in the specification's spelling, such as "LEADING".
func (s State) String() string { return stateNames[s] }
