package tree

import (
	"maps"
	"math"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pages"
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
	// LoadStatus says how much of a backup has been loaded.
	LoadStatus LoadStatus
	// Marked is the latest snapshot that was taken to compare the replicas. A special log entry
	// makes all replicas take it at the same position.
	Marked MarkedSnapshot
}

// New returns a tree that has only the root and ZooKeeper's built-in znodes below /zookeeper.
func New() *Tree {
	t := &Tree{Sessions: map[int64]Session{}}
	set := func(path string, n node) { t.Nodes.Set(nodeKey(path), n.pack()) }
	set("/", node{Children: 1})
	set("/zookeeper", node{Children: 2})
	set(quotaRoot, node{})
	// These are the versions that ZooKeeper gives this znode. Only the superuser may write it.
	set(configPath, node{Version: -1, Aversion: -1, ACL: []ACL{{Permissions: Read, Identity: anyone}}})
	return t
}

// Put adds a child of the root with the given data, without using a zxid. It sets up the initial
// state of a simulation.
func (t *Tree) Put(path, data string) {
	root, _ := t.node("/")
	root.Children++
	t.Nodes.Set(nodeKey("/"), root.pack())
	t.Nodes.Set(nodeKey(path), (&node{Data: data}).pack())
}

// isBuiltin reports whether path names one of the znodes that New creates, which cannot be deleted.
func isBuiltin(path string) bool {
	return path == "/" || path == "/zookeeper" || path == quotaRoot || path == configPath
}

// Apply executes a committed log entry on the tree of znodes. If the entry is a batch of
// operations, Apply returns their outcomes. If it is one part of a backup that is being restored,
// Apply returns the progress of the restore. If it is a Mark, Apply keeps a snapshot for comparing
// replicas and returns nil. Other commands are ignored.
func (t *Tree) Apply(command protocols.Command) protocols.Result {
	switch c := command.(type) {
	case Batch:
		return t.Execute(c, nil)
	case BatchWithPromises:
		return t.Execute(c.Resolve(), nil)
	case Load:
		return t.load(c, 0)
	case Restore:
		return t.load(c.Load, c.Floor)
	case Mark:
		t.Marked = MarkedSnapshot{Name: c.Name, Snapshot: t.Snapshot().(Snapshot)}
	}
	return nil
}

// maxClockSkew is the largest difference between successive leaders' clocks, in milliseconds, that
// counts as normal. If a new leader's clock is behind by at most this much, znode timestamps stand
// still until it catches up. A larger difference means that the earlier leader's clock was wrong,
// so the timestamps jump back instead.
const maxClockSkew = 60_000

// Execute executes a batch of replicated operations on the tree of znodes. It appends their
// outcomes to dst, and returns the extended slice.
func (t *Tree) Execute(batch Batch, dst Outcomes) Outcomes {
	if stamp := min(max(batch.Time, 0), math.MaxInt64/2); stamp > t.Time || t.Time-stamp > maxClockSkew { // The bound keeps differences from overflowing.
		t.Time = stamp
	}
	dst = slices.Grow(dst, len(batch.Entries))
	for _, entry := range batch.Entries {
		if outcome, executed := t.execute(entry, batch.EnforceQuotas); executed {
			dst = append(dst, outcome)
		}
	}
	if t.Marked.Name != "" && t.Zxid-t.Marked.Snapshot.Zxid > maxMarkAge {
		t.Marked = MarkedSnapshot{}
	}
	return dst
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

// txn holds the state of one operation while it is executed on a Tree.
type txn struct {
	*Tree
	// session is the ID of the requesting session, or 0 for a server's own operation.
	session int64
	// identities are the session's identities, for ACL checks.
	identities []Identity
	// enforceQuotas is true if writes beyond the hard limit of a quota fail.
	enforceQuotas bool
	// changes, closedSessions and reopenedSession become the Outcome fields with those names.
	changes         []Change
	closedSessions  []int64
	reopenedSession int64
	// atomic is true during a Multi, ZooKeeper's atomic transaction, whose changes are recorded in
	// undo in case it fails.
	atomic bool
	undo   []undoRecord
	// large holds, by path, the large znodes that a Multi or the end of a session has changed. One
	// such operation may change a znode thousands of times, so it is encoded for storage only once,
	// by flush.
	large map[string]node
}

// undoRecord holds the value that a key of Tree.Nodes or Tree.Owned had before a Multi changed it.
type undoRecord struct {
	table      *pages.Map
	key, value string
	// found is false if the key did not exist.
	found bool
}

// execute executes one replicated operation, and returns its outcome and true. It returns false,
// and changes nothing, if the operation is a duplicate or an earlier one from the same connection
// is missing. If enforceQuotas is true, a write beyond the hard limit of a quota fails.
func (t *Tree) execute(e Entry, enforceQuotas bool) (outcome Outcome, executed bool) {
	session, open := t.Sessions[e.Session]
	isCurrent := open && e.Attachment == session.Attachment
	if isCurrent && e.Number != session.Number+1 {
		return outcome, false
	}
	t.Zxid++
	c := txn{Tree: t, session: e.Session, identities: session.Identities, enforceQuotas: enforceQuotas}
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
		outcome.Result = c.executeClientOp(e.Operation)
	}
	c.flush()
	outcome.Result.Op = e.Operation.Op
	outcome.Changes, outcome.ClosedSessions, outcome.ReopenedSession = c.changes, c.closedSessions, c.reopenedSession
	return outcome, true
}

