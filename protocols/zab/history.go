package zab

import (
	"iter"
	"sort"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/compaction"
	"quorumlab/protocols/kv"
)

// This file keeps the log in memory and on disk. The disk must get every change in the order in
// which it was made. Only one write is in flight at a time, and later changes share the next write.
// The node must know exactly how much of its log and which metadata are on disk.

// Transaction is a client's command together with its zxid. It is the record type of the log, and
// is also what the node reports to the checkers when it broadcasts or delivers a command.
type Transaction struct {
	// Zxid is the transaction's position in the total order.
	Zxid Zxid
	// Nonce is the leader's clock reading when it chose the transaction's epoch. It tells apart two
	// epochs that got the same number because disks were restored from older copies; see
	// divergence.go.
	Nonce protocols.Nonce
	// Client is the client that sent the command, or 0 if the command has no session.
	Client protocols.ClientID
	// Request is the client's sequence number for the command.
	Request uint64
	// Command is the change to apply to the state machine.
	Command protocols.Command
}

// Origin returns the client that sent the transaction's command, and the client's sequence number
// for that request.
func (t Transaction) Origin() (protocols.ClientID, uint64) { return t.Client, t.Request }

// ClientCommand returns the command that the transaction applies to the state machine.
func (t Transaction) ClientCommand() protocols.Command { return t.Command }

// Meta is the metadata that a node keeps on disk beside its log.
type Meta struct {
	// AcceptedEpoch is the highest epoch that the node has accepted.
	AcceptedEpoch Epoch
	// CurrentEpoch is the epoch of the last leader whose history the node adopted.
	CurrentEpoch Epoch
	// Incarnation counts how often the node has started with this disk.
	Incarnation uint32
	// LastZxidBeforeDamage is the last zxid that the log may have held before some of its records
	// were damaged, or 0 if the log is intact.
	LastZxidBeforeDamage Zxid
	// ConfigVersion is the zxid of the last membership change that is known to be committed, or 0.
	ConfigVersion Zxid
	// Seal is the latest seal of the log (seal.go).
	Seal Seal
	// Checkpoint is as in Node.
	Checkpoint Zxid
}

// History is the part of the transaction log that is in memory. It holds the undelivered
// transactions, and the latest delivered ones for followers that lag behind (ZooKeeper's
// committedLog).
type History struct {
	// Base is the zxid of the transaction just before Entries[0], which is no longer in memory. It
	// is 0 if there is none.
	Base Zxid
	// BaseNonce is the Transaction.Nonce of the transaction at zxid Base. After a disk has been
	// restored from a backup, two leaders may use the same epoch number; the nonce tells their
	// transactions apart.
	BaseNonce protocols.Nonce
	// First is the index of Entries[0] in the log on disk.
	First uint64
	// Entries holds the transactions in zxid order.
	Entries []Entry
	// Applied is the index, in the log on disk, of the last delivered transaction. It is First-1 if
	// no transaction in memory has been delivered.
	Applied uint64
	// SnapshotIndex is the index, in the log on disk, of the last transaction that the saved
	// snapshot includes.
	SnapshotIndex uint64
	// Compaction decides when the next snapshot is due.
	Compaction compaction.Trigger
	// DeliveredBytes is the total size of the commands in Entries that have been applied to the
	// state machine.
	DeliveredBytes int
	// ExtraBytes is the sum of Entry.ExtraBytes over Entries.
	ExtraBytes int
}

// Entry is one transaction of the log in memory.
type Entry struct {
	// Zxid is a copy of the transaction's zxid, for fast searches.
	Zxid Zxid
	// Transaction always holds a value of type Transaction. The field is an interface so that the
	// log, the disk and the messages share one copy.
	Transaction protocols.Record
	// ExtraBytes is how much larger the command counts because it was expensive to apply. It is 0
	// until this node has applied the command.
	ExtraBytes int
}

// Storage tracks which of a node's writes have reached its disk.
type Storage struct {
	// GroupCommit numbers the writes and batches them, with one batch in flight at a time.
	protocols.GroupCommit
	// MetaWrite is the sequence number of the last queued write of the metadata.
	MetaWrite uint64
	// LogWrite is the sequence number of the last queued write to the log.
	LogWrite uint64
	// SubmittedIndex is the log index of the last transaction whose write has started. That write
	// may not be fsynced yet.
	SubmittedIndex uint64
	// DurableIndex is the log index of the last transaction that has been fsynced.
	DurableIndex uint64
	// FirstIndex is the index at which the log on disk begins.
	FirstIndex uint64
}

