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
	// except for a jump when a tree is loaded (see zxidsOfCluster).
	Zxid int64
	// Time is that of the Batches (see skewMost), in milliseconds since 1970.
	Time int64
	// Nodes are packed by their keys: see node.
	Nodes pages.Map
	// Owned holds the paths of non-persistent nodes, each prefixed with its owner (see
	// node) in eight bytes.
	Owned    pages.Map
	Sessions map[int64]Session
	Loaded   Loaded
	Marked   Marked
}

// New returns a tree in its initial state, with ZooKeeper's own nodes.
func New() *Tree {
	t := &Tree{Sessions: map[int64]Session{}}
	set := func(path string, n node) { t.Nodes.Set(key(path), n.pack()) }
	set("/", node{Children: 1})
	set("/zookeeper", node{Children: 2})
	set(quotas, node{})
	// Its versions are those that ZooKeeper gives it, and only the superuser may write it.
	set(configuration, node{Version: -1, Aversion: -1, ACL: []ACL{{Permissions: Read, Identity: anyone}}})
	return t
}

// Put gives a node below the root its data, as it was at the beginning.
func (t *Tree) Put(path, data string) {
	root, _ := t.node("/")
	root.Children++
	t.Nodes.Set(key("/"), root.pack())
	t.Nodes.Set(key(path), (&node{Data: data}).pack())
}

// special reports whether a node is one of those that New makes. They cannot be deleted.
func special(path string) bool {
	return path == "/" || path == "/zookeeper" || path == quotas || path == configuration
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
		t.Marked = Marked{Name: c.Name, Snapshot: t.Snapshot().(Snapshot)}
	}
	return nil
}

// skewMost is how far, in milliseconds, a Batch may be behind the tree's time without turning it
// back. Leaders' clocks differ a little; more than this means that one was wrong, and time
// must not stand still until the others have caught up with it.
const skewMost = 60_000

// Execute executes a Batch, and appends its outcomes to those done so far.
func (t *Tree) Execute(batch Batch, done Outcomes) Outcomes {
	if stamp := min(max(batch.Time, 0), math.MaxInt64/2); stamp > t.Time || t.Time-stamp > skewMost { // bounded: differences must not overflow
		t.Time = stamp
	}
	done = slices.Grow(done, len(batch.Entries))
	for _, entry := range batch.Entries {
		if outcome, now := t.execute(entry, batch.EnforceQuotas); now {
			done = append(done, outcome)
		}
	}
	if t.Marked.Name != "" && t.Zxid-t.Marked.Snapshot.Zxid > markedMost {
		t.Marked = Marked{}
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

// call is an operation that is being executed.
type call struct {
	*Tree
	session int64
	who     []Identity
	// enforced: the hard limits of quotas hold.
	enforced bool
	changes  []Change
	ended    []int64
	moved    int64
	// undo records a Multi's changes, in case it fails; atomic says that the call is a Multi.
	atomic bool
	undo   []entry
	// large holds, by path, the large nodes that a Multi or the end of a session has changed. They
	// are packed once, at the end: it may change them thousands of times.
	large map[string]node
}

// entry is what a map held before a change.
type entry struct {
	of         *pages.Map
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
	c := call{Tree: t, session: e.Session, who: session.Identities, enforced: enforced}
	outcome = Outcome{Session: e.Session, Attachment: e.Attachment, Number: e.Number, Zxid: t.Zxid}
	switch {
	case t.Loaded.Unfinished():
		outcome.Secret, outcome.Result.Code = e.Operation.Secret, Throttled
	case e.Session == 0:
		outcome.Secret = e.Operation.Secret
		outcome.Result = c.serve(e.Operation)
	case !open:
		outcome.Result.Code = SessionExpired
	case !present:
		outcome.Result.Code = SessionMoved
	default:
		session.Number++
		t.Sessions[e.Session] = session
		outcome.Result = c.do(e.Operation)
	}
	c.flush()
	outcome.Result.Op = e.Operation.Op
	outcome.Changes, outcome.Ended, outcome.Moved = c.changes, c.ended, c.moved
	return outcome, true
}

// do executes what clients may ask.
func (c *call) do(o Operation) Result {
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
		c.end(c.session)
		return Result{}
	}
	return c.read(c.session, c.who, o)
}

// serve executes operations that only servers request.
func (c *call) serve(o Operation) Result {
	switch o.Op {
	case Enter:
		return c.enter(o)
	case Attach:
		return c.attach(o)
	case Expire:
		return c.expire(o)
	case DeleteContainer:
		return c.deleteContainer(o)
	case Reconfigure:
		return c.reconfigure(o)
	}
	return Result{Code: SessionExpired} // a client's, and without a session
}

// set gives a key of a map a value, or takes it away.
func (c *call) set(of *pages.Map, key, value string, keep bool) {
	if c.atomic {
		before, found := of.Get(key)
		c.undo = append(c.undo, entry{of: of, key: key, value: before, found: found})
	}
	if keep {
		of.Set(key, value)
	} else {
		of.Remove(key)
	}
}

// node returns the node at a path, with what the operation has done to it so far.
func (c *call) node(path string) (node, bool) {
	if n, changed := c.large[root(path)]; changed {
		return n, true
	}
	return c.Tree.node(path)
}

// put keeps a node.
func (c *call) put(path string, n node) {
	delete(c.large, root(path))
	c.set(&c.Nodes, key(path), n.pack(), true)
}

// update keeps a node that was there before.
func (c *call) update(path string, n node) {
	once := !c.atomic && len(c.ended) == 0
	if once || len(n.Data)+aclSize(n.ACL) < 512 {
		c.put(path, n)
		return
	}
	if c.large == nil {
		c.large = map[string]node{}
	}
	c.large[root(path)] = n
}

// flush packs the large nodes.
func (c *call) flush() {
	if len(c.large) == 0 {
		return
	}
	for _, path := range slices.Sorted(maps.Keys(c.large)) {
		c.put(path, c.large[path])
	}
}

// tell has watchers told of a change.
func (c *call) tell(kind ChangeKind, path string, n node) {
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
		"tree.Loaded":   Loaded{},
		"tree.Mark":     Mark{},
		"tree.Snapshot": Snapshot{},
		"tree.Part":     Part{},
	}
}
