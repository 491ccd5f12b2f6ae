package tree

import (
	"cmp"
	"math"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/support/pages"
	"quorumlab/protocols/support/restore"
)

// Tree is the replicated state machine: all znodes and sessions. Other packages may read its
// fields, but must change them only through its methods.
type Tree struct {
	// Zxid is the zxid of the last operation. Every operation gets the next zxid, even if it fails.
	// Loading a backup makes it jump (see RestoreFloor and zxidsPerCluster).
	Zxid int64
	// Time is the timestamp, in Unix milliseconds, of the latest batch of operations. It does not
	// decrease when a new leader's clock is slightly behind the previous leader's.
	Time int64
	// Nodes holds all znodes, each encoded as a string and keyed by its parent's path and its name.
	Nodes pages.Map
	// Owned is the index of all ephemeral, container and TTL znodes, keyed by owner and path.
	Owned pages.Map
	// Sessions holds the open sessions by ID.
	Sessions map[int64]Session
	// LoadStatus says how much of a backup a log of format 7 has loaded.
	LoadStatus LoadStatus
	// Marked is the latest snapshot that was taken to compare the replicas. A special log entry
	// makes all replicas take it at the same position.
	Marked MarkedSnapshot
	// Budget is that of the latest BudgetedBatch, or 0 before the first.
	Budget Work
	// Ephemerals is derived from Owned, and is not part of a snapshot.
	Ephemerals EphemeralIndex
	// PromiseEnds holds the zxid at which a promised session last ended, by its ID modulo promiseBuckets.
	PromiseEnds map[int64]int64
	// ExportStage says how far an export to Apache ZooKeeper has got.
	ExportStage ExportStage
	// SessionsMax replaces DefaultSessionsMax, unless it is 0.
	SessionsMax int
	// Logins holds the recent Kerberos logins. It belongs to the ensemble, and is in no backup.
	Logins ReplayCache
	// Bytes is the sum of Znode.QuotaBytes.
	Bytes int64
	// Staged is the latest subtree that an operator has sent to be restored.
	Staged StagedGraft
	// SavedBuiltins holds the built-in znodes from before such a load, while it is in progress. Snapshots share it.
	SavedBuiltins []Znode
	// Restoring is the restore or the takeover that is in progress, or the one that has given the tree its data.
	Restoring restore.State
}

// New returns a tree that has only the root and ZooKeeper's built-in znodes below /zookeeper.
func New() *Tree {
	t := &Tree{Sessions: map[int64]Session{}}
	set := func(path string, n node) { t.Nodes.Set(nodeKey(path), n.pack()) }
	set("/", node{Children: 1})
	set("/zookeeper", node{Children: 2})
	set(quotaRoot, node{})
	version := initialVersion(configPath) // Only the superuser may write this znode.
	set(configPath, node{Version: version, Aversion: version, ACL: packACL([]ACL{{Permissions: Read, Identity: anyone}})})
	t.countBytes()
	return t
}

// initialVersion returns the version that ZooKeeper gives the data and the ACL of a built-in znode in a new tree.
func initialVersion(path string) int32 {
	if path == configPath {
		return -1
	}
	return 0
}

// Put adds a child of the root with the given data, without using a zxid. It sets up the initial
// state of a simulation.
func (t *Tree) Put(path, data string) {
	root, _ := t.node("/")
	root.Children++
	t.Nodes.Set(nodeKey("/"), root.pack())
	t.Nodes.Set(nodeKey(path), (&node{Data: data}).pack())
	t.countBytes()
}

// isBuiltin reports whether path names one of the znodes that New creates, which cannot be deleted.
func isBuiltin(path string) bool {
	return path == "/" || path == "/zookeeper" || path == quotaRoot || path == configPath
}

// Apply executes a committed log entry on the tree of znodes. If the entry is a batch of
// operations, Apply returns their outcomes. If it is a Mark, Apply keeps a snapshot for comparing
// replicas and returns nil. The other commands name their results. Commands of other packages are ignored.
func (t *Tree) Apply(command protocols.Command) protocols.Result {
	switch c := command.(type) {
	case Batch:
		return t.Execute(BudgetedBatch{Batch: c}, nil)
	case BudgetedBatch:
		return t.Execute(c, nil)
	case restore.Part:
		return t.restore(c, restoreTarget{t})
	case Graft:
		_, result := t.Graft(c)
		return result
	case StageGraft:
		return t.stageGraft(c)
	case AdvanceGraft:
		t.AdvanceGraft(c)
		return t.Staged.GraftStatus
	case Withdraw:
		t.withdraw()
	case Export:
		return t.export(c)
	case LimitSessions:
		t.SessionsMax = c.Max
	case RecordLogin:
		return t.Logins.record(c)
	case Mark:
		t.Marked = MarkedSnapshot{Name: c.Name, Snapshot: t.BaseSnapshot()}
	default:
		return t.applyFormat7(command)
	}
	return nil
}