// executeClientOp executes an operation that a client has requested within its session.
func (c *txn) executeClientOp(o Operation) Result {
	switch o.Op {
	case Create, CreateStat, CreateContainer, CreateTTL:
		return c.create(o)
	case Delete:
		return c.delete(o)
	case SetData:
		return c.setData(o)
	case SetACL:
		return c.setACL(o)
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
	return c.read(c.session, c.identities, o)
}

// executeServerOp executes an operation that a server has proposed on its own, outside any session.
func (c *txn) executeServerOp(o Operation) Result {
	switch o.Op {
	case CreateSession:
		return c.createSession(o)
	case createPromisedSession:
		return c.createPromisedSession(o)
	case ReopenSession:
		return c.reopenSession(o)
	case ExpireSession:
		return c.expireSession(o)
	case DeleteContainer:
		return c.deleteContainer(o)
	case Reconfigure:
		return c.reconfigure(o)
	}
	return Result{Code: SessionExpired} // A client's operation needs a session.
}

// set stores value under key in table, or removes key if exists is false. table is the tree's map
// of znodes, or its index of ephemeral, container and TTL znodes. During a Multi, set records the
// old value, so that the change can be undone.
func (c *txn) set(table *pages.Map, key, value string, exists bool) {
	c.recordUndo(table, key)
	if exists {
		table.Set(key, value)
	} else {
		table.Remove(key)
	}
}

// recordUndo records the value under key in table, if the current operation may have to be undone.
func (c *txn) recordUndo(table *pages.Map, key string) {
	if c.atomic {
		before, found := table.Get(key)
		c.undo = append(c.undo, undoRecord{table: table, key: key, value: before, found: found})
	}
}

// node returns the znode at a path, including the changes of the current operation, and reports
// whether it exists.
func (c *txn) node(path string) (node, bool) {
	if n, changed := c.large[normalizeRoot(path)]; changed {
		return n, true
	}
	return c.Tree.node(path)
}

// put encodes a znode as a string and stores it at a path.
func (c *txn) put(path string, n node) {
	delete(c.large, normalizeRoot(path))
	key := nodeKey(path)
	c.recordUndo(&c.Nodes, key)
	c.Nodes.SetJoined(key, n.appendHead(make([]byte, 0, usualHeadBytes)), n.Data)
}

// update stores a change to an existing znode. If the znode is large and the current operation may
// change it again, encoding it for storage is deferred until the operation ends.
func (c *txn) update(path string, n node) {
	once := !c.atomic && len(c.closedSessions) == 0
	if once || len(n.Data)+aclSize(n.ACL) < 512 {
		c.put(path, n)
		return
	}
	if c.large == nil {
		c.large = map[string]node{}
	}
	c.large[normalizeRoot(path)] = n
}

// flush encodes the large znodes that this transaction has changed, and stores them in the tree.
// Large znodes are encoded only once, at the end, because a transaction may change the same znode
// many times.
func (c *txn) flush() {
	if len(c.large) == 0 {
		return
	}
	for _, path := range slices.Sorted(maps.Keys(c.large)) {
		c.put(path, c.large[path])
	}
}

// recordChange records that the operation being executed has changed the znode n at path. The
// watches on that path are later triggered from this record.
func (c *txn) recordChange(kind ChangeKind, path string, n node) {
	c.changes = append(c.changes, Change{Kind: kind, Path: path, ACL: n.ACL})
}

// Types returns the state machine, commands, results and records of this package by their stable
// names, for registration with a codec.
func Types() protocols.Types {
	return protocols.Types{
		"tree.Tree":         (*Tree)(nil),
		"tree.Batch":        Batch{},
		"tree.Probe":        Probe{},
		"tree.Load":         Load{},
		"tree.LoadStatus":   LoadStatus{},
		"tree.Restore":      Restore{},
		"tree.Mark":         Mark{},
		"tree.Snapshot":     Snapshot{},
		"tree.SnapshotPart": SnapshotPart{},

		"tree.BatchWithPromises": BatchWithPromises{},
	}
}