// Last returns the zxid at the log's end.
func (h *History) Last() Zxid {
	if len(h.Entries) == 0 {
		return h.Base
	}
	return h.Entries[len(h.Entries)-1].Zxid
}

// Committed returns the zxid of the last transaction that was applied.
func (h *History) Committed() Zxid { return h.zxidAt(h.Applied) }

// nextIndex returns the index, in the log on disk, that the next appended transaction will have.
func (h *History) nextIndex() uint64 { return h.First + uint64(len(h.Entries)) }

// zxidAt returns the zxid of the transaction at the given index of the log on disk. It returns 0 if
// that zxid has been discarded from memory.
func (h *History) zxidAt(index uint64) Zxid {
	switch {
	case index >= h.First:
		return h.Entries[index-h.First].Zxid
	case index == h.First-1:
		return h.Base
	}
	return 0
}

// findNonce returns the Nonce of the transaction with zxid z. A nonce tells apart two epochs that
// got the same number after a disk rollback. The result `found` is false unless the transaction is
// in the in-memory log (h.Entries) or directly precedes it (h.Base).
func (h *History) findNonce(z Zxid) (nonce protocols.Nonce, found bool) {
	if z == h.Base {
		return h.BaseNonce, true
	}
	i := h.countUpTo(z) - 1
	if i < 0 || h.Entries[i].Zxid != z {
		return 0, false
	}
	return h.Entries[i].Transaction.(Transaction).Nonce, true
}

// countUpTo returns the number of entries whose zxid is at most z.
func (h *History) countUpTo(z Zxid) int {
	return sort.Search(len(h.Entries), func(i int) bool { return h.Entries[i].Zxid > z })
}

// entriesBetween returns the entries with after < zxid <= to.
func (h *History) entriesBetween(after, to Zxid) []Entry {
	return h.Entries[h.countUpTo(after):h.countUpTo(to)]
}

// transactionsBetween yields the transactions of entriesBetween.
func (h *History) transactionsBetween(after, to Zxid) iter.Seq[protocols.Record] {
	return func(yield func(protocols.Record) bool) {
		for _, e := range h.entriesBetween(after, to) {
			if !yield(e.Transaction) {
				return
			}
		}
	}
}

// appendLog adds transaction to the log in memory and queues its write to disk. record must be the
// same transaction as an interface value; passing both saves an allocation.
func (n *Node) appendLog(transaction *Transaction, record protocols.Record, out *protocols.Effects) {
	protocols.Assert(transaction.Zxid.Follows(n.History.Last()), "the zxids in the log increase without gaps")
	protocols.Assert(transaction.Zxid.Epoch() <= n.AcceptedEpoch, "the log has no transaction beyond the accepted epoch")
	protocols.Assert(n.DamagedTail.Records == nil, "nothing is appended behind a damaged record")
	n.History.Entries = append(n.History.Entries, Entry{Zxid: transaction.Zxid, Transaction: record})
	n.trackConfiguration(transaction.Zxid, transaction, out)
	n.Storage.LogWrite = n.Storage.Queue(protocols.Append{Record: record})
}

// truncateLog keeps the first count entries of n.History.Entries and removes the rest, in memory
// and on disk.
func (n *Node) truncateLog(count int) {
	from := n.History.First + uint64(count)
	protocols.Assert(from > n.History.Applied, "a delivered transaction is never truncated")
	protocols.Assert(n.isLearner(), "a leader only appends to its log")
	clear(n.History.Entries[count:])
	n.History.Entries = n.History.Entries[:count]
	n.dropPendingAfter(n.History.Last())
	n.truncateDisk(from)
}

// truncateDisk queues a write that removes all records with an index >= start from the log on disk.
func (n *Node) truncateDisk(start uint64) {
	n.Storage.LogWrite = n.Storage.Queue(protocols.Truncate{From: start})
	n.Storage.SubmittedIndex = min(n.Storage.SubmittedIndex, start-1)
	n.Storage.DurableIndex = min(n.Storage.DurableIndex, start-1)
}