// Commands returns a value of each type of command that servers submit.
func Commands() []protocols.Command {
	return []protocols.Command{
		Batch{}, BudgetedBatch{}, restore.Part{}, Graft{}, StageGraft{}, AdvanceGraft{}, Withdraw{}, Export{}, LimitSessions{}, RecordLogin{}, Mark{},
	}
}

// maxClockSkew is the largest difference between successive leaders' clocks, in milliseconds, that
// counts as normal. If a new leader's clock is behind by at most this much, znode timestamps stand
// still until it catches up. A larger difference means that the earlier leader's clock was wrong,
// so the timestamps jump back instead.
const maxClockSkew = 60_000

// Execute executes a batch of replicated operations on the tree of znodes. It appends their
// outcomes to dst, and returns the extended slice.
func (t *Tree) Execute(batch BudgetedBatch, dst Outcomes) Outcomes {
	if t.IsFrozen() {
		return dst
	}
	if stamp := min(max(batch.Time, 0), math.MaxInt64/2); stamp > t.Time || t.Time-stamp > maxClockSkew { // The bound keeps differences from overflowing.
		t.Time = stamp
	}
	t.Budget = cmp.Or(batch.Budget, t.Budget)
	if batch.InheritsBudget {
		batch.Budget = t.Budget
	}
	dst = slices.Grow(dst, len(batch.Entries))
	var c txn
	var spent Work
	for i := range batch.Entries {
		c = t.begin(&batch, c.staged[:0])
		c.keepsPasswords = batch.InheritsBudget && t.Budget == 0
		outcome, executed := c.execute(&batch.Entries[i])
		if !executed {
			continue
		}
		spent += outcome.Work
		if batch.endsAfter(spent) {
			outcome.Postponed = len(batch.Entries) - i - 1
		}
		dst = append(dst, outcome)
		if outcome.Postponed > 0 {
			break
		}
	}
	if t.Marked.Name != "" && t.Zxid-t.Marked.Snapshot.Zxid > maxMarkAge {
		t.Marked = MarkedSnapshot{}
	}
	if t.Restoring.InProgress() && !t.accepts(t.Restoring.ID) {
		t.Restoring.Abandon()
	}
	return dst
}

// begin returns the txn for one operation of a batch. It uses the memory of staged.
func (t *Tree) begin(batch *BudgetedBatch, staged []stagedNode) txn {
	return txn{
		Tree: t, enforceQuotas: batch.EnforceQuotas, treeQuota: batch.TreeQuota, lockReserve: batch.LockReserve,
		budget: batch.Budget, allowance: batch.Budget, staged: staged,
	}
}

// Try executes a client's request as the next one, within the limits of a batch, but leaves the tree as it is. It reports
// whether the request is known to change nothing, and then returns its outcome, with the tree's zxid. It gives up on a
// request that costs more than its size suggests. The outcome always has the work.
func (t *Tree) Try(limits BudgetedBatch, session int64, o Operation) (outcome Outcome, changesNothing bool) {
	open, isOpen := t.Sessions[session]
	if !isOpen || o.Op == CloseSession || o.Op == Reconfigure {
		return outcome, false
	}
	c := t.begin(&limits, nil)
	c.session, c.identities = session, open.Identities
	entries := len(o.ACL) // They are validated before any permission is.
	for i := range o.Parts {
		entries += len(o.Parts[i].ACL)
	}
	c.allowance = min(c.budget, c.budget.usualWork(&o)+Work(entries)*requestedEntryWork)
	outcome.Zxid = t.Zxid
	if o.Op == Authenticate { // It is not staged.
		_, code := AddIdentities(open.Identities, o.Identities)
		outcome.Result = Result{Op: o.Op, Code: code}
		return outcome, code != OK
	}
	t.Zxid++
	outcome.Result = c.executeClientOp(o)
	t.Zxid--
	outcome.Result.Op, outcome.Work, outcome.ExceedsTreeQuota = o.Op, c.work, c.hasExceededTreeQuota
	return outcome, !c.exceedsAllowance() && !slices.ContainsFunc(c.staged, func(s stagedNode) bool { return s.isChanged })
}

// Query answers a Probe, the empty query by which a server checks that the leader has a quorum. It
// returns false for any other command; clients' reads go through Tree.Read instead.
func (t *Tree) Query(command protocols.Command) (protocols.Result, bool) {
	_, probe := command.(Probe)
	return nil, probe
}

// Stat returns the metadata of the znode at path, and reports whether the znode exists.
func (t *Tree) Stat(path string) (Stat, bool) {
	n, found := t.node(path)
	return n.stat(), found
}

// LastChange says when a znode was last changed.
type LastChange struct {
	// Exists is false if there is no such znode.
	Exists bool
	// Mzxid is the zxid of the last change to its data.
	Mzxid int64
	// Pzxid is the zxid of the last change to its children.
	Pzxid int64
}

// LastChanges returns the last change of the znode at each path. It is cheaper than Stat if the paths
// are many or the ACLs long.
func (t *Tree) LastChanges(paths []string) []LastChange {
	changes := make([]LastChange, len(paths))
	for _, p := range sortPaths(nil, len(paths), func(i int) string { return paths[i] }) {
		n, found := t.metadata(p.path)
		changes[p.index] = LastChange{Exists: found, Mzxid: n.Mzxid, Pzxid: n.Pzxid}
	}
	return changes
}

