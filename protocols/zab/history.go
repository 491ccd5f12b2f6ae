package zab

import (
	"slices"
	"sort"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/compaction"
	"quorumlab/protocols/kv"
)

// This file keeps the log in memory and on disk. It must guarantee that the
// disk gets every change in the order made, that one write is under way at a
// time (later ones share the next), and that the node knows exactly how much of
// its log and which of its metadata are on disk.

// Transaction is a client's command at its place in the history: the record of
// the log, and the value of the notes Broadcast and Delivered.
type Transaction struct {
	Zxid Zxid
	// Nonce is the leader's nonce for the epoch; see diverged.go.
	Nonce   protocols.Nonce
	Client  protocols.ClientID
	Request uint64
	Command protocols.Command
}

// Origin implements protocols.ClientRequest.
func (t Transaction) Origin() (protocols.ClientID, uint64) { return t.Client, t.Request }

// ClientCommand implements protocols.CommandCarrier.
func (t Transaction) ClientCommand() protocols.Command { return t.Command }

// Meta is the metadata on disk.
type Meta struct {
	AcceptedEpoch Epoch
	CurrentEpoch  Epoch
	// Life is the number of the node's boots.
	Life uint32
	// Had is that of Node.
	Had Zxid
	// Configured is the version of the active configuration.
	Configured Zxid
}

// History is the tail of the log: the undelivered transactions and, for lagging nodes, the latest delivered
// ones (ZooKeeper's ring of committed proposals). The disk has everything since the snapshot.
type History struct {
	// Base is the zxid of the discarded transaction before Entries[0], or 0 if there is
	// none. BaseNonce is that transaction's Nonce.
	Base      Zxid
	BaseNonce protocols.Nonce
	// First is the disk's index of Entries[0].
	First   uint64
	Entries []Entry
	// Applied is the disk's index of the last transaction that the state
	// includes; First-1 if that is the one at Base.
	Applied uint64
	// Snapshot is the same index for the saved snapshot.
	Snapshot   uint64
	Compaction compaction.Trigger
	// Delivered is the size in bytes of the delivered commands in Entries.
	Delivered int
}

// Entry is one transaction of the log.
type Entry struct {
	Zxid Zxid
	// Transaction is a Transaction, see Propose.
	Transaction protocols.Record
}

