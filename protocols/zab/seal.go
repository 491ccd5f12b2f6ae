package zab

import "quorumlab/protocols"

// A restarted node normally knows neither which of its transactions are committed, nor whether it had
// delivered some that never reached its disk. A seal answers both questions for a log that has not grown
// since. The next transaction breaks the seal by being written, so it costs no further fsync; but the node
// delivers nothing until that write is durable. A node that is never asked to seal its log is not affected.

// Seal is a node's record that its whole log was committed and delivered.
type Seal struct {
	// Zxid is the end of that log, or 0 if there is no seal.
	Zxid Zxid
	// Disk is the disk on which the seal was written. An older copy of that disk has another ID.
	Disk DiskID
}

// SealLog implements protocols.Sealable.
func (n *Node) SealLog(out *protocols.Effects) {
	if n.Halted {
		return
	}
	last := n.History.Last()
	isSettled := n.History.Committed() == last && n.Storage.Durable == n.Storage.Queued
	if !isSettled || !n.isLogIntact() || n.Seal.Zxid == last {
		return
	}
	n.Seal = Seal{Zxid: last, Disk: n.DiskSerial}
	n.writeMeta()
	n.flush(out)
}

// IsSealed implements protocols.Sealable. It is true if a crash now could leave a valid seal on disk.
func (n *Node) IsSealed() bool { return n.Seal.Zxid != 0 && n.lastDurableZxid() <= n.Seal.Zxid }

// isLogIntact reports whether the log has lost no transaction to damage.
func (n *Node) isLogIntact() bool { return n.LastZxidBeforeDamage == 0 && n.DamagedTail.Records == nil }

// recoverSeal keeps the seal from the metadata if it still describes the log that has just been loaded.
func (n *Node) recoverSeal(seal Seal) {
	if seal.Zxid == n.History.Last() && seal.Disk == n.DiskSerial && n.isLogIntact() {
		n.Seal = seal
	}
}

// resumeAfterSeal makes a follower or observer deliver the transactions that have waited for the write that breaks the seal.
func (n *Node) resumeAfterSeal(out *protocols.Effects) {
	if n.Seal.Zxid != 0 && n.Phase == Broadcast {
		n.deliver(n.Following.Committed, out)
	}
}