// execute executes or defers one replicated operation, and returns its outcome and true. It returns false,
// and changes nothing, if the operation is a duplicate or an earlier one from the same connection
// is missing.
func (c *txn) execute(e *Entry) (outcome Outcome, executed bool) {
	t := c.Tree
	session, open := t.Sessions[e.Session]
	isCurrent := open && e.Attachment == session.Attachment
	if isCurrent && e.Number != session.Number+1 {
		return outcome, false
	}
	t.Zxid++
	c.session, c.identities = e.Session, session.Identities
	outcome = Outcome{Session: e.Session, Attachment: e.Attachment, Number: e.Number, Zxid: t.Zxid}
	switch {
	case t.LoadStatus.InProgress():
		outcome.Secret, outcome.Result.Code = e.Operation.Secret, Throttled
	case e.Session == 0:
		outcome.Secret = e.Operation.Secret
		outcome.Result = c.executeServerOp(e.Operation)
	case !open:
		outcome.Result.Code = SessionExpired
	case !isCurrent:
		outcome.Result.Code = SessionMoved
	default:
		session.Number++
		t.Sessions[e.Session] = session
		if e.Operation.Op != Reconfigure { // The voters have changed already.
			c.allowance = c.budget.Allowance(e)
		}
		outcome.Result = c.executeClientOp(e.Operation)
		if c.exceedsAllowance() || c.overtakesUndo() {
			_, open = t.Sessions[e.Session]
			protocols.Assert(open, "a deferred operation has not ended its session")
			t.Zxid--
			session.Number--
			t.Sessions[e.Session] = session
			return c.deferral(e), true
		}
	}
	protocols.Assert(len(c.changes) == 0 || !outcome.Result.Failed(), "an operation that fails changes no znode")
	c.commit()
	outcome.Work = c.work
	outcome.ExceedsTreeQuota = c.hasExceededTreeQuota
	outcome.Result.Op = e.Operation.Op
	outcome.Changes = c.changes
	outcome.ClosedSessions = c.closedSessions
	outcome.ReopenedSession = c.reopenedSession
	return outcome, true
}

// executeClientOp executes an operation that a client has requested within its session.
func (c *txn) executeClientOp(o Operation) Result {
	switch o.Op {
	case Create, CreateStat, CreateContainer, CreateTTL, Delete, SetData, SetACL:
		return c.write(o)
	case Multi:
		return c.multi(o)
	case Sync:
		return Result{Path: o.Path}
	case Reconfigure:
		return c.reconfigure(o)
	case Authenticate:
		return c.authenticate(o)
	case CloseSession:
		c.closeSession(c.session)
		return Result{}
	}
	result := c.read(o)
	protocols.Assert(len(c.changes) == 0, "a read changes no znode")
	return result
}

// executeServerOp executes an operation that a server has proposed on its own, outside any session.
func (c *txn) executeServerOp(o Operation) Result {
	switch o.Op {
	case CreateSession:
		return c.createSession(o)
	case ReopenSession:
		return c.reopenSession(o)
	case ExpireSession:
		return c.expireSession(o)
	case RetirePassword:
		return c.retirePassword(o)
	case DeleteContainer:
		return c.deleteContainer(o)
	case Reconfigure:
		return c.reconfigure(o)
	}
	return Result{Code: SessionExpired} // A client's operation needs a session.
}

// Types returns the state machine, commands, results and records of this package by their stable
// names, for registration with a codec.
func Types() protocols.Types {
	return restore.Types().With(protocols.Types{
		"tree.Tree":             (*Tree)(nil),
		"tree.Batch":            Batch{},
		"tree.BudgetedBatch":    BudgetedBatch{},
		"tree.Probe":            Probe{},
		"tree.Load":             Load{},
		"tree.LoadStatus":       LoadStatus{},
		"tree.Restore":          Restore{},
		"tree.PackedLoad":       PackedLoad{},
		"tree.Graft":            Graft{},
		"tree.GraftResult":      GraftResult{},
		"tree.StageGraft":       StageGraft{},
		"tree.AdvanceGraft":     AdvanceGraft{},
		"tree.GraftStatus":      GraftStatus{},
		"tree.StagedGraftPart":  StagedGraftPart{},
		"tree.Withdraw":         Withdraw{},
		"tree.Export":           Export{},
		"tree.ExportStatus":     ExportStatus{},
		"tree.LimitSessions":    LimitSessions{},
		"tree.RecordLogin":      RecordLogin{},
		"tree.LoginVerdict":     LoginVerdict(0),
		"tree.ReplayCachePart":  ReplayCachePart{},
		"tree.Mark":             Mark{},
		"tree.Snapshot":         Snapshot{},
		"tree.ExtendedSnapshot": ExtendedSnapshot{},
		"tree.SnapshotPart":     SnapshotPart{},
	})
}