// Stable is what the node knows about its disk.
type Stable struct {
	protocols.GroupCommit
	// MetaWrite and LogWrite are the numbers of the last write of each kind.
	MetaWrite, LogWrite uint64
	// IndexHanded and IndexDurable are the disk indices up to which History's log was given
	// to the disk and is durable; IndexFirst is the index where the disk's log begins.
	IndexHanded, IndexDurable, IndexFirst uint64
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

// next returns the disk's index of the next entry.
func (h *History) next() uint64 { return h.First + uint64(len(h.Entries)) }

// zxidAt returns the zxid at the disk's index, or 0 if that is no longer known.
func (h *History) zxidAt(index uint64) Zxid {
	switch {
	case index >= h.First:
		return h.Entries[index-h.First].Zxid
	case index == h.First-1:
		return h.Base
	}
	return 0
}

// find reports whether the log has a transaction, and returns its Nonce.
func (h *History) find(z Zxid) (nonce protocols.Nonce, found bool) {
	if z == h.Base {
		return h.BaseNonce, true
	}
	i := h.upTo(z) - 1
	if i < 0 || h.Entries[i].Zxid != z {
		return 0, false
	}
	return h.Entries[i].Transaction.(Transaction).Nonce, true
}

// upTo returns how many entries have a zxid of at most z.
func (h *History) upTo(z Zxid) int {
	return sort.Search(len(h.Entries), func(i int) bool { return h.Entries[i].Zxid > z })
}

// between returns the entries after one zxid up to another.
func (h *History) between(after, to Zxid) []Entry {
	return h.Entries[h.upTo(after):h.upTo(to)]
}

// appendLog adds a transaction, passed in two forms, to the log.
func (n *Node) appendLog(transaction *Transaction, record protocols.Record) {
	n.History.Entries = append(n.History.Entries, Entry{Zxid: transaction.Zxid, Transaction: record})
	n.configure(transaction.Zxid, transaction)
	n.Stable.LogWrite = n.Stable.Queue(protocols.Append{Record: record})
}

// cut keeps the first count entries of the log. What was delivered is
// committed, and no leader may ask to cut it.
func (n *Node) cut(count int) {
	from := n.History.First + uint64(count)
	if n.History.Applied >= from {
		panic("zab: a delivered transaction is to be cut from the log")
	}
	clear(n.History.Entries[count:])
	n.History.Entries = n.History.Entries[:count]
	n.forget(n.History.Last())
	n.cutDisk(from)
}

// cutDisk cuts the log on disk from an index on.
func (n *Node) cutDisk(from uint64) {
	n.Stable.LogWrite = n.Stable.Queue(protocols.Truncate{From: from})
	n.Stable.IndexHanded = min(n.Stable.IndexHanded, from-1)
	n.Stable.IndexDurable = min(n.Stable.IndexDurable, from-1)
}

// writeMeta puts the node's epochs on disk.
func (n *Node) writeMeta() {
	n.Stable.MetaWrite = n.Stable.Queue(protocols.SetMeta{Meta: Meta{
		AcceptedEpoch: n.AcceptedEpoch, CurrentEpoch: n.CurrentEpoch, Life: n.Life, Had: n.Had,
		Configured: n.Active.Configuration.Version,
	}})
}

// flush gives the disk all waiting writes, unless it is still busy.
func (n *Node) flush(out *protocols.Effects) {
	if s := &n.Stable; s.Due() {
		s.IndexHanded = n.History.next() - 1
		s.Flush(out)
	}
}

func (n *Node) onPersisted(mark uint64, out *protocols.Effects) {
	if !n.Stable.Done(mark) {
		return
	}
	n.Stable.IndexDurable = n.Stable.IndexHanded
	if n.DiskHealth.OnPersisted(out) {
		n.elect(out)
	}
	switch n.Role {
	case FollowingLeader, ObservingLeader:
		n.followerOnDurable(out)
	case LeadingFollowers:
		n.leaderOnDurable(out)
	case Looking: // a later role will look at Stable
	}
}

// zxidDurable returns the end of the log's part that is on disk.
func (n *Node) zxidDurable() Zxid { return n.History.zxidAt(n.Stable.IndexDurable) }

// Snapshots must bound the log without ever letting a crash leave a worse state than
// before. A snapshot is taken between two transactions during broadcast and written in the
// background, so that proposals continue. It is never taken on the way to leading or
// following, which would make failover time grow with the amount of data.

// Snapshot records the state up to and including a transaction.
type Snapshot struct {
	// Zxid is that transaction's. The log continues after Base, which is at most Zxid: the
	// transactions between them are kept for lagging nodes.
	Zxid      Zxid
	Base      Zxid
	BaseNonce protocols.Nonce
	// Configuration is the one that was active then.
	Configuration Configuration
	// State is that of the sessions and the state machine.
	State protocols.Record
}

// snapshot discards the log's head, and takes a snapshot if enough was delivered since the last one.
func (n *Node) snapshot() {
	h := &n.History
	every := n.Options.SnapCount
	if every == 0 {
		return
	}
	// Nodes snapshot at different times, so that not all disks are busy at once (ZooKeeper
	// randomizes).
	every -= every / 2 * uint64(n.Position) / uint64(len(n.Nodes))
	sending := slices.ContainsFunc(n.Leading.Learners, func(l Learner) bool { return l.Stage == Fetching && l.Snap >= h.Base })
	if sending && h.Applied-h.Snapshot < max(snapPatience*every, snapPatienceLeast) && !h.Compaction.Full(snapPatience) {
		return
	}
	n.shed()
	if !h.Compaction.Due(h.Applied-h.Snapshot >= every) {
		return
	}
	n.Saved = n.present()
	h.Compaction.Reset(n.Saved.State)
	n.Stable.Queue(protocols.SaveSnapshot{Snapshot: n.Saved, Before: h.First, Redundant: true})
	n.Saved.State = nil
	h.Snapshot, n.Stable.IndexFirst = h.Applied, h.First
}

// present returns a snapshot of what is delivered.
func (n *Node) present() Snapshot {
	h := &n.History
	return Snapshot{
		Zxid: h.zxidAt(h.Applied), Base: h.Base, BaseNonce: h.BaseNonce,
		Configuration: n.Active.Configuration, State: n.Sessions.Snapshot(),
	}
}

// shed discards delivered transactions that no slightly lagging node needs. The disk has
// them. A node that lags further must get the whole state, so beyond commitLogCount the log
// is kept while it is smaller than the state, up to 4 MiB or an eighth of the state.
func (n *Node) shed() {
	h := &n.History
	count, most := 0, max(compaction.MaxRetainedBytes, h.Compaction.Limit/8)
	for last := min(h.Applied, n.Stable.IndexDurable); h.First <= last; h.First++ {
		kept := h.Applied + 1 - h.First
		if kept <= n.Options.CommitLogCount && h.Delivered <= most || h.Delivered+int(kept)*entryBytes <= min(most, h.Compaction.SnapshotSize) {
			break
		}
		let := h.Entries[count].Transaction.(Transaction)
		h.Base, h.BaseNonce = let.Zxid, let.Nonce
		h.Delivered -= kv.SizeOf(let.Command)
		count++
	}
	clear(h.Entries[:count])
	h.Entries = h.Entries[count:]
}

// entryBytes is about how much memory an entry takes beside its command.
const entryBytes = 256

// snapPatience is how many times longer than usual a leader keeps the log and defers a new
// snapshot while it is sending one: the receiver needs the log from that point on.
// snapPatienceLeast is how many transactions it keeps, however small snapCount is: a busy
// leader would otherwise outrun every snapshot that it sends, and the receiver would never join.
const snapPatience, snapPatienceLeast = 8, 1000

// install replaces the whole log, which ends earlier, with a leader's snapshot. A crash
// after the first write leaves a log that the snapshot covers.
func (n *Node) install(s Snapshot, out *protocols.Effects) {
	n.letGo()
	n.Diverged = false
	n.Saved = s
	n.Stable.Queue(protocols.SaveSnapshot{Snapshot: s})
	n.History.First, n.History.Entries = n.Stable.IndexFirst, nil
	n.cutDisk(n.History.First)
	n.restore(out)
	n.Saved.State = nil
	n.forget(0)
	n.activate(s.Configuration, out)
}

// restore resets the state to the saved snapshot, before all entries.
func (n *Node) restore(out *protocols.Effects) {
	h := &n.History
	h.Base, h.BaseNonce = n.Saved.Base, n.Saved.BaseNonce
	h.Applied, h.Snapshot = h.First-1, h.First-1
	h.Delivered = 0
	h.Compaction.Reset(n.Saved.State)
	h.Compaction.Stagger(n.Position, len(n.Nodes))
	n.Sessions.Restore(n.Saved.State)
	out.Note(protocols.Note{Kind: protocols.Restored, Slot: uint64(n.Saved.Zxid)})
}