// writeMeta queues a disk write of the node's current metadata, such as its acceptedEpoch and
// currentEpoch.
func (n *Node) writeMeta() {
	n.Storage.MetaWrite = n.Storage.Queue(protocols.SetMeta{Meta: Meta{
		AcceptedEpoch: n.AcceptedEpoch, CurrentEpoch: n.CurrentEpoch, Incarnation: n.Incarnation, LastZxidBeforeDamage: n.LastZxidBeforeDamage,
		ConfigVersion: n.ActiveConfig.Configuration.Version, Seal: n.Seal, Checkpoint: n.Checkpoint,
	}})
}

// saveSnapshot queues the write of s, after which the log on disk begins at the index before. The metadata goes first,
// because nothing else may be left to say how far a damaged snapshot has reached.
func (n *Node) saveSnapshot(s Snapshot, before uint64, isRedundant bool) (write uint64) {
	n.Checkpoint = s.Zxid
	n.writeMeta()
	return n.Storage.Queue(protocols.SaveSnapshot{Snapshot: s, Before: before, Redundant: isRedundant})
}

// flush passes all queued writes to the disk as one batch, unless a batch is still in flight.
func (n *Node) flush(out *protocols.Effects) {
	if s := &n.Storage; s.Due() {
		s.SubmittedIndex = n.History.nextIndex() - 1
		s.Flush(out)
	}
}

// onPersisted records that the batch of writes with sequence number mark is on disk, and continues
// the work that waited for it.
func (n *Node) onPersisted(mark uint64, out *protocols.Effects) {
	if !n.Storage.Done(mark) {
		return
	}
	n.Storage.DurableIndex = n.Storage.SubmittedIndex
	if n.DiskHealth.OnPersisted(out) {
		n.startElectionRound(out)
	}
	switch n.Role {
	case FollowingLeader, ObservingLeader:
		n.resumeAfterSeal(out)
		n.followerOnDurable(out)
	case LeadingFollowers:
		n.leaderOnDurable(out)
	case Looking: // The node's next role will consult Storage.
	}
}

// lastDurableZxid returns the zxid of the last transaction that has been fsynced.
func (n *Node) lastDurableZxid() Zxid { return n.History.zxidAt(n.Storage.DurableIndex) }

// Snapshots must bound the log without ever letting a crash leave a worse state than
// before. A snapshot is taken between two transactions during broadcast and written in the
// background, so that proposals continue. It is never taken on the way to leading or
// following, which would make failover time grow with the amount of data.

// Snapshot is the replicated state after all transactions up to Zxid have been applied.
type Snapshot struct {
	// Zxid is the last transaction that State includes.
	Zxid Zxid
	// Base is the zxid of the transaction just before the first one that stays in the log. It is at
	// most Zxid; the transactions in between are kept for lagging nodes.
	Base Zxid
	// BaseNonce is the Transaction.Nonce of the transaction at zxid Base. A nonce tells apart two
	// epochs that got the same number after a disk was restored from an older copy.
	BaseNonce protocols.Nonce
	// Configuration is the configuration that was active at Zxid.
	Configuration Configuration
	// State is a copy of the replicated state: the clients' sessions and the state machine.
	State protocols.Record
}

// compactLog discards old transactions from memory, and saves a snapshot if enough transactions
// were delivered since the previous snapshot. A leader that is sending a snapshot to a follower
// keeps the transactions after that snapshot.
func (n *Node) compactLog() {
	h := &n.History
	every := n.Options.SnapCount
	if every == 0 {
		return
	}
	// Nodes snapshot at different times, so that not all disks are busy at once (ZooKeeper
	// randomizes).
	every -= every / 2 * uint64(n.Position) / uint64(len(n.Nodes))
	n.trimHistory(n.lastIndexBeforeTransfers())
	if !h.Compaction.DueOnDisk(h.Applied-h.SnapshotIndex >= every) {
		return
	}
	n.SavedSnapshot = n.takeSnapshot()
	h.Compaction.Reset(n.SavedSnapshot.State)
	n.saveSnapshot(n.SavedSnapshot, h.First, true)
	n.SavedSnapshot.State = nil
	h.SnapshotIndex = h.Applied
	n.Storage.FirstIndex = h.First
}

