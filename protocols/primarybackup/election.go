package primarybackup

import (
	"cmp"
	"slices"

	"quorumlab/protocols"
)

// With wait=k an acknowledged write is on only k+1 of the n disks, so the backup that times out first may lack it.
// A node that claims a term therefore leads it only when n-k nodes, itself included, have promised to follow no
// earlier term. One of them has each acknowledged write, and too few are left for an old primary to commit another.
// A node whose log is more recent than the claimant's promises nothing, and takes over when it times out. If it
// did so at once, two nodes could depose each other for ever, because being elected makes a log the most recent.
//
// Logs are compared as in the view change of Viewstamped Replication (Liskov and Cowling 2012, section 4.2): first by
// Node.LogTerm, and then by length. The term of the last entry would not do, because a primary commits entries of
// earlier terms (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014, figure 8).

// needsElection reports whether a node needs the promises of others before it leads. With wait=all any one log has
// all acknowledged writes, and the other modes do not promise to keep them.
func (s Settings) needsElection() bool { return s.promisesSafeTakeover() && !s.waitsForAll() }

// onClaimDurable takes the next step of a node whose claim is on disk.
func (n *Node) onClaimDurable(out *protocols.Effects) {
	if n.awaitsLogTerm() {
		n.requestPromises(out)
	} else {
		n.startTerm(out)
	}
}

// requestPromises sends the node's claim to the others, and again in each tick until it is elected.
func (n *Node) requestPromises(out *protocols.Effects) {
	if n.DurableTerm != n.Term || n.LogTerm == n.Term {
		return
	}
	out.SendOthers(n.Settings.Self, n.Settings.Nodes, Claim{Term: n.Term, LogTerm: n.LogTerm, Last: n.lastEntry().Index})
	out.SetTimer(protocols.Timer{Name: timerHeartbeat}, n.Settings.Tick, n.Settings.Tick)
}

// handle promises the claimed term, unless the receiver's log is more recent than the claimant's.
func (m Claim) handle(n *Node, _ protocols.NodeID, out *protocols.Effects) {
	if n.Role == RoleBackup && !n.rejects(m) {
		n.OwesPromise = true
		n.sendPromise(out)
	}
}

// rejects reports whether m is the Claim of a node whose log is less recent than this node's complete one.
func (n *Node) rejects(m message) bool {
	claim, isClaim := m.(Claim)
	return isClaim && n.LostUpTo == 0 && cmp.Or(cmp.Compare(n.LogTerm, claim.LogTerm), cmp.Compare(n.lastEntry().Index, claim.Last)) > 0
}

// sendPromise answers a Claim once its term is on disk.
func (n *Node) sendPromise(out *protocols.Effects) {
	if n.OwesPromise && n.DurableTerm == n.Term {
		n.OwesPromise = false
		out.Send(n.Settings.primaryOf(n.Term), Promise{Term: n.Term, IsComplete: n.LostUpTo == 0})
	}
}

// handle elects the claimant once n-k complete logs are known to be no more recent than its own. If too many disks
// have lost data for that, it waits for all nodes, and so has the most recent complete log that is left.
func (m Promise) handle(n *Node, from protocols.NodeID, out *protocols.Effects) {
	if n.Role != RoleClaiming || n.LogTerm == n.Term || slices.Contains(n.Promised, from) {
		return
	}
	n.Promised = append(n.Promised, from)
	if m.IsComplete {
		n.CompletePromises++
	}
	nodes := len(n.Settings.Nodes)
	if 1+n.CompletePromises >= nodes-n.Settings.WaitCount || 1+len(n.Promised) == nodes {
		n.saveLogTerm(out)
		n.ClaimMark = n.Mark
	}
}

// saveLogTerm records that the log has all entries with which the primary of the current term began.
func (n *Node) saveLogTerm(out *protocols.Effects) {
	n.LogTerm = n.Term
	n.persist(out, protocols.SetMeta{Meta: n.meta()})
}

// advanceLogTerm saves a backup's LogTerm once it has caught up with a new primary.
func (n *Node) advanceLogTerm(out *protocols.Effects) {
	if n.Settings.needsElection() && n.LogTerm != n.Term && n.lastEntry().Index >= n.LastInherited {
		n.saveLogTerm(out)
	}
}

// awaitsLogTerm reports whether the node's log must not count towards a commit yet, because after a crash it could
// lose an election to one that lacks the committed entries.
func (n *Node) awaitsLogTerm() bool { return n.Settings.needsElection() && n.DurableLogTerm != n.Term }
