package tree

import (
	"maps"
	"math"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pages"
)

// Tree is the state machine. Readers must not change it.
type Tree struct {
	// Zxid is that of the last operation; each has one, even if it failed. Zxids count up,
	// except for a jump when a tree is loaded (see zxidsPerCluster).
	Zxid int64
	// Time is that of the Batches (see maxClockSkew), in milliseconds since 1970.
	Time int64
	// Nodes are packed by their keys: see node.
	Nodes pages.Map
	// Owned holds the paths of non-persistent nodes, each prefixed with its owner (see
	// node) in eight bytes.
	Owned      pages.Map
	Sessions   map[int64]Session
	LoadStatus LoadStatus
	Marked     MarkedSnapshot
}

// New returns a tree in its initial state, with ZooKeeper's own nodes.
func New() *Tree {
	t := &Tree{Sessions: map[int64]Session{}}
	set := func(path string, n node) { t.Nodes.Set(nodeKey(path), n.pack()) }
	set("/", node{Children: 1})
	set("/zookeeper", node{Children: 2})
	set(quotaRoot, node{})
	// Its versions are those that ZooKeeper gives it, and only the superuser may write it.
	set(configPath, node{Version: -1, Aversion: -1, ACL: []ACL{{Permissions: Read, Identity: anyone}}})
	return t
}

// Put gives a node below the root its data, as it was at the beginning.
func (t *Tree) Put(path, data string) {
	root, _ := t.node("/")
	root.Children++
	t.Nodes.Set(nodeKey("/"), root.pack())
	t.Nodes.Set(nodeKey(path), (&node{Data: data}).pack())
}

// isBuiltin reports whether a node is one of those that New makes. They cannot be deleted.
func isBuiltin(path string) bool {
	return path == "/" || path == "/zookeeper" || path == quotaRoot || path == configPath
}

// Apply implements protocols.StateMachine: the result of a Batch are its Outcomes, that of a Load
// is a Loaded, and a Mark has none. Anything else changes nothing.
func (t *Tree) Apply(command protocols.Command) protocols.Result {
	switch c := command.(type) {
	case Batch:
		return t.Execute(c, nil)
	case Load:
		return t.load(c)
	case Mark:
		t.Marked = MarkedSnapshot{Name: c.Name, Snapshot: t.Snapshot().(Snapshot)}
	}
	return nil
}

// maxClockSkew is how far, in milliseconds, a Batch may be behind the tree's time without turning it
// back. Leaders' clocks differ a little; more than this means that one was wrong, and time
// must not stand still until the others have caught up with it.
const maxClockSkew = 60_000

// Execute executes a Batch, and appends its outcomes to those done so far.
func (t *Tree) Execute(batch Batch, done Outcomes) Outcomes {
	if stamp := min(max(batch.Time, 0), math.MaxInt64/2); stamp > t.Time || t.Time-stamp > maxClockSkew { // bounded: differences must not overflow
		t.Time = stamp
	}
	done = slices.Grow(done, len(batch.Entries))
	for _, entry := range batch.Entries {
		if outcome, now := t.execute(entry, batch.EnforceQuotas); now {
			done = append(done, outcome)
		}
	}
	if t.Marked.Name != "" && t.Zxid-t.Marked.Snapshot.Zxid > maxMarkAge {
		t.Marked = MarkedSnapshot{}
	}
	return done
}

// Query implements protocols.StateMachine, for a Probe. Reads go through Read.
func (t *Tree) Query(command protocols.Command) (protocols.Result, bool) {
	_, probe := command.(Probe)
	return nil, probe
}

// Stat returns a node's metadata, and whether it exists.
func (t *Tree) Stat(path string) (Stat, bool) {
	n, found := t.node(path)
	return n.stat(), found
}

// txn is an operation that is being executed.
type txn struct {
	*Tree
	session    int64
	identities []Identity
	// enforceQuotas: the hard limits of quotas hold.
	enforceQuotas   bool
	changes         []Change
	closedSessions  []int64
	reopenedSession int64
	// undo records a Multi's changes, in case it fails; atomic says that the call is a Multi.
	atomic bool
	undo   []undoRecord
	// large holds, by path, the large nodes that a Multi or the end of a session has changed. They
	// are packed once, at the end: it may change them thousands of times.
	large map[string]node
}

// undoRecord is what a map held before a change.
type undoRecord struct {
	table      *pages.Map
	key, value string
	found      bool
}

// execute executes an operation, unless it was executed before, or one before it is missing.
func (t *Tree) execute(e Entry, enforced bool) (outcome Outcome, now bool) {
	session, open := t.Sessions[e.Session]
	present := open && e.Attachment == session.Attachment
	if present && e.Number != session.Number+1 {
		return outcome, false
	}
	t.Zxid++
	c := txn{Tree: t, session: e.Session, identities: session.Identities, enforceQuotas: enforced}
	outcome = Outcome{Session: e.Session, Attachment: e.Attachment, Number: e.Number, Zxid: t.Zxid}
	switch {
	case t.LoadStatus.InProgress():
		outcome.Secret, outcome.Result.Code = e.Operation.Secret, Throttled
	case e.Session == 0:
		outcome.Secret = e.Operation.Secret
		outcome.Result = c.executeServerOp(e.Operation)
	case !open:
		outcome.Result.Code = SessionExpired
	case !present:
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

// executeClientOp executes what clients may ask.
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

// executeServerOp executes operations that only servers request.
func (c *txn) executeServerOp(o Operation) Result {
	switch o.Op {
	case CreateSession:
		return c.createSession(o)
	case ReopenSession:
		return c.reopenSession(o)
	case ExpireSession:
		return c.expireSession(o)
	case DeleteContainer:
		return c.deleteContainer(o)
	case Reconfigure:
		return c.reconfigure(o)
	}
	return Result{Code: SessionExpired} // a client's, and without a session
}

// set gives a key of a map a value, or takes it away.
func (c *txn) set(of *pages.Map, key, value string, keep bool) {
	if c.atomic {
		before, found := of.Get(key)
		c.undo = append(c.undo, undoRecord{table: of, key: key, value: before, found: found})
	}
	if keep {
		of.Set(key, value)
	} else {
		of.Remove(key)
	}
}

// node returns the node at a path, with what the operation has done to it so far.
func (c *txn) node(path string) (node, bool) {
	if n, changed := c.large[normalizeRoot(path)]; changed {
		return n, true
	}
	return c.Tree.node(path)
}

// put keeps a node.
func (c *txn) put(path string, n node) {
	delete(c.large, normalizeRoot(path))
	c.set(&c.Nodes, nodeKey(path), n.pack(), true)
}

// update keeps a node that was there before.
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

// flush packs the large nodes.
func (c *txn) flush() {
	if len(c.large) == 0 {
		return
	}
	for _, path := range slices.Sorted(maps.Keys(c.large)) {
		c.put(path, c.large[path])
	}
}

// recordChange has watchers told of a change.
func (c *txn) recordChange(kind ChangeKind, path string, n node) {
	c.changes = append(c.changes, Change{Kind: kind, Path: path, ACL: n.ACL})
}

// Types returns a zero value of every type that this package puts where the contract says
// StateMachine, Command or Record.
func Types() protocols.Types {
	return protocols.Types{
		"tree.Tree":     (*Tree)(nil),
		"tree.Batch":    Batch{},
		"tree.Probe":    Probe{},
		"tree.Load":     Load{},
		"tree.LoadStatus":   LoadStatus{},
		"tree.Mark":     Mark{},
		"tree.Snapshot": Snapshot{},
		"tree.SnapshotPart":     SnapshotPart{},
	}
}
