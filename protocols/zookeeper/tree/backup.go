package tree

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols/internal/ordered"
)

// Znode is the form in which a znode is exported to a backup or another cluster. Backups store it
// as JSON, and encode Data and ACL separately because they need not be UTF-8.
type Znode struct {
	// Path is the znode's absolute path.
	Path string `json:"path,omitempty"`
	// Data is the znode's data.
	Data string `json:"-"`
	// NoData is true if the data is null.
	NoData bool `json:"null,omitempty"`
	// ACL is the access control list, or nil if everybody may do everything.
	ACL []ACL `json:"-"`
	// Czxid is the zxid of the operation that created the znode.
	Czxid int64 `json:"czxid,omitempty"`
	// Mzxid is the zxid of the operation that last wrote the data.
	Mzxid int64 `json:"mzxid,omitempty"`
	// Pzxid is the zxid of the operation that last created or deleted a child.
	Pzxid int64 `json:"pzxid,omitempty"`
	// Ctime is when the znode was created, in Unix milliseconds.
	Ctime int64 `json:"ctime,omitempty"`
	// Mtime is when the data was last written, in Unix milliseconds.
	Mtime int64 `json:"mtime,omitempty"`
	// Version counts the changes to the data.
	Version int32 `json:"version,omitempty"`
	// Creates counts the children ever created. It is the number of the next sequential child.
	Creates int32 `json:"creates,omitempty"`
	// Aversion counts the changes to the ACL.
	Aversion int32 `json:"aversion,omitempty"`
	// Container is true for a container znode.
	Container bool `json:"container,omitempty"`
	// TTL is the time to live in milliseconds, or 0 if the znode has none.
	TTL int64 `json:"ttl,omitempty"`
	// Session is the session of an ephemeral znode, and otherwise 0.
	Session int64 `json:"-"`
}

// LoadedSession is a session that was opened in another cluster.
type LoadedSession struct {
	// ID is the session's ID, which is positive.
	ID int64
	// Password is what its client presents to reopen it.
	Password string
	// Timeout is the session timeout in milliseconds.
	Timeout int32
}

func (t *Tree) addSession(s LoadedSession) {
	t.Sessions[s.ID] = Session{Password: s.Password, Timeout: s.Timeout, Attachment: 1}
}

// clear removes all sessions, and all znodes except the built-in ones. It keeps the latest zxid,
// the clock used for znode timestamps, and any snapshot that was taken for comparing replicas.
func (t *Tree) clear() {
	for _, id := range slices.Sorted(maps.Keys(t.Sessions)) {
		t.removeSession(id)
	}
	empty := New()
	empty.PromiseEnds = t.PromiseEnds
	empty.Zxid = t.Zxid
	empty.Time = t.Time
	empty.Marked = t.Marked
	empty.Budget, empty.SessionsMax = t.Budget, t.SessionsMax
	empty.Logins = t.Logins
	empty.SavedBuiltins = t.SavedBuiltins
	*t = *empty
}

// addZnodes adds the znodes of a backup to the tree. It returns an error if a znode is invalid,
// lacks its parent or its session, has a zxid above maxZxid, or exists although mayReplace is false for its path.
func (t *Tree) addZnodes(nodes []Znode, maxZxid int64, mayReplace func(path string) bool) error {
	above, parent := "", node{} // Siblings are adjacent, so their parent is written once.
	end := func() {
		if above != "" {
			t.Nodes.Set(nodeKey(above), parent.pack())
		}
	}
	for i := range nodes {
		z := &nodes[i]
		if !z.isValid() || max(z.Czxid, z.Mzxid, z.Pzxid) > maxZxid {
			return fmt.Errorf("the znode %q has an invalid path, TTL or zxid", z.Path)
		}
		if _, isOpen := t.Sessions[z.Session]; z.Session != 0 && !isOpen {
			return fmt.Errorf("the ephemeral znode %q has no session", z.Path)
		}
		directory, _, _ := splitPath(z.Path)
		directory = normalizeRoot(directory)
		if directory != above || z.Path == "/" {
			end()
			var found bool
			parent, found = t.node(directory)
			if !found {
				return fmt.Errorf("the znode %q has no parent", z.Path)
			}
			above = directory
			if z.Path == "/" {
				above = ""
			}
		}
		before, found := t.node(z.Path)
		if found && !mayReplace(z.Path) {
			return fmt.Errorf("the znode %q is there twice", z.Path)
		}
		n := nodeOf(z)
		n.Children = before.Children
		if z.Session != 0 {
			n.Owner = z.Session
		} else if n.Owner == 0 && z.Path == configPath { // The new cluster writes its own list of servers.
			n.Data = ""
			n.NoData = false
			n.Mzxid = 0
			n.Mtime = 0
		}
		t.Nodes.Set(nodeKey(z.Path), n.pack())
		t.removeOwned(before.Owner, z.Path)
		t.addOwned(n.Owner, z.Path)
		if !found {
			parent.Children++
		}
	}
	end()
	return nil
}

// nodeOf returns the stored form of z, without children and without its session.
func nodeOf(z *Znode) node {
	n := node{
		Czxid: z.Czxid, Mzxid: z.Mzxid, Pzxid: z.Pzxid, Ctime: z.Ctime, Mtime: z.Mtime,
		Version: z.Version, Creates: z.Creates, Aversion: z.Aversion, ACL: packACL(z.ACL), Data: z.Data, NoData: z.NoData,
	}
	if z.Container {
		n.Owner = containerOwner
	} else if z.TTL > 0 {
		n.Owner = ttlOwner | z.TTL
	}
	return n
}