// lastIndexBeforeTransfers returns the last index of the log that no receiver of a snapshot needs.
func (n *Node) lastIndexBeforeTransfers() uint64 {
	h := &n.History
	index := h.Applied
	for i := range n.Leading.Learners {
		if l := &n.Leading.Learners[i]; l.Stage == SendingSnapshot {
			index = min(index, h.First+uint64(h.countUpTo(Zxid(l.CatchUp.Index)))-1)
		}
	}
	return index
}

// takeSnapshot returns a snapshot of the state after all delivered transactions.
func (n *Node) takeSnapshot() Snapshot {
	h := &n.History
	return Snapshot{
		Zxid: h.zxidAt(h.Applied), Base: h.Base, BaseNonce: h.BaseNonce,
		Configuration: n.ActiveConfig.Configuration, State: n.Sessions.Snapshot(),
	}
}

// trimHistory frees memory by discarding the oldest applied transactions from n.History; the disk
// still has them. It keeps the latest Options.CommitLogCount of them, so that a lagging follower
// can catch up without a snapshot. It keeps more as long as sending them would be cheaper than
// sending a snapshot. In either case the kept commands take at most 4 MiB or an eighth of the state
// machine's size, whichever is more. Nor do they take much longer to apply than a snapshot, because a
// follower applies all that it lacks in one step. The transactions after the index upTo stay in any case.
func (n *Node) trimHistory(upTo uint64) {
	h := &n.History
	count := 0
	maxBytes := max(compaction.MaxRetainedBytes, h.Compaction.Limit/8)
	for last := min(upTo, n.Storage.DurableIndex); h.First <= last; h.First++ {
		kept := h.Applied + 1 - h.First
		isShort := kept <= n.Options.CommitLogCount && h.DeliveredBytes <= maxBytes
		isSmallerThanSnapshot := h.DeliveredBytes+int(kept)*entryOverheadBytes <= min(maxBytes, h.Compaction.SnapshotSize)
		if (isShort || isSmallerThanSnapshot) && h.ExtraBytes <= h.Compaction.ReplayLimit() {
			break
		}
		discarded := h.Entries[count].Transaction.(Transaction)
		h.Base = discarded.Zxid
		h.BaseNonce = discarded.Nonce
		h.DeliveredBytes -= kv.SizeOf(discarded.Command)
		h.ExtraBytes -= h.Entries[count].ExtraBytes
		count++
	}
	clear(h.Entries[:count])
	h.Entries = h.Entries[count:]
}

// entryOverheadBytes estimates the memory that a log entry takes in addition to its command.
const entryOverheadBytes = 256

// installSnapshot replaces the node's state and entire log with a leader's snapshot. The snapshot
// is written before the log is truncated, so a crash in between loses nothing.
func (n *Node) installSnapshot(s Snapshot, out *protocols.Effects) {
	protocols.Assert(s.Zxid > n.History.Last() || n.Diverged, "a snapshot replaces only a log that is shorter or has diverged")
	n.discardDamagedTail()
	n.Diverged = false
	n.saveSnapshot(s, 0, false)
	n.truncateDisk(n.Storage.FirstIndex)
	n.adoptSnapshot(s, out)
}

// adoptSnapshot replaces the state and the log in memory with another node's snapshot, whose write has been queued.
func (n *Node) adoptSnapshot(s Snapshot, out *protocols.Effects) {
	n.SavedSnapshot = s
	n.History.First = n.Storage.FirstIndex
	n.History.Entries = nil
	n.restoreSnapshot(out)
	n.SavedSnapshot.State = nil
	n.dropPendingAfter(0)
	n.activateConfiguration(s.Configuration, out)
}

// restoreSnapshot resets the state machine and the sessions to the saved snapshot, and marks all
// entries of the log as undelivered.
func (n *Node) restoreSnapshot(out *protocols.Effects) {
	h := &n.History
	h.Base = n.SavedSnapshot.Base
	h.BaseNonce = n.SavedSnapshot.BaseNonce
	h.Applied = h.First - 1
	h.SnapshotIndex = h.First - 1
	h.DeliveredBytes = 0
	h.ExtraBytes = 0
	h.Compaction.Reset(n.SavedSnapshot.State)
	h.Compaction.Stagger(n.Position, len(n.Nodes))
	n.Sessions.Restore(n.SavedSnapshot.State)
	out.Note(protocols.Note{Kind: protocols.Restored, Slot: uint64(n.SavedSnapshot.Zxid)})
}