// Znodes returns an iterator over all znodes, with their paths, data and metadata. Each znode comes
// after its parent.
func (t *Tree) Znodes() iter.Seq[Znode] {
	return func(yield func(Znode) bool) {
		for key, packed := range t.Nodes.All() {
			if n := unpack(packed); !yield(n.export(pathOf(key))) {
				return
			}
		}
	}
}

// Znode returns the znode at a path, and reports whether it exists.
func (t *Tree) Znode(path string) (Znode, bool) {
	n, exists := t.node(path)
	return n.export(path), exists
}

// export is the inverse of nodeOf.
func (n *node) export(path string) Znode {
	z := Znode{
		Path: path, Data: n.Data, NoData: n.NoData, ACL: n.ACL.list(),
		Czxid: n.Czxid, Mzxid: n.Mzxid, Pzxid: n.Pzxid, Ctime: n.Ctime, Mtime: n.Mtime,
		Version: n.Version, Creates: n.Creates, Aversion: n.Aversion, Container: n.Owner == containerOwner, Session: max(n.Owner, 0),
	}
	if n.Owner < 0 && !z.Container {
		z.TTL = n.Owner & maxTTL
	}
	return z
}

// SumChanges returns a checksum of the znodes that every write to them changes. It leaves out the list of
// servers, which a cluster writes by itself.
func SumChanges(znodes iter.Seq[Znode]) (sum int64) {
	for z := range znodes {
		if z.Path != configPath {
			sum += z.Mzxid + z.Pzxid + int64(z.Aversion)
		}
	}
	return sum
}

// EndSessions closes all sessions and deletes their ephemeral znodes. All these changes share one
// zxid.
func (t *Tree) EndSessions() {
	t.endSessions(append(t.UnfinishedSessions(), ordered.Keys(t.Sessions)...))
}

// PrepareBackup turns a copy of a tree into what a backup holds. It completes an undo that the ensemble is sure to
// complete, and ends all sessions.
func (t *Tree) PrepareBackup() {
	for t.Staged.Phase == GraftApplying {
		t.AdvanceGraft(AdvanceGraft{})
	}
	if t.LoadStatus.InProgress() { // Only the last part would have raised the zxid.
		for z := range t.Znodes() {
			t.Zxid = max(t.Zxid, z.Czxid, z.Mzxid, z.Pzxid)
		}
	}
	t.EndSessions()
}

// FinishSessions deletes the ephemeral znodes that sessions have left at their end, with one zxid.
func (t *Tree) FinishSessions() { t.endSessions(t.UnfinishedSessions()) }

func (t *Tree) endSessions(sessions []int64) {
	if len(sessions) == 0 {
		return
	}
	t.Zxid++
	for _, session := range sessions {
		c := txn{Tree: t}
		c.closeSession(session)
		c.commit()
	}
}

// CountQuotas recomputes the usage of every quota, for a tree that was imported without valid usage
// counts.
func (t *Tree) CountQuotas() {
	before := Tree{Nodes: t.Nodes.Copy()}
	for key := range before.Nodes.From(quotaRoot) {
		if !strings.HasPrefix(key, quotaRoot) {
			return
		}
		if of, ok := strings.CutPrefix(pathOf(key), quotaRoot); ok && strings.HasSuffix(of, statsNode) && of != statsNode {
			c := txn{Tree: t}
			c.recountUsage(strings.TrimSuffix(of, statsNode))
			c.commit()
		}
	}
}

// Mark is the command that makes every replica take a snapshot at the same log position, so that
// the replicas can be compared.
type Mark struct {
	// Name identifies this comparison of replicas, and is stored with each snapshot.
	Name string
}

// MarkedSnapshot is a snapshot that is taken in order to compare the replicas' data. A replicated
// command, Mark, makes every replica take one at the same log position.
type MarkedSnapshot struct {
	// Name is the name given in the command that requested the snapshot, or "" if there is no
	// snapshot.
	Name string
	// Snapshot is the tree's state at the log position of the Mark command.
	Snapshot Snapshot
}

// maxMarkAge limits how long a server keeps the snapshot that it took so that its data can be
// compared with other replicas. After this many further operations, the snapshot is dropped to save
// memory.
const maxMarkAge = 1024

// Entries returns the snapshot's contents as pairs of strings. Two snapshots yield the same pairs
// if and only if their trees are equal, regardless of how the trees are laid out in memory.
func (s *Snapshot) Entries() iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		// Servers of different versions compare hashes of this text.
		if !yield("numbers", fmt.Sprintf("%d %d {%s %d %t }", s.Zxid, s.Time, s.LoadStatus.Backup, s.LoadStatus.Parts, s.LoadStatus.Done)) {
			return
		}
		if !yield("promises", fmt.Sprint(s.PromiseEnds)) {
			return
		}
		for _, id := range slices.Sorted(maps.Keys(s.Sessions)) {
			session := s.Sessions[id]
			text := fmt.Sprintf("%d tree.Session{Password:%#v, Timeout:%#v, Attachment:%#v, Number:%#v, Identities:%#v}%s",
				id, session.Password, session.Timeout, session.Attachment, session.Number, session.Identities, session.FormerPassword)
			if !yield("session", text) {
				return
			}
		}
		for key, value := range s.Nodes.All() { // Owned is left out, because each znode contains its owner.
			if !yield(key, value) {
				return
			}
		}
	}
}
